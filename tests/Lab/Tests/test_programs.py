"""Dead and frozen programs, and the processes of a host."""

import os
import signal
import unittest
from pathlib import Path

from Lab.calls import exchange
from Lab.programs import dead, frozen
from Lab.Tests.fixtures import shared_host, start_server
from Lab.waits import insist, until


def await_stopped(agent):
    until("the agent is stopped", lambda: "State:\tT" in Path(f"/proc/{agent.process.pid}/status").read_text())


class ProgramTests(unittest.TestCase):
    def test_a_command_is_the_direct_child_of_the_driver(self):
        self.assertEqual(int(shared_host("first").output_of("sh", "-c", "echo $PPID")), os.getpid())

    def test_a_dead_agent_is_killed_and_starts_again_at_the_end(self):
        agent = start_server(self)
        with dead(agent):
            self.assertEqual(agent.process.returncode, -signal.SIGKILL)
        self.assertEqual(insist(agent.get, "kv/ready")[0]["Key"], "ready")

    def test_a_frozen_agent_answers_nothing_until_the_end(self):
        agent = start_server(self)
        with frozen(agent):
            await_stopped(agent)
            self.assertRaises(TimeoutError, exchange, agent.address, 8500, "GET", "/v1/status/leader", seconds=0.3)
        insist(agent.put, "kv/thawed")

    def test_a_freeze_outlasts_a_death(self):
        agent = start_server(self)
        with frozen(agent):
            with dead(agent):
                pass
            await_stopped(agent)
        insist(agent.put, "kv/thawed")
