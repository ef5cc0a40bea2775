#!/usr/bin/env python3
"""Lets a release write every kind of object, and packs what it has stored and answered as NAME.tar.gz beside this script.

Usage: record.py PROGRAM NAME. Needs openssl and grpcurl. README.md describes the result.
"""

import base64
import contextlib
import http.client
import io
import json
import os
import shlex
import subprocess
import sys
import tarfile
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

TOKEN = "0a0a0a0a-0000-4000-8000-000000000001"
NETWORK = "127.253.31"
LARGE_BYTES = 700_000
PROTOS = Path(__file__).resolve().parents[2] / "api" / "Grpc" / "Protos"

# Members of answers that tell how an agent runs, and not what it has stored.
VOLATILE = {"State", "StreamStatus", "LastContact", "KnownLeader"}

ACL = {"enabled": True, "default_policy": "deny", "enable_token_persistence": True, "enable_token_replication": True,
       "tokens": {"initial_management": TOKEN, "agent": TOKEN, "replication": TOKEN}}


def until(what: str, condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + 45
    while time.monotonic() < deadline:
        try:
            if condition():
                return
        except OSError:
            pass
        time.sleep(0.1)
    raise TimeoutError(what)


def run(*words: str, given: bytes = b"") -> bytes:
    return subprocess.run(words, input=given, capture_output=True, check=True).stdout


def base64url(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


class Agent:
    """A process of the release. Its `settings` are recorded, with $DATA for its data directory; the `local` ones are not."""

    def __init__(self, program: str, name: str, number: int, settings: dict[str, Any], local: dict[str, Any],
                 variables: dict[str, str] | None = None) -> None:
        self.name, self.address, self.data = name, f"{NETWORK}.{number}", Path(name)
        self.settings = {"node_name": name, **settings}
        self.local = {"bind_addr": self.address, "client_addr": self.address, "data_dir": name, **local}
        self.reads: list[str] = []
        self.configure({})
        with open(f"{name}.log", "wb") as log:
            words = [program, "agent", f"-config-file={name}.json"]
            self.process = subprocess.Popen(words, stdout=log, stderr=log, env={**os.environ, **(variables or {})})

    def configure(self, more: dict[str, Any]) -> None:
        Path(f"{self.name}.json").write_text(json.dumps({**self.settings, **self.local, **more}).replace("$DATA", self.name))

    def connect(self) -> http.client.HTTPConnection:
        return http.client.HTTPConnection(self.address, 8500, timeout=30)

    def send(self, method: str, path: str, body: Any = b"") -> tuple[http.client.HTTPResponse, bytes]:
        data = body if isinstance(body, bytes) else body.encode() if isinstance(body, str) else json.dumps(body).encode()
        connection = self.connect()
        connection.request(method, f"/v1/{path}", data or None, {"X-Consul-Token": TOKEN, "Connection": "close"})
        response = connection.getresponse()
        answer = response.read()
        if response.status != 200:
            raise OSError(f"{self.name}: {method} {path}: {response.status} {answer!r}")
        return response, answer

    def ask(self, method: str, path: str, body: Any = b"") -> Any:
        answer = self.send(method, path, body)[1]
        if answer.strip() == b"false":
            raise OSError(f"{self.name}: {method} {path}: false")
        return json.loads(answer or b"null")

    def get(self, path: str) -> Any:
        return self.ask("GET", path)

    def put(self, path: str, body: Any = b"") -> Any:
        return self.ask("PUT", path, body)

    def wait_for(self, path: str) -> None:
        """Waits until a read has a result, and records it."""
        until(f"{self.name}: {path}", lambda: self.get(path))
        self.reads.append(path)

    def snapshot(self) -> None:
        """Makes the server write a snapshot of all that it has now, and no further one."""
        index = int(self.get("agent/self")["Stats"]["raft"]["applied_index"])
        self.configure({"raft_snapshot_threshold": 1, "raft_snapshot_interval": "50ms"})
        self.put("agent/reload")
        # Only a write makes the server look whether a snapshot is due.
        until("a snapshot", lambda: self.put("kv/tick") and int(self.get("agent/self")["Stats"]["raft"]["last_snapshot_index"]) >= index)
        self.configure({})
        self.put("agent/reload")

    def answers(self) -> dict[str, Any]:
        def stable(members: dict[str, Any]) -> dict[str, Any]:
            volatile = VOLATILE | {"Status", "Output"} if members.get("CheckID") == "alias" else VOLATILE
            return {name: value for name, value in members.items() if name not in volatile}

        return {path: json.loads(self.send("GET", path)[1], object_hook=stable) for path in self.reads}


def write_basics(server: Agent, tag: str) -> None:
    """What every release has. All names end with the tag."""
    node, service = f"node-{tag}", f"db-{tag}"
    for name in (node, "gone"):
        server.put("catalog/register", {
            "Node": name, "Address": "192.0.2.1", "TaggedAddresses": {"wan": "198.51.100.1"}, "NodeMeta": {"rack": tag},
            "Service": {"Service": service, "Port": 5432, "Tags": ["a", tag], "Meta": {"v": "1"}, "Weights": {"Passing": 3, "Warning": 2}},
            "Check": {"CheckID": "up", "Name": "up", "Status": "passing", "ServiceID": service, "Output": tag,
                      "Definition": {"HTTP": "http://192.0.2.1/", "Interval": "10s"}}})
    server.put("catalog/deregister", {"Node": "gone"})
    server.put("coordinate/update", {"Node": node, "Coord": {"Vec": [0.25] * 8, "Error": 1.5, "Adjustment": 0, "Height": 0.01}})
    for key in ("kept", "deleted", "tree/a", "tree/b"):
        server.put(f"kv/{tag}/{key}", "first")
    server.put(f"kv/{tag}/kept?flags=7", f"value of {tag}")
    server.ask("DELETE", f"kv/{tag}/deleted")
    server.ask("DELETE", f"kv/{tag}/tree/?recurse")
    server.put("txn", [{"KV": {"Verb": "set", "Key": f"{tag}/txn", "Value": "AP8="}},
                       {"Service": {"Verb": "set", "Node": node, "Service": {"ID": "txn", "Service": f"txn-{tag}"}}}])

    def lock(key: str, delay: str) -> str:
        session = {"Name": f"{key}-{tag}", "Node": node, "NodeChecks": [], "ServiceChecks": [{"ID": "up"}], "TTL": "1h", "LockDelay": delay}
        created = str(server.put("session/create", session)["ID"])
        server.put(f"kv/{tag}/{key}?acquire={created}", key)
        return created

    holder = lock("held", "15s")
    server.put(f"session/destroy/{lock('released', '10ms')}")
    until("the end of a lock-delay", lambda: server.put(f"kv/{tag}/released?acquire={holder}"))
    server.put(f"kv/{tag}/released?release={holder}")
    server.put(f"session/destroy/{lock('delayed', '60s')}")
    query = {"Name": f"query-{tag}", "Session": holder, "Service": {"Service": service, "Tags": ["a"]}, "DNS": {"TTL": "5s"}}
    server.ask("POST", "query", query)
    server.ask("DELETE", "query/" + server.ask("POST", "query", {**query, "Name": "gone"})["ID"])
    server.put("operator/autopilot/configuration", {"MaxTrailingLogs": 200 + len(tag), "LastContactThreshold": "1s"})
    server.reads += [f"kv/{tag}/?recurse", f"catalog/node/{node}", f"health/service/{service}",
                     "session/list", "query", "operator/autopilot/configuration"]
    server.wait_for(f"coordinate/node/{node}")


def write_agent_files(agent: Agent) -> None:
    """Services and checks, with the state of a TTL check and with maintenance."""
    agent.put("agent/service/register", {"Name": "web", "Port": 80, "Tags": ["v1"], "Meta": {"a": "b"}, "Check": {"TTL": "24h"}})
    agent.put("agent/check/update/service:web", {"Status": "warning", "Output": "slow"})
    agent.put("agent/check/register", {"Name": "alias", "AliasService": "web", "Notes": "follows web"})
    agent.put("agent/service/register", {"Name": "closed"})
    agent.put("agent/service/maintenance/closed?enable=true&reason=repair")
    agent.reads += ["agent/services", "agent/checks"]


def write_acls(server: Agent, tag: str, public_key: str) -> None:
    for name in (tag, "gone"):
        policy = server.put("acl/policy", {"Name": name, "Rules": f'key_prefix "{tag}/" {{ policy = "read" }}'})["ID"]
        role = server.put("acl/role", {"Name": name, "Policies": [{"ID": policy}], "ServiceIdentities": [{"ServiceName": "web"}]})["ID"]
        token = server.put("acl/token", {
            "Description": name, "Roles": [{"ID": role}], "ExpirationTTL": "24h",
            "NodeIdentities": [{"NodeName": "n", "Datacenter": "dc1"}], "TemplatedPolicies": [{"TemplateName": "builtin/dns"}],
        })["AccessorID"]
        server.put("acl/auth-method", {"Name": name, "Type": "jwt", "MaxTokenTTL": "1h",
                                       "Config": {"JWTValidationPubKeys": [public_key], "ClaimMappings": {"sub": "name"}}})
        rule = server.put("acl/binding-rule", {"AuthMethod": name, "BindType": "service", "BindName": "${value.name}"})["ID"]
        for path in (f"binding-rule/{rule}", f"auth-method/{name}", f"token/{token}", f"role/{role}", f"policy/{policy}"):
            if name == "gone":
                server.ask("DELETE", f"acl/{path}")
            else:
                server.reads.append(f"acl/{path}")
    server.reads += ["acl/tokens", "acl/policies", "acl/roles", "acl/auth-methods", "acl/binding-rules"]


def write_mesh(server: Agent, tag: str) -> None:
    api, database, door = f"api-{tag}", f"db-{tag}", f"door-{tag}"
    parents = [{"Kind": "api-gateway", "Name": door}]
    entries: list[tuple[str, str, dict[str, Any]]] = [
        ("proxy-defaults", "global", {"Config": {"local_connect_timeout_ms": 1000 + len(tag)}}),
        ("mesh", "mesh", {"TransparentProxy": {"MeshDestinationsOnly": True}}),
        ("service-defaults", api, {"Protocol": "http", "RateLimits": {"InstanceLevel": {"RequestsPerSecond": 5}}}),
        ("service-resolver", api, {"Subsets": {"v1": {"Filter": "Service.Meta.v == 1"}}, "ConnectTimeout": "3s"}),
        ("service-splitter", api, {"Splits": [{"Weight": 90}, {"Weight": 10, "ServiceSubset": "v1"}]}),
        ("service-router", api, {"Routes": [{"Match": {"HTTP": {"PathPrefix": "/v1"}}, "Destination": {"ServiceSubset": "v1"}}]}),
        ("service-intentions", api, {"Sources": [{"Name": "web", "Permissions": [{"Action": "allow", "HTTP": {"PathExact": "/"}}]}]}),
        ("ingress-gateway", f"in-{tag}", {"Listeners": [{"Port": 8080, "Protocol": "http", "Services": [{"Name": api}]}]}),
        ("terminating-gateway", f"out-{tag}", {"Services": [{"Name": database, "SNI": "db.example"}]}),
        ("exported-services", "default", {"Services": [{"Name": database, "Consumers": [{"Peer": "east"}]}]}),
        ("jwt-provider", tag, {"Issuer": tag, "JSONWebKeySet": {"Local": {"JWKS": base64.b64encode(b'{"keys":[]}').decode()}}}),
        ("inline-certificate", tag, {"Certificate": Path("door.pem").read_text(), "PrivateKey": Path("door.key").read_text()}),
        ("file-system-certificate", tag, {"Certificate": "door.pem", "PrivateKey": "door.key"}),
        ("api-gateway", door, {"Listeners": [{"Name": "h", "Port": 80, "Protocol": "http"}, {"Name": "t", "Port": 81, "Protocol": "tcp"}]}),
        ("http-route", tag, {"Parents": parents, "Rules": [{"Services": [{"Name": api}]}]}),
        ("tcp-route", tag, {"Parents": parents, "Services": [{"Name": database}]}),
        ("service-defaults", "gone", {}),
    ]
    for kind, name, fields in entries:
        server.put("config", {"Kind": kind, **({} if kind == "mesh" else {"Name": name}), **fields})
    server.ask("DELETE", "config/service-defaults/gone")
    server.reads += [f"config/{kind}" for kind, _, _ in entries]
    server.wait_for(f"config/bound-api-gateway/{door}")
    for service in ({"Kind": "connect-proxy", "Service": f"{api}-proxy", "Proxy": {"DestinationServiceName": api}},
                    {"Kind": "mesh-gateway", "Service": f"gateway-{tag}"}):
        server.put("catalog/register", {"Node": f"mesh-{tag}", "Address": "192.0.2.2", "Service": {**service, "Port": 443}})
    server.put("internal/service-virtual-ip", {"Service": api, "ManualVIPs": [f"192.0.2.{100 + len(tag)}"]})
    server.reads += [f"catalog/connect/{api}", f"catalog/service/gateway-{tag}", "connect/ca/roots", "connect/ca/configuration"]


def write_history_and_leases(server: Agent, tag: str) -> None:
    server.put(f"kv/{tag}/leased?ttl=1h", "alive")
    server.put("catalog/register", {"Node": f"task-{tag}", "Address": "192.0.2.3", "Service": {"Service": "job"}, "Lease": "1h"})
    server.put(f"kv/{tag}/expired?ttl=1s", "short")
    until("the end of a lease", lambda: f"{tag}/expired" not in server.get("kv/?keys"))
    server.put(f"kv/{tag}/fenced?fence=1&fence-key={tag}/held", "guarded")
    server.put(f"kv/{tag}/purged", "secret")
    server.ask("DELETE", f"kv/{tag}/purged?purge")
    server.put(f"kv/{tag}/large", bytes(LARGE_BYTES))
    for status in ("critical", "passing"):
        check = {"CheckID": "flaps", "Name": "flaps", "ServiceID": "txn", "Status": status}
        server.put("catalog/register", {"Node": f"node-{tag}", "SkipNodeUpdate": True, "Check": check})
    server.reads += [f"kv/{tag}/kept?history", f"kv/{tag}/deleted?history", f"health/checks/txn-{tag}?history", f"catalog/node/task-{tag}"]


def write_consul2(server: Agent, tag: str, public_key: str) -> None:
    """Feature levels 7 and 8: single intentions of a large entry, named ports, names of tokens, and the fields of mesh 4.14."""
    shop, gate = f"shop-{tag}", f"gate-{tag}"
    ports = [{"Name": "http", "Port": 8080, "Default": True}, {"Name": "admin", "Port": 9090}]
    upstream = {"DestinationName": shop, "DestinationPort": "admin", "LocalBindPort": 9191}
    proxy = {"Kind": "connect-proxy", "Port": 21000, "Proxy": {"DestinationServiceName": shop, "Upstreams": [upstream]}}
    for service in ({"Service": shop, "Ports": ports}, {"Service": f"{shop}-proxy", **proxy}):
        server.put("catalog/register", {"Node": f"ports-{tag}", "Address": "192.0.2.5", "Service": service})
    server.put("agent/service/register", {"Name": f"local-{tag}", "Ports": ports})
    token = server.put("acl/token", {"Name": f"named-{tag}"})["AccessorID"]
    server.put("acl/auth-method", {"Name": f"naming-{tag}", "Type": "jwt", "TokenNameFormat": "${auth_method_name}",
                                   "Config": {"JWTValidationPubKeys": [public_key]}})
    ejection = {"PassiveHealthCheck": {"Consecutive5xx": 3, "ConsecutiveGatewayFailure": 4, "EnforcingConsecutiveGatewayFailure": 50}}
    listener = {"Name": "g", "Port": 443, "Protocol": "grpc", "MaxRequestHeadersKB": 96}
    rule = {"Matches": [{"Headers": [{"Match": "present", "Name": "x-test", "Invert": True}]}],
            "Services": [{"Name": shop, "Weight": 3, "Limits": {"MaxConnections": 5}}, {"Name": f"api-{tag}", "Weight": 0}]}
    entries: list[tuple[str, str, dict[str, Any]]] = [
        ("service-defaults", shop, {"Protocol": "http", "MaxRequestHeadersKB": 96, "UpstreamConfig": {"Defaults": ejection}}),
        ("api-gateway", gate, {"Listeners": [listener], "Defaults": {"MaxConnections": 9}, "TLS": {"TLSMinVersion": "TLSv1_2"}}),
        ("http-route", gate, {"Parents": [{"Kind": "api-gateway", "Name": gate}], "Hostnames": ["shop.example:443"], "Rules": [rule]}),
        ("service-intentions", shop, {"Sources": [{"Name": f"caller-{number}", "Action": "allow"} for number in range(300)]}),
        ("mesh", "mesh", {"TransparentProxy": {"MeshDestinationsOnly": True}, "TLS": {"Incoming": {"ECDHCurves": ["X25519"]}}}),
    ]
    for kind, name, fields in entries:
        server.put("config", {"Kind": kind, **({} if kind == "mesh" else {"Name": name}), **fields})
    server.put(f"connect/intentions/exact?source=single&destination={shop}", {"Action": "deny"})
    server.ask("DELETE", f"connect/intentions/exact?source=caller-7&destination={shop}")
    server.reads += [f"catalog/node/ports-{tag}", f"acl/token/{token}", f"acl/auth-method/naming-{tag}"]


def write_envoy_files(agent: Agent) -> None:
    """The key of the marks, and the clusters that an Envoy has in another datacenter. grpcurl stands in for the Envoy."""
    proxy = "far-sidecar-proxy"
    upstream = {"DestinationName": "db-log", "Datacenter": "dc1", "LocalBindPort": 9191}
    agent.put("agent/service/register", {"Name": "far", "Port": 80, "Connect": {"SidecarService": {"Proxy": {"Upstreams": [upstream]}}}})
    agent.wait_for(f"internal/mesh/mark/{proxy}?subject=sfar")
    node = base64.b64encode(bytes([0x0A, len(proxy)]) + proxy.encode()).decode()
    request = json.dumps({"node": node, "type_url": "type.googleapis.com/envoy.config.cluster.v3.Cluster"})
    command = ["grpcurl", "-plaintext", "-import-path", str(PROTOS), "-proto", "discovery.proto", "-H", f"x-consul-token: {TOKEN}",
               "-d", "@", f"{agent.address}:8502", "envoy.service.discovery.v3.AggregatedDiscoveryService/DeltaAggregatedResources"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, text=True) as envoy:
        try:
            print(request, file=envoy.stdin, flush=True)
            until("the clusters of an Envoy", (agent.data / "proxies" / "far.envoys").exists)
        finally:
            envoy.kill()


def import_service(server: Agent, peer: Agent, tag: str) -> None:
    peer.put("catalog/register", {"Node": "far", "Address": "192.0.2.4", "Service": {"Service": f"far-{tag}", "Port": 1}})
    exports = [{"Name": "*", "Consumers": [{"Peer": "west"}]}]
    peer.put("config", {"Kind": "exported-services", "Name": "default", "Services": exports})
    server.wait_for(f"catalog/service/far-{tag}?peer=east")
    server.ask("POST", "peering/token", {"PeerName": "gone"})
    server.ask("DELETE", "peering/gone")
    until("the end of a peering", lambda: len(server.get("peerings")) == 1)
    server.reads.append("peerings")


def begin_upload(server: Agent) -> http.client.HTTPConnection:
    """Sends all but the end of a large value. The server drops its pieces when the connection is closed."""
    before = int(server.get("agent/self")["Stats"]["raft"]["applied_index"])
    connection = server.connect()
    connection.request("PUT", "/v1/kv/unfinished", bytes(LARGE_BYTES), {"X-Consul-Token": TOKEN, "Content-Length": str(LARGE_BYTES + 1)})
    until("pieces", lambda: int(server.get("agent/self")["Stats"]["raft"]["applied_index"]) >= before + 10)
    return connection


def restore_own_archive(server: Agent) -> None:
    server.put("snapshot", server.send("GET", "snapshot")[1])
    response, archive = server.send("GET", "snapshot")
    server.put(f"snapshot?cas={response.getheader('X-Praetor-Stamp')}", archive)


class Recording:
    """The agents of one run, in the current directory."""

    def __init__(self, program: str) -> None:
        self.program = program
        self.agents: list[Agent] = []

    def start(self, name: str, settings: dict[str, Any], local: dict[str, Any]) -> Agent:
        agent = Agent(self.program, name, len(self.agents) + 1, settings, local)
        self.agents.append(agent)
        until(f"the start of {name}", lambda: agent.put("kv/ready", name))
        return agent

    def start_server(self, name: str, settings: dict[str, Any], local: dict[str, Any]) -> Agent:
        server = self.start(name, {"server": True, "bootstrap_expect": 1, **settings}, local)
        server.reads.append("kv/ready")
        return server

    def stop(self) -> None:
        """Kills the agents, so that the logs stay as they are."""
        for agent in self.agents:
            agent.process.kill()
            agent.process.wait()

    def write_all(self) -> None:
        run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=door.example",
            "-keyout", "door.key", "-out", "door.pem")
        public_key = run("openssl", "pkey", "-in", "door.key", "-pubout").decode()
        federated = {"primary_datacenter": "dc1", "acl": ACL, "encrypt": run(self.program, "keygen").decode().strip()}
        ranges = {"connect": {"virtual_ip_cidr_v4": "241.0.0.0/8", "virtual_ip_cidr_v6": "fd00:1::/64"}}
        primary = self.start_server("primary", {**federated, **ranges, "limits": {"kv_max_value_size": 2 * LARGE_BYTES}}, {})
        copies = {"kv_replication": [{"prefix": "shared/", "source_datacenter": "dc1"}]}
        joins = {"retry_join_wan": [primary.address]}
        proxies = {"connect": {"proxy": "built-in"}}
        secondary = self.start_server("secondary", {**federated, **copies, "datacenter": "dc2"}, {**joins, **proxies})
        young = self.start_server("young", {**federated, **copies, **ranges, "datacenter": "dc3"}, {**joins, "ports": {"grpc": 8502}})
        peer = self.start_peer(public_key)
        restore_own_archive(peer)
        token = primary.ask("POST", "peering/token", {"PeerName": "east"})["PeeringToken"]
        peer.ask("POST", "peering/establish", {"PeerName": "west", "PeeringToken": token})
        peer.reads += ["peerings", "connect/ca/roots", "acl/tokens"]

        for tag in ("snapshot", "log"):
            write_basics(primary, tag)
            write_acls(primary, tag, public_key)
            write_mesh(primary, tag)
            write_history_and_leases(primary, tag)
            write_consul2(primary, tag, public_key)
            import_service(primary, peer, tag)
            primary.put(f"kv/shared/{tag}", tag)
            for server in (secondary, young):
                for path in (f"kv/shared/{tag}", f"acl/role/name/{tag}", f"config/tcp-route/{tag}", "connect/ca/roots"):
                    server.wait_for(path)
            if tag == "snapshot":
                upload = begin_upload(primary)
                primary.snapshot()
                upload.close()
                secondary.snapshot()

        write_agent_files(primary)
        primary.put("agent/token/default", {"Token": TOKEN})
        primary.ask("POST", "operator/keyring", {"Key": run(self.program, "keygen").decode().strip()})
        primary.reads.append("operator/keyring?local-only=true")
        sidecar = {"Proxy": {"Config": {"bind_address": secondary.address}}}
        secondary.put("agent/service/register", {"Name": "meshed", "Port": 80, "Connect": {"SidecarService": sidecar}})
        secondary.reads.append("agent/services?filter=Service==meshed")
        until("a scheduled backup", lambda: any((peer.data / "backups").glob("*.snap")))
        until("the setup of a proxy", lambda: any((secondary.data / "proxies").glob("*.json")))
        until("the cluster id of a client agent", Path("client/serf/cluster").exists)
        write_envoy_files(young)
        self.give_out_ports()
        self.move()

    def give_out_ports(self) -> None:
        """Stores the ports of sidecars and exposed checks, in another order than a start would give them out.

        The agent has no server, so only its own files know them.
        """
        number = len(self.agents) + 1
        address = f"{NETWORK}.{number}"

        def meshed(name: str) -> dict[str, Any]:
            sidecar = {"proxy": {"expose": {"checks": True}}, "check": {"ttl": "24h"}}
            check = {"id": name, "http": f"http://{address}:8500/", "interval": "24h"}
            return {"name": name, "address": address, "port": 8500, "check": check, "connect": {"sidecar_service": sidecar}}

        agent = Agent(self.program, "alone", number, {"services": [meshed("zinc")]}, {})
        self.agents.append(agent)
        until("the port of zinc", lambda: agent.get("agent/checks").get("zinc", {}).get("ExposedPort"))
        agent.settings["services"].insert(0, meshed("iron"))
        agent.configure({})
        agent.put("agent/reload")
        until("the port of iron", lambda: agent.get("agent/checks").get("iron", {}).get("ExposedPort"))

    def move(self) -> None:
        """Feature level 9: a move from Consul, for which the release stands in. That needs three servers, of which two then leave."""
        consul = Path("consul").resolve()
        consul.write_text(f'#!/bin/sh\nexec {shlex.quote(self.program)} "$@"\n')
        consul.chmod(0o700)
        first = len(self.agents)
        settings = {"server": True, "acl": ACL}
        local = {"bootstrap_expect": 3, "retry_join": [f"{NETWORK}.{first + 1}"], "retry_interval": "1s"}
        for name in ("moved", "leaves-first", "leaves-last"):
            self.agents.append(Agent(self.program, name, len(self.agents) + 1, settings, local, {"PRAETOR_MOVE_FROM": str(consul)}))
        server, *others = self.agents[first:]
        until("Consul behind its fronts", lambda: server.put("kv/before", "the switch"))
        flags = (f"-http-addr={server.address}:8500", f"-token={TOKEN}")
        run(self.program, "move", "start", *flags)
        run(self.program, "move", "switch", *flags)
        server.snapshot()
        run(self.program, "move", "finish", *flags)
        until("Consul's files set aside", lambda: not (server.data / "serf").exists())
        for other in others:
            other.put("agent/leave")
            other.process.wait()
            self.agents.remove(other)
        until("a single server", lambda: len(server.get("status/peers")) == 1 and server.put("kv/after", "the switch"))
        server.reads += ["kv/before", "kv/after", "acl/tokens"]

    def start_peer(self, public_key: str) -> Agent:
        """Another cluster, with a client agent that has its certificate and settings from auto_config."""
        Path("client").mkdir(mode=0o700)
        run(self.program, "tls", "ca", "create")
        run(self.program, "tls", "cert", "create", "-server")
        Path("client/ca.pem").write_bytes(Path("consul-agent-ca.pem").read_bytes())
        trust = {"ca_file": "$DATA/ca.pem", "verify_outgoing": True}
        files = {"ca_file": "consul-agent-ca.pem", "cert_file": "dc1-server-consul-0.pem", "key_file": "dc1-server-consul-0-key.pem"}
        peer = self.start_server("peer", {"acl": ACL}, {
            "tls": {"internal_rpc": files},
            "snapshot_agent": {"local_storage": {"path": "$DATA/backups"}},
            "auto_config": {"authorization": {"enabled": True, "static": {"jwt_validation_pub_keys": [public_key]}}}})
        claims = json.dumps({"sub": "client", "iat": int(time.time()), "exp": int(time.time()) + 600}).encode()
        signed = base64url(b'{"alg":"RS256"}') + "." + base64url(claims)
        signature = base64url(run("openssl", "dgst", "-sha256", "-sign", "door.key", given=signed.encode()))
        introduction = {"enabled": True, "intro_token": f"{signed}.{signature}", "server_addresses": [peer.address]}
        self.start("client", {"auto_config": introduction, "tls": {"internal_rpc": trust}}, {})
        return peer


def pack(target: Path, files: dict[str, bytes]) -> None:
    """The zeros at the end of a log segment are left out; the attribute `length` has its size."""
    with tarfile.open(target, "w:gz", format=tarfile.PAX_FORMAT) as packed:
        for name, content in sorted(files.items()):
            entry = tarfile.TarInfo(name)
            kept = content.rstrip(b"\0")
            entry.size, entry.mode, entry.pax_headers = len(kept), 0o600, {"PRAETOR.length": str(len(content))}
            packed.addfile(entry, io.BytesIO(kept))


def record(recording: Recording) -> dict[str, bytes]:
    recording.write_all()
    time.sleep(3)  # Agents sync, and duties write what follows from the last changes.
    agents = {agent.name: {"Settings": agent.settings, "Answers": agent.answers()} for agent in recording.agents}
    primary = recording.agents[0]
    level = int(primary.get("agent/self")["Member"]["Tags"].get("feature_level", 0))
    facts = {"Time": int(time.time()), "Token": TOKEN, "FeatureLevel": level, "Agents": agents}
    files = {"archive.snap": primary.send("GET", "snapshot")[1], "recording.json": json.dumps(facts, indent=1).encode()}
    recording.stop()
    for agent in recording.agents:
        # The heap is a scratch file.
        stored = [path for path in agent.data.rglob("*") if path.is_file() and "heap" not in path.parts]
        files.update({str(path): path.read_bytes() for path in stored})
    return files


def main(program: str, name: str) -> None:
    recording = Recording(str(Path(program).resolve()))
    target = Path(__file__).resolve().with_name(f"{name}.tar.gz")
    with tempfile.TemporaryDirectory() as directory, contextlib.chdir(directory):
        try:
            pack(target, record(recording))
        except OSError:
            for agent in recording.agents:
                print(f"--- {agent.name}\n{Path(f'{agent.name}.log').read_text()[-2000:]}", file=sys.stderr)
            raise
        finally:
            recording.stop()


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(*sys.argv[1:])
