#!/usr/bin/env python3
"""Measures what fairness gives a light client beside a flood, and what it costs the heavy client. Needs wrk.

    load/fairness.py out/praetor [--seconds S] [--rounds N] [CASE...]

The heavy client has 128 connections. The light one has another address, and sends ten requests a second.
Rounds alternate between two servers, with fairness off and on. The exit code is 1 if it does not halve the light client's p99.
"""

import argparse
import contextlib
import http.client
import json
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

REQUESTS_PER_SECOND = 10
# An agent needs four seconds to slow a client, and some more to find its share.
ONSET_SECONDS = 7
NODES = 5000
KEYS = 5000


@dataclass(frozen=True)
class Case:
    heavy: str  # The arguments of wrk.format, in Lua. `n` counts the requests.
    light: str
    through_client: bool = False


FILTER = f'"GET", "/v1/catalog/nodes?filter=Meta.rack==r" .. n % 50 .. "+and+Node!=node" .. n % {NODES}'
CASES = {
    "filter": Case(FILTER, "GET kv/app/1/?recurse"),
    "list": Case('"GET", "/v1/kv/app/?recurse"', "GET kv/app/1/?recurse"),
    "txn": Case('"PUT", "/v1/txn", nil, txn', "PUT kv/light"),
    "large": Case('"PUT", "/v1/kv/load/" .. n % 100, nil, n .. large', "PUT kv/light"),
    "client": Case(FILTER, "GET kv/app/1/?recurse", through_client=True),
}
SCRIPT = """
local n, value, large, operations = 0, string.rep("v", 1024), string.rep("v", 256 * 1024), {}
for i = 1, 64 do
  operations[i] = '{"KV": {"Verb": "set", "Key": "load/' .. i .. '", "Value": "' .. value .. '"}}'
end
local txn = "[" .. table.concat(operations, ",") .. "]"
request = function()
  n = n + 1
  return wrk.format(HEAVY)
end
"""


@dataclass
class Server:
    address: str
    log: Path
    rates: list[float] = field(default_factory=list)
    waits_ms: list[list[float]] = field(default_factory=list)
    failed: int = 0

    def ask(self, method: str, path: str, body: str | None = None) -> bytes:
        with contextlib.closing(http.client.HTTPConnection(self.address, 8500, timeout=30)) as link:
            link.request(method, f"/v1/{path}", body)
            answer = link.getresponse()
            if answer.status != 200:
                raise OSError(f"{method} {path}: {answer.status} {answer.read()!r}")
            return answer.read()


@contextlib.contextmanager
def start(binary: str, is_fair: bool, join: Server | None = None) -> Iterator[Server]:
    address = f"127.{random.randrange(20, 220)}.{random.randrange(250)}.1"
    with tempfile.TemporaryDirectory() as folder, Path(folder, "log").open("w") as log:
        command = [binary, "agent", f"-data-dir={folder}/data", f"-bind={address}", f"-client={address}", f"-node=at-{address}"]
        command += [f"-retry-join={join.address}"] if join else ["-server", "-bootstrap-expect=1"]
        command += ["-hcl", f"limits {{ fairness = {json.dumps(is_fair)} }}"]
        with subprocess.Popen(command, stdout=log, stderr=log) as agent:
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


def fill(server: Server) -> None:
    nodes = [{"Node": f"node{n}", "Address": "192.0.2.1", "Meta": {"rack": f"r{n % 50}"}} for n in range(NODES)]
    operations: list[object] = [{"Node": {"Verb": "set", "Node": node}} for node in nodes]
    operations += [{"KV": {"Verb": "set", "Key": f"app/{n // 10}/{n}", "Value": "dmFs" * 32}} for n in range(KEYS)]
    for first in range(0, len(operations), 50):
        server.ask("PUT", "txn", json.dumps(operations[first : first + 50]))


