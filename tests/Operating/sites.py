"""A cluster of init with services, and if wanted a second datacenter that shares its tokens for clients and DNS."""

import hashlib
import json
import re
import shutil
import subprocess
from pathlib import Path
from typing import Any

from cluster import PATIENCE, Cluster, Finding, Host, until
from handmade import new_secret

FLAGS = ['-hcl=primary_datacenter = "dc1", acl { token_ttl = "1s", enable_token_replication = true }',
         "-hcl=ports { grpc = 8502, grpc_tls = -1 }",
         '-hcl=gossip_wan { probe_interval = "1s", probe_timeout = "500ms", suspicion_mult = 3 }']
REPLICATION = 'acl = "write" operator = "write" service_prefix "" { policy = "read" intentions = "read" }'
WEB = {"ServiceIdentities": [{"ServiceName": "web"}]}


def with_setting(text: str, key: str, value: str) -> str:
    return re.sub(rf"^( *{key} *= ).*", lambda found: found[1] + value, text, count=1, flags=re.MULTILINE)


def counts_on(server: Host, host: Host, token: str) -> bool:
    """True unless both pools of a server show that a host is not alive."""
    for pool in ("agent/members", "agent/members?wan=1"):
        status, body = server.ask("GET", pool, token)
        if status != 200 or any(each["Addr"] == host.address and each["Status"] == 1 for each in json.loads(body)):
            return True
    return False


