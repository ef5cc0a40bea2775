"""One or two datacenters from files that init has not made, and what their users need of them."""

import base64
import json
import os
import socket
import subprocess
import uuid
from pathlib import Path

from cluster import Host, until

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


class OwnHost(Host):
    """Node names repeat in each datacenter."""

    def __init__(self, binary: Path, site: int, number: int, is_json: bool):
        super().__init__(binary, site * 20 + number, is_server=number == 1)
        self.datacenter, self.name, self.is_json = f"dc{site}", "s1" if self.is_server else f"c{number}", is_json
        self.service, self.is_from_api = f"web-{site}-{number}", False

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

    def resolves(self) -> bool:
        with socket.socket(type=socket.SOCK_DGRAM) as asker:
            asker.settimeout(10)
            asker.sendto(QUERY, (self.address, 8600))
            return asker.recv(4096)[6:8] != bytes(2)


class Federation:
    def __init__(self, binary: Path, sites: int, is_json: bool, replicates: bool):
        self.binary, self.token, self.shared = binary, new_secret(), new_secret()
        self.live = [OwnHost(binary, site, number, is_json) for site in range(1, sites + 1) for number in range(1, 5)]
        self.primary, self.status = self.live[0], "passing"
        key, recovery, replication = base64.b64encode(os.urandom(32)).decode(), new_secret(), new_secret()
        Path("company").mkdir()
        certify(Path("company"), "Company CA")
        for host in self.live:
            tokens = {"agent": self.shared, "default": self.shared, "agent_recovery": recovery}
            if host.is_server:
                tokens |= {"initial_management": self.token} if host is self.primary else {"replication": replication}
            acl = {"enabled": True, "default_policy": "deny", "token_ttl": "1s", "enable_token_replication": replicates, "tokens": tokens}
            self.install(host, {"encrypt": key, "acl": acl})
            host.start()
            if host is self.primary:
                until("a leader", lambda: self.send("PUT", "acl/policy", {"Name": "agents", "Rules": RULES})[0] == 200)
                self.create(self.shared)
                self.create(replication, "global-management")
        until("all report", lambda: all(len([each for each in self.members(host) if "holds" in each["Tags"]]) == 4 for host in self.live))

    def install(self, host: OwnHost, secrets: dict[str, object]) -> None:
        server = next(each for each in self.live if each.datacenter == host.datacenter)
        name, tls = f"{'server' if host.is_server else 'client'}.{host.datacenter}.consul", host.folder / "tls"
        host.put({"tls/ca.pem": Path("company/cert.pem").read_text()})
        certify(tls, name, "-CA", "company/cert.pem", "-CAkey", "company/key.pem", "-addext", f"subjectAltName=DNS:{name}",
                "-addext", "basicConstraints=CA:FALSE")
        settings = {
            "datacenter": host.datacenter, "primary_datacenter": "dc1", "data_dir": f"{host.folder}.data", "auto_reload_config": True,
            "server": host.is_server, "bootstrap": host.is_server, "retry_join": [] if host.is_server else [server.address],
            "retry_join_wan": [self.primary.address] if host.is_server and host is not self.primary else [],
            "ca_file": f"{tls}/ca.pem", "cert_file": f"{tls}/cert.pem", "key_file": f"{tls}/key.pem",
            "verify_outgoing": True, "verify_server_hostname": True, "verify_incoming_rpc": True,
        }
        for file, part in {"agent": settings | secrets}.items() if host.is_json else {"agent": settings, "secrets": secrets}.items():
            host.write(file, part)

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
