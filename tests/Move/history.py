"""The history: one line of JSON for each thing that a program did, on a clock that all hosts share."""

import json
import threading
import time
from contextlib import contextmanager


def now():
    """The clock of /proc/uptime, so that a shell script can read it, too."""
    return time.clock_gettime(time.CLOCK_BOOTTIME)


class Failure(Exception):
    """A request without a proper answer. The cause is `connection`, `timeout`, `servers` or `answer`."""

    def __init__(self, cause, text):
        super().__init__(" ".join(text.split())[:300])
        self.cause = cause


class Recorder:
    """Writes the events of one host."""

    def __init__(self, directory, host):
        self.host = host
        self.file = (directory / f"{host.name}.history").open("a", buffering=1)
        self.lock = threading.Lock()

    def note(self, program, op, start, end, **facts):
        where = {"host": self.host.name, "datacenter": self.host.asks}
        line = json.dumps({**where, "program": program, "op": op, "start": start, "end": end, **facts})
        with self.lock:
            self.file.write(line + "\n")

    @contextmanager
    def attempt(self, program, op, **facts):
        """Records the block as one event, with the facts that it adds. A failure ends the block, and becomes a fact."""
        start = now()
        try:
            yield facts
        except Failure as failure:
            facts.update(cause=failure.cause, error=str(failure))
        self.note(program, op, start, now(), **facts)


def read(directory):
    """All events in the order of their start. A line that is still being written is left out."""
    lines = (line for path in directory.glob("*.history") for line in path.read_text().split("\n")[:-1])
    return sorted(map(json.loads, lines), key=lambda event: event["start"])
