#!/usr/bin/env python3
"""A client agent with dead names, a dead recursor or a blocked output. Usage: run.py BINARY names|recursor|output"""

import collections
import os
import select
import socket
import struct
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from Lab import resolver
from Lab.calls import FAILURES
from Lab.hosts import Host
from Lab.isolation import play
from Lab.programs import Agent
from Lab.report import say, spawn, violation
from Lab.shapes import GIB, Release, Shape
from Lab.waits import demand_within, insist, until

DEAD_NAMES = 500
SICK_SECONDS = 45
QUERIES_PER_SECOND = 1000
QUERIES = 15 * QUERIES_PER_SECOND
SHAPE = Shape(GIB, cores=2, ip_version=4)


def configure(binary: str, settings: dict[str, object]) -> tuple[Agent, Agent]:
    """Returns a running server, and a client agent that has not started."""
    server = Agent(Host("s1", 2, SHAPE, Release(binary)), "dc1", is_server=True)
    client = Agent(Host("c1", 3, SHAPE, Release(binary)), "dc1", is_server=False)
    server.configure("role", {"server": True, "bootstrap_expect": 1})
    client.configure("role", {"retry_join": [server.address], **settings})
    for agent in (server, client):
        addresses = {"bind_addr": agent.address, "client_addr": "0.0.0.0"}
        agent.configure("agent", {"node_name": agent.name, "data_dir": f"{agent.host.disk.path}/data", **addresses})
    server.start()
    return server, client


def has_finding(server: Agent, words: str) -> bool:
    findings = server.get("operator/doctor")["Findings"]
    return any(words in finding["Text"] and finding["Nodes"] == ["c1"] for finding in findings)


def demand_finding(server: Agent, words: str) -> None:
    if not has_finding(server, words):
        violation(f"the doctor at the server does not name c1 with '{words}'")


def await_no_finding(server: Agent, words: str) -> None:
    begun = time.monotonic()
    until("the finding ends", lambda: not has_finding(server, words))
    say(f"the finding has ended after {time.monotonic() - begun:.0f} s")


def usage_of(agent: Agent) -> str:
    status = dict(line.split(":") for line in Path(f"/proc/{agent.process.pid}/status").read_text().splitlines())
    return f"{status['Threads'].strip()} threads, {int(status['VmRSS'].split()[0]) // 1024} MiB"


def check_of(name: str, host: str, interval: str) -> dict[str, str]:
    return {"id": name, "name": name, "tcp": f"{host}:8500", "interval": interval, "timeout": "2s"}


def are_all_passing(client: Agent) -> bool:
    return all(check["Status"] == "passing" for check in client.get("agent/checks").values())


def watch(client: Agent, healthy: list[str], seconds: int) -> None:
    """Demands that some checks pass all the time, and that the agent answers."""
    end = time.monotonic() + seconds
    missed: collections.Counter[str] = collections.Counter()
    slowest = 0.0
    for turn in range(2 * seconds):
        begun = time.monotonic()
        if begun > end:
            break
        try:
            client.get("kv/lock")
            slowest = max(slowest, time.monotonic() - begun)
            checks = client.get("agent/checks")
            missed.update(name for name in healthy if checks[name]["Status"] != "passing")
        except FAILURES:
            missed["a request"] += 1
        if turn % 16 == 0:
            say(usage_of(client))
        time.sleep(0.5)
    say(f"the slowest read took {slowest:.3f} s")
    if missed:
        violation(f"what is healthy has failed: {dict(missed)}")


def serve_known_names(listener: socket.socket) -> None:
    """As Docker's resolver does without one outside: it knows the containers that run, and is silent about all other names."""
    while True:
        query, sender = listener.recvfrom(4096)
        reply = resolver.answer(query)
        if reply[3] & 0xF != resolver.REFUSED:
            listener.sendto(reply, sender)


