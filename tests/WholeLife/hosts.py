"""Hosts: each has a network namespace on one bridge, and a disk in memory. The driver's own namespace is the hub."""

import contextlib
import errno
import os
import shutil
import subprocess
from pathlib import Path

from shapes import MIB

HUB_NUMBER = 1
NUMBERS = range(1, 32)
DISK_BYTES = 1024 * MIB


def run(*command, **options):
    return subprocess.run([str(part) for part in command], check=True, stdout=subprocess.PIPE, text=True, **options).stdout


def address_of(number, ip_version):
    return f"10.77.0.{number}" if ip_version == 4 else f"fd77::{number:x}"


def mac_of(number):
    return f"02:00:00:00:00:{number:02x}"


def link_setup(device, number, ip_versions):
    """Returns a batch for `ip`. Neighbours are permanent, because all namespaces of a machine share 1,024 learned entries."""
    lines = ["link set lo up", f"link set {device} address {mac_of(number)} addrgenmode none", f"link set {device} up"]
    for version in ip_versions:
        prefix = "24" if version == 4 else "64 nodad"
        lines.append(f"address add {address_of(number, version)}/{prefix} dev {device}")
        lines += [f"neighbour add {address_of(other, version)} lladdr {mac_of(other)} dev {device}" for other in NUMBERS if other != number]
    return "\n".join(lines) + "\n"


def create_hub():
    if os.getpid() != 1:
        raise SystemExit("The driver changes mounts and links, so it runs only in the namespaces that run.py makes.")
    for name, text in (("hosts", "127.0.0.1 localhost\n::1 localhost\n"), ("resolv.conf", ""), ("host.conf", "multi on\n")):
        Path(name).write_text(text)
        if Path("/etc", name).exists():
            run("mount", "--bind", name, f"/etc/{name}")
    # `ip netns` keeps its names there.
    run("mount", "-t", "tmpfs", "tmpfs", "/run")
    run("ip", "-batch", "-", input="link add hub type bridge\n" + link_setup("hub", HUB_NUMBER, (4, 6)))


class Host:
    def __init__(self, name, number, shape):
        self.name = name
        self.number = number
        self.shape = shape
        self.address = address_of(number, shape.ip_version)
        self.hub = address_of(HUB_NUMBER, shape.ip_version)
        self.inside = ["ip", "netns", "exec", name]
        self.disk = Path(name, "disk")
        run("ip", "netns", "add", name)
        run("ip", "link", "add", f"to-{name}", "type", "veth", "peer", "name", "eth0", "netns", name)
        run("ip", "link", "set", f"to-{name}", "master", "hub", "up")
        run("ip", "-n", name, "-batch", "-", input=link_setup("eth0", number, (4, 6) if shape.is_dual_stack else [shape.ip_version]))
        self.disk.mkdir(parents=True)
        run("mount", "-t", "tmpfs", "-o", f"size={DISK_BYTES},mode=700", "tmpfs", self.disk)

    @contextlib.contextmanager
    def cut(self, others, hooks=("input", "output"), verdict="drop"):
        """Filters the packets from or to other hosts. The hub still reaches this one."""
        rules = ["add table inet cut"]
        for hook in hooks:
            side = "saddr" if hook == "input" else "daddr"
            rules.append(f"add chain inet cut {hook} {{ type filter hook {hook} priority 0; }}")
            for version, protocol in ((4, "ip"), (6, "ip6")):
                peers = ", ".join(address_of(other.number, version) for other in others)
                rules.append(f"add rule inet cut {hook} {protocol} {side} {{ {peers} }} {verdict}")
        run(*self.inside, "nft", "-f", "-", input="\n".join(rules) + "\n")
        try:
            yield
        finally:
            run(*self.inside, "nft", "delete table inet cut")

    @contextlib.contextmanager
    def full_disk(self):
        """Fills the disk. It is shrunk first, so that the filler takes little memory."""
        filler = self.disk / "filler"
        self.resize(shutil.disk_usage(self.disk).used + 64 * MIB)
        try:
            with filler.open("wb", buffering=0) as file:
                while True:
                    file.write(bytes(MIB))
        except OSError as error:
            if error.errno != errno.ENOSPC:
                raise
        try:
            yield
        finally:
            filler.unlink()
            self.resize(DISK_BYTES)

    def resize(self, size_bytes):
        run("mount", "-o", f"remount,size={size_bytes}", self.disk)

    def keep_disk(self):
        """Copies the disk, which ends with the namespaces, to the logs."""
        run("cp", "-r", "--sparse=always", self.disk, Path(self.name, "kept"))
