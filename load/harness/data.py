"""What servers hold while they are measured: the shapes of Scenarios/Requests.cs, written by transactions."""

import base64
from collections.abc import Iterable, Sequence

from lab import Server, create_token

VALUE = "x" * 128
# Names of equal length give answers of equal length.
KEYS = [f"bench/0/{number:04}" for number in range(10_000)]
KEYS_READ = KEYS[:1000]
SERVICES = [f"web{number}" for number in range(10)]
LIST_PATH = "/v1/kv/list/?recurse"
OPERATIONS_IN_A_TRANSACTION = 64
RULES = 'key_prefix "bench/" { policy = "write" } service_prefix "web" { policy = "read" } node_prefix "" { policy = "read" }'
RULES += ' agent_prefix "" { policy = "read" }'


def encode(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def transact(server: Server, operations: Sequence[object]) -> None:
    for first in range(0, len(operations), OPERATIONS_IN_A_TRANSACTION):
        server.ask("PUT", "/v1/txn", operations[first : first + OPERATIONS_IN_A_TRANSACTION])


def put_keys(server: Server, keys: Iterable[str] = KEYS, value: str = VALUE) -> None:
    transact(server, [{"KV": {"Verb": "set", "Key": key, "Value": encode(value)}} for key in keys])


def put_list(server: Server, megabytes: int) -> None:
    """Writes keys whose answer to LIST_PATH has about that size."""
    put_keys(server, (f"list/{number:05}" for number in range(1000 * megabytes)), "x" * 675)


def put_instances(server: Server, nodes: int = 500, services: Sequence[str] = SERVICES) -> None:
    """Registers nodes, each with a check and with an instance that has a check. The services share them evenly."""
    operations: list[object] = []
    for number in range(nodes):
        node, instance = f"node{number}", f"web-{number}"
        service = {"Service": services[number % len(services)], "ID": instance, "Port": 8000 + number}
        checks = [
            {"CheckID": f"service:{instance}", "Name": "http", "ServiceID": instance},
            {"CheckID": "externalNodeHealth", "Name": "External Node Status", "Output": "Node alive or reachable"},
        ]
        operations += [
            {"Node": {"Verb": "set", "Node": {"Node": node, "Address": f"10.0.{number // 256}.{number % 256}"}}},
            {"Service": {"Verb": "set", "Node": node, "Service": service | {"Tags": ["v1", "primary"], "Meta": {"version": "1.0"}}}},
            *({"Check": {"Verb": "set", "Check": check | {"Node": node, "Status": "passing"}}} for check in checks),
        ]
    transact(server, operations)


def restrict(*agents: Server) -> None:
    """From now on, requests and DNS queries have a token with the rights that the loads need, and no others."""
    token = create_token(agents[0], RULES)
    for agent in agents:
        agent.ask("PUT", "/v1/agent/token/default", {"Token": token})
        agent.token = token
