"""Writes the figures of load/figures.json into the pages that show them:  python3 load/harness/pages.py [--check]

A page names a table between the lines `<!-- figures: TABLE -->` and `<!-- end -->`. With `ratios: NAME` it gets only the ratios of all
figures that are compared with NAME. With --check nothing is written, and the exit code is 1 if a page is stale.
"""

import json
import re
import sys
from collections.abc import Iterable, Sequence
from decimal import Decimal
from pathlib import Path
from typing import NotRequired, TypedDict

TOP = Path(__file__).resolve().parents[2]
PAGES = ["README.md", "api/Manual/performance.md", "api/Guides/sizing.md", "load/README.md", "bench/README.md"]
BLOCK = re.compile(r"^(<!-- (figures|ratios): ([^\n]+) -->\n).*?^(?=<!-- end -->)", re.DOTALL | re.MULTILINE)


class Figure(TypedDict):
    what: str
    unit: str
    value: NotRequired[Decimal]
    against: NotRequired[dict[str, Decimal]]
    # In place of `value`, in a run with columns. None was not measured.
    values: NotRequired[list[Decimal | None]]


class Run(TypedDict):
    command: str
    hardware: str
    columns: NotRequired[list[str]]
    figures: list[Figure]


def amount(value: Decimal | None, unit: str) -> str:
    return "" if value is None else f"{value:,}{'' if unit.startswith('/') else ' '}{unit}".rstrip()


def ratio(value: Decimal, other: Decimal) -> str:
    quotient = value / other
    return f"{quotient:.{0 if quotient >= 10 else 1 if quotient >= 2 else 2}f}"


def markdown(head: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    first, *others = (f"| {' | '.join(row)} |\n" for row in (head, *rows))
    return first + "|---" * len(head) + "|\n" + "".join(others)


def cells(figure: Figure, is_compared: bool) -> list[str]:
    unit, others = figure["unit"], figure.get("against", {})
    row = [figure["what"], *(amount(value, unit) for value in figure.get("values") or [figure["value"]])]
    if is_compared:
        row.append("; ".join(f"{name}: {amount(value, unit)}" for name, value in others.items()))
        row.append("; ".join(ratio(figure["value"], value) for value in others.values()))
    return row


def table(runs: Sequence[Run]) -> str:
    """The command of a single run stands below its table. Several runs get a column for theirs."""
    is_compared = any("against" in figure for run in runs for figure in run["figures"])
    head = ["what", *runs[0].get("columns", ["measured"]), *(["compared with", "ratio"] if is_compared else [])]
    sources = [f"`{run['command']}` ({run['hardware']})" for run in runs]
    if len(runs) == 1:
        return markdown(head, (cells(figure, is_compared) for figure in runs[0]["figures"])) + f"\n{sources[0]}\n"
    return markdown([*head, "command"], (
        [*cells(figure, is_compared), "" if number else source]
        for run, source in zip(runs, sources, strict=True) for number, figure in enumerate(run["figures"])))


def ratios(tables: dict[str, list[Run]], name: str) -> str:
    figures = [figure for runs in tables.values() for run in runs for figure in run["figures"] if name in figure.get("against", {})]
    row = [f"{ratio(figure['value'], figure['against'][name])} times" for figure in figures]
    return markdown([figure["what"] for figure in figures], [row])


def main(arguments: list[str]) -> int:
    if arguments not in ([], ["--check"]):
        sys.exit(__doc__)
    tables: dict[str, list[Run]] = json.loads((TOP / "load/figures.json").read_bytes(), parse_float=Decimal, parse_int=Decimal)
    pages = {page: (TOP / page).read_text(encoding="utf-8") for page in PAGES}
    shown = [block[3] for text in pages.values() for block in BLOCK.finditer(text) if block[2] == "figures"]
    if wrong := sorted(name for name in {*shown, *tables} if name not in tables or shown.count(name) != 1):
        sys.exit(f"Each table must be in load/figures.json, and on exactly one page. These are not: {', '.join(wrong)}")

    def filled(block: re.Match[str]) -> str:
        return f"{block[1]}{table(tables[block[3]]) if block[2] == 'figures' else ratios(tables, block[3])}\n"

    stale = {page: fresh for page, text in pages.items() if (fresh := BLOCK.sub(filled, text)) != text}
    if arguments and stale:
        sys.exit(f"Run python3 load/harness/pages.py. These pages differ from load/figures.json: {', '.join(stale)}")
    for page, text in stale.items():
        (TOP / page).write_text(text, encoding="utf-8")
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
