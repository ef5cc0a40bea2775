"""Faults of a host, and how one is placed inside the hold."""

import os
import signal
from contextlib import contextmanager, suppress
from functools import partial

import network
import steps
from allowances import Fault
from cluster import Stuck, eventually
from history import Recorder, now
from programs import held_times, lock_child, note_hold

HOLDING = "the move is in a new phase: phase=Holding"
FENCING = "the move is in a new phase: phase=Fencing"
# Seconds. The session of `consul lock` lives for twice its TTL of 15 s, and its lock delay is another 15 s.
LONGEST_HANDOVER = 75


def freeze(cluster, host):
    """Stops Praetor. Its Consul goes on."""
    cluster.agents[host].send_signal(signal.SIGSTOP)


def thaw(cluster, host):
    cluster.agents[host].send_signal(signal.SIGCONT)


def kill(cluster, host):
    """As after a loss of power, no connection is closed."""
    network.cut(host)
    for pid in network.processes(host):
        with suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)
    for process in (cluster.agents[host], cluster.programs[host]):
        process.wait()
    cluster.say(f"{host.name} is killed")


def boot(cluster, host):
    network.heal(host)
    cluster.units[host]()
    cluster.await_agent(host)
    cluster.start_programs(host)


@contextmanager
def in_the_hold(cluster, witness):
    """Begins a switch, and runs the block once a host has logged the hold. A frozen client makes that phase last for a second."""
    client = cluster.named("c4")
    steps.hurry(cluster)
    begin = now()
    freeze(cluster, client)
    attempt = steps.begin_switch(cluster)

    def holds():
        if attempt.process.poll() is not None:
            raise Stuck(f"the switch has ended before {witness.name} logged the hold: {attempt.output(0, 1)}")
        return HOLDING in cluster.log(witness, "agent").read_text(errors="replace")

    eventually("the hold", holds, pause=0.01)
    yield attempt
    thaw(cluster, client)
    cluster.faults.append(Fault(client.name, False, begin, now(), now()))


class LockCommand:
    """A `consul lock` that waits for as long as it takes. Its child believes that it holds the lock until it is ended."""

    def __init__(self, cluster, host, times):
        self.host, self.log = host, cluster.log(host, "lock")
        self.note = partial(Recorder(cluster.directory, host).note, "driver")
        command = [cluster.consul, "lock", "app/kept", lock_child(times)]
        self.process = cluster.spawn(host, "lock", command, CONSUL_HTTP_TOKEN=cluster.secrets["program"], SHELL="/bin/sh")

    def times(self):
        return held_times(self.log.read_text())

    def await_success(self):
        if code := self.process.wait(LONGEST_HANDOVER):
            raise Stuck(f"consul lock has ended with code {code} on {self.host.name}")

    def record(self):
        self.process.terminate()
        note_hold(self.note, self.times(), "kv/app/kept")
