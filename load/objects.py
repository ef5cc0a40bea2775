#!/usr/bin/env python3
"""Processor time of every sort of object, at a usual size and at ten times that:  load/objects.py ./out/praetor [--size N] [WORD ...]

Each sort gets a -dev agent of its own with ACLs, on a fresh loopback address. A ratio near 10 is linear, and one near 100 quadratic.
Words select the sorts whose names contain one of them. The exit code is 1 if a request fails.
"""
import argparse
import http.client
import json
import os
import random
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field

TOKEN = "5d1c3f0e-7a52-4b0e-9f65-3c1b0d2a9e47"
CONFIG = f"""
acl {{ enabled = true, default_policy = "deny", tokens {{ initial_management = "{TOKEN}", agent = "{TOKEN}" }} }}
ports {{ dns = -1, grpc = -1, grpc_tls = -1, serf_wan = -1 }}
"""
STEPS = ("write", "read each", "read all", "remove")

# A step is marked if its ratio is this high, and its time is long enough to be more than noise.
MARKED_RATIO = 25
MARKED_SECONDS = 0.05

Json = dict[str, object]
Request = tuple[str, str, object]


@dataclass
class Sort:
    """The requests for one object, by its number. <ID> in a path is the id that writing this object returned."""

    name: str
    write: Callable[[int], Request]
    read: Callable[[int], str]
    remove: Callable[[int], Request]
    lists: Sequence[str]
    # The requests that come first, by the number of objects.
    prepare: Callable[[int], Sequence[Request]] = field(default=lambda size: [])


class Agent:
    def __init__(self, address: str, pid: int) -> None:
        self.connection = http.client.HTTPConnection(address, 8500, timeout=300)
        self.pid = pid

    def ask(self, method: str, path: str, body: object = None) -> bytes:
        self.connection.request(method, f"/v1/{path}", None if body is None else json.dumps(body).encode(), {"X-Consul-Token": TOKEN})
        answer = self.connection.getresponse()
        text = answer.read()
        if answer.status != 200:
            raise OSError(f"{method} {path}: {answer.status} {text[:300]!r}")
        return text

    def seconds(self) -> float:
        # Linux numbers the processor clock of a process like this; Python has no clock_getcpuclockid.
        return time.clock_gettime((~self.pid << 3) | 2)

    def seconds_when_idle(self) -> float:
        """Waits for the work that requests leave behind, such as binding routes."""
        now = self.seconds()
        while True:
            time.sleep(0.1)
            before, now = now, self.seconds()
            if now - before < 0.005:
                return now


@contextmanager
def started(binary: str) -> Iterator[Agent]:
    address = f"127.{random.randrange(10, 250)}.{random.randrange(250)}.{random.randrange(1, 250)}"
    command = [binary, "agent", "-dev", "-log-level=error", f"-bind={address}", f"-client={address}", f"-hcl={CONFIG}"]
    process = subprocess.Popen(command, stdout=subprocess.DEVNULL, env={**os.environ, "CHECKPOINT_DISABLE": "1"})
    try:
        agent = Agent(address, process.pid)
        for attempts_left in reversed(range(300)):
            try:
                agent.ask(*entry("proxy-defaults", "global", Config={"protocol": "http"}))
                agent.ask(*register("host"))
                break
            except OSError:
                if attempts_left == 0 or process.poll() is not None:
                    raise
                agent.connection.close()
                time.sleep(0.1)
        yield agent
    finally:
        process.kill()
        process.wait()


def register(node: str, **parts: object) -> Request:
    return "PUT", "catalog/register", {"Node": node, "Address": "127.0.0.1", **parts}


def deregister(node: str, **parts: object) -> Request:
    return "PUT", "catalog/deregister", {"Node": node, **parts}


