"""What a restart of plain Consul, a fault and giving a host up cost. Nothing excuses a lost write or a second holder."""

from typing import NamedTuple

# Seconds. A restart that takes longer is a violation, so that a slow agent cannot widen its own allowance.
LONGEST_RESTART = 30
# Seconds after an agent is ready: for requests that were under way, and for its instances to be checked and synced again.
REQUESTS_SETTLE = 1
INSTANCES_SETTLE = 8
# Seconds by which the snapshot that a server starts from may be older than the signal.
SNAPSHOT_AGE = 2
# Seconds from the end of a fault until all agents are ready: after one of a server, and after one of a client.
LONGEST_RECOVERY, LONGEST_RETURN = 30, 60


class Restart(NamedTuple):
    host: str
    server: bool
    signalled: float
    ready: float

    def covers(self, time, settle):
        return self.signalled <= time <= self.ready + settle

    def overlaps(self, event, settle):
        return self.signalled <= event["end"] and event["start"] <= self.ready + settle


class Fault(NamedTuple):
    host: str
    server: bool
    begin: float
    healed: float
    ready: float
    # True if the host is away for so long that it loses its sessions.
    ends_sessions: bool = False

    def overlaps(self, event, settle):
        return self.begin <= event["end"] and event["start"] <= self.ready + settle


class Switch(NamedTuple):
    """From the command that commits until Praetor has taken over on all hosts that can be reached."""

    begin: float
    end: float
    given_up: tuple = ()


def for_disturbance(event, run):
    """The name of the allowance for a request that fails or is slow, outside of restarts, or None."""
    if any(event["host"] in switch.given_up and switch.begin <= event["end"] for switch in run.switches):
        return "host that is given up"
    for fault in run.faults:
        if (fault.server or fault.host == event["host"]) and fault.overlaps(event, REQUESTS_SETTLE):
            return "fault of a server" if fault.server else "fault of the same host"
    return None


def for_failure(event, run):
    """The name of the allowance for a failed request, or None."""
    # A request fails when it ends. Only one that was never answered met its fate earlier.
    def during(restart, settle):
        return restart.overlaps(event, 0) if event["cause"] == "timeout" else restart.covers(event["end"], settle)

    if event["cause"] == "crash":
        return None
    for restart in run.restarts:
        if restart.host == event["host"] and during(restart, REQUESTS_SETTLE):
            return "own agent restarts"
        if restart.host == event.get("target") and during(restart, INSTANCES_SETTLE):
            return "agent of the mesh's target restarts"
        # A proxy can tell the error that it got from its agent only by closing the connection.
        from_servers = event["cause"] == "servers" or (event["op"] == "call" and event["cause"] == "connection")
        if restart.server and from_servers and during(restart, REQUESTS_SETTLE):
            return "a server restarts"
    return for_disturbance(event, run)


def for_lost_session(event, run):
    """A client that gets SIGTERM leaves the cluster, which ends its sessions."""
    if any(fault.ends_sessions and fault.host == event["host"] and fault.overlaps(event, INSTANCES_SETTLE) for fault in run.faults):
        return "session of a host that is cut off"
    own = any(restart.host == event["host"] and restart.covers(event["end"], INSTANCES_SETTLE) for restart in run.restarts)
    return "session of a restarted host" if own else None


def for_instance(answer, change, run):
    """The name of the allowance for an answer that does not show a change of an instance, or None."""
    for fault in (fault for fault in run.faults if fault.overlaps(answer, INSTANCES_SETTLE)):
        if fault.host == change["host"]:
            return "instance of a host with a fault"
        if fault.server and fault.begin - SNAPSHOT_AGE <= change["end"] <= fault.ready:
            return "change during a fault of a server"
    for restart in run.restarts:
        if restart.host == change["host"] and restart.overlaps(answer, INSTANCES_SETTLE):
            return "instance of a restarted host"
        if restart.server and restart.signalled - SNAPSHOT_AGE <= change["end"] <= restart.ready:
            if restart.overlaps(answer, INSTANCES_SETTLE):
                return "change while a server restarts"
    return None
