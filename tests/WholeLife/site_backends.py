"""The programs behind the services of `sites.py`. Each answers with the name of its site, by HTTP, gRPC or TCP."""

import socket
import socketserver
import struct
import subprocess

from Lab.backends import Backend, QuietServer
from Lab.calls import FAILURES, exchange, with_port
from Lab.report import spawn

PROTOCOLS = ("http", "grpc", "tcp")
DATA, HEADERS, SETTINGS, PING = 0, 1, 4, 6
END_STREAM = ACK = 1
END_HEADERS = 4
PREFACE_BYTES = 24
CALL_SECONDS = 3


class NamedHttp(Backend):
    def do_GET(self):
        self.answer(200, self.server.site)


class NamedTcp(socketserver.BaseRequestHandler):
    def handle(self):
        self.request.sendall(self.server.site)


class NamedGrpc(socketserver.StreamRequestHandler):
    """As much of HTTP/2 as small unary calls need."""

    def handle(self):
        self.rfile.read(PREFACE_BYTES)
        self.send(SETTINGS, 0, 0, b"")
        while len(head := self.rfile.read(9)) == 9:
            kind, flags, stream = struct.unpack("!BBI", head[3:])
            payload = self.rfile.read(int.from_bytes(head[:3], "big"))
            if kind in (SETTINGS, PING) and not flags & ACK:
                self.send(kind, ACK, 0, payload if kind == PING else b"")
            elif kind in (DATA, HEADERS) and flags & END_STREAM:
                self.answer(stream)

    def answer(self, stream):
        status_200 = b"\x88"
        self.send(HEADERS, END_HEADERS, stream, status_200 + literal(b"content-type", b"application/grpc"))
        self.send(DATA, 0, stream, struct.pack("!BI", 0, len(self.server.site)) + self.server.site)
        self.send(HEADERS, END_HEADERS | END_STREAM, stream, literal(b"grpc-status", b"0"))

    def send(self, kind, flags, stream, payload):
        self.wfile.write(len(payload).to_bytes(3, "big") + struct.pack("!BBI", kind, flags, stream) + payload)


def literal(name, value):
    return b"\0" + bytes([len(name)]) + name + bytes([len(value)]) + value


def start_site(site):
    """Returns the port of each protocol."""
    ports = {}
    for protocol, handler in zip(PROTOCOLS, (NamedHttp, NamedGrpc, NamedTcp), strict=True):
        server = QuietServer(("::", 0), handler)
        server.site = site.encode()
        spawn(server.serve_forever, None)
        ports[protocol] = server.server_address[1]
    return ports


def site_of(protocol, address, port):
    """Makes one call, and returns the site that has answered; empty if none has."""
    try:
        if protocol == "http":
            status, body = exchange(address, port, "GET", "/", seconds=CALL_SECONDS)
            return body.decode() if status == 200 else ""
        if protocol == "tcp":
            with socket.create_connection((address, port), CALL_SECONDS) as connection:
                return connection.recv(64).decode()
    except FAILURES:
        return ""
    command = ["curl", "-sf", "-m", str(CALL_SECONDS), "--http2-prior-knowledge", "-H", "content-type: application/grpc",
               "--data-binary", "@-", f"http://{with_port(address, port)}/Site/Name"]
    return subprocess.run(command, input=bytes(5), stdout=subprocess.PIPE).stdout[5:].decode()
