"""Runs wrk, h2load, dnsperf and dns_loop.c. A run with a wrong status, a socket error or a lost query is a failure."""

import contextlib
import re
import signal
import struct
import subprocess
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from lab import HTTP_PORT, HTTPS_PORT, Failure, Lab, Server, run

# The requests are made before the run, so that wrk spends its time on sockets.
SCRIPT = """
local requests, count = {}, 0
function init()
  for line in io.lines("REQUESTS") do
    local method, path, body = line:match("(%S+) (%S+) ?(.*)")
    requests[#requests + 1] = wrk.format(method, path, nil, body ~= "" and body or nil)
  end
end
function request()
  count = count + 1
  return requests[count % #requests + 1]
end
function done(summary, latency)
  local errors = summary.errors
  print("result", summary.requests, summary.duration, latency:percentile(99), errors.status,
    errors.connect + errors.read + errors.write + errors.timeout)
end
"""


@dataclass(frozen=True)
class Sample:
    requests: int
    rate: float
    processor_us: float
    p99_ms: float = 0


class Wrk:
    """Sends the given requests in turn. A request is a line: method, path, and an optional body."""

    def __init__(
        self, lab: Lab, server: Server, requests: Sequence[str], connections: int = 64, is_https: bool = False, threads: int = 1
    ) -> None:
        script = lab.write(SCRIPT.replace("REQUESTS", str(lab.write("\n".join(requests)))))
        url = f"https://{server.address}:{HTTPS_PORT}" if is_https else f"http://{server.address}:{HTTP_PORT}"
        token = ["-H", f"X-Consul-Token: {server.token}"] if server.token else []
        self._server = server
        self._command = ["wrk", f"-t{threads}", f"-c{connections}", "--timeout=20s", "-s", str(script), *token, url]

    def __call__(self, seconds: int) -> Sample:
        before = self._server.processor_seconds()
        return self._parse(run([*self._command, f"-d{seconds}s"]), before)

    @contextlib.contextmanager
    def meanwhile(self) -> Iterator[list[Sample]]:
        """Runs as long as the block does. Afterwards the list holds the result."""
        result: list[Sample] = []
        before = self._server.processor_seconds()
        with subprocess.Popen([*self._command, "-d1h"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as wrk:
            try:
                yield result
            finally:
                wrk.send_signal(signal.SIGINT)
                report = wrk.communicate()[0]
        result.append(self._parse(report, before))

    def _parse(self, report: str, processor_before: float) -> Sample:
        used = self._server.processor_seconds() - processor_before
        found = re.search(r"^result\t(.*)", report, re.MULTILINE)
        if found is None:
            raise Failure(f"wrk gave no result: {report[-400:]!r}")
        requests, duration_us, p99_us, refused, broken = map(float, found[1].split())
        if refused or broken or not requests:
            raise Failure(f"{self._server.address} gave {requests:.0f} answers, {refused:.0f} of them errors; {broken:.0f} socket errors")
        return Sample(int(requests), requests / duration_us * 1e6, used / requests * 1e6, p99_us / 1000)


class H2load:
    """Sends the given GETs over HTTP/2 with TLS: four at a time on each of 16 connections."""

    def __init__(self, lab: Lab, server: Server, requests: Sequence[str]) -> None:
        paths, url = lab.write("".join(f"{request.split()[1]}\n" for request in requests)), f"https://{server.address}:{HTTPS_PORT}"
        self._server = server
        self._command = ["h2load", "-c16", "-m4", "-H", f"X-Consul-Token: {server.token}", "-i", str(paths), "-B", url]

    def __call__(self, seconds: int) -> Sample:
        before = self._server.processor_seconds()
        report = run([*self._command, f"-D{seconds}"])
        found = re.search(r"protocol: h2.* 0 failed.*codes: ([1-9]\d*) 2xx, 0 3xx, 0 4xx, 0 5xx", report, re.DOTALL)
        if found is None:
            raise Failure(f"{self._server.address} failed over HTTP/2: {report[-900:]!r}")
        answers = int(found[1])
        return Sample(answers, answers / seconds, (self._server.processor_seconds() - before) / answers * 1e6)


class Dnsperf:
    """Eight clients for each thread send the given queries in turn. A query is a line: name and type."""

    def __init__(self, lab: Lab, server: Server, queries: Sequence[str], threads: int = 1) -> None:
        self._server = server
        clients = ["-T", str(threads), "-c", str(8 * threads)]
        self._command = ["dnsperf", "-s", server.address, "-p", "8600", *clients, "-d", str(lab.write("\n".join(queries) + "\n"))]

    def __call__(self, seconds: int) -> Sample:
        before = self._server.processor_seconds()
        report = run([*self._command, "-l", seconds])
        used = self._server.processor_seconds() - before

        def number(label: str) -> float:
            found = re.search(rf"{label} +([\d.]+)", report)
            return float(found[1]) if found else 0

        sent, answered = number("Queries sent:"), number("NOERROR")
        if answered != sent or not sent:
            raise Failure(f"{self._server.address} answered {answered:.0f} of {sent:.0f} DNS queries without an error")
        return Sample(int(sent), number("Queries per second:"), used / sent * 1e6)


def dns_question(service: str, kind: int = 1) -> bytes:
    name = b"".join(bytes([len(label)]) + label.encode() for label in (service, "service", "consul", ""))
    return struct.pack(">6H", 1, 0, 1, 0, 0, 0) + name + struct.pack(">2H", kind, 1)


class DnsLoop:
    """Asks for the addresses of the services in turn, in a closed loop. Only answers within the time count, and each must have records."""

    def __init__(self, lab: Lab, server: Server, services: Sequence[str], in_flight: int) -> None:
        program = lab.folder / "dns_loop"
        if not program.exists():
            run(["cc", "-O2", "-o", program, Path(__file__).with_name("dns_loop.c")])
        questions = lab.write(b"".join(bytes([len(packet)]) + packet for packet in map(dns_question, services)))
        self._server = server
        self._command = [program, server.address, questions, in_flight]

    def __call__(self, seconds: int) -> Sample:
        before = self._server.processor_seconds()
        answers = int(run([*self._command, seconds]))
        if not answers:
            raise Failure(f"{self._server.address} answered no DNS question within {seconds} s")
        return Sample(answers, answers / seconds, (self._server.processor_seconds() - before) / answers * 1e6)
