"""load/budgets.json: for each kind of request its budget of instructions or bytes, and the counts of some runs of the last release."""

import json
from dataclasses import asdict, dataclass
from pathlib import Path
from statistics import median

FILE = Path(__file__).resolve().parents[1] / "budgets.json"


@dataclass(frozen=True)
class Budget:
    limit: int
    released: list[int]

    @property
    def least_limit(self) -> int:
        """A few runs show only a part of the spread, so a budget lies once more that far above them, and at least 5 %."""
        highest = max(self.released)
        return highest + max(highest - min(self.released), highest // 20)

    def describe(self, count: int) -> str:
        verdict = "" if count <= self.limit else ": TOO MANY"
        change = count / median(self.released) - 1
        return f"{count:11,} {count / self.limit:4.0%} of its budget{verdict}, {change:+6.1%} since the last release"


def read_budgets() -> dict[str, Budget]:
    return {what: Budget(**fields) for what, fields in json.loads(FILE.read_text())["budgets"].items()}


def write_budgets(budgets: dict[str, Budget], release: str) -> None:
    lines = [f"    {json.dumps(what)}: {json.dumps(asdict(budget))}" for what, budget in budgets.items()]
    FILE.write_text(f'{{\n  "release": "{release}",\n  "budgets": {{\n' + ",\n".join(lines) + "\n  }\n}\n")
