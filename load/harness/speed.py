"""The groups of figures about rates and waits under load."""

import contextlib
import itertools
import json
import time
import urllib.parse
import uuid
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from statistics import median

import data
import rivals
from generators import Dnsperf, H2load, Sample, Wrk
from lab import Failure, Lab, Server, acl_config, run
from rounds import Plan, Series
from table import Goal, Row, compare, compare_rates, verdict

GETS = [f"GET /v1/kv/{key}" for key in data.KEYS_READ]
PUTS = [f"PUT /v1/kv/{key} {data.VALUE}" for key in data.KEYS]
HEALTH = [f"GET /v1/health/service/{service}?passing" for service in data.SERVICES]
QUERIES = [f"{service}.service.consul {kind}" for service in data.SERVICES for kind in ("SRV", "A")]
LOAD_PROGRAM = Path(__file__).resolve().parents[2] / ".artifacts/bin/Praetor.Load/release/Praetor.Load"
HEAVY_CONNECTIONS = 4
ACL = acl_config(str(uuid.uuid4()))


def both(lab: Lab, plan: Plan, fill: Callable[[Server], None], config: dict[str, object] | None = None) -> dict[str, Server]:
    servers = {name: lab.server(binary, config) for name, binary in plan.binaries.items()}
    for server in servers.values():
        fill(server)
    return servers


def path_of(request: str) -> str:
    return request.split()[1]


def guarded(lab: Lab, plan: Plan, fill: Callable[[Server], None], has_consul: bool = True) -> dict[str, Server]:
    """Servers that deny by default, with a token of few rights: ours, the previous one, and Consul."""
    servers = both(lab, plan, fill, ACL | lab.tls_config())
    if has_consul:
        fill(servers.setdefault("Consul", rivals.consul(lab)))
    for server in servers.values():
        data.restrict(server)
    return servers


def beside_all(what: str, results: dict[str, Series], goals: dict[str, Goal]) -> Iterator[Row]:
    """A quick server needs less time for an answer than a generator for its request, so only its processor time can be compared."""
    ours, goals = results.pop("ours"), goals | {"previous": Goal("no more")}
    for name, other in results.items():
        if name in ("nginx", "previous"):
            yield compare(f"{what}: processor time", "us", ours.processor_us, name, other.processor_us, goals[name])
        else:
            yield compare_rates(what, ours, name, other, goals.get(name))


def with_nginx(lab: Lab, agents: dict[str, Server], request: str) -> dict[str, Server]:
    nginx = rivals.nginx(lab, agents["ours"].ask("GET", path_of(request)))
    nginx.token = agents["ours"].token
    return {"nginx": nginx} | agents


def get(lab: Lab, plan: Plan) -> Iterator[Row]:
    servers = with_nginx(lab, guarded(lab, plan, data.put_keys), GETS[-1])
    results = plan.load({name: Wrk(lab, server, GETS) for name, server in servers.items()})
    yield from beside_all("GET of a key", results, {"nginx": Goal("at most", 1.2)})


def health(lab: Lab, plan: Plan) -> Iterator[Row]:
    agents = guarded(lab, plan, data.put_instances)
    answer = agents["ours"].ask("GET", path_of(HEALTH[0]))
    if (instances := len(json.loads(answer.body))) != 50:
        raise Failure(f"a service has {instances} healthy instances instead of 50")
    results = plan.load({name: Wrk(lab, server, HEALTH) for name, server in with_nginx(lab, agents, HEALTH[0]).items()})
    yield from beside_all(f"health of 50 instances, {len(answer.body) // 1024} KB", results, {"nginx": Goal("at most", 1.25)})


def put(lab: Lab, plan: Plan) -> Iterator[Row]:
    etcd_puts = [f"POST /v3/kv/put {json.dumps({'key': data.encode(key), 'value': data.encode(data.VALUE)})}" for key in data.KEYS]
    generators = {"etcd": Wrk(lab, rivals.etcd(lab), etcd_puts)}
    generators |= {name: Wrk(lab, server, PUTS) for name, server in guarded(lab, plan, data.put_keys).items()}
    yield from beside_all("durable PUT", plan.load(generators), {"etcd": Goal("at least", 5)})


def https(lab: Lab, plan: Plan) -> Iterator[Row]:
    servers = with_nginx(lab, guarded(lab, plan, data.put_keys, has_consul=False), GETS[-1])
    # Each round begins with handshakes. Longer rounds keep their share small.
    results = plan.load({name: Wrk(lab, server, GETS, is_https=True) for name, server in servers.items()}, stretch=5)
    yield from beside_all("GET over HTTPS", results, {"nginx": Goal("at most", 1.4)})
    results = plan.load({name: H2load(lab, server, GETS) for name, server in servers.items()}, stretch=5)
    yield from beside_all("GET over HTTP/2", results, {"nginx": Goal("at most", 1.8)})


