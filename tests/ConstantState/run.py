#!/usr/bin/env -S python3 -B
"""Changes a small state many times, and demands that all agents stay alive and writable. README.md has the details."""

import argparse
import os
import sys

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from changes import CHANGES
from Lab.calls import FAILURES, ROOT, Refused
from Lab.hosts import Host
from Lab.isolation import play
from Lab.programs import Agent
from Lab.replicas import demand_equal
from Lab.report import say, violation
from Lab.shapes import MIB, Release, Shape
from Lab.waits import insist

SERVERS = 3
WRITE_EVERY = 100


def start_agents(options):
    """Returns the servers, and then the client agent."""
    shape = Shape(options.memory * MIB, cores=2, ip_version=4)
    hosts = [Host(f"h{number}", number, shape, Release(options.praetor)) for number in range(2, SERVERS + 3)]
    agents = [Agent(host, "dc1", is_server=host is not hosts[-1]) for host in hosts]
    for agent in agents:
        tokens = {"agent": ROOT, **({"initial_management": ROOT} if agent.is_server else {})}
        agent.configure("agent", {
            "node_name": agent.name, "data_dir": f"{agent.host.disk.path}/data", "bind_addr": agent.address, "client_addr": agent.address,
            "retry_join": [hosts[0].address], "retry_interval": "1s", "connect": {"enabled": True},
            "acl": {"enabled": True, "default_policy": "deny", "tokens": tokens},
            **({"server": True, "bootstrap_expect": SERVERS} if agent.is_server else {})})
        agent.start()
    return agents


def write_new_key(agent):
    """Only growth is refused for a lack of memory, so the key must be new."""
    if agent.put("kv/new", b"value") is not True:
        raise Refused(f"{agent.name} has not written a key")
    agent.call("DELETE", "kv/new")


def resident_mib(agent):
    with open(f"/proc/{agent.process.pid}/statm", encoding="ascii") as pages:
        return int(pages.read().split()[1]) * os.sysconf("SC_PAGE_SIZE") // MIB


def repeat(kind, agents, times):
    for number in range(times):
        try:
            CHANGES[kind](agents, number)
            if number % WRITE_EVERY == 0 or number == times - 1:
                for agent in agents:
                    write_new_key(agent)
        except FAILURES as failure:
            violation(f"{kind}, change {number}: {failure!r}")
            return
    say(f"{kind}: {times} changes; resident MiB: " + ", ".join(f"{agent.name} {resident_mib(agent)}" for agent in agents))


def story(options):
    agents = start_agents(options)
    insist(agents[-1].put, "kv/key", b"value")
    insist(agents[-1].put, "acl/policy", {"Name": "reader", "Rules": 'key "key" { policy = "read" }'})
    for kind in options.kinds:
        for agent in agents:
            insist(write_new_key, agent)
        # The client agent writes, so that its own reads see the change.
        repeat(kind, agents[::-1], options.changes)
        for agent in agents:
            agent.revive()
    demand_equal(agents[:SERVERS])
    for agent in agents:
        agent.kill()
        agent.judge_log()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("praetor", type=os.path.abspath, help="the binary")
    parser.add_argument("--kinds", nargs="+", choices=CHANGES, default=list(CHANGES))
    parser.add_argument("--changes", type=int, default=5000, help="of each kind")
    parser.add_argument("--memory", type=int, default=256, help="the MiB of each host")
    return play("constant-state", story, parser.parse_args())


if __name__ == "__main__":
    sys.exit(main())
