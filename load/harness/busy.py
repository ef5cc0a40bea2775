"""Measures reads of a catalog that keeps changing, with ACLs, beside other programs in alternating rounds.

`rates` gives the answers a second of one core, and needs wrk and a C compiler. `costs` gives the processor time for one answer.
The exit code is 2 after a wrong answer, or if something could not be measured.
"""

import argparse
import functools
import http.client
import os
import shlex
import sys
import time
import uuid
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from decimal import Decimal
from pathlib import Path
from statistics import median

import busy_costs
import busy_rates
import data
import pages
import rivals
from busy_catalog import MIN_INSTANCES, SMALLEST, Catalog, skewed
from lab import Failure, Lab, Server, acl_config, choose_network, find_tool, open_lab
from rounds import alternating

OURS, INSTANCES, ROUNDS = "measured", 50_000, 5
SECONDS, UNITS = {"rates": 5, "costs": 2}, {"rates": "/s", "costs": "\N{MICRO SIGN}s"}
# The heap of a server with the Helm chart's default memory: 768 MiB.
CHART_HEAP = {"DOTNET_GCHeapHardLimit": "30000000"}
# Runs a round of so many seconds, and returns its figure.
Round = Callable[[int], float]


@dataclass(frozen=True)
class Program:
    name: str
    binary: Path
    instances: int

    @property
    def is_consul(self) -> bool:
        return self.name.lower().startswith("consul")


def filled(lab: Lab, program: Program, sizes: Sequence[int], environment: Mapping[str, str] | None = None) -> tuple[Server, Catalog]:
    began, binary = time.monotonic(), program.binary
    server = rivals.consul(lab, binary) if program.is_consul else lab.server(binary, acl_config(str(uuid.uuid4())), environment)
    catalog = Catalog(server, sizes)
    catalog.fill()
    print(f"{program.name}: {sum(sizes):,} instances in {len(sizes):,} services, {time.monotonic() - began:.0f} s", file=sys.stderr)
    return server, catalog


def rates(lab: Lab, program: Program) -> dict[str, Round]:
    server, catalog = filled(lab, program, skewed(program.instances))
    client = rivals.consul(lab, program.binary, server) if program.is_consul else lab.client(server, acl_config(server.token))
    data.restrict(server, client)
    loads = busy_rates.loads(lab, server, client, catalog)
    return {what: functools.partial(busy_rates.rate, load, catalog) for what, load in loads.items()}


def costs(lab: Lab, program: Program) -> dict[str, Round]:
    # DNS over many services has a server of its own, with 600 services of 60 instances. A larger catalog would not fit its heap.
    many = 600 * min(program.instances, INSTANCES) // INSTANCES

    def rounds_at(server: Server, catalog: Catalog) -> dict[str, Round]:
        data.restrict(server)
        cases = busy_costs.cases(server, catalog, many)
        return {what: functools.partial(busy_costs.cost, case, server, catalog) for what, case in cases.items()}

    rounds = rounds_at(*filled(lab, program, skewed(program.instances)))
    rounds[busy_costs.DNS_MANY] = rounds_at(*filled(lab, program, [60] * many + [SMALLEST], CHART_HEAP))[busy_costs.DNS_MANY]
    return rounds


