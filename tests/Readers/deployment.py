"""A server and a client agent of one release, with ACLs, and the state that the cases read."""

import itertools

from Lab.calls import ROOT, Refused
from Lab.hosts import Host
from Lab.programs import Agent
from Lab.shapes import MIB, Shape
from Lab.waits import insist, until

# Instances, and the bytes of each check's output.
SERVICES = {"short": (80, 100), "wide": (600, 0), "loud": (70, 4000), "large": (560, 4000), "huge": (1600, 4000)}
CHECKS = sum(instances for instances, _ in SERVICES.values())
KEY_BYTES = 100_000
host_numbers = itertools.count(2)


class Deployment:
    def __init__(self, release, server_mib, client_mib):
        self.release = release
        self.server = self.add(server_mib, {"server": True, "bootstrap_expect": 1}, {"initial_management": ROOT})
        self.client = self.add(client_mib, {"retry_join": [self.server.address], "retry_interval": "1s"}, {})
        self.agents = [self.server, self.client]
        insist(self.client.put, "kv/key", b"k" * KEY_BYTES)
        for name, (instances, output_bytes) in SERVICES.items():
            for number in range(instances):
                self.register(name, number, "o" * output_bytes)

    def add(self, mib, settings, tokens):
        number = next(host_numbers)
        host = Host(f"h{number}", number, Shape(mib * MIB, cores=2, ip_version=4), self.release)
        agent = Agent(host, "dc1", is_server="server" in settings)
        agent.configure("agent", {
            "node_name": host.name, "data_dir": f"{host.disk.path}/data", "bind_addr": host.address, "client_addr": host.address,
            "acl": {"enabled": True, "default_policy": "deny", "tokens": {"agent": ROOT, "dns": ROOT, **tokens}}, **settings})
        agent.start()
        return agent

    def register(self, name, number, output):
        """The instances of the largest service share one node, as external services often do."""
        node = "shared" if name == "huge" else f"n{number}"
        instance = f"{name}-{number}"
        check = {"CheckID": instance, "Name": "alive", "Status": "passing", "ServiceID": instance, "Output": output}
        service = {"ID": instance, "Service": name, "Port": number + 1}
        insist(self.server.put, "catalog/register", {"Node": node, "Address": "192.0.2.1", "Service": service, "Check": check})

    def recover(self):
        """Starts again what has ended. For this release, an end is a violation."""
        for agent in self.agents:
            if not self.release.is_previous:
                agent.revive()
            elif not agent.is_running():
                agent.start()
        until("the client agent answers", self.is_answering)

    def is_answering(self):
        if not self.client.get("kv/key?consistent"):
            raise Refused("the key is missing")
        return True

    def stop(self):
        for agent in self.agents:
            agent.kill()
            if not self.release.is_previous:
                agent.judge_log()
