"""The reads. A case raises one of the lab's FAILURES if an answer is wrong or missing, and may return a figure."""

import contextlib
import http.client
import json
import socket
import statistics
import time
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import quote

from deployment import CHECKS, KEY_BYTES, SERVICES
from Lab.calls import ROOT, Refused, exchange, resolve
from Lab.programs import dead

SHORT_SECONDS = 5
LONG_SECONDS = 150
SLOW_BYTES_PER_SECOND = 100_000
ALL_CHECKS = "/v1/health/state/passing"


def but_one(number):
    """A long list that no other reader shares."""
    return f"{ALL_CHECKS}?filter=" + quote(f'CheckID != "none-{number}"')


class Reader:
    """Has asked for a list of all checks, about 10 MB, and reads only when it is told to."""

    def __init__(self, agent, path):
        self.connection = http.client.HTTPConnection(agent.address, 8500, timeout=LONG_SECONDS)
        self.connection.connect()
        self.connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 64 * 1024)
        self.connection.request("GET", path, headers={"X-Consul-Token": ROOT})
        self.answer = None
        self.body = b""

    def read(self, count=None):
        self.answer = self.answer or self.connection.getresponse()
        self.body += self.answer.read(count)

    def finish(self):
        self.read()
        if self.answer.status != 200:
            raise Refused(f"a long list got {self.answer.status}")
        try:
            found = sum(1 for check in json.loads(self.body) if check["ServiceID"])
        except ValueError as cut:
            raise Refused(f"a long list ends after {len(self.body)} bytes") from cut
        if found != CHECKS:
            raise Refused(f"a long list has {found} of {CHECKS} checks")

    def close(self):
        self.connection.close()


def short_read(agent, path):
    status, body = exchange(agent.address, 8500, "GET", f"/v1/{path}", seconds=SHORT_SECONDS)
    if status != 200:
        raise Refused(f"{path} got {status}")
    return body


def read_key(agent):
    if len(short_read(agent, "kv/key?raw&consistent")) != KEY_BYTES:
        raise Refused("the key is cut")


def read_service(agent, name, query=""):
    instances = json.loads(short_read(agent, f"health/service/{name}{query}"))
    if len(instances) != SERVICES[name][0]:
        raise Refused(f"{name} has {len(instances)} instances")
    return instances


def key_seconds(agent):
    times = []
    for _ in range(200):
        begun = time.monotonic()
        read_key(agent)
        times.append(time.monotonic() - begun)
    return statistics.median(times)


def beside_a_slow_reader(deployment, _):
    for agent in deployment.agents:
        with contextlib.closing(Reader(agent, ALL_CHECKS)) as slow:
            for _ in range(3):
                slow.read(SLOW_BYTES_PER_SECOND)
                time.sleep(1)
                read_key(agent)
                read_service(agent, "short")
            slow.finish()


def three_slow_readers(deployment, _):
    """Each gets its first bytes at once, although the others have not finished."""
    for agent in deployment.agents:
        with contextlib.ExitStack() as stack:
            readers = []
            for number in range(3):
                readers.append(stack.enter_context(contextlib.closing(Reader(agent, but_one(number)))))
                readers[-1].connection.sock.settimeout(SHORT_SECONDS)
                readers[-1].read(SLOW_BYTES_PER_SECOND)
            for reader in readers:
                reader.finish()


def a_pause(deployment, options):
    with contextlib.ExitStack() as stack:
        readers = [stack.enter_context(contextlib.closing(Reader(agent, ALL_CHECKS))) for agent in deployment.agents]
        for reader in readers:
            reader.read(SLOW_BYTES_PER_SECOND)
        time.sleep(options.pause)
        for reader in readers:
            reader.finish()


def beside_ten_stalled_readers(deployment, _):
    ratios = []
    for agent in deployment.agents:
        usual = key_seconds(agent)
        with contextlib.ExitStack() as stack:
            for number in range(10):
                stack.enter_context(contextlib.closing(Reader(agent, but_one(number))))
            time.sleep(3)
            ratios.append(key_seconds(agent) / usual)
            read_service(agent, "short")
    return f"a key takes {ratios[0]:.2f} times its usual time at the server, and {ratios[1]:.2f} at the client agent"


def many_readers(deployment, _):
    def read_all(agent, path):
        with contextlib.closing(Reader(agent, path)) as reader:
            reader.finish()

    for agent in deployment.agents:
        paths = [ALL_CHECKS] * 15 + [but_one(number) for number in range(15)]
        with ThreadPoolExecutor(len(paths)) as readers:
            list(readers.map(read_all, [agent] * len(paths), paths))


def views_in_an_outage(deployment, _):
    client = deployment.client
    for name in SERVICES:
        for _ in range(3):
            read_service(client, name, "?cached")
            resolve(client, f"{name}.service.consul")
    deployment.register("huge", 7, "changed")
    read_service(client, "huge")
    time.sleep(1)
    with dead(deployment.server):
        time.sleep(1)
        for name in SERVICES:
            instances = read_service(client, name, "?cached")
            ports = {port for _ in range(20) for port in resolve(client, f"{name}.service.consul")}
            if len(ports) < 10:
                raise Refused(f"20 DNS answers for {name} name only {len(ports)} instances")
        outputs = [check["Output"] for instance in instances for check in instance["Checks"]]
        if outputs.count("changed") != 1:
            raise Refused("the view lacks a change")


CASES = {case.__name__: case for case in (
    beside_a_slow_reader, three_slow_readers, a_pause, beside_ten_stalled_readers, many_readers, views_in_an_outage)}
