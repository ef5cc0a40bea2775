"""Random writes of every kind, on few names, so that they meet."""

import base64
import uuid

NODES = [f"node{number}" for number in range(24)]
SERVICES = ["web", "api", "store", "rare"]
KEYS = [f"{folder}/k{number}" for folder in ("a", "a/b", "c") for number in range(4)]
# The name of each instance on a node, by its number.
INSTANCES = ["web", "web", "web", "api", "store", "rare", "web", "api", "tgw", "igw", "mgw", "store"]
PROXIES = (6, 7)
GATEWAYS = {8: "terminating-gateway", 9: "ingress-gateway", 10: "mesh-gateway"}
NATIVE = 11
RARE = (5, 7, 8, 9, 10, 11)


class Writes:
    """Each public method returns a method, a path and a body."""

    def __init__(self, dice, is_odd):
        """Odd writes have names in other letter case, and rename nodes."""
        self.dice = dice
        self.pick = dice.choice
        self.is_odd = is_odd

    def chance(self, share):
        return self.dice.random() < share

    def oddly(self, share):
        return self.is_odd and self.chance(share)

    def spell(self, name):
        return name.capitalize() if self.oddly(0.1) else name

    def some_node(self, name):
        node_id = str(uuid.uuid5(uuid.NAMESPACE_DNS, self.pick(NODES) if self.oddly(0.03) else name.lower()))
        return {"Node": name, "ID": node_id, "Address": f"10.0.{self.dice.randrange(2)}.{name[4:]}", "NodeMeta": {"rack": self.pick("12")}}

    def some_service(self, number):
        kind = self.dice.randrange(len(INSTANCES)) if self.oddly(0.2) else number
        name = self.spell(INSTANCES[kind])
        service = {
            "ID": self.spell(f"id{number}"), "Service": name, "Port": self.dice.randrange(1, 9999),
            "Meta": self.pick([None, {}, {"v": self.pick("12")}]),
            "Tags": [self.spell(tag) for tag in self.dice.sample(["blue", "green", "v1"], self.dice.randrange(3))],
            "Address": self.pick(["", f"10.1.0.{self.dice.randrange(200)}"]),
            "Weights": {"Passing": self.pick([1, 9]), "Warning": self.pick([0, 1])}}
        if kind in PROXIES:
            proxy = {"DestinationServiceName": name, "Upstreams": [{"DestinationName": self.pick(SERVICES), "LocalBindPort": 1}]}
            service.update(Kind="connect-proxy", Service=f"{name}-proxy", Proxy=proxy)
        elif kind in GATEWAYS:
            service["Kind"] = GATEWAYS[kind]
        elif kind == NATIVE:
            service["Connect"] = {"Native": self.chance(0.7)}
        return service

    def some_check(self, node, number):
        owner = "" if number is None else self.spell(f"id{number}")
        if self.oddly(0.1):
            owner = self.pick(["", "id0", "id3"])
        return {
            "Node": node, "CheckID": self.spell(f"check{number}-{self.dice.randrange(2)}"), "Name": self.pick(["alive", "ready"]),
            "ServiceID": owner, "Status": self.pick(["passing"] * 4 + ["warning", "critical"]),
            "Output": self.pick(["ok", "é<", ".😀"]) * self.pick([0, 1, 1, 200, 1800])}

    def some_place(self):
        """Returns a node and the number of an instance. Rare kinds live on two nodes, so that they come and go."""
        number = self.dice.randrange(len(INSTANCES))
        return self.spell(self.pick(NODES[1:3] if number in RARE else NODES)), number

    def catalog(self):
        node, number = self.some_place()
        base = self.some_node(node) | {"SkipNodeUpdate": self.chance(0.8)}
        service = base | {"Service": self.some_service(number)}
        check = {"Check": self.some_check(node, number)}
        any_check = self.some_check(node, self.pick([number, None]))
        registrations = [self.some_node(node), service, service | {"Lease": self.pick(["1h", "2h"])}, service | check, service | check,
                         base | check, base | {"Check": any_check}]
        instance = {"ServiceID": f"id{number}"}
        removals = [instance, instance if self.chance(0.85) else {}, {"CheckID": any_check["CheckID"]}]
        return self.pick([("PUT", "catalog/register", body) for body in registrations]
                         + [("PUT", "catalog/deregister", {"Node": node} | what) for what in removals])

    def transaction(self):
        steps = []
        for _ in range(self.dice.randrange(1, 4)):
            node, number = self.some_place()
            verb = self.pick(["set", "set", "set", "delete", "cas"])
            steps += self.dice.sample([
                {"Node": {"Verb": "delete" if self.chance(0.05) else "set", "Node": self.some_node(node)}},
                {"Service": {"Verb": verb, "Node": node, "Service": self.some_service(number)}},
                {"Check": {"Verb": verb, "Check": self.some_check(node, self.pick([number, None]))}},
                {"KV": {"Verb": verb, "Key": self.pick(KEYS), "Value": base64.b64encode(self.dice.randbytes(9)).decode()}}], 2)
        return "PUT", "txn", steps

    def entry(self):
        name = self.spell(self.pick(SERVICES))
        other = self.spell(self.pick(SERVICES))
        linked = [{"Name": self.spell(each)} for each in self.dice.sample([*SERVICES, "*"], self.dice.randrange(1, 3))]
        gateways = [("terminating-gateway", self.spell("tgw"), {"Services": linked}),
                    ("ingress-gateway", self.spell("igw"), {"Listeners": [{"Port": 80, "Protocol": "http", "Services": linked[:1]}]})]
        sources = [{"Name": f"s{number}", "Action": "allow"} for number in range(self.pick([1, 50]))]
        kind, name, fields = self.pick([
            ("service-defaults", name, {"Protocol": "http", "Meta": {"v": self.pick("12")}}),
            ("proxy-defaults", "global", {"Config": {"protocol": "http", "v": self.pick([1, 2.5])}}),
            ("service-resolver", name, self.pick([{"Redirect": {"Service": other}}, {"Failover": {"*": {"Service": other}}}])),
            ("service-splitter", name, {"Splits": [{"Weight": 33.3}, {"Weight": 66.7, "Service": other}]}),
            ("service-intentions", name, {"Sources": sources}),
            *gateways * 2])
        if self.chance(0.25):
            return "DELETE", f"config/{kind}/{name}", None
        return "PUT", "config", {"Kind": kind, "Name": name} | fields

    def other(self, reader):
        """Keys, sessions, queries, ACLs, virtual addresses and intentions. The reader tells what exists."""
        def known(path, field="ID"):
            rows = [row for row in reader.read(path) if "acl" not in path or row["Description"] == "random"]
            return pick(rows)[field] if rows else str(uuid.UUID(int=9))

        pick = self.pick
        key = pick(KEYS)
        value = pick([b"", b"same", self.dice.randbytes(pick([20] * 9 + [9000] * 9 + [600_000]))])
        about = {"Name": f"name{self.dice.randrange(4)}", "Description": "random"}
        session = {"Node": self.spell(pick(NODES[:4])), "NodeChecks": pick([[], ["checkNone-0"]]), "LockDelay": pick(["0s", "1s"]),
                   "Behavior": pick(["release", "delete"])}
        query = {"Name": about["Name"], "Service": {"Service": "web"}}
        addresses = {"Service": self.spell(pick(SERVICES)), "ManualVIPs": [f"10.9.0.{self.dice.randrange(3)}"]}
        intention = f"connect/intentions/exact?source={pick([*SERVICES, '*'])}&destination={pick(SERVICES)}"
        return pick([
            lambda: ("PUT", f"kv/{key}", value),
            lambda: ("PUT", f"kv/{key}?{pick(['cas=0', 'flags=7', 'ttl=1h'])}", value),
            lambda: ("PUT", f"kv/{key}?{pick(['acquire', 'acquire', 'release'])}={known('session/list')}", value),
            lambda: ("DELETE", pick([f"kv/{key}", f"kv/{key}", f"kv/{key}?purge", f"kv/{key[:-3]}?recurse"]), None),
            lambda: ("PUT", "session/create", session),
            lambda: ("PUT", f"session/destroy/{known('session/list')}", None),
            lambda: ("POST", "query", query | {"Session": pick(["", known("session/list")])}),
            lambda: ("DELETE", f"query/{known('query')}", None),
            lambda: ("PUT", "acl/policy", about) if self.chance(0.6) else ("DELETE", f"acl/policy/{known('acl/policies')}", None),
            lambda: ("PUT", pick(["acl/role", "acl/token"]), about | {"Policies": [{"ID": known("acl/policies")}]}),
            lambda: ("DELETE", pick([f"acl/role/{known('acl/roles')}", f"acl/token/{known('acl/tokens', 'AccessorID')}"]), None),
            lambda: ("PUT", "internal/service-virtual-ip", addresses),
            lambda: (pick(["PUT", "PUT", "DELETE"]), intention, {"Action": pick(["allow", "deny"])})])()
