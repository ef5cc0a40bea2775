"""The programs of a host. Each asks only the agent beside it, and records what it saw without judging it."""

import http.client
import itertools
import os
import random
import subprocess
from functools import partial

from clients import HTTP_PORT, TIMEOUT, Api, network_failures, resolve, value_of
from configuration import web_service
from history import Failure, now
from layout import MESH_TARGET, UPSTREAM_PORT

JOURNAL, LOCK = "kv/app/journal", "kv/app/lock"
WAIT = 5
CHURN_PHASE = 7
# While this file exists, writers and DNS callers ask five times as often, so that so short a hold meets some of them.
HURRY = "hurry"


class Program:
    """What each program has: its host, a connection to the agent, and the history."""

    def __init__(self, name, host, directory, consul, secrets, recorder, stopped):
        self.name, self.host, self.consul, self.stopped = name, host, consul, stopped
        self.token = secrets["program"]
        self.certificates = directory / "tls" if host.https else None
        self.api = Api(self.token, certificates=self.certificates, datacenter=host.remote)
        self.hurry = directory / HURRY
        self.attempt = partial(recorder.attempt, name)
        self.note = partial(recorder.note, name)

    def rounds(self, pause, hurries=False):
        """Counts until the host stops. The pauses vary, so that no two programs keep step."""
        for number in itertools.count():
            yield number
            if self.stopped.wait(pause * random.uniform(0.7, 1.3) / (5 if hurries and self.hurry.exists() else 1)):
                return


def read_journal(program):
    with program.attempt("read") as event:
        answer = program.api.get(f"{JOURNAL}?consistent")
        event.update(index=answer.index, entries=value_of(answer))
        return answer
    return None


def writer(program):
    """Appends to the list that all writers share, so that each read shows every write before it."""
    for number in program.rounds(1, hurries=True):
        if answer := read_journal(program):
            entry = f"{program.host.name}.{os.getpid()}.{number}"
            with program.attempt("write", entry=entry) as event:
                event["accepted"] = program.api.put(f"{JOURNAL}?cas={answer.body[0]['ModifyIndex']}", [*value_of(answer), entry]).body


def contender(program):
    """Keeps one session for as long as it lives, and takes turns at the lock with it."""
    session = None
    for _ in program.rounds(1):
        if not session:
            with program.attempt("session"):
                session = program.api.put("session/create", {"TTL": "15s", "LockDelay": "1s"}).body["ID"]
            continue
        with program.attempt("renew") as renewal:
            renewal["lost"] = program.api.put(f"session/renew/{session}", accept=(200, 404)).status == 404
        if renewal.get("lost"):
            session = None
        elif "error" not in renewal:
            take_turn(program, session)


def take_turn(program, session):
    with program.attempt("acquire") as event:
        event["accepted"] = program.api.put(f"{LOCK}?acquire={session}", program.host.name).body
    if not event.get("accepted"):
        return
    # The hold is recorded only as far as it is certain: to the start of the last read that confirmed it.
    since = until = now()
    for _ in range(3):
        program.stopped.wait(0.3)
        asked = now()
        with program.attempt("confirm") as event:
            event["lost"] = program.api.get(f"{LOCK}?consistent").body[0].get("Session") != session
        if event.get("lost", True):
            break
        until = asked
    program.note("hold", since, until, lock=LOCK)
    with program.attempt("release"):
        program.api.put(f"{LOCK}?release={session}", program.host.name)


def lock_child(times):
    """The child of `consul lock` prints the time for as long as it runs."""
    return f'for _ in $(seq {times}); do read -r time _ </proc/uptime; echo "held $time"; sleep 0.4; done'


def held_times(output):
    return [float(line.split()[1]) for line in output.splitlines() if line.startswith("held ")]


def note_hold(note, times, lock):
    if len(times) > 1:
        # /proc/uptime is rounded down to a hundredth.
        note("hold", times[0] + 0.01, times[-1], lock=lock)


def consul_lock(program):
    """Consul's own command."""
    environment = {**os.environ, "CONSUL_HTTP_TOKEN": program.token, "SHELL": "/bin/sh"}
    for _ in program.rounds(2):
        with program.attempt("command") as event:
            result = subprocess.run([program.consul, "lock", f"-timeout={WAIT}s", "app/command", lock_child(4)],
                                    env=environment, capture_output=True, text=True)
            times = held_times(result.stdout)
            note_hold(program.note, times, "kv/app/command")
            if "invalid session" in result.stderr:
                event["lost"] = True
            elif "timeout during lock acquisition" in result.stderr:
                # A run that failed may have left its session behind, which keeps the lock until it expires.
                event["occupied"] = True
            elif result.returncode or len(times) < 4:
                cause = "connection" if f"127.0.0.1:{HTTP_PORT}" in result.stderr else "servers"
                raise Failure(cause, f"exit code {result.returncode}: {result.stderr}")


