"""Plays written cases of ordinary work that is hard on the memory of a server."""

import collections
import contextlib
import json
import os
import random
import time

from clients import flood
from cluster import Cluster
from fixtures import VALUE_BYTES, fill, store_values
from forms import Request
from generated import judge
from Lab.calls import FAILURES, ROOT, Refused
from Lab.connections import Connection
from Lab.report import guard, say, violation
from Lab.waits import insist, until


def churn_until_advised(cluster):
    """Uses a prefix as a queue, until the history of its deleted keys fills the server."""
    dice = random.Random(1)
    with contextlib.closing(Connection(cluster.servers[0])) as connection:
        for count in range(0, 2_000_000, 64):
            keys = [f"jobs/{dice.getrandbits(128):032x}" for _ in range(64)]
            try:
                connection.call("PUT", "txn", [{"KV": {"Verb": "set", "Key": key, "Value": "eA=="}} for key in keys])
                connection.call("PUT", "txn", [{"KV": {"Verb": "delete", "Key": key}} for key in keys])
            except FAILURES as failure:
                cluster.demand_alive("the queue")
                if "purge" in str(failure):
                    say(f"a purge is advised after {count:,} keys")
                    return
                raise
    violation("no refusal has advised a purge")


def purge(options):
    with Cluster(options, 256, servers=1) as cluster:
        cluster.await_service("its start")
        churn_until_advised(cluster)
        with contextlib.suppress(*FAILURES):
            cluster.servers[0].call("DELETE", "kv/jobs/?recurse&purge")
        cluster.await_service("the purge")
        cluster.servers[0].put("kv/room", b"x")
        cluster.restart()


def old_purge(options):
    """The last release writes the purge into its log, whether it survives that or not."""
    with Cluster(options, 256, servers=1, binary=options.previous) as cluster:
        cluster.await_service("its start")
        churn_until_advised(cluster)
        server = cluster.servers[0]
        with contextlib.suppress(*FAILURES):
            server.call("DELETE", "kv/jobs/?recurse&purge")
        time.sleep(2)
        say(f"the last release {'has survived' if server.is_running() else 'has died of'} its purge")
        for agent in cluster.agents:
            agent.kill()
            agent.judged_bytes = agent.log.stat().st_size
            agent.command[0] = options.praetor
        cluster.restart()
        if server.get("kv/jobs/?deleted"):
            violation("the purge was not replayed")


def overwrites(options):
    """The cache of values is a power of two, so it has its largest share in a heap just above one."""
    for memory_mib in (688, 1024):
        overwrite_values(options, memory_mib)


def overwrite_values(options, memory_mib):
    with Cluster(options, memory_mib, servers=1) as cluster:
        cluster.await_service("its start")
        server = cluster.servers[0]
        store_values(server, count=400)
        fill(cluster, name_bytes=2000)
        with contextlib.closing(Connection(server)) as connection, contextlib.suppress(ConnectionError):
            for number in range(2000):
                connection.call("PUT", f"kv/values/{number % 400:04}", os.urandom(VALUE_BYTES))
        cluster.await_service("the overwrites")
        cluster.restart()


def writers(options):
    request = Request("PUT", b"/v1/kv/{n}", os.urandom(250_000).hex().encode(), is_chunked=False)
    with Cluster(options, 256, servers=3) as cluster:
        cluster.await_service("its start")
        for agents in ([cluster.leader()], cluster.servers, [cluster.client]):
            responses = flood(agents, request, clients=600, seconds=4)
            what = f"600 writers at {' '.join(agent.name for agent in agents)}"
            statuses = collections.Counter(response.status for response in responses)
            say(f"{what}: {dict(statuses)}")
            cluster.await_service(what)
            judge(responses, what)
            if not statuses[200]:
                violation(f"none of {what} has succeeded")
        cluster.restart()


def handles(options):
    with Cluster(options, 256, servers=1, wrapper=["prlimit", "--nofile=1024"]) as cluster:
        cluster.await_service("its start")
        server = cluster.servers[0]
        with contextlib.suppress(*FAILURES):
            store_values(server, count=6500)
        cluster.await_service("650 MB of values")
        cluster.restart()
        if not server.get("kv/values/6499"):
            violation("the last value is missing")
        count = len(os.listdir(f"/proc/{server.process.pid}/fd"))
        say(f"the server has {count} handles")
        if count > 200:
            violation(f"650 MB of values take {count} handles")


def sessions(options):
    """An election starts all times anew, so sessions that nobody renews expire together."""
    count = 115_000
    batch = 100
    body = json.dumps({"Node": "holder", "NodeChecks": [], "TTL": "20s"})
    create = f"PUT /v1/session/create HTTP/1.1\r\nHost: lab\r\nX-Consul-Token: {ROOT}\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode()
    with Cluster(options, 256, servers=3) as cluster, contextlib.ExitStack() as exits:
        cluster.await_service("its start")
        leader = cluster.leader()
        connections = [exits.enter_context(contextlib.closing(Connection(leader))) for _ in range(50)]
        for connection in connections:
            connection.call("PUT", "catalog/register", {"Node": "holder", "Address": "192.0.2.2"})
        for _ in range(count // (batch * len(connections))):
            for connection in connections:
                connection.socket.sendall(create * batch)
            if refusals := [text for each in connections for status, text in (each.read_answer() for _ in range(batch)) if status != 200]:
                raise Refused(f"a session was refused: {refusals[0]}")
        insist(leader.call, "POST", "operator/raft/transfer-leader")
        say(f"{count:,} sessions have a new leader")

        def are_gone():
            cluster.demand_alive("the expiry of all sessions")
            time.sleep(1)
            gauges = cluster.leader().get("agent/metrics")["Gauges"]
            return any(each["Name"].endswith("session_ttl.active") and each["Value"] == 0 for each in gauges)

        time.sleep(40)
        until("all sessions have expired", are_gone)
        if cluster.leader().get("session/list"):
            violation("sessions have outlived their time")
        cluster.restart()


def templates(options):
    with Cluster(options, 256, servers=3) as cluster:
        cluster.await_service("its start")
        try:
            for number in range(300):
                expression = f"^a{number}-(production|staging|development|quality|benchmark)-([A-Za-z0-9]+)-(EU|US|APAC)$"
                template = {"Type": "name_prefix_match", "Regexp": expression}
                cluster.client.call("POST", "query", {"Name": f"a{number}-", "Template": template, "Service": {"Service": "${match(2)}"}})
            for number in range(300):
                if (service := cluster.client.get(f"query/a{number}-staging-web-EU/execute")["Service"]) != "web":
                    violation(f"template {number} gives the service {service!r}")
        finally:
            cluster.await_service("300 templates")
        cluster.restart()


CASES = {case.__name__.replace("_", "-"): case for case in (purge, old_purge, overwrites, writers, handles, sessions, templates)}


def story(options):
    for name in options.cases:
        if name == "old-purge" and not options.previous:
            say("scenario old-purge is left out, because it needs --previous")
            continue
        say(f"scenario {name}")
        guard(CASES[name], options)
