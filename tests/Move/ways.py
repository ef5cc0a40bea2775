"""The ways of moving. As a command, it checks the names in its argument and prints them, or all if there are none."""

import sys
import time
from typing import NamedTuple

import checker
import layout
from clients import HTTP_PORT
from cluster import Stuck

# An operator looks at a host before going to the next. It also leaves a time between two servers in which nothing is allowed.
PAUSE = 4


def in_turn(cluster, hosts, install):
    for host in hosts:
        install(cluster, host)
        time.sleep(PAUSE)


def every_host(cluster, install):
    in_turn(cluster, [*cluster.servers_with_leader_last(), *cluster.clients], install)


def install_consul(cluster, host):
    cluster.restart(host, cluster.consul)


def install_front(cluster, host):
    cluster.restart(host, cluster.praetor, PRAETOR_MOVE_FROM=str(cluster.consul))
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


class Way(NamedTuple):
    move: object
    # The violations that the checker has to find. Where there are none, it may find none.
    must_show: frozenset = frozenset()


WAYS = {
    "restart": Way(restart),
    "replace": Way(replace, frozenset({checker.LOST_WRITE, checker.SECOND_HOLDER, checker.MISSING_INSTANCE})),
    "front": Way(front),
}

if __name__ == "__main__":
    names = sys.argv[1].split() or list(WAYS)
    if unknown := [name for name in names if name not in WAYS]:
        sys.exit(f"Unknown: {', '.join(unknown)}. The ways are {', '.join(WAYS)}.")
    print(*names)
