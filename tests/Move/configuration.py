"""Certificates, tokens and the configuration directory of each host."""

import base64
import json
import os
import subprocess
import uuid

from layout import APPLICATION_PORT, MESH_TARGET, PRIMARY, SIDECAR_PORT, UPSTREAM_PORT

READ_CATALOG = 'node_prefix "" { policy = "read" } service_prefix "" { policy = "read" }'
RULES = {
    "agent": 'node_prefix "" { policy = "write" } service_prefix "" { policy = "read" }',
    "default": READ_CATALOG,
    "program": READ_CATALOG + ' key_prefix "app/" { policy = "write" } session_prefix "" { policy = "write" }'
                              ' service "web" { policy = "write" } agent_prefix "" { policy = "read" }',
    "mesh": READ_CATALOG + "".join(f' service "{name}" {{ policy = "write" }} service "{name}-proxy" {{ policy = "write" }}'
                                   for name in ("app", "db", "guest")),
}


def create_secrets(directory, consul, datacenters):
    secrets = {name: str(uuid.uuid4()) for name in ("management", *RULES)}
    secrets["gossip"] = base64.b64encode(os.urandom(32)).decode()
    (directory / "secrets.json").write_text(json.dumps(secrets))
    (directory / "tls").mkdir()
    certificates = [f"cert create -{kind} -dc={name}" for name in datacenters for kind in ("server", "client")]
    for command in ("ca create", "cert create -cli", *certificates):
        subprocess.run([consul, "tls", *command.split()], cwd=directory / "tls", check=True, stdout=subprocess.DEVNULL)
    return secrets


def create_tokens(api, secrets):
    for name, rules in RULES.items():
        api.put("acl/policy", {"Name": name, "Rules": rules})
        api.put("acl/token", {"SecretID": secrets[name], "Policies": [{"Name": name}]})


def write(directory, host, servers, secrets):
    folder = directory / f"{host.name}.d"
    folder.mkdir(exist_ok=True)
    (folder / "agent.json").write_text(json.dumps(agent(directory, host, servers, secrets), indent=2))
    if services := [*web_services(host, secrets["program"]), *mesh_services(host, secrets["mesh"])]:
        (folder / "services.json").write_text(json.dumps({"services": services}, indent=2))


def agent(directory, host, all_servers, secrets):
    servers = [server for server in all_servers if server.datacenter == host.datacenter]
    settings = {
        "node_name": host.name,
        "datacenter": host.datacenter,
        "data_dir": f"/run/data/{host.name}",
        "bind_addr": '{{ GetInterfaceIP "eth0" }}',
        "client_addr": "0.0.0.0",
        "retry_join": [server.address for server in servers if server != host],
        "retry_interval": "1s",
        "disable_update_check": True,
        "encrypt": secrets["gossip"],
        "acl": {"enabled": True, "default_policy": "deny", "tokens": {"agent": secrets["agent"], "default": secrets["default"]}},
        "connect": {"enabled": True},
        # All hosts share a few cores. One that waits for its turn has not failed.
        "gossip_lan": {"probe_interval": "3s", "probe_timeout": "1s"},
        "limits": {"https_handshake_timeout": "20s", "rpc_handshake_timeout": "20s"},
        "ca_file": f"{directory}/tls/consul-agent-ca.pem",
        "verify_outgoing": True,
        "verify_server_hostname": True,
    }
    if host.auto_encrypt:
        settings["auto_encrypt"] = {"tls": True}
    else:
        stem = f"{directory}/tls/{host.datacenter}-{'server' if host.server else 'client'}-consul-0"
        settings.update(cert_file=f"{stem}.pem", key_file=f"{stem}-key.pem", verify_incoming=True, ports={"https": 8501})
    if host.server:
        settings.update(server=True, bootstrap_expect=len(servers), auto_encrypt={"allow_tls": True}, performance={"raft_multiplier": 2})
        settings["acl"]["tokens"]["master" if host.datacenter == PRIMARY else "replication"] = secrets["management"]
    if remote := [server.address for server in all_servers if server not in servers]:
        settings["primary_datacenter"] = PRIMARY
        if host.server:
            settings.update(retry_join_wan=remote, retry_interval_wan="1s")
            settings["acl"]["enable_token_replication"] = True
    return settings


def web_service(host, program, serial=0):
    """An instance, in the form that both a file and the API take."""
    probe = {"http": f"http://127.0.0.1:{APPLICATION_PORT}/", "interval": "2s", "timeout": "10s"}
    check = probe if program.endswith("http") else {"ttl": "60s"}
    return {"id": f"{program}-{serial}", "name": "web", "address": host.instance(program, serial), "port": 80, "check": check}


def web_services(host, token):
    return [{**web_service(host, program), "token": token} for program in host.programs if program.startswith("file-")]


def mesh_services(host, token):
    if not (name := host.mesh_service):
        return []
    proxy = {"destination_service_name": name, "destination_service_id": name, "local_service_port": APPLICATION_PORT}
    if host.name != MESH_TARGET:
        proxy["upstreams"] = [{"destination_name": "db", "local_bind_port": UPSTREAM_PORT}]
    return [
        {"name": name, "port": APPLICATION_PORT, "token": token},
        {"name": f"{name}-proxy", "kind": "connect-proxy", "port": SIDECAR_PORT, "proxy": proxy, "token": token},
    ]
