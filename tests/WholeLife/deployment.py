"""Starts the deployment, and finds its parts."""

import socket

import settings
from backends import Backend
from calls import FAILURES, Refused, exchange, insist, secret, with_port
from hosts import Host, run
from layout import DATACENTERS, ENTRIES, FEDERATION, PEER_ENTRIES, POLICIES, SOURCES, intentions
from programs import Agent, Program
from report import Broken
from watchers import QUESTIONS, Watcher


class Deployment:
    def __init__(self, binary, previous, shapes):
        self.binary = binary
        self.has_previous = any(shape.is_previous for shape in shapes.values())
        self.agents = {}
        for number, (name, shape) in enumerate(shapes.items(), 11):
            release = previous if shape.is_previous else binary
            self.agents[name] = Agent(release, Host(name, number, shape), DATACENTERS[name], is_server=not name.startswith("c"))
        self.servers = [agent for agent in self.agents.values() if agent.is_server]
        self.clients = [agent for agent in self.agents.values() if not agent.is_server]
        self.federated = [agent for agent in self.agents.values() if agent.datacenter in FEDERATION]
        self.programs = []
        self.watchers = {}
        self.watch_generation = 0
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
        command = [self.binary, "connect", "proxy", "-sidecar-for=batch-5", f"-token={secret('services')}"]
        self.launch(Program("proxy", beside.host, command))
        for agent in (*self.clients, self.agents["s2"]):
            for name, question in QUESTIONS.items():
                self.watchers[agent.name, name] = Watcher(agent, question)

    def write_files(self):
        run(self.binary, "tls", "ca", "create")
        for datacenter in set(DATACENTERS.values()):
            run(self.binary, "tls", "cert", "create", "-server", f"-dc={datacenter}", "-additional-dnsname=server.dc1.consul")
        for agent in self.agents.values():
            (agent.host.disk / "backups").mkdir(mode=0o700)
            agent.configure("agent", settings.fixed(agent, self.servers))
        for agent in self.clients:
            agent.configure("edited", settings.edited(agent, 0))
            agent.configure("watches", settings.watches(agent, self.watch_generation))

    def launch(self, *programs):
        for program in programs:
            program.start()
            self.programs.append(program)

    def revive(self):
        for program in self.programs:
            program.revive()
            if program.deaths >= 3:
                raise Broken(f"{program.name} keeps dying")

    def restart_watches(self):
        self.watch_generation += 1
        for agent in self.clients:
            agent.configure("watches", settings.watches(agent, self.watch_generation))
            insist(agent.put, "agent/reload")
        for watcher in self.watchers.values():
            watcher.restart()

    def posted(self, agent, name):
        """What the handler of a configured watch has received last."""
        return Backend.posted.get(settings.watch_path(agent, name, self.watch_generation))

    def judge_logs(self):
        for program in self.programs:
            if not program.host.shape.is_previous:
                program.judge_log(self.has_previous)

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
