"""Writes a state that fits, while snapshots and a dead follower make garbage. No write may be refused for memory."""

import contextlib
import time

from deployment import abandon_if_dead, cluster
from filling import is_for_memory
from Lab.calls import Refused
from Lab.connections import Connection
from Lab.programs import dead
from Lab.replicas import demand_equal
from Lab.report import Abandoned, say, violation
from objects import Keys

HEAP_MIB = 96
SNAPSHOTS = {"raft_snapshot_interval": "5s", "raft_snapshot_threshold": 8}
LONG_KEYS = 12_500
NAME_BYTES = 1900
BATCH_SIZE = 100
SMALL_KEYS = 48
# The small keys take longer than the time between two snapshots.
PAUSE_SECONDS = 0.15
ATTEMPTS = 3


def write(connection, path, body, fill):
    """Repeats a refused write, so that the round shows its later refusals, too."""
    for _ in range(ATTEMPTS):
        try:
            connection.call("PUT", path, body)
            return
        except Refused as refusal:
            if not is_for_memory(refusal):
                raise
            violation(f"refused at {fill}: {refusal}")
            time.sleep(2)
    raise Abandoned


def play_round(release):
    keys = Keys(NAME_BYTES)
    keys.batch_size = BATCH_SIZE
    with cluster(release, [HEAP_MIB] * 3, SNAPSHOTS) as (servers, _), contextlib.closing(Connection(servers[0])) as connection:
        for batch in range(LONG_KEYS // BATCH_SIZE):
            write(connection, "txn", keys.operations(batch), f"{batch * BATCH_SIZE:,} of {LONG_KEYS:,} long keys")
        abandon_if_dead(servers)
        with dead(servers[-1]):
            for number in range(SMALL_KEYS):
                write(connection, f"kv/small/{number}", b"x", f"all long keys and {number} small ones")
                time.sleep(PAUSE_SECONDS)
        abandon_if_dead(servers)
        demand_equal(servers)


def story(options):
    for number in range(1, options.rounds + 1):
        say(f"round {number}")
        play_round(options.release)