def watcher(program, path, facts_of):
    index = 0
    for _ in program.rounds(0.5):
        with program.attempt("watch", asked=index, wait=WAIT) as event:
            answer = program.api.get(f"{path}index={index}&wait={WAIT}s")
            index = answer.index
            event.update(index=index, **facts_of(answer))


def key_watcher(program):
    watcher(program, f"{JOURNAL}?", lambda answer: {"entries": value_of(answer)})


def health_watcher(program):
    watcher(program, "health/service/web?passing&", lambda answer: {"instances": [row["Service"]["Address"] for row in answer.body]})


def dns_caller(program, transport):
    name = f"web.service.{program.host.remote}.consul" if program.host.remote else "web.service.consul"
    for _ in program.rounds(0.5, hurries=True):
        with program.attempt("resolve") as event:
            event["instances"] = resolve(name, transport)


def stranger(program):
    """Reads the journal without a token."""
    api = Api(None, certificates=program.certificates, datacenter=program.host.remote)
    for _ in program.rounds(2):
        with program.attempt("trespass") as event:
            event["admitted"] = api.get(JOURNAL, accept=(200, 403)).status == 200


def call_upstream():
    connection = http.client.HTTPConnection("127.0.0.1", UPSTREAM_PORT, timeout=TIMEOUT)
    try:
        with network_failures():
            connection.request("GET", "/")
            return connection.getresponse().read().decode()
    finally:
        connection.close()


def mesh_caller(program):
    for _ in program.rounds(0.5):
        with program.attempt("call", target=MESH_TARGET):
            if (name := call_upstream()) != MESH_TARGET:
                raise Failure("answer", f"answered by {name}")


def mesh_stranger(program):
    """Calls from a service that an intention denies. The proxies refuse by closing the connection."""
    for _ in program.rounds(1):
        with program.attempt("trespass", target=MESH_TARGET, admitted=False) as event:
            try:
                call_upstream()
                event["admitted"] = True
            except Failure as failure:
                if failure.cause != "connection" or "ConnectionRefused" in str(failure):
                    raise


def change(program, service, state, path, body=None, accept=(200,)):
    """Asks the agent until it has taken the new state of an instance."""
    for _ in program.rounds(0.5):
        with program.attempt("change", instance=service["address"], state=state):
            program.api.put(f"agent/{path}", body, accept)
            return


def steady_instance(program):
    """Registers once at most: the agent has to remember it. Then it feeds a TTL, or asks for the instance."""
    service = web_service(program.host, program.name)
    if program.name.startswith("api-"):
        change(program, service, "starting", "service/register", service)
    program.note("change", now(), now(), instance=service["address"], state="healthy")
    for _ in program.rounds(2):
        with program.attempt("tend"):
            if "ttl" in service["check"]:
                program.api.put(f"agent/check/pass/service:{service['id']}")
            else:
                program.api.get(f"agent/service/{service['id']}")


def churn(program):
    """One instance after another comes, fails and goes. The next is healthy while the last one is gone."""
    program.stopped.wait(random.uniform(0, CHURN_PHASE / 2))
    for serial in program.rounds(0):
        service = web_service(program.host, "churn", serial)
        service["check"]["status"] = "passing"
        change(program, service, "healthy", "service/register", service)
        if program.stopped.wait(CHURN_PHASE):
            return
        if serial % 2 == program.host.number % 2:
            change(program, service, "failed", f"check/fail/service:{service['id']}")
            program.stopped.wait(CHURN_PHASE)
        # An attempt whose answer was lost may have removed it.
        change(program, service, "gone", f"service/deregister/{service['id']}", accept=(200, 404))


PROGRAMS = {
    "writer": writer,
    "contender": contender,
    "consul-lock": consul_lock,
    "key-watcher": key_watcher,
    "health-watcher": health_watcher,
    "dns-udp": partial(dns_caller, transport="udp"),
    "dns-tcp": partial(dns_caller, transport="tcp"),
    "stranger": stranger,
    "mesh-caller": mesh_caller,
    "mesh-stranger": mesh_stranger,
    "file-http": steady_instance,
    "file-ttl": steady_instance,
    "api-http": steady_instance,
    "api-ttl": steady_instance,
    "churn": churn,
}
