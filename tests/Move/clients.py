"""Small clients for HTTP and DNS. Neither repeats a request, so that each failure shows."""

import base64
import http.client
import json
import random
import select
import socket
import ssl
import struct
from contextlib import contextmanager
from typing import NamedTuple

from history import Failure

HTTP_PORT, HTTPS_PORT, DNS_PORT = 8500, 8501, 8600
TIMEOUT, DNS_TIMEOUT = 20, 10
SERVFAIL, NXDOMAIN = 2, 3


@contextmanager
def network_failures():
    try:
        yield
    except TimeoutError as error:
        raise Failure("timeout", repr(error)) from error
    except (OSError, http.client.HTTPException) as error:
        raise Failure("connection", repr(error)) from error


class Answer(NamedTuple):
    status: int
    index: int
    body: object


class Api:
    """One connection to an agent, kept open between requests. With a folder of certificates it uses HTTPS."""

    def __init__(self, token, address="127.0.0.1", certificates=None, timeout=TIMEOUT, datacenter=""):
        self.datacenter = datacenter
        self.headers = {"X-Consul-Token": token} if token else {}
        if certificates:
            context = ssl.create_default_context(cafile=certificates / "consul-agent-ca.pem")
            context.load_cert_chain(certificates / "dc1-cli-consul-0.pem", certificates / "dc1-cli-consul-0-key.pem")
            self.connection = http.client.HTTPSConnection(address, HTTPS_PORT, timeout=timeout, context=context)
        else:
            self.connection = http.client.HTTPConnection(address, HTTP_PORT, timeout=timeout)

    def get(self, path, accept=(200,)):
        return self.send("GET", path, None, accept)

    def put(self, path, body=None, accept=(200,)):
        return self.send("PUT", path, body, accept)

    def send(self, method, path, body, accept):
        if self.datacenter:
            path += f"{'&' if '?' in path else '?'}dc={self.datacenter}"
        # An idle connection is readable only when the agent has closed it.
        if self.connection.sock and select.select([self.connection.sock], [], [], 0)[0]:
            self.connection.close()
        try:
            with network_failures():
                self.connection.request(method, f"/v1/{path}", None if body is None else json.dumps(body).encode(), self.headers)
                response = self.connection.getresponse()
                text = response.read().decode(errors="replace")
        except Failure:
            self.connection.close()
            raise
        if response.status not in accept:
            raise Failure("servers" if response.status == 500 else "answer", f"{response.status} {text}")
        try:
            parsed = json.loads(text) if text and response.status == 200 else None
            return Answer(response.status, int(response.getheader("X-Consul-Index", "0")), parsed)
        except ValueError as error:
            raise Failure("answer", f"unreadable: {text}") from error


def value_of(answer):
    """The JSON that is stored in the key of an answer."""
    return json.loads(base64.b64decode(answer.body[0]["Value"]))


def resolve(name, transport, address="127.0.0.1"):
    """The addresses of a name, over `udp` or `tcp`. EDNS asks for all of them in one datagram."""
    identity = random.randbytes(2)
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split(".")) + b"\0"
    edns = b"\0" + struct.pack("!HHIH", 41, 4096, 0, 0)
    query = identity + struct.pack("!5H", 0x0100, 1, 0, 0, 1) + labels + struct.pack("!HH", 1, 1) + edns
    with network_failures(), socket.socket(type=socket.SOCK_DGRAM if transport == "udp" else socket.SOCK_STREAM) as channel:
        channel.settimeout(DNS_TIMEOUT)
        channel.connect((address, DNS_PORT))
        if transport == "udp":
            channel.send(query)
            reply = channel.recv(4096)
        else:
            channel.sendall(struct.pack("!H", len(query)) + query)
            with channel.makefile("rb") as stream:
                reply = stream.read(int.from_bytes(stream.read(2), "big"))
            if not reply:
                raise ConnectionResetError("closed without an answer")
    try:
        return addresses_in(reply, identity)
    except (IndexError, struct.error) as error:
        raise Failure("answer", f"unreadable: {reply.hex()}") from error


def addresses_in(reply, identity):
    flags, _, count = struct.unpack_from("!3H", reply, 2)
    code, truncated = flags & 0xF, flags & 0x0200
    if code == SERVFAIL:
        raise Failure("servers", "SERVFAIL")
    if reply[:2] != identity or truncated or code not in (0, NXDOMAIN):
        raise Failure("answer", f"header {reply[:4].hex()} for query {identity.hex()}")
    addresses, at = [], after_name(reply, 12) + 4
    for _ in range(count):
        at = after_name(reply, at) + 10
        kind, _, _, size = struct.unpack_from("!HHIH", reply, at - 10)
        if kind == 1:
            addresses.append(".".join(map(str, reply[at:at + size])))
        at += size
    return addresses


def after_name(message, at):
    while 0 < message[at] < 0xC0:
        at += message[at] + 1
    return at + (2 if message[at] else 1)
