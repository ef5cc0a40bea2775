"""Agents with ACLs and heaps of given sizes. The hosts are used again, because the lab has only thirty."""

import contextlib
import functools
import shutil

from Lab.calls import ROOT, Refused
from Lab.hosts import Host
from Lab.programs import Agent
from Lab.report import Abandoned, say, violation
from Lab.shapes import GIB, MIB, Shape
from Lab.waits import insist

# The log and two snapshots of a large heap do not fit on the lab's usual disk.
DISK_BYTES = 8 * GIB
CLIENT_MIB = 192


@functools.cache
def host_named(name):
    host = Host(name, 2 + host_named.cache_info().currsize, Shape(16 * GIB, cores=2, ip_version=4), release=None)
    host.disk.resize(DISK_BYTES)
    return host


@contextlib.contextmanager
def running(name, release, heap_mib, settings):
    """An agent with an empty disk. Its end judges its log, unless the story has cleared `is_judged`."""
    host = host_named(name)
    host.release = release
    for folder in (f"{name}/conf", host.disk.path / "data"):
        shutil.rmtree(folder, ignore_errors=True)
    agent = Agent(host, "dc1", settings.get("server", False))
    agent.is_judged = True
    agent.judged_bytes = agent.log.stat().st_size if agent.log.exists() else 0
    agent.environment = {"DOTNET_GCHeapHardLimit": f"{heap_mib * MIB:x}"}
    tokens = {"agent": ROOT, **({"initial_management": ROOT} if agent.is_server else {})}
    agent.configure("agent", {
        "node_name": name, "data_dir": f"{host.disk.path}/data", "bind_addr": agent.address, "client_addr": agent.address,
        "acl": {"enabled": True, "default_policy": "deny", "tokens": tokens}, **settings})
    agent.start()
    try:
        yield agent
    finally:
        if agent.is_judged and not agent.is_running():
            violation(f"{name}, with a heap of {heap_mib} MiB, has died with {agent.process.returncode}")
        agent.kill()
        if agent.is_judged:
            agent.judge_log()
        shutil.rmtree(host.disk.path / "data", ignore_errors=True)


@contextlib.contextmanager
def lone_server(name, release, heap_mib):
    with running(name, release, heap_mib, {"server": True, "bootstrap_expect": 1}) as server:
        insist(server.put, "kv/ready")
        yield server


@contextlib.contextmanager
def cluster(release, heaps_mib, settings=None):
    """Gives the servers, of which the first leads, and a client agent. Abandoned ends only the body of the `with`."""
    join = {"retry_join": [host_named("s1").address], "retry_interval": "1s"}
    of_server = {"server": True, "bootstrap_expect": len(heaps_mib), **join, **(settings or {})}
    with contextlib.ExitStack() as exits, contextlib.suppress(Abandoned):
        servers = [exits.enter_context(running(f"s{number}", release, heap, of_server)) for number, heap in enumerate(heaps_mib, 1)]
        client = exits.enter_context(running("client", release, CLIENT_MIB, join))
        insist(make_leader, servers[0], len(servers))
        insist(client.put, "kv/ready")
        yield servers, client


def make_leader(server, voters):
    peers = [peer for peer in server.get("operator/raft/configuration")["Servers"] if peer["Voter"]]
    if len(peers) < voters:
        raise Refused(f"only {len(peers)} servers vote")
    own = next(peer for peer in peers if peer["Node"] == server.name)
    if not own["Leader"]:
        server.call("POST", f"operator/raft/transfer-leader?id={own['ID']}")
        raise Refused(f"{server.name} does not lead yet")


def abandon_if_dead(agents):
    """Ends a case that has lost an agent. The end of `running` reports the death."""
    if dead := [agent.name for agent in agents if not agent.is_running()]:
        say(f"the case ends without {', '.join(dead)}")
        raise Abandoned
