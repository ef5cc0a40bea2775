"""The groups of figures about client agents."""

import contextlib
import http.client
import re
import select
import statistics
import time
from collections.abc import Callable, Iterator
from functools import partial

import data
from footprint import COMPACTED_SECONDS
from generators import Dnsperf, Sample, Wrk
from lab import HTTP_PORT, PATIENCE_SECONDS, Failure, Lab, Server, management_token, run
from rounds import Plan
from speed import ACL, GETS, HEALTH, QUERIES, both
from table import Goal, Row, compare, compare_rates, limit

AGENTS, WATCHERS, INSTANCES = 8, 10, 1000
WATCHED = "/v1/health/service/big?passing"


def at_cost_of(server: Server, generate: Callable[[int], Sample], seconds: int) -> Sample:
    """A sample with the server's processor time in place of the asked agent's."""
    before = server.processor_seconds()
    sample = generate(seconds)
    return Sample(sample.requests, sample.rate, (server.processor_seconds() - before) / sample.requests * 1e6)


def rates(lab: Lab, plan: Plan) -> Iterator[Row]:
    servers = both(lab, plan, data.put_instances, ACL)
    for server in servers.values():
        data.put_keys(server, data.KEYS_READ)
        data.restrict(server)
    # A DNS query has no parameters: its consistency is a setting of the agent.
    reads: list[tuple[str, list[str], dict[str, object], float]] = [
        ("health of 50 instances", HEALTH, {}, 0.85),
        ("health, `stale`", [f"{each}&stale" for each in HEALTH], {}, 0.9),
        ("health, `cached`", [f"{each}&cached" for each in HEALTH], {}, 0.9),
        ("a key", GETS, {}, 0.85),
        ("a key, `stale`", [f"{each}?stale" for each in GETS], {}, 0.9),
        ("DNS", QUERIES, {}, 0.9),
        ("DNS, `allow_stale = false`", QUERIES, {"dns_config": {"allow_stale": False}}, 0.7),
    ]
    for what, requests, config, share in reads:
        generator = Dnsperf if requests is QUERIES else Wrk
        agents = {name: lab.client(server, ACL | config) for name, server in servers.items()}
        for agent in agents.values():
            data.restrict(agent)
        loads = {name: partial(at_cost_of, servers[name], generator(lab, agent, requests)) for name, agent in agents.items()}
        direct, ours, previous = plan.load({"server": generator(lab, servers["ours"], requests), **loads}).values()
        yield compare_rates(f"client agent: {what}", ours, "its server", direct, Goal("at least", share))
        yield compare_rates("the same", ours, "previous", previous, Goal("no less"))
        if requests is HEALTH or requests is GETS or config:
            goal = Goal("no more") if requests is HEALTH else None
            yield compare("the same: server time", "us", ours.processor_us, "previous", previous.processor_us, goal)
        else:
            # These reads need no barrier.
            yield limit("the same: server time", "us", statistics.median(ours.processor_us), statistics.median(previous.processor_us), 1)
        for agent in agents.values():
            agent.token = management_token(ACL)
            agent.ask("PUT", "/v1/agent/leave")


class Fleet:
    """A server whose client agents each have watchers of one large service."""

    def __init__(self, lab: Lab, server: Server) -> None:
        self.server = server
        self.agents = [lab.client(server) for _ in range(AGENTS)]
        self.costs: list[list[float]] = []

    def change(self) -> float:
        """Lets one instance fail, and notes what that has cost. Returns the milliseconds until the last watcher has its answer."""
        number = len(self.costs)
        check = {"CheckID": f"service:web-{number}", "Name": "http", "ServiceID": f"web-{number}", "Node": f"node{number}"}
        index = self.server.ask("GET", WATCHED).headers["X-Consul-Index"]
        with contextlib.ExitStack() as stack:
            watchers = [http.client.HTTPConnection(agent.address, HTTP_PORT, PATIENCE_SECONDS) for agent in self.agents * WATCHERS]
            for watcher in watchers:
                stack.callback(watcher.close)
                watcher.request("GET", f"{WATCHED}&index={index}")
            if select.select([watcher.sock for watcher in watchers], [], [], 1)[0]:
                raise Failure("a watcher was answered before the change")
            before, began = self._counters(), time.perf_counter()
            data.transact(self.server, [{"Check": {"Verb": "set", "Check": check | {"Status": "critical"}}}])
            for watcher in watchers:
                answer = watcher.getresponse()
                if answer.status != 200 or answer.headers["X-Consul-Index"] == index or not answer.read():
                    raise Failure(f"a watcher at {watcher.host} did not get the change")
            took = time.perf_counter() - began
            self.costs.append([after - earlier for earlier, after in zip(before, self._counters(), strict=True)])
        return took * 1000

    def _counters(self) -> list[float]:
        sent = sum(map(int, re.findall(r"bytes_sent:(\d+)", run(["ss", "-tinH", "src", f"{self.server.address}:8300"]))))
        if sent == 0:
            raise Failure(f"ss shows no bytes from {self.server.address}")
        of_agents = sum(agent.processor_seconds() for agent in self.agents)
        return [sent / AGENTS, self.server.processor_seconds() * 1000, of_agents / AGENTS * 1000]


def views(lab: Lab, plan: Plan) -> Iterator[Row]:
    servers = both(lab, plan, lambda server: data.put_instances(server, INSTANCES, ["big"]))
    fleets = {name: Fleet(lab, server) for name, server in servers.items()}
    time.sleep(COMPACTED_SECONDS)
    own = [statistics.median(agent.status("RssAnon") for agent in fleet.agents) / 1024 for fleet in fleets.values()]
    yield limit("idle client agent: own memory", "MB", own[0], own[1], 16)
    # The first change warms up.
    for fleet in fleets.values():
        fleet.change()
    half = Goal("at most", 0.5)
    ours, previous = plan.alternate(fleets, Fleet.change).values()
    yield compare(f"one of {INSTANCES:,} instances changes: until the last watcher has it", "ms", ours, "previous", previous, half)
    costs = [("sent to each agent", "B", Goal("no more")), ("server time", "ms", half), ("an agent's time", "ms", None)]
    for column, (what, unit, goal) in enumerate(costs):
        ours, previous = ([cost[column] for cost in fleet.costs[1:]] for fleet in fleets.values())
        yield compare(f"the same: {what}", unit, ours, "previous", previous, goal)
