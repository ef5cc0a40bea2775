"""HTTP and DNS, as polite clients speak them."""

import contextlib
import http.client
import json
import socket
import struct
import uuid


class Refused(Exception):
    """An answer is not the one that the caller needs."""


FAILURES = (Refused, OSError, http.client.HTTPException)


def secret(name):
    return str(uuid.uuid5(uuid.NAMESPACE_OID, name))


ROOT = secret("root")


def with_port(address, port):
    return f"[{address}]:{port}" if ":" in address else f"{address}:{port}"


def family_of(address):
    return socket.AF_INET6 if ":" in address else socket.AF_INET


def exchange(address, port, method, path, body=None, token=ROOT, seconds=15):
    """Returns the status and the body of the answer."""
    data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
    with contextlib.closing(http.client.HTTPConnection(address, port, timeout=seconds)) as connection:
        connection.request(method, path, data, {"X-Consul-Token": token})
        answer = connection.getresponse()
        return answer.status, answer.read()


def resolve(agent, name):
    """The ports of a name's SRV records."""
    question = b"".join(bytes([len(label)]) + label.encode() for label in name.split(".")) + b"\0\0\x21\0\1"
    with socket.socket(family_of(agent.address), socket.SOCK_DGRAM) as dns:
        dns.settimeout(3)
        dns.sendto(struct.pack("!6H", 7, 0x100, 1, 0, 0, 0) + question, (agent.address, 8600))
        reply = dns.recv(4096)
    ports = []
    at = 12 + len(question)
    for _ in range(struct.unpack_from("!H", reply, 6)[0]):
        while 0 < reply[at] < 0xC0:
            at += reply[at] + 1
        at += 2 if reply[at] else 1
        length, _, _, port = struct.unpack_from("!4H", reply, at + 8)
        ports.append(port)
        at += 10 + length
    return sorted(ports)
