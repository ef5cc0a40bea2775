#!/usr/bin/env python3
"""Measures what fairness costs a heavy client, and what it gives a reader at another address. Needs wrk.

    load/fairness.py out/praetor [--seconds S] [--rounds N] [CASE...]

Cases: `writer` has 128 connections and writes values of 1 KB; `writer-1` is the same with DOTNET_PROCESSOR_COUNT=1.
`flood` has 128 connections, too, and filters 2,000 nodes with each request.
Rounds alternate between two servers, with fairness off and on. The exit code is 1 if a goal is missed.
"""

import argparse
import contextlib
import http.client
import json
import os
import random
import re
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

READS_PER_SECOND = 10
# An agent needs four seconds to slow a client, and some more to find its share.
FLOOD_ONSET_SECONDS = 7
WRITER_SCRIPT = """
local body, count = string.rep("v", 1024), 0
request = function()
  count = count + 1
  return wrk.format("PUT", "/v1/kv/load/" .. count % 10000, nil, count .. body)
end
"""
# Each filter is another, so that no two requests share an answer.
FLOOD_SCRIPT = """
local filter, count = string.rep("Node+contains+xx+or+", 50), 0
request = function()
  count = count + 1
  return wrk.format("GET", "/v1/catalog/nodes?filter=" .. filter .. "Node+contains+x" .. count)
end
"""


@dataclass
class Server:
    address: str
    log: Path
    rates: list[float] = field(default_factory=list)
    waits_ms: list[float] = field(default_factory=list)
    failed: int = 0

    def ask(self, method: str, path: str, body: str | None = None) -> bytes:
        with contextlib.closing(http.client.HTTPConnection(self.address, 8500, timeout=30)) as link:
            link.request(method, f"/v1/{path}", body)
            answer = link.getresponse()
            if answer.status != 200:
                raise OSError(f"{method} {path}: {answer.status} {answer.read()!r}")
            return answer.read()


@contextlib.contextmanager
def start(binary: str, is_fair: bool, environment: dict[str, str]) -> Iterator[Server]:
    address = f"127.{random.randrange(20, 220)}.{random.randrange(250)}.1"
    with tempfile.TemporaryDirectory() as folder, Path(folder, "log").open("w") as log:
        command = [binary, "agent", "-server", "-bootstrap-expect=1", f"-data-dir={folder}/data", f"-bind={address}", f"-client={address}"]
        command += ["-hcl", f"limits {{ fairness = {json.dumps(is_fair)} }}"]
        with subprocess.Popen(command, stdout=log, stderr=log, env=os.environ | environment) as agent:
            try:
                server = Server(address, Path(log.name))
                while not is_ready(server):
                    if agent.poll() is not None:
                        sys.exit(server.log.read_text())
                    time.sleep(0.1)
                yield server
            finally:
                agent.kill()


def is_ready(server: Server) -> bool:
    try:
        return server.ask("PUT", "kv/ready").strip() == b"true"
    except OSError:
        return False


def read(server: Server, seconds: float) -> list[float]:
    """Returns the time of each read in milliseconds."""
    waits_ms = []
    with contextlib.closing(http.client.HTTPConnection(server.address, 8500, timeout=60, source_address=("127.0.0.2", 0))) as link:
        end = time.perf_counter() + seconds
        while (sent := time.perf_counter()) < end:
            link.request("GET", "/v1/catalog/services")
            answer = link.getresponse()
            answer.read()
            waits_ms.append((time.perf_counter() - sent) * 1000)
            server.failed += answer.status != 200
            time.sleep(max(0, sent + 1 / READS_PER_SECOND - time.perf_counter()))
    # The first read also opens the connection.
    return waits_ms[1:] or waits_ms


def run_round(server: Server, script: str, seconds: float, onset_seconds: float = 0) -> None:
    """Reads beside wrk. The rate of wrk includes the onset; the times of the reader do not."""
    command = ["wrk", "-t1", "-d1h", "--timeout=60s", "-c128", "-s", script, f"http://{server.address}:8500"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as wrk:
        try:
            read(server, onset_seconds)
            server.waits_ms += read(server, seconds)
        finally:
            wrk.send_signal(signal.SIGINT)
        report = wrk.communicate()[0]
    server.rates.append(float(re.findall(r"Requests/sec: +([\d.]+)", report)[0]))
    server.failed += sum(map(int, re.findall(r"Non-2xx or 3xx responses: (\d+)", report)))
    server.failed += sum(int(count) for line in re.findall(r"Socket errors.*", report) for count in re.findall(r"\d+", line))


def percentile(values: list[float], percent: int) -> float:
    return sorted(values)[(len(values) - 1) * percent // 100]


def measure(binary: str, case: str, seconds: float, rounds: int) -> bool:
    environment = {"DOTNET_PROCESSOR_COUNT": "1"} if case == "writer-1" else {}
    with start(binary, False, environment) as off, start(binary, True, environment) as on, tempfile.NamedTemporaryFile("w") as script:
        script.write(FLOOD_SCRIPT if case == "flood" else WRITER_SCRIPT)
        script.flush()
        idle_ms = read(on, seconds / 2)
        if case == "flood":
            for server in (off, on):
                for first in range(0, 2000, 50):
                    nodes = [{"Node": f"node-{number}", "Address": "192.0.2.1"} for number in range(first, first + 50)]
                    server.ask("PUT", "txn", json.dumps([{"Node": {"Verb": "set", "Node": node}} for node in nodes]))
                run_round(server, script.name, seconds / 2, FLOOD_ONSET_SECONDS if server is on else 1)
        else:
            for number in range(rounds):
                for server in (off, on) if number % 2 == 0 else (on, off):
                    run_round(server, script.name, seconds)
        slowed = on.log.read_text().count("is slowed")

    speed = sum(on.rates) / sum(off.rates)
    idle_p99, off_p99, on_p99 = (percentile(waits_ms, 99) for waits_ms in (idle_ms, off.waits_ms, on.waits_ms))
    is_protected = on_p99 <= max(off_p99 / 2, 2 * idle_p99)
    is_met = on.failed == 0 and (slowed > 0 and is_protected if case == "flood" else speed >= 0.9 and on_p99 <= 2 * off_p99)
    print(f"{case}: {'met' if is_met else 'MISSED'}; slowed {slowed} times")
    print(f"  idle  reader p50 {percentile(idle_ms, 50):.2f} ms, p99 {idle_p99:.2f} ms")
    for name, server, p99 in (("off", off, off_p99), ("on", on, on_p99)):
        rates = " ".join(f"{rate:.0f}" for rate in server.rates)
        p50 = percentile(server.waits_ms, 50)
        print(f"  {name:4}  reader p50 {p50:.2f} ms, p99 {p99:.2f} ms; wrk {rates} a second; {server.failed} failed")
    print(f"  wrk on/off {speed:.2f}; reader's p99 on/off {on_p99 / off_p99:.2f}, on/idle {on_p99 / idle_p99:.1f}", flush=True)
    return is_met


def main() -> int:
    cases = ["writer", "writer-1", "flood"]
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary")
    parser.add_argument("cases", nargs="*", metavar="CASE", default=cases)
    parser.add_argument("--seconds", type=float, default=6, help="length of a round; more than 4, or no client is ever slowed")
    parser.add_argument("--rounds", type=int, default=8)
    given = parser.parse_intermixed_args()
    if not set(given.cases) <= set(cases) or given.seconds <= 0 or given.rounds < 1:
        parser.error(f"the cases are {', '.join(cases)}; seconds and rounds must be positive")
    results = [measure(given.binary, case, given.seconds, given.rounds) for case in given.cases]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
