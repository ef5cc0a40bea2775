"""The processes of all hosts: it starts them, knows when an agent is ready, and restarts one as an installation does."""

import json
import os
import shlex
import subprocess
import sys
import time
from dataclasses import asdict
from functools import partial
from pathlib import Path

import configuration
import layout
import network
from allowances import Restart
from clients import Api, resolve
from history import Failure, now
from programs import JOURNAL

PATIENCE = 60


class Stuck(Exception):
    """The scenario cannot go on."""


def eventually(what, condition, pause=0.2):
    deadline, last = now() + PATIENCE, "the condition is false"
    while now() < deadline:
        try:
            if result := condition():
                return result
        except Failure as failure:
            last = failure
        time.sleep(pause)
    raise Stuck(f"waited {PATIENCE} s for {what}: {last}")


def wrap(consul, script):
    command = [sys.executable, "-S", Path(__file__).resolve().parent / "Newer/consul.py", consul]
    script.write_text(f'#!/bin/sh\nexec {shlex.join(map(str, command))} "$@"\n')
    script.chmod(0o700)
    return script


class Cluster:
    def __init__(self, directory, hosts, consul, praetor, wrapped):
        self.directory, self.consul, self.praetor = directory, consul, praetor
        self.hosts, self.wrapped = hosts, wrapped
        self.consul_agent = wrap(consul, directory / "newer-consul") if wrapped else consul
        self.datacenters = sorted({host.datacenter for host in hosts})
        self.servers = [host for host in self.hosts if host.server]
        self.clients = [host for host in self.hosts if host.moves and not host.server]
        self.secrets = configuration.create_secrets(directory, consul, self.datacenters)
        self.units, self.agents, self.programs, self.restarts = {}, {}, {}, []
        self.faults, self.switches = [], []
        self.started = now()

    def say(self, text):
        print(f"{now() - self.started:6.1f} s  {text}", flush=True)

    def named(self, name):
        return next(host for host in self.hosts if host.name == name)

    def servers_of(self, datacenter):
        return [host for host in self.servers if host.datacenter == datacenter]

    def api(self, host, timeout=10, datacenter=""):
        return Api(self.secrets["management"], host.address, timeout=timeout, datacenter=datacenter)

    def log(self, host, name):
        return self.directory / f"{host.name}.{name}.log"

    def spawn(self, host, log, command, **variables):
        with self.log(host, log).open("a") as output:
            return subprocess.Popen(network.on(host, *command), env={**os.environ, **variables}, cwd=self.directory,
                                    stdin=subprocess.DEVNULL, stdout=output, stderr=output)

    def command(self, host, name, command):
        """Runs a command of the operator to its end."""
        if code := self.spawn(host, name, command, CONSUL_HTTP_TOKEN=self.secrets["management"]).wait(PATIENCE):
            raise Stuck(f"{name} has ended with code {code} on {host.name}")

    def configure(self, host, servers):
        configuration.write(self.directory, host, servers, self.secrets)

    def add(self, hosts, servers, program, **variables):
        for host in hosts:
            network.add(host)
            self.configure(host, servers)
            self.start_agent(host, program, **variables)

    def add_consul(self, hosts, fronted):
        for host in hosts:
            if fronted and host.moves:
                self.add([host], self.servers, self.praetor, PRAETOR_MOVE_FROM=str(self.consul_agent))
            else:
                self.add([host], self.servers, self.consul_agent)

    def start_agent(self, host, program, **variables):
        self.units[host] = partial(self.start_agent, host, program, **variables)
        self.agents[host] = self.spawn(host, "agent", [program, "agent", f"-config-dir={self.directory}/{host.name}.d"], **variables)

    def start(self, fronted):
        """Returns when Consul runs on all hosts, and the programs find each other."""
        primary = self.servers_of(layout.PRIMARY)
        self.add_consul(primary, fronted)
        self.await_servers(primary)
        api = self.api(self.servers[0])
        configuration.create_tokens(api, self.secrets)
        api.put(JOURNAL, [])
        eventually("the mesh's CA", lambda: api.get("connect/ca/roots").body["Roots"])
        for source, action in (("app", "allow"), ("guest", "deny")):
            api.send("POST", "connect/intentions", {"SourceName": source, "DestinationName": "db", "Action": action}, (200,))
        for name in self.datacenters[1:]:
            self.add_consul(servers := self.servers_of(name), fronted)
            self.await_servers(servers)
            eventually(f"the tokens in {name}", partial(Api(self.secrets["program"], servers[0].address).put, JOURNAL, []))
        self.add_consul([host for host in self.hosts if not host.server], fronted)
        for host in self.hosts:
            self.await_agent(host)
            if host.name == layout.SIDECAR_HOST:
                self.store_sidecar(host)
            if host.mesh_service:
                proxy = [self.consul, "connect", "proxy", "-sidecar-for", host.mesh_service]
                self.spawn(host, "proxy", proxy, CONSUL_HTTP_TOKEN=self.secrets["mesh"])
            self.start_programs(host)
        for host in self.servers:
            for name in self.datacenters:
                eventually(f"all instances of {name}", partial(self.finds_instances, host, name))
        if any(host.mesh_service for host in self.hosts):
            eventually("the mesh", lambda: api.get("health/connect/db?passing").body)

    def store_sidecar(self, host):
        """Registers one by the API, and lets Consul load it from its files."""
        self.api(host).put("agent/service/register", {"Name": "cart", "Port": 7000, "Connect": {"SidecarService": {}}})
        self.api(host).put("agent/reload")

    def start_programs(self, host):
        command = [sys.executable, Path(__file__).with_name("host.py"), json.dumps(asdict(host)), self.directory, self.consul]
        self.programs[host] = self.spawn(host, "programs", command)

    def finds_instances(self, server, datacenter):
        hosts = [host for host in self.hosts if host.datacenter == datacenter]
        steady = {host.instance(program) for host in hosts for program in host.programs if program in layout.STEADY}
        return steady <= set(resolve(f"web.service.{datacenter}.consul", "tcp", server.address))

    def await_servers(self, servers):
        def all_vote():
            for host in servers:
                self.require_running(host)
            peers = self.api(servers[0]).get("operator/raft/configuration").body["Servers"]
            return sum(peer["Voter"] for peer in peers) == len(servers)

        eventually("the servers", all_vote)
        for host in servers:
            eventually(f"tokens at {host.name}", lambda host=host: self.api(host).get("acl/token/self"))

    def await_agent(self, host):
        """An agent is ready when it reaches the leader, and answers DNS."""
        def ready():
            self.repeat_raced_start(host)
            self.require_running(host)
            self.api(host).get(f"{JOURNAL}?consistent")
            return resolve("consul.service.consul", "tcp", host.address)

        eventually(f"the agent of {host.name}", ready)

    def repeat_raced_start(self, host):
        """On a busy machine, a client of Consul 1.7.3 may panic in its first moment. Only that is started again, as systemd would."""
        log = self.log(host, "agent")
        if self.agents[host].poll() and "monitorACLMode" in log.read_text(errors="replace").partition("\npanic: ")[2]:
            self.say(f"Consul has panicked at its start on {host.name}")
            log.rename(log.with_suffix(".panic.log"))
            self.units[host]()

    def await_return(self, servers):
        """Waits until servers whose Consul has started again are whole, and all hosts reach them."""
        self.await_servers(self.servers)
        for server in servers:
            self.await_replay(server)
        for host in self.hosts:
            self.use_up_dead_streams(host)

    def await_replay(self, server):
        """A restarted server answers stale reads before it has applied its log."""
        api = self.api(server)
        index = eventually("the journal", lambda: api.get(f"{JOURNAL}?consistent").index)
        eventually(f"{server.name} to catch up", lambda: api.get(f"{JOURNAL}?stale").index >= index)

    def use_up_dead_streams(self, host):
        """
        Consul keeps idle streams to a server that has ended, and fails one request on each, however much later.
        A refused request makes a client turn to its next server, so a series of them brings those failures into the restart.
        """
        api = Api(None, host.address)
        series = range(4 * len(self.servers))
        eventually(f"{host.name} to reach all servers", lambda: [api.get(JOURNAL, accept=(403,)) for _ in series], pause=0.02)

    def require_running(self, host):
        if (code := self.agents[host].poll()) is not None:
            raise Stuck(f"the agent of {host.name} has ended with code {code}")

    def servers_with_leader_last(self):
        leader = eventually("a leader", lambda: self.api(self.servers[0]).get("status/leader").body)
        return sorted(self.servers, key=lambda host: leader.startswith(f"{host.address}:"))

    def restart(self, host, program, **variables):
        """Does what `systemctl restart` does after an installation, and notes the time that it took."""
        leader = host.server and host == self.servers_with_leader_last()[-1]
        self.require_running(host)
        if host.server:
            self.save_snapshot(host)
        signalled = now()
        self.stop_agent(host)
        self.start_agent(host, program, **variables)
        self.await_agent(host)
        eventually(f"the leader to see {host.name}", partial(self.is_alive_in_catalog, host))
        if host.server:
            self.await_return([host])
        self.restarts.append(Restart(host.name, host.server, signalled, now()))
        self.say(f"{host.name}{', the leader,' if leader else ''} runs {Path(program).name} after {now() - signalled:.1f} s")

    def is_alive_in_catalog(self, host):
        """Consul's gossip may bring a return to the leader seconds late. Until then that host can make no session."""
        checks = self.api(host).get(f"health/node/{host.name}").body
        return any(check["CheckID"] == "serfHealth" and check["Status"] == "passing" for check in checks)

    def save_snapshot(self, server):
        """
        The backup before an upgrade. The server also starts from it. So young a cluster has no other snapshot,
        and Consul would answer from an empty state, without tokens and sessions, until it has applied its log.
        """
        self.command(server, "snapshot", [self.consul, "snapshot", "save", "-stale", f"{server.name}.snap"])

    def consul_agents(self, host):
        """The processes of a host that are agents of Consul's program."""
        def is_agent(process):
            try:
                return (process / "exe").samefile(self.consul) and (process / "cmdline").read_text().split("\0")[1:2] == ["agent"]
            except OSError:
                return False

        return [pid for pid in network.processes(host) if is_agent(Path(f"/proc/{pid}"))]

    def stop_agent(self, host):
        self.agents[host].terminate()
        try:
            self.agents[host].wait(PATIENCE)
        except subprocess.TimeoutExpired as error:
            raise Stuck(f"the agent of {host.name} did not end within {PATIENCE} s") from error
        if self.consul_agents(host):
            raise Stuck(f"a Consul has outlived the agent of {host.name}")

    def stop_programs(self):
        for process in self.programs.values():
            process.terminate()
        for host in self.programs:
            eventually(f"the programs of {host.name} to end", (self.directory / f"{host.name}.ended").exists)
