"""A large catalog in dc1 that keeps changing, and its model.

Each change is a transaction that also sets one key to its own number, with check-and-set. So that key tells exactly which changes the
catalog holds, also after a lost answer or a restore.
"""

import base64
import contextlib
import random
import threading
import time
from collections import namedtuple

from Lab.calls import FAILURES, Refused
from Lab.report import spawn, violation
from Lab.waits import insist

INSTANCES, SERVICES, NODES = 3000, 60, 30
KEY = "stock"
# So many long outputs fit into one transaction.
FLAPS = 60
LONG_OUTPUT_BYTES = 7500

Instance = namedtuple("Instance", "port status output_bytes")
# `instances` has the new value of each changed instance by its number, or None for a removed one.
Change = namedtuple("Change", "parent instances")


def node_of(number):
    return f"rack-{number * NODES // INSTANCES}"


def output_of(number, instance):
    return f"{number} at {instance.port} is {instance.status}".ljust(instance.output_bytes, ".")


def operations_of(number, old, new):
    node = node_of(number)
    name = f"item-{number}"
    service = {"ID": name, "Service": f"stock-{number % SERVICES}"}
    if new is None:
        if old is not None:
            yield {"Service": {"Verb": "delete", "Node": node, "Service": service}}
        return
    if old is None or old.port != new.port:
        yield {"Service": {"Verb": "set", "Node": node, "Service": service | {"Port": new.port}}}
    check = {"Node": node, "CheckID": name, "Name": name, "ServiceID": name, "Status": new.status, "Output": output_of(number, new)}
    yield {"Check": {"Verb": "set", "Check": check}}


class Stock:
    def __init__(self, world, seed):
        self.world = world
        self.dice = random.Random(f"{seed} stock")
        self.changes = [Change(None, {})]
        self.version = 0
        self.key_index = 0
        self.model = {}
        self.acknowledged = 0
        # The catalog stands still while another thread holds it.
        self.still = threading.Lock()

    def start(self):
        server = self.world.agents["s1"]
        for node in range(NODES):
            insist(server.put, "catalog/register", {"Node": f"rack-{node}", "Address": server.host.hub})
        for first in range(0, INSTANCES, 30):
            insist(self.fill, server, range(first, first + 30))
        # The churn ignores failures, so each of its steps must succeed here.
        for step in (self.deploy, self.flap):
            insist(step, server)
        spawn(self.churn)

    def fill(self, server, numbers):
        self.catch_up(server)
        self.write(server, [(number, self.any_instance()) for number in numbers])

    def any_instance(self):
        return Instance(self.dice.randrange(1, 65536), self.dice.choice(["passing", "passing", "critical"]), self.dice.choice([0, 60, 400]))

    def churn(self):
        while True:
            for step in [self.flap] + 10 * [self.deploy]:
                agent = self.dice.choice([agent for agent in self.world.agents_of("dc1") if not agent.busy.locked()])
                with self.still, contextlib.suppress(*FAILURES):
                    step(agent)
                time.sleep(0.4)

    def deploy(self, agent):
        self.catch_up(agent)
        removed, *numbers = self.dice.sample(range(INSTANCES), 10)
        self.write(agent, [(removed, None), *((number, self.any_instance()) for number in numbers)])

    def flap(self, agent):
        """One check changes fast, with a long output. That leaves long stretches of dead rows for the servers to compact."""
        self.catch_up(agent)
        number = self.dice.randrange(INSTANCES)
        instance = self.any_instance()
        reports = [(number, instance._replace(output_bytes=LONG_OUTPUT_BYTES - count)) for count in range(FLAPS)]
        # The first attempt fails at its last operation. It must leave no trace, and the servers reuse its rows at once.
        with contextlib.suppress(Refused):
            self.write(agent, reports, {"KV": {"Verb": "check-not-exists", "Key": KEY}})
        self.write(agent, [*reports, (number, instance)])

    def write(self, agent, updates, *conditions):
        """Each update is the number of an instance and its new value."""
        instances = {}
        version = len(self.changes)
        value = base64.b64encode(str(version).encode()).decode()
        operations = [{"KV": {"Verb": "cas", "Key": KEY, "Index": self.key_index, "Value": value}}]
        for number, instance in updates:
            operations += operations_of(number, instances.get(number, self.model.get(number)), instance)
            instances[number] = instance
        self.changes.append(Change(self.version, instances))
        self.key_index = agent.put("txn", [*operations, *conditions])["Results"][0]["KV"]["ModifyIndex"]
        self.version = version
        self.model.update(instances)
        self.acknowledged += 1

    def catch_up(self, agent):
        """Brings the model to the version that the cluster has."""
        entries = agent.get(f"kv/{KEY}?consistent")
        version = int(base64.b64decode(entries[0]["Value"])) if entries else 0
        self.key_index = entries[0]["ModifyIndex"] if entries else 0
        if version == self.version:
            return
        if self.changes[version].parent != self.version and "dc1" not in self.world.restored:
            violation(f"the catalog went from change {self.version} to {version} without a restore")
        self.version = version
        self.model = {}
        while version:
            for number, instance in self.changes[version].instances.items():
                self.model.setdefault(number, instance)
            version = self.changes[version].parent

    def instances_of(self, service):
        return {number: instance for number in range(service, INSTANCES, SERVICES) if (instance := self.model.get(number))}

    def differences(self):
        """Compares each server's own copy with the model, and one service at the client agents and at the peer."""
        self.catch_up(self.world.agents["s1"])
        for agent in self.world.agents_of("dc1"):
            for service in range(SERVICES if agent.is_server else 1):
                due = {(node_of(number), f"item-{number}", instance.port, (instance.status, output_of(number, instance)))
                       for number, instance in self.instances_of(service).items()}
                listed = {(entry["Node"]["Node"], entry["Service"]["ID"], entry["Service"]["Port"],
                           *((check["Status"], check["Output"]) for check in entry["Checks"]))
                          for entry in agent.get(f"health/service/stock-{service}?stale")}
                if listed != due:
                    yield f"{agent.name}'s stock-{service} has {sorted(listed - due)}, the model {sorted(due - listed)}"
                    break
        due = {(f"item-{number}", instance.port) for number, instance in self.instances_of(1).items() if instance.status == "passing"}
        imported = self.world.agents["p1"].get("health/service/stock-1?peer=west&passing")
        if odd := due ^ {(entry["Service"]["ID"], entry["Service"]["Port"]) for entry in imported}:
            yield f"the peer and the model differ in {sorted(odd)}"
