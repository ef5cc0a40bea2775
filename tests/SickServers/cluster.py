"""A small cluster with ACLs, in which each client agent has a service and a lock, and each agent has watchers."""

import base64
import http.client
import json
import threading
import time

from Lab.calls import FAILURES, ROOT, Refused, exchange, resolve
from Lab.hosts import Host
from Lab.programs import Agent
from Lab.report import spawn, violation
from Lab.shapes import GIB, Release, Shape
from Lab.waits import demand_within, insist, until

CURRENT_SECONDS = 10
WRITE_SECONDS = 15
CALLER = "spiffe://11111111-2222-3333-4444-555555555555.consul/ns/default/dc/dc1/svc/web"


class Cluster:
    def __init__(self, binary, previous, server_count):
        """The second client agent runs the last release, if that is given."""
        self.release = Release(binary)
        self.agents = []
        self.servers = [self.add(f"s{number}", self.release, server_count) for number in range(1, server_count + 1)]
        self.clients = [self.add("c1", self.release), self.add("c2", Release(previous, True) if previous else self.release)]
        self.version = 0
        self.seen = {}
        self.is_stopping = threading.Event()
        until("all servers vote", lambda: len(self.voters()) == server_count)
        for client in self.clients:
            insist(client.put, "agent/service/register", {"Name": client.name, "Port": 80})
            spawn(self.keep_session, client, insist(self.lock, client))
        self.change(self.leader())
        for agent in self.agents:
            for mode in ("", "consistent", "stale"):
                spawn(self.watch, agent, mode)
        until("all are current", lambda: not self.outdated(self.agents))

    def add(self, name, release, expected=0):
        host = Host(name, len(self.agents) + 2, Shape(GIB, cores=2, ip_version=4), release)
        agent = Agent(host, "dc1", is_server=expected > 0)
        tokens = {"initial_management": ROOT, "agent": ROOT, "dns": ROOT} if expected else {"agent": ROOT, "dns": ROOT}
        agent.configure("agent", {
            "node_name": name, "data_dir": f"{host.disk.path}/data", "bind_addr": host.address, "client_addr": host.address,
            "retry_join": [each.address for each in self.agents[:1]], "retry_interval": "1s",
            "acl": {"enabled": True, "default_policy": "deny", "tokens": tokens},
            # A killed server keeps its place, so that it can return.
            **({"server": True, "bootstrap_expect": expected, "autopilot": {"cleanup_dead_servers": False}} if expected else {})})
        agent.start()
        self.agents.append(agent)
        return agent

    def voters(self, asked=None):
        servers = (asked or self.clients[0]).get("operator/raft/configuration")["Servers"]
        return [server for server in servers if server["Voter"]]

    def leader(self):
        def find():
            address = self.clients[0].get("status/leader")
            for server in self.servers:
                if address.startswith(f"{server.address}:"):
                    return server
            raise Refused("no leader")

        return insist(find)

    def term(self, server):
        return int(server.get("agent/self")["Stats"]["raft"]["term"])

    def lock(self, client):
        session = client.put("session/create", {"TTL": "30s"})["ID"]
        if not client.put(f"kv/lock/{client.name}?acquire={session}"):
            raise Refused("the lock is held")
        return session

    def keep_session(self, client, session):
        while not self.is_stopping.wait(5):
            try:
                client.put(f"session/renew/{session}")
            except FAILURES:
                continue

    def watch(self, agent, mode):
        index = 0
        while not self.is_stopping.is_set():
            connection = http.client.HTTPConnection(agent.address, 8500, timeout=700)
            try:
                connection.request("GET", f"/v1/kv/version?{mode}&index={index}&wait=10m", headers={"X-Consul-Token": ROOT})
                answer = connection.getresponse()
                if answer.status != 200:
                    raise Refused(answer.status)
                self.seen[agent.name, mode] = int(base64.b64decode(json.load(answer)[0]["Value"]))
                index = int(answer.headers["X-Consul-Index"])
            except FAILURES:
                time.sleep(0.2)
            finally:
                connection.close()

    def change(self, agent):
        """Changes a key, the port of a service and an intention."""
        self.version += 1
        intention = {"SourceType": "consul", "Action": "allow" if self.version % 2 else "deny"}
        service = {"Node": "far", "Address": "192.0.2.1", "Service": {"Service": "db", "Port": self.version}}
        insist(agent.put, "kv/version", str(self.version).encode())
        insist(agent.put, "catalog/register", service)
        insist(agent.put, "connect/intentions/exact?source=web&destination=db", intention)

    def outdated(self, agents):
        """Names what does not show the last change yet."""
        found = []
        for agent in agents:
            found += [f"{agent.name} ?{mode}" for mode in ("", "consistent", "stale") if self.seen.get((agent.name, mode)) != self.version]
            try:
                if resolve(agent, "db.service.consul") != [self.version]:
                    found.append(f"{agent.name} DNS")
                decision = agent.call("POST", "agent/connect/authorize", {"Target": "db", "ClientCertURI": CALLER})
                if decision["Authorized"] != bool(self.version % 2):
                    found.append(f"{agent.name} intention")
            except FAILURES as error:
                found.append(f"{agent.name} {error!r}")
        return found

    def demand_current(self, agents, since):
        while (outdated := self.outdated(agents)) and time.monotonic() - since < 3 * CURRENT_SECONDS:
            time.sleep(0.1)
        what = f"still outdated are {outdated}" if outdated else "watchers, DNS and intentions are current"
        demand_within(CURRENT_SECONDS, what, since, time.monotonic())

    def demand_writes(self, agents, since):
        for agent in agents:
            insist(agent.put, f"kv/written/{agent.name}", b"1")
        demand_within(WRITE_SECONDS, "writes work", since, time.monotonic())

    def demand_finding(self, asked, node, text):
        def is_found():
            status, data = exchange(asked.address, 8500, "GET", "/v1/operator/doctor")
            return status == 200 and any(node.name in each["Nodes"] and text in each["Text"] for each in json.loads(data)["Findings"])

        until(f"the doctor at {asked.name} says of {node.name}: {text}", is_found)

    def demand_clients_unharmed(self):
        for client in self.clients:
            if not insist(client.get, f"health/service/{client.name}?passing"):
                violation(f"the service of {client.name} is not healthy")
            if not insist(client.get, f"kv/lock/{client.name}")[0].get("Session"):
                violation(f"{client.name} has lost its lock")

    def rest(self):
        until("all servers are healthy", lambda: self.clients[0].get("operator/autopilot/health")["Healthy"])
        self.change(self.leader())
        until("all are current", lambda: not self.outdated(self.agents))
        self.demand_clients_unharmed()

    def stop(self):
        self.is_stopping.set()
        for agent in self.agents:
            agent.revive()
            agent.kill()
            agent.judge_log()
