"""Runs three servers and a client agent with ACLs and HTTPS under a light load, and finds small leaks of memory.

The load is many kinds of clients, half of them at the client agent. A warm-up at ten times the rate takes a tenth of the time.
Six stretches follow. After each, the agents rest and usually compact their heaps, so garbage does not count.
The exit code is 0 if no request failed and nothing has grown from the first two rests to the last two.
NETWORK sets the first three bytes of all addresses, such as 127.40.1; it is random by default.
"""

import argparse
import contextlib
import http.client
import itertools
import math
import random
import socket
import ssl
import struct
import sys
import threading
import time
import uuid
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import data
from lab import HTTP_PORT, HTTPS_PORT, PATIENCE_SECONDS, Failure, Lab, Server, acl_config, choose_network, create_token, open_lab
from meters import young_generation

RULES = 'key_prefix "" { policy = "write" } service_prefix "" { policy = "read" } node_prefix "" { policy = "read" }'
STRETCHES = 6
# An agent compacts its heap 10 to 15 s after its last garbage collection, and idle threads of its pool end after 20 s.
REST_SECONDS = 25
# What grows with each write up to a bound, reaches that bound during the warm-up.
SMALL_STORES = {"history": {"max_bytes": "256KB"}, "raft_snapshot_threshold": 1024, "raft_trailing_logs": 256}
# The record heap's log takes about 14 MB before it reuses memory. This many writes fill it.
FILLING_WRITES = 100_000
MAX_GROWTH_MB = 2


class Clients:
    """The kinds of clients. Each method is one visit at one agent, and raises an error unless all answers are right."""

    def __init__(self, token: str) -> None:
        self._token = token
        self._kept: dict[tuple[str, bool, int], socket.socket] = {}
        # The certificate is self-signed, and was made for this run.
        self._tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self._tls.check_hostname = False
        self._tls.verify_mode = ssl.CERT_NONE

    def kinds(self) -> dict[Callable[[Server], None], float]:
        """Each kind with its share of the visits, in percent."""
        return {
            self.kept_read: 35,
            self.kept_https_read: 10,
            self.health_read: 5,
            self.write: 10,
            self.short_connection: 15,
            self.short_https_connection: 2,
            self.woken_query: 4,
            self.expired_query: 2,
            self.abandoned_query: 8,
            self.pipeline: 2,
            self.half_closed_write: 2,
            self.abandoned_request: 2,
            self.refused_request: 2,
            self.long_answer: 0.5,
            self.abandoned_long_answer: 0.5,
        }

    def kept_read(self, agent: Server) -> None:
        self._ask_kept(agent, self._request("GET", any_key() + random.choice(("", "?stale", "?raw"))))

    def kept_https_read(self, agent: Server) -> None:
        self._ask_kept(agent, self._request("GET", any_key()), is_https=True)

    def health_read(self, agent: Server) -> None:
        self._ask_kept(agent, self._request("GET", f"/v1/health/service/{random.choice(data.SERVICES)}?passing"))

    def write(self, agent: Server) -> None:
        self._ask_kept(agent, self._request("PUT", any_key(), new_value()))

    def short_connection(self, agent: Server, is_https: bool = False) -> None:
        with self._connect(agent, is_https) as connection:
            ask(connection, self._request("GET", any_key(), headers=random.choice(("", "Connection: close\r\n"))))

    def short_https_connection(self, agent: Server) -> None:
        self.short_connection(agent, is_https=True)

    def woken_query(self, agent: Server) -> None:
        with self._connect(agent) as connection:
            self._begin_wait(connection, "/v1/kv/woken", "10m")
            time.sleep(0.02)
            self._ask_kept(agent, self._request("PUT", "/v1/kv/woken", new_value()))
            receive(connection)

    def expired_query(self, agent: Server) -> None:
        with self._connect(agent) as connection:
            self._begin_wait(connection, "/v1/kv/quiet", "50ms")
            receive(connection)

    def abandoned_query(self, agent: Server) -> None:
        """The key never changes, so only the end of the connection can end the wait."""
        with self._connect(agent, is_https=random.random() < 0.1) as connection:
            self._begin_wait(connection, "/v1/kv/quiet", "10m")
            time.sleep(0.02)
            sometimes_reset(connection)

    def pipeline(self, agent: Server) -> None:
        with self._connect(agent) as connection, connection.makefile("rb") as answers:
            requests = [self._request("GET", any_key()), self._request("PUT", any_key(), new_value())]
            connection.sendall(b"".join(requests) + self._request("GET", any_key(), headers="Connection: close\r\n"))
            if (count := answers.read().count(b"HTTP/1.1 200 ")) != 3:
                raise Failure(f"{count} of 3 pipelined requests succeeded")

    def half_closed_write(self, agent: Server) -> None:
        with self._connect(agent) as connection:
            connection.sendall(self._request("PUT", any_key(), new_value()))
            connection.shutdown(socket.SHUT_WR)
            receive(connection)

    def abandoned_request(self, agent: Server) -> None:
        with self._connect(agent) as connection:
            request = self._request("PUT", any_key(), new_value())
            connection.sendall(request[: random.randrange(len(request))])
            sometimes_reset(connection)

    def refused_request(self, agent: Server) -> None:
        with self._connect(agent) as connection:
            request, status = random.choice(((b"no request\r\n\r\n", 400), (self._request("GET", "/v1/kv/missing"), 404)))
            ask(connection, request, status)

    def long_answer(self, agent: Server) -> None:
        self._ask_kept(agent, self._request("GET", data.LIST_PATH, headers=random.choice(("", "Accept-Encoding: gzip\r\n"))))

    def abandoned_long_answer(self, agent: Server) -> None:
        with self._connect(agent) as connection:
            connection.sendall(self._request("GET", data.LIST_PATH))
            connection.recv(100)

    def close(self) -> None:
        while self._kept:
            self._kept.popitem()[1].close()

    def _request(self, method: str, path: str, body: str = "", headers: str = "") -> bytes:
        length = f"Content-Length: {len(body)}\r\n" if body else ""
        return f"{method} {path} HTTP/1.1\r\nHost: load\r\nX-Consul-Token: {self._token}\r\n{headers}{length}\r\n{body}".encode()

    def _connect(self, agent: Server, is_https: bool = False) -> socket.socket:
        connection = socket.create_connection((agent.address, HTTPS_PORT if is_https else HTTP_PORT), PATIENCE_SECONDS)
        return self._tls.wrap_socket(connection) if is_https else connection

    def _ask_kept(self, agent: Server, request: bytes, is_https: bool = False) -> None:
        """Each kind runs on a thread of its own, which keeps a connection to each agent. A failed connection is not used again."""
        owner = (agent.address, is_https, threading.get_ident())
        connection = self._kept.pop(owner, None) or self._connect(agent, is_https)
        ask(connection, request)
        self._kept[owner] = connection

    def _begin_wait(self, connection: socket.socket, path: str, wait: str) -> None:
        index = ask(connection, self._request("GET", path)).headers["X-Consul-Index"]
        connection.sendall(self._request("GET", f"{path}?index={index}&wait={wait}"))


