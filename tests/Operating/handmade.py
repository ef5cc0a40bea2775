"""One or two datacenters from files that init has not made, and what their users need of them."""

import base64
import json
import os
import signal
import socket
import subprocess
import uuid
from pathlib import Path
from typing import NamedTuple

from cluster import PATIENCE, Host, until

RULES = 'node_prefix "" { policy = "write" } service_prefix "" { policy = "write" } agent_prefix "" { policy = "read" }'
QUERY = bytes.fromhex("000100000001000000000000") + b"\6consul\7service\6consul\0\0\1\0\1"


def new_secret() -> str:
    return str(uuid.uuid4())


def as_hcl(settings: dict[str, object]) -> str:
    return "".join(f"{key} {{\n{as_hcl(value)}}}\n" if isinstance(value, dict) else f"{key} = {json.dumps(value)}\n"
                   for key, value in settings.items())


def openssl(*words: str) -> None:
    subprocess.run(["openssl", *words], check=True, capture_output=True)


def certify(folder: Path, name: str, *more: str) -> None:
    """Issues a certificate of the company's CA, or without further words that CA."""
    key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", f"{folder}/key.pem"]
    openssl("req", "-x509", *key, "-out", f"{folder}/cert.pem", "-subj", f"/CN={name}", "-days", "300", *more)


class Shape(NamedTuple):
    sites: int
    # In the primary datacenter. Any other has one.
    servers: int
    is_json: bool
    replicates: bool
    # The first client of each datacenter has its gossip key and its tokens in flags.
    has_flags: bool
    # The program of Consul, for a cluster that begins behind fronts.
    consul: Path | None


class OwnHost(Host):
    """Node names repeat in each datacenter."""

    def __init__(self, binary: Path, site: int, name: str, shape: Shape):
        super().__init__(binary, site * 20 + int(name[1]) + (10 if name[0] == "c" else 0), is_server=name[0] == "s")
        self.datacenter, self.name, self.is_json = f"dc{site}", name, shape.is_json
        self.service, self.is_from_api = f"web-{site}-{name}", False
        # Consul 1.7 does not watch its files.
        self.needs_signal = shape.consul is not None
        self.variables = {"PRAETOR_MOVE_FROM": str(shape.consul), "CHECKPOINT_DISABLE": "1"} if shape.consul else {}
        self.in_flags: dict[str, object] = {}

    def use_flags(self, key: str, acl: dict[str, object]) -> None:
        self.in_flags = {"encrypt": key, "acl": acl}
        self.flags = [f"-encrypt={key}", f"-hcl={as_hcl({'acl': acl})}"]

    def drop_flags(self) -> None:
        """As the runbook advises. The values go into a file that those of a rotation override."""
        self.stop()
        self.write("flags", self.in_flags)
        self.flags = []
        self.start()
        until(f"{self.name} is back", lambda: self.ask("GET", "status/leader", "")[0] in (200, 403))

    def reload(self, has_new_authority: bool = False) -> None:
        """auto_reload_config does not watch the file of the CA."""
        if self.needs_signal or has_new_authority:
            self.process.send_signal(signal.SIGHUP)

    def write(self, name: str, settings: dict[str, object]) -> None:
        self.put({f"{name}.json": json.dumps(settings)} if self.is_json else {f"{name}.hcl": as_hcl(settings)})

    def put(self, files: dict[str, str]) -> None:
        for name, text in files.items():
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / ".new").write_text(text)
            (self.folder / ".new").replace(self.folder / name)

    def register(self, token: str) -> None:
        if self.is_from_api:
            body = json.dumps({"Name": self.service, "Check": {"TTL": "1h"}})
            until("a registration", lambda: self.ask("PUT", "agent/service/register", token, body)[0] == 200)
        else:
            self.write("web", {"service": {"name": self.service, "token": token, "check": {"ttl": "1h"}}})
        self.put({"watch.json": json.dumps({"watches": [{"type": "nodes", "token": token, "args": ["true"]}]})})
        self.reload()

    def await_token(self, token: str) -> None:
        """Waits until the token has reached this datacenter. Consul repeats a refused registration only after a minute or two."""
        until(f"{self.name}.{self.datacenter} knows a new token", lambda: self.ask("GET", "catalog/nodes", token)[0] == 200)

    def resolves(self) -> bool:
        with socket.socket(type=socket.SOCK_DGRAM) as asker:
            asker.settimeout(10)
            asker.sendto(QUERY, (self.address, 8600))
            return asker.recv(4096)[6:8] != bytes(2)


