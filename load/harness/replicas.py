"""What equal replicas cost:  python3 load/harness/replicas.py BINARY [INSTANCES]

Three servers compare a large catalog, take a snapshot of it, and get a write every 10 ms meanwhile. Then a secondary datacenter takes
writes beside few and many tokens. Goals: a million instances are compared in 15 s of one core, no write waits longer than beside a
snapshot, and a write through a secondary takes at most 1.5 times as long with 10,000 tokens as with ten.
"""

import argparse
import json
import signal
import statistics
import time
import uuid
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from functools import partial
from pathlib import Path

from lab import Lab, Server, acl_config, choose_network, open_lab
from large_state import INSTANCES_PER_NODE, Client, instance, node_of

INSTANCES_IN_A_TRANSACTION = 1000
WRITE_PERIOD_SECONDS = 0.01
WRITES_BETWEEN_LOOKS = 20
SECONDARY_WRITES = 200
NO_SNAPSHOTS = {"raft_snapshot_threshold": 100_000_000, "raft_snapshot_interval": "1s"}


def fill(server: Server, count: int) -> None:
    client = Client(server)
    for first in range(0, count, INSTANCES_IN_A_TRANSACTION):
        numbers = range(first, min(first + INSTANCES_IN_A_TRANSACTION, count))
        nodes = [{"Node": {"Verb": "set", "Node": {"Node": node_of(number), "Address": "10.0.0.1"}}}
                 for number in numbers[::INSTANCES_PER_NODE]]
        client.transact(nodes + [operation for number in numbers for operation in instance(number)])


def measure(what: str, servers: list[Server], is_done: Callable[[], bool]) -> None:
    """Writes until the work is done, and prints the most that a server has spent, and the delays of the writes."""
    client = Client(servers[0])
    before = [server.processor_seconds() for server in servers]
    begun = time.monotonic()
    delays: list[float] = []
    while not delays or not is_done():
        for _ in range(WRITES_BETWEEN_LOOKS):
            sent = time.monotonic()
            client.call("PUT", "kv/probe", str(sent))
            delays.append(1000 * (time.monotonic() - sent))
            time.sleep(WRITE_PERIOD_SECONDS)
    spent = max(server.processor_seconds() - seconds for server, seconds in zip(servers, before, strict=True))
    percentiles = statistics.quantiles(delays, n=100, method="inclusive")
    print(f"{what}: {time.monotonic() - begun:.1f} s, {spent:.1f} s of processor time at one server;"
          f" writes p50 {percentiles[49]:.1f} ms, p99 {percentiles[98]:.1f} ms, longest {max(delays):.0f} ms", flush=True)


def measure_comparison(lab: Lab, binary: Path, count: int) -> None:
    servers = lab.cluster(binary, {"limits": {"txn_max_ops": 10_000, "txn_max_req_len": 8 << 20, "fairness": False}, **NO_SNAPSHOTS})
    fill(servers[0], count)
    rest_end = time.monotonic() + 20
    measure("nothing", servers, lambda: time.monotonic() > rest_end)
    with ThreadPoolExecutor(1) as beside:
        measure("a comparison", servers, partial(has_ended, beside.submit(await_comparison, servers[0])))
        measure("a snapshot", servers, partial(has_ended, beside.submit(await_snapshots, servers)))


def has_ended(work: Future[None]) -> bool:
    """Raises its failure."""
    if work.done():
        work.result()
    return work.done()


def await_comparison(server: Server) -> None:
    index = int(server.json("GET", "/v1/agent/self")["Stats"]["raft"]["applied_index"])
    while any(each["Status"] != "equal" or each["Index"] < index for each in server.json("GET", "/v1/operator/state")["Servers"]):
        time.sleep(0.2)


def await_snapshots(servers: list[Server]) -> None:
    """A reload lowers the threshold, so that each server takes one snapshot."""
    for server in servers:
        file = Path(next(word for word in server.command if word.startswith("-config-file=")).partition("=")[2])
        entries = int(server.json("GET", "/v1/agent/self")["Stats"]["raft"]["applied_index"])
        file.write_text(json.dumps(json.loads(file.read_text()) | {"raft_snapshot_threshold": entries}))
        server.process.send_signal(signal.SIGHUP)
    while any(server.json("GET", "/v1/agent/self")["Stats"]["raft"]["last_snapshot_index"] == "0" for server in servers):
        time.sleep(0.2)


def measure_secondary(lab: Lab, binary: Path) -> None:
    secret = str(uuid.uuid4())
    primary = lab.server(binary, acl_config(secret) | {"limits": {"fairness": False}})
    acl = {"enabled": True, "default_policy": "deny", "enable_token_replication": True, "tokens": {"replication": secret, "agent": secret}}
    flags = ["-server", "-bootstrap-expect=1", "-datacenter=dc2", f"-retry-join-wan={primary.address}"]
    secondary = lab.agent(binary, *flags, config={"primary_datacenter": "dc1", "acl": acl})
    secondary.token = secret
    secondary.until_writable()
    client = Client(primary)
    for added, total in ((10, "ten"), (10_000, "10,000")):
        for _ in range(added):
            client.call("PUT", "acl/token", "{}")
        print(f"a token through a secondary, beside {total}: p50 {median_write_ms(secondary):.1f} ms", flush=True)


def median_write_ms(secondary: Server) -> float:
    """Each token is deleted again, so that their number stays."""
    client = Client(secondary)
    delays = []
    for _ in range(SECONDARY_WRITES):
        sent = time.monotonic()
        token = json.loads(client.call("PUT", "acl/token", "{}"))
        delays.append(1000 * (time.monotonic() - sent))
        client.call("DELETE", f"acl/token/{token['AccessorID']}")
    return statistics.median(delays)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=lambda text: Path(text).resolve())
    parser.add_argument("instances", type=int, nargs="?", default=1_000_000)
    options = parser.parse_args()
    with open_lab(choose_network()) as lab:
        measure_comparison(lab, options.binary, options.instances)
    with open_lab(choose_network()) as lab:
        measure_secondary(lab, options.binary)


if __name__ == "__main__":
    main()
