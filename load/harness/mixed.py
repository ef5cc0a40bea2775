"""Measures how long requests wait under a mixed load at a fixed rate, at the leader of three servers that keep writing snapshots.

Needs `dotnet build load -c Release`. The exit code is 2 after a failed request, an election, or a round without a snapshot.
"""

import argparse
import json
import sys
import time
from collections.abc import Iterator
from functools import partial
from typing import Any

import data
import pages
from busy_catalog import MIN_INSTANCES, Catalog, skewed
from comparing import Program, add_programs, command_of, figure, programs_of, publish, require_defaults
from lab import Failure, Lab, Server, run
from rounds import alternating
from speed import LOAD_PROGRAM

SNAPSHOT_ENTRIES = 100
# Consul accepts no shorter interval. It waits for a random time between one and two of them.
SNAPSHOTS = {"raft_snapshot_interval": "5s", "raft_snapshot_threshold": SNAPSHOT_ENTRIES}
STEPS = {"kv-get": "reading a key", "health": "health of 50 instances", "kv-put": "writing a key"}
CONNECTIONS = 256
WARM_UP_SECONDS = 2


def filled(lab: Lab, program: Program, instances: int) -> list[Server]:
    """The leader comes first."""
    began = time.monotonic()
    servers = lab.cluster(program.binary, program.config | SNAPSHOTS)
    Catalog(servers[0], skewed(instances)).fill()
    data.put_instances(servers[0])
    data.put_keys(servers[0], (f"bench/0/{number}" for number in range(len(data.KEYS))))
    data.restrict(*servers)
    print(f"{program.name}: filled in {time.monotonic() - began:.0f} s", file=sys.stderr)
    return servers


def last_snapshots(servers: list[Server]) -> list[int]:
    return [int(server.json("GET", "/v1/agent/self")["Stats"]["raft"]["last_snapshot_index"]) for server in servers]


def one_round(lab: Lab, servers: list[Server], rate: int, seconds: int) -> dict[str, Any]:
    """Returns the runner's report of each step."""
    leader = servers[0]
    if not leader.json("GET", "/v1/status/leader").startswith(f"{leader.address}:"):
        raise Failure(f"{leader.address} leads no more")
    report = lab.write("")
    term = leader.raft_term()
    before = last_snapshots(servers)
    flags = ["--rate", rate, "--seconds", seconds, "--warm-up", WARM_UP_SECONDS, "--connections", CONNECTIONS, "--json", report]
    run([LOAD_PROGRAM, "mixed", "--address", leader.address, "--no-data", *flags])
    if leader.raft_term() != term:
        raise Failure(f"the cluster of {leader.address} held an election")
    if any(now == then for now, then in zip(last_snapshots(servers), before, strict=True)):
        raise Failure(f"a server in the cluster of {leader.address} wrote no snapshot during a round")
    return {step["step"]: step for step in json.loads(report.read_text())["scenarios"][0]["steps"]}


def until_quiet(clusters: list[list[Server]]) -> None:
    """Waits for the snapshots that are still due after a load. They would fall into the round of another program."""

    def is_quiet(server: Server) -> bool:
        raft = server.json("GET", "/v1/agent/self")["Stats"]["raft"]
        return int(raft["last_log_index"]) - int(raft["last_snapshot_index"]) < SNAPSHOT_ENTRIES

    for server in (server for servers in clusters for server in servers):
        server.until("write its snapshot", partial(is_quiet, server), 0.2)


def measure(lab: Lab, given: argparse.Namespace) -> Iterator[pages.Figure]:
    clusters = {program.name: filled(lab, program, given.instances) for program in programs_of(given)}
    reports: dict[str, list[dict[str, Any]]] = {name: [] for name in clusters}
    for name in alternating(list(clusters), given.rounds):
        until_quiet([servers for other, servers in clusters.items() if other != name])
        reports[name].append(one_round(lab, clusters[name], given.rate, given.seconds))
        print(f"  {name}, p99 in ms:", *(f"{step} {reports[name][-1][step]['p99Ms']:.1f};" for step in STEPS), file=sys.stderr)
    for step, title in STEPS.items():
        for share in ("p99", "p99.9"):
            samples = {name: [each[step][f"{share}Ms"] for each in own] for name, own in reports.items()}
            yield figure(f"{share} of {title}", "ms", samples)


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="load/mixed.sh", description=__doc__)
    add_programs(parser)
    parser.add_argument("--instances", type=int, default=20_000, help="beside those that are asked for, so that a snapshot takes time")
    parser.add_argument("--rate", type=int, default=1000, help="requests a second")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=12, help="of a round")
    given = parser.parse_args()
    if given.instances < MIN_INSTANCES or given.rate < 500 or given.rounds < 1 or given.seconds < 10:
        parser.error(f"for a snapshot in each round, a run needs {MIN_INSTANCES} instances, 500 requests a second and a round of 10 s")
    require_defaults(parser, given, ["instances", "rate", "rounds", "seconds"])
    if not LOAD_PROGRAM.exists():
        parser.error("run `dotnet build load -c Release` first")
    return given


if __name__ == "__main__":
    arguments = parse()
    sys.exit(publish("mixed", command_of(["load/mixed.sh"], arguments), arguments, measure))
