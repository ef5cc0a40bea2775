"""Counts the instructions that processes execute in user space, with valgrind's callgrind."""

import re
import time
from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from lab import Failure, Lab, Server, run

# valgrind runs one thread at a time, so none may spin. The youngest generation has 256 MB, so that no collection runs.
RUNTIME = "DOTNET_PROCESSOR_COUNT=1 DOTNET_GCHeapHardLimit=80000000 DOTNET_GCgen0size=10000000"


@dataclass(frozen=True)
class Profile:
    text: str
    seconds: float


def counted(lab: Lab, binary: Path) -> Path:
    """Returns a script that runs the binary under callgrind. Profiles get their names from BINARY.dbg, if that exists."""
    copy, symbols = lab.folder / binary.name, Path(f"{binary}.dbg")
    # valgrind reads the symbols of the native compiler, but fails on its debug information.
    run(["objcopy", "--remove-section=.gnu_debuglink", binary, copy])
    if symbols.exists():
        run(["objcopy", "--strip-debug", symbols, f"{copy}.dbg"])
        run(["objcopy", f"--add-gnu-debuglink={copy}.dbg", copy])
    options = f"--instr-atstart=no '--callgrind-out-file={lab.folder}/profile.%p' '--vgdb-prefix={lab.folder}/vgdb'"
    options += " --dump-instr=yes --compress-pos=no"
    script = lab.write(f"#!/bin/sh\n{RUNTIME} exec valgrind -q --tool=callgrind {options} '{copy}' \"$@\"\n")
    script.chmod(0o700)
    return script


def profiles_of(lab: Lab, servers: Sequence[Server], work: Callable[[], object]) -> list[Profile]:
    """Returns what processes of `counted` execute during some work."""

    def tell(*command: str) -> None:
        for server in servers:
            run(["vgdb", f"--vgdb-prefix={lab.folder}/vgdb", f"--pid={server.process.pid}", "-c", *command])

    tell("instrumentation", "on", "-c", "zero")
    begun = time.monotonic()
    work()
    seconds = time.monotonic() - begun
    tell("dump")
    return [Profile(take_profile(lab, server), seconds) for server in servers]


def take_profile(lab: Lab, server: Server) -> str:
    for file in lab.folder.glob(f"profile.{server.process.pid}.*"):
        profile = file.read_text()
        file.unlink()
        if "\ntotals:" in profile:
            return profile
    raise Failure(f"callgrind wrote no whole profile of {server.address}")


def instructions_of_one(profiles: Sequence[Profile], idle: Profile, requests: int) -> int:
    """Each machine instruction counts as often as in the profile where it ran least, and only if every third request runs it.

    What the process executes at rest is subtracted. That leaves out timers, whose share depends on the speed of the machine.
    """
    at_rest = executions(idle.text)

    def of_requests(profile: Profile) -> Counter[str]:
        return executions(profile.text) - Counter({at: round(count * profile.seconds / idle.seconds) for at, count in at_rest.items()})

    least = of_requests(profiles[0])
    for profile in profiles[1:]:
        least &= of_requests(profile)
    return sum(count for count in least.values() if count * 3 >= requests) // requests


def executions(profile: str) -> Counter[str]:
    """By address. The line after a call repeats the cost of the callee."""
    counts: Counter[str] = Counter()
    for call, address, count in re.findall(r"^(calls=.*\n)?(0x\w+) \d+ (\d+)", profile, re.MULTILINE):
        counts[address] += 0 if call else int(count)
    return counts
