"""What the deployment consists of: hosts, services, ways through the mesh, config entries and policies."""

from collections import namedtuple

from Lab.backends import ECHO_PORT, WEB_PORT
from Lab.calls import with_port

# dc1 is the primary, dc2 its secondary, and east a peer of dc1. The names of client agents begin with c.
DATACENTERS = {"s1": "dc1", "s2": "dc1", "s3": "dc1", "t1": "dc2", "p1": "east", "c1": "dc1", "c2": "dc1", "c3": "dc2", "c4": "dc1"}
FEDERATION = ("dc1", "dc2")

# A listener on a host, and the two services that it connects. Only db speaks TCP.
Way = namedtuple("Way", "host port source destination gateway_mode", defaults=["none"])
WAYS = [
    Way("c1", 9191, "web", "api"),
    Way("c1", 9192, "web", "db"),
    Way("c1", 9193, "web", "far", "local"),
    Way("c1", 9194, "web", "shop", "remote"),
    Way("c2", 8443, "front", "api"),
    Way("c2", 9191, "batch", "api"),
    Way("c2", 9192, "batch", "db"),
    Way("c3", 9191, "far", "api"),
    Way("c3", 9192, "far", "db", "remote"),
]
PLACES = {"api": {"datacenter": "dc1"}, "db": {"datacenter": "dc1"}, "far": {"datacenter": "dc2"}, "shop": {"destination_peer": "east"}}
SOURCES = {"api": ["web", "front", "batch", "far", "extra"], "db": ["web", "batch", "far"], "far": ["web"]}
ENTRIES = [
    {"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}},
    {"Kind": "service-defaults", "Name": "db", "Protocol": "tcp"},
    {"Kind": "api-gateway", "Name": "front", "Listeners": [{"Name": "in", "Port": 8443, "Protocol": "http"}]},
    {"Kind": "http-route", "Name": "site", "Parents": [{"Name": "front"}], "Rules": [{"Services": [{"Name": "api"}]}]},
    {"Kind": "exported-services", "Name": "default", "Services": [{"Name": "stock-1", "Consumers": [{"Peer": "east"}]}]},
]
PEER_ENTRIES = [
    {"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}},
    {"Kind": "exported-services", "Name": "default", "Services": [{"Name": "shop", "Consumers": [{"Peer": "west"}]}]},
    {"Kind": "service-intentions", "Name": "shop", "Sources": [{"Name": "web", "Peer": "west", "Action": "allow"}]},
]
POLICIES = {
    "agent": 'node_prefix "" { policy = "write" } service_prefix "" { policy = "read" }',
    "services": 'node_prefix "" { policy = "read" } service_prefix "" { policy = "write" } mesh = "write" peering = "read" '
                'agent_prefix "" { policy = "read" }',
    "replication": 'acl = "write" operator = "write" service_prefix "" { policy = "read" intentions = "read" }',
    "reader": " ".join(f'{kind}_prefix "" {{ policy = "read" }}' for kind in ("node", "service", "key", "event", "query")),
}


def intentions(destination, actions):
    """The entry with an action for each source. None leaves a source to the default, which denies."""
    sources = [{"Name": source, "Action": action} for source, action in actions.items() if action]
    return {"Kind": "service-intentions", "Name": destination, "Sources": sources}


def extra_way(host, number):
    """The way of a service that a deed registers."""
    return Way(host.name, 9200 + number, "extra", "api")


def meshed(host, name, number, ways=WAYS, **sidecar):
    """A service with a sidecar."""
    upstreams = [{"destination_name": way.destination, **PLACES[way.destination], "mesh_gateway": {"mode": way.gateway_mode},
                  "local_bind_address": host.address, "local_bind_port": way.port} for way in ways if way.source == name]
    port = ECHO_PORT if name == "db" else WEB_PORT
    backend = with_port(host.hub, port)
    check = {"tcp": backend} if name == "db" else {"http": f"http://{backend}/health/{name}-{number}"}
    proxy = {"local_service_address": host.hub, "local_service_port": port, "upstreams": upstreams}
    return {"name": name, "id": f"{name}-{number}", "address": host.address, "port": 8000 + number, "check": {**check, "interval": "3s"},
            "connect": {"sidecar_service": {"port": 21000 + number, "proxy": proxy, **sidecar}}}


def services_on(host):
    mesh_gateway = {"name": "gate", "kind": "mesh-gateway", "address": host.address, "port": 8444}
    api_gateway = {"name": "front", "kind": "api-gateway", "address": host.address, "port": 8443}
    return {
        "c1": [meshed(host, "web", 1), meshed(host, "api", 2)],
        "c2": [meshed(host, "api", 3), meshed(host, "db", 4), meshed(host, "batch", 5, meta={"proxy": "external"}), api_gateway],
        "c3": [meshed(host, "far", 6), mesh_gateway],
        "c4": [mesh_gateway],
        "p1": [meshed(host, "shop", 7), mesh_gateway],
    }.get(host.name, [])
