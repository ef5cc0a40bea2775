"""One sickness after the other. Each demands what api/Reference/gossip-raft.md promises for it."""

import contextlib
import http.client
import os
import time

from cluster import CURRENT_SECONDS, WRITE_SECONDS
from Lab.calls import FAILURES, ROOT, exchange
from Lab.disks import hung_disk, slow_disk
from Lab.links import broken_link
from Lab.programs import dead
from Lab.report import say, spawn, violation
from Lab.waits import demand_within, insist, until

# More writes than a leader sends to a follower that acknowledges none.
FILLING_WRITES = 20
MANAGER = {"Policies": [{"Name": "global-management"}]}


def follower_with_hung_disk(cluster):
    """Each server in turn, so that each client agent has to leave its own."""
    for sick in cluster.servers:
        if cluster.leader() is sick:
            insist(sick.call, "POST", "operator/raft/transfer-leader")
            until("another server leads", lambda sick=sick: cluster.leader() is not sick)
        leader = cluster.leader()
        term = cluster.term(leader)
        old_token = insist(leader.put, "acl/token", MANAGER)
        until("the token works", lambda sick=sick, token=old_token: statuses_at(sick, token) == {200})
        with hung_disk(sick.host):
            for number in range(FILLING_WRITES):
                insist(leader.put, f"kv/filler/{number}", b"1")
            cluster.change(leader)
            changed = time.monotonic()
            reading = spawn(demand_late_read, sick, changed)
            cluster.demand_current(cluster.agents, changed)
            reading.join()
            cluster.demand_writes(cluster.agents, changed)
            demand_honest_stale_read(cluster, sick)
            demand_current_tokens(leader, sick, old_token)
            cluster.demand_finding(cluster.clients[0], sick, "its disk holds it up")
        if cluster.term(leader) != term:
            violation("a sick follower has caused an election")
        cluster.rest()


def demand_late_read(sick, changed):
    """It begins just before the server stands aside, and must not wait there for its whole hold time."""
    time.sleep(4)
    sick.get("kv/version")
    demand_within(CURRENT_SECONDS, f"a read that waited at {sick.name} is answered", changed, time.monotonic())


def demand_honest_stale_read(cluster, sick):
    def read(query):
        connection = http.client.HTTPConnection(sick.address, 8500, timeout=15)
        connection.request("GET", f"/v1/kv/version?raw&{query}", headers={"X-Consul-Token": ROOT})
        answer = connection.getresponse()
        return int(answer.read()), answer.headers

    version, headers = read("stale")
    if version == cluster.version or headers["X-Consul-KnownLeader"] != "true" or int(headers["X-Consul-LastContact"]) < 5000:
        violation(f"a stale read at {sick.name} gives version {version} of {cluster.version}, with {dict(headers)}")
    if read("stale&max_stale=1s")[0] != cluster.version:
        violation(f"max_stale does not help at {sick.name}")


def statuses_at(server, token):
    """Of requests that a server answers itself, also while it stands aside."""
    return {exchange(server.address, 8500, "GET", f"/v1/{path}", token=token["SecretID"])[0] for path in ("agent/self", "kv/version?stale")}


def demand_current_tokens(leader, sick, old_token):
    insist(leader.call, "DELETE", f"acl/token/{old_token['AccessorID']}")
    new_token = insist(leader.put, "acl/token", MANAGER)
    changed = time.monotonic()
    until("the deleted token is refused", lambda: statuses_at(sick, old_token) == {403})
    until("the new token works", lambda: statuses_at(sick, new_token) == {200})
    demand_within(CURRENT_SECONDS, f"the tokens at {sick.name} are current", changed, time.monotonic())


def leader_with_hung_disk(cluster):
    sick = cluster.leader()
    with hung_disk(sick.host):
        begun = time.monotonic()
        cluster.demand_writes(cluster.clients, begun)
        until("another server leads", lambda: cluster.leader() is not sick)
        cluster.change(cluster.leader())
        cluster.demand_current(cluster.agents, time.monotonic())
        cluster.demand_finding(cluster.clients[0], sick, "for its fsync")
    cluster.rest()


def slow_disks(cluster):
    """The leader stays, and when it dies another is elected."""
    leader = cluster.leader()
    term = cluster.term(leader)
    with slow_disks_of(cluster.servers, 2.5):
        for number in range(6):
            insist(cluster.clients[0].put, f"kv/slow/{number}", b"1")
            for agent in cluster.agents:
                try:
                    agent.get(f"kv/slow/{number}")
                except FAILURES as error:
                    violation(f"a read on slow disks has failed: {error!r}")
        if cluster.term(leader) != term:
            violation("the leader has not stayed on equally slow disks")
        cluster.demand_finding(cluster.clients[0], leader, "fsync")
        if len(cluster.servers) >= 3:
            with dead(leader):
                begun = time.monotonic()
                insist(cluster.clients[0].put, "kv/slow/after", b"1")
                demand_within(45, "a write on slow disks has succeeded without the former leader", begun, time.monotonic())
    cluster.rest()


