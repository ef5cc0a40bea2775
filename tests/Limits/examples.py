"""The smallest valid request of each operation. The generator enlarges one place of it.

In a text, {n} becomes the number of the request, and {i} that of an item which is repeated.
"""

from Lab.calls import secret

EXEMPT = {
    "put-agent-leave": "it ends the agent on purpose",
    "post-operator-raft-transfer-leader": "an election fails the requests beside it; the scenario `sessions` has one",
}
# Their responses have no end.
STREAMS = {"get-watch", "get-internal-ui-live", "get-agent-monitor", "get-agent-metrics-stream"}

TOKEN = secret("token")
RULES = 'key_prefix "p{i}/" { policy = "read" }'
CHECK = {"CheckID": "c{n}-{i}", "Name": "c", "Status": "passing"}
GRANTS = {"ServiceIdentities": [{"ServiceName": "s{i}"}], "NodeIdentities": [{"NodeName": "n{i}", "Datacenter": "dc1"}]}
PROXY = {"DestinationServiceName": "web", "Upstreams": [{"DestinationName": "u{i}", "LocalBindSocketPath": "/u{i}"}]}
MATCH = {"PathRegex": "/{n}/{i}/[a-z]+/(.*)"}
INTENTION = {"SourceName": "s{n}", "DestinationName": "web", "Action": "allow"}
METHOD = {"Name": "m{n}", "Type": "kubernetes", "Config": {"Host": "https://192.0.2.1", "ServiceAccountJWT": "x"}}
RULE = {"AuthMethod": "fixed", "BindType": "service", "BindName": "web", "Selector": 'value.name matches "^{n}-{i}-(.*)$"'}
TEMPLATE = {"Type": "name_prefix_match", "Regexp": "^q{n}-{i}-(production|staging|development)-([A-Za-z0-9]+)$"}
QUERY = {"Name": "q{n}", "Template": TEMPLATE, "Service": {"Service": "${match(1)}", "Tags": ["t{i}"]}}
KEYRING = [{"Key": "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA="}]

