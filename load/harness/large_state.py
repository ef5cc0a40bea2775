"""What a large catalog costs one server:  python3 load/harness/large_state.py BINARY [INSTANCES] [--churn MINUTES] [--rate CHANGES]

Each instance has two tags, a meta pair and a check; a node has 20 instances, and there are 5,000 services. A million take some minutes.
Goals for a million: 1 GB of own memory, 1.2 GB at the peak of a restart, a restart in 7 s, 54 s of processor time to fill, no stall of
100 ms, and answers within 10 ms after a change.
"""

import argparse
import contextlib
import http.client
import json
import multiprocessing
import sys
import time
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from lab import HTTP_PORT, Failure, Server, choose_network, open_lab

Operation = dict[str, Any]

INSTANCES_PER_NODE, SERVICES = 20, 5000
START_SECONDS = 600
# An agent that has been quiet for this long has compacted its heap.
REST_SECONDS = 25
# A prime, so that consecutive steps go to distant instances, and come to each one in turn.
STRIDE = 7919


class Client:
    """One kept connection to a server."""

    def __init__(self, server: Server) -> None:
        self._headers = {"X-Consul-Token": server.token} if server.token else {}
        self._connection = http.client.HTTPConnection(server.address, HTTP_PORT, timeout=300)

    def call(self, method: str, path: str, body: str | None = None) -> bytes:
        self._connection.request(method, "/v1/" + path, body, self._headers)
        response = self._connection.getresponse()
        text = response.read()
        if response.status != 200:
            raise Failure(f"{path}: {response.status} {text[:200]!r}")
        return text

    def transact(self, operations: Sequence[Operation]) -> None:
        self.call("PUT", "txn", json.dumps(operations))


def node_of(number: int) -> str:
    return f"host-{number // INSTANCES_PER_NODE:06}"


def service_of(number: int) -> str:
    return f"service-{number * 7 % SERVICES:04}"


def instance(number: int, status: str = "passing", port: int = 0, id_suffix: str = "", name_suffix: str = "") -> list[Operation]:
    """The operations of a transaction that set an instance and its check."""
    node, identifier = node_of(number), f"{service_of(number)}-{number}{id_suffix}"
    service = {"ID": identifier, "Service": service_of(number) + name_suffix, "Port": 20000 + number % INSTANCES_PER_NODE + port,
               "Tags": ["prod", "v2"], "Meta": {"team": "payments"}}
    check = {"Node": node, "CheckID": f"service:{identifier}", "Name": "HTTP check", "Status": status, "ServiceID": identifier,
             "Output": "HTTP GET /health: 200 OK"}
    return [{"Service": {"Verb": "set", "Node": node, "Service": service}}, {"Check": {"Verb": "set", "Check": check}}]


def change(step: int, count: int, port: int = 100) -> list[Operation]:
    """Gives one of `count` instances another port. Every hundredth turns critical."""
    return instance(step * STRIDE % count, "critical" if step % 100 == 0 else "passing", port)


def fill(client: Client, count: int) -> None:
    """Registers the instances, with one transaction for each node."""
    for host, first in enumerate(range(0, count, INSTANCES_PER_NODE)):
        node = {"Node": node_of(first), "Address": f"10.{host >> 16}.{host >> 8 & 255}.{host & 255}"}
        numbers = range(first, min(count, first + INSTANCES_PER_NODE))
        client.transact([{"Node": {"Verb": "set", "Node": node}}, *(operation for number in numbers for operation in instance(number))])


def ping(server: Server, longest: Any) -> None:
    client = Client(server)
    while True:
        began = time.monotonic()
        client.call("GET", "status/leader?stale")
        longest.value = max(longest.value, time.monotonic() - began)
        time.sleep(0.005)


@contextlib.contextmanager
def stalls(server: Server) -> Iterator[Any]:
    """Asks a trivial question every 5 ms from another process. The result's `value` is the longest wait in seconds, and can be reset."""
    longest = multiprocessing.Value("d", 0)
    pinger = multiprocessing.Process(target=ping, args=(server, longest), daemon=True)
    pinger.start()
    try:
        yield longest
    finally:
        pinger.kill()
        pinger.join()


def megabytes(server: Server, field: str = "RssAnon") -> float:
    return server.status(field) / 1024


def restart(server: Server) -> float:
    """Kills the server and starts it. Returns the seconds until it accepts a write."""
    server.kill()
    began = time.monotonic()
    server.start()
    while time.monotonic() < began + START_SECONDS and server.process.poll() is None:
        with contextlib.suppress(OSError, http.client.HTTPException, Failure):
            server.ask("PUT", "/v1/kv/probe", "x")
            return time.monotonic() - began
        time.sleep(0.05)
    raise Failure(f"the server did not start. Its log ends: {server.log.read_text()[-400:]!r}")


