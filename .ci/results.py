"""Sums up test runs: results.py TRX... Fails if a test was skipped that .ci/other-commands does not list."""

import sys
from collections import Counter
from pathlib import Path
from xml.etree import ElementTree

SLOWEST_CLASSES = 20


def seconds_of(duration: str) -> float:
    hours, minutes, seconds = duration.split(":")
    return int(hours) * 3600 + int(minutes) * 60 + float(seconds)


def tests_of_other_commands() -> set[str]:
    lines = Path(__file__).with_name("other-commands").read_text().splitlines()
    return {line.split()[0] for line in lines if line.strip() and not line.startswith("#")}


def main(paths: list[str]) -> int:
    listed = tests_of_other_commands()
    outcomes: Counter[str] = Counter()
    class_seconds: dict[str, float] = {}
    unexpected: list[str] = []
    for path in paths:
        for result in ElementTree.parse(path).iterfind(".//{*}UnitTestResult"):
            name, outcome = result.attrib["testName"], result.attrib["outcome"]
            test_class = name.partition("(")[0].rpartition(".")[0]
            outcomes[outcome] += 1
            class_seconds[test_class] = class_seconds.get(test_class, 0) + seconds_of(result.get("duration", "0:0:0"))
            if outcome == "NotExecuted" and test_class not in listed:
                unexpected.append(f"{name}: {result.findtext('.//{*}Message') or result.findtext('.//{*}StdOut')}")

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
    sys.exit(main(sys.argv[1:]))
