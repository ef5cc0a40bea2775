"""Counts the instructions of single requests with ACLs, and compares them with load/budgets.json.

The group `bytes` counts what some everyday deeds allocate, without valgrind.
Each request finds the processes at rest, so that no count depends on how work falls into batches. The exit code is 1 if a count is above
its budget, and 2 if something could not be measured. Needs valgrind, binutils, a C compiler, wrk and nginx.
Goals: 9,000 instructions for a key under load, and 33,000 over HTTPS.
"""

import argparse
import functools
import http.client
import itertools
import json
import os
import socket
import sys
import time
import uuid
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ProcessPoolExecutor
from dataclasses import dataclass
from pathlib import Path

import busy_costs
import data
import everyday_deeds
import rivals
from budget_file import Budget, read_budgets, write_budgets
from busy_catalog import MIN_INSTANCES, Catalog, skewed
from callgrind import counted, instructions_of_one, profiles_of
from comparing import Program
from everyday_checks import Target
from everyday_pair import TURNS, Pair, use_openssl_defaults
from everyday_requests import KvGet
from generators import dns_question
from lab import HTTP_PORT, PATIENCE_SECONDS, Answer, Failure, Lab, Server, acl_config, choose_network, create_token, open_lab, run
from meters import NO_COLLECTIONS
from speed import HEALTH

REQUESTS = 400
# Single samples differ by a few percent, so the least of several counts.
SAMPLES = 3
# A thread gets counters of its own only after a thousand requests.
WARM_UP = 1100
KEYS, SERVICES = data.KEYS[:100], data.SERVICES[:2]
GETS, PUTS = ([f"{method} /v1/kv/{key}" for key in KEYS] for method in ("GET", "PUT"))
INSTANCES = 5000
CHANGE = "a changed check"
# Under valgrind, an agent is too slow for the usual time-outs.
PATIENT = {"performance": {"raft_multiplier": 10}, "gossip_lan": {"probe_interval": "20s", "probe_timeout": "10s"}}


@dataclass(frozen=True)
class Way:
    """A kind of request, and the processes that are counted for it."""

    what: str
    send: Callable[[], object]
    counted: list[str]
    prepare: Callable[[], object] = lambda: None
    requests: int = REQUESTS
    warm_up: int = WARM_UP
    # Above 0, `send` makes one change and then gets so many answers.
    answers: int = 0


def over_http(server: Server, requests: Sequence[str]) -> Callable[[], None]:
    """Sends the headers of Go's client, but asks for no compression."""
    connection, endless = http.client.HTTPConnection(server.address, HTTP_PORT, timeout=PATIENCE_SECONDS), itertools.cycle(requests)

    def send() -> None:
        method, path = next(endless).split()
        connection.putrequest(method, path)
        connection.putheader("User-Agent", "Go-http-client/1.1")
        connection.putheader("X-Consul-Token", server.token)
        if method == "PUT":
            connection.putheader("Content-Length", str(len(data.VALUE)))
        # The head and the body leave as one packet.
        connection.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 1)
        connection.endheaders(uuid.uuid4().hex.ljust(len(data.VALUE)).encode() if method == "PUT" else None)
        connection.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 0)
        answer = connection.getresponse()
        if (body := answer.read()) in (b"", b"[]", b"false") or answer.status != 200:
            raise Failure(f"{method} {path} at {server.address}: {answer.status} {body[:200]!r}")

    connection.connect()
    return send


def over_dns(server: Server) -> Callable[[], None]:
    asker, endless = socket.socket(type=socket.SOCK_DGRAM), itertools.cycle(itertools.product(SERVICES, (1, 33)))
    asker.settimeout(PATIENCE_SECONDS)
    asker.connect((server.address, 8600))

    def send() -> None:
        service, kind = next(endless)
        asker.send(dns_question(service, kind))
        if asker.recv(4096)[6:8] == bytes(2):
            raise Failure(f"{server.address} has no DNS answer for {service}")

    return send


def agents(lab: Lab, binary: Path) -> tuple[dict[str, Server], list[Way]]:
    program, config = counted(lab, binary), acl_config(str(uuid.uuid4())) | PATIENT
    server = lab.server(program, config)
    both = {"server": server, "client agent": lab.client(server, config)}
    data.put_keys(server, KEYS)
    data.put_instances(server, 50 * len(SERVICES), SERVICES)
    data.restrict(*both.values())
    ways = []
    for where, agent, names in (("", server, ["server"]), (" through a client agent", both["client agent"], list(both))):
        kinds = (("PUT", PUTS), ("a key", GETS), ("health of 50", HEALTH[: len(SERVICES)]))
        ways += [Way(what + where, over_http(agent, requests), names) for what, requests in kinds]
        ways.append(Way(f"DNS{where}", over_dns(agent), names[-1:]))
    return both, ways


