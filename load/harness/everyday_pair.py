"""A server and a client agent with ACLs and TLS between them, and the state on which the everyday deeds are done."""

import base64
import os
import random
from collections.abc import Mapping

import data
from comparing import Program
from lab import HTTPS_PORT, Lab, create_token

PER_NODE = 20
# A deed goes through so many keys, nodes or services in turn.
TURNS = 20
APPS = 100
KEYS_OF_AN_APP = 50
RULES = " ".join(f'{kind}_prefix "" {{ policy = "write" }}' for kind in ("key", "node", "service", "session", "query", "agent"))
NODE_ADDRESS = "127.9.9.9"


def text_of(size: int) -> str:
    """Random, so that compression gains little. It is also valid base64 if the size is a multiple of four."""
    return base64.b64encode(random.Random(size).randbytes(size)).decode()[:size]


def instance(node: str, name: str, status: str = "passing") -> dict[str, object]:
    service = {"ID": f"{name}-{node}", "Service": name, "Port": 8080, "Tags": ["v1", "http"], "Meta": {"team": "a"}}
    check = {"CheckID": f"c-{name}-{node}", "Name": "c", "ServiceID": service["ID"], "Status": status, "Node": node}
    return {"Node": node, "Address": NODE_ADDRESS, "Service": service, "Check": check}


class Pair:
    """The agents have the management token. `token` is that of an application."""

    def __init__(self, lab: Lab, program: Program, nodes: int, environment: Mapping[str, str] | None = None) -> None:
        self.lab = lab
        self.binary = program.binary
        self.certificate, key = lab.certificate()
        tls = {"ca_file": str(self.certificate), "cert_file": str(self.certificate), "key_file": str(key), "verify_outgoing": True}
        config = program.config | tls | {"ports": {"https": HTTPS_PORT}, "primary_datacenter": "dc1", "enable_script_checks": True}
        config["telemetry"] = {"prometheus_retention_time": "60s"}
        # With the default limit, a round would measure how long certificates wait for their turn.
        config["connect"] = {"enabled": True, "ca_config": {"csr_max_per_second": 0}}
        self.server = lab.server(program.binary, config, environment)
        self.client = lab.client(self.server, config)
        # Consul begins with its old ACLs, and needs a moment to leave them.
        self.client.until("know policies", lambda: self.client.ask("PUT", "/v1/acl/policy", {"Name": "empty"}))
        self.token = create_token(self.client, RULES)
        self._fill_catalog(nodes)
        self._fill_keys()
        for number in range(TURNS):
            own = {"Name": f"own{number}", "Port": 80, "Check": {"TTL": "1h", "Status": "passing"}}
            self.client.ask("PUT", "/v1/agent/service/register", own)
        self.client.ask("POST", "/v1/query", {"Name": "q", "Service": {"Service": "s1", "OnlyPassing": True}})
        self.session = str(self.client.json("PUT", "/v1/session/create", {"TTL": "1h", "LockDelay": "0s"})["ID"])

    def _fill_catalog(self, nodes: int) -> None:
        """Each service gets ten instances."""
        for number in range(nodes):
            node = f"h{number}"
            rows = [instance(node, f"s{(number * PER_NODE + place) % (2 * nodes)}") for place in range(PER_NODE)]
            operations: list[object] = [{"Node": {"Verb": "set", "Node": {"Node": node, "Address": NODE_ADDRESS}}}]
            operations += [{"Service": {"Verb": "set", "Node": node, "Service": row["Service"]}} for row in rows]
            operations += [{"Check": {"Verb": "set", "Check": row["Check"]}} for row in rows]
            data.transact(self.server, operations)

    def _fill_keys(self) -> None:
        """The keys have a folder of their own. A list of the root would begin a view to which every later write is sent."""
        data.put_keys(self.server, (f"apps/app{app}/k{key}" for app in range(APPS) for key in range(KEYS_OF_AN_APP)), text_of(200))
        self.server.ask("PUT", "/v1/kv/large", text_of(100_000))


def use_openssl_defaults() -> None:
    """For all processes from now on. A host that prefers P-384 would slow down only the programs that use OpenSSL."""
    os.environ["OPENSSL_CONF"] = os.devnull
