"""Draws the hosts of a seed: memory, cores, IP version and release."""

import heapq
import random
from collections import namedtuple
from dataclasses import dataclass

from Lab.network import IP_VERSIONS

MIB = 1 << 20
GIB = 1 << 30
MEMORY_BYTES = [1 << bits for bits in range(28, 42)]
CORES = [1, 2, 3, 4, 8, 16, 64]


@dataclass(frozen=True)
class Shape:
    memory_bytes: int
    cores: int
    ip_version: int
    is_dual_stack: bool = False

    def __post_init__(self):
        if self.memory_bytes < 1 or self.cores < 1 or self.ip_version not in IP_VERSIONS:
            raise ValueError(f"no host can have {self!r}")

    def environment(self):
        """Makes the runtime act as on such a host. A small host is a container, whose heap may take three quarters."""
        variables = {"DOTNET_GCTotalPhysicalMemory": f"{self.memory_bytes:x}", "DOTNET_PROCESSOR_COUNT": str(self.cores)}
        if self.memory_bytes <= 16 * GIB:
            variables["DOTNET_GCHeapHardLimit"] = f"{self.memory_bytes * 3 // 4:x}"
        return variables

    def __str__(self):
        memory = f"{self.memory_bytes // GIB} GiB" if self.memory_bytes >= GIB else f"{self.memory_bytes // MIB} MiB"
        stack = " on a dual stack" if self.is_dual_stack else ""
        return f"{memory}, {self.cores} cores, IPv{self.ip_version}{stack}"


@dataclass(frozen=True)
class Release:
    binary: str
    is_previous: bool = False


Drawn = namedtuple("Drawn", "shape release")


def draw(seed, names, binary, previous=None):
    """Returns the shape and the release of each host. One in five has the smallest shape, and one in five the largest."""
    dice = random.Random(f"{seed} shapes")
    versions = dice.choice([[4], [6], [4, 6]])
    smallest = (MEMORY_BYTES[0], CORES[0])
    largest = (MEMORY_BYTES[-1], CORES[-1])
    shapes = {}
    lots = {}
    for name in names:
        drawn = (dice.choice(MEMORY_BYTES), dice.choice(CORES))
        memory_bytes, cores = dice.choice([smallest, largest, drawn, drawn, drawn])
        lots[name] = dice.random()
        shapes[name] = Shape(memory_bytes, cores, dice.choice(versions), len(versions) > 1)
    releases = dict.fromkeys(names, Release(binary))
    if previous:
        # Only a third run the last release, so that each seed mostly tests the new one.
        for name in heapq.nlargest(len(names) // 3, names, key=lots.get):
            releases[name] = Release(previous, is_previous=True)
    return {name: Drawn(shapes[name], releases[name]) for name in names}
