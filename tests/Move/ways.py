"""The ways of moving. As a command, it checks the names in its argument and prints them, or all if there are none."""

import sys
import time
from functools import partial
from pathlib import Path
from typing import NamedTuple

import checker
import faults
import keepsakes
import layout
import network
import steps
from allowances import INSTANCES_SETTLE, REQUESTS_SETTLE, Fault
from clients import HTTP_PORT
from cluster import Stuck, eventually
from history import now

# An operator looks at a host before going to the next. It also leaves a time between two servers in which nothing is allowed.
PAUSE = 4
# Seconds. Longer than a server waits before it discards a copy without a leader.
SLOW_START = 30


def in_turn(cluster, hosts, install, pause=PAUSE):
    for host in hosts:
        install(cluster, host)
        time.sleep(pause)


def every_host(cluster, install, pause=PAUSE):
    in_turn(cluster, [*cluster.servers_with_leader_last(), *cluster.clients], install, pause)


def install_consul(cluster, host):
    cluster.restart(host, cluster.consul_agent)


def install_front(cluster, host):
    cluster.restart(host, cluster.praetor, PRAETOR_MOVE_FROM=str(cluster.consul_agent))
    children = cluster.consul_agents(host)
    if len(children) != 1 or cluster.agents[host].pid in children:
        raise Stuck(f"Praetor does not stand in front of one Consul on {host.name}")


def restart(cluster):
    every_host(cluster, install_consul)


def replace(cluster):
    servers = layout.new_servers(len(cluster.servers))
    cluster.add(servers, servers, cluster.praetor)
    cluster.await_servers(servers)
    source = [f"-from={cluster.servers[0].address}:{HTTP_PORT}", f"-from-token={cluster.secrets['management']}"]
    cluster.command(servers[0], "migrate", [cluster.praetor, "migrate", *source])
    cluster.say("the state is copied to the new servers")

    def install_praetor(cluster, host):
        cluster.configure(host, servers)
        cluster.restart(host, cluster.praetor)

    in_turn(cluster, cluster.clients, install_praetor)


def front(cluster):
    every_host(cluster, install_front)
    time.sleep(15)
    in_turn(cluster, [cluster.clients[0], cluster.servers[0]], install_consul)


def switch(cluster):
    every_host(cluster, install_front, REQUESTS_SETTLE)
    # Consul's gossip can take a client for gone for half a minute if it leaves again in its first second.
    in_turn(cluster, cluster.clients[:1], install_consul)
    install_front(cluster, cluster.clients[0])
    steps.prepare(cluster)
    steps.require_refusal(cluster, "stays")
    switch_and_finish(cluster)


def switch_and_finish(cluster):
    # No allowance of an earlier step reaches into the switch.
    last = max((step.ready for step in (*cluster.restarts, *cluster.faults)), default=0)
    time.sleep(max(0, last + INSTANCES_SETTLE - now()))
    with keepsakes.late_entries(cluster), keepsakes.lock_delays(cluster):
        steps.await_commit(cluster, steps.begin_switch(cluster))
    keepsakes.require_sidecar_checks(cluster)
    keepsakes.require_prompt_starts(cluster)
    steps.finish(cluster)


def leader_killed(cluster):
    steps.prepare(cluster)
    *others, leader = cluster.servers_with_leader_last()
    with faults.in_the_hold(cluster, leader) as attempt:
        begin = now()
        faults.kill(cluster, leader)
    if others:
        steps.await_abort(cluster, others[0])
    healed = now()
    faults.boot(cluster, leader)
    recover(cluster, attempt, leader, begin, healed)


def abort(cluster):
    """A follower hangs, so it confirms no fence. Others have ended their Consul by then, and must start it again."""
    steps.prepare(cluster)
    leader = cluster.servers_with_leader_last()[-1]
    # The first follower of Consul's configuration is fenced last.
    peers = cluster.api(leader).get("operator/raft/configuration").body["Servers"]
    follower, *_, fenced = (cluster.named(peer["Node"]) for peer in peers if not peer["Leader"])
    with faults.in_the_hold(cluster, follower) as attempt:
        # It confirms the hold meanwhile.
        time.sleep(0.4)
        begin = now()
        faults.freeze(cluster, follower)
    steps.await_abort(cluster, leader)
    faults.thaw(cluster, follower)
    eventually("a second start of Consul", lambda: cluster.log(fenced, "agent").read_bytes().count(b"in front of Consul:") > 1)
    recover(cluster, attempt, follower, begin, now())


