"""One host's clock is wrong, and then all hosts are suspended."""

import contextlib
import time
from collections.abc import Iterator

from cluster import DAY, MINUTE, UPSTREAM_PORT, Cluster, Member
from Lab.clocks import wrong_clock
from Lab.links import broken_link, cut
from Lab.report import say, violation
from Lab.waits import demand_within, insist, until

SERVER_PORT = 8300
RESET_TCP = "meta l4proto tcp reject with tcp reset"


def live_with_wrong_clocks(cluster: Cluster) -> None:
    sign_in_the_future(cluster)
    enroll_in_the_future(cluster)
    name_a_client(cluster)
    suspend(cluster)


@contextlib.contextmanager
def only_server(client: Member, server: Member, cluster: Cluster) -> Iterator[None]:
    others = [other.host for other in cluster.servers if other is not server]
    with cut(client.host, others, verdict=RESET_TCP):
        for _ in cluster.servers:
            insist(client.put, "kv/age")
        yield


def sign_in_the_future(cluster: Cluster) -> None:
    """A follower is a day ahead while a new sidecar gets its leaf there."""
    client = cluster.clients[0]
    leader = insist(cluster.admin.get, "status/leader")
    follower = next(server for server in cluster.servers if f"{server.address}:{SERVER_PORT}" != leader)
    with only_server(client, follower, cluster), wrong_clock(follower.host, DAY):
        client.add_service("late", UPSTREAM_PORT + 1)
        early = insist(client.get, "agent/connect/ca/leaf/early")
        time.sleep(5)
    corrected = time.monotonic()
    insist(client.call_mesh, UPSTREAM_PORT + 1)
    until("the leaf is replaced", lambda: client.get("agent/connect/ca/leaf/early")["ValidAfter"] < early["ValidAfter"])
    demand_within(MINUTE, "the leaves from the future are replaced", corrected, time.monotonic())


def enroll_in_the_future(cluster: Cluster) -> None:
    """The first server that a starting client asks is a day ahead. The others must accept the client's certificate."""
    client = cluster.clients[1]
    client.stop()
    with wrong_clock(cluster.servers[0].host, DAY):
        client.start()
        insist(client.get, "agent/self")
        begun = time.monotonic()
        with only_server(client, cluster.servers[1], cluster):
            demand_within(30, "another server accepts the client", begun, time.monotonic())
    insist(cluster.try_all)


def name_a_client(cluster: Cluster) -> None:
    """The doctor of each other agent names a client that is four days ahead, also without a leader."""
    asked, wrong = cluster.clients

    def named(agent: Member) -> list[str]:
        return [node for finding in agent.findings("clock") for node in finding["Nodes"]]

    with wrong_clock(wrong.host, 4 * DAY):
        begun = time.monotonic()
        until("the doctor names the client", lambda: named(cluster.admin) == named(asked) == [wrong.name])
        demand_within(15, "the doctor names the client", begun, time.monotonic())
        say(asked.findings("clock")[0]["Text"])
        with contextlib.ExitStack() as faults:
            for server in cluster.servers:
                peers = [other.host for other in cluster.servers if other is not server]
                faults.enter_context(broken_link(server.host, peers, protocols=["tcp"], ports=[SERVER_PORT]))
            until("there is no leader", lambda: not cluster.admin.get("status/leader"))
            if insist(named, cluster.admin) != [wrong.name]:
                violation("without a leader, the doctor does not name the client")
    until("the finding has ended", lambda: not named(cluster.admin))
    insist(cluster.try_all)


def suspend(cluster: Cluster) -> None:
    """Only the wall clocks leap, beyond the end of a leaf that has only blocking readers."""
    client = cluster.clients[0]
    index = insist(client.get, "agent/connect/ca/leaf/watched")["ModifyIndex"]
    cluster.age_seconds += 4 * DAY
    for agent in cluster.agents:
        agent.host.clock.step(4 * DAY)
    begun = time.monotonic()
    until("the leaf is renewed", lambda: client.get(f"agent/connect/ca/leaf/watched?index={index}&wait=5s")["ModifyIndex"] > index)
    demand_within(15, "a watched leaf is renewed after a suspend", begun, time.monotonic())
    insist(cluster.try_all)
    demand_within(2 * MINUTE, "all works after a suspend", begun, time.monotonic())
