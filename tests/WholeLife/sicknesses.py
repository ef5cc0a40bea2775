"""Lasting faults of a host that stays alive. They hit dc1 one at a time, because the limits hold for one sick host."""

import collections
import contextlib
import random
import re
import time
from collections.abc import Iterator
from functools import partial
from typing import NamedTuple

import agreement
from deployment import Deployment
from Lab import resolver
from Lab.backends import WEB_PORT
from Lab.calls import FAILURES, secret, with_port
from Lab.clocks import wrong_clock
from Lab.disks import hung_disk, slow_disk
from Lab.links import broken_link, slow_link
from Lab.programs import Agent
from Lab.report import say, spawn, violation
from Lab.shell import run
from Lab.waits import insist, until
from layout import Way, meshed
from vitals import Demands, Vitals, demand_all, try_put


class Sickness(NamedTuple):
    # The name of a method of Sicknesses, without its `with_`.
    fault: str
    # follower, leader, server, servers or client.
    role: str
    # The least time for which it lasts. Gossip and sessions need a while to give up.
    seconds: int = 15


SICKNESSES = {
    "hung-follower": Sickness("hung_disk", "follower"),
    "hung-leader": Sickness("hung_disk", "leader", 35),
    "slow-follower": Sickness("slow_disk", "follower"),
    "slow-leader": Sickness("slow_disk", "leader"),
    "slow-disks": Sickness("slow_disks", "servers", 35),
    "thin-follower": Sickness("slow_link", "follower"),
    "thin-leader": Sickness("slow_link", "leader"),
    "deaf-follower": Sickness("no_gossip", "follower", 35),
    "deaf-leader": Sickness("no_gossip", "leader", 60),
    "narrow-follower": Sickness("no_large_packets", "follower", 35),
    "narrow-leader": Sickness("no_large_packets", "leader", 35),
    "silent-resolver": Sickness("silent_resolver", "client", 35),
    "clock-server": Sickness("wrong_clock", "server"),
    "clock-client": Sickness("wrong_clock", "client"),
}
DISK_FAULTS = ("hung_disk", "slow_disk")
# A round has one sickness for so many seconds of trouble, and leaves its deeds this much less.
TROUBLE_SECONDS = 40
TAKEN_SECONDS = 15
# An agent looks at its certificates each minute.
CERTIFICATE_SECONDS = 90
DAY_SECONDS = 86_400


