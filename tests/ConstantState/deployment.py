"""Three servers and a client agent, each in a cgroup of its own."""

import os
import re

from Lab.calls import ROOT, Refused
from Lab.cgroups import Cgroup
from Lab.hosts import Host
from Lab.programs import Agent
from Lab.report import Broken, say
from Lab.shapes import MIB, Release, Shape
from Lab.shell import run
from Lab.waits import insist

SERVERS = 3


def create_agent(name, number, options, exits, settings):
    shape = Shape(options.memory * MIB, cores=2, ip_version=4)
    cgroup = None if options.no_cgroups else exits.enter_context(Cgroup(name, shape.memory_bytes))
    host = Host(name, number, shape, Release(options.praetor), cgroup)
    agent = Agent(host, "dc1", settings.get("server", False))
    # The lab's disks are in memory, which the cgroup would have to pay for.
    data = f"{options.data}/{name}"
    agent.configure("agent", {"node_name": name, "data_dir": data, "bind_addr": agent.address, "client_addr": agent.address, **settings})
    return agent


def start_agents(options, exits):
    """Returns the servers, and then the client agent. Their cgroups end with the ExitStack."""
    agents = []
    for number in range(2, SERVERS + 3):
        is_server = len(agents) < SERVERS
        tokens = {"agent": ROOT, **({"initial_management": ROOT} if is_server else {})}
        # The client agent would otherwise use the old rules of a token for 30 s, and miss most changes.
        acl = {"enabled": True, "default_policy": "deny", "token_ttl": "1ms", "tokens": tokens}
        agents.append(create_agent(f"h{number}", number, options, exits, {
            "connect": {"enabled": True}, "acl": acl,
            **({"server": True, "bootstrap_expect": SERVERS} if is_server else {})}))
    for agent in agents:
        agent.configure("join", {"retry_join": [agents[0].address], "retry_interval": "1s"})
        agent.start()
    return agents


def demand_real_disk(folder):
    if run("stat", "--file-system", "--format=%T", folder).strip() in ("tmpfs", "ramfs"):
        raise Broken(f"{folder} is in memory; name a folder on a disk with --disk")


def demand_found_limit(options, exits):
    """Shows that the runtime finds its cgroup. A refusal names the heap's limit, so a server that refuses at 1 % is asked."""
    settings = {"server": True, "bootstrap_expect": 1, "limits": {"state": {"memory_percent": 1}}}
    probe = create_agent("probe", SERVERS + 3, options, exits, settings)
    probe.start()
    found = insist(limit_in_refusal, probe)
    probe.kill()
    if found != options.memory * 3 // 4:
        raise Broken(f"on a host of {options.memory} MiB the heap's limit is {found} MiB, and not 75 %")
    say(f"on a host of {options.memory} MiB the heap's limit is {found} MiB")


def limit_in_refusal(probe):
    try:
        for number in range(10_000):
            probe.put(f"kv/{number}", bytes(1000))
    except Refused as refusal:
        if match := re.search(r"of (\d+) MiB", str(refusal)):
            return int(match[1])
        if "memory" not in str(refusal):
            raise
    raise Broken("no refusal names the heap's limit")


def leader_and_follower(servers):
    address = servers[0].get("status/leader").rpartition(":")[0]
    leaders = [server for server in servers if server.address == address]
    if not leaders:
        raise Refused("there is no leader")
    return leaders[0], next(server for server in servers if server is not leaders[0])


def resident_mib(agent):
    if not agent.is_running():
        return "dead"
    with open(f"/proc/{agent.process.pid}/statm", encoding="ascii") as pages:
        return int(pages.read().split()[1]) * os.sysconf("SC_PAGE_SIZE") // MIB
