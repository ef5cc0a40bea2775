"""What processes use during some work: processor time, or the bytes that Praetor allocates."""

import re
from collections.abc import Callable, Sequence

from lab import Failure, Server

# Is called before the work, and returns the function that tells afterwards what the processes have used.
Meter = Callable[[Sequence[Server]], Callable[[], float]]


def young_generation(megabytes: int) -> dict[str, str]:
    """The environment that lets so much be allocated between two garbage collections."""
    return {"DOTNET_GCgen0size": f"{megabytes << 20:x}"}


# Holds the collector off. Arrays of up to 2 MB count as young, because large ones would start collections of their own.
NO_COLLECTIONS = young_generation(1024) | {"DOTNET_GCLOHThreshold": "200000"}


class Collected(Failure):
    """A garbage collection has spoilt a count of bytes."""


def microseconds(processes: Sequence[Server]) -> Callable[[], float]:
    def total() -> float:
        return sum(each.processor_seconds_with_scripts() for each in processes) * 1e6

    before = total()
    return lambda: total() - before


def heaps(agents: Sequence[Server]) -> tuple[float, float]:
    """The bytes of their managed heaps, and the number of their collections."""
    scrapes = [agent.ask("GET", "/v1/agent/metrics?format=prometheus").body.decode() for agent in agents]

    def total(gauge: str) -> float:
        values = [value for scrape in scrapes for value in re.findall(rf"^\w+_runtime_{gauge} (\S+)", scrape, re.MULTILINE)]
        if len(values) != len(agents):
            raise Failure(f"not every agent has one gauge runtime.{gauge}")
        return sum(map(float, values))

    return total("alloc_bytes"), total("total_gc_runs")


def allocated_bytes(agents: Sequence[Server]) -> Callable[[], float]:
    """The growth of the heaps of agents with NO_COLLECTIONS, less what a reading itself allocates."""
    heaps(agents)
    first, collections = heaps(agents)
    before, _ = heaps(agents)

    def since() -> float:
        after, collections_after = heaps(agents)
        if collections_after != collections:
            raise Collected("an agent keeps collecting garbage")
        return max(0, after - before - (before - first))

    return since
