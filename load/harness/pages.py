"""Writes the figures of load/figures.json into the pages that show them:  python3 load/harness/pages.py [--check]

A page names a table between the lines `<!-- figures: TABLE -->` and `<!-- end -->`. With `headline: TABLE` it gets a short form,
with only the first comparison. With --check nothing is written, and the exit code is 1 if a page is stale.
"""

import json
import re
import sys
from collections.abc import Iterable, Sequence
from decimal import Decimal
from pathlib import Path
from typing import NotRequired, TypedDict

TOP = Path(__file__).resolve().parents[2]
FIGURES = TOP / "load/figures.json"
PAGES = ["README.md", "api/Manual/performance.md", "api/Guides/sizing.md", "load/README.md", "bench/README.md"]
BLOCK = re.compile(r"^(<!-- (figures|headline): ([^\n]+) -->\n).*?^(?=<!-- end -->)", re.DOTALL | re.MULTILINE)


class Figure(TypedDict):
    what: str
    unit: str
    value: NotRequired[Decimal]
    against: NotRequired[dict[str, Decimal]]
    # The lowest and the highest round, for "measured" and for each name in `against`.
    ranges: NotRequired[dict[str, list[Decimal]]]
    # In place of `value`, in a run with columns. None was not measured.
    values: NotRequired[list[Decimal | None]]


class Run(TypedDict):
    command: str
    hardware: str
    columns: NotRequired[list[str]]
    figures: list[Figure]


def amount(value: Decimal | None, unit: str) -> str:
    return "" if value is None else f"{value:,}{'' if unit.startswith('/') else ' '}{unit}".rstrip()


def with_range(figure: Figure, name: str, value: Decimal | None) -> str:
    ends = figure.get("ranges", {}).get(name)
    return amount(value, figure["unit"]) + (f" ({ends[0]:,} to {ends[1]:,})" if ends else "")


def ratio(value: Decimal, other: Decimal) -> str:
    quotient = value / other
    return f"{quotient:,.{0 if quotient >= 10 else 1 if quotient >= 2 else 2 if quotient * 10 >= 1 else 3}f}"


def markdown(head: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    first, *others = (f"| {' | '.join(row)} |\n" for row in (head, *rows))
    return first + "|---" * len(head) + "|\n" + "".join(others)


def cells(figure: Figure, is_compared: bool) -> list[str]:
    others = figure.get("against", {})
    row = [figure["what"], *(with_range(figure, "measured", value) for value in figure.get("values") or [figure["value"]])]
    if is_compared:
        row.append("; ".join(f"{name}: {with_range(figure, name, value)}" for name, value in others.items()))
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


def headline(run: Run) -> str:
    name = next((name for figure in run["figures"] for name in figure["against"]), "")

    def row(figure: Figure) -> list[str]:
        ours, other = figure["value"], figure["against"][name]
        return [figure["what"], with_range(figure, "measured", ours), with_range(figure, name, other), ratio(ours, other)]

    return markdown(["what", "Praetor", name, "ratio"], map(row, run["figures"]))


def record(name: str, run: Run) -> None:
    """Replaces or adds one table, and writes the pages. The rest of the file keeps its layout."""

    def text(value: object) -> str:
        return json.dumps(value, ensure_ascii=False, default=lambda number: json.loads(str(number)))

    rows = ",\n".join(f"      {text(figure)}" for figure in run["figures"])
    source = f'    "command": {text(run["command"])},\n    "hardware": {text(run["hardware"])},\n'
    start, old = f"  {text(name)}: [{{\n", FIGURES.read_text(encoding="utf-8")
    entry = f'{start}{source}    "figures": [\n{rows}\n    ]\n  }}]'
    new, count = re.subn(re.escape(start) + r".*?\n  }]", lambda _: entry, old, flags=re.DOTALL)
    FIGURES.write_text(new if count else old.replace("{\n", f"{{\n{entry},\n", 1), encoding="utf-8")
    main([])


def main(arguments: list[str]) -> int:
    if arguments not in ([], ["--check"]):
        sys.exit(__doc__)
    tables: dict[str, list[Run]] = json.loads(FIGURES.read_bytes(), parse_float=Decimal, parse_int=Decimal)
    pages = {page: (TOP / page).read_text(encoding="utf-8") for page in PAGES}
    shown = [block[3] for text in pages.values() for block in BLOCK.finditer(text) if block[2] == "figures"]
    if wrong := sorted(name for name in {*shown, *tables} if name not in tables or shown.count(name) != 1):
        sys.exit(f"Each table must be in load/figures.json, and on exactly one page. These are not: {', '.join(wrong)}")

    def filled(block: re.Match[str]) -> str:
        return f"{block[1]}{table(tables[block[3]]) if block[2] == 'figures' else headline(tables[block[3]][0])}\n"

    stale = {page: fresh for page, text in pages.items() if (fresh := BLOCK.sub(filled, text)) != text}
    if arguments and stale:
        sys.exit(f"Run python3 load/harness/pages.py. These pages differ from load/figures.json: {', '.join(stale)}")
    for page, text in stale.items():
        (TOP / page).write_text(text, encoding="utf-8")
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
