"""Measures the processor time of everyday deeds at a client agent, beside other programs in alternating rounds.

It also counts the bytes that the first binary allocates for each, and lets HAProxy run the same checks.
Needs wrk, nginx, haproxy and openssl. The exit code is 2 after a wrong answer, or if something could not be measured.
"""

import argparse
import re
import sys
from collections.abc import Callable, Iterator, Mapping
from decimal import Decimal
from functools import partial

import pages
from comparing import MICROSECONDS, add_programs, command_of, compared, figure, programs_of, publish, require_defaults, rounded
from everyday_checks import Check, Target
from everyday_deeds import Deed, bytes_of, deeds
from everyday_pair import TURNS, Pair, use_openssl_defaults
from everyday_requests import KvGet
from lab import Failure, Lab, find_tool
from meters import NO_COLLECTIONS

WARM_UP_SECONDS = 0.2


def kilobytes(lab: Lab, given: argparse.Namespace, chosen: Mapping[str, Deed]) -> dict[str, Decimal]:
    """Has agents of its own, which end before any time is measured."""
    pair = Pair(lab, programs_of(given)[0], given.nodes, NO_COLLECTIONS)
    counts = {}
    for what, deed in chosen.items():
        if not isinstance(deed, KvGet):
            print(f"{what}:", end="", file=sys.stderr, flush=True)
            counts[what] = rounded(round(bytes_of(deed, pair) / 1024, 1))
            print(f" {counts[what]} KB", file=sys.stderr)
    pair.client.kill()
    pair.server.kill()
    return counts


def times(what: str, deed: Deed, pairs: Mapping[str, Pair], given: argparse.Namespace) -> pages.Figure:
    rounds: dict[str, Callable[[float], float]] = {name: partial(deed.microseconds, pair) for name, pair in pairs.items()}
    if isinstance(deed, Check) and deed.kind != "script":
        rounds["HAProxy"] = deed.microseconds_of_haproxy
    # Checks are warm when all of them pass.
    warm_up = 0.0 if isinstance(deed, Check) else WARM_UP_SECONDS
    return figure(what, MICROSECONDS, compared(what, rounds, given.rounds, given.seconds, warm_up))


def measure(lab: Lab, given: argparse.Namespace) -> Iterator[pages.Figure]:
    """Goes on after a row with a wrong answer, and fails at the end."""
    use_openssl_defaults()
    chosen = {what: deed for what, deed in deeds(Target(lab)).items() if given.only.search(what)}
    if not chosen:
        return
    allocated = {} if given.no_bytes else kilobytes(lab, given, chosen)
    pairs = {program.name: Pair(lab, program, given.nodes) for program in programs_of(given)}
    failures = []
    for what, deed in chosen.items():
        try:
            row = times(what, deed, pairs, given)
        except Failure as failure:
            print(" failed", file=sys.stderr)
            failures.append(f"{what}: {failure}")
            continue
        if what in allocated:
            row["allocated_kb"] = allocated[what]
        yield row
    if failures:
        raise Failure("\n".join(failures))


def pattern(text: str) -> re.Pattern[str]:
    try:
        return re.compile(text)
    except re.error as error:
        raise argparse.ArgumentTypeError(f"{text!r} is no regular expression: {error}") from error


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="load/everyday.sh", description=__doc__)
    add_programs(parser)
    parser.add_argument("--only", type=pattern, default=re.compile(""), metavar="PATTERN", help="the rows whose title matches this")
    parser.add_argument("--nodes", type=int, default=500, help="each has 20 instances")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=0.75, help="of a round, except for checks")
    parser.add_argument("--no-bytes", action="store_true", help="measure only time")
    given = parser.parse_args()
    if given.nodes < TURNS or given.rounds < 1 or not given.seconds > 0:
        parser.error(f"a run needs at least {TURNS} nodes, and one round that takes some time")
    require_defaults(parser, given, ["only", "nodes", "rounds", "seconds", "no_bytes"])
    if missing := [tool for tool in ("wrk", "nginx", "haproxy", "openssl") if not find_tool(tool)]:
        parser.error(f"this needs {', '.join(missing)}")
    return given


if __name__ == "__main__":
    arguments = parse()
    sys.exit(publish("everyday", command_of(["load/everyday.sh"], arguments), arguments, measure))