class Federation:
    def __init__(self, binary: Path, shape: Shape):
        self.binary, self.shape, self.token, self.shared = binary, shape, new_secret(), new_secret()
        names = {1: [*["s1", "s2", "s3"][:shape.servers], "c1", "c2", "c3"], 2: ["s1", "c1", "c2"]}
        self.live = [OwnHost(binary, site, name, shape) for site in range(1, shape.sites + 1) for name in names[site]]
        self.primary, self.status = self.live[0], "passing"
        self.key, self.recovery, self.replication = base64.b64encode(os.urandom(32)).decode(), new_secret(), new_secret()
        Path("company").mkdir()
        certify(Path("company"), "Company CA")
        self.start(self.live[:shape.servers])
        until("a leader", lambda: self.send("PUT", "acl/policy", {"Name": "agents", "Rules": RULES})[0] == 200)
        self.create(self.shared)
        self.create(self.replication, "global-management")
        self.start(self.live[shape.servers:])
        for host in self.live:
            until(f"{host.name}.{host.datacenter} has a leader", lambda host=host: self.has_started(host))

    def has_started(self, host: OwnHost) -> bool:
        """A client of Consul 1.7.3 may panic in its first moment. Only that is started again, as systemd would."""
        if host.process.poll() and "monitorACLMode" in Path(f"{host.name}-{host.address}.log").read_text():
            host.start()
        return self.send("GET", "catalog/nodes", host=host)[0] == 200

    def hosts_of(self, datacenter: str) -> list[OwnHost]:
        return [host for host in self.live if host.datacenter == datacenter]

    def start(self, hosts: list[OwnHost]) -> None:
        for host in hosts:
            self.install(host)
            host.start()

    def acl_of(self, host: OwnHost) -> dict[str, object]:
        recovery, initial = ("agent_master", "master") if self.shape.consul else ("agent_recovery", "initial_management")
        tokens = {"agent": self.shared, "default": self.shared, recovery: self.recovery}
        if host.is_server:
            tokens |= {initial: self.token} if host.datacenter == "dc1" else {"replication": self.replication}
        return {"enabled": True, "default_policy": "deny", "token_ttl": "1s", "enable_token_replication": self.shape.replicates,
                "tokens": tokens}

    def install(self, host: OwnHost) -> None:
        servers = [each.address for each in self.hosts_of(host.datacenter) if each.is_server]
        name, tls = f"{'server' if host.is_server else 'client'}.{host.datacenter}.consul", host.folder / "tls"
        host.put({"tls/ca.pem": Path("company/cert.pem").read_text()})
        certify(tls, name, "-CA", "company/cert.pem", "-CAkey", "company/key.pem", "-addext", f"subjectAltName=DNS:{name}",
                "-addext", "basicConstraints=CA:FALSE")
        settings = {
            "datacenter": host.datacenter, "primary_datacenter": "dc1", "data_dir": f"{host.folder}.data", "disable_update_check": True,
            "server": host.is_server, "bootstrap_expect": len(servers) if host.is_server else 0, "retry_join": servers,
            "retry_join_wan": [self.primary.address] if host.is_server and host.datacenter != "dc1" else [],
            "ca_file": f"{tls}/ca.pem", "cert_file": f"{tls}/cert.pem", "key_file": f"{tls}/key.pem",
            "verify_outgoing": True, "verify_server_hostname": True, "verify_incoming_rpc": True,
            "gossip_wan": {"probe_interval": "1s", "probe_timeout": "500ms", "suspicion_mult": 3},
        } | ({} if host.needs_signal else {"auto_reload_config": True})
        secrets: dict[str, object] = {"encrypt": self.key, "acl": self.acl_of(host)}
        if self.shape.has_flags and host.name == "c1":
            host.use_flags(self.key, self.acl_of(host))
            secrets = {}
        for file, part in {"agent": settings | secrets}.items() if host.is_json else {"agent": settings, "secrets": secrets}.items():
            host.write(file, part)

    def move(self, finishes: bool) -> None:
        """Each step can be repeated, and is refused until all hosts report."""
        def passes(host: OwnHost, verb: str) -> None:
            words = [self.binary, "move", verb, f"-http-addr={host.address}:8500", f"-token={self.token}"]
            runs: list[subprocess.CompletedProcess[str]] = []

            def succeeds() -> bool:
                runs.append(subprocess.run(words, capture_output=True, text=True))
                return runs[-1].returncode == 0

            until(lambda: f"move {verb} fails: {runs[-1].stdout}{runs[-1].stderr}", succeeds, 2 * PATIENCE)

        firsts = [host for host in self.live if host.name == "s1"]
        for host in firsts:
            passes(host, "start")
        passes(self.primary, "switch")
        for host in firsts if finishes else []:
            passes(host, "finish")

    def await_reports(self) -> None:
        def all_report(host: OwnHost) -> bool:
            return len([each for each in self.members(host) if "holds" in each["Tags"]]) == len(self.hosts_of(host.datacenter))

        until("all report", lambda: all(map(all_report, self.live)))

    def send(self, method: str, path: str, body: object = None, host: OwnHost | None = None) -> tuple[int, bytes]:
        return (host or self.primary).ask(method, path, self.token, None if body is None else json.dumps(body))

    def create(self, secret: str, policy: str = "agents") -> str:
        assert self.send("PUT", "acl/token", {"SecretID": secret, "Policies": [{"Name": policy}]})[0] == 200
        return secret

    def members(self, host: OwnHost) -> list[dict]:
        status, body = self.send("GET", "agent/members", host=host)
        return json.loads(body) if status == 200 else []

    def accepts(self, token: str) -> bool:
        return self.primary.ask("GET", "acl/token/self", token)[0] == 200

    def shows_status(self, host: OwnHost) -> bool:
        self.send("PUT", f"agent/check/update/service:{host.service}", {"Status": self.status}, host)
        status, body = self.send("GET", f"health/checks/{host.service}", host=host)
        return status == 200 and [check["Status"] for check in json.loads(body)] == [self.status]

    def expect_working(self) -> None:
        """DNS answers at each agent, and each service is in the catalog and can change its status."""
        self.status = "warning" if self.status == "passing" else "passing"
        for host in self.live:
            until(f"DNS answers at {host.name}.{host.datacenter}", host.resolves)
            until(f"{host.service} changes its status", lambda host=host: self.shows_status(host))
