"""Judges a history. It reads no clock, file or network."""

from collections import Counter, defaultdict
from typing import NamedTuple

import allowances

LOST_WRITE = "lost write"
FALSE_WRITE = "refused or repeated write"
SECOND_HOLDER = "second holder"
LOST_SESSION = "lost session"
INDEX_BACK = "index going back"
NOT_BLOCKING = "watch that does not block"
MISSING_INSTANCE = "missing instance"
DEAD_INSTANCE = "dead instance in an answer"
FAILED_REQUEST = "failed request"
ADMITTED = "stranger admitted"
SLOW_RESTART = "slow restart"
SLOW_RECOVERY = "slow recovery"
SLOW_DNS = "slow DNS query"
TOO_LITTLE = "too little done"

# Seconds that a change may take to show in reads that are not consistent.
LAG = 3
# Seconds that a program may go without a success.
LONGEST_SILENCE = 60
# Seconds that a DNS query may take during a switch. It is less than a hold with a silent client.
LONGEST_QUERY = 0.5

# How many successes of which operation each program needs, before the move and again after it.
PROOF = {
    "writer": ("write", 3),
    "contender": ("hold", 1),
    "consul-lock": ("hold", 1),
    "key-watcher": ("watch", 3),
    "health-watcher": ("watch", 2),
    "dns-udp": ("resolve", 5),
    "dns-tcp": ("resolve", 5),
    "stranger": ("trespass", 2),
    "mesh-caller": ("call", 5),
    "mesh-stranger": ("trespass", 2),
    "file-http": ("tend", 2),
    "file-ttl": ("tend", 2),
    "api-http": ("tend", 2),
    "api-ttl": ("tend", 2),
    "churn": ("change", 1),
}


class Run(NamedTuple):
    """The events are in the order of their start. Before `begin` the programs were starting, and only safety is judged."""

    events: list
    programs: list
    restarts: list
    begin: float
    faults: tuple = ()
    switches: tuple = ()
    # When the last step of the move had ended.
    moved: float = 0


class Finding(NamedTuple):
    kind: str
    host: str
    time: float
    text: str
    allowance: str | None = None


def finding(kind, event, text, allowance=None):
    return Finding(kind, event["host"], event["end"], f"{event['program']}: {text}", allowance)


def succeeded(event):
    return "error" not in event and event.get("accepted", True)


def judge(run):
    """All findings, in the order of time. Those without an allowance are violations."""
    findings = [found for check in (sessions, indexes, instances, requests, queries, restarts, effort) for found in check(run)]
    for name in {event["datacenter"] for event in run.events}:
        part = run._replace(events=[event for event in run.events if event["datacenter"] == name])
        findings += [*writes(part), *holders(part)]
    return sorted(findings, key=lambda found: found.time)


def writes(run):
    attempts = [event for event in run.events if event["op"] == "write"]
    acknowledged = {event["entry"]: event for event in attempts if succeeded(event)}
    refused = {event["entry"] for event in attempts if event.get("accepted") is False}
    reported = set()
    for read in (event for event in run.events if "entries" in event):
        seen = Counter(read["entries"])
        due = read["start"] - (0 if read["op"] == "read" else LAG)
        lost = {entry for entry in acknowledged.keys() - seen.keys() if acknowledged[entry]["end"] < due}
        false = {entry for entry, count in seen.items() if count > 1 or entry in refused}
        for entry in sorted(lost - reported):
            yield finding(LOST_WRITE, read, f"{entry} was acknowledged {read['start'] - acknowledged[entry]['end']:.1f} s before")
        for entry in sorted(false - reported):
            yield finding(FALSE_WRITE, read, f"{entry} is stored {seen[entry]} times")
        reported |= lost | false


def holders(run):
    latest = {}
    for hold in (event for event in run.events if event["op"] == "hold" and event["start"] < event["end"]):
        other = latest.get(hold["lock"])
        if other and hold["start"] < other["end"]:
            yield finding(SECOND_HOLDER, hold, f"{other['host']} holds {hold['lock']}, too")
        if not other or other["end"] < hold["end"]:
            latest[hold["lock"]] = hold


def sessions(run):
    for event in run.events:
        if event.get("lost"):
            yield finding(LOST_SESSION, event, f"noticed at {event['op']}", allowances.for_lost_session(event, run))


