"""The settings of a run, and its alternating rounds."""

import sys
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import TypeVar

from generators import Sample

Target = TypeVar("Target")


@dataclass(frozen=True)
class Series:
    """The samples of one target, a value for each round."""

    rate: list[float]
    processor_us: list[float]
    p99_ms: list[float]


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
        for name in self._order(list(targets)):
            results[name].append(measure(targets[name]))
        return results

    def load(self, generators: Mapping[str, Callable[[int], Sample]], stretch: int = 1) -> dict[str, Series]:
        """Warms each target up for a second, then loads it once in a round. Each sample also goes to standard error."""
        for generate in generators.values():
            generate(1)
        results = {name: Series([], [], []) for name in generators}
        for name in self._order(list(generators)):
            sample = generators[name](self.seconds * stretch)
            results[name].rate.append(sample.rate)
            results[name].processor_us.append(sample.processor_us)
            results[name].p99_ms.append(sample.p99_ms)
            p99 = f"  p99 {sample.p99_ms:.2f} ms" if sample.p99_ms else ""
            print(f"  {name:10} {sample.rate:9,.0f}/s {sample.processor_us:7.1f} us{p99}", file=sys.stderr)
        return results

    def _order(self, names: list[str]) -> list[str]:
        """Every second round runs backwards, so that a drift of the machine favours no target."""
        return [name for number in range(self.rounds) for name in (reversed(names) if number % 2 else names)]
