#!/usr/bin/env python3
"""Latency of small writes beside large values and transactions:  load/large.py ./out/praetor [SECONDS_PER_ROW]

Starts three servers and a client agent on fresh loopback addresses. All requests pass through the client agent.
Small writes are due every 5 ms, and their latency counts from then, so a stall shows in every write that it delays.
"""
import base64, http.client, itertools, json, os, random, subprocess, sys, tempfile, time
from concurrent.futures import ThreadPoolExecutor

NET = f"127.{random.randrange(10, 250)}.{random.randrange(250)}"
MIB = 1 << 20
PERIOD = 0.005
WRITERS = 20


def connect():
    return http.client.HTTPConnection(f"{NET}.4", 8500, timeout=120)


def ask(connection, method, path, body=None):
    connection.request(method, path, body)
    answer = connection.getresponse()
    if answer.status != 200:
        raise OSError(f"{method} {path}: {answer.status} {answer.read(300)}")
    while answer.read(MIB):
        pass


def start(binary, folder, number):
    role = ["-server", "-bootstrap-expect=3", f"-hcl=limits {{ kv_max_value_size = {64 * MIB}, txn_max_ops = 10000 }}"] if number < 4 else []
    return subprocess.Popen([binary, "agent", *role, f"-node=n{number}", f"-data-dir={folder}/{number}", f"-bind={NET}.{number}", f"-client={NET}.{number}",
                             f"-retry-join={NET}.1", "-retry-interval=200ms"], stdout=subprocess.DEVNULL)


def wait_until_ready():
    for _ in range(300):
        try:
            return ask(connect(), "PUT", "/v1/kv/large", bytes(9 * MIB))
        except OSError:
            time.sleep(0.2)
    sys.exit("the cluster accepts no large value")


def transaction(count, size):
    return json.dumps([{"KV": {"Verb": "set", "Key": f"txn/{i}", "Value": base64.b64encode(os.urandom(size)).decode()}} for i in range(count)]).encode()


def write_small(number, ends):
    connection, due, latencies = connect(), time.monotonic() + number * PERIOD, []
    while not ends or due < ends[0]:
        time.sleep(max(0, due - time.monotonic()))
        ask(connection, "PUT", f"/v1/kv/small/{number}", str(due).encode())
        latencies.append(1000 * (time.monotonic() - due))
        due += WRITERS * PERIOD
    return latencies


def measure(name, seconds, agents, method, path, make_body):
    # Two bodies take turns, because a write of the current value changes nothing.
    bodies, connection, ends, count = itertools.cycle([make_body(), make_body()]), connect(), [], 0
    with ThreadPoolExecutor(WRITERS) as pool:
        writers = [pool.submit(write_small, number, ends) for number in range(WRITERS)]
        began = time.monotonic()
        try:
            time.sleep(0 if method else seconds)
            while time.monotonic() < began + seconds:
                ask(connection, method, path, next(bodies))
                count += 1
        finally:
            ends.append(time.monotonic())
    small = sorted(latency for writer in writers for latency in writer.result())
    memory = max(int(open(f"/proc/{agent.pid}/statm").read().split()[1]) for agent in agents) * os.sysconf("SC_PAGE_SIZE") // MIB
    print(f"{name:26}{count / (ends[0] - began):8.1f}{small[len(small) // 2]:9.1f}{small[len(small) * 99 // 100]:9.1f}{small[-1]:9.1f}{memory:12}", flush=True)


def main(binary, seconds="5"):
    with tempfile.TemporaryDirectory(dir="/var/tmp") as folder:
        agents = [start(binary, folder, number) for number in (1, 2, 3, 4)]
        try:
            wait_until_ready()
            print(f"{'small writes beside':26}{'per s':>8}{'p50 ms':>9}{'p99 ms':>9}{'max ms':>9}{'server MiB':>12}")
            for name, *request in [("nothing", None, None, lambda: None),
                                   ("PUT of 64 MiB", "PUT", "/v1/kv/large", lambda: os.urandom(64 * MIB)),
                                   ("GET of 64 MiB", "GET", "/v1/kv/large", lambda: None),
                                   ("txn of 10,000 x 100 B", "PUT", "/v1/txn", lambda: transaction(10_000, 100)),
                                   ("txn of 16 x 1 MiB", "PUT", "/v1/txn", lambda: transaction(16, MIB))]:
                measure(name, float(seconds), agents, *request)
        finally:
            for agent in agents:
                agent.kill()
                agent.wait()


if __name__ == "__main__":
    main(*sys.argv[1:]) if len(sys.argv) > 1 else sys.exit(__doc__)