def ask_lightly(server: Server, request: str, seconds: float) -> list[float]:
    """Returns the time of each request in milliseconds."""
    method, path = request.split()
    waits_ms = []
    with contextlib.closing(http.client.HTTPConnection(server.address, 8500, timeout=60, source_address=("127.0.0.2", 0))) as link:
        end = time.perf_counter() + seconds
        while (sent := time.perf_counter()) < end:
            link.request(method, f"/v1/{path}", str(sent).encode() if method == "PUT" else None)
            answer = link.getresponse()
            answer.read()
            waits_ms.append((time.perf_counter() - sent) * 1000)
            server.failed += answer.status != 200
            time.sleep(max(0, sent + 1 / REQUESTS_PER_SECOND - time.perf_counter()))
    # The first request also opens the connection.
    return waits_ms[1:] or waits_ms


def run_round(server: Server, script: str, light: str, seconds: float) -> None:
    """The rate of wrk includes the onset; the times of the light client do not."""
    command = ["wrk", "-t1", "-d1h", "--timeout=60s", "-c128", "-s", script, f"http://{server.address}:8500"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as wrk:
        try:
            ask_lightly(server, light, ONSET_SECONDS)
            server.waits_ms.append(ask_lightly(server, light, seconds))
        finally:
            wrk.send_signal(signal.SIGINT)
        report = wrk.communicate()[0]
    server.rates.append(float(re.findall(r"Requests/sec: +([\d.]+)", report)[0]))
    server.failed += sum(map(int, re.findall(r"Non-2xx or 3xx responses: (\d+)", report)))
    server.failed += sum(int(count) for line in re.findall(r"Socket errors.*", report) for count in re.findall(r"\d+", line))


def percentile(values: list[float], percent: int) -> float:
    return sorted(values)[(len(values) - 1) * percent // 100]


def measure(binary: str, name: str, seconds: float, rounds: int) -> bool:
    case = CASES[name]
    with contextlib.ExitStack() as stack:
        off, on = servers = [stack.enter_context(start(binary, is_fair)) for is_fair in (False, True)]
        for server in servers:
            fill(server)
        if case.through_client:
            off, on = stack.enter_context(start(binary, False, off)), stack.enter_context(start(binary, True, on))
        script = stack.enter_context(tempfile.NamedTemporaryFile("w"))
        script.write(SCRIPT.replace("HEAVY", case.heavy))
        script.flush()
        idle_ms = ask_lightly(on, case.light, 1)
        for server in (off, on) * rounds:
            run_round(server, script.name, case.light, seconds)
        slowed = sum(log.read_text().count("is slowed") for log in {on.log, servers[1].log})

    speed = sum(on.rates) / sum(off.rates)
    off_p99, on_p99 = (percentile(sum(server.waits_ms, []), 99) for server in (off, on))
    is_met = on.failed == 0 and slowed > 0 and on_p99 <= off_p99 / 2
    print(f"{name}: {'met' if is_met else 'MISSED'}; slowed {slowed} times; p50 without a flood {percentile(idle_ms, 50):.1f} ms")
    for label, server, p99 in (("off", off, off_p99), ("on", on, on_p99)):
        print(f"  {label:3}  p50 {percentile(sum(server.waits_ms, []), 50):.1f} ms, p99 {p99:.1f} ms; {server.failed} failed")
        for waits_ms, rate in zip(server.waits_ms, server.rates, strict=True):
            print(f"       round: p50 {percentile(waits_ms, 50):.1f} ms, p99 {percentile(waits_ms, 99):.1f} ms; wrk {rate:.0f} a second")
    print(f"  on/off: p99 {on_p99 / off_p99:.2f}, rate of wrk {speed:.2f}", flush=True)
    return is_met


def main() -> int:
    cases = list(CASES)
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary")
    parser.add_argument("cases", nargs="*", metavar="CASE", default=cases)
    parser.add_argument("--seconds", type=float, default=5, help="length of a round, after the onset")
    parser.add_argument("--rounds", type=int, default=2)
    given = parser.parse_intermixed_args()
    if not set(given.cases) <= set(cases) or given.seconds <= 0 or given.rounds < 1:
        parser.error(f"the cases are {', '.join(cases)}; seconds and rounds must be positive")
    results = [measure(given.binary, case, given.seconds, given.rounds) for case in given.cases]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
