"""Differences for each table, and how one gets into the snapshot of a stopped server. `planted.py` writes what they change."""

import struct
import subprocess

# Tags of the records of a snapshot.
HEADER = 1
KV_ENTRY = 35
PAST_VALUE = 37
END = 255
# The fixed part of the file's header. The length of the configuration is its last field.
FILE_HEADER_BYTES = 36


def number(value):
    value *= 2
    encoded = b""
    while value > 127:
        encoded += bytes([value % 128 + 128])
        value //= 128
    return encoded + bytes([value])


def text(value):
    return bytes([len(value)]) + value


def swap(word, other, tag=None):
    """Replaces a word of the same length, in the records with a tag or in all."""
    return lambda records: [record.replace(word, other) if tag in (None, record[0]) else record for record in records]


def add(tag, *fields):
    """Adds a record. It replaces an earlier one for the same thing."""
    return lambda records: [*records[:-1], bytes([tag]) + b"".join(fields), records[-1]]


def flip(tag, place):
    """Changes the number that has a byte at a place."""
    def changed(record):
        edited = bytearray(record)
        edited[place] ^= 2
        return bytes(edited)

    return lambda records: [changed(record) if record[0] == tag else record for record in records]


def restored(records):
    """The header ends with the id of the last restore, which is empty."""
    return [record[:-1] + text(b"planted") if record[0] == HEADER else record for record in records]


PLANTS = {
    "header": restored,
    "feature-level": add(25, number(9)),
    "kv": swap(b"right-value", b"wrong-value", KV_ENTRY),
    "catalog": swap(b"right-tag", b"wrong-tag"),
    "forwarded-writes": add(11, text(b"sixteen-letters!"), number(1), number(1 << 40)),
    "sessions": swap(b"right-session", b"wrong-session"),
    "prepared-queries": swap(b"right-query", b"wrong-query"),
    "coordinates": add(14, number(3)),
    "autopilot": flip(15, -1),
    "acl": swap(b'key_prefix "seen/"', b'key_prefix "shut/"'),
    "config-entries": swap(b"right-entry", b"wrong-entry"),
    "certificate-authority": flip(34, 1),
    "history": swap(b"right-past", b"wrong-past", PAST_VALUE),
    "replica-sources": add(39, text(b"planted"), text(b"cluster")),
    "peerings": add(41, number(3)),
    "kv-replication": add(51, text(b"dc9"), text(b"a/"), text(b"b/"), text(b""), text(b""), b"\0", number(0), text(b"")),
    "federation-states": add(53, number(3)),
    "leases": add(60, b"\0", text(b"seen/leased"), number(7_200_000), number(3)),
    "uploads": add(65, text(b"planted"), number(1), b"piece"),
    # A finished move. Its other eleven fields are empty.
    "move": add(80, number(1), b"\7", bytes(11)),
}


def plant(server, table):
    """Changes the newest snapshot of a stopped server, and gives it right checksums."""
    path = max(server.host.disk.path.glob("data/**/snapshots/*.snapshot"))
    stored = path.read_bytes()
    body_at = FILE_HEADER_BYTES + struct.unpack_from("<i", stored, FILE_HEADER_BYTES - 4)[0]
    records = records_of(lz4(stored[body_at:], "-d"))
    changed = PLANTS[table](records)
    if changed == records or changed[-1][0] != END:
        raise RuntimeError(f"nothing was planted in {table}")
    body = b"".join(struct.pack("<i", len(record)) + record for record in changed)
    path.write_bytes(stored[:body_at] + lz4(body, "-B4", "-BX"))


def lz4(data, *flags):
    return subprocess.run(["lz4", "-q", "-c", *flags], input=data, stdout=subprocess.PIPE, check=True).stdout


def records_of(body):
    records = []
    at = 0
    while at < len(body):
        length = struct.unpack_from("<i", body, at)[0]
        records.append(body[at + 4:at + 4 + length])
        at += 4 + length
    return records
