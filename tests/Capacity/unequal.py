"""Fills three servers with unequal heaps through a client agent."""

import contextlib
import time

from deployment import abandon_if_dead, cluster, lone_server
from filling import Filling, is_for_memory
from Lab.calls import FAILURES
from Lab.connections import Connection
from Lab.programs import dead
from Lab.replicas import demand_equal
from Lab.report import Abandoned, say, spawn, violation
from Lab.waits import insist
from objects import Keys

LARGE_MIB = 256
SMALL_MIB = 96
# Of what a large server holds alone. A leader also needs memory for its followers.
NEAR_LIMIT = 0.9
# Some 10,000 keys a second. At full speed a small server is full before anybody could ask `doctor`.
SLOW_PAUSE_SECONDS = 0.04
# Followers apply an entry after the leader has answered.
SETTLE_SECONDS = 3


def settle(agents):
    time.sleep(SETTLE_SECONDS)
    abandon_if_dead(agents)


def fill_until_refused(filling):
    say(f"keys: {filling.run()}")
    if not filling.lasting_refusal:
        violation(f"no lasting refusal has come, up to {filling.count:,} keys")
    settle(filling.vital)
    if not filling.lasting_refusal:
        raise Abandoned


def small_majority(release):
    with cluster(release, [LARGE_MIB, SMALL_MIB, SMALL_MIB]) as (servers, client), contextlib.closing(Connection(client)) as connection:
        filling = Filling(client, Keys(), [*servers, client])
        fill_until_refused(filling)
        delete_at_once(connection)
        settle(filling.vital)
        try:
            for batch in filling.batches:
                filling.kind.delete(connection, batch, filling.lasting_refusal)
            filling.write_once(connection)
            say("after the delete in parts, a write has passed")
        except FAILURES as failure:
            violation(f"the delete in parts, or the first write after it, has failed: {failure}")
        settle(filling.vital)
        demand_equal(servers)


def delete_at_once(connection):
    try:
        connection.call("DELETE", "kv/?recurse")
    except FAILURES as failure:
        (say if is_for_memory(failure) else violation)(f"the delete of everything has failed: {failure}")
        return
    if connection.exchange("GET", "kv/fill/?keys&separator=/")[0] != 404:
        violation("the delete of everything has succeeded, but keys are left")
    say("the delete of everything was applied")


def one_small(release):
    with lone_server("alone", release, LARGE_MIB) as server:
        alone = Filling(server, Keys(), [server]).run()
        say(f"keys of a large server alone: {alone}")
    with cluster(release, [LARGE_MIB, LARGE_MIB, SMALL_MIB]) as ((*large, small), client):
        small.is_judged = False
        filling = Filling(client, Keys(), [*large, client])
        filling.pause_seconds = SLOW_PAUSE_SECONDS
        doctor = spawn(demand_named, small, filling)
        try:
            fill_until_refused(filling)
        finally:
            filling.ended.set()
            doctor.join()
        first = filling.refusals[0]
        say(f"the first refusal came at {first.count:,} keys; {small.name} is {'alive' if small.is_running() else 'dead'}")
        if first.count < NEAR_LIMIT * alone.count:
            violation(f"a write was refused at {first.count:,} keys, and a large server holds {alone.count:,}: {first.text}")
        demand_equal(large)


def demand_named(small, filling):
    """Asks `doctor` until it names the small server. Then the writes go on at full speed."""
    while filling.goes_on() and small.is_running():
        with contextlib.suppress(*FAILURES):
            findings = filling.agent.get("operator/doctor")["Findings"]
            texts = [each["Text"] for each in findings if each["Topic"] == "memory" and small.name in each["Nodes"]]
            if texts and small.is_running():
                say(f"doctor names {small.name} at {filling.count:,} keys: {' '.join(texts)}")
                break
        time.sleep(0.25)
    else:
        violation(f"doctor has not named {small.name} while it lived, up to {filling.count:,} keys")
    filling.pause_seconds = 0


def one_small_one_dead(release):
    with cluster(release, [LARGE_MIB, LARGE_MIB, SMALL_MIB]) as (servers, client):
        leader, large, small = servers
        with dead(large):
            insist(client.put, "kv/ready")
            fill_until_refused(Filling(client, Keys(), [leader, small, client]))
        demand_equal(servers)


CASES = {"small-majority": small_majority, "one-small": one_small, "one-small-one-dead": one_small_one_dead}


def story(options):
    for name in options.cases:
        say(f"case {name}")
        CASES[name](options.release)
