"""Proxies that hold a token, and register nothing: the stream of an Envoy, and `connect proxy`."""

import contextlib
import socket
import struct
import subprocess
import threading
from pathlib import Path

from cluster import Finding, Host, until

PROXY_ID = "web-sidecar-proxy"
METHOD = "/envoy.service.discovery.v3.AggregatedDiscoveryService/DeltaAggregatedResources"
CLUSTERS = b"type.googleapis.com/envoy.config.cluster.v3.Cluster"
# The frames of HTTP/2, and their flags.
DATA = 0
HEADERS = 1
SETTINGS = 4
PING = 6
ACK = 1
END_HEADERS = 4


def frame(kind: int, flags: int, stream: int, payload: bytes) -> bytes:
    return len(payload).to_bytes(3) + struct.pack(">BBI", kind, flags, stream) + payload


def sized(value: bytes) -> bytes:
    """HPACK and protobuf both write a length below 127 as one byte."""
    assert len(value) < 127
    return bytes([len(value)]) + value


def field(number: int, value: bytes) -> bytes:
    return bytes([number << 3 | 2]) + sized(value)


class EnvoyStream:
    """Asks for the clusters of the sidecar over ADS, and then only keeps the connection open."""

    def __init__(self, host: Host, token: str):
        self.host = host
        self.token = token
        self.is_served = threading.Event()
        headers = {":method": "POST", ":scheme": "http", ":path": METHOD, ":authority": "agent", "content-type": "application/grpc",
                   "te": "trailers", "x-consul-token": token}
        block = b"".join(b"\0" + sized(name.encode()) + sized(value.encode()) for name, value in headers.items())
        request = field(1, field(1, PROXY_ID.encode()) + field(6, b"envoy")) + field(2, CLUSTERS)
        self.socket = socket.create_connection((host.address, 8502))
        self.socket.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, 0, b"") + frame(HEADERS, END_HEADERS, 1, block)
                            + frame(DATA, 0, 1, struct.pack(">BI", 0, len(request)) + request))
        threading.Thread(target=self.answer, daemon=True).start()
        if not self.is_served.wait(30):
            raise Finding(f"an Envoy at {host.name} gets no clusters")

    def answer(self) -> None:
        with contextlib.suppress(OSError), self.socket.makefile("rb") as incoming:
            while len(head := incoming.read(9)) == 9:
                payload = incoming.read(int.from_bytes(head[:3]))
                if head[3] in (SETTINGS, PING) and not head[4] & ACK:
                    self.socket.sendall(frame(head[3], ACK, 0, payload if head[3] == PING else b""))
                if head[3] == DATA:
                    self.is_served.set()

    def stop(self) -> None:
        with self.socket, contextlib.suppress(OSError):
            self.socket.shutdown(socket.SHUT_RDWR)


class ConnectProxy:
    def __init__(self, host: Host, token: str):
        self.host = host
        self.token = token
        words = [host.binary, "connect", "proxy", "-sidecar-for=web", f"-http-addr={host.address}:8500", f"-token={token}"]
        with Path("proxy.log").open("a") as log:
            self.process = subprocess.Popen(words, stdout=log, stderr=log)
        until(f"connect proxy listens at {host.name}", self.listens)

    def listens(self) -> bool:
        with socket.create_connection((self.host.address, 21000)):
            return True

    def stop(self) -> None:
        self.process.kill()
        self.process.wait()


Proxy = EnvoyStream | ConnectProxy
