"""Verdicts on calm and on overloaded machines. Most readings are injected, because no test can make a machine calm."""

import os
import subprocess
import sys
import time
import unittest
from pathlib import Path
from unittest import mock

from Lab import overload, report, waits
from Lab.report import FAILED, NO_VERDICT, PASSED
from Lab.Tests.fixtures import shared_host

# The ticks of two cores in one second.
TICKS = 200
CALM = {"own": 20, "foreign": 4}
OVERLOADED = {"own": 20, "foreign": 180}
SPINNING = {"own": 196, "foreign": 4}
SHARED = {"own": 20, "foreign": 100}
# Spins until it has used as many seconds of a core as its argument says.
SPIN = "import sys, time\nwhile time.process_time() < float(sys.argv[1]): pass"


class VerdictTests(unittest.TestCase):
    def setUp(self):
        self.enterContext(mock.patch.multiple(report, violations=[], unjudged=[], say=mock.Mock()))
        self.enterContext(mock.patch.multiple(waits, PATIENCE_SECONDS=-1, say=mock.Mock()))
        self.now = time.monotonic()

    def inject(self, seconds):
        """Replaces the readings by those of the given seconds, which end now."""
        readings = [overload.Reading(self.now - len(seconds), 0, 0, 0)]
        for second in seconds:
            last = readings[-1]
            idle = TICKS - second["own"] - second["foreign"]
            readings.append(overload.Reading(last.at + 1, last.total + TICKS, last.idle + idle, last.own + second["own"]))
        self.enterContext(mock.patch.object(overload, "known_readings", return_value=readings))

    def code_of_limit(self, limit_seconds, seconds):
        """Judges something that has taken the last 20 seconds."""
        self.inject(seconds)
        waits.demand_within(limit_seconds, "done", self.now - 20, self.now)
        return report.conclude()

    def code_of_wait(self, is_met, second):
        self.inject([second] * 20)
        report.guard(waits.until, "done", lambda: is_met)
        return report.conclude()

    def test_a_kept_limit_passes_on_a_calm_machine(self):
        self.assertEqual(self.code_of_limit(30, [CALM] * 20), PASSED)

    def test_a_missed_limit_is_blamed_on_a_calm_machine(self):
        self.assertEqual(self.code_of_limit(10, [CALM] * 20), FAILED)

    def test_a_kept_limit_does_not_pass_under_overload(self):
        self.assertEqual(self.code_of_limit(30, [OVERLOADED] * 20), NO_VERDICT)

    def test_a_missed_limit_is_not_blamed_under_overload(self):
        self.assertEqual(self.code_of_limit(10, [OVERLOADED] * 20), NO_VERDICT)

    def test_a_product_that_spins_is_blamed(self):
        self.assertEqual(self.code_of_limit(10, [SPINNING] * 20), FAILED)

    def test_other_work_that_leaves_room_is_no_overload(self):
        self.assertEqual(self.code_of_limit(10, [SHARED] * 20), FAILED)

    def test_an_overload_before_the_span_does_not_count(self):
        self.assertEqual(self.code_of_limit(10, [OVERLOADED] * 60 + [CALM] * 20), FAILED)

    def test_one_overloaded_second_does_not_count(self):
        self.assertEqual(self.code_of_limit(10, [CALM] * 19 + [OVERLOADED]), FAILED)

    def test_a_violation_outweighs_a_missing_verdict(self):
        report.violation("an agent has died")
        self.assertEqual(self.code_of_limit(10, [OVERLOADED] * 20), FAILED)

    def test_a_wait_that_succeeds_passes_under_overload(self):
        self.assertEqual(self.code_of_wait(True, OVERLOADED), PASSED)

    def test_a_wait_that_runs_out_is_blamed_on_a_calm_machine(self):
        self.assertEqual(self.code_of_wait(False, CALM), FAILED)

    def test_a_wait_that_runs_out_is_not_blamed_under_overload(self):
        self.assertEqual(self.code_of_wait(False, OVERLOADED), NO_VERDICT)

    def test_an_overdue_report_is_blamed_on_a_calm_machine(self):
        self.inject([CALM] * 20)
        waits.overdue(self.now - 20, "no rest")
        self.assertEqual(report.conclude(), FAILED)

    def test_an_overdue_report_is_not_blamed_under_overload(self):
        self.inject([OVERLOADED] * 20)
        waits.overdue(self.now - 20, "no rest")
        self.assertEqual(report.conclude(), NO_VERDICT)


class RealLoadTests(unittest.TestCase):
    def test_the_load_of_a_host_is_the_labs_own_also_after_its_process_has_ended(self):
        before = overload.read()
        shared_host("first").output_of(sys.executable, "-c", SPIN, "0.5")
        self.assertGreater((overload.read().own - before.own) / os.sysconf("SC_CLK_TCK"), 0.4)

    def test_a_story_beside_real_load_ends_without_a_verdict(self):
        # The story has a pid namespace of its own, so the test's load is foreign to it. Both get the same single core.
        on_one_core = ["taskset", "-c", str(min(os.sched_getaffinity(0))), sys.executable, "-B"]
        load = subprocess.Popen([*on_one_core, "-c", SPIN, "60"])
        self.addCleanup(load.wait)
        self.addCleanup(load.kill)
        script = Path(__file__).with_name("late_story.py")
        story = subprocess.run([*on_one_core, script], env=os.environ | {"TMPDIR": os.getcwd()}, stdout=subprocess.PIPE, text=True)
        self.assertEqual(story.returncode, NO_VERDICT, story.stdout)
        self.assertIn("other work overloaded the machine", story.stdout)
