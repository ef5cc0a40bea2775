"""The settings of a run, and its alternating rounds."""

import os
import sys
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path
from statistics import median
from typing import TypeVar

from generators import Sample

Target = TypeVar("Target")
CORES = sorted(os.sched_getaffinity(0))


@dataclass(frozen=True)
class Series:
    """The samples of one target, a value for each round."""

    rate: list[float]
    processor_us: list[float]
    p99_ms: list[float]
    # The share of the time in which the servers' core waited while the generator's was busy. Only if they are apart.
    starved: list[float]

    @property
    def is_limited_by_load(self) -> bool:
        return median(self.starved) > 0.1


def idle_ticks() -> list[tuple[int, int]]:
    """For each core: those in which it was idle, and all."""
    rows = [[int(word) for word in line.split()[1:9]] for line in Path("/proc/stat").read_text().splitlines()[1:] if line.startswith("cpu")]
    return [(row[3] + row[4], sum(row)) for row in rows]


def starved_since(before: list[tuple[int, int]]) -> float:
    idle = [(now[0] - then[0]) / max(1, now[1] - then[1]) for then, now in zip(before, idle_ticks(), strict=True)]
    return idle[CORES[0]] if os.sched_getaffinity(0) == {CORES[-1]} and idle[CORES[-1]] < 0.1 else 0


def alternating(names: list[str], rounds: int) -> list[str]:
    """Every second round runs backwards, so that a drift of the machine favours no target."""
    return [name for number in range(rounds) for name in (reversed(names) if number % 2 else names)]


@dataclass(frozen=True)
class Plan:
    ours: Path
    previous: Path
    rounds: int
    seconds: int

    @property
    def binaries(self) -> dict[str, Path]:
        return {"ours": self.ours, "previous": self.previous}

    def alternate(self, targets: Mapping[str, Target], measure: Callable[[Target], float]) -> dict[str, list[float]]:
        """Measures each target once in a round."""
        results: dict[str, list[float]] = {name: [] for name in targets}
        for name in alternating(list(targets), self.rounds):
            results[name].append(measure(targets[name]))
        return results

    def load(self, generators: Mapping[str, Callable[[int], Sample]], stretch: int = 1) -> dict[str, Series]:
        """Warms each target up for a second, then loads it once in a round. Each sample also goes to standard error."""
        for generate in generators.values():
            generate(1)
        results = {name: Series([], [], [], []) for name in generators}
        for name in alternating(list(generators), self.rounds):
            before = idle_ticks()
            sample = generators[name](self.seconds * stretch)
            results[name].starved.append(starved_since(before))
            results[name].rate.append(sample.rate)
            results[name].processor_us.append(sample.processor_us)
            results[name].p99_ms.append(sample.p99_ms)
            p99 = f"  p99 {sample.p99_ms:.2f} ms" if sample.p99_ms else ""
            print(f"  {name:10} {sample.rate:9,.0f}/s {sample.processor_us:7.1f} us{p99}", file=sys.stderr)
        return results
