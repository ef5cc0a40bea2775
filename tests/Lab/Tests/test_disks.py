"""Full, slow and hung disks."""

import contextlib
import os
import signal
import sys
import time
import unittest

from Lab.disks import full_disk, hung_disk, slow_disk
from Lab.report import spawn
from Lab.Tests.fixtures import HOUR, shared_host, start_server
from Lab.waits import PATIENCE_SECONDS, insist, until

# Syncs as many times at once as its argument says, with both system calls.
SYNCS = """
import os, sys, threading
file = os.open(sys.executable, os.O_RDONLY)
for number in range(int(sys.argv[1])):
    threading.Thread(target=[os.fsync, os.fdatasync][number % 2], args=[file]).start()
"""


def await_waiting(host, count):
    until(f"{count} syncs wait", lambda: host.disk.syncs.waiting == count)


def pids():
    return set(filter(str.isdigit, os.listdir("/proc")))


class DiskTests(unittest.TestCase):
    def setUp(self):
        self.host = shared_host("first")

    def sync(self, count=1):
        return self.host.start(sys.executable, "-c", SYNCS, str(count))

    def write(self):
        (self.host.disk.path / "file").write_bytes(bytes(100_000))

    def test_a_full_disk_refuses_writes_until_its_last_fault_ends(self):
        with full_disk(self.host):
            with full_disk(self.host):
                self.assertRaisesRegex(OSError, "No space", self.write)
            self.assertRaisesRegex(OSError, "No space", self.write)
        self.write()

    def test_a_slow_disk_delays_each_write_of_an_agent(self):
        agent = start_server(self)
        with slow_disk(agent.host, 0.4):
            for _ in range(2):
                begun = time.monotonic()
                insist(agent.put, "kv/slow")
                self.assertGreaterEqual(time.monotonic() - begun, 0.4)

    def test_a_slow_disk_delays_many_syncs_side_by_side(self):
        with slow_disk(self.host, HOUR):
            process = self.sync(100)
            await_waiting(self.host, 100)
        self.assertEqual(process.wait(PATIENCE_SECONDS), 0)

    def test_a_slow_disk_delays_nothing_after_its_end(self):
        with slow_disk(self.host, HOUR):
            pass
        self.assertEqual(self.sync().wait(PATIENCE_SECONDS), 0)

    def test_a_hung_disk_holds_a_write_of_an_agent_until_its_end(self):
        agent = start_server(self)
        with hung_disk(agent.host):
            writer = spawn(insist, agent.put, "kv/hung")
            until("a sync waits", lambda: agent.host.disk.syncs.waiting)
            writer.join(1)
            self.assertTrue(writer.is_alive())
        writer.join()
        self.assertEqual(agent.get("kv/hung")[0]["Key"], "hung")

    def test_a_hung_disk_spares_other_hosts(self):
        with hung_disk(shared_host("second")):
            self.assertEqual(self.sync().wait(PATIENCE_SECONDS), 0)

    def test_a_hung_disk_outlasts_a_slow_one_that_began_before(self):
        with contextlib.ExitStack() as slowness:
            slowness.enter_context(slow_disk(self.host, 0.01))
            with hung_disk(self.host):
                slowness.close()
                process = self.sync()
                await_waiting(self.host, 1)
        self.assertEqual(process.wait(PATIENCE_SECONDS), 0)

    def test_a_program_with_a_hung_disk_can_be_killed_and_leaves_no_process(self):
        before = pids()
        with hung_disk(self.host):
            process = self.sync(2)
            await_waiting(self.host, 2)
            process.kill()
            self.assertEqual(process.wait(PATIENCE_SECONDS), -signal.SIGKILL)
            await_waiting(self.host, 0)
        self.assertEqual(pids() - before, set())
