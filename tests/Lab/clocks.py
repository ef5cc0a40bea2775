"""The clocks of a host, and their fault."""

import contextlib
import mmap
import threading

from Lab.shell import library

# The places of the two shifts in the file that shifts.c reads.
WALL = 0
MONOTONIC = 1
FILE_BYTES = 16


@contextlib.contextmanager
def wrong_clock(host, wall_seconds=0, monotonic_seconds=0):
    """Shifts the clocks by whole seconds. The end corrects only the wall clock, because a monotonic one never goes back."""
    if not wall_seconds and not monotonic_seconds:
        raise ValueError("a clock without a shift is no fault")
    host.clock.step(wall_seconds, monotonic_seconds)
    try:
        yield
    finally:
        host.clock.step(-wall_seconds)


class Clock:
    def __init__(self, path):
        path.write_bytes(bytes(FILE_BYTES))
        with path.open("r+b") as file:
            self.shifts = memoryview(mmap.mmap(file.fileno(), FILE_BYTES)).cast("q")
        self.lock = threading.Lock()
        self.wrapper = ["env", f"LD_PRELOAD={library('shifts')}", f"LAB_CLOCK={path.absolute()}"]

    def step(self, wall_seconds, monotonic_seconds=0):
        """Shifts the clocks for good."""
        if not isinstance(wall_seconds, int) or not isinstance(monotonic_seconds, int):
            raise ValueError("clocks shift by whole seconds")
        if monotonic_seconds < 0:
            raise ValueError("a monotonic clock cannot go back")
        with self.lock:
            self.shifts[WALL] += wall_seconds
            self.shifts[MONOTONIC] += monotonic_seconds
