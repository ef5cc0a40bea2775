"""Servers and a client agent with ACLs and default settings, each in a cgroup of its own."""

import contextlib
import functools
import shutil
import tempfile

from clients import SOURCES
from Lab.calls import ROOT, Refused
from Lab.cgroups import Cgroup
from Lab.hosts import Host
from Lab.programs import Agent
from Lab.report import Abandoned, violation
from Lab.shapes import MIB, Release, Shape
from Lab.shell import run
from Lab.waits import insist

CLIENT_MIB = 256
# The lab sends single packets, for its faults of links. Here they would only take the time of the agents.
BATCHED = ["gso_max_segs", "65535"]


@functools.cache
def prepare_hub():
    run("ip", "link", "set", "hub", *BATCHED)
    for address in SOURCES:
        run("ip", "address", "add", f"{address}/24", "dev", "hub")


@functools.cache
def host_named(name):
    """Hosts are used again, because the lab has only thirty."""
    host = Host(name, 2 + host_named.cache_info().currsize, Shape(MIB, cores=2, ip_version=4), release=None)
    run("ip", "-n", name, "link", "set", "eth0", *BATCHED)
    hub_mac = run("ip", "-brief", "link", "show", "hub").split()[2]
    for address in SOURCES:
        run("ip", "-n", name, "neighbour", "replace", address, "lladdr", hub_mac, "dev", "eth0")
    return host


class Cluster(contextlib.ExitStack):
    """Exists within a `with`, which Abandoned ends. Its end judges the logs."""

    def __init__(self, options, memory_mib, servers, binary=None, wrapper=()):
        super().__init__()
        self.options = options
        self.release = Release(binary or options.praetor)
        self.wrapper = wrapper
        # The lab's disks are in memory, which a cgroup would have to pay for.
        self.data = self.enter_context(tempfile.TemporaryDirectory(prefix="limits-", dir=options.disk))
        prepare_hub()
        settings = {"server": True, "bootstrap_expect": servers}
        self.servers = [self.create(f"s{number}", memory_mib, settings) for number in range(1, servers + 1)]
        self.client = self.create("client", CLIENT_MIB, {})
        self.agents = [*self.servers, self.client]
        self.enter_context(contextlib.suppress(Abandoned))

    def create(self, name, memory_mib, settings):
        host = host_named(name)
        host.release = self.release
        host.shape = Shape(memory_mib * MIB, cores=2, ip_version=4)
        host.cgroup = None if self.options.no_cgroups else self.enter_context(Cgroup(name, memory_mib * MIB))
        shutil.rmtree(f"{name}/conf", ignore_errors=True)
        agent = Agent(host, "dc1", "server" in settings)
        agent.command = [*self.wrapper, *agent.command]
        agent.judged_bytes = agent.log.stat().st_size if agent.log.exists() else 0
        tokens = {"agent": ROOT, **({"initial_management": ROOT} if agent.is_server else {})}
        agent.configure("agent", {
            "node_name": name, "data_dir": f"{self.data}/{name}", "bind_addr": agent.address, "client_addr": agent.address,
            "retry_join": [host_named("s1").address], "retry_interval": "1s",
            "acl": {"enabled": True, "default_policy": "deny", "tokens": tokens}, **settings})
        agent.start()
        self.callback(agent.judge_log)
        self.callback(agent.kill)
        return agent

    def demand_alive(self, after):
        dead = [agent for agent in self.agents if not agent.is_running()]
        for agent in dead:
            by_kernel = ", killed by the kernel" if agent.host.cgroup and agent.host.cgroup.kills() else ""
            violation(f"{agent.name} has died with {agent.process.returncode}{by_kernel}, after {after}")
        if dead:
            raise Abandoned

    def await_service(self, after):
        """Waits until each agent has the newest state and takes a write that needs no memory."""
        def look():
            self.demand_alive(after)
            for agent in self.agents:
                agent.call("DELETE", "kv/probe?purge")
                agent.get("kv/probe?consistent")

        insist(look)

    def leader(self):
        def look():
            address = self.servers[0].get("status/leader").rpartition(":")[0]
            if leaders := [server for server in self.servers if server.address == address]:
                return leaders[0]
            self.demand_alive("the loss of the leader")
            raise Refused("there is no leader")

        return insist(look)

    def restart(self):
        """Kills all agents. They must come back with the same memory."""
        for agent in self.agents:
            agent.kill()
        for agent in self.agents:
            agent.start()
        self.await_service("its restart")
