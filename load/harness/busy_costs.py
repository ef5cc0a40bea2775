"""What one answer costs a server under changes. Changes and reads take turns, so their mix does not depend on a program's speed."""

import itertools
import time
from collections.abc import Callable
from dataclasses import dataclass

from busy_catalog import Catalog
from busy_reader import Reader
from lab import Server

DNS_LARGEST, DNS_SMALLEST, DNS_MANY = "DNS for the largest service", "DNS for 5 instances", "DNS over many services"
QUESTIONS = 200


@dataclass(frozen=True)
class Case:
    """A turn is one change and its answers. `prepare` must run before the first turn, and after any other change."""

    turn: Callable[[], object]
    answers: int
    prepare: Callable[[], object] = lambda: None


def cases(server: Server, catalog: Catalog, many: int) -> dict[str, Case]:
    """`many` is the number of services that DNS_MANY asks for."""
    reader, largest, smallest = Reader(server, catalog), catalog.largest, catalog.smallest
    middle = min(catalog.services, key=lambda service: abs(len(catalog.slots[service]) - 50))
    hosts, others = itertools.cycle(catalog.slots[largest][:50]), itertools.cycle(catalog.services[:-1][:many])

    def asking(changed: str, answers: int, ask: Callable[[], object]) -> Case:
        def turn() -> None:
            catalog.flip_in(changed)
            for _ in range(answers):
                ask()

        return Case(turn, answers)

    def watching(watcher: Reader) -> Case:
        return Case(lambda: watcher.watch_a_flip(largest), 1, lambda: watcher.health(largest))

    return {
        DNS_SMALLEST: asking(smallest, QUESTIONS, lambda: reader.dns(smallest)),
        "DNS for 50 instances": asking(middle, QUESTIONS, lambda: reader.dns(middle)),
        DNS_LARGEST: asking(largest, QUESTIONS, lambda: reader.dns(largest)),
        "a watcher of the largest": watching(reader),
        "a watcher of the largest, gzip": watching(Reader(server, catalog, is_gzip=True)),
        "one host of the largest, by filter": asking(largest, 2, lambda: reader.host(next(hosts))),
        "checks of one service, by filter": asking(largest, 1, lambda: reader.checks(smallest)),
        DNS_MANY: asking(smallest, QUESTIONS, lambda: reader.dns(next(others))),
    }


def microseconds_of(work: Callable[[], object], server: Server, seconds: float) -> float:
    """Repeats the work, and returns the server's processor time for one repetition."""
    before, end, count = server.processor_seconds(), time.monotonic() + seconds, 0
    while count == 0 or time.monotonic() < end:
        work()
        count += 1
    return (server.processor_seconds() - before) / count * 1e6


def cost(case: Case, server: Server, catalog: Catalog, seconds: float) -> float:
    """Microseconds for one answer. The first fifth of the time measures changes alone, which are subtracted."""
    change = microseconds_of(lambda: catalog.flip_in(catalog.largest), server, seconds * 0.2)
    case.prepare()
    case.turn()
    return (microseconds_of(case.turn, server, seconds * 0.8) - change) / case.answers
