"""Each function makes one change, reads its result at all agents, and leaves the state as large as it was."""

from Lab.calls import Refused, secret

RULES = 1000
SUBSETS = 20
INSTANCES = 20


def read_everywhere(agents, path, expected, **options):
    for agent in agents:
        if expected.encode() not in agent.call("GET", path, raw=True, **options):
            raise Refused(f"{agent.name} lacks {expected} in {path}")


def read_key(agents, token):
    read_everywhere(agents, "kv/key?raw", "value", token=token)


def policies(agents, number):
    rules = "".join(f'key "{number}/{rule}" {{ policy = "read" }}\n' for rule in range(RULES))
    policy = {"Name": "edited", "Rules": rules + 'key "key" { policy = "read" }'}
    if number == 0:
        agents[0].put("acl/policy", policy)
        agents[0].put("acl/token", {"SecretID": secret("edited"), "Policies": [{"Name": "edited"}]})
    else:
        agents[0].put(f"acl/policy/{agents[0].get('acl/policy/name/edited')['ID']}", policy)
    read_key(agents, secret("edited"))


def tokens(agents, number):
    identities = [{"ServiceName": f"s{number}-{identity}"} for identity in range(20)]
    token = agents[0].put("acl/token", {"Policies": [{"Name": "reader"}], "ServiceIdentities": identities})
    read_key(agents, token["SecretID"])
    agents[0].call("DELETE", f"acl/token/{token['AccessorID']}")


def chains(agents, number):
    subsets = {f"v{subset}": {"Filter": f"Service.Meta.version == {subset}"} for subset in range(SUBSETS)}
    failover = {"*": {"Targets": [{"ServiceSubset": subset} for subset in subsets]}}
    agents[0].put("config", {"Kind": "service-resolver", "Name": f"chain-{number}", "Subsets": subsets, "Failover": failover})
    read_everywhere(agents, f"discovery-chain/chain-{number}", f"v{SUBSETS - 1}.chain-{number}")
    agents[0].call("DELETE", f"config/service-resolver/chain-{number}")


def plans(agents, number):
    upstreams = [{"DestinationName": f"up-{number}-{port}", "LocalBindPort": port} for port in range(1, 21)]
    proxy = {"DestinationServiceName": "web", "Upstreams": upstreams}
    service = {"Name": "web-proxy", "Kind": "connect-proxy", "Port": 1, "Proxy": proxy}
    for agent in agents:
        agent.put("agent/service/register", service)
    read_everywhere(agents, "internal/mesh/plan/web-proxy", f"up-{number}-1")


def views(agents, number):
    name = f"view-{number}"
    node = {"Node": "external", "Address": "192.0.2.1"}
    services = [{"ID": f"i{each}", "Service": name} for each in range(INSTANCES)]
    instances = [{"Service": {"Verb": "set", "Node": "external", "Service": service}} for service in services]
    agents[0].put("txn", [{"Node": {"Verb": "set", "Node": node}}, *instances])
    # A client agent begins a view at the second question.
    for _ in range(2):
        read_everywhere(agents, f"health/service/{name}", name)


CHANGES = {change.__name__: change for change in (policies, tokens, chains, plans, views)}
