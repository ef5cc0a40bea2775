"""The link of a host, and its faults: cut, slow, lossy and partly broken.

All spare the traffic with the hub, because the driver and the backends stand for programs on the host itself.
"""

import contextlib
import itertools
from collections import namedtuple
from functools import partial

from Lab.network import HUB_NUMBER, address_of
from Lab.overlay import Overlay
from Lab.shell import run

DIRECTIONS = ("input", "output")
PROTOCOLS = ("tcp", "udp")
VERDICTS = ("drop", "reject", "meta l4proto tcp reject with tcp reset")
FAMILIES = {4: "ip", 6: "ip6"}
# The address of a packet that is not the host's own.
PEER_FIELDS = {"input": "saddr", "output": "daddr"}
# Each fault has a table of its own, so that its end removes no other.
table_numbers = itertools.count()

# `inside` is the prefix of commands for the namespace of the device.
End = namedtuple("End", "inside device")


@contextlib.contextmanager
def cut(host, peers=None, directions=DIRECTIONS, verdict="drop"):
    """A firewall on the host stops all packets. Unlike a broken link, it can reject them, and a local sender gets an error."""
    check_way(host, peers, directions)
    check_among("verdict", [verdict], VERDICTS)
    with contextlib.ExitStack() as healing:
        for direction in directions:
            device = "iif" if direction == "input" else "oif"
            rules = [f"{device} eth0 {match} {verdict}" for match in peer_matches(peers, direction)]
            healing.enter_context(table(host.inside, "inet", direction, rules))
        yield


@contextlib.contextmanager
def slow_link(host, bits_per_second, directions=DIRECTIONS):
    check_way(host, None, directions)
    if bits_per_second < 8:
        raise ValueError("a slow link carries at least 8 bits a second")
    with contextlib.ExitStack() as healing:
        for direction in directions:
            healing.enter_context(host.link.rates[direction].holding(bits_per_second))
        yield


def lossy_link(host, percent, peers=None, directions=DIRECTIONS):
    check_among("percent", [percent], range(1, 100))
    return dropping(host, peers, directions, [f"numgen random mod 100 < {int(percent)}"])


def broken_link(host, peers=None, directions=DIRECTIONS, protocols=PROTOCOLS, ports=None, above_bytes=0):
    """Drops the packets that meet all conditions. A port may be at either end, and the size includes the IP header."""
    check_among("protocols", protocols, PROTOCOLS)
    condition = f"meta l4proto {set_of(protocols)} meta length > {above_bytes}"
    if ports is None:
        return dropping(host, peers, directions, [condition])
    check_among("ports", ports, range(1, 65536))
    return dropping(host, peers, directions, [f"{condition} th {field} {set_of(ports)}" for field in ("sport", "dport")])


@contextlib.contextmanager
def dropping(host, peers, directions, conditions):
    """Drops packets where they leave the link, so that their sender does not notice."""
    check_way(host, peers, directions)
    with contextlib.ExitStack() as healing:
        for direction in directions:
            end = host.link.receivers[direction]
            rules = [f"{match} {condition} drop" for match in peer_matches(peers, direction) for condition in conditions]
            healing.enter_context(table(end.inside, "netdev", f'ingress device "{end.device}"', rules))
        yield


def check_way(host, peers, directions):
    check_among("directions", directions, DIRECTIONS)
    if peers is not None and all(peer is host for peer in peers):
        raise ValueError("the peers include no other host")


def check_among(what, values, allowed):
    """Refuses what would leave a fault without effect, because its story would then pass."""
    if not values or any(value not in allowed for value in values):
        raise ValueError(f"{what}: {values!r} is empty, or not all in {allowed}")


def peer_matches(peers, direction):
    """Yields a match for each IP version. None stands for all other hosts."""
    for version, family in FAMILIES.items():
        field = f"{family} {PEER_FIELDS[direction]}"
        if peers is None:
            yield f"{field} != {address_of(HUB_NUMBER, version)}"
        else:
            yield f"{field} {set_of(address_of(peer.number, version) for peer in peers)}"


def set_of(values):
    return "{ " + ", ".join(map(str, values)) + " }"


@contextlib.contextmanager
def table(inside, family, hook, rules):
    name = f"{family} fault{next(table_numbers)}"
    lines = [f"add table {name}", f"add chain {name} packets {{ type filter hook {hook} priority 0; }}"]
    lines += [f"add rule {name} packets {rule}" for rule in rules]
    run(*inside, "nft", "-f", "-", input="\n".join(lines) + "\n")
    try:
        yield
    finally:
        run(*inside, "nft", f"delete table {name}")


class Link:
    """A pair of devices: eth0 on the host, and its port on the bridge."""

    def __init__(self, name, inside):
        self.port = f"to-{name}"
        at_host = End(inside, "eth0")
        at_hub = End([], self.port)
        self.receivers = {"input": at_host, "output": at_hub}
        self.rates = {"input": Overlay(partial(limit_rate, at_hub, "src")), "output": Overlay(partial(limit_rate, at_host, "dst"))}


def limit_rate(sender, hub_field, rates):
    """Gives a device the lowest of the rates. The root only sorts: the hub's packets leave at once, and all others pass a token bucket."""
    device = f"dev {sender.device}"
    lines = []
    if "htb" in run(*sender.inside, "tc", "qdisc", "show", "dev", sender.device):
        lines.append(f"qdisc delete {device} root")
    if rates:
        lines.append(f"qdisc add {device} root handle 1: htb default 1")
        lines.append(f"class add {device} parent 1: classid 1:1 htb rate 10gbit burst 1m cburst 1m quantum 1514")
        lines.append(f"qdisc add {device} parent 1:1 tbf rate {min(rates)}bit burst 16k latency 50ms")
        for version, protocol in ((4, "ip"), (6, "ipv6")):
            match = f"{FAMILIES[version]} {hub_field} {address_of(HUB_NUMBER, version)}"
            lines.append(f"filter add {device} parent 1: protocol {protocol} prio {version} u32 match {match} flowid 1:0")
    run(*sender.inside, "tc", "-batch", "-", input="\n".join(lines) + "\n")
