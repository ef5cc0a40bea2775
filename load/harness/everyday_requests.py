"""Deeds that are a request to the client agent, or a run of the command line."""

import json
import re
import resource
import time
from dataclasses import dataclass
from pathlib import Path

from everyday_pair import TURNS, Pair, text_of
from lab import HTTP_PORT, HTTPS_PORT, PATIENCE_SECONDS, Failure, run
from meters import Meter, allocated_bytes, microseconds

SCRIPT = Path(__file__).with_name("everyday.lua")
CONNECTIONS = 8
# The last answer leaves some work behind, such as the sync of a service with the catalog.
AFTERMATH_SECONDS = 0.05


@dataclass(frozen=True)
class Request:
    """Each answer must contain the expected text. The figures are for both agents.

    In path and body, @N is a new number for each request, and @K one of TURNS. @S changes between passing and warning for each @K.
    @I in the path is the ID of a session.
    """

    method: str
    path: str
    expected: str
    body: object = ""
    is_operator: bool = False
    is_closing: bool = False
    is_https: bool = False

    def microseconds(self, pair: Pair, seconds: float) -> float:
        return self._repeat(pair, microseconds, CONNECTIONS, seconds, least=CONNECTIONS)

    def allocated(self, pair: Pair, requests: int) -> float:
        """Uses one connection, so that the count does not depend on how requests fall into batches."""
        return self._repeat(pair, allocated_bytes, connections=1, seconds=0, least=requests)

    def _repeat(self, pair: Pair, meter: Meter, connections: int, seconds: float, least: int) -> float:
        address = pair.client.address
        url = f"https://{address}:{HTTPS_PORT}" if self.is_https else f"http://{address}:{HTTP_PORT}"
        wrk = ["wrk", "-t1", f"-c{connections}", f"-d{int(seconds) + PATIENCE_SECONDS}s", "-s", SCRIPT]
        wrk += ["-H", f"X-Consul-Token: {pair.client.token if self.is_operator else pair.token}"]
        wrk += ["-H", f"Connection: {'close' if self.is_closing else 'keep-alive'}"]
        body = pair.lab.write(self.body if isinstance(self.body, str) else json.dumps(self.body))
        # No program answers a million requests a second, so the clock gives numbers that no earlier round has used.
        first_number = time.time_ns() // 1000 % 10**11
        words = [self.method, f"/v1/{self.path}".replace("@I", pair.session), body, self.expected, seconds, least, first_number, TURNS]
        used = meter([pair.server, pair.client])
        report = run([*wrk, url, "--", *words])
        time.sleep(AFTERMATH_SECONDS)
        found = re.search(r"^answered (\d+)", report, re.MULTILINE)
        if found is None:
            raise Failure(f"{address} left a request without an answer: {report[-400:]!r}")
        return used() / int(found[1])


@dataclass(frozen=True)
class KvGet:
    """The figure is the time of the command's own process."""

    is_https: bool = False

    def microseconds(self, pair: Pair, seconds: float) -> float:
        flags = [f"-http-addr={pair.client.address}:{HTTP_PORT}"]
        if self.is_https:
            flags = [f"-http-addr=https://{pair.client.address}:{HTTPS_PORT}", f"-ca-file={pair.certificate}", "-tls-server-name=load"]
        before = seconds_of_children()
        end = time.monotonic() + seconds
        runs = 0
        while runs == 0 or time.monotonic() < end:
            output = run([pair.binary, "kv", "get", *flags, f"-token={pair.token}", "apps/app1/k1"])
            if output.strip() != text_of(200):
                raise Failure(f"kv get printed {output[:200]!r}")
            runs += 1
        return (seconds_of_children() - before) * 1e6 / runs


def seconds_of_children() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime
