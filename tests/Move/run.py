"""The driver: starts the cluster and its programs, moves it in one way, and hands the history to the checker."""

import argparse
import json
import os
import signal
import subprocess
import sys
import time
from functools import partial
from pathlib import Path

import allowances
import checker
import history
import layout
import network
import report
from clients import value_of
from cluster import Cluster, Stuck, eventually
from history import Failure, now
from programs import JOURNAL
from ways import WAYS

# Seconds in which the programs get to do enough, before and after the move.
LONGEST_PROOF = 60


def collect(cluster, begin, moved=0):
    programs = [(host.name, program) for host in cluster.hosts for program in host.programs]
    return checker.Run(history.read(cluster.directory), programs, cluster.restarts, begin, cluster.faults, cluster.switches, moved)


def let_programs_work(cluster, since, at_least):
    time.sleep(at_least)
    while now() < since + LONGEST_PROOF and any(checker.shortfalls(collect(cluster, since), since, now(), "")):
        time.sleep(2)


def read_everywhere(cluster):
    """The last writes need a read after them, too."""
    for host in (host for host in cluster.hosts if host.moves or not cluster.switches):
        with history.Recorder(cluster.directory, host).attempt("driver", "read") as event:
            event["entries"] = value_of(cluster.api(host, datacenter=host.remote).get(f"{JOURNAL}?consistent"))


def await_equal_states(cluster, servers):
    """The servers must find their states equal, and must never have found a difference."""
    def comparison():
        return cluster.api(servers[0]).get("operator/state").body

    def is_equal(index):
        return all(each["Status"] == "equal" and each["Index"] >= index for each in comparison()["Servers"])

    if len(servers) > 1:
        eventually("equal states", partial(is_equal, eventually("a comparison", comparison)["Index"]))
        cluster.say(f"the servers of {servers[0].datacenter} have equal states")
    for log in cluster.directory.rglob("*.log"):
        if b"the states of the servers differ" in log.read_bytes():
            raise Stuck(f"{log} tells of states that differ")


def play(cluster, way):
    """True if the checker's verdict is the one that the way must get."""
    cluster.start(way.fronted)
    begin = now()
    cluster.say(f"Consul {cluster.api(cluster.servers[0]).get('agent/self').body['Config']['Version']} and the programs run")
    let_programs_work(cluster, begin, 6)
    way.move(cluster)
    moved = now()
    let_programs_work(cluster, moved, allowances.INSTANCES_SETTLE)
    cluster.stop_programs()
    read_everywhere(cluster)
    if cluster.switches:
        for datacenter in cluster.datacenters:
            await_equal_states(cluster, cluster.servers_of(datacenter))
    cluster.say("the programs have ended")

    run = collect(cluster, begin, moved)
    (cluster.directory / "run.json").write_text(json.dumps({"origin": cluster.started, **run._replace(events=[])._asdict()}))
    findings = checker.judge(run)
    report.show(run, findings, cluster.started)
    report.save(cluster.directory / "findings.txt", findings, cluster.started)
    kinds = {found.kind for found in findings if not found.allowance}
    if unseen := way.must_show - kinds:
        print(f"FAILED: the checker had to find: {', '.join(sorted(unseen))}")
    elif way.must_show:
        print("ok: the checker rejects this way")
    else:
        print("FAILED: the checker rejects this way" if kinds else "ok: the checker accepts this way")
    return not unseen if way.must_show else not kinds


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("way", choices=WAYS)
    parser.add_argument("--servers", type=int, choices=(1, 3, 5), default=3)
    parser.add_argument("--wrapper", type=int, choices=(0, 1), default=0)
    for name in ("--consul", "--praetor", "--directory"):
        parser.add_argument(name, type=Path, required=True)
    options = parser.parse_args()
    if options.directory.exists():
        parser.error(f"{options.directory} exists already")

    # A process with id 1 ignores signals that it has no handler for.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    network.create()
    options.directory.mkdir(mode=0o700, parents=True)
    for name in [name for name in os.environ if name.startswith(("CONSUL_", "PRAETOR_")) or name.lower().endswith("_proxy")]:
        del os.environ[name]
    os.environ.update(CHECKPOINT_DISABLE="1", HOME=str(options.directory))
    way = WAYS[options.way]
    hosts = way.hosts or layout.hosts(max(options.servers, way.least_servers))
    try:
        return 0 if play(Cluster(options.directory, hosts, options.consul, options.praetor, options.wrapper), way) else 1
    except (Stuck, Failure, subprocess.SubprocessError) as error:
        report.show_logs(options.directory)
        print(f"FAILED: {error}")
        return 1


if __name__ == "__main__":
    sys.exit(main())