def instance(node: str, name: str, service_id: str, **parts: object) -> Request:
    check = {"CheckID": f"check-{service_id}", "Name": "up", "Status": "passing", "ServiceID": service_id}
    return register(node, Service={"Service": name, "ID": service_id, "Port": 80, **parts}, Check=check)


def sidecar(node: str, name: str) -> Request:
    proxy = {"DestinationServiceName": name, "DestinationServiceID": name}
    return instance(node, f"{name}-proxy", f"{name}-proxy", Kind="connect-proxy", Proxy=proxy)


def entry(kind: str, name: str, **parts: object) -> Request:
    return "PUT", "config", {"Kind": kind, "Name": name, **parts}


def named(size: int, **parts: object) -> list[Json]:
    return [{"Name": f"s{i}", **parts} for i in range(size)]


def entries(name: str, kind: str, parts: Callable[[int], Json], *lists: str, read: str = "", beside: Callable[[int], Sequence[Request]]
            = lambda size: []) -> Sort:
    return Sort(name, lambda i: entry(kind, f"s{i}", **parts(i)), lambda i: f"{read or f'config/{kind}'}/s{i}",
                lambda i: ("DELETE", f"config/{kind}/s{i}", None), [f"config/{kind}", *lists], beside)


def with_ids(name: str, path: str, body: Callable[[int], Json], listed: str, read: str = "", method: str = "PUT") -> Sort:
    return Sort(name, lambda i: (method, path, body(i)), lambda i: f"{path}/<ID>{read}", lambda i: ("DELETE", f"{path}/<ID>", None),
                [listed])


def intentions(name: str, ends: Callable[[int], str], read: Callable[[int], str]) -> Sort:
    return Sort(name, lambda i: ("PUT", f"connect/intentions/exact?{ends(i)}", {"Action": "allow"}), read,
                lambda i: ("DELETE", f"connect/intentions/exact?{ends(i)}", None), ["connect/intentions"])


def sessions(name: str, prepare: Callable[[int], Sequence[Request]]) -> Sort:
    return Sort(name, lambda i: ("PUT", "session/create", {"Node": "host", "Name": f"s{i}", "NodeChecks": [], "TTL": "1h"}),
                lambda i: "session/info/<ID>", lambda i: ("PUT", "session/destroy/<ID>", None), ["session/list", "session/node/host"],
                prepare)


def catalog_sorts() -> list[Sort]:
    whole = ["catalog/services", "health/state/any", "internal/ui/services", "internal/ui/nodes", "internal/ui/catalog-overview"]
    web = ["health/service/web", "catalog/service/web", "health/checks/web", *whole]
    host = ["catalog/node/host", "health/node/host", "internal/ui/node/host", *whole]
    return [
        Sort("keys", lambda i: ("PUT", f"kv/app/{i}/value", i), lambda i: f"kv/app/{i}/?recurse",
             lambda i: ("DELETE", f"kv/app/{i}/?recurse", None), ["kv/app?recurse", "kv/app/?keys&separator=/", "snapshot"]),
        Sort("nodes", lambda i: register(f"n{i}", NodeMeta={"rack": f"r{i}"}), lambda i: f"catalog/node/n{i}",
             lambda i: deregister(f"n{i}"), ["catalog/nodes", *whole]),
        Sort("services, each on its node", lambda i: instance(f"n{i}", f"s{i}", f"s{i}"), lambda i: f"health/service/s{i}",
             lambda i: deregister(f"n{i}"), whole),
        Sort("services on one node", lambda i: instance("host", f"s{i}", f"s{i}"), lambda i: f"health/service/s{i}",
             lambda i: deregister("host", ServiceID=f"s{i}"), host),
        Sort("instances, each with its tag", lambda i: instance(f"n{i}", "web", "web", Tags=[f"pod-{i}"]), lambda i: f"health/node/n{i}",
             lambda i: deregister(f"n{i}"), web),
        Sort("instances on one node", lambda i: instance("host", "web", f"web{i}"), lambda i: "catalog/nodes",
             lambda i: deregister("host", ServiceID=f"web{i}"), [*web, *host]),
        Sort("checks of one node", lambda i: register("host", Check={"Name": f"c{i}"}), lambda i: "catalog/node/host",
             lambda i: deregister("host", CheckID=f"c{i}"), host),
        Sort("sidecars of one service", lambda i: sidecar(f"n{i}", "web"), lambda i: f"catalog/node/n{i}", lambda i: deregister(f"n{i}"),
             ["health/connect/web", "internal/ui/service-topology/web?kind=", *web],
             lambda size: [instance(f"n{i}", "web", "web") for i in range(size)]),
        Sort("sidecars, each of its service", lambda i: sidecar(f"n{i}", f"s{i}"), lambda i: f"health/connect/s{i}",
             lambda i: deregister(f"n{i}"), ["internal/ui/service-topology/s0?kind=", *whole],
             lambda size: [instance(f"n{i}", f"s{i}", f"s{i}") for i in range(size)]),
        sessions("sessions", lambda size: []),
        sessions("sessions beside checks", lambda size: [instance("host", f"s{i}", f"s{i}") for i in range(size)]),
        with_ids("queries", "query", lambda i: {"Name": f"q{i}", "Service": {"Service": "consul"}}, "query", "/execute", "POST"),
        Sort("query templates", lambda i: ("POST", "query", {"Name": f"q{i}-", "Template": {"Type": "name_prefix_match"},
                                                             "Service": {"Service": "consul"}}),
             lambda i: f"query/q{i}-x/execute", lambda i: ("DELETE", "query/<ID>", None), ["query"]),
    ]


