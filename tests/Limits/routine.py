"""The small writes that must go on whatever other clients do: the renewal of a session, and a small purge."""

import contextlib
import threading
import time

from Lab.calls import FAILURES
from Lab.report import spawn, violation
from Lab.waits import insist, overdue

PAUSE_SECONDS = 0.25
# An election may fail them for a while.
FAILING_SECONDS = 30


class Routine:
    def __init__(self, cluster):
        self.cluster = cluster
        server = cluster.servers[0]
        insist(server.put, "catalog/register", {"Node": "holder", "Address": "192.0.2.2"})
        self.session = server.put("session/create", {"Node": "holder", "NodeChecks": [], "TTL": "1h"})["ID"]

    @contextlib.contextmanager
    def beside(self, what):
        ended = threading.Event()
        thread = spawn(self.repeat, ended, what)
        try:
            yield
        finally:
            ended.set()
            thread.join()

    def repeat(self, ended, what):
        succeeded = time.monotonic()
        while not ended.wait(PAUSE_SECONDS) and all(agent.is_running() for agent in self.cluster.agents):
            try:
                self.cluster.client.put(f"session/renew/{self.session}")
                self.cluster.client.call("DELETE", "kv/small/?recurse&purge")
                succeeded = time.monotonic()
            except FAILURES as failure:
                if "memory" in str(failure) or ": 429 " in str(failure):
                    violation(f"a small write was refused beside {what}: {failure}")
                    return
                if time.monotonic() - succeeded > FAILING_SECONDS:
                    overdue(succeeded, f"small writes have failed for {FAILING_SECONDS} s beside {what}: {failure!r}")
                    return