class Sites(Cluster):
    def __init__(self, binary: Path, servers: int, is_federated: bool):
        # The token of each client's service, and the clients that register it through the API.
        self.services: dict[Host, str] = {}
        self.uses_api = set[Host]()
        # All tokens that the operator has made, and those of them that are for services.
        self.by_hand = set[str]()
        self.of_services = set[str]()
        super().__init__(binary, servers, 3, FLAGS)
        if is_federated:
            self.add_datacenter()

    @property
    def datacenters(self) -> list[str]:
        return sorted({host.datacenter for host in self.live})

    def servers_of(self, datacenter: str) -> list[Host]:
        return [host for host in self.servers if host.datacenter == datacenter]

    def clients_of(self, datacenter: str) -> list[Host]:
        return [host for host in self.live if host.datacenter == datacenter and not host.is_server]

    def send(self, host: Host, method: str, path: str, body: object = None) -> Any:
        """Repeats a request of the operator until it succeeds."""
        answers: list[tuple[int, bytes]] = []

        def succeeds() -> bool:
            answers.append(host.ask(method, path, self.token, None if body is None else json.dumps(body)))
            return answers[-1][0] == 200

        until(lambda: f"{method} {path} fails at {host.name}: {answers[-1:]}", succeeds)
        return json.loads(answers[-1][1] or "null")

    def create(self, rights: dict[str, Any]) -> str:
        secret = new_secret()
        self.send(self.servers[0], "PUT", "acl/token", {"SecretID": secret} | rights)
        self.by_hand.add(secret)
        return secret

    def add_datacenter(self) -> None:
        server = Host(self.binary, 21, True)
        clients = [Host(self.binary, number, False) for number in (31, 32)]
        self.send(self.servers[0], "PUT", "acl/policy", {"Name": "replication", "Rules": REPLICATION})
        for host in [server, *clients]:
            host.datacenter = "dc2"
            host.flags = [*FLAGS]
            shutil.copytree("cluster/servers/127.0.1.1" if host.is_server else "cluster/clients", host.folder)
            text = with_setting(host.read("consul.hcl"), "datacenter", '"dc2"')
            text = with_setting(text, "retry_join", f'["{server.address}"]')
            (host.folder / "consul.hcl").write_text(self.of_second_server(host, text) if host.is_server else text)
            host.localize()
        server.flags.append(f"-retry-join-wan={self.servers[0].address}")
        server.start()
        self.send(server, "GET", "acl/tokens")
        for host in clients:
            host.start()
        self.servers.append(server)
        self.clients += clients
        until("dc2 reports", lambda: sum("uses" in each["Tags"] for each in self.members("dc2")) == 3)
        # As the guide does before init -adopt.
        until("dc2 has copied the tokens",
              lambda: any(each["SecretID"] == self.token for each in self.send(self.servers_of("dc2")[0], "GET", "acl/tokens")))

    def of_second_server(self, host: Host, text: str) -> str:
        """Gives it a certificate, and returns its configuration."""
        subprocess.run([self.binary, "tls", "cert", "create", "-server", "-dc=dc2", f"-additional-ipaddress={host.address}",
                        "-ca=cluster/consul-agent-ca.pem", "-key=cluster/consul-agent-ca-key.pem"], check=True, capture_output=True)
        host.put({"tls/server.pem": "".join(Path(f"dc2-server-consul-0{end}.pem").read_text() for end in ("", "-key"))})
        text = text[:text.index("  # The first leader")] + "}\n"
        own = {"node_name": f'"{host.name}"', "bind_addr": f'"{host.address}"', "https": f'"{host.address}"', "bootstrap_expect": "1",
               "min_quorum": "1", "agent": f'"{self.new_token(host, "agent")}"\n    replication = "{self.new_token(host, "replication")}"'}
        for key, value in own.items():
            text = with_setting(text, key, value)
        return text

    def new_token(self, host: Host, name: str) -> str:
        """One that the operator makes by hand for `acl.tokens`."""
        if name == "replication":
            return self.create({"Policies": [{"Name": "replication"}]})
        return self.create({"NodeIdentities": [{"NodeName": host.name, "Datacenter": host.datacenter}]})

    def members(self, datacenter: str, query: str = "") -> list[dict[str, Any]]:
        return self.send(self.servers_of(datacenter)[0], "GET", f"agent/members{query}")

    def is_alive(self, host: Host) -> bool:
        return any(each["Name"] == host.name and each["Status"] == 1 for each in self.members(host.datacenter))

    def switch_off(self, hosts: list[Host]) -> None:
        """Returns when the others have noticed."""
        token = self.token
        for host in hosts:
            host.stop()
        self.away += hosts
        for host in hosts:
            for server in [each for each in self.live if each.is_server]:
                until(f"{host.name} fails", lambda host=host, server=server: not counts_on(server, host, token))

    def give_service_tokens(self, hosts: list[Host]) -> None:
        for host in hosts:
            token = self.services[host] = self.create(WEB | {"Description": f"service of {host.name}"})
            self.of_services.add(token)
            service = {"name": "web", "port": 8080, "connect": {"sidecar_service": {"meta": {"proxy": "external"}}}}
            if host in self.uses_api:
                body = json.dumps(service)
                until("a registration", lambda host=host, token=token, body=body:
                      host.ask("PUT", "agent/service/register", token, body)[0] == 200)
            else:
                host.put({"web.json": json.dumps({"service": service | {"token": token}})})
        # Gossip can miss a member, which then learns it from the next exchange of whole states.
        for host in hosts:
            until(f"the servers know the token of {host.name}", lambda host=host: self.is_reported(host), 2 * PATIENCE)

    def is_reported(self, host: Host) -> bool:
        mark = hashlib.sha256(self.services[host].encode()).hexdigest()[:10]
        lists = [self.send(server, "GET", "agent/members") for server in self.servers_of(host.datacenter)]
        return all(any(each["Name"] == host.name and mark in each["Tags"].get("holds", "") for each in listed) for listed in lists)

    def service_token(self, host: Host) -> str:
        """A command may have put a successor into the file."""
        if host not in self.uses_api:
            self.services[host] = json.loads(host.read("web.json"))["service"]["token"]
        return self.services[host]

    def can_write(self, host: Host) -> bool:
        """With the agent token of its files. The agent soon removes this check, which it does not know."""
        check = {"CheckID": "probe", "Name": "probe", "Status": "passing"}
        body = json.dumps({"Node": host.name, "Address": host.address, "SkipNodeUpdate": True, "Check": check})
        return (host.ask("PUT", "catalog/register", host.setting("agent"), body)[0] == 200
                and host.ask("GET", "acl/token/self", host.setting("dns"))[0] == 200)

    def is_named_by_doctor(self, host: Host) -> bool:
        findings = self.send(self.servers_of(host.datacenter)[0], "GET", "operator/doctor")["Findings"]
        # The sidecars are not run, so their nodes always have findings.
        return any(host.name in each["Nodes"] and each["Topic"] != "mesh" for each in findings)

    def as_operator(self, datacenter: str, *words: str, last: tuple[str, ...] = ()) -> None:
        """Repeats a command of the admin shell until it succeeds."""
        outputs: list[str] = []

        def succeeds() -> bool:
            code, printed = self.run(*words, *self.shell(datacenter), *last)
            outputs.append(printed)
            return code == 0

        until(lambda: f"{' '.join(words)} fails in {datacenter}: {outputs[-1:]}", succeeds)

    def shell(self, datacenter: str) -> list[str]:
        return [f"-http-addr={self.servers_of(datacenter)[0].address}:8500", f"-token={self.token}"]

    def replace_servers(self, directory: Path) -> None:
        """All servers of the primary are lost with their disks, and new machines take their places."""
        lost = self.servers_of("dc1")
        self.switch_off(lost)
        if not all((directory / "servers" / host.address / "tls/server.pem").exists() for host in lost):
            code, printed = self.run("tls", "cert", "renew", f"-dir={directory}")
            if code:
                raise Finding(f"tls cert renew fails: {printed}")
        for host in lost:
            shutil.rmtree(host.folder)
            shutil.rmtree(f"{host.folder}.data")
            host.install(directory)
            host.start()
            self.away.remove(host)
        until("the empty cluster answers", lambda: self.token)
        until("all vote", lambda: sum(each["Voter"] for each in self.json("operator/raft/configuration")["Servers"]) == len(lost))

    def reunite(self) -> None:
        """Saves the half minute after which the others would call new servers by themselves."""
        for host in self.clients_of("dc1"):
            self.send(self.servers[0], "PUT", f"agent/join/{host.address}")
        for host in self.servers_of("dc2"):
            self.send(self.servers[0], "PUT", f"agent/join/{host.address}?wan=1")
        for host in self.clients_of("dc1"):
            until(f"{host.name} is a member again", lambda host=host: self.is_alive(host) and self.is_reported(host))
