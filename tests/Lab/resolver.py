"""The resolver at the hub, which the resolv.conf of each host names, and its fault."""

import collections
import contextlib
import ipaddress
import socket
import struct

from Lab.calls import family_of
from Lab.network import HUB_NUMBER, IP_VERSIONS, address_of
from Lab.report import spawn

HEADER_BYTES = 12
ANSWER_FLAGS = 0x8180
REFUSED = 5
# The types A and AAAA.
RECORD_TYPES = {4: 1, 6: 28}
POINTER_TO_QUESTION = 0xC000 + HEADER_BYTES

# The addresses of each known name, in lower case. A story adds its own.
names = {}
# A host's address stands here once for each of its faults.
silenced = []
# The number of unanswered queries by the address of their host.
swallowed = collections.Counter()


@contextlib.contextmanager
def silent_resolver(host):
    silenced.append(host.address)
    try:
        yield
    finally:
        silenced.remove(host.address)


def start_resolver():
    for version in IP_VERSIONS:
        address = address_of(HUB_NUMBER, version)
        listener = socket.socket(family_of(address), socket.SOCK_DGRAM)
        listener.bind((address, 53))
        spawn(serve, listener)


def serve(listener):
    while True:
        query, sender = listener.recvfrom(4096)
        if sender[0] in silenced:
            swallowed[sender[0]] += 1
        else:
            listener.sendto(answer(query), sender)


def answer(query):
    """Refuses unknown names. Their lookup then fails at once, with the same error as on a host without a resolver."""
    labels = []
    at = HEADER_BYTES
    while length := query[at]:
        labels.append(query[at + 1:at + 1 + length].decode(errors="replace").lower())
        at += 1 + length
    kind = int.from_bytes(query[at + 1:at + 3], "big")
    question = query[HEADER_BYTES:at + 5]
    name = ".".join(labels)
    addresses = [ipaddress.ip_address(address) for address in names.get(name, [])]
    records = [record_of(address) for address in addresses if RECORD_TYPES[address.version] == kind]
    flags = ANSWER_FLAGS if name in names else ANSWER_FLAGS | REFUSED
    return query[:2] + struct.pack("!5H", flags, 1, len(records), 0, 0) + question + b"".join(records)


def record_of(address):
    """A record of the class IN that must not be cached."""
    return struct.pack("!3HIH", POINTER_TO_QUESTION, RECORD_TYPES[address.version], 1, 0, len(address.packed)) + address.packed
