"""Hosts: each has a network namespace, a disk in memory, a clock and a resolv.conf of its own."""

import ctypes
import os
import socket
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from Lab.calls import family_of
from Lab.clocks import Clock
from Lab.disks import Disk
from Lab.links import Link
from Lab.network import HUB_NUMBER, IP_VERSIONS, NUMBERS, address_of, link_setup
from Lab.shell import run

CLONE_NEWNET = 0x40000000
# Takes a file and a command. The mount stays private, because `ip netns exec` gives each command its own mounts.
WITH_RESOLV_CONF = ["sh", "-c", 'mount --no-mtab --bind "$0" /etc/resolv.conf && exec "$@"']
# The name of a device has 15 characters, and that of a host's port begins with three more.
MAX_NAME_LENGTH = 12
free_numbers = set(NUMBERS) - {HUB_NUMBER}


class Host:
    def __init__(self, name, number, shape, release, cgroup=None):
        """With a cgroup, the runtime is not told the memory of the shape, and must find the limit itself."""
        if len(name) > MAX_NAME_LENGTH:
            raise ValueError(f"the name {name} has more than {MAX_NAME_LENGTH} characters")
        if number not in free_numbers:
            raise ValueError(f"the number {number} is taken, or not from 2 to {NUMBERS[-1]}")
        free_numbers.remove(number)
        self.name = name
        self.number = number
        self.shape = shape
        self.release = release
        self.cgroup = cgroup
        self.address = address_of(number, shape.ip_version)
        self.hub = address_of(HUB_NUMBER, shape.ip_version)
        self.inside = ["ip", "netns", "exec", name]
        self.link = Link(name, self.inside)
        run("ip", "netns", "add", name)
        run("ip", "link", "add", self.link.port, "type", "veth", "peer", "name", "eth0", "netns", name)
        run("ip", "link", "set", self.link.port, "master", "hub", "up")
        run("ip", "-n", name, "-batch", "-", input=link_setup("eth0", number, IP_VERSIONS if shape.is_dual_stack else [shape.ip_version]))
        Path(name).mkdir()
        self.disk = Disk(Path(name, "disk"))
        self.clock = Clock(Path(name, "clock"))
        self.resolv_conf = Path(name, "resolv.conf").absolute()
        self.resolv_conf.write_text(f"nameserver {self.hub}\n")
        # This thread starts all processes of the host, which inherit its filter for syncs. They are still children of the driver.
        self.starter = ThreadPoolExecutor(1)
        self.starter.submit(self.disk.intercept_syncs).result()

    def start(self, *command, environment=None, **options):
        """Starts a process with the shape and the faults of this host. The options are those of Popen."""
        # Each wrapper replaces itself with the next, so the pid, the signals and the exit code are those of the command.
        wrapped = [*self.entrance(), *WITH_RESOLV_CONF, self.resolv_conf, *self.clock.wrapper, *command]
        shaped = {name: value for name, value in self.shape.environment().items() if not (self.cgroup and name.startswith("DOTNET_GC"))}
        variables = os.environ | shaped | (environment or {})
        return self.starter.submit(subprocess.Popen, wrapped, stdin=subprocess.DEVNULL, env=variables, **options).result()

    def entrance(self):
        """The command that enters this host. `ip netns exec` mounts a new /sys, in which the runtime would not find its cgroup."""
        if not self.cgroup:
            return self.inside
        return [*self.cgroup.wrapper, "nsenter", f"--net=/run/netns/{self.name}", "unshare", "--mount"]

    def output_of(self, *command, environment=None):
        """Runs a command to its end. Returns its output and its errors, whatever its exit code."""
        return self.start(*command, environment=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True).communicate()[0]

    def socket(self, kind=socket.SOCK_STREAM):
        """Returns a socket of this host, for use in the driver."""
        def create():
            with open(f"/run/netns/{self.name}") as namespace:
                if ctypes.CDLL(None).setns(namespace.fileno(), CLONE_NEWNET) != 0:
                    raise RuntimeError(f"cannot enter the network of {self.name}")
            return socket.socket(family_of(self.address), kind)

        with ThreadPoolExecutor(1) as visitor:
            return visitor.submit(create).result()
