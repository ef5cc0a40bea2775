"""What a restart of plain Consul costs. Nothing else excuses a finding, and nothing excuses a lost write or a second holder."""

from typing import NamedTuple

# Seconds. A restart that takes longer is a violation, so that a slow agent cannot widen its own allowance.
LONGEST_RESTART = 30
# Seconds after an agent is ready: for requests that were under way, and for its instances to be checked and synced again.
REQUESTS_SETTLE = 1
INSTANCES_SETTLE = 8
# Seconds by which the snapshot that a server starts from may be older than the signal.
SNAPSHOT_AGE = 2


class Restart(NamedTuple):
    host: str
    server: bool
    signalled: float
    ready: float

    def covers(self, time, settle):
        return self.signalled <= time <= self.ready + settle

    def overlaps(self, event, settle):
        return self.signalled <= event["end"] and event["start"] <= self.ready + settle


def for_failure(event, restarts):
    """The name of the allowance for a failed request, or None."""
    # A request fails when it ends. Only one that was never answered met its fate earlier.
    def during(restart, settle):
        return restart.overlaps(event, 0) if event["cause"] == "timeout" else restart.covers(event["end"], settle)

    if event["cause"] == "crash":
        return None
    for restart in restarts:
        if restart.host == event["host"] and during(restart, REQUESTS_SETTLE):
            return "own agent restarts"
        if restart.host == event.get("target") and during(restart, INSTANCES_SETTLE):
            return "agent of the mesh's target restarts"
        # A proxy can tell the error that it got from its agent only by closing the connection.
        from_servers = event["cause"] == "servers" or (event["op"] == "call" and event["cause"] == "connection")
        if restart.server and from_servers and during(restart, REQUESTS_SETTLE):
            return "a server restarts"
    return None


def for_lost_session(event, restarts):
    """A client that gets SIGTERM leaves the cluster, which ends its sessions."""
    own = any(restart.host == event["host"] and restart.covers(event["end"], INSTANCES_SETTLE) for restart in restarts)
    return "session of a restarted host" if own else None


def for_instance(answer, change, restarts):
    """The name of the allowance for an answer that does not show a change of an instance, or None."""
    for restart in restarts:
        if restart.host == change["host"] and restart.overlaps(answer, INSTANCES_SETTLE):
            return "instance of a restarted host"
        if restart.server and restart.signalled - SNAPSHOT_AGE <= change["end"] <= restart.ready:
            if restart.overlaps(answer, INSTANCES_SETTLE):
                return "change while a server restarts"
    return None
