"""A network namespace for each host, on one bridge."""

import os
import subprocess

from layout import BRIDGE


def ip(arguments):
    return subprocess.run(["ip", *arguments.split()], check=True, stdout=subprocess.PIPE, text=True).stdout


def create():
    if os.getpid() != 1:
        raise SystemExit("The driver changes mounts and links, so it runs only in the namespaces that .ci/move makes.")
    # `ip netns` keeps its names there.
    subprocess.run(["mount", "-t", "tmpfs", "tmpfs", "/run"], check=True)
    ip("link set lo up")
    # Without an address of its own, a bridge changes it when a host is added.
    ip("link add hosts address 02:00:00:00:00:01 type bridge")
    ip(f"address add {BRIDGE}/24 dev hosts")
    ip("link set hosts up")


def add(host):
    ip(f"netns add {host.name}")
    ip(f"link add to-{host.name} type veth peer name eth0 netns {host.name}")
    ip(f"link set to-{host.name} master hosts up")
    ip(f"-n {host.name} address add {host.address}/24 dev eth0")
    ip(f"-n {host.name} link set eth0 up")
    ip(f"-n {host.name} link set lo up")


def cut(host):
    """Its link stays up, and all packets vanish."""
    ip(f"link set to-{host.name} nomaster")


def heal(host):
    ip(f"link set to-{host.name} master hosts")


def block(host, port, verb="add"):
    """The host reaches no other one at that port. The verb `delete` ends it."""
    ip(f"-n {host.name} rule {verb} ipproto tcp dport {port} unreachable")


def on(host, *command):
    """The command that runs another on a host, under the same process id."""
    return ["ip", "netns", "exec", host.name, *map(str, command)]


def processes(host):
    return [int(pid) for pid in ip(f"netns pids {host.name}").split()]
