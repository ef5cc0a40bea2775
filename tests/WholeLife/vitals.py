"""What must go on working in dc1 while a host is sick: writes, watchers, DNS, denies, locks and instances."""

import base64
import contextlib
import os
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import partial

from deployment import Deployment
from Lab.calls import FAILURES, Refused, exchange, resolve
from Lab.programs import Agent
from Lab.report import spawn
from Lab.waits import demand_within, insist, overdue, until
from Lab.watchers import Watcher
from layout import SOURCES, WAYS, intentions
from questions import keys_of

# The proxies of c1 and c2 decide about these calls.
DENIED_WAYS = [way for way in WAYS if way.source == "web" and way.destination in ("api", "db")]
# A limit is watched for this much longer, so that a violation tells by how much it was missed.
OVERTIME_SECONDS = 10


@dataclass
class Demands:
    """What is judged during one sickness."""

    # These must take writes and be current. The client agents among them must keep their locks and instances.
    healthy: list[Agent]
    # These must only wake their watchers.
    watching: list[Agent]
    write_seconds: int = 15
    current_seconds: int = 10
    # A write that takes longer is tried again.
    attempt_seconds: int = 3
    # They precede the changes. A follower applies the first few entries without waiting for its disk.
    writes_between: int = 20
    needs_every_read: bool = False


class Vitals:
    def __init__(self, world: Deployment) -> None:
        self.world = world
        self.agents = world.agents_of("dc1")
        self.watchers = {agent: Watcher(agent, "kv/vital/key?", keys_of, pause_seconds=0.2) for agent in self.agents}
        self.version = 0
        self.value = b""
        # A service that the intentions allow, and for which no agent has a certificate yet.
        self.new_source = ""

    def prepare(self) -> None:
        """Allows the calls that will be denied, and waits until all have that state."""
        self.new_source = f"dated{self.version}"
        for path, body in self.next_changes("allow"):
            insist(self.agents[0].put, path, body)
        for what, is_current in self.signs(Demands(self.agents, []), "allow").items():
            until(what, is_current)

    def next_changes(self, action: str) -> list[tuple[str, object]]:
        self.version += 1
        # Random bytes, so that the key needs large packets.
        self.value = os.urandom(4000)
        instance = {"Node": "vital", "Address": self.agents[0].host.hub, "Service": {"Service": "vital", "Port": self.version}}
        changes: list[tuple[str, object]] = [("kv/vital/key", self.value), ("catalog/register", instance)]
        for way in DENIED_WAYS:
            actions = dict.fromkeys([*SOURCES[way.destination], self.new_source], "allow") | {way.source: action}
            changes.append(("config", intentions(way.destination, actions)))
        return changes

    def signs(self, demands: Demands, action: str) -> dict[str, Callable[[], bool]]:
        """The conditions that hold when the last changes have arrived."""
        seen = [("vital/key", base64.b64encode(self.value).decode())]
        signs: dict[str, Callable[[], bool]] = {}
        for agent in demands.healthy + demands.watching:
            signs[f"{agent.name}'s watcher is current"] = lambda agent=agent: self.watchers[agent].seen == seen
        for agent in demands.healthy:
            signs[f"{agent.name}'s DNS is current"] = lambda agent=agent: resolve(agent, "vital.service.consul") == [self.version]
        if all(self.world.agents[name] in demands.healthy for name in ("c1", "c2")):
            for way in DENIED_WAYS:
                what = f"{way.source} => {way.destination} is {action}"
                signs[what] = lambda way=way: all(self.world.mesh_call(way) == action for _ in range(4))
        return signs

    def demand_progress(self, demands: Demands, action: str) -> None:
        """Writes, changes something of each kind, and gives the intentions this action."""
        writer = next(agent for agent in reversed(demands.healthy) if not agent.is_server)
        put = partial(try_put, seconds=demands.attempt_seconds)
        writes = {f"a write at {agent.name} works": partial(put, agent, "kv/vital/any", os.urandom(4000)) for agent in demands.healthy}
        if not demand_all(demands.write_seconds, writes):
            return
        with contextlib.suppress(*FAILURES):
            for number in range(demands.writes_between):
                put(writer, "kv/vital/any", str(number).encode())
        changes = {f"change {number} at {writer.name} works": partial(put, writer, path, body)
                   for number, (path, body) in enumerate(self.next_changes(action))}
        if demand_all(demands.write_seconds, changes):
            demand_all(demands.current_seconds, self.signs(demands, action))

    @contextlib.contextmanager
    def guarding(self, demands: Demands) -> Iterator[None]:
        """Holds a lock at each healthy client agent, and watches its instances and the reads."""
        clients = [agent for agent in demands.healthy if not agent.is_server]
        witness = next((agent for agent in demands.healthy if agent.is_server), None) or self.world.leader("dc1")
        sessions = {agent: insist(take_lock, agent) for agent in clients}
        passing = {agent: insist(passing_checks, witness, agent) for agent in clients}
        begun = time.monotonic()
        ended = threading.Event()
        harms: dict[str, str] = {}

        def repeat(seconds: float, look: Callable[[Agent], None], agent: Agent) -> None:
            while not ended.wait(seconds):
                with contextlib.suppress(*FAILURES):
                    look(agent)

        def renew(agent: Agent) -> None:
            try_put(agent, f"session/renew/{sessions[agent]}", None, demands.attempt_seconds)

        def count_instances(agent: Agent) -> None:
            if lost := passing[agent] - passing_checks(witness, agent):
                harms.setdefault(f"instances of {agent.name}", f"{agent.name} is healthy, but {sorted(lost)} did not pass")

        def read(agent: Agent) -> None:
            try:
                agent.get("kv/vital/key")
            except FAILURES as error:
                harms.setdefault("reads", f"a read at {agent.name} was not answered: {error!r}")

        threads = [spawn(repeat, 2, renew, agent) for agent in clients]
        threads += [spawn(repeat, 1, count_instances, agent) for agent in clients]
        threads += [spawn(repeat, 0.5, read, agent) for agent in demands.healthy if demands.needs_every_read]
        try:
            yield
            for agent, session in sessions.items():
                if insist(agent.get, f"kv/vital/lock-{agent.name}?consistent")[0].get("Session") != session:
                    harms[f"lock of {agent.name}"] = f"{agent.name} is healthy, but has lost its lock"
        finally:
            ended.set()
        for thread in threads:
            thread.join()
        for harm in harms.values():
            overdue(begun, harm)
        for agent, session in sessions.items():
            insist(agent.put, f"session/destroy/{session}")


