"""Tells whether other work has overloaded the machine. The lab's own load never counts, so a product that spins is still blamed."""

import contextlib
import itertools
import os
import time
from collections import namedtuple
from pathlib import Path

# A second is overloaded if the cores were hardly idle, and others took a good part of them.
MAX_IDLE_SHARE = 0.1
MIN_FOREIGN_SHARE = 0.25
# A span is overloaded if more than this share of its time was.
MAX_OVERLOADED_SHARE = 0.25
# A shorter span is extended into the past, so that no single reading decides.
MIN_SPAN_SECONDS = 5

# The counters are ticks of the cores that the lab may use. `total` includes the time that a hypervisor has stolen.
Reading = namedtuple("Reading", "at total idle own")
readings = []


def keep_reading():
    while True:
        readings.append(read())
        time.sleep(1)


def known_readings():
    return [*readings, read()]


def read():
    cores = {f"cpu{number}" for number in os.sched_getaffinity(0)}
    total = 0
    idle = 0
    for name, *fields in map(str.split, Path("/proc/stat").read_text().splitlines()):
        if name in cores:
            user, nice, system, asleep, waiting, interrupts, soft_interrupts, stolen = map(int, fields[:8])
            idle += asleep + waiting
            total += user + nice + system + asleep + waiting + interrupts + soft_interrupts + stolen
    return Reading(time.monotonic(), total, idle, own_ticks())


def own_ticks():
    """The processor time of the lab's pid namespace. A process that has ended counts at its parent."""
    ticks = 0
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            fields = Path("/proc", pid, "stat").read_bytes().rpartition(b")")[2].split()
            ticks += sum(map(int, fields[11:15]))
    return ticks


def is_overloaded_between(before, after):
    total = after.total - before.total
    idle = after.idle - before.idle
    foreign = total - idle - (after.own - before.own)
    return idle < MAX_IDLE_SHARE * total and foreign > MIN_FOREIGN_SHARE * total


def overload_since(begun):
    """Describes the overload between a time of `time.monotonic` and now. Returns None if the machine was calm."""
    known = known_readings()
    now = known[-1].at
    begun = min(begun, now - MIN_SPAN_SECONDS)
    seconds = sum(after.at - max(before.at, begun) for before, after in itertools.pairwise(known)
                  if after.at > begun and is_overloaded_between(before, after))
    if seconds > MAX_OVERLOADED_SHARE * (now - begun):
        return f"other work overloaded the machine for {seconds:.0f} of {now - begun:.0f} s"
    return None
