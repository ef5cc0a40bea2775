"""Rotates each secret of many agents, while all are asked for keys and names."""

import http.client
import socket
import threading
import time

from cluster import Cluster, Finding, until

QUERY = bytes.fromhex("000100000001000000000000") + b"\6consul\7service\6consul\0\0\1\0\1"
GOAL_SECONDS = 120


def request(host, token):
    """Returns what has failed, or nothing."""
    try:
        with socket.socket(type=socket.SOCK_DGRAM) as asker:
            asker.settimeout(10)
            asker.sendto(QUERY, (host.address, 8600))
            has_records = asker.recv(4096)[6:8] != bytes(2)
        written = host.ask("PUT", f"kv/load/{host.name}", token, "x")
        return None if has_records and written == (200, b"true") else f"{host.name}: records {has_records}, write {written}"
    except (OSError, http.client.HTTPException) as error:
        return f"{host.name}: {error}"


def rotate(binary, agents):
    cluster = Cluster(binary, 3, agents - 3)
    token, results, done = cluster.token, [], threading.Event()
    until("all answer", lambda: not any(request(host, token) for host in cluster.live))

    def load(hosts):
        while not done.is_set():
            results.extend(request(host, token) for host in hosts)
            done.wait(0.05)

    threads = [threading.Thread(target=load, args=(cluster.live[first::4],), daemon=True) for first in range(4)]
    for thread in threads:
        thread.start()
    for secret in ("gossip", "tokens", "ca"):
        begun, earlier = time.monotonic(), len(results)
        code, printed = cluster.run("rotate", secret)
        seconds, failed = time.monotonic() - begun, [each for each in results[earlier:] if each]
        print(f"rotate {secret} of {agents} agents: {seconds:.0f} s, {len(failed)} of {len(results) - earlier} lookups with a write failed")
        if code or failed or "Not reached" in printed or seconds > GOAL_SECONDS:
            raise Finding(f"{printed}{failed[:5]}")
    done.set()
