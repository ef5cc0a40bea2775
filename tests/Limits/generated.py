"""Sends generated requests to empty and to full servers, and restarts them."""

import collections
import random
import time

from clients import flood, is_clear
from cluster import Cluster
from examples import BODIES, EXEMPT, STREAMS
from fixtures import create_objects, fill, store_values
from forms import draw_form
from Lab.calls import FAILURES
from Lab.report import guard, say, violation
from operations import operations
from routine import Routine

# The MiB of a server, and the number of servers. Seeds take them in turn.
SHAPES = [(256, 1), (256, 3), (1024, 1), (1024, 3)]
# The keys that fill a server are longer for a large heap, which would otherwise take minutes.
NAME_BYTES = {256: [40, 400, 2000], 1024: [1000, 2000]}
# A flood has as many clients as one request takes to fill this time, within the two numbers.
FLOOD_SECONDS = 3
LEAST_CLIENTS = 16
MOST_CLIENTS = 400
# Quick requests are repeated for so long.
REPEAT_SECONDS = 0.5
STALL_SECONDS = 1
# An empty server gets its first state back after it has taken so many bytes.
RESET_BYTES = 20 << 20
MOST_CLUSTERS = 20


def judge(responses, what):
    for response, count in collections.Counter(each for each in responses if not is_clear(each)).most_common(3):
        violation(f"{count} of {len(responses)} requests got {response.status} {response.text!r}: {what}")


def find_largest(form, agent, is_stream):
    """Returns the largest size that an agent takes, or None, and the seconds that each size has taken."""
    seconds = {}
    for at, size in enumerate(form.sizes):
        request = form.request_of(size)
        begun = time.monotonic()
        responses = flood([agent], request, first=at, is_stream=is_stream)
        seconds[size] = time.monotonic() - begun
        judge(responses, f"{form.name}, {size} bytes")
        if responses[0].status in (200, 404, None):
            return size, seconds
    return None, seconds


def try_form(cluster, routine, dice, operation, ids):
    """Sends one form from one client, and then from hundreds. Returns about the bytes that the servers have taken."""
    form = draw_form(dice, operation, ids)
    agents = dice.choice([[cluster.leader()], cluster.servers, [cluster.client]])
    stalls = dice.random() < 0.15
    other_size = dice.choice(form.sizes)
    is_stream = operation.id in STREAMS
    with routine.beside(form.name):
        largest, seconds = find_largest(form, agents[0], is_stream)
        cluster.demand_alive(f"one request at {agents[0].name}: {form.name}, {min(seconds)} bytes")
        size = other_size if largest is None else largest
        clients = MOST_CLIENTS if is_stream else max(min(int(FLOOD_SECONDS / seconds[size]), MOST_CLIENTS), LEAST_CLIENTS)
        what = f"{form.name}, {size} bytes from {clients} clients at {' '.join(agent.name for agent in agents)}"
        begun = time.monotonic()
        responses = flood(agents, form.request_of(size), clients, REPEAT_SECONDS, len(form.sizes), is_stream, STALL_SECONDS * stalls)
    statuses = collections.Counter(response.status for response in responses)
    say(f"{what}: {dict(statuses)} in {sum(seconds.values()):.1f} + {time.monotonic() - begun:.1f} s")
    cluster.await_service(what)
    judge(responses, what)
    return 0 if operation.method == "GET" else (statuses[200] + 1) * max(size, 2000)


class Trial:
    """Sends forms to a cluster."""

    def __init__(self, cluster):
        self.cluster = cluster
        cluster.await_service("its start")
        self.ids = create_objects(cluster)
        store_values(cluster.leader())
        self.routine = Routine(cluster)
        self.snapshot = cluster.leader().call("GET", "snapshot", raw=True)

    def reset(self):
        """Gives the agents their first state back. False if they have become too full for that."""
        try:
            for agent in self.cluster.agents:
                for kind in ("service", "check"):
                    for name in agent.get(f"agent/{kind}s").keys() - {"fixed", "fixed-proxy"}:
                        agent.put(f"agent/{kind}/deregister/{name}")
            self.cluster.leader().put("snapshot", self.snapshot)
        except FAILURES:
            return False
        finally:
            self.cluster.await_service("a restore")
        return True

    def keep_empty(self, draws):
        """Returns when the draws have ended, or the servers cannot be emptied."""
        taken_bytes = 0
        for dice, operation in draws:
            taken_bytes += try_form(self.cluster, self.routine, dice, operation, self.ids)
            if taken_bytes > RESET_BYTES or operation.method == "DELETE":
                taken_bytes = 0
                if not self.reset():
                    return

    def keep_full(self, draws, name_bytes):
        fill(self.cluster, name_bytes)
        say(f"the servers are full of names of {name_bytes} bytes")
        for dice, operation in draws:
            try_form(self.cluster, self.routine, dice, operation, self.ids)
            if operation.method == "DELETE":
                fill(self.cluster, name_bytes)


def draws_of(options, name):
    """Each form has dice of its own, so that it does not depend on the responses before it."""
    chosen = [each for each in operations() if each.id not in EXEMPT and (not options.only or each.id in options.only)]
    # Bodies have far more places than targets, and each of several examples has its own.
    weights = [len(each.parameters) // 6 + 1 + 4 * len(BODIES.get(each.id, [])) for each in chosen]
    all_dice = [random.Random(f"{name} {number}") for number in range(options.forms)]
    return collections.deque((dice, dice.choices(chosen, weights)[0]) for dice in all_dice)


def drained(draws):
    while draws:
        yield draws.popleft()


def play_seed(options, seed):
    """After a death or an overflow, new agents get the forms that are left."""
    memory_mib, servers = SHAPES[seed % len(SHAPES)]
    name_bytes = random.Random(f"{seed} names").choice(NAME_BYTES[memory_mib])
    for_empty = draws_of(options, f"{seed} empty")
    for_full = draws_of(options, f"{seed} full")
    for _ in range(MOST_CLUSTERS):
        say(f"seed {seed}: {servers} of {memory_mib} MiB")
        with Cluster(options, memory_mib, servers) as cluster:
            trial = Trial(cluster)
            trial.keep_empty(drained(for_empty))
            if not for_empty:
                trial.reset()
                trial.keep_full(drained(for_full), name_bytes)
            cluster.restart()
            say("the agents have restarted")
        if not for_full:
            return
    violation(f"seed {seed} has used up {MOST_CLUSTERS} clusters")


def story(options):
    for seed in options.seeds:
        guard(play_seed, options, seed)
