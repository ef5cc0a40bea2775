"""Wrong clocks."""

import contextlib
import sys
import time
import unittest
from datetime import datetime

from Lab.clocks import wrong_clock
from Lab.Tests.fixtures import DAY, HOUR, await_check, new_host, shared_host, start_server
from Lab.waits import PATIENCE_SECONDS, insist


def time_of_agent(agent):
    return datetime.fromisoformat(insist(agent.put, "acl/token", {})["CreateTime"]).timestamp()


def time_of_command(host):
    return float(host.output_of("date", "+%s.%N"))


class ClockTests(unittest.TestCase):
    def assert_shift(self, seconds, read, source):
        """Demands that the reading, without the shift, lies between two of the driver's own."""
        before = time.time()
        reading = read(source) - seconds
        self.assertLessEqual(before - 1, reading)
        self.assertLessEqual(reading, time.time() + 1)

    def test_a_wrong_wall_clock_reaches_a_running_agent_until_its_end(self):
        agent = start_server(self)
        with wrong_clock(agent.host, DAY):
            self.assert_shift(DAY, time_of_agent, agent)
        self.assert_shift(0, time_of_agent, agent)

    def test_a_leap_of_the_monotonic_clock_fires_the_timers_of_an_agent(self):
        agent = start_server(self)
        insist(agent.put, "agent/check/register", {"Name": "ttl", "TTL": "1h", "Status": "passing"})
        await_check(agent, "ttl", "passing")
        with wrong_clock(agent.host, monotonic_seconds=2 * HOUR):
            await_check(agent, "ttl", "critical")

    def test_a_wrong_clock_reaches_the_commands_of_its_host_only(self):
        with wrong_clock(shared_host("first"), -DAY):
            self.assert_shift(-DAY, time_of_command, shared_host("first"))
            self.assert_shift(0, time_of_command, shared_host("second"))

    def test_two_wrong_clocks_add_up_and_end_apart(self):
        host = shared_host("first")
        with contextlib.ExitStack() as first:
            first.enter_context(wrong_clock(host, DAY))
            with wrong_clock(host, HOUR):
                self.assert_shift(DAY + HOUR, time_of_command, host)
                first.close()
                self.assert_shift(HOUR, time_of_command, host)

    def test_a_monotonic_clock_does_not_go_back_at_the_end(self):
        host = new_host()
        before = time.monotonic()
        with wrong_clock(host, monotonic_seconds=DAY):
            pass
        self.assertGreater(float(host.output_of(sys.executable, "-c", "import time; print(time.monotonic())")), before + DAY)

    def test_a_sleep_ends_after_a_leap_of_the_monotonic_clock(self):
        host = new_host()
        with wrong_clock(host, monotonic_seconds=DAY):
            self.assertEqual(host.start(sys.executable, "-c", "import time; time.sleep(0.1)").wait(PATIENCE_SECONDS), 0)
