"""The agents of these stories."""

from Lab.calls import ROOT
from Lab.hosts import Host
from Lab.programs import Agent
from Lab.shapes import GIB, Shape

USUAL = Shape(GIB, cores=2, ip_version=4)
# Servers take snapshots all the time.
FREQUENT_SNAPSHOTS = {"raft_snapshot_threshold": 5, "raft_snapshot_interval": "1s"}


def start_agent(name, number, release, shape=USUAL, environment=None, **settings):
    """Starts a server of dc1 that joins the host with the number 2, unless the settings say otherwise."""
    host = Host(name, number, shape, release)
    agent = Agent(host, settings.get("datacenter", "dc1"), settings.get("server", True))
    agent.environment = environment or {}
    first = host.address.rpartition(".")[0] + ".2"
    agent.configure("agent", {
        "node_name": name, "data_dir": f"{host.disk.path}/data", "bind_addr": host.address, "client_addr": host.address, "server": True,
        "disable_coordinates": True, "retry_join": [first], "retry_interval": "1s", "autopilot": {"cleanup_dead_servers": False},
        "limits": {"fairness": False, "http_max_conns_per_client": 0, "kv_max_value_size": 4 << 20},
        "acl": {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": ROOT, "agent": ROOT, "dns": ROOT}},
        **settings})
    agent.start()
    return agent