def indexes(run):
    last = {}
    for event in (event for event in run.events if "index" in event):
        reader = event["host"], event["program"]
        if event["index"] < last.get(reader, 1):
            yield finding(INDEX_BACK, event, f"{event['index']} after {last.get(reader, 'none')}")
        last[reader] = event["index"]
        if event["index"] == event.get("asked") and event["end"] - event["start"] < event["wait"] * 0.9:
            yield finding(NOT_BLOCKING, event, f"the same index after {event['end'] - event['start']:.1f} s")


def certain_states(run):
    """Each change of an instance, with the time from which and until which all answers have to show it."""
    changes = defaultdict(list)
    for event in run.events:
        if event["op"] == "change":
            changes[event["instance"]].append(event)
    for events in changes.values():
        ends = [event["start"] for event in events[1:]] + [float("inf")]
        for change, until in zip(events, ends, strict=True):
            if succeeded(change) and change["state"] != "starting":
                yield change, max(change["end"] + LAG, run.begin), until


def comparisons(run):
    """Each answer, with each change that it has to show."""
    states = list(certain_states(run))
    for answer in (event for event in run.events if "instances" in event):
        for change, since, until in states:
            if since <= answer["start"] and answer["end"] <= until and answer["datacenter"] == change["datacenter"]:
                yield answer, change


def instances(run):
    for answer, change in comparisons(run):
        healthy = change["state"] == "healthy"
        if healthy != (change["instance"] in answer["instances"]):
            text = f"{change['instance']} ({change['program']} of {change['host']}) is {change['state']}"
            allowance = allowances.for_instance(answer, change, run)
            yield finding(MISSING_INSTANCE if healthy else DEAD_INSTANCE, answer, text, allowance)


def requests(run):
    for event in run.events:
        if event.get("admitted"):
            yield finding(ADMITTED, event, "got an answer")
        if "error" in event and (event["end"] >= run.begin or event["cause"] == "crash"):
            yield finding(FAILED_REQUEST, event, f"{event['op']}: {event['error']}", allowances.for_failure(event, run))


def queries(run):
    for event in (event for event in run.events if event["op"] == "resolve"):
        during = any(switch.begin <= event["end"] and event["start"] <= switch.end for switch in run.switches)
        if during and (seconds := event["end"] - event["start"]) > LONGEST_QUERY:
            yield finding(SLOW_DNS, event, f"{seconds:.1f} s", allowances.for_disturbance(event, run))


def restarts(run):
    for restart in run.restarts:
        if (seconds := restart.ready - restart.signalled) > allowances.LONGEST_RESTART:
            yield Finding(SLOW_RESTART, restart.host, restart.ready, f"{seconds:.0f} s")
    for fault in run.faults:
        if (seconds := fault.ready - fault.healed) > (allowances.LONGEST_RECOVERY if fault.server else allowances.LONGEST_RETURN):
            yield Finding(SLOW_RECOVERY, fault.host, fault.ready, f"{seconds:.0f} s")


def shortfalls(run, since, until, period):
    """The programs that prove too little in a period."""
    done = Counter((event["host"], event["program"], event["op"]) for event in run.events
                   if succeeded(event) and since <= event["start"] and event["end"] <= until)
    given_up = {host for switch in run.switches if switch.begin < since for host in switch.given_up}
    for host, program in run.programs:
        op, needed = PROOF[program]
        if host not in given_up and (count := done[host, program, op]) < needed:
            yield Finding(TOO_LITTLE, host, since, f"{program}: {count} of {needed} times {op} {period}")


def effort(run):
    steps = [*(restart.signalled for restart in run.restarts), *(step.begin for step in (*run.faults, *run.switches))]
    first = min(steps, default=run.begin)
    last = max(run.begin, run.moved, *(restart.ready for restart in run.restarts))
    yield from shortfalls(run, run.begin, first, "before the move")
    yield from shortfalls(run, last, float("inf"), "after the move")
    previous = {}
    for event in (event for event in run.events if succeeded(event)):
        program = event["host"], event["program"]
        since = previous.get(program, run.begin)
        own = [fault for fault in run.faults if fault.host == event["host"]]
        silence = event["end"] - since - sum(max(0, min(fault.ready, event["end"]) - max(fault.begin, since)) for fault in own)
        if program in run.programs and silence > LONGEST_SILENCE:
            yield finding(TOO_LITTLE, event, f"no success for {silence:.0f} s")
        previous[program] = event["end"]
    for state in sorted({"healthy", "failed", "gone"} - {change["state"] for _, change in comparisons(run)}):
        yield Finding(TOO_LITTLE, "all", last, f"no answer was compared with an instance that is {state}")
