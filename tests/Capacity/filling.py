"""Writes objects until a refusal for memory persists."""

import contextlib
import itertools
import threading
import time
from collections import namedtuple

from Lab.calls import FAILURES, Refused
from Lab.connections import Connection
from Lab.report import spawn

WORKERS = 3
REPEAT_AFTER_SECONDS = 2
# An election fails the writes that are under way, so only a longer failure ends the filling.
FAILING_SECONDS = 30

Refusal = namedtuple("Refusal", "count text")


def is_for_memory(failure):
    return isinstance(failure, Refused) and "low on memory" in str(failure)


class Filling:
    """Writes through one agent, and stops early if one of the vital agents dies."""

    def __init__(self, agent, kind, vital):
        self.agent = agent
        self.kind = kind
        self.vital = vital
        self.numbers = itertools.count()
        self.batches = []
        self.refusals = []
        self.taken_back = []
        self.lasting_refusal = None
        self.failure = None
        self.pause_seconds = 0
        self.seconds = 0
        self.ended = threading.Event()

    @property
    def count(self):
        return len(self.batches) * self.kind.batch_size

    def __str__(self):
        end = self.lasting_refusal or self.failure or "an agent has died"
        first = f", the first at {self.refusals[0].count:,}" if self.taken_back else ""
        return f"{self.count:,} in {self.seconds:.0f} s, {len(self.taken_back)} refusals taken back{first}; {end}"

    def run(self):
        with contextlib.closing(Connection(self.agent)) as connection:
            self.kind.prepare(connection)
        begun = time.monotonic()
        for thread in [spawn(self.work) for _ in range(WORKERS)]:
            thread.join()
        self.seconds = time.monotonic() - begun
        return self

    def goes_on(self):
        return not self.ended.is_set() and all(agent.is_running() for agent in self.vital)

    def work(self):
        with contextlib.closing(Connection(self.agent)) as connection:
            while self.goes_on():
                self.write(connection, next(self.numbers))
                time.sleep(self.pause_seconds)

    def write(self, connection, batch):
        deadline = time.monotonic() + FAILING_SECONDS
        was_refused = False
        while self.goes_on():
            try:
                connection.call("PUT", "txn", self.kind.operations(batch))
            except FAILURES as failure:
                if is_for_memory(failure) and was_refused:
                    self.lasting_refusal = str(failure)
                    self.ended.set()
                elif is_for_memory(failure):
                    was_refused = True
                    self.refusals.append(Refusal(self.count, str(failure)))
                elif time.monotonic() > deadline:
                    self.failure = repr(failure)
                    self.ended.set()
                self.ended.wait(REPEAT_AFTER_SECONDS)
            else:
                self.batches.append(batch)
                if was_refused:
                    self.taken_back.append(batch)
                return

    def write_once(self, connection):
        """Writes a new batch, without a second attempt."""
        connection.call("PUT", "txn", self.kind.operations(next(self.numbers)))
