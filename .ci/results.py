"""Sums up test runs: results.py FOLDER. Fails if a test was skipped that .ci/other-commands does not list."""

import sys
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple
from xml.etree import ElementTree

SLOWEST_CLASSES = 10


class Result(NamedTuple):
    name: str
    outcome: str
    seconds: float
    remark: str | None


def seconds_of(duration: str) -> float:
    hours, minutes, seconds = duration.split(":")
    return int(hours) * 3600 + int(minutes) * 60 + float(seconds)


def results_in(path: Path) -> Iterator[Result]:
    for result in ElementTree.parse(path).iterfind(".//{*}UnitTestResult"):
        remark = result.findtext(".//{*}Message") or result.findtext(".//{*}StdOut")
        yield Result(result.attrib["testName"], result.attrib["outcome"], seconds_of(result.get("duration", "0:0:0")), remark)


def tests_of_other_commands() -> set[str]:
    lines = Path(__file__).with_name("other-commands").read_text().splitlines()
    return {line.split()[0] for line in lines if line.strip() and not line.startswith("#")}


def main(folder: Path) -> int:
    listed = tests_of_other_commands()
    outcomes: Counter[str] = Counter()
    class_seconds: dict[str, float] = {}
    unexpected: list[str] = []
    for path in folder.glob("*.trx"):
        for result in results_in(path):
            test_class = result.name.partition("(")[0].rpartition(".")[0]
            outcomes[result.outcome] += 1
            class_seconds[test_class] = class_seconds.get(test_class, 0) + result.seconds
            if result.outcome == "NotExecuted" and test_class not in listed:
                unexpected.append(f"{result.name}: {result.remark}")

    print("the slowest classes:")
    for test_class, seconds in sorted(class_seconds.items(), key=lambda entry: -entry[1])[:SLOWEST_CLASSES]:
        print(f"{seconds:6.0f} s  {test_class}")
    for skip in unexpected:
        print("skipped, but not listed in .ci/other-commands:", skip)
    passed, skipped = outcomes["Passed"], outcomes["NotExecuted"]
    failed = outcomes.total() - passed - skipped
    print(f"{passed} passed, {failed} failed, {skipped} skipped")
    return 1 if unexpected or failed or not passed else 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1])))
