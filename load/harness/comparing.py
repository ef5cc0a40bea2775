"""What the commands share that measure a binary beside other programs: their arguments, their rounds, and the record of their figures."""

import argparse
import http.client
import json
import os
import shlex
import sys
import uuid
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from decimal import Decimal
from pathlib import Path
from statistics import median
from typing import TypeVar

import pages
import rivals
from lab import Failure, Lab, acl_config, choose_network, open_lab, run
from rounds import alternating

OURS = "measured"
MICROSECONDS = "\N{MICRO SIGN}s"
# Runs a round of so many seconds, and returns its figure.
Round = Callable[[int], float]
Seconds = TypeVar("Seconds", int, float)


@dataclass(frozen=True)
class Program:
    name: str
    binary: Path
    extra: Mapping[str, object] = field(default_factory=dict)
    secret: str = field(default_factory=lambda: str(uuid.uuid4()))

    @property
    def is_consul(self) -> bool:
        return self.name.lower().startswith("consul")

    @property
    def config(self) -> dict[str, object]:
        """The settings of all its agents. ACLs are on."""
        return (rivals.consul_config if self.is_consul else acl_config)(self.secret) | dict(self.extra)


def executable(text: str) -> Path:
    if not (os.path.isfile(text) and os.access(text, os.X_OK)):
        raise argparse.ArgumentTypeError(f"{text!r} is not an executable file")
    return Path(text).resolve()


def named(text: str) -> tuple[str, Path]:
    name, _, path = text.partition("=")
    if name in ("", OURS) or not path:
        raise argparse.ArgumentTypeError(f"expected NAME=BINARY, not {text!r}")
    return name, executable(path)


def add_programs(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("binary", type=executable)
    parser.add_argument("others", type=named, nargs="*", metavar="NAME=BINARY", help="a name that begins with Consul gets its settings")
    parser.add_argument("--record", metavar="HARDWARE", help="write the figures into load/figures.json and the pages")


def programs_of(given: argparse.Namespace) -> list[Program]:
    return [Program(name, binary) for name, binary in [(OURS, given.binary), *given.others]]


def require_defaults(parser: argparse.ArgumentParser, given: argparse.Namespace, options: Sequence[str]) -> None:
    """Ends the program if figures are to be recorded that the pages do not describe."""
    if given.record and (not given.others or any(getattr(given, each) != parser.get_default(each) for each in options)):
        parser.error("--record needs a program to compare with, and the default sizes, rounds and rows, which the pages describe")


def command_of(first: Sequence[str], given: argparse.Namespace, last: Sequence[str] = ()) -> str:
    """The command line without the paths of this machine."""
    return shlex.join([*first, "out/praetor", *(f"{name}=BINARY" for name, _ in given.others), *last])


def compared(
    what: str, targets: Mapping[str, Callable[[Seconds], float]], rounds: int, seconds: Seconds, warm_up: Seconds
) -> dict[str, list[float]]:
    """Lets the targets take turns. Before that, each gets a round of `warm_up` seconds that does not count, unless that is 0."""
    print(what, file=sys.stderr)

    def turn(name: str, length: Seconds, remark: str = "") -> float:
        print(f"  {name}{remark}:", end="", file=sys.stderr, flush=True)
        value = targets[name](length)
        print(f" {value:,.1f}", file=sys.stderr)
        return value

    for name in targets if warm_up else ():
        turn(name, warm_up, ", warm-up")
    samples: dict[str, list[float]] = {name: [] for name in targets}
    for name in alternating(list(targets), rounds):
        samples[name].append(turn(name, seconds))
    return samples


def rounded(value: float) -> Decimal:
    return Decimal(f"{Decimal(f'{value:.3g}'):f}")


def figure(what: str, unit: str, samples: Mapping[str, Sequence[float]]) -> pages.Figure:
    medians = {name: rounded(median(values)) for name, values in samples.items()}
    ranges = {name: [rounded(min(values)), rounded(max(values))] for name, values in samples.items()}
    return {"what": what, "value": medians.pop(OURS), "unit": unit, "against": medians, "ranges": ranges}


def record(table: str, command: str, hardware: str, binary: Path, figures: list[pages.Figure]) -> None:
    release = json.loads(run([binary, "version", "-format=json"]))["PraetorVersion"]
    pages.record(table, {"command": command, "hardware": hardware, "release": release, "figures": figures})


def publish(
    table: str, command: str, given: argparse.Namespace, measure: Callable[[Lab, argparse.Namespace], Iterable[pages.Figure]]
) -> int:
    """Prints the figures, also those before a failure, and records those of a whole run if it is asked to. Returns the exit code."""
    figures: list[pages.Figure] = []
    code = 0
    try:
        with open_lab(choose_network()) as lab:
            for each in measure(lab, given):
                figures.append(each)
        if not figures:
            raise Failure("no row was chosen")
    except (Failure, OSError, ValueError, http.client.HTTPException) as error:
        print(f"\n{error}", file=sys.stderr)
        code = 2
    except KeyboardInterrupt:
        code = 130
    print(pages.table([{"command": command, "hardware": given.record or "not recorded", "figures": figures}]))
    if given.record and code == 0:
        record(table, command, given.record, given.binary, figures)
    return code