ENTRIES = [
    {"Kind": "service-defaults", "Name": "e{n}", "Protocol": "http", "UpstreamConfig": {"Overrides": [{"Name": "u{i}"}]}},
    {"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}},
    {"Kind": "service-router", "Name": "e{n}", "Routes": [{"Match": {"HTTP": MATCH}}]},
    {"Kind": "service-resolver", "Name": "e{n}", "Subsets": {"v{i}": {"Filter": 'Service.Meta.v matches "^{n}-{i}"'}}},
    {"Kind": "service-splitter", "Name": "e{n}", "Splits": [{"Weight": 100, "Service": "u{i}"}]},
    {"Kind": "service-intentions", "Name": "e{n}", "Sources": [{"Name": "s{i}", "Action": "allow"}]},
    {"Kind": "terminating-gateway", "Name": "e{n}", "Services": [{"Name": "u{i}"}]},
    {"Kind": "ingress-gateway", "Name": "e{n}", "Listeners": [{"Port": 80, "Protocol": "http", "Services": [{"Name": "u{i}"}]}]},
    {"Kind": "exported-services", "Name": "default", "Services": [{"Name": "u{i}", "Consumers": [{"Peer": "p{i}"}]}]},
    {"Kind": "http-route", "Name": "e{n}", "Parents": [{"Name": "g{i}"}], "Rules": [{"Services": [{"Name": "u{i}"}]}]},
    {"Kind": "mesh"},
]

TRANSACTIONS = [
    [{"KV": {"Verb": "set", "Key": "new/{n}/{i}", "Value": "eA=="}}],
    [{"KV": {"Verb": "get", "Key": "values/{n}"}}],
    [{"KV": {"Verb": "get-tree", "Key": "values/00"}}],
    [{"KV": {"Verb": "get-tree", "Key": "values/00"}}, {"KV": {"Verb": "delete", "Key": "none"}}],
    [{"KV": {"Verb": "get-tree", "Key": ""}}, {"KV": {"Verb": "delete", "Key": "none"}}],
    [{"Service": {"Verb": "set", "Node": "fixed", "Service": {"ID": "t{n}-{i}", "Service": "web", "Tags": ["t{i}"]}}}],
    [{"Check": {"Verb": "set", "Check": {"Node": "fixed", **CHECK}}}],
]

BODIES = {
    "put-acl-auth-method": [METHOD],
    "put-acl-auth-method-one": [{**METHOD, "Name": "fixed"}],
    "put-acl-binding-rule": [RULE],
    "put-acl-binding-rule-one": [RULE],
    "put-acl-bootstrap": [{}],
    "post-acl-explain": [{"Resource": "key", "Segment": "p0/", "Access": "read", "Policy": {"Rules": RULES}}],
    "post-acl-login": [{"AuthMethod": "fixed", "BearerToken": "a.b.c"}],
    "post-acl-login-explain": [{"AuthMethod": "fixed", "Claims": {"name": "a"}}],
    "put-acl-policy": [{"Name": "p{n}", "Rules": RULES}],
    "put-acl-policy-one": [{"Name": "fixed", "Rules": RULES}],
    "put-acl-role": [{"Name": "r{n}", **GRANTS}],
    "put-acl-role-one": [{"Name": "fixed", **GRANTS}],
    "post-acl-templated-policy-preview-one": [{"Name": "web"}],
    "put-acl-token": [GRANTS],
    "put-acl-token-one": [GRANTS],
    "put-acl-token-one-clone": [{"Description": "d"}],
    "put-agent-check-register": [{"Name": "c{n}", "TTL": "1h"}, {"Name": "c{n}", "HTTP": "http://127.0.0.1:1/", "Interval": "1m"}],
    "put-agent-check-update-one": [{"Status": "passing", "Output": "{n}"}],
    "post-agent-connect-authorize": [{"Target": "web", "ClientCertURI": "spiffe://a.consul/ns/default/dc/dc1/svc/s{n}"}],
    "put-agent-service-register": [
        {"Name": "a{n}", "Tags": ["t{i}"], "Checks": [{"CheckID": "a{n}-{i}", "TTL": "1h"}]},
        {"Name": "a{n}", "Kind": "connect-proxy", "Port": 1, "Proxy": PROXY},
    ],
    "put-agent-token-one": [{"Token": TOKEN}],
    "put-catalog-deregister": [{"Node": "n{n}"}],
    "put-catalog-register": [
        {"Node": "n{n}", "Address": "192.0.2.1", "Service": {"Service": "web", "Tags": ["t{i}"]},
         "Checks": [{**CHECK, "ServiceID": "web"}]},
        {"Node": "n{n}", "Address": "192.0.2.1", "Service": {"Service": "p", "Kind": "connect-proxy", "Port": 1, "Proxy": PROXY}},
    ],
    "put-config": ENTRIES,
    "put-connect-ca-configuration": [{"Provider": "consul", "Config": {"LeafCertTTL": "72h"}}],
    "post-connect-intentions": [INTENTION],
    "put-connect-intentions-one": [INTENTION],
    "put-connect-intentions-exact": [{"Action": "allow"}, {"Permissions": [{"Action": "allow", "HTTP": MATCH}]}],
    "put-coordinate-update": [{"Node": "n{n}", "Coord": {"Vec": [0] * 8, "Error": 1, "Adjustment": 0, "Height": 1}}],
    "post-discovery-chain-one": [{"OverrideProtocol": "p{n}"}],
    "put-event-fire-one": ["e"],
    "post-internal-acl-authorize": [[{"Resource": "key", "Segment": "k{i}", "Access": "read"}]],
    "put-internal-connect-sign": ["c"],
    "post-internal-keyring": KEYRING,
    "put-internal-keyring": KEYRING,
    "delete-internal-keyring": KEYRING,
    "put-internal-mesh-envoy-one": [{}],
    "put-internal-mesh-mark-one": [{}],
    "put-internal-mesh-report-one": [{}],
    "put-internal-service-virtual-ip": [{"Service": "web", "ManualVIPs": ["192.0.2.9"]}],
    "post-internal-ui-check": [RULES],
    "put-kv-one": ["v{n}"],
    "put-operator-autopilot-configuration": [{"CleanupDeadServers": True, "MaxTrailingLogs": 250, "LastContactThreshold": "200ms"}],
    "put-operator-feature-one": [{"Enabled": False}],
    "post-operator-keyring": KEYRING,
    "put-operator-keyring": KEYRING,
    "delete-operator-keyring": KEYRING,
    "post-peering-establish": [{"PeerName": "p{n}", "PeeringToken": "e30="}],
    "post-peering-token": [{"PeerName": "p{n}", "ServerExternalAddresses": ["192.0.2.1:{i}"]}],
    "post-query": [QUERY],
    "put-query-one": [{**QUERY, "Name": "fixed"}],
    "put-session-create": [{"Name": "s{n}", "Node": "fixed", "NodeChecks": [], "TTL": "1h"}],
    "put-snapshot": ["s"],
    "put-txn": TRANSACTIONS,
}

# By the text before the parameter in the path, or else by its name. A name in capitals is the id of an object of fixtures.py.
PATH_VALUES = {
    "acl/binding-rule/": ["RULE"], "acl/policy/": ["POLICY"], "acl/role/": ["ROLE"], "acl/token/": [TOKEN],
    "acl/templated-policy/name/": ["builtin/service"], "acl/templated-policy/preview/": ["builtin/service"],
    "connect/intentions/": ["INTENTION"], "query/": ["QUERY", "fixed-a", "q{n}-0-staging-a"],
    "session/destroy/": ["SESSION"], "session/info/": ["SESSION"], "session/renew/": ["SESSION"],
    "name": ["fixed", "e{n}"], "node": ["fixed", "n{n}"], "service": ["web", "e{n}"], "gateway": ["fixed", "e{n}"],
    "check": ["fixed"], "instance": ["fixed"], "proxy": ["fixed-proxy"], "subject": ["web"], "status": ["any", "passing"],
    "key": ["values/{n}", "values/{n}", "new/{n}", "new/{n}", "values/", "fill/", ""],
    "kind": ["service-defaults", "service-intentions", "proxy-defaults"],
    "address": ["127.0.0.1:1"], "role": ["replication"], "datacenter": ["dc1"], "file": ["index.html"], "path": ["api"],
}

# Other parameters get a value that their schema allows.
QUERY_VALUES = {
    "filter": ['Node matches "^{n}-{i}-(.*?)-([^-]+?)$"', 'Node != "{n}-{i}"', 'Node.Node matches "^{n}-{i}-[a-z]+"'],
    "source": ["s{n}"], "destination": ["web"], "name": ["web"], "tag": ["t{n}-{i}"], "node-meta": ["k{i}:{n}"],
    "topic": ["services", "service:s{n}-{i}"], "index": ["1", "999999999"], "near": ["_agent"], "dc": ["dc1", "dc1", "*"],
    "max_stale": ["1s"], "ttl": ["1h"], "duration": ["1s"], "acquire": ["SESSION"], "release": ["SESSION"], "separator": ["/"],
    "prefix": ["", "values/"], "key": ["values/{n}"], "service": ["web"], "q": ["a"], "limit": ["1000000"],
}

# What joins the repetitions of a text, by the name of its place. Other texts are repeated as they are.
JOINS = {"Rules": "\n", "Selector": " or ", "Filter": " or ", "filter": " or ", "Regexp": "|", "PathRegex": "|", "": "\n"}


def path_values(operation, name):
    before = operation.path.removeprefix("/v1/").partition("{" + name + "}")[0]
    return PATH_VALUES.get(before) or PATH_VALUES.get(name)


def lack_of(operation):
    """Returns why no request can be generated for an operation, or None."""
    if operation.id in EXEMPT:
        return None
    if operation.schema is not None and operation.id not in BODIES:
        return "its body has no example"
    return next((f"{{{name}}} has no value" for name in operation.path_names if not path_values(operation, name)), None)