def any_key() -> str:
    return f"/v1/kv/{random.choice(data.KEYS_READ)}"


def new_value() -> str:
    return random.randbytes(64).hex()


def sometimes_reset(connection: socket.socket) -> None:
    """Lets every second connection end with a reset instead of an orderly close."""
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", random.randrange(2), 0))
    # An agent keeps a half-closed connection until this side has forgotten it. By default that takes 60 s, longer than a rest.
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_LINGER2, 1)


def receive(connection: socket.socket, status: int = 200) -> http.client.HTTPResponse:
    with http.client.HTTPResponse(connection) as response:
        response.begin()
        body = response.read()
    if response.status != status:
        raise Failure(f"{response.status} {body[:200]!r}")
    return response


def ask(connection: socket.socket, request: bytes, status: int = 200) -> http.client.HTTPResponse:
    connection.sendall(request)
    return receive(connection, status)


def start_agents(lab: Lab, binary: Path) -> list[Server]:
    """Returns three servers and a client agent, which is the last."""
    config = acl_config(str(uuid.uuid4())) | lab.tls_config() | SMALL_STORES
    # With a small young generation an agent collects until its load ends, and so compacts its heap in the rest.
    environment = young_generation(1)
    servers = lab.cluster(binary, config, environment)
    client = lab.agent(binary, f"-retry-join={servers[0].address}", config=config, environment=environment)
    client.token = servers[0].token
    client.until_writable()
    data.put_keys(client, [*data.KEYS_READ, "woken", "quiet"])
    data.put_list(client, megabytes=1)
    data.put_instances(client)
    return [*servers, client]


