"""The budgets of instructions in load/budgets.json."""

import json
import sys
import unittest
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(TOP / "load" / "harness"))
from budget_file import FILE, Budget, read_budgets  # noqa: E402


class BudgetTests(unittest.TestCase):
    def test_each_budget_lies_outside_its_measured_spread(self):
        self.assertEqual([], [what for what, budget in read_budgets().items() if budget.limit < budget.least_limit])

    def test_the_counts_are_those_of_the_last_release(self):
        self.assertEqual((TOP / "tests/Upgrade/previous-release").read_text()[:8], json.loads(FILE.read_text())["release"])

    def test_a_wide_spread_needs_as_much_room_again(self):
        self.assertEqual(1400, Budget(0, [1000, 1100, 1200]).least_limit)

    def test_a_count_is_compared_with_the_median_of_the_last_release(self):
        self.assertRegex(Budget(2000, [900, 1000, 1500]).describe(1100), r"55% of its budget, \+10.0% since the last release")
