"""Deeds that are one run of a check, by the client agent or by HAProxy. The target of the checks counts the runs."""

import csv
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, Literal

import rivals
from everyday_pair import Pair
from lab import HTTP_PORT, HTTPS_PORT, Failure, Lab, Server, find_tool
from meters import Meter, allocated_bytes, microseconds

# A whole number of intervals, which are a second long.
WINDOW_SECONDS = 2
# Without `linger`, HAProxy resets a connection before the target has accepted it.
HAPROXY_TCP = "option tcp-check\ntcp-check connect linger"


class Target:
    """An nginx that counts its connections, and a file to which each run of a script adds a byte."""

    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        self.file = lab.write("")
        self._nginx = rivals.start_nginx(lab, "location / { return 200 ok; } location /count { stub_status; }", "ssl")
        self._nginx.until("answer", lambda: self._nginx.ask("GET", "/"))
        self._readings = 0
        self.address = self._nginx.address

    def runs(self) -> int:
        """Only the difference of two results has a meaning."""
        self._readings += 1
        accepted = int(self._nginx.ask("GET", "/count").body.splitlines()[2].split()[0])
        return accepted - self._readings + self.file.stat().st_size


@dataclass(frozen=True)
class Check:
    """So many checks run once a second, and must pass all the time. The figures are for the process that runs them, with its idle work."""

    kind: Literal["TCP", "HTTP", "HTTPS", "script"]
    target: Target
    count: int = 100

    def microseconds(self, pair: Pair, _seconds: float) -> float:
        return self._at_agent(pair, microseconds)

    def allocated(self, pair: Pair, _requests: int) -> float:
        return self._at_agent(pair, allocated_bytes)

    def microseconds_of_haproxy(self, _seconds: float) -> float:
        haproxy = self._start_haproxy()

        def states() -> list[tuple[str, str]]:
            rows = csv.DictReader(haproxy.ask("GET", "/;csv").body.decode().splitlines())
            return [(row["check_status"].removeprefix("* "), row["chkfail"]) for row in rows if row["svname"].startswith("probe")]

        haproxy.until("pass its checks", lambda: sum(status.endswith("OK") for status, _ in states()) == self.count, 0.2)
        cost = self._of_one_run(haproxy, microseconds, states)
        haproxy.kill()
        return cost

    def _at_agent(self, pair: Pair, meter: Meter) -> float:
        def states() -> Any:
            return pair.server.json("GET", "/v1/health/checks/probed")

        checks = [self._definition() | {"Name": "probe", "Interval": "1s"}] * self.count
        pair.client.ask("PUT", "/v1/agent/service/register", {"Name": "probed", "Checks": checks})
        try:
            pair.client.until("pass its checks", lambda: sum(each["Status"] == "passing" for each in states()) == self.count, 0.2)
            return self._of_one_run(pair.client, meter, states)
        finally:
            pair.client.ask("PUT", "/v1/agent/service/deregister/probed")
            pair.client.until("remove its checks", lambda: not states())

    def _of_one_run(self, runner: Server, meter: Meter, states: Callable[[], object]) -> float:
        """A run that fails leaves a trace in the states: a higher index, or a count."""
        passing = states()
        used = meter([runner])
        before = self.target.runs()
        time.sleep(WINDOW_SECONDS)
        runs = self.target.runs() - before
        total = used()
        if states() != passing or runs == 0:
            raise Failure(f"a {self.kind} check of {runner.address} has failed, or none has reached its target")
        if (share := runs / self.count / WINDOW_SECONDS) < 0.9:
            print(f" (made only {share:.0%} of the runs)", end="", file=sys.stderr)
        return total / runs

    def _definition(self) -> dict[str, object]:
        definitions: dict[str, dict[str, object]] = {
            "TCP": {"TCP": f"{self.target.address}:{HTTP_PORT}"},
            "HTTP": {"HTTP": f"http://{self.target.address}:{HTTP_PORT}/"},
            "HTTPS": {"HTTP": f"https://{self.target.address}:{HTTPS_PORT}/", "TLSSkipVerify": True},
            "script": {"Args": ["/bin/sh", "-c", 'echo >> "$0"', str(self.target.file)]},
        }
        return definitions[self.kind]

    def _start_haproxy(self) -> Server:
        lab = self.target.lab
        address = lab.free_address()
        port = f"{HTTPS_PORT} ssl verify none no-ssl-reuse" if self.kind == "HTTPS" else HTTP_PORT
        lines = ["global", "nbthread 1", "maxconn 100", "defaults", "mode http"]
        lines += [f"timeout {what} 10s" for what in ("connect", "client", "server")]
        lines += ["frontend states", f"bind {address}:{HTTP_PORT}", "stats uri /"]
        lines += ["backend probed", HAPROXY_TCP if self.kind == "TCP" else "option httpchk GET /"]
        lines += [f"server probe{number} {self.target.address}:{port} check inter 1s" for number in range(self.count)]
        return lab.start(address, [find_tool("haproxy"), "-db", "-f", lab.write("\n".join(lines) + "\n")])