def slow_disks_of(servers, seconds):
    faults = contextlib.ExitStack()
    for server in servers:
        faults.enter_context(slow_disk(server.host, seconds))
    return faults


def killed_leader(cluster):
    leader = cluster.leader()
    other = next(server for server in cluster.servers if server is not leader)
    with dead(leader):
        begun = time.monotonic()
        insist(other.put, "kv/after-kill", b"1")
        demand_within(2, "a write has succeeded without the former leader", begun, time.monotonic())
    cluster.rest()


def leader_without_gossip(cluster):
    sick = cluster.leader()
    other = next(server for server in cluster.servers if server is not sick)
    with broken_link(sick.host, ports=[8301]):
        until("another server leads", lambda: cluster.leader() is not sick)
        term = cluster.term(other)
        say("the leader has given way")
        # By then it would have declared all members failed.
        time.sleep(30)
        cluster.demand_clients_unharmed()
        cluster.demand_finding(other, sick, "gossip does not get through")
        if cluster.term(other) != term:
            violation("leadership circles")
    cluster.rest()


def leader_without_large_packets(cluster):
    sick = cluster.leader()
    others = [server for server in cluster.servers if server is not sick]
    with broken_link(sick.host, peers=[server.host for server in others], directions=["output"], above_bytes=1200):
        begun = time.monotonic()
        insist(others[0].put, "kv/large", os.urandom(50_000))
        cluster.demand_writes(cluster.clients, begun)
        cluster.change(cluster.leader())
        cluster.demand_current(cluster.clients + others, time.monotonic())
    cluster.rest()


def follower_without_large_packets(cluster):
    leader = cluster.leader()
    sick = next(server for server in cluster.servers if server is not leader)
    with broken_link(sick.host, directions=["input"], above_bytes=1200):
        insist(leader.put, "kv/large", os.urandom(50_000))
        cluster.change(leader)
        cluster.demand_current(cluster.agents, time.monotonic())
        cluster.demand_finding(leader, sick, "entries do not arrive")
    cluster.rest()


def leader_that_cannot_be_called(cluster):
    """No large entry gets into its log, so its own messages all pass. Only one follower has a reason to notice."""
    sick = cluster.leader()
    others = [server for server in cluster.servers if server is not sick]
    with broken_link(sick.host, above_bytes=1200):
        demand_large_writes(cluster.clients[:1])
        term = cluster.term(others[0])
        demand_large_writes(cluster.clients + others)
        cluster.change(others[0])
        cluster.demand_current(cluster.clients + others, time.monotonic())
        cluster.demand_finding(sick, sick, "cannot call it")
        if cluster.term(others[0]) != term:
            violation("leadership circles")
    cluster.rest()


def follower_that_cannot_call(cluster):
    """It gets all entries, and so stays current. Each follower in turn, so that the client agents have to leave theirs."""
    leader = cluster.leader()
    term = cluster.term(leader)
    for sick in [server for server in cluster.servers if server is not leader]:
        with broken_link(sick.host, peers=[leader.host], directions=["output"], above_bytes=1200):
            writing = spawn(try_large_write, sick)
            demand_large_writes(cluster.clients)
            writing.join()
            cluster.demand_finding(leader, sick, "cannot call it")
        cluster.rest()
    if cluster.term(leader) != term:
        violation("a sick follower has caused an election")


def followers_that_cannot_call_anyone(cluster):
    """No other leader would do better."""
    leader = cluster.leader()
    term = cluster.term(leader)
    followers = [server for server in cluster.servers if server is not leader]
    with contextlib.ExitStack() as faults:
        for server in cluster.servers:
            faults.enter_context(broken_link(server.host, peers=[each.host for each in cluster.servers], above_bytes=1200))
        for writing in [spawn(try_large_write, follower) for follower in followers]:
            writing.join()
        for follower in followers:
            cluster.demand_finding(follower, follower, "cannot call it")
        cluster.demand_writes(cluster.clients, time.monotonic())
        if cluster.term(leader) != term:
            violation("a fault of all links has caused an election")
    cluster.rest()


def try_large_write(agent):
    try:
        return agent.put(f"kv/large/{agent.name}", os.urandom(4000))
    except FAILURES:
        return False


def demand_large_writes(agents):
    def write(agent):
        while not try_large_write(agent) and time.monotonic() - begun < 2 * WRITE_SECONDS:
            time.sleep(2)

    begun = time.monotonic()
    for writing in [spawn(write, agent) for agent in agents]:
        writing.join()
    demand_within(WRITE_SECONDS, "the wait for large writes ends", begun, time.monotonic())


CASES = {case.__name__: case for case in (
    follower_with_hung_disk, leader_with_hung_disk, killed_leader, leader_without_gossip, leader_without_large_packets,
    follower_without_large_packets, leader_that_cannot_be_called, follower_that_cannot_call, followers_that_cannot_call_anyone,
    slow_disks)}