def acl_sorts() -> list[Sort]:
    return [
        with_ids("ACL policies", "acl/policy", lambda i: {"Name": f"p{i}", "Rules": f'key "k{i}" {{ policy = "read" }}'}, "acl/policies"),
        with_ids("ACL roles", "acl/role", lambda i: {"Name": f"r{i}", "Policies": [{"Name": "global-management"}]}, "acl/roles"),
        with_ids("ACL tokens", "acl/token", lambda i: {"ServiceIdentities": [{"ServiceName": f"s{i}"}]}, "acl/tokens"),
    ]


def mesh_sorts() -> list[Sort]:
    def splits(i: int) -> Json:
        return {"Splits": [{"Weight": 50}, {"Weight": 50, "Service": "web"}]}

    def listeners(services: list[Json]) -> list[Json]:
        return [{"Port": 80, "Protocol": "http", "Services": services}]

    def route(i: int) -> Json:
        return {"Parents": [{"Name": "gw"}], "Rules": [{"Services": [{"Name": f"s{i}"}]}]}

    gateway = entry("api-gateway", "gw", Listeners=[{"Name": "web", "Port": 80, "Protocol": "http"}])
    defaults: Json = {"Protocol": "http"}
    chain = "discovery-chain"
    return [
        entries("service defaults", "service-defaults", lambda i: defaults, read=chain),
        entries("service defaults beside splitters", "service-defaults", lambda i: defaults, read=chain,
                beside=lambda size: [entry("service-splitter", f"other{i}", **splits(i)) for i in range(size)]),
        entries("service defaults beside routes", "service-defaults", lambda i: defaults,
                beside=lambda size: [gateway, *(entry("http-route", f"r{i}", **route(size + i)) for i in range(size))]),
        entries("service defaults behind an ingress", "service-defaults", lambda i: defaults, "catalog/gateway-services/in",
                read="health/ingress", beside=lambda size: [entry("ingress-gateway", "in", Listeners=listeners(named(size)))]),
        entries("service defaults of exports", "service-defaults", lambda i: defaults, "exported-services",
                beside=lambda size: [entry("exported-services", "default", Services=named(size, Consumers=[{"Peer": "east"}]))]),
        entries("resolvers", "service-resolver", lambda i: {"Failover": {"*": {"Service": "web"}}}, read=chain),
        entries("routers", "service-router", lambda i: {"Routes": [{"Destination": {"Service": "web"}}]}, read=chain),
        entries("splitters to one service", "service-splitter", splits, read=chain),
        entries("ingress gateways", "ingress-gateway", lambda i: {"Listeners": listeners([{"Name": f"s{i}"}])}, read="health/ingress"),
        entries("terminating gateways", "terminating-gateway", lambda i: {"Services": [{"Name": f"s{i}"}]}, read="health/connect"),
        entries("API gateways", "api-gateway", lambda i: {"Listeners": [{"Name": "web", "Port": 80, "Protocol": "http"}]}),
        entries("routes of one API gateway", "http-route", route, "config/bound-api-gateway/gw", beside=lambda size: [gateway]),
        intentions("intentions, each to its service", lambda i: f"source=a{i}&destination=s{i}",
                   lambda i: f"connect/intentions/match?by=source&name=a{i}"),
        intentions("intentions to one service", lambda i: f"source=a{i}&destination=web",
                   lambda i: f"connect/intentions/check?source=a{i}&destination=web"),
        with_ids("intentions with ids", "connect/intentions", lambda i: {"SourceName": "a", "DestinationName": f"s{i}", "Action": "allow"},
                 "connect/intentions", method="POST"),
    ]


