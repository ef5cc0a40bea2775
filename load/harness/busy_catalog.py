"""A catalog that is written to a server and keeps changing. It remembers what it wrote, so that answers can be checked."""

import gzip
import http.client
import itertools
import json
import random
import socket
import time
from collections.abc import Iterable, Sequence

import data
from lab import HTTP_PORT, PATIENCE_SECONDS, Failure, Server

PER_NODE, SMALLEST = 20, 5
# With fewer instances, no service has 50.
MIN_INSTANCES = 1000


class Connection:
    """An HTTP connection that stays open, with the token that the agent has now. `index` is that of the last answer."""

    def __init__(self, agent: Server, is_gzip: bool = False) -> None:
        self.index = "0"
        self._http = http.client.HTTPConnection(agent.address, HTTP_PORT, timeout=PATIENCE_SECONDS)
        self._headers = {"X-Consul-Token": agent.token, "Accept-Encoding": "gzip" if is_gzip else "identity"}
        self._is_gzip = is_gzip
        self._used = time.monotonic()

    def send(self, path: str, body: object = None) -> None:
        # An agent may have closed a connection that rested while other programs were measured.
        if time.monotonic() - self._used > PATIENCE_SECONDS:
            self._http.close()
        self._used = time.monotonic()
        if self._http.sock is None:
            self._http.connect()
        # The head and the body leave as one packet.
        self._http.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 1)
        self._http.request("PUT" if body else "GET", path, json.dumps(body) if body else None, self._headers)
        self._http.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 0)

    def close(self) -> None:
        """The next request connects again."""
        self._http.close()

    def receive(self) -> bytes:
        answer = self._http.getresponse()
        body = answer.read()
        if answer.status != 200:
            raise Failure(f"{self._http.host} answered {answer.status} {body[:200]!r}")
        self.index = answer.getheader("X-Consul-Index", "0")
        return gzip.decompress(body) if self._is_gzip else body

    def ask(self, path: str, body: object = None) -> bytes:
        self.send(path, body)
        return self.receive()


def skewed(instances: int) -> list[int]:
    """Sizes of services: the k-th has a 20th of the instances divided by k, and at least five."""
    sizes: list[int] = []
    left = instances
    while left >= SMALLEST:
        sizes.append(max(SMALLEST, instances // 20 // (len(sizes) + 1)))
        left -= sizes[-1]
    sizes[1] += left
    return sizes


def node_of(slot: int) -> str:
    return f"host-{slot // PER_NODE}"


def address_of(slot: int) -> bytes:
    return b"\x0a" + (slot // PER_NODE).to_bytes(3)


class Catalog:
    """A slot is a place on a node, with one instance and its check. Equal sizes give equal catalogs."""

    def __init__(self, server: Server, sizes: Sequence[int]) -> None:
        self._writer, self._chance = Connection(server), random.Random(1)
        self.services = [f"web-{number + 1}" for number in range(len(sizes))]
        self.largest, self.smallest = self.services[0], self.services[-1]
        self.service_of = [name for name, size in zip(self.services, sizes, strict=True) for _ in range(size)]
        self._chance.shuffle(self.service_of)
        self.slots: dict[str, list[int]] = {name: [] for name in self.services}
        for slot, name in enumerate(self.service_of):
            self.slots[name].append(slot)
        # The oldest comes first.
        self.critical: list[int] = []
        self._releases = [0] * len(self.service_of)
        self._deployed = itertools.cycle(self.slots[self.largest])

    def fill(self) -> None:
        slots = range(len(self.service_of))
        for first in slots[::PER_NODE]:
            node = {"Node": {"Verb": "set", "Node": {"Node": node_of(first), "Address": socket.inet_ntoa(address_of(first))}}}
            own = slots[first : first + PER_NODE]
            self._write([node, *(self._instance("set", slot) for slot in own), *map(self._check, own)])

    def reconnect(self) -> None:
        self._writer.close()

    def id_of(self, slot: int) -> str:
        return f"{slot}-{self._releases[slot]}"

    def passing(self, service: str) -> set[int]:
        return set(self.slots[service]).difference(self.critical)

    def flip_in(self, service: str) -> None:
        """Heals a check of the service, or fails one if all pass."""
        failed = [slot for slot in self.critical if self.service_of[slot] == service]
        self._write([self._flip(self._chance.choice(failed or self.slots[service]))])

    def flip_any(self, wanted: int) -> int:
        """Flips checks of random instances in one transaction, and returns how many fitted. About one in 500 is critical."""
        count, total = min(wanted, data.OPERATIONS_IN_A_TRANSACTION), len(self.service_of)
        slots = (self.critical[0] if len(self.critical) * 500 > total else self._chance.randrange(total) for _ in range(count))
        self._write(map(self._flip, slots))
        return count

    def deploy(self, wanted: int) -> int:
        """Replaces the oldest instances of the largest service in one transaction, and returns how many fitted."""
        count, operations = min(wanted, data.OPERATIONS_IN_A_TRANSACTION // 3), []
        for slot in itertools.islice(self._deployed, count):
            operations.append(self._instance("delete", slot))
            self._releases[slot] += 1
            operations += [self._instance("set", slot), self._check(slot)]
        self._write(operations)
        return count

    def _write(self, operations: Iterable[object]) -> None:
        self._writer.ask("/v1/txn", list(operations))

    def _flip(self, slot: int) -> object:
        if slot in self.critical:
            self.critical.remove(slot)
        else:
            self.critical.append(slot)
        return self._check(slot)

    def _instance(self, verb: str, slot: int) -> object:
        service = {"ID": self.id_of(slot), "Service": self.service_of[slot], "Port": 20000 + slot % PER_NODE}
        service |= {"Tags": ["prod", f"v{slot % 3}"], "Meta": {"team": "a"}}
        return {"Service": {"Verb": verb, "Node": node_of(slot), "Service": service}}

    def _check(self, slot: int) -> object:
        status, code = ("critical", "503 Service Unavailable") if slot in self.critical else ("passing", "200 OK")
        check = {"Node": node_of(slot), "CheckID": f"service:{self.id_of(slot)}", "Name": "HTTP check", "ServiceID": self.id_of(slot)}
        check |= {"Status": status, "Output": f'HTTP GET http://localhost/health: {code} Output: {{"db":"up"}}'}
        return {"Check": {"Verb": "set", "Check": check}}
