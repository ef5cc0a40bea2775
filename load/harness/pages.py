"""Writes the figures of load/figures.json into the pages that show them:  python3 load/harness/pages.py [--check]

A page names a table between the lines `<!-- figures: TABLE -->` and `<!-- end -->`. With `headline: NAME` it gets the rows that HEADLINES
picks from several tables. With --check nothing is written, and the exit code is 1 if a page is stale.
"""

import json
import re
import sys
from collections.abc import Iterable, Mapping, Sequence
from decimal import Decimal
from pathlib import Path
from typing import NotRequired, TypedDict

TOP = Path(__file__).resolve().parents[2]
FIGURES = TOP / "load/figures.json"
PAGES = ["README.md", "api/Manual/performance.md", "api/Guides/sizing.md", "load/README.md", "bench/README.md"]
BLOCK = re.compile(r"^(<!-- (figures|headline): ([^\n]+) -->\n).*?^(?=<!-- end -->)", re.DOTALL | re.MULTILINE)
# These two stand for the figures with the middle and the lowest ratio of a table.
MEDIAN = "the median deed"
WORST = "the worst deed"
# For each headline its tables, and for each of them the rows: their titles there, and in the headline.
HEADLINES = {
    "everyday": {
        "everyday": {MEDIAN: MEDIAN, WORST: WORST, "a key is read": "a key is read", "a key is written": "a key is written"},
    },
    "load": {
        "busy rates": {
            "DNS at a client agent": "changing catalog: DNS at a client agent",
            "health at a client agent": "changing catalog: health at a client agent",
        },
        "mixed": {
            "p99 of reading a key": "mixed load: p99 of reading a key",
            "p99.9 of reading a key": "mixed load: p99.9 of reading a key",
            "p99 of writing a key": "mixed load: p99 of writing a key",
            "p99.9 of writing a key": "mixed load: p99.9 of writing a key",
        },
        "mesh": {"HTTP requests": "mesh: HTTP requests", "memory of a sidecar, 64 connections": "mesh: memory of a sidecar"},
    },
}


class Figure(TypedDict):
    what: str
    unit: str
    value: NotRequired[Decimal]
    against: NotRequired[dict[str, Decimal]]
    # The lowest and the highest round, for "measured" and for each name in `against`.
    ranges: NotRequired[dict[str, list[Decimal]]]
    allocated_kb: NotRequired[Decimal]
    # In place of `value`, in a run with columns. None was not measured.
    values: NotRequired[list[Decimal | None]]


class Run(TypedDict):
    command: str
    hardware: str
    release: NotRequired[str]
    columns: NotRequired[list[str]]
    figures: list[Figure]


def amount(value: Decimal | None, unit: str) -> str:
    return "" if value is None else f"{value:,}{'' if unit.startswith('/') else ' '}{unit}".rstrip()


def with_range(figure: Figure, name: str, value: Decimal | None) -> str:
    ends = figure.get("ranges", {}).get(name)
    return amount(value, figure["unit"]) + (f" ({ends[0]:,} to {ends[1]:,})" if ends else "")


def advantage(figure: Figure, other: Decimal) -> Decimal:
    """How many times better the figure is than the other value. Of a rate more is better, and of all else less."""
    return figure["value"] / other if figure["unit"].endswith("/s") else other / figure["value"]


def ratio(figure: Figure, other: Decimal) -> str:
    quotient = advantage(figure, other)
    digits = sum(quotient < bound for bound in (10, 2, 0.1))
    return f"{quotient:,.{digits}f}"


def markdown(head: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    first, *others = (f"| {' | '.join(row)} |\n" for row in (head, *rows))
    return first + "|---" * len(head) + "|\n" + "".join(others)


def cells(figure: Figure, is_compared: bool, has_bytes: bool = False) -> list[str]:
    others = figure.get("against", {})
    row = [figure["what"], *(with_range(figure, "measured", value) for value in figure.get("values") or [figure["value"]])]
    if is_compared:
        row.append("; ".join(f"{name}: {with_range(figure, name, value)}" for name, value in others.items()))
        row.append("; ".join(ratio(figure, value) for value in others.values()))
    if has_bytes:
        row.append(amount(figure.get("allocated_kb"), "KB"))
    return row


def origin(run: Run) -> str:
    return f"release {run['release']}, {run['hardware']}" if "release" in run else run["hardware"]


def table(runs: Sequence[Run]) -> str:
    """The command of a single run stands below its table. Several runs get a column for theirs."""
    is_compared = any(figure.get("against") for run in runs for figure in run["figures"])
    head = ["what", *runs[0].get("columns", ["measured"]), *(["compared with", "ratio"] if is_compared else [])]
    sources = [f"`{run['command']}` ({origin(run)})" for run in runs]
    if len(runs) == 1:
        has_bytes = any("allocated_kb" in figure for figure in runs[0]["figures"])
        rows = (cells(figure, is_compared, has_bytes) for figure in runs[0]["figures"])
        return markdown([*head, "allocated"] if has_bytes else head, rows) + f"\n{sources[0]}\n"
    return markdown([*head, "command"], (
        [*cells(figure, is_compared), "" if number else source]
        for run, source in zip(runs, sources, strict=True) for number, figure in enumerate(run["figures"])))


def first_rival(figure: Figure) -> tuple[str, Decimal]:
    return next(iter(figure["against"].items()))


def headline_row(run: Run, what: str, title: str) -> list[str]:
    """Has only the first comparison, and no ranges. Of two middle figures, the median is the worse."""
    if what in (MEDIAN, WORST):
        ranked = sorted(run["figures"], key=lambda each: advantage(each, first_rival(each)[1]))
        figure = ranked[(len(ranked) - 1) // 2 if what == MEDIAN else 0]
        title += f" of {len(ranked)}: {figure['what']}"
    else:
        figure = {each["what"]: each for each in run["figures"]}[what]
    name, other = first_rival(figure)
    return [title, amount(figure["value"], figure["unit"]), f"{name}: {amount(other, figure['unit'])}", ratio(figure, other)]


def headline(name: str, tables: Mapping[str, list[Run]]) -> str:
    """Leaves out a table that does not say from which release it is."""
    picked = [(tables[source][0], titles) for source, titles in HEADLINES[name].items() if "release" in tables[source][0]]
    rows = (headline_row(run, what, title) for run, titles in picked for what, title in titles.items())
    origins = "; ".join(sorted({origin(run) for run, _ in picked}))
    return markdown(["what", "Praetor", "compared with", "ratio"], rows) + (f"\nMeasured with {origins}.\n" if picked else "")


def record(name: str, run: Run) -> None:
    """Replaces or adds one table, and writes the pages. The rest of the file keeps its layout."""

    def text(value: object) -> str:
        return json.dumps(value, ensure_ascii=False, default=lambda number: json.loads(str(number)))

    rows = ",\n".join(f"      {text(figure)}" for figure in run["figures"])
    source = "".join(f"    {text(key)}: {text(value)},\n" for key, value in run.items() if key != "figures")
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
        return f"{block[1]}{table(tables[block[3]]) if block[2] == 'figures' else headline(block[3], tables)}\n"

    stale = {page: fresh for page, text in pages.items() if (fresh := BLOCK.sub(filled, text)) != text}
    if arguments and stale:
        sys.exit(f"Run python3 load/harness/pages.py. These pages differ from load/figures.json: {', '.join(stale)}")
    for page, text in stale.items():
        (TOP / page).write_text(text, encoding="utf-8")
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