def measure(server: Server, count: int) -> None:
    client = Client(server)
    with stalls(server) as longest:
        fill(client, count)
        print(f"fill: {server.processor_seconds():.0f} s of processor time, longest stall {longest.value * 1000:.0f} ms", flush=True)
        time.sleep(REST_SECONDS)
        print(f"own memory: {megabytes(server):.0f} MB, {megabytes(server) * 1024 / count:.2f} KB for an instance", flush=True)
        longest.value = 0
        for step in range(60_000):
            client.transact(change(step, count))
        print(f"60,000 changes: longest stall {longest.value * 1000:.0f} ms", flush=True)
        for path in ("catalog/services", "health/state/critical", "health/service/service-0007"):
            before = server.processor_seconds()
            for step in range(20):
                client.transact(instance(1, port=200 + step + len(path) * 20))
                size = len(client.call("GET", path))
            print(f"{path} after a change: {(server.processor_seconds() - before) * 50:.1f} ms for {size // 1024} KB", flush=True)
    took = restart(server)
    print(f"restart: {took:.1f} s, {server.processor_seconds():.1f} s of processor time, peak {megabytes(server, 'VmHWM'):.0f} MB")


def churn_step(client: Client, step: int, count: int) -> None:
    """Each round visits every instance. A quarter each is changed, or comes back as it was, with a new id, or also with a new name."""
    number, this_round = step * STRIDE % count, step // count + 1
    has_new_id, has_new_name = number % 4 >= 2, number % 4 == 3
    suffix, last_suffix = f"-r{this_round}", f"-r{this_round - 1}" if this_round > 1 else ""
    if number % 4 != 0:
        last_id = f"{service_of(number)}-{number}{last_suffix if has_new_id else ''}"
        client.call("PUT", "catalog/deregister", json.dumps({"Node": node_of(number), "ServiceID": last_id}))
    status = "critical" if (step + this_round) % 101 == 0 else "passing"
    client.transact(instance(number, status, this_round % 1000, suffix if has_new_id else "", suffix if has_new_name else ""))
    if step % 11 == 0:
        client.call("GET", f"health/service/{service_of(number)}{suffix if has_new_name else ''}")
    if step % 101 == 0:
        client.call("GET", f"catalog/node/{node_of(number)}")
    if step % 5003 == 0:
        client.call("GET", "catalog/services")
        client.call("GET", "health/state/critical")


def churn(server: Server, count: int, minutes: float, rate: int) -> None:
    if count % STRIDE == 0:
        raise Failure(f"the number of instances must not be a multiple of {STRIDE}")
    client = Client(server)
    fill(client, count)
    print(f"filled: own memory {megabytes(server):.0f} MB", flush=True)
    began, step = time.monotonic(), 0
    samples: list[float] = []
    for second in range(1, max(4, round(minutes * 60)) + 1):
        while step < second * rate and time.monotonic() < began + second:
            time.sleep(max(0, began + step / rate - time.monotonic()))
            churn_step(client, step, count)
            step += 1
        time.sleep(max(0, began + second - time.monotonic()))
        samples.append(megabytes(server))
        if second % 60 == 0:
            minute = samples[-60:]
            print(f"minute {second // 60}: own memory {min(minute):.0f} to {max(minute):.0f} MB, {step:,} changes", flush=True)
    # The least value of a stretch has the least garbage. The first quarter fills what grows up to a bound.
    quarter = len(samples) // 4
    early, late = min(samples[quarter : 2 * quarter]), min(samples[-quarter:])
    print(f"growth: {late - early:+.1f} MB, from {early:.0f} to {late:.0f} MB, at {step / len(samples):.0f} changes a second")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("binary", type=Path)
    parser.add_argument("instances", type=int, nargs="?", default=1_000_000)
    parser.add_argument("--churn", type=float, metavar="MINUTES", help="change and replace instances for this long, and watch the memory")
    parser.add_argument("--rate", type=int, default=500, metavar="CHANGES", help="changes a second of the churn (500)")
    options = parser.parse_args()
    if options.instances < 2 or options.rate < 1:
        parser.error("it takes at least two instances, and one change a second")
    try:
        with open_lab(choose_network()) as lab:
            server = lab.server(options.binary.resolve(), {"disable_update_check": True})
            if options.churn is None:
                measure(server, options.instances)
            else:
                churn(server, options.instances, options.churn, options.rate)
    except Failure as failure:
        sys.exit(str(failure))


if __name__ == "__main__":
    main()
