"""Starts the deployment, and finds its parts."""

import socket

import settings
from Lab.backends import Backend
from Lab.calls import FAILURES, Refused, exchange, secret, with_port
from Lab.hosts import Host
from Lab.programs import Agent, Program
from Lab.report import Broken
from Lab.shell import run
from Lab.waits import insist
from Lab.watchers import Watcher
from layout import DATACENTERS, ENTRIES, FEDERATION, PEER_ENTRIES, POLICIES, SOURCES, intentions
from questions import QUESTIONS


class Deployment:
    def __init__(self, binary, hosts):
        self.binary = binary
        self.has_previous = any(drawn.release.is_previous for drawn in hosts.values())
        self.agents = {}
        for number, (name, drawn) in enumerate(hosts.items(), 11):
            host = Host(name, number, drawn.shape, drawn.release)
            self.agents[name] = Agent(host, DATACENTERS[name], is_server=not name.startswith("c"))
        self.servers = [agent for agent in self.agents.values() if agent.is_server]
        self.clients = [agent for agent in self.agents.values() if not agent.is_server]
        self.federated = [agent for agent in self.agents.values() if agent.datacenter in FEDERATION]
        self.programs = []
        self.watchers = {}
        # The datacenters in which a restore was tried since the last rest.
        self.restored = set()

    def start(self):
        self.write_files()
        primary = self.agents["s1"]
        peer = self.agents["p1"]
        self.launch(*self.servers_of("dc1"), peer)
        allowing = [intentions(name, dict.fromkeys(sources, "allow")) for name, sources in SOURCES.items()]
        furnish(primary, ENTRIES + allowing)
        furnish(peer, PEER_ENTRIES)
        # The peer registers its services only now that their token exists.
        peer.configure("edited", settings.edited(peer, 0))
        insist(peer.put, "agent/reload")
        query = {"Name": "api", "Service": {"Service": "api", "Failover": {"NearestN": 1}}}
        insist(lambda: primary.get("query") or primary.call("POST", "query", query))
        insist(establish_peering, primary, peer)
        self.launch(self.agents["t1"], *self.clients)
        beside = self.agents["c2"]
        insist(lambda: beside.call("GET", "agent/service/batch-5-sidecar-proxy", token=secret("services")))
        arguments = ["connect", "proxy", "-sidecar-for=batch-5", f"-token={secret('services')}"]
        self.launch(Program("proxy", beside.host, arguments))
        for agent in (*self.clients, self.agents["s2"]):
            for name, question in QUESTIONS.items():
                self.watchers[agent.name, name] = Watcher(agent, question.path, question.digest)

    def write_files(self):
        run(self.binary, "tls", "ca", "create")
        for datacenter in set(DATACENTERS.values()):
            run(self.binary, "tls", "cert", "create", "-server", f"-dc={datacenter}", "-additional-dnsname=server.dc1.consul")
        for agent in self.agents.values():
            (agent.host.disk.path / "backups").mkdir(mode=0o700)
            agent.configure("agent", settings.fixed(agent, self.servers))
        for agent in self.clients:
            agent.configure("edited", settings.edited(agent, 0))
            agent.configure("watches", settings.watches(agent))

    def launch(self, *programs):
        for program in programs:
            program.start()
            self.programs.append(program)

    def revive(self):
        for program in self.programs:
            program.revive()
            if program.deaths >= 3:
                raise Broken(f"{program.name} keeps dying")

    def posted(self, agent, name):
        """What the handler of a configured watch has received last."""
        return Backend.posted.get(settings.watch_path(agent, name))

    def judge_logs(self):
        for program in self.programs:
            program.judge_log()

    def agents_of(self, datacenter):
        return [agent for agent in self.agents.values() if agent.datacenter == datacenter]

    def servers_of(self, datacenter):
        return [server for server in self.servers if server.datacenter == datacenter]

    def hosts_without(self, agents):
        return [agent.host for agent in self.agents.values() if agent not in agents]

    def leader(self, datacenter):
        address = self.servers_of(datacenter)[0].get("status/leader")
        for server in self.servers:
            if address == with_port(server.address, 8300):
                return server
        raise Refused(f"{datacenter} has no leader")

    def allowed_sources(self, destination):
        owner = self.agents["p1" if destination == "shop" else "s1"]
        entry = owner.get(f"config/service-intentions/{destination}")
        return {source["Name"] for source in entry["Sources"] if source["Action"] == "allow"}

    def mesh_call(self, way, path="/"):
        """Returns allow, deny, or what else happened."""
        address = self.agents[way.host].address
        try:
            if way.destination != "db":
                status, body = exchange(address, way.port, "GET", path)
                return {200: "allow", 403: "deny"}.get(status, f"{status} {body[:100]}")
            with socket.create_connection((address, way.port), 5) as connection:
                connection.sendall(b"ping")
                return "allow" if connection.recv(4) else "deny"
        except ConnectionResetError as error:
            return "deny" if way.destination == "db" else repr(error)
        except FAILURES as error:
            return repr(error)


def furnish(server, entries):
    insist(server.put, "kv/big", b"x" * 500_000)
    for name in POLICIES:
        insist(create_token, server, name)
    for entry in entries:
        insist(server.put, "config", entry)


def create_token(server, name):
    """Can be repeated after an election has hidden the outcome of a write."""
    if name not in [policy["Name"] for policy in server.get("acl/policies")]:
        server.put("acl/policy", {"Name": name, "Rules": POLICIES[name]})
    if name not in [token["Description"] for token in server.get("acl/tokens")]:
        server.put("acl/token", {"Description": name, "SecretID": secret(name), "Policies": [{"Name": name}]})


def establish_peering(dialer, acceptor):
    token = acceptor.call("POST", "peering/token", {"PeerName": "west"})
    dialer.call("POST", "peering/establish", {"PeerName": "east", **token})