def fill(agent: Server, token: str) -> None:
    """Writes single keys, as the load does. Transactions would leave the stores with other sizes, which the load would slowly change."""
    with contextlib.closing(Clients(token)) as clients, ThreadPoolExecutor(32) as threads:
        list(threads.map(clients.write, [agent] * FILLING_WRITES))


def repeat(kind: Callable[[Server], None], rate: float, agents: list[Server], stop: threading.Event) -> Counter[str]:
    """Visits the agents in turn. Visits that fall behind are dropped, so the rate is an upper bound."""
    *servers, client = agents
    outcomes = Counter[str]()
    for agent in itertools.cycle([each for server in servers for each in (server, client)]):
        began = time.monotonic()
        try:
            kind(agent)
            outcomes["ok"] += 1
        except (Failure, OSError, http.client.HTTPException) as error:
            outcomes["failed"] += 1
            print(f"{kind.__name__} at {agent.address}: {error!r}", file=sys.stderr)
        if stop.wait(began + 1 / rate - time.monotonic()):
            break
    return outcomes


def load(agents: list[Server], token: str, seconds: float, rate: float) -> Counter[str]:
    """Runs one stretch, and closes its connections."""
    stop = threading.Event()
    with contextlib.closing(Clients(token)) as clients, ThreadPoolExecutor(len(kinds := clients.kinds())) as threads:
        try:
            runs = [threads.submit(repeat, kind, rate * percent / 100, agents, stop) for kind, percent in kinds.items()]
            time.sleep(seconds)
        finally:
            stop.set()
        return sum((each.result() for each in runs), Counter[str]())


def rest(agents: list[Server]) -> list[float]:
    """Returns the least own memory of each agent, in MB."""
    least = [math.inf] * len(agents)
    for _ in range(REST_SECONDS):
        time.sleep(1)
        least = [min(before, agent.status("RssAnon") / 1024) for before, agent in zip(least, agents, strict=True)]
    return least


def judge(rests: list[list[float]]) -> bool:
    """Takes the least of two rests, because an agent that compacted just before a rest may keep its garbage."""
    print("\n| agent | MB after the warm-up | at the end | verdict |\n|---|---|---|---|")
    is_flat = True
    for place, agent in enumerate(("server 1", "server 2", "server 3", "client agent")):
        values = [each[place] for each in rests]
        first, last = min(values[:2]), min(values[-2:])
        has_grown = last - first > MAX_GROWTH_MB
        is_flat &= not has_grown
        print(f"| {agent} | {first:.1f} | {last:.1f} | {'GROWS' if has_grown else 'flat'} |")
    return is_flat


def soak(lab: Lab, binary: Path, minutes: float, rate: float) -> bool:
    agents = start_agents(lab, binary)
    token = create_token(agents[0], RULES)
    for agent in agents:
        # A default read waits until the agent's server has the new token.
        agent.ask("GET", "/v1/kv/quiet")
    fill(agents[0], token)
    # The arenas of malloc grow fastest in the first tens of thousands of visits.
    total = load(agents, token, minutes * 60 / 10, rate * 10)
    rests = []
    print(f"| minutes of load | visits | failed | Raft term | own memory, MB |\n{'|---' * 5}|")
    for number in range(1, STRETCHES + 1):
        total += load(agents, token, minutes * 60 / STRETCHES, rate)
        rests.append(rest(agents))
        memory = " ".join(f"{value:.4g}" for value in rests[-1])
        cells = [f"{number * minutes / STRETCHES:.3g}", total["ok"], total["failed"], agents[0].raft_term(), memory]
        print(f"| {' | '.join(map(str, cells))} |", flush=True)
    return judge(rests) and total["failed"] == 0


def main() -> int:
    parser = argparse.ArgumentParser("load/soak.sh", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary", type=Path)
    parser.add_argument("minutes", type=float, nargs="?", default=30, help="30 by default")
    parser.add_argument("rate", type=float, nargs="?", default=50, help="visits a second of all kinds together; 50 by default")
    given = parser.parse_args()
    if given.minutes < 0.1 or given.rate <= 0:
        parser.error("the minutes must be at least 0.1, and the rate must be positive")
    try:
        with open_lab(choose_network()) as lab:
            return 0 if soak(lab, given.binary.resolve(), given.minutes, given.rate) else 1
    except (Failure, OSError, ValueError) as error:
        print(error, file=sys.stderr)
        return 2


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)
