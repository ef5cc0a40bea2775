"""Turns samples into rows of the Markdown table, and judges them."""

from collections.abc import Sequence
from dataclasses import dataclass
from statistics import median
from typing import Literal

from rounds import Series

HEAD = "| what | figure | compared with | ratio (range of the rounds) | goal | verdict |\n|---|---|---|---|---|---|"
# A figure that is to be kept may be this much worse.
TOLERANCE = 0.03


@dataclass(frozen=True)
class Goal:
    """A bound for a ratio. "no less" and "no more" keep a figure: it may be 3 % worse, or within the range of the comparison."""

    kind: Literal["at least", "at most", "no less", "no more"]
    bound: float = 1

    def __str__(self) -> str:
        return self.kind if self.kind.startswith("no") else f"{self.kind} {self.bound:.3g}"

    def is_met(self, ratio: float, figure: float, others: Sequence[float]) -> bool:
        match self.kind:
            case "at least":
                return ratio >= self.bound
            case "at most":
                return ratio <= self.bound
            case "no less":
                return ratio >= 1 - TOLERANCE or figure >= min(others)
            case "no more":
                return ratio <= 1 + TOLERANCE or figure <= max(others)


@dataclass(frozen=True)
class Row:
    what: str
    figure: str
    comparison: str = ""
    ratio: str = ""
    goal: str = ""
    verdict: Literal["", "met", "MISSED", "FAILED"] = ""

    def __str__(self) -> str:
        return "| " + " | ".join((self.what, self.figure, self.comparison, self.ratio, self.goal, self.verdict)) + " |"


def show(value: float, unit: str) -> str:
    digits = 0 if abs(value) >= 100 else 1 if abs(value) >= 10 else 2
    return f"{value:,.{digits}f}{'' if unit.startswith('/') else ' '}{unit}"


def compare(what: str, unit: str, ours: Sequence[float], name: str, others: Sequence[float], goal: Goal | None) -> Row:
    """Judges the median of the ratios within each round, because the machine's speed changes between rounds."""
    ratios = [mine / other for mine, other in zip(ours, others, strict=True)]
    ratio = f"{median(ratios):.2f}" + (f" ({min(ratios):.2f}-{max(ratios):.2f})" if len(ratios) > 1 else "")
    cells = (what, show(median(ours), unit), f"{name}: {show(median(others), unit)}", ratio)
    if goal is None:
        return Row(*cells)
    return Row(*cells, str(goal), "met" if goal.is_met(median(ratios), median(ours), others) else "MISSED")


def compare_rates(what: str, ours: Series, name: str, others: Series, goal: Goal | None) -> Row:
    if ours.is_limited_by_load or others.is_limited_by_load:
        return Row(what, "the load generator is the limit", name, verdict="FAILED")
    return compare(what, "/s", ours.rate, name, others.rate, goal)


def limit(what: str, unit: str, ours: float, previous: float, bound: float) -> Row:
    """Judges a size. Sizes do not depend on the machine's speed, so their goals are absolute."""
    ratio = f"{ours / previous:.2f}" if previous >= bound / 10 else ""
    return Row(what, show(ours, unit), f"previous: {show(previous, unit)}", ratio, f"under {bound:g} {unit}", verdict(ours < bound))


def verdict(is_met: bool) -> Literal["met", "MISSED"]:
    return "met" if is_met else "MISSED"
