"""Processes of the binary. Each must live until the driver ends it, and log no exception. Their faults are dead and frozen."""

import json
import re
import signal
import subprocess
import threading
import time
from pathlib import Path

from Lab.calls import ROOT, Refused, exchange
from Lab.overlay import Overlay
from Lab.report import violation
from Lab.waits import PATIENCE_SECONDS, overdue

# A duty that an election or a stop has interrupted logs only a warning.
UNEXPECTED = re.compile(r"\wException\b|Unhandled|\[ERROR\].*duty=|Object reference|disposed object|catalog row \d+ is missing")
DIFFERENCE = re.compile("the states of the servers differ")
NO_SPACE = re.compile("no space left|disk (is|was) full", re.IGNORECASE)


def dead(program):
    """Kills the program, and starts it again at the end."""
    return program.halts.holding("dead")


def frozen(program):
    return program.halts.holding("frozen")


class Program:
    """Runs the release of its host."""

    def __init__(self, name, host, arguments):
        self.name = name
        self.host = host
        self.command = [host.release.binary, *arguments]
        self.environment = {}
        self.process = None
        self.halts = Overlay(self.apply_halts)
        self.is_held_dead = False
        self.deaths = 0
        self.may_stop_for_space = False
        self.may_differ = False
        self.log = Path(f"{name}.log")
        self.judged_bytes = 0
        self.reported = set()
        # A fault holds it, so that no second one hits the same program.
        self.busy = threading.Lock()

    def start(self):
        self.may_stop_for_space = False
        with self.log.open("ab") as log:
            self.process = self.host.start(*self.command, environment=self.environment, stdout=log, stderr=log)

    def apply_halts(self, halts):
        if "dead" in halts:
            self.is_held_dead = True
            self.kill()
            return
        if self.is_held_dead:
            self.start()
            self.is_held_dead = False
        self.process.send_signal(signal.SIGSTOP if halts else signal.SIGCONT)

    def is_running(self):
        return self.process.poll() is None

    def revive(self):
        """Starts the program again if it has ended by itself. Only a server with a full disk may do that."""
        if self.is_running() or self.is_held_dead:
            return
        last = self.log.read_text(errors="replace").splitlines()[-200:]
        lacked_space = self.may_stop_for_space and self.process.returncode == 1 and any(map(NO_SPACE.search, last))
        if not lacked_space:
            self.deaths += 1
            cause = [line.strip()[:300] for line in last if re.search("Exception|at Praetor|ERROR|==>", line)][-6:]
            violation("\n    ".join([f"{self.name} died with {self.process.returncode}", *cause]))
        self.start()

    def stop(self):
        self.revive()
        self.process.terminate()
        begun = time.monotonic()
        try:
            # As in Consul, a server that stops without leaving ends with 1.
            if self.process.wait(PATIENCE_SECONDS) not in (0, 1, -signal.SIGTERM):
                violation(f"{self.name} ended with {self.process.returncode} after SIGTERM")
        except subprocess.TimeoutExpired:
            overdue(begun, f"{self.name} needed kill -9, {PATIENCE_SECONDS} s after SIGTERM")
            self.kill()

    def kill(self):
        self.process.kill()
        self.process.wait()

    def is_unexpected(self, entry):
        return UNEXPECTED.search(entry) or (DIFFERENCE.search(entry) and not self.may_differ)

    def judge_log(self):
        """Reports each new kind of entry that tells of an exception, or of states that differ. Indented lines continue an entry."""
        with self.log.open("rb") as log:
            log.seek(self.judged_bytes)
            text = log.read().rpartition(b"\n")[0]
        self.judged_bytes += len(text)
        for entry in filter(self.is_unexpected, re.split(r"\n(?! )", text.decode(errors="replace"))):
            lines = [line[:400] for line in entry.strip().splitlines()]
            kind = re.sub(r"[0-9a-f-]{36}|\d+", "N", lines[0])
            if kind not in self.reported and not NO_SPACE.search(entry):
                self.reported.add(kind)
                violation(f"{self.name} logged " + "\n".join(lines[:8]))


class Agent(Program):
    def __init__(self, host, datacenter, is_server):
        super().__init__(host.name, host, ["agent", f"-config-dir={host.name}/conf"])
        self.address = host.address
        self.datacenter = datacenter
        self.is_server = is_server
        Path(self.name, "conf").mkdir()

    def configure(self, file, settings):
        draft = Path(self.name, f"draft-{threading.get_ident()}")
        draft.write_text(json.dumps(settings, indent=1))
        draft.replace(Path(self.name, "conf", f"{file}.json"))

    def call(self, method, path, body=None, token=ROOT, raw=False):
        status, data = exchange(self.address, 8500, method, f"/v1/{path}", body, token)
        if status != 200 and not (status == 404 and not data):
            raise Refused(f"{self.name} {method} {path}: {status} {data[:200].decode(errors='replace')}")
        return data if raw else json.loads(data or "null")

    def get(self, path):
        return self.call("GET", path)

    def put(self, path, body=None):
        return self.call("PUT", path, body)