def cluster(lab: Lab, binary: Path) -> tuple[dict[str, Server], list[Way]]:
    leader, follower, third = lab.cluster(counted(lab, binary), acl_config(str(uuid.uuid4())) | PATIENT)
    transfer = f"/v1/operator/raft/transfer-leader?id={leader.json('GET', '/v1/agent/self')['Config']['NodeID']}"
    data.restrict(leader)

    def leads() -> bool:
        """A server stands still for seconds while valgrind translates its code, and so loses the lead."""
        if leader.json("GET", "/v1/status/leader").startswith(f"{leader.address}:"):
            return bool(leader.json("PUT", f"/v1/kv/{KEYS[0]}", "x"))
        third.ask("POST", transfer)
        return False

    both = {"leader": leader, "follower": follower}
    return both, [Way("PUT with three servers", over_http(leader, PUTS), list(both), lambda: leader.until("lead", leads, 1))]


def sidecars(lab: Lab, binary: Path) -> tuple[dict[str, Server], list[Way]]:
    agent, program = lab.server(binary, acl_config(str(uuid.uuid4()))), counted(lab, binary)
    service = rivals.bare_loop(lab, Answer({"Content-Length": str(len(data.VALUE))}, data.VALUE.encode()))
    agent.ask("PUT", "/v1/config", {"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}})
    agent.ask("PUT", "/v1/config", {"Kind": "service-intentions", "Name": "db", "Sources": [{"Name": "web", "Action": "allow"}]})
    token = create_token(agent, 'service_prefix "" { policy = "write" } node_prefix "" { policy = "read" }')

    def start(name: str, calls: list[str]) -> Server:
        address = lab.free_address()
        proxy = {"DestinationServiceName": name, "LocalServiceAddress": service.address, "LocalServicePort": HTTP_PORT}
        proxy["Upstreams"] = [{"DestinationName": each, "LocalBindAddress": address, "LocalBindPort": HTTP_PORT} for each in calls]
        sidecar = {"Kind": "connect-proxy", "Name": f"{name}-proxy", "Address": address, "Port": 21000, "Meta": {"proxy": "external"}}
        agent.ask("PUT", "/v1/agent/service/register", sidecar | {"Proxy": proxy})
        environment = {"CONSUL_HTTP_ADDR": f"{agent.address}:{HTTP_PORT}", "CONSUL_HTTP_TOKEN": token}
        return lab.start(address, [program, "connect", "proxy", f"-proxy-id={name}-proxy", "-log-level=warn"], environment)

    caller = start("web", ["db"])
    both = {"caller's": caller, "service's": start("db", [])}
    caller.until("reach the service", lambda: caller.ask("GET", "/"), 0.5)
    return both, [Way("HTTP through two sidecars", over_http(caller, GETS), list(both))]


def changes(lab: Lab, binary: Path, instances: int) -> tuple[dict[str, Server], list[Way]]:
    server = lab.server(counted(lab, binary), acl_config(str(uuid.uuid4())) | PATIENT)
    catalog = Catalog(server, skewed(instances))
    catalog.fill()
    data.restrict(server)
    # The long warm-up comes before the counting starts, when it is several times as fast.
    cases, ask = busy_costs.cases(server, catalog, busy_costs.QUESTIONS), over_http(server, [f"GET /v1/health/service/{catalog.smallest}"])
    for _ in range(WARM_UP):
        ask()
    for _ in range(WARM_UP // busy_costs.QUESTIONS + 1):
        cases[busy_costs.DNS_MANY].turn()
    ways = [Way(CHANGE, lambda: catalog.flip_in(catalog.largest), ["server"], requests=40, warm_up=10)]
    for what, case in cases.items():
        turns = 2 if case.answers == busy_costs.QUESTIONS else 10
        ways.append(Way(f"under changes, {what}", case.turn, ["server"], case.prepare, turns, warm_up=2, answers=case.answers))
    return {"server": server}, ways


def allocations(binary: Path, core: int) -> dict[str, tuple[int, str]]:
    """Keeps to one core, so that it does not disturb the group on the other."""
    os.sched_setaffinity(0, {core})
    use_openssl_defaults()
    with open_lab(choose_network()) as lab:
        pair = Pair(lab, Program("ours", binary), TURNS, NO_COLLECTIONS)
        deeds = everyday_deeds.deeds(Target(lab))
        chosen = {what: deed for what in everyday_deeds.WITH_BUDGETS if not isinstance(deed := deeds[what], KvGet)}
        return {f"{what}: bytes": (round(everyday_deeds.bytes_of(deed, pair)), "") for what, deed in chosen.items()}


AT_REST = {group.__name__: group for group in (agents, cluster, sidecars)}
# For each group its core: the first or the last. The groups of one core run in turn.
GROUPS = {"agents": 0, "bytes": 0, "cluster": -1, "sidecars": -1, "changes": -1}


def run_last(servers: Sequence[Server], core: int) -> None:
    """From now on this process shares a core with the servers, and runs only while they have nothing to do."""
    for server in servers:
        run(["taskset", "--all-tasks", "--pid", "--cpu-list", core, server.process.pid])
    os.sched_setaffinity(0, {core})
    os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))


def repeat(way: Way, times: int) -> None:
    for _ in range(times):
        way.send()


def measure(group: str, binary: Path, profiles: Path | None, instances: int) -> dict[str, tuple[int, str]]:
    """Returns counts, each with a remark. Needs a process of its own, because it cannot take back its priority."""
    counts: dict[str, tuple[int, str]] = {}
    cores = sorted(os.sched_getaffinity(0))
    if group == "bytes":
        return allocations(binary, cores[GROUPS[group]])
    with open_lab(choose_network()) as lab:
        servers, ways = AT_REST[group](lab, binary) if group in AT_REST else changes(lab, binary, instances)
        profiles_of(lab, list(servers.values()), lambda: time.sleep(3))
        run_last(lab.servers, cores[GROUPS[group]])
        idle = dict(zip(servers, profiles_of(lab, list(servers.values()), lambda: time.sleep(5)), strict=True))
        for way in ways:
            way.prepare()
            repeat(way, way.warm_up)
            samples = []
            for _ in range(SAMPLES):
                way.prepare()
                samples.append(profiles_of(lab, [servers[name] for name in way.counted], functools.partial(repeat, way, way.requests)))
            for name, *own in zip(way.counted, *samples, strict=True):
                if profiles:
                    (profiles / f"{way.what}: {name}").write_text(min((each.text for each in own), key=len))
                count = instructions_of_one(own, idle[name], way.requests)
                remark = f"; {(count - counts[f'{CHANGE}: {name}'][0]) // way.answers:,} without the change" if way.answers else ""
                counts[f"{way.what}: {name}"] = count // max(1, way.answers), remark
    return counts


def counts_of(arguments: argparse.Namespace) -> Iterator[tuple[str, int, str]]:
    """One run of the chosen groups."""
    work = functools.partial(measure, binary=arguments.binary, profiles=arguments.profiles, instances=arguments.instances)
    with ProcessPoolExecutor(1, max_tasks_per_child=1) as first, ProcessPoolExecutor(1, max_tasks_per_child=1) as last:
        for counts in [(first, last)[GROUPS[group]].submit(work, group) for group in arguments.only or GROUPS]:
            for what, (count, remark) in counts.result().items():
                yield what, count, remark


def judge(arguments: argparse.Namespace) -> bool:
    budgets = read_budgets()
    is_kept = True
    for what, count, remark in counts_of(arguments):
        is_kept &= count <= budgets[what].limit
        print(f"{what:58} {budgets[what].describe(count)}{remark}", flush=True)
    return is_kept


def record(arguments: argparse.Namespace) -> bool:
    """Replaces the counts of the last release. Returns false if a budget then lies within their spread."""
    budgets = read_budgets()
    runs: dict[str, list[int]] = {}
    for _ in range(arguments.record):
        for what, count, _remark in counts_of(arguments):
            runs.setdefault(what, []).append(count)
            print(f"{what:58} {count:11,}", flush=True)
    budgets |= {what: Budget(budgets[what].limit, sorted(counts)) for what, counts in runs.items()}
    write_budgets(budgets, json.loads(run([arguments.binary, "version", "-format=json"]))["Revision"])
    tight = {what: budget for what, budget in budgets.items() if budget.limit < budget.least_limit}
    for what, budget in tight.items():
        print(f"{what}: the budget must be at least {budget.least_limit:,}")
    return not tight


def main() -> int:
    parser = argparse.ArgumentParser(prog="load/budgets.sh", description=__doc__)
    parser.add_argument("binary", type=lambda text: Path(text).resolve())
    parser.add_argument("--only", choices=GROUPS, action="append", help="a group to measure; may be repeated")
    parser.add_argument("--profiles", type=Path, help="a folder that gets the profiles, for callgrind_annotate")
    parser.add_argument("--instances", type=int, default=INSTANCES, help=f"for the group changes; the budgets are for {INSTANCES}")
    parser.add_argument("--record", type=int, metavar="RUNS", help="stores the counts of so many runs as those of the last release")
    arguments = parser.parse_args()
    if arguments.record is not None and (arguments.record < 3 or arguments.instances != INSTANCES):
        parser.error("--record needs at least 3 runs, and the usual number of instances")
    if arguments.instances < MIN_INSTANCES:
        parser.error(f"--instances must be at least {MIN_INSTANCES}")
    # A wait for a disk would let the next request in.
    os.environ.setdefault("TMPDIR", "/dev/shm")
    try:
        is_kept = record(arguments) if arguments.record else judge(arguments)
    except (Failure, OSError, ValueError, http.client.HTTPException) as error:
        print(error, file=sys.stderr)
        return 2
    return 0 if is_kept else 1


if __name__ == "__main__":
    sys.exit(main())