class Sicknesses:
    def __init__(self, world: Deployment, seed: int, only: list[str] | None) -> None:
        self.world = world
        self.dice = random.Random(f"{seed} sicknesses")
        self.only = only
        self.deck = self.deal()
        self.done: collections.Counter[str] = collections.Counter()
        self.vitals = Vitals(world)
        self.servers = world.servers_of("dc1")
        self.clients = [agent for agent in world.clients if agent.datacenter == "dc1"]

    def deal(self) -> Iterator[str]:
        # The shortest life has only one sickness, so the most valuable comes first.
        yield "hung-follower"
        while True:
            yield from self.dice.sample(list(SICKNESSES), len(SICKNESSES))

    def play(self, trouble_seconds: int) -> int:
        """Plays the sicknesses of a round. Returns the seconds that are left for its deeds."""
        if self.only:
            names = [name for name in self.only if name in SICKNESSES]
        else:
            names = [next(self.deck) for _ in range(trouble_seconds // TROUBLE_SECONDS)]
        for name in names:
            self.suffer(name, random.Random(self.dice.random()))
        return trouble_seconds if self.only else trouble_seconds - TAKEN_SECONDS * len(names)

    def suffer(self, name: str, dice: random.Random) -> None:
        sickness = SICKNESSES[name]
        until("dc1 is healthy", self.is_healthy)
        self.vitals.prepare()
        sick = insist(self.choose, sickness.role, dice)
        demands = self.demands_of(sickness, sick)
        say(f"sickness: {name} at {' '.join(agent.name for agent in sick)}")
        self.done[name] += 1
        with spared(self.clients), self.vitals.guarding(demands), getattr(self, f"with_{sickness.fault}")(dice, *sick):
            ends = time.monotonic() + sickness.seconds
            self.vitals.demand_progress(demands, "deny")
            time.sleep(max(0, ends - time.monotonic()))
            self.vitals.demand_progress(demands, "allow")

    def is_healthy(self) -> bool:
        self.world.revive()
        differences = [*agreement.members(self.world), *agreement.catalog(self.world)]
        return not differences and self.servers[0].get("operator/autopilot/health")["Healthy"]

    def choose(self, role: str, dice: random.Random) -> list[Agent]:
        leader = self.world.leader("dc1")
        if role == "servers":
            return self.servers
        if role == "leader":
            return [leader]
        followers = [server for server in self.servers if server is not leader]
        candidates = {"follower": followers, "server": self.servers, "client": self.clients}[role]
        used = [agent for agent in candidates if any(uses(client, agent) for client in self.clients)]
        return [dice.choice(used or candidates)]

    def demands_of(self, sickness: Sickness, sick: list[Agent]) -> Demands:
        others = [agent for agent in self.servers + self.clients if agent not in sick or sickness.fault == "silent_resolver"]
        if sickness.role == "servers":
            return Demands(sick + others, [], write_seconds=30, current_seconds=30, attempt_seconds=30, writes_between=0,
                           needs_every_read=True)
        return Demands(others, sick if sickness.fault in DISK_FAULTS else [])

    def with_hung_disk(self, _: random.Random, agent: Agent) -> contextlib.AbstractContextManager[None]:
        return hung_disk(agent.host)

    def with_slow_disk(self, dice: random.Random, agent: Agent) -> contextlib.AbstractContextManager[None]:
        return slow_disk(agent.host, told(dice.choice([1, 2.5, 8]), "s for each sync"))

    @contextlib.contextmanager
    def with_slow_disks(self, dice: random.Random, *agents: Agent) -> Iterator[None]:
        seconds = told(dice.choice([0.7, 2.5, 2.5, 2.5]), "s for each sync")
        with contextlib.ExitStack() as healing:
            for agent in agents:
                healing.enter_context(slow_disk(agent.host, seconds))
            yield

    @contextlib.contextmanager
    def with_slow_link(self, dice: random.Random, agent: Agent) -> Iterator[None]:
        def write_large() -> None:
            with contextlib.suppress(*FAILURES):
                try_put(self.clients[0], "kv/vital/large", dice.randbytes(500_000), 30)

        with slow_link(agent.host, 2_000_000):
            writing = spawn(write_large)
            yield
        writing.join()

    def with_no_gossip(self, _: random.Random, agent: Agent) -> contextlib.AbstractContextManager[None]:
        return broken_link(agent.host, ports=[8301])

    def with_no_large_packets(self, _: random.Random, agent: Agent) -> contextlib.AbstractContextManager[None]:
        return broken_link(agent.host, above_bytes=1200)

    @contextlib.contextmanager
    def with_silent_resolver(self, _: random.Random, agent: Agent) -> Iterator[None]:
        services = [named_service(number) for number in range(10)]
        for service in services:
            insist(register, agent, service)
        unanswered = resolver.swallowed[agent.address]
        with resolver.silent_resolver(agent.host):
            yield
        if resolver.swallowed[agent.address] == unanswered:
            violation(f"{agent.name} has asked its resolver nothing")
        for service in services:
            insist(deregister, agent, service)

    @contextlib.contextmanager
    def with_wrong_clock(self, dice: random.Random, agent: Agent) -> Iterator[None]:
        """New sidecars get their certificates meanwhile."""
        source = self.vitals.new_source
        ways = {client: Way(client.name, 9220, source, "api") for client in self.clients}
        services = {client: meshed(client.host, source, 20, [way]) for client, way in ways.items()}
        with wrong_clock(agent.host, told(dice.choice([-DAY_SECONDS, -600, 600, DAY_SECONDS, DAY_SECONDS]), "s off")):
            registering = [spawn(insist, register, client, service) for client, service in services.items()]
            yield
        for thread in registering:
            thread.join()
        demand_all(CERTIFICATE_SECONDS, {f"the new sidecar at {way.host} works": partial(self.passes, way) for way in ways.values()})
        for client, service in services.items():
            insist(deregister, client, service)

    def passes(self, way: Way) -> bool:
        return all(self.world.mesh_call(way) == "allow" for _ in range(4))


@contextlib.contextmanager
def spared(clients: list[Agent]) -> Iterator[None]:
    """The stock passes busy agents by. Its failed reads would move them to another server, which they must find without that."""
    with contextlib.ExitStack() as held:
        for client in clients:
            held.enter_context(client.busy)
        yield


def told(amount: float, unit: str) -> float:
    say(f"  {amount} {unit}")
    return amount


def uses(client: Agent, server: Agent) -> bool:
    """The server in use sends something every 4 s. A connection to a former one stays open for a while."""
    sockets = run(*client.host.inside, "ss", "-HOtin", "state", "established", "dst", with_port(server.address, 8300))
    # `ss` leaves out a time of zero.
    silences = [re.search(r"lastrcv:(\d+)", line) for line in sockets.splitlines()]
    return any(silence is None or int(silence[1]) < 5000 for silence in silences)


def named_service(number: int) -> dict[str, object]:
    """A service with 50 checks, each of which dials a name of its own."""
    targets = [f"host-{number}-{each}.lab.test:{WEB_PORT}" for each in range(50)]
    checks = [{"name": target, "tcp": target, "interval": "5s"} for target in targets]
    return {"name": "named", "id": f"named-{number}", "checks": checks}


def register(agent: Agent, service: dict[str, object]) -> None:
    agent.call("PUT", "agent/service/register", service, token=secret("services"))


def deregister(agent: Agent, service: dict[str, object]) -> None:
    if service["id"] in agent.get("agent/services"):
        agent.put(f"agent/service/deregister/{service['id']}")