def demand_all(limit_seconds: int, conditions: dict[str, Callable[[], bool]]) -> bool:
    """Polls the conditions side by side, and judges the time of the last. Returns True if all have come to hold."""
    begun = time.monotonic()
    held_at: dict[str, float] = {}

    def poll(what: str) -> None:
        while time.monotonic() - begun < limit_seconds + OVERTIME_SECONDS:
            with contextlib.suppress(*FAILURES):
                if conditions[what]():
                    held_at[what] = time.monotonic()
                    return
            time.sleep(0.25)

    for thread in [spawn(poll, what) for what in conditions]:
        thread.join()
    if missing := [what for what in conditions if what not in held_at]:
        demand_within(limit_seconds, f"  waited in vain until {', '.join(missing)}; gave up", begun, time.monotonic())
        return False
    last = max(held_at, key=held_at.__getitem__)
    demand_within(limit_seconds, f"  as the last of {len(conditions)}, {last}", begun, held_at[last])
    return True


def try_put(agent: Agent, path: str, body: object, seconds: int) -> bool:
    return exchange(agent.address, 8500, "PUT", f"/v1/{path}", body, seconds=seconds)[0] == 200


def take_lock(agent: Agent) -> str:
    """The session ends with its TTL, which is that of `praetor lock`, and when its node fails in gossip."""
    session: str = agent.put("session/create", {"TTL": "15s", "LockDelay": "1ms"})["ID"]
    if not agent.put(f"kv/vital/lock-{agent.name}?acquire={session}"):
        raise Refused(f"the lock of {agent.name} is taken")
    return session


def passing_checks(server: Agent, agent: Agent) -> set[str]:
    """Those on which the instances of an agent depend."""
    passing = [check["CheckID"] for check in server.get(f"health/node/{agent.name}?stale") if check["Status"] == "passing"]
    return {name for name in passing if name == "serfHealth" or name.startswith("service:")}
