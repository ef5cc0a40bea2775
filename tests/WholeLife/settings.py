"""The configuration files of the agents."""

import base64

from Lab.backends import WEB_PORT
from Lab.calls import ROOT, secret, with_port
from layout import FEDERATION, services_on
from questions import QUESTIONS


def fixed(agent, servers):
    """What only a start applies."""
    host = agent.host
    primary = "dc1" if agent.datacenter in FEDERATION else agent.datacenter
    own_servers = [with_port(server.address, 8301) for server in servers if server.datacenter == agent.datacenter]
    tls = {"ca_file": "consul-agent-ca.pem", "verify_outgoing": True}
    tokens = {"agent": secret("agent"), "dns": secret("reader"), "config_file_service_registration": secret("services")}
    audit = {"type": "file", "format": "json", "path": f"{host.disk.path}/audit.json", "rotate_bytes": 300_000, "rotate_max_files": 2}
    settings = {
        "node_name": agent.name,
        "datacenter": agent.datacenter,
        "primary_datacenter": primary,
        "data_dir": f"{host.disk.path}/data",
        "bind_addr": "::" if host.shape.is_dual_stack else agent.address,
        "advertise_addr": agent.address,
        "client_addr": "0.0.0.0" if host.shape.ip_version == 4 else "::",
        "retry_join": own_servers,
        "retry_interval": "3s",
        "ports": {"https": 8501},
        "encrypt": base64.b64encode(secret(f"gossip of {primary}").encode()[:32]).decode(),
        "enable_local_script_checks": True,
        "limits": {"http_max_conns_per_client": 1000},
        "connect": {"proxy": "built-in"},
        "acl": {"enabled": True, "default_policy": "deny", "enable_token_replication": True, "tokens": tokens},
        "tls": {"defaults": tls, "internal_rpc": {"verify_server_hostname": True, "verify_incoming": agent.is_server}},
        "audit": {"enabled": True, "sink": {"file": audit}},
    }
    if not agent.is_server:
        return settings | {"auto_encrypt": {"tls": True}}
    tls.update(cert_file=f"{agent.datacenter}-server-consul-0.pem", key_file=f"{agent.datacenter}-server-consul-0-key.pem")
    tokens.update({"initial_management": ROOT} if agent.datacenter == primary else {"replication": secret("replication")})
    if agent.datacenter in FEDERATION:
        settings["retry_join_wan"] = [with_port(server.address, 8302) for server in servers if server.datacenter in FEDERATION]
    return settings | {
        "server": True,
        "bootstrap_expect": len(own_servers),
        "autopilot": {"min_quorum": len(own_servers)},
        "auto_encrypt": {"allow_tls": True},
        "raft_snapshot_threshold": 300,
        "raft_trailing_logs": 100,
        "raft_snapshot_interval": "10s",
        "snapshot_agent": {"snapshot": {"interval": "30s", "retain": 2}, "local_storage": {"path": f"{host.disk.path}/backups"}},
    }


def edited(agent, edition):
    """What the operator changes, and applies with a reload."""
    services = [service | {"tags": [f"v{edition % 3}"]} for service in services_on(agent.host)]
    if not agent.is_server:
        node, service = ("c1", "api-2") if agent.datacenter == "dc1" else ("c3", "far-6")
        services.append({"name": "plain", "port": 7000, "checks": [
            {"id": "ttl", "name": "ttl", "ttl": "1h"},
            {"id": "script", "name": "script", "args": ["test", "!", "-e", f"{agent.name}/sick"], "interval": f"{4 + edition % 2}s"},
            {"id": "h2ping", "name": "h2ping", "h2ping": with_port(agent.address, 8501), "tls_skip_verify": True, "interval": "10s"},
            {"id": "alias", "name": "alias", "alias_node": node, "alias_service": service},
        ]})
    return {"node_meta": {"edition": str(edition)}, "services": services}


def watch_path(agent, name):
    return f"/watch/{agent.name}/{name}"


def watches(agent):
    """The timeout of a handler outlasts a frozen agent."""
    kinds = {name: question.watch for name, question in QUESTIONS.items() if question.watch}
    kinds["event"] = {"type": "event", "name": "deploy"}
    handler = f"http://{with_port(agent.host.hub, WEB_PORT)}"
    return {"watches": [{**kind, "token": secret("reader"), "handler_type": "http",
                         "http_handler_config": {"path": handler + watch_path(agent, name), "timeout": "5m"}}
                        for name, kind in kinds.items()]}
