"""Real memory cgroups for hosts. They are children of the story's own, so every limit of the story still holds."""

import contextlib
import os
import signal
import time
from pathlib import Path

from Lab.report import Broken
from Lab.shell import run

# Takes a cgroup and a command. The number 0 means the process that writes it.
JOINED = ["sh", "-c", 'echo 0 > "$0/cgroup.procs" && exec "$@"']
REMOVAL_SECONDS = 10


def own_memory_cgroup():
    """Only version 1 will do: in version 2, a cgroup with processes cannot limit the memory of its children."""
    for line in Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        if "memory" in controllers.split(","):
            mount, root = run("findmnt", "-n", "-t", "cgroup", "-O", "memory", "-o", "TARGET,FSROOT").split()[:2]
            return Path(mount, os.path.relpath(path, root))
    raise Broken("real cgroups need the memory controller of cgroup v1, and /proc/self/cgroup names none")


class Cgroup(contextlib.AbstractContextManager):
    """Exists within a `with`. Its end kills the processes that are left in it."""

    def __init__(self, name, memory_bytes):
        # The name of the story's folder is unique, so stories can run side by side.
        self.path = own_memory_cgroup() / f"{Path.cwd().name}-{name}"
        self.memory_bytes = memory_bytes
        self.wrapper = [*JOINED, self.path]

    def __enter__(self):
        self.path.mkdir()
        try:
            (self.path / "memory.limit_in_bytes").write_text(str(self.memory_bytes))
            # Swap would hide a lack of memory.
            (self.path / "memory.swappiness").write_text("0")
        except OSError:
            self.path.rmdir()
            raise
        return self

    def __exit__(self, *_):
        deadline = time.monotonic() + REMOVAL_SECONDS
        while (pids := (self.path / "cgroup.procs").read_text().split()) and time.monotonic() < deadline:
            for pid in pids:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(int(pid), signal.SIGKILL)
            time.sleep(0.1)
        self.path.rmdir()

    def kills(self):
        """How many processes the kernel has killed for a lack of memory."""
        figures = dict(line.split() for line in (self.path / "memory.oom_control").read_text().splitlines())
        return int(figures["oom_kill"])