def all_killed(cluster):
    """All servers die when only one has stored the fence. Consul then has a leader long before Praetor, as on overloaded hosts."""
    steps.prepare(cluster)
    leader = cluster.servers_with_leader_last()[-1]
    peers = cluster.api(leader).get("operator/raft/configuration").body["Servers"]
    follower = next(cluster.named(peer["Node"]) for peer in peers if not peer["Leader"])
    stored = {host: Path("/run/data", host.name, "praetor-move/revision") for host in cluster.servers}
    with faults.in_the_hold(cluster, follower) as attempt:
        time.sleep(0.4)
        begin, hold = now(), stored[leader].read_bytes()
        faults.freeze(cluster, follower)
        eventually("the fence", lambda: faults.FENCING in cluster.log(leader, "agent").read_text(errors="replace"), pause=0.01)
        for host in cluster.servers:
            faults.kill(cluster, host)
    # A host hears of a revision from the leader, so it can store it before its own log has it, or long after.
    fence = stored[leader].read_bytes()
    for host in cluster.servers:
        stored[host].write_bytes(fence if host == follower else hold)
        network.block(host, steps.EXTRA_PORT)
        network.heal(host)
        cluster.units[host]()
    time.sleep(SLOW_START)
    for host in cluster.servers:
        network.block(host, steps.EXTRA_PORT, "delete")
    for host in cluster.servers:
        cluster.await_agent(host)
        cluster.start_programs(host)
    healed = now()
    cluster.await_return(cluster.servers)
    cluster.faults.extend(Fault(host.name, True, begin, healed, now()) for host in cluster.servers if host != leader)
    recover(cluster, attempt, leader, begin, healed)


def recover(cluster, attempt, server, begin, healed):
    steps.await_abort(cluster, server)
    cluster.await_return(cluster.servers)
    cluster.faults.append(Fault(server.name, True, begin, healed, now()))
    cluster.say(f"Consul is whole again after {now() - healed:.1f} s")
    attempt.output(1)
    steps.await_fronts(cluster)
    for host in cluster.servers:
        eventually(f"the real checks of {host.name}", lambda host=host: check_types(cluster, host) == ["http", "http"])
    switch_and_finish(cluster)


def check_types(cluster, host):
    return [check["Type"] for check in cluster.api(host).get("agent/checks").body.values()]


def holder_cut_off(cluster):
    """The holder's front hears of the hold, and of nothing after it. Its host stays away until another has had the lock."""
    holder, rival = cluster.named("c3"), cluster.named("c1")
    first = faults.LockCommand(cluster, holder, times=10_000)
    eventually("the first holder", first.times)
    second = faults.LockCommand(cluster, rival, times=4)
    steps.prepare(cluster)
    with faults.in_the_hold(cluster, holder) as attempt:
        begin = now()
        network.cut(holder)
        cluster.say(f"{holder.name} is cut off")
    steps.await_commit(cluster, attempt, absent=[holder])
    steps.finish(cluster, absent=[holder])
    second.await_success()
    for command in (first, second):
        command.record()
    cluster.say(f"{holder.name} has held the lock until {first.times()[-1] - begin:.0f} s after the cut, and {rival.name} "
                f"from {second.times()[0] - begin:.0f} s")
    network.heal(holder)
    healed = now()
    steps.await_states(cluster, [holder], "praetor", "finished")
    eventually(f"the Consul of {holder.name} to end", partial(steps.has_no_consul, cluster, holder))
    cluster.await_agent(holder)
    cluster.faults.append(Fault(holder.name, False, begin, healed, now(), ends_sessions=True))
    cluster.say(f"{holder.name} is an agent of Praetor after {now() - healed:.1f} s")


def federation(cluster):
    steps.prepare(cluster)
    switch_and_finish(cluster)


class Way(NamedTuple):
    move: object
    # The violations that the checker has to find. Where there are none, it may find none.
    must_show: frozenset = frozenset()
    # True if the hosts run Praetor in front of Consul from their first start.
    fronted: bool = False
    least_servers: int = 1
    # Other hosts than the usual ones.
    hosts: tuple = ()


WAYS = {
    "restart": Way(restart),
    "replace": Way(replace, frozenset({checker.LOST_WRITE, checker.SECOND_HOLDER, checker.MISSING_INSTANCE})),
    "front": Way(front),
    "switch": Way(switch),
    "leader-killed": Way(leader_killed, fronted=True),
    "holder-cut-off": Way(holder_cut_off, fronted=True),
    "abort": Way(abort, fronted=True, least_servers=3),
    "all-killed": Way(all_killed, fronted=True, least_servers=3),
    "federation": Way(federation, fronted=True, hosts=layout.federation()),
}

if __name__ == "__main__":
    names = sys.argv[1].split() or list(WAYS)
    if unknown := [name for name in names if name not in WAYS]:
        sys.exit(f"Unknown: {', '.join(unknown)}. The ways are {', '.join(WAYS)}.")
    print(*names)
