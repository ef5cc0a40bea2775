"""The stages of .ci/stages.sh, in small scripts."""

import os
import subprocess
import tempfile
import unittest
from pathlib import Path

LIBRARY = Path(__file__).resolve().parents[2] / ".ci" / "stages.sh"


class StageTests(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def run_script(self, body, is_proof=False):
        script = f'set -euo pipefail\nsource "{LIBRARY}"\nbegin_stages "$PWD/logs" script\n{body}\nend_stages\n'
        environment = os.environ | {"PRAETOR_PROOF": str(self.folder / "proof") if is_proof else ""}
        return subprocess.run(["bash", "-c", script], cwd=self.folder, env=environment, capture_output=True, text=True)

    def test_a_run_names_all_failures_and_exits_with_1(self):
        done = self.run_script("stage one false; stage two true; stage three false")
        self.assertEqual(1, done.returncode)
        self.assertRegex(done.stdout, r"FAILED +one .*\npassed +two .*\nFAILED +three .*\n")

    def test_a_run_without_a_failure_exits_with_0(self):
        self.assertEqual(0, self.run_script("stage one true").returncode)

    def test_a_stage_ends_at_its_first_failing_command(self):
        done = self.run_script("work() { false; touch reached; }; stage one work")
        self.assertEqual(1, done.returncode)
        self.assertFalse((self.folder / "reached").exists())

    def test_a_failure_beside_another_stage_counts(self):
        self.assertEqual(1, self.run_script("stage one false & stage two true; wait").returncode)

    def test_stages_in_lanes_run_at_once(self):
        body = "mkfifo pipe; stage_in_lane one timeout 60 cat pipe; stage_in_lane two timeout 60 tee pipe"
        self.assertEqual(0, self.run_script(body).returncode)

    def test_a_stage_waits_for_a_free_lane(self):
        body = "LANES=1; stage_in_lane one sh -c 'sleep 0.5; touch done'; stage_in_lane two test -e done"
        self.assertEqual(0, self.run_script(body).returncode)

    def test_any_other_stage_waits_until_the_lanes_are_empty(self):
        self.assertEqual(0, self.run_script("stage_in_lane one sh -c 'sleep 0.5; touch done'; stage two test -e done").returncode)

    def test_a_stage_in_a_lane_fails_at_its_first_failing_command(self):
        done = self.run_script("work() { false; true; }; stage_in_lane one work")
        self.assertEqual(1, done.returncode)
        self.assertRegex(done.stdout, r"FAILED +one ")

    def test_a_lane_that_dies_fails_the_run(self):
        done = self.run_script("stage() { kill -KILL $BASHPID; }; stage_in_lane one true")
        self.assertEqual(1, done.returncode)
        self.assertRegex(done.stdout, r"FAILED +one \(its lane has died\)\n")

    def test_a_lane_whose_exit_code_bash_has_forgotten_has_passed(self):
        self.assertEqual(0, self.run_script("stage_in_lane one true; wait; stage two true").returncode)

    def test_a_lane_ignores_no_more_signals_than_another_stage(self):
        done = self.run_script("stage one grep SigIgn /proc/self/status; stage_in_lane two grep SigIgn /proc/self/status")
        self.assertEqual(0, done.returncode)
        self.assertEqual((self.folder / "logs/script/one.log").read_text(), (self.folder / "logs/script/two.log").read_text())

    def test_a_lane_with_the_name_of_an_earlier_stage_is_refused(self):
        for earlier in ("stage_in_lane", "stage"):
            with self.subTest(earlier):
                done = self.run_script(f"{earlier} one true; stage_in_lane one true")
                self.assertEqual((2, "A stage is named twice: one\n"), (done.returncode, done.stderr))

    def test_a_stage_does_not_wait_for_a_job_that_is_no_lane(self):
        body = "mkfifo pipe; stage one timeout 60 cat pipe & stage two timeout 60 tee pipe; wait"
        self.assertEqual(0, self.run_script(body).returncode)

    def test_a_second_run_in_the_same_checkout_erases_no_failure(self):
        second = f"""bash -c 'source "{LIBRARY}"; begin_stages "$PWD/logs" script; stage other true; end_stages'"""
        self.assertEqual(1, self.run_script(f"stage one false; stage two {second}").returncode)

    def test_a_stage_does_not_wait_for_a_process_that_it_has_left_behind(self):
        done = self.run_script("""stage one sh -c 'sleep 60 & echo $! >pid'; kill "$(cat pid)" """)
        self.assertEqual((0, ""), (done.returncode, done.stderr))

    def test_the_log_of_a_stage_is_kept(self):
        self.run_script("stage one sh -c 'echo out; echo error >&2; exit 3'")
        self.assertEqual("out\nerror\n", (self.folder / "logs/script/one.log").read_text())

    def test_the_last_lines_repeat_the_fault_from_a_long_log(self):
        done = self.run_script("stage one sh -c 'echo \"  Failed The.test\"; seq 100; exit 1'; stage two true")
        self.assertRegex(done.stdout, r"one.log\n  Failed The.test\n1\n2\n3\n$")

    def test_a_stage_without_a_verdict_neither_passes_nor_fails(self):
        self.assertEqual(75, self.run_script("stage one sh -c 'exit 75'; stage two true").returncode)

    def test_a_failure_outweighs_a_missing_verdict(self):
        self.assertEqual(1, self.run_script("stage one sh -c 'exit 75'; stage two false").returncode)

    def test_an_unknown_stage_is_refused_with_the_known_ones(self):
        done = self.run_script('choose_stages "one two" two three')
        self.assertEqual((2, "Unknown stage: three. There are: one two\n"), (done.returncode, done.stderr))

    def test_a_proof_goes_on_with_all_that_has_not_passed(self):
        body = """count() { echo "$1" >>ran; return "$2"; }
            prepare tools count tools 0; stage good count good 0; stage bad count bad 1; stage busy count busy 75"""
        self.run_script(body, is_proof=True)
        (self.folder / "ran").unlink()
        self.run_script(body, is_proof=True)
        self.assertEqual(["tools", "bad", "busy"], (self.folder / "ran").read_text().split())

    def test_outside_a_proof_a_stage_that_has_passed_runs_again(self):
        for _ in range(2):
            self.run_script("stage one sh -c 'echo one >>ran'")
        self.assertEqual("one\none\n", (self.folder / "ran").read_text())