def dns(lab: Lab, plan: Plan) -> Iterator[Row]:
    results = plan.load({name: Dnsperf(lab, server, QUERIES) for name, server in guarded(lab, plan, data.put_instances).items()})
    yield from beside_all("DNS, SRV and A of 50 instances", results, {})


def cluster(lab: Lab, plan: Plan) -> Iterator[Row]:
    clusters = {name: lab.cluster(binary, ACL) for name, binary in plan.binaries.items()}
    for servers in clusters.values():
        data.put_keys(servers[0])
        data.restrict(*servers)
    terms = [servers[0].raft_term() for servers in clusters.values()]
    for method, requests in (("GET", GETS), ("PUT", PUTS)):
        for place, role in enumerate(("the leader", "a follower")):
            ours, previous = plan.load({name: Wrk(lab, servers[place], requests) for name, servers in clusters.items()}).values()
            if terms != [servers[0].raft_term() for servers in clusters.values()]:
                raise Failure("a cluster held an election, so its roles may have changed")
            yield compare_rates(f"three servers: {method} at {role}", ours, "previous", previous, Goal("no less"))


def last_answer_ms(lab: Lab, scenario: str, server: Server) -> float:
    report = lab.write("")
    run([LOAD_PROGRAM, scenario, "--address", server.address, "--no-data", "--json", report])
    return float(median(json.loads(report.read_text())["fanOuts"][0]["lastAnswerMs"]))


def watchers(lab: Lab, plan: Plan) -> Iterator[Row]:
    servers = both(lab, plan, data.put_instances)
    for scenario, what in (("watchers-key", "a key"), ("watchers-service", "a service of 50")):
        ours, previous = plan.alternate(servers, partial(last_answer_ms, lab, scenario)).values()
        yield compare(f"1,000 watchers of {what}: write to last answer", "ms", ours, "previous", previous, Goal("no more"))


def isolation(lab: Lab, plan: Plan) -> Iterator[Row]:
    server = lab.server(plan.ours)
    data.put_keys(server)
    data.put_list(server, megabytes=4)
    check = {"CheckID": "long", "Name": "long", "Status": "passing", "Output": "a" * 1000}
    server.ask("PUT", "/v1/catalog/register", {"Node": "slow", "Address": "192.0.2.1", "Check": check})
    # All expressions differ, so that no request finds a kept answer or a compiled expression.
    # Every second one is meant to outlast the quick limit of FilterTime, so that both of its ways are taken.
    expressions = (f'Output matches "(a.*){{{40 + number % 2 * 40}}}b{number}"' for number in itertools.count())
    filters = (f"GET /v1/health/node/slow?filter={urllib.parse.quote(expression)}" for expression in expressions)
    small = Wrk(lab, server, GETS)
    heavy_rates: dict[str, list[float]] = {"lists": [], "filters": []}

    def beside(name: str, next_requests: Callable[[], list[str]], seconds: int) -> Sample:
        with Wrk(lab, server, next_requests(), HEAVY_CONNECTIONS).meanwhile() as heavy:
            time.sleep(0.2)
            sample = small(seconds)
        heavy_rates[name].append(heavy[0].rate)
        # The server may still work on the last heavy requests.
        time.sleep(0.3)
        return sample

    generators: dict[str, Callable[[int], Sample]] = {
        "lists": partial(beside, "lists", lambda: [f"GET {data.LIST_PATH}"]),
        "alone": small,
        "filters": partial(beside, "filters", lambda: list(itertools.islice(filters, 10_000))),
    }
    results = plan.load(generators)
    for name, what, bound in (("lists", "lists of 4 MB", 3), ("filters", "slow filters", 2)):
        label = f"GET beside {median(heavy_rates[name]):.0f} {what} a second: p99"
        yield compare(label, "ms", results[name].p99_ms, "alone", results["alone"].p99_ms, Goal("at most", bound))


def elections(lab: Lab, plan: Plan) -> Iterator[Row]:
    servers = lab.cluster(plan.ours)
    data.put_keys(servers[0])
    data.put_instances(servers[0])
    term = servers[0].raft_term()
    seconds = 30 * plan.seconds
    mix = [request for number, write in enumerate(PUTS) for request in (write, GETS[number % 1000], HEALTH[number % 10])]
    with contextlib.ExitStack() as loads:
        results = [loads.enter_context(Wrk(lab, server, mix).meanwhile()) for server in servers]
        time.sleep(seconds)
    held = max(server.raft_term() for server in servers) - term
    what = f"three servers, {seconds} s of PUT, GET and health at all, {sum(result[0].rate for result in results):,.0f}/s: elections"
    yield Row(what, str(held), goal="none", verdict=verdict(held == 0))
