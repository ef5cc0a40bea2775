"""Asks an agent about a changing catalog. An answer that differs from what was written is a failure."""

import re
import socket
import time
from collections.abc import Iterable

from busy_catalog import PER_NODE, Catalog, Connection, node_of
from generators import dns_question
from lab import PATIENCE_SECONDS, Failure, Server

# Parsing megabytes of JSON would take longer than the agent needs to send them.
CHECK = re.compile(rb'"CheckID":"service:([^"]+)","Name":"HTTP check","Status":"(\w+)"')
# Type A, class IN, a TTL of 0, and an address in 10/8, whose other bytes are the number of the node.
RECORD = re.compile(rb"\x00\x01\x00\x01\x00{5}\x04\x0a(...)", re.DOTALL)


def health_path(service: str, is_cached: bool = False) -> str:
    return f"/v1/health/service/{service}?passing{'&cached' if is_cached else ''}"


def host_path(service: str, slot: int) -> str:
    return f"/v1/health/service/{service}?filter=Node.Node==%22{node_of(slot)}%22"


class Reader:
    def __init__(self, agent: Server, catalog: Catalog, is_gzip: bool = False) -> None:
        self._address, self._catalog, self._http = agent.address, catalog, Connection(agent, is_gzip)
        self._udp = socket.socket(type=socket.SOCK_DGRAM)
        self._udp.settimeout(PATIENCE_SECONDS)
        self._udp.connect((agent.address, 8600))

    def dns(self, service: str) -> None:
        self._udp.send(dns_question(service))
        nodes = {int.from_bytes(found) for found in RECORD.findall(self._udp.recv(4096))}
        is_whole = len(nodes) == 3 or nodes == {slot // PER_NODE for slot in self._catalog.passing(service)}
        if not is_whole or not all(self._slots_on(node, service).difference(self._catalog.critical) for node in nodes):
            raise Failure(f"{self._address} gave a wrong DNS answer for {service}: the hosts {sorted(nodes)}")

    def health(self, service: str) -> None:
        self._expect(self._http.ask(health_path(service)), self._catalog.passing(service))

    def cached_health(self, service: str) -> None:
        self._expect(self._http.ask(health_path(service, is_cached=True)), self._catalog.passing(service))

    def host(self, slot: int) -> None:
        service = self._catalog.service_of[slot]
        self._expect(self._http.ask(host_path(service, slot)), self._slots_on(slot // PER_NODE, service))

    def checks(self, service: str) -> None:
        self._expect(self._http.ask(f"/v1/health/state/any?filter=ServiceName==%22{service}%22"), self._catalog.slots[service])

    def watch_a_flip(self, service: str) -> None:
        """The last answer of this reader must be the current health of the service."""
        self._http.send(f"{health_path(service)}&index={self._http.index}")
        # The query is to wait before the change arrives.
        time.sleep(0.005)
        self._catalog.flip_in(service)
        self._expect(self._http.receive(), self._catalog.passing(service))

    def watch_the_deploy(self) -> None:
        """Another thread writes meanwhile, so only the number of instances is known."""
        service = self._catalog.largest
        count = self._http.ask(f"/v1/health/service/{service}?wait=200ms&index={self._http.index}").count(b'"CheckID"')
        if count != len(self._catalog.slots[service]):
            raise Failure(f"{self._address} listed {count} instances of {service} during its deploy")

    def _slots_on(self, node: int, service: str) -> set[int]:
        first = node * PER_NODE
        return {slot for slot, name in enumerate(self._catalog.service_of[first : first + PER_NODE], first) if name == service}

    def _expect(self, body: bytes, slots: Iterable[int]) -> None:
        critical, found = set(self._catalog.critical), CHECK.findall(body)
        wanted = {(self._catalog.id_of(slot).encode(), b"critical" if slot in critical else b"passing") for slot in slots}
        if (wrong := wanted.symmetric_difference(found)) or len(found) != len(wanted):
            raise Failure(f"{self._address} listed {len(found)} checks for {len(wanted)}; these differ: {sorted(wrong)[:4]}")