def id_of(answer: bytes) -> str:
    made = json.loads(answer)
    return str(made.get("ID") or made["AccessorID"]) if isinstance(made, dict) else ""


def measure(agent: Agent, sort: Sort, size: int) -> list[float]:
    """Returns the seconds of each of STEPS."""
    for request in sort.prepare(size):
        agent.ask(*request)
    marks = [agent.seconds_when_idle()]
    ids = [id_of(agent.ask(*sort.write(i))) for i in range(size)]
    marks.append(agent.seconds_when_idle())
    for i in range(size):
        agent.ask("GET", sort.read(i).replace("<ID>", ids[i]))
    marks.append(agent.seconds())
    for path in sort.lists:
        agent.ask("GET", path)
    marks.append(agent.seconds())
    for i in range(size):
        method, path, body = sort.remove(i)
        agent.ask(method, path.replace("<ID>", ids[i]), body)
    marks.append(agent.seconds_when_idle())
    return [after - before for before, after in zip(marks, marks[1:], strict=False)]


def cell(small: float, large: float) -> str:
    ratio = large / max(small, 1e-6)
    mark = "**" if ratio >= MARKED_RATIO and large >= MARKED_SECONDS else ""
    return f"{1000 * large:.0f} ms, {mark}x{ratio:.0f}{mark}"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary")
    parser.add_argument("--size", type=int, default=200, help="the usual number of objects (default: 200)")
    parser.add_argument("words", nargs="*")
    options = parser.parse_intermixed_args()
    sorts = [sort for sort in (*catalog_sorts(), *acl_sorts(), *mesh_sorts()) if any(word in sort.name for word in options.words or [""])]
    if not sorts or options.size < 1:
        parser.error("no sort has such a name" if not sorts else "--size must be at least 1")
    print(f"| {10 * options.size} objects, and the ratio to {options.size} | {' | '.join(STEPS)} |\n|---|{'---|' * len(STEPS)}")
    has_failed = False
    for sort in sorts:
        try:
            with started(options.binary) as agent:
                # The first use of an endpoint costs more than later ones.
                measure(agent, sort, min(options.size, 20))
                cells = list(map(cell, measure(agent, sort, options.size), measure(agent, sort, 10 * options.size)))
        except (OSError, http.client.HTTPException) as error:
            cells, has_failed = [f"failed: {error}"], True
        print(f"| {sort.name} | {' | '.join(cells)} |", flush=True)
    return int(has_failed)


if __name__ == "__main__":
    sys.exit(main())
