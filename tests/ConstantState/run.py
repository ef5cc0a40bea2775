#!/usr/bin/env -S python3 -B
"""Changes a small state many times, and demands that all agents stay alive and writable. README.md has the details."""

import argparse
import contextlib
import itertools
import os
import sys
import tempfile
import threading
import time

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from changes import KINDS, Worker
from deployment import SERVERS, demand_found_limit, demand_real_disk, leader_and_follower, resident_mib, start_agents
from Lab.calls import FAILURES, Refused
from Lab.isolation import play
from Lab.replicas import demand_equal
from Lab.report import say, spawn, violation
from Lab.waits import insist

WRITE_EVERY = 200
SAY_EVERY = 10_000


def write_new_key(agent, name):
    """Only growth is refused for a lack of memory, so the key must be new."""
    if agent.call("PUT", f"kv/{name}", b"value") is not True:
        raise Refused(f"{agent.name} has not written a key")
    agent.call("DELETE", f"kv/{name}")


def repeat(kind, agents, options):
    """Makes the changes of one kind, up to the first failure."""
    leader, follower = insist(leader_and_follower, agents[:SERVERS])
    roles = {leader: " (leader)", follower: " (follower)", agents[-1]: " (client)"}
    numbers = itertools.count()
    failed = threading.Event()
    begun = time.monotonic()

    def report(progress):
        memory = ", ".join(f"{agent.name}{roles.get(agent, '')} {resident_mib(agent)}" for agent in agents)
        say(f"{kind}: {progress} after {time.monotonic() - begun:.0f} s; resident MiB: {memory}")

    def work(worker):
        with contextlib.closing(worker):
            while (number := next(numbers)) < options.changes and not failed.is_set():
                try:
                    KINDS[kind].make(worker, number)
                    if number % WRITE_EVERY == 0 or number == options.changes - 1:
                        for agent in agents:
                            write_new_key(agent, worker.name)
                except FAILURES as failure:
                    if not failed.is_set():
                        failed.set()
                        violation(f"{kind}, change {number}: {failure!r}")
                if number == KINDS[kind].large_count or (number and number % SAY_EVERY == 0):
                    report(f"{number} changes")

    for thread in [spawn(work, Worker(number, [agents[-1], leader, follower])) for number in range(options.workers)]:
        thread.join()
    report("FAILED" if failed.is_set() else f"all {options.changes} changes")


def story(options):
    with contextlib.ExitStack() as exits:
        options.data = exits.enter_context(tempfile.TemporaryDirectory(prefix="constant-state-", dir=options.disk))
        if not options.no_cgroups:
            demand_real_disk(options.data)
            demand_found_limit(options, exits)
        agents = start_agents(options, exits)
        try:
            for kind in options.kinds:
                for agent in agents:
                    insist(write_new_key, agent, "new")
                repeat(kind, agents, options)
                for agent in agents:
                    agent.revive()
            demand_equal(agents[:SERVERS])
        finally:
            for agent in agents:
                agent.kill()
                agent.judge_log()
                if agent.host.cgroup and (kills := agent.host.cgroup.kills()):
                    violation(f"the kernel has killed {agent.name} for a lack of memory: kills={kills}")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("praetor", type=os.path.abspath, help="the binary")
    parser.add_argument("--kinds", nargs="+", choices=KINDS, default=list(KINDS))
    parser.add_argument("--changes", type=int, default=100_000, help="of each kind")
    parser.add_argument("--memory", type=int, default=256, help="the MiB of each host")
    parser.add_argument("--workers", type=int, default=16, help="changes that are under way at once")
    parser.add_argument("--disk", type=os.path.abspath, default="/var/tmp", help="a folder on a real disk, for the agents' data")
    parser.add_argument("--no-cgroups", action="store_true", help="limit only the heaps, on a machine without cgroup v1")
    return play("constant-state", story, parser.parse_args())


if __name__ == "__main__":
    sys.exit(main())
