"""What the operator does: the commands of `praetor move`, and what each must leave behind."""

import json
import socket
import subprocess
import time
from functools import partial

import network
from allowances import Switch
from cluster import PATIENCE, Stuck, eventually
from history import now
from programs import HURRY

EXTRA_PORT = 8305
# Consul 1.7.3 supports only old Envoys, which is an obstacle. The proxies here are its own.
OLD_ENVOYS = "old-envoys"
NO_ENVOYS = f"-give-up={OLD_ENVOYS}"
REHEARSAL = "3s"


class Command:
    """One run of `praetor move` on a host."""

    def __init__(self, cluster, host, verb, *flags):
        self.name, self.log, self.begin = f"move {verb} on {host.name}", cluster.log(host, "move"), now()
        command = network.on(host, cluster.praetor, "move", verb, "-format=json", f"-token={cluster.secrets['management']}", *flags)
        self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)

    def output(self, *codes):
        """Waits for one of these exit codes. Returns the answer, or the text of the error."""
        try:
            answer, error = self.process.communicate(timeout=PATIENCE)
        except subprocess.TimeoutExpired:
            raise Stuck(f"{self.name} did not end within {PATIENCE} s") from None
        with self.log.open("a") as log:
            log.write(f"{self.name}: exit code {self.process.returncode}\n{answer}{error}")
        if self.process.returncode not in codes:
            raise Stuck(f"{self.name} has ended with code {self.process.returncode}: {answer}{error}")
        return answer + error if self.process.returncode == 1 else json.loads(answer)


def status(cluster, host):
    return cluster.api(host, timeout=3).get("operator/move").body


def desk(cluster):
    """The host at which the operator switches. No fault meets it."""
    return next((host for host in cluster.clients if host.name == "c2"), cluster.servers[0])


def staying(cluster):
    return [host.name for host in cluster.hosts if not host.moves]


def moving(cluster, absent=()):
    return [host for host in cluster.hosts if host.moves and host not in absent]


def await_states(cluster, hosts, *states):
    def has_state(host):
        rows = status(cluster, cluster.servers_of(host.datacenter)[0])["Hosts"]
        return any(row["Node"] == host.name and row["State"] in states for row in rows)

    for host in hosts:
        eventually(f"{host.name} to have the state {' or '.join(states)}", partial(has_state, host))


def await_fronts(cluster):
    await_states(cluster, moving(cluster), "front")


def has_no_consul(cluster, host):
    cluster.require_running(host)
    return not cluster.consul_agents(host)


def prepare(cluster):
    """Starts the move in each datacenter, and rehearses it. Only a host that stays may stand against a switch."""
    firsts = [cluster.servers_of(name)[0] for name in cluster.datacenters]
    for server in firsts:
        Command(cluster, server, "start").output(0)
    await_fronts(cluster)
    cluster.say("the move has started, and all fronts report")
    for command in [Command(cluster, server, "rehearse", f"-duration={REHEARSAL}", NO_ENVOYS) for server in firsts]:
        report = command.output(0, 2)
        if reasons := [reason for reason in report["Reasons"] if not any(name in reason for name in staying(cluster))]:
            raise Stuck(f"the rehearsal advises against a switch: {reasons}")
        cluster.say(f"{command.name} predicts a hold of {report['PredictedHoldMs']} ms")


def require_refusal(cluster, name):
    text = Command(cluster, desk(cluster), "switch", NO_ENVOYS).output(1)
    after = Command(cluster, desk(cluster), "status").output(2)
    obstacles = [(obstacle["Subject"], obstacle["CanGiveUp"]) for obstacle in after["Obstacles"] if obstacle["Subject"] != OLD_ENVOYS]
    if name not in text or (after["Phase"], after["Attempt"], obstacles) != ("copying", 0, [(name, True)]):
        raise Stuck(f"the switch had to be refused for {name} alone: {text} {after}")
    cluster.say(f"the switch is refused for {name}")


def hurry(cluster):
    if not (path := cluster.directory / HURRY).exists():
        path.touch()
        # The pauses that have begun are still long.
        time.sleep(1.3)


def begin_switch(cluster):
    hurry(cluster)
    envoys = "-envoy-version=1.36" if cluster.wrapped else NO_ENVOYS
    return Command(cluster, desk(cluster), "switch", envoys, *(f"-give-up={name}" for name in staying(cluster)))


def await_commit(cluster, attempt, absent=()):
    answer = attempt.output(0)
    if answer["Phase"] != "switched":
        raise Stuck(f"the switch has ended in the phase {answer['Phase']}")
    await_states(cluster, moving(cluster, absent), "praetor")
    for host in moving(cluster, absent):
        eventually(f"the Consul of {host.name} to end", partial(has_no_consul, cluster, host))
    cluster.switches.append(Switch(attempt.begin, now(), staying(cluster)))
    (cluster.directory / HURRY).unlink()
    cluster.say(f"attempt {answer['Attempt']} has switched, with a hold of {answer['HoldMs']} ms")


def await_abort(cluster, host):
    def reason():
        answer = status(cluster, host)
        if answer["Phase"] == "switched":
            raise Stuck("the attempt was committed in spite of the fault")
        return answer["Phase"] == "copying" and answer["Abort"]

    cluster.say(f"{host.name} knows of the abort: {eventually('the abort', reason)}")
    (cluster.directory / HURRY).unlink(missing_ok=True)


def finish(cluster, absent=()):
    lost = {*staying(cluster), *(host.name for host in absent)}
    for name in cluster.datacenters:
        server = cluster.servers_of(name)[0]
        named = lost & {obstacle["Subject"] for obstacle in status(cluster, server)["Obstacles"] or ()}
        Command(cluster, server, "finish", *(f"-give-up={host}" for host in sorted(named))).output(0)
    await_states(cluster, moving(cluster, absent), "finished")
    for server in cluster.servers:
        eventually(f"{server.name} to close the extra port", partial(refuses_extra_port, server))
    cluster.say("the move is finished")


def refuses_extra_port(server):
    try:
        socket.create_connection((server.address, EXTRA_PORT), timeout=3).close()
    except OSError as error:
        return isinstance(error, ConnectionRefusedError)
    return False
