"""Whether a new server catches up under load:  python3 load/harness/catch_up.py BINARY [INSTANCES] [--rate CHANGES] [--seconds SECONDS]

Three servers hold the catalog of large_state.py, which keeps changing while a fourth joins. It fails if that one does not get a vote in
time, if there is an election, or if a data directory exceeds four times the state plus 128 MB.
"""

import argparse
import contextlib
import gzip
import http.client
import io
import multiprocessing
import sys
import tarfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from lab import Failure, Lab, Server, choose_network, open_lab
from large_state import Client, change, fill

MEGABYTE = 1_000_000
WRITERS = 4
JOIN_SECONDS = 600
CONFIG = {"disable_update_check": True}


def write(leader: Server, count: int, rate: int, first: int, done: Any) -> None:
    client, began = Client(leader), time.monotonic()
    for step in range(first, sys.maxsize, WRITERS):
        time.sleep(max(0, began + step / rate - time.monotonic()))
        # Another port in each round, so that every write is a change.
        client.transact(change(step, count, port=100 + step // count % 1000))
        with done.get_lock():
            done.value += 1


@contextlib.contextmanager
def changes(leader: Server, count: int, rate: int) -> Iterator[Any]:
    """Changes instances from other processes. The result's `value` counts the changes."""
    done = multiprocessing.Value("q", 0)
    writers = [multiprocessing.Process(target=write, args=(leader, count, rate, first, done), daemon=True) for first in range(WRITERS)]
    for writer in writers:
        writer.start()
    try:
        yield done
        if not all(writer.is_alive() for writer in writers):
            raise Failure("a change has failed")
    finally:
        for writer in writers:
            writer.kill()
            writer.join()


def directory_bytes(folder: Path) -> int:
    total = 0
    for path in folder.rglob("*"):
        # The server deletes files meanwhile.
        with contextlib.suppress(FileNotFoundError):
            total += path.stat().st_blocks * 512
    return total


def state_bytes(server: Server) -> int:
    """The uncompressed size of the state in an archive."""
    archive = gzip.GzipFile(fileobj=io.BytesIO(Client(server).call("GET", "snapshot")))
    with tarfile.open(fileobj=archive, mode="r|") as files:
        return max(member.size for member in files)


def has_vote(leader: Server, server: Server) -> bool:
    with contextlib.suppress(OSError, http.client.HTTPException, Failure):
        peers = leader.json("GET", "/v1/operator/raft/configuration")["Servers"]
        return any(peer["Voter"] and peer["Address"].startswith(f"{server.address}:") for peer in peers)
    return False


def measure(lab: Lab, binary: Path, count: int, rate: int, seconds: float) -> None:
    leader, *_ = lab.cluster(binary, CONFIG)
    fill(Client(leader), count)
    term, largest = leader.raft_term(), 0

    def watch() -> None:
        nonlocal largest
        largest = max(largest, *(directory_bytes(lab.folder / server.address) for server in lab.servers))
        time.sleep(0.2)

    with changes(leader, count, rate) as done:
        began = time.monotonic()
        while time.monotonic() < began + seconds:
            watch()
        joined = time.monotonic()
        # Autopilot gives a vote only to a server that has kept up with the leader for ten seconds.
        new = lab.agent(binary, "-server", f"-retry-join={leader.address}", config=CONFIG)
        while not has_vote(leader, new):
            if time.monotonic() > joined + JOIN_SECONDS or new.process.poll() is not None:
                raise Failure(f"the new server did not catch up. Its log ends: {new.log.read_text()[-400:]!r}")
            watch()
        took, reached = time.monotonic() - joined, done.value / (time.monotonic() - began)
    elections, state = max(server.raft_term() for server in lab.servers) - term, state_bytes(leader)
    print(f"the new server votes after {took:.1f} s, under {reached:.0f} changes a second, with {elections} elections")
    allowed = 4 * state + 128 * MEGABYTE
    print(f"state {state / MEGABYTE:.0f} MB; largest data directory {largest / MEGABYTE:.0f} MB, of {allowed / MEGABYTE:.0f} allowed")
    if elections > 0 or largest > allowed or reached < 0.9 * rate:
        raise Failure("a goal is missed")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary", type=Path)
    parser.add_argument("instances", type=int, nargs="?", default=172_000)
    parser.add_argument("--rate", type=int, default=1000, metavar="CHANGES", help="changes a second (1000)")
    parser.add_argument("--seconds", type=float, default=60, help="time of changes before the new server starts (60)")
    options = parser.parse_args()
    if options.instances < 1 or options.rate < 1:
        parser.error("it takes at least one instance, and one change a second")
    try:
        with open_lab(choose_network()) as lab:
            measure(lab, options.binary.resolve(), options.instances, options.rate, options.seconds)
    except Failure as failure:
        sys.exit(str(failure))


if __name__ == "__main__":
    main()
