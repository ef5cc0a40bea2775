"""Each function makes one change, sees its result at all agents of a worker, and leaves the state as large as it was."""

import json
import time
from collections import namedtuple

from Lab.calls import ROOT, Refused, secret
from Lab.connections import Connection

ROUND = 100_000
SEEN_WITHIN_SECONDS = 30


class Worker:
    """Changes objects of its own. It writes through the first agent, a client, so that this one's own reads see the change."""

    def __init__(self, number, agents):
        self.name = f"w{number}"
        self.connections = [Connection(agent) for agent in agents]
        self.write = self.connections[0].call
        self.policy_id = None
        self.has_small_proxy = False

    def see(self, path, expected="", token=ROOT, status=200):
        """Asks each agent until it gives that answer. Only a denial, a missing object or an old answer can mean that it lags."""
        for connection in self.connections:
            deadline = time.monotonic() + SEEN_WITHIN_SECONDS
            while True:
                answered, data = connection.exchange("GET", path, token=token)
                if answered == status and expected.encode() in data:
                    break
                if answered not in (200, 403, 404) or time.monotonic() > deadline:
                    raise Refused(f"{connection.name} does not show the change in {path}: {answered} {data[:200]}")
                time.sleep(0.002)

    def see_right(self, service, token):
        """Each agent resolves the token of this route itself. Without the right it answers 403, and with it 404."""
        self.see(f"agent/health/service/name/{service}", token=token, status=404)

    def close(self):
        for connection in self.connections:
            connection.close()


def use_token(worker, grants, service):
    token = json.loads(worker.write("PUT", "acl/token", grants))
    worker.see_right(service, token["SecretID"])
    worker.write("DELETE", f"acl/token/{token['AccessorID']}")


def policies(worker, number, size):
    rules = "".join(f'service "s{number}-{rule}" {{ policy = "read" }}\n' for rule in range(size))
    policy = {"Name": worker.name, "Rules": rules}
    if worker.policy_id:
        worker.write("PUT", f"acl/policy/{worker.policy_id}", policy)
    else:
        worker.policy_id = json.loads(worker.write("PUT", "acl/policy", policy))["ID"]
        worker.write("PUT", "acl/token", {"SecretID": secret(worker.name), "Policies": [{"ID": worker.policy_id}]})
    if size == 1:
        worker.see_right(f"s{number}-0", secret(worker.name))
    else:
        # A client agent keeps one set of rules for each token, so only new tokens fill its cache.
        use_token(worker, {"Policies": [{"ID": worker.policy_id}]}, f"s{number}-0")


def tokens(worker, number, size):
    identities = [{"ServiceName": f"s{number}-{identity}"} for identity in range(size)]
    use_token(worker, {"ServiceIdentities": identities}, f"s{number}-0")


def chains(worker, number, size):
    subsets = {f"v{subset}": {"Filter": f"Service.Meta.version == {subset}"} for subset in range(size)}
    failover = {"*": {"Targets": [{"ServiceSubset": subset} for subset in subsets]}}
    worker.write("PUT", "config", {"Kind": "service-resolver", "Name": f"chain-{number}", "Subsets": subsets, "Failover": failover})
    worker.see(f"discovery-chain/chain-{number}?stale", f"v{size - 1}.chain-{number}")
    worker.write("DELETE", f"config/service-resolver/chain-{number}")


def plans(worker, number, size):
    target = f"up-{number}-0"
    if size == 1:
        if not worker.has_small_proxy:
            register_proxy(worker, [f"{worker.name}-up"])
            worker.has_small_proxy = True
        # One write changes the plans at all agents, where new upstreams need a registration at each.
        worker.write("PUT", "config", {"Kind": "service-resolver", "Name": f"{worker.name}-up", "Redirect": {"Service": target}})
    else:
        register_proxy(worker, [f"up-{number}-{each}" for each in range(size)])
        worker.has_small_proxy = False
    # With `since`, the plan is kept for the proxy's next question.
    worker.see(f"internal/mesh/plan/{worker.name}-proxy?since=&stale", target)


def register_proxy(worker, destinations):
    upstreams = [{"DestinationName": name, "LocalBindPort": port} for port, name in enumerate(destinations, 2)]
    proxy = {"DestinationServiceName": worker.name, "Upstreams": upstreams}
    service = {"Name": f"{worker.name}-proxy", "Kind": "connect-proxy", "Port": 1, "Proxy": proxy}
    for connection in worker.connections:
        connection.call("PUT", "agent/service/register", service)


def views(worker, number, size):
    name = f"view-{number}"
    node = {"Node": {"Verb": "set", "Node": {"Node": worker.name, "Address": "192.0.2.1"}}}
    services = [{"ID": f"i{each}", "Service": name} for each in range(size)]
    instances = [{"Service": {"Verb": "set", "Node": worker.name, "Service": service}} for service in services]
    worker.write("PUT", "txn", [node, *instances])
    # With `cached`, a client agent begins a view at the first question.
    worker.see(f"health/service/{name}?cached", name)


class Kind(namedtuple("Kind", "change large_count large_size")):
    """Each round begins with enough large changes to reach the fixed ceiling of a cache. Small ones find what each change leaks."""

    def make(self, worker, number):
        self.change(worker, number, self.large_size if number % ROUND < self.large_count else 1)


KINDS = {
    "policies": Kind(policies, large_count=1000, large_size=1000),
    "tokens": Kind(tokens, large_count=5000, large_size=20),
    "chains": Kind(chains, large_count=6000, large_size=20),
    "plans": Kind(plans, large_count=5000, large_size=20),
    "views": Kind(views, large_count=5000, large_size=20),
}
