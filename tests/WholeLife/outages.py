"""Long faults, in which whole hosts are lost."""

import contextlib
import socket
import time

from Lab.backends import Echo
from Lab.calls import Refused
from Lab.links import cut
from Lab.programs import dead, frozen
from Lab.report import say, spawn
from Lab.waits import PATIENCE_SECONDS, insist, overdue, until
from layout import WAYS

# Proxies give up a silent machine after 25 s.
OUTAGE_SECONDS = 30


def silence_a_callee(world):
    """c2 goes silent under open connections. Its callers must live, and the proxies at both ends must end the TCP sessions."""
    say("outage: c2 silent under open connections")
    lost = world.agents["c2"]
    ways = [way for way in WAYS if way.host != lost.name]
    to_db = next(way for way in ways if way.destination == "db")
    # Slow calls at the same time leave many idle connections in the pools.
    for call in [spawn(world.mesh_call, way, "/slow") for way in ways if way.destination == "api" for _ in range(12)]:
        call.join()
    sessions = {name: insist(open_session, world, to_db, name) for name in (b"idle", b"busy")}
    with cut(lost.host, world.hosts_without([lost])):
        begun = time.monotonic()
        sessions[b"busy"].sendall(b"never acknowledged")
        time.sleep(OUTAGE_SECONDS)
        for name, session in sessions.items():
            if not has_ended(session):
                overdue(begun, f"the {name.decode()} session to a silent host stays open")
        until("the proxy of db ends the sessions of silent callers", lambda: not sessions.keys() & set(Echo.greetings))
    world.revive()


def open_session(world, way, greeting):
    session = socket.create_connection((world.agents[way.host].address, way.port), PATIENCE_SECONDS)
    session.sendall(greeting)
    if session.recv(64) != greeting:
        session.close()
        raise Refused(f"{way} does not echo")
    return session


def has_ended(session):
    with session:
        try:
            return not session.recv(64)
        except ConnectionError:
            return True
        except TimeoutError:
            return False


@contextlib.contextmanager
def outage(world, dice):
    """Some agents are dead, frozen, or cut off from all others. Yields the programs that still run."""
    names = dice.choice(["s1 s2 s3", "s1 s2", "s2 s3", "t1", "c2", "c4", "p1"])
    manner = dice.choice(["dead", "frozen", "cut off"])
    lost = [world.agents[name] for name in names.split()]
    say(f"outage: {names} {manner}")
    world.revive()
    with contextlib.ExitStack() as healing:
        for agent in lost:
            if manner == "dead":
                healing.enter_context(dead(agent))
            elif manner == "frozen":
                healing.enter_context(frozen(agent))
            else:
                healing.enter_context(cut(agent.host, world.hosts_without(lost)))
        time.sleep(OUTAGE_SECONDS)
        yield [program for program in world.programs if manner == "cut off" or program not in lost]