def names(binary: str) -> None:
    apps = [f"app{number}.test" for number in range(DEAD_NAMES)]
    checks = [check_of(name, name, "5s") for name in apps]
    checks += [check_of("address", "127.0.0.1", "1s"), check_of("listed", "localhost", "1s"), check_of("known", "known.test", "1s")]
    server, client = configure(binary, {"checks": checks})
    addresses = {name: [client.address] for name in [*apps, "known.test", "new.test"]}
    resolver.names.update(addresses)
    client.start()
    until("all checks pass", lambda: are_all_passing(client))
    session = insist(client.put, "session/create")["ID"]
    insist(client.put, f"kv/lock?acquire={session}")
    say(f"well: {usage_of(client)}")

    with resolver.silent_resolver(client.host):
        watch(client, ["address", "listed"], SICK_SECONDS)
        demand_finding(server, "resolver")
    if server.get("kv/lock")[0].get("Session") != session:
        violation("the agent has lost its lock")
    until("all checks pass again", lambda: are_all_passing(client))
    await_no_finding(server, "resolver")
    time.sleep(3)
    say(f"well again: {usage_of(client)}")

    listener = server.host.socket(socket.SOCK_DGRAM)
    listener.bind((server.address, 53))
    spawn(serve_known_names, listener)
    client.host.resolv_conf.write_text(f"nameserver {server.address}\n")
    for name in apps:
        del resolver.names[name]
    watch(client, ["address", "listed", "known"], 6)
    begun = time.monotonic()
    insist(client.put, "agent/check/register", check_of("new", "new.test", "1s"))
    until("a new name resolves", lambda: client.get("agent/checks")["new"]["Status"] == "passing")
    demand_within(3, "a new name has resolved", begun, time.monotonic())
    watch(client, ["address", "listed", "known", "new"], 20)
    client.judge_log()


def recursor(binary: str) -> None:
    server, client = configure(binary, {})
    silent = server.host.socket(socket.SOCK_DGRAM)
    silent.bind((server.address, 53))
    client.configure("dns", {"recursors": [server.address, client.host.hub]})
    resolver.names["outside.test"] = [server.address]
    client.start()
    insist(client.put, "kv/ready")

    asker = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    asker.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 22)
    asker.connect((client.address, 8600))
    codes: collections.Counter[int] = collections.Counter()
    sent = 0
    begun = time.monotonic()
    while (passed := time.monotonic() - begun) < QUERIES / QUERIES_PER_SECOND + 5:
        if sent < min(QUERIES, passed * QUERIES_PER_SECOND):
            asker.send(struct.pack("!6H", sent, 0x100, 1, 0, 0, 0) + b"\7outside\4test\0\0\1\0\1")
            sent += 1
        if select.select([asker], [], [], 0.0005)[0]:
            codes[asker.recv(512)[3] & 0xF] += 1
    say(f"{sent} queries; replies by their code: {dict(codes)}")
    if codes[0] < sent:
        violation(f"{sent - codes[0]} of {sent} queries got no answer")
    demand_finding(server, "recursor")
    client.judge_log()


def output(binary: str) -> None:
    file = Path("c1-file.log").absolute()
    server, client = configure(binary, {"log_file": str(file), "log_level": "debug"})
    client.process = client.host.start(*client.command, stdout=subprocess.PIPE)
    for number in range(200):
        insist(client.put, f"kv/{'k' * 1000}{number}")
    client.put("kv/last")
    time.sleep(12)
    if "kv/last" not in file.read_text():
        violation("log_file has stopped")
    demand_finding(server, "log is blocked")
    spawn(client.process.stdout.read)
    await_no_finding(server, "log is blocked")


STORIES: dict[str, Callable[[str], None]] = {"names": names, "recursor": recursor, "output": output}

if len(sys.argv) != 3 or sys.argv[2] not in STORIES:
    sys.exit(__doc__)
sys.exit(play(f"dead-{sys.argv[2]}", STORIES[sys.argv[2]], os.path.abspath(sys.argv[1])))