def compared(targets: Mapping[str, Round], rounds: int, seconds: int) -> dict[str, list[float]]:
    """The first round of each target is short, and only warms it up."""
    samples: dict[str, list[float]] = {name: [] for name in targets}
    for name in [*targets, *alternating(list(targets), rounds)]:
        print(f"  {name}{'' if samples[name] else ', warm-up'}:", end="", file=sys.stderr)
        samples[name].append(targets[name](seconds if samples[name] else max(1, seconds // 2)))
        print(f" {samples[name][-1]:,.1f}", file=sys.stderr)
    return {name: values[1:] for name, values in samples.items()}


def figure(what: str, unit: str, samples: Mapping[str, list[float]]) -> pages.Figure:
    def rounded(value: float) -> Decimal:
        return Decimal(f"{Decimal(f'{value:.3g}'):f}")

    medians = {name: rounded(median(values)) for name, values in samples.items()}
    ranges = {name: [rounded(min(values)), rounded(max(values))] for name, values in samples.items()}
    return {"what": what, "value": medians.pop(OURS), "unit": unit, "against": medians, "ranges": ranges}


def executable(text: str) -> Path:
    if not (os.path.isfile(text) and os.access(text, os.X_OK)):
        raise argparse.ArgumentTypeError(f"{text!r} is not an executable file")
    return Path(text).resolve()


def named(text: str) -> tuple[str, Path]:
    name, _, path = text.partition("=")
    if name in ("", OURS) or not path:
        raise argparse.ArgumentTypeError(f"expected NAME=BINARY, not {text!r}")
    return name, executable(path)


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="load/busy.sh", description=__doc__)
    parser.add_argument("kind", choices=SECONDS)
    parser.add_argument("binary", type=executable)
    parser.add_argument("others", type=named, nargs="*", metavar="NAME=BINARY", help="a name that begins with Consul gets its settings")
    parser.add_argument("--instances", type=int, default=INSTANCES)
    parser.add_argument("--beside", type=int, action="append", default=[], metavar="INSTANCES", help="also the binary with this size")
    parser.add_argument("--rounds", type=int, default=ROUNDS)
    parser.add_argument("--seconds", type=int, help="of a round; 5 for rates and 2 for costs")
    parser.add_argument("--only", default="", metavar="TEXT", help="the rows whose title contains this")
    parser.add_argument("--record", metavar="HARDWARE", help="write the figures into load/figures.json and the pages")
    given = parser.parse_args()
    given.seconds = SECONDS[given.kind] if given.seconds is None else given.seconds
    if min([given.instances, *given.beside]) < MIN_INSTANCES or min(given.rounds, given.seconds) < 1:
        parser.error(f"a run needs at least {MIN_INSTANCES} instances, and one round of one second")
    is_whole = (given.instances, given.rounds, given.seconds, given.only) == (INSTANCES, ROUNDS, SECONDS[given.kind], "")
    if given.record and not (is_whole and given.others):
        parser.error("--record needs a program to compare with, and the default size, rounds and rows, which the pages describe")
    if given.kind == "rates" and not (find_tool("wrk") and find_tool("cc")):
        parser.error("rates needs wrk and a C compiler")
    return given


def command_of(given: argparse.Namespace) -> str:
    """The command line without the paths of this machine."""
    words = ["load/busy.sh", given.kind, "out/praetor", *(f"{name}=BINARY" for name, _ in given.others)]
    return shlex.join([*words, *(f"--beside={size}" for size in given.beside)])


def main() -> int:
    given, figures, is_failed = parse(), [], False
    programs = [Program(name, binary, given.instances) for name, binary in [(OURS, given.binary), *given.others]]
    programs += [Program(f"with {size:,}", given.binary, size) for size in given.beside]
    try:
        with open_lab(choose_network()) as lab, lab.apart():
            rounds = {program.name: (rates if given.kind == "rates" else costs)(lab, program) for program in programs}
            for what in (what for what in rounds[OURS] if given.only in what):
                print(what, file=sys.stderr)
                samples = compared({name: own[what] for name, own in rounds.items()}, given.rounds, given.seconds)
                figures.append(figure(what, UNITS[given.kind], samples))
            if not figures:
                raise Failure(f"no title contains {given.only!r}")
    except (Failure, OSError, ValueError, http.client.HTTPException) as error:
        print(f"\n{error}", file=sys.stderr)
        is_failed = True
    print(pages.markdown(["what", OURS, "compared with", "ratio"], (pages.cells(each, True) for each in figures)))
    if given.record and not is_failed:
        pages.record(f"busy {given.kind}", {"command": command_of(given), "hardware": given.record, "figures": figures})
    return 2 if is_failed else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)
