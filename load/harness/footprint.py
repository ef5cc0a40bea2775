"""The groups of figures about memory, size, and the time to start and to recover."""

import contextlib
import http.client
import itertools
import resource
import socket
import time
from collections.abc import Iterator
from pathlib import Path
from statistics import median

import data
from generators import Wrk
from lab import HTTP_PORT, PATIENCE_SECONDS, Failure, Lab, Server, leader_first
from meters import young_generation
from rounds import Plan
from speed import GETS, both
from table import Goal, Row, compare, limit

# An agent compacts its heap 10 to 15 s after its last garbage collection (IdleCompaction).
COMPACTED_SECONDS = 17
FEW_CONNECTIONS, MANY_CONNECTIONS = 200, 8200


def allocation(lab: Lab, plan: Plan) -> Iterator[Row]:
    """Without collections, every allocated byte is new resident memory."""

    def bytes_for_a_get(binary: Path) -> float:
        server = lab.server(binary, environment=young_generation(1024))
        data.put_keys(server, data.KEYS_READ)
        readings = []
        # One wrk runs throughout, so that no connection opens between the readings.
        with Wrk(lab, server, GETS).meanwhile() as result:
            for _ in range(10):
                time.sleep(0.5)
                readings.append((time.monotonic(), server.status("RssAnon") * 1024))
        server.kill()
        # The median ignores the warm-up, and an interval in which the agent has compacted its heap.
        growth = median((after - before) / (end - began) for (began, before), (end, after) in itertools.pairwise(readings))
        return growth / result[0].rate

    # The smallest object has 24 bytes. The bound leaves room for timers and gossip.
    yield limit("GET: allocation", "B", bytes_for_a_get(plan.ours), bytes_for_a_get(plan.previous), 4)


def hold(sockets: contextlib.ExitStack, server: Server, count: int, is_waiting: bool) -> list[socket.socket]:
    """Opens connections that each get one answer. They then stay idle, or wait for a key of their own."""
    held: list[socket.socket] = []
    for key in data.KEYS[:count]:
        connection = sockets.enter_context(socket.create_connection((server.address, HTTP_PORT), PATIENCE_SECONDS))
        request = f"GET /v1/kv/{key}%s HTTP/1.1\r\nHost: {server.address}\r\nUser-Agent: load\r\nAccept-Encoding: gzip\r\n\r\n"
        connection.sendall((request % "").encode())
        with http.client.HTTPResponse(connection) as response:
            response.begin()
            response.read()
        if response.status != 200:
            raise Failure(f"{server.address} answered {response.status} on connection {len(held) + 1}")
        if is_waiting:
            connection.sendall((request % f"?index={response.headers['X-Consul-Index']}&wait=5m").encode())
        held.append(connection)
    return held


def is_silent(connection: socket.socket) -> bool:
    connection.setblocking(False)
    try:
        connection.recv(1)
    except BlockingIOError:
        return True
    return False


def connections(lab: Lab, plan: Plan) -> Iterator[Row]:
    """Compares a server that holds many connections with an equal one that holds few, after both have compacted their heaps."""
    needed = 2 * (FEW_CONNECTIONS + MANY_CONNECTIONS) + 100
    allowed = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    if allowed < needed:
        raise Failure(f"this needs {needed} open files, and `ulimit -Hn` is {allowed}")
    resource.setrlimit(resource.RLIMIT_NOFILE, (allowed, allowed))

    def kilobytes_for_each(is_waiting: bool) -> list[float]:
        # A small young generation makes sure of a collection, and so of a compaction. It also bounds the garbage that may remain.
        pairs = [[lab.server(binary, environment=young_generation(2)) for _ in range(2)] for binary in plan.binaries.values()]
        with contextlib.ExitStack() as sockets:
            held = []
            for pair in pairs:
                for server, count in zip(pair, (FEW_CONNECTIONS, MANY_CONNECTIONS), strict=True):
                    sockets.callback(server.kill)
                    data.put_keys(server)
                    held += hold(sockets, server, count, is_waiting)
            time.sleep(COMPACTED_SECONDS)
            grown = [many.status("RssAnon") - few.status("RssAnon") for few, many in pairs]
            if not all(map(is_silent, held)):
                raise Failure("a connection was answered or closed while it should have been silent")
        return [kilobytes / (MANY_CONNECTIONS - FEW_CONNECTIONS) for kilobytes in grown]

    for what, is_waiting, bound in (("an idle connection", False, 2), ("a waiting query, with its connection", True, 3)):
        ours, previous = kilobytes_for_each(is_waiting)
        yield limit(f"memory of {what}", "KB", ours, previous, bound)


def idle(lab: Lab, plan: Plan) -> Iterator[Row]:
    yield limit("size of the binary", "MB", plan.ours.stat().st_size / 1e6, plan.previous.stat().st_size / 1e6, 48)
    agents = [lab.agent(binary, "-dev") for binary in plan.binaries.values()]
    for agent in agents:
        agent.until_writable()
    time.sleep(COMPACTED_SECONDS)
    before = [agent.processor_seconds() for agent in agents]
    time.sleep(5)
    ours, previous = ((agent.processor_seconds() - used) / 5 * 100 for agent, used in zip(agents, before, strict=True))
    own = [agent.status("RssAnon") / 1024 for agent in agents]
    yield limit("idle `-dev`: own memory, not mapped from files", "MB", own[0], own[1], 18)
    yield compare("idle `-dev`: share of a core", "%", [ours], "previous", [previous], None)


def until_written_ms(server: Server, began: float) -> float:
    server.until_writable()
    return (time.perf_counter() - began) * 1000


def start(lab: Lab, plan: Plan) -> Iterator[Row]:
    def restart_ms(server: Server) -> float:
        server.kill()
        began = time.perf_counter()
        server.start()
        return until_written_ms(server, began)

    def start_ms(agent: Server) -> float:
        # An agent with -dev has no data, so each restart is a first start.
        fastest = min(restart_ms(agent) for _ in range(3))
        agent.kill()
        return fastest

    def fill(server: Server) -> None:
        data.put_keys(server)
        data.put_instances(server)

    ours, previous = plan.alternate({name: lab.agent(binary, "-dev") for name, binary in plan.binaries.items()}, start_ms).values()
    yield compare("start of `-dev` to the first write", "ms", ours, "previous", previous, Goal("no more"))
    ours, previous = plan.alternate(both(lab, plan, fill), restart_ms).values()
    yield compare("restart after kill -9 to the first write", "ms", ours, "previous", previous, Goal("no more"))


def failover(lab: Lab, plan: Plan) -> Iterator[Row]:
    def failover_ms(servers: list[Server]) -> float:
        leader, follower, _ = leader_first(servers)
        # The server that was killed in the last round needs time to settle.
        time.sleep(1)
        began = time.perf_counter()
        leader.kill()
        took = until_written_ms(follower, began)
        leader.start()
        leader.until_writable()
        return took

    ours, previous = plan.alternate({name: lab.cluster(binary) for name, binary in plan.binaries.items()}, failover_ms).values()
    yield compare("three servers: kill -9 of the leader to the next write", "ms", ours, "previous", previous, Goal("no more"))
