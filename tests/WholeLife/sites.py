"""A federation through mesh gateways and a peer, with failovers between them. `losses.py` takes them away."""

from pathlib import Path

from deployment import establish_peering
from Lab.calls import ROOT, with_port
from Lab.hosts import Host
from Lab.programs import Agent
from Lab.shapes import GIB, Release, Shape
from Lab.shell import run
from Lab.waits import insist, until
from site_backends import PROTOCOLS, site_of, start_site

GATEWAY_MODES = ("none", "local", "remote")
GATEWAY_PORT = 8443
# The names of servers end with 1. The hosts ag and bg have the gateways of their datacenters, and a2 has the callers.
DATACENTERS = {"a1": "dc1", "a2": "dc1", "ag": "dc1", "b1": "dc2", "bg": "dc2", "e1": "east"}
# The instances of each service, by the name that they answer with.
INSTANCES = {"dc1": "a2", "dc2-x": "b1", "dc2-y": "b1", "east": "e1"}
# An upstream for each protocol, in dc2 and in the peer. Both fail over to dc1.
UPSTREAMS = [(place, protocol) for place in ("dc2", "east") for protocol in PROTOCOLS]
FIRST_PORTS = {"web": 9100, "thief": 9200}


class Sites:
    def __init__(self, binary, seed):
        self.binary = binary
        self.mode = GATEWAY_MODES[seed % len(GATEWAY_MODES)]
        shape = Shape(GIB, 2, 6 if seed % 2 == 0 else 4)
        self.agents = {name: Agent(Host(name, number, shape, Release(binary)), datacenter, is_server=name.endswith("1"))
                       for number, (name, datacenter) in enumerate(DATACENTERS.items(), 2)}

    def start(self):
        Path("sites").mkdir()
        run(self.binary, "tls", "ca", "create", cwd="sites")
        for datacenter in set(DATACENTERS.values()):
            run(self.binary, "tls", "cert", "create", "-server", f"-dc={datacenter}", cwd="sites")
        for agent in self.agents.values():
            agent.configure("agent", self.settings(agent))
            agent.start()
        primary = self.agents["a1"]
        peer = self.agents["e1"]
        insist(establish_peering, primary, peer)
        until("the peering is active", lambda: peer.get("peering/west")["State"] == "ACTIVE")
        for protocol in PROTOCOLS:
            for entry in entries_of_primary(protocol):
                insist(primary.put, "config", entry)
            for entry in entries_of_peer(protocol):
                insist(peer.put, "config", entry)
        exports = [{"Name": f"api-{protocol}", "Consumers": [{"Peer": "west"}]} for protocol in PROTOCOLS]
        insist(peer.put, "config", {"Kind": "exported-services", "Name": "default", "Services": exports})

    def answers(self, caller, place):
        """The sites that answer one call of each protocol."""
        return [site_of(protocol, self.agents["a2"].address, FIRST_PORTS[caller] + number)
                for number, (other, protocol) in enumerate(UPSTREAMS) if other == place]

    def settings(self, agent):
        primary = "east" if agent.datacenter == "east" else "dc1"
        server = next(each for each in self.agents.values() if each.is_server and each.datacenter == agent.datacenter)
        tls = {"ca_file": "sites/consul-agent-ca.pem", "verify_outgoing": True}
        tokens = {"default": ROOT, "agent": ROOT}
        settings = {
            "node_name": agent.name,
            "datacenter": agent.datacenter,
            "primary_datacenter": primary,
            "data_dir": f"{agent.host.disk.path}/data",
            "bind_addr": agent.address,
            "client_addr": agent.address,
            "leave_on_terminate": False,
            "connect": {"proxy": "built-in", "drain_time": "1s"},
            "acl": {"enabled": True, "default_policy": "deny", "enable_token_replication": True, "tokens": tokens},
            "tls": {"internal_rpc": tls},
            "services": self.services_on(agent),
        }
        if not agent.is_server:
            return settings | {"retry_join": [with_port(server.address, 8301)], "retry_interval": "1s"}
        files = f"sites/{agent.datacenter}-server-consul-0"
        tls.update(cert_file=f"{files}.pem", key_file=f"{files}-key.pem", verify_server_hostname=True)
        tokens["initial_management" if agent.datacenter == primary else "replication"] = ROOT
        settings["connect"]["enable_mesh_gateway_wan_federation"] = primary == "dc1"
        if agent.datacenter == "dc2":
            settings["primary_gateways"] = [with_port(self.agents["ag"].address, GATEWAY_PORT)]
        return settings | {"server": True, "bootstrap_expect": 1}

    def services_on(self, agent):
        hub = agent.host.hub
        services = []
        if agent.name in ("ag", "bg", "e1"):
            services.append({"name": "gate", "kind": "mesh-gateway", "address": agent.address, "port": GATEWAY_PORT,
                             "meta": {"consul-wan-federation": "1"}})
        for site in (site for site, host in INSTANCES.items() if host == agent.name):
            services += [meshed(agent, f"api-{protocol}", f"{site}-{protocol}", local_service_address=hub, local_service_port=port)
                         for protocol, port in start_site(site).items()]
        if agent.name == "a2":
            services += [meshed(agent, caller, caller, upstreams=self.upstreams(agent, port)) for caller, port in FIRST_PORTS.items()]
        return services

    def upstreams(self, agent, first_port):
        targets = [{"destination_name": f"api-{protocol}", "datacenter": "dc2"} if place == "dc2"
                   else {"destination_name": f"shop-{protocol}"} for place, protocol in UPSTREAMS]
        return [target | {"local_bind_address": agent.address, "local_bind_port": first_port + number, "mesh_gateway": {"mode": self.mode}}
                for number, target in enumerate(targets)]


def meshed(agent, name, instance, **proxy):
    return {"name": name, "id": instance, "address": agent.address, "port": 1, "connect": {"sidecar_service": {"proxy": proxy}}}


def entries_of_primary(protocol):
    """The service shop has no instances of its own, and only stands for its failover."""
    api = f"api-{protocol}"
    shop = f"shop-{protocol}"
    targets = [{"Peer": "east", "Service": api}, {"Service": api}]
    return [
        {"Kind": "service-defaults", "Name": api, "Protocol": protocol},
        {"Kind": "service-defaults", "Name": shop, "Protocol": protocol},
        {"Kind": "service-resolver", "Name": api, "Failover": {"*": {"Datacenters": ["dc1"]}}},
        {"Kind": "service-resolver", "Name": shop, "Failover": {"*": {"Targets": targets}}},
        {"Kind": "service-intentions", "Name": api, "Sources": [{"Name": "web", "Action": "allow"}]},
    ]


def entries_of_peer(protocol):
    return [
        {"Kind": "service-defaults", "Name": f"api-{protocol}", "Protocol": protocol},
        {"Kind": "service-intentions", "Name": f"api-{protocol}", "Sources": [{"Name": "web", "Peer": "west", "Action": "allow"}]},
    ]
