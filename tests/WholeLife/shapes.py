"""Draws the hosts of a seed: memory, cores, IP version and release."""

import random
from dataclasses import dataclass

MIB, GIB = 1 << 20, 1 << 30
MEMORY_BYTES = [1 << bits for bits in range(28, 42)]
CORES = [1, 2, 3, 4, 8, 16, 64]
# Release 0.4.0 loses catalog rows with much memory, and crashes if it proxies HTTP to a silent host. These hosts proxy no HTTP.
PREVIOUS_HOSTS = ("s3", "t1", "c4")
PREVIOUS_MEMORY_BYTES = GIB


@dataclass(frozen=True)
class Shape:
    memory_bytes: int
    cores: int
    ip_version: int
    is_dual_stack: bool = False
    is_previous: bool = False

    def environment(self):
        """Makes the runtime act as on such a host. A small host is a container, whose heap may take three quarters."""
        variables = {"DOTNET_GCTotalPhysicalMemory": f"{self.memory_bytes:x}", "DOTNET_PROCESSOR_COUNT": str(self.cores)}
        if self.memory_bytes <= 16 * GIB:
            variables["DOTNET_GCHeapHardLimit"] = f"{self.memory_bytes * 3 // 4:x}"
        return variables

    def __str__(self):
        memory = f"{self.memory_bytes // GIB} GiB" if self.memory_bytes >= GIB else f"{self.memory_bytes // MIB} MiB"
        stack = " on a dual stack" if self.is_dual_stack else ""
        release = ", the last release" if self.is_previous else ""
        return f"{memory}, {self.cores} cores, IPv{self.ip_version}{stack}{release}"


def draw(seed, names, has_previous):
    """Returns the shape of each host. One in five has the smallest shape, and one in five the largest."""
    dice = random.Random(f"{seed} shapes")
    versions = dice.choice([[4], [6], [4, 6]])
    smallest = (MEMORY_BYTES[0], CORES[0])
    largest = (MEMORY_BYTES[-1], CORES[-1])
    shapes = {}
    for name in names:
        drawn = (dice.choice(MEMORY_BYTES), dice.choice(CORES))
        memory_bytes, cores = dice.choice([smallest, largest, drawn, drawn, drawn])
        is_previous = dice.random() < 0.4 and has_previous and name in PREVIOUS_HOSTS
        if is_previous:
            memory_bytes = PREVIOUS_MEMORY_BYTES
        shapes[name] = Shape(memory_bytes, cores, dice.choice(versions), len(versions) > 1, is_previous)
    return shapes
