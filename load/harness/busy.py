"""Measures reads of a catalog that keeps changing, with ACLs, beside other programs in alternating rounds.

`rates` gives the answers a second of one core, and needs wrk and a C compiler. `costs` gives the processor time for one answer.
The exit code is 2 after a wrong answer, or if something could not be measured.
"""

import argparse
import functools
import sys
import time
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from statistics import median

import busy_costs
import busy_rates
import data
import pages
import rivals
from busy_catalog import MIN_INSTANCES, SMALLEST, Catalog, skewed
from comparing import MICROSECONDS, OURS, Program, Round, add_programs, command_of, compared, figure, programs_of, publish
from lab import Lab, Server, find_tool

INSTANCES = 50_000
ROUNDS = {"rates": 3, "costs": 5}
SECONDS = {"rates": 3, "costs": 2}
# The heap of a server with the Helm chart's default memory: 768 MiB.
CHART_HEAP = {"DOTNET_GCHeapHardLimit": "30000000"}
CACHED = ", with caches"


def filled(lab: Lab, program: Program, sizes: Sequence[int], environment: Mapping[str, str] | None = None) -> tuple[Server, Catalog]:
    began = time.monotonic()
    server = lab.server(program.binary, program.config, environment)
    catalog = Catalog(server, sizes)
    catalog.fill()
    print(f"{program.name}: {sum(sizes):,} instances in {len(sizes):,} services, {time.monotonic() - began:.0f} s", file=sys.stderr)
    return server, catalog


def loads(lab: Lab, program: Program, instances: int) -> dict[str, busy_rates.Load]:
    server, catalog = filled(lab, program, skewed(instances))
    client = lab.client(server, program.config)
    data.restrict(server, client)
    return busy_rates.loads(lab, server, client, catalog, program.name.endswith(CACHED))


def rates(lab: Lab, sized: Sequence[tuple[Program, int]], given: argparse.Namespace) -> Iterator[pages.Figure]:
    """Each Consul also runs with its caches. They do not always help under changes, so the better of the two counts in each row."""
    consuls = [(program, size) for program, size in sized if program.is_consul]
    cached = [(replace(each, name=each.name + CACHED, extra=rivals.DNS_CACHE), size) for each, size in consuls]
    every = {program.name: loads(lab, program, size) for program, size in [*sized, *cached]}
    titles = [what for what in every[OURS] if given.only in what]
    for what in titles:
        for own in every.values():
            busy_rates.fill_cache(own[what])
        rounds = {name: functools.partial(busy_rates.rate, own[what]) for name, own in every.items()}
        samples = compared(what, rounds, given.rounds, given.seconds, max(1, given.seconds // 2))
        for program, _ in consuls:
            samples[program.name] = max(samples[program.name], samples.pop(program.name + CACHED), key=median)
        yield figure(what, "/s", samples)
        if what != titles[-1]:
            for own in every.values():
                busy_rates.empty_cache(own[what])


def cost_rounds(lab: Lab, program: Program, instances: int) -> dict[str, Round]:
    # DNS over many services has a server of its own, with 600 services of 60 instances. A larger catalog would not fit its heap.
    many = 600 * min(instances, INSTANCES) // INSTANCES

    def rounds_at(server: Server, catalog: Catalog) -> dict[str, Round]:
        data.restrict(server)
        cases = busy_costs.cases(server, catalog, many)
        return {what: functools.partial(busy_costs.cost, case, server, catalog) for what, case in cases.items()}

    rounds = rounds_at(*filled(lab, program, skewed(instances)))
    rounds[busy_costs.DNS_MANY] = rounds_at(*filled(lab, program, [60] * many + [SMALLEST], CHART_HEAP))[busy_costs.DNS_MANY]
    return rounds


def costs(lab: Lab, sized: Sequence[tuple[Program, int]], given: argparse.Namespace) -> Iterator[pages.Figure]:
    every = {program.name: cost_rounds(lab, program, size) for program, size in sized}
    for what in (what for what in every[OURS] if given.only in what):
        rounds = {name: own[what] for name, own in every.items()}
        yield figure(what, MICROSECONDS, compared(what, rounds, given.rounds, given.seconds, max(1, given.seconds // 2)))


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="load/busy.sh", description=__doc__)
    parser.add_argument("kind", choices=SECONDS)
    add_programs(parser)
    parser.add_argument("--instances", type=int, default=INSTANCES)
    parser.add_argument("--beside", type=int, action="append", default=[], metavar="INSTANCES", help="also the binary with this size")
    parser.add_argument("--rounds", type=int, help="3 for rates and 5 for costs")
    parser.add_argument("--seconds", type=int, help="of a round; 3 for rates and 2 for costs")
    parser.add_argument("--only", default="", metavar="TEXT", help="the rows whose title contains this")
    given = parser.parse_args()
    given.rounds = ROUNDS[given.kind] if given.rounds is None else given.rounds
    given.seconds = SECONDS[given.kind] if given.seconds is None else given.seconds
    if min([given.instances, *given.beside]) < MIN_INSTANCES or min(given.rounds, given.seconds) < 1:
        parser.error(f"a run needs at least {MIN_INSTANCES} instances, and one round of one second")
    is_whole = (given.instances, given.rounds, given.seconds, given.only) == (INSTANCES, ROUNDS[given.kind], SECONDS[given.kind], "")
    if given.record and not (is_whole and (given.others or given.kind == "costs")):
        parser.error("--record needs the default size, rounds and rows, which the pages describe, and for rates a program to compare with")
    if given.kind == "rates" and not (find_tool("wrk") and find_tool("cc")):
        parser.error("rates needs wrk and a C compiler")
    return given


def measure(lab: Lab, given: argparse.Namespace) -> Iterator[pages.Figure]:
    sized = [(program, given.instances) for program in programs_of(given)]
    sized += [(Program(f"with {size:,}", given.binary), size) for size in given.beside]
    with lab.apart():
        yield from (rates if given.kind == "rates" else costs)(lab, sized, given)


if __name__ == "__main__":
    arguments = parse()
    command = command_of(["load/busy.sh", arguments.kind], arguments, [f"--beside={size}" for size in arguments.beside])
    sys.exit(publish(f"busy {arguments.kind}", command, arguments, measure))
