"""What an agent shows, as a flat table in which Consul and Praetor can be compared."""

import re

from clients import resolve

SERVICE = ("Service", "Kind", "Port", "Address", "Tags", "Meta", "Weights", "EnableTagOverride", "Proxy")
# The id of a check tells the status at which it comes to rest.
PROBES = {"open": "passing", "shut": "critical"}


def flat(value, path=""):
    """Empty and missing fields are the same."""
    if isinstance(value, list):
        value = dict(enumerate(value))
    if isinstance(value, dict):
        return {key: leaf for name, inner in value.items() for key, leaf in flat(inner, f"{path}/{name}").items()}
    return {path: value} if value else {}


def differences(left_name, left, right_name, right):
    return "".join(f"  {key}: {left_name} {left.get(key)!r}, {right_name} {right.get(key)!r}\n"
                   for key in sorted(left | right) if left.get(key) != right.get(key))


def registrations(services, checks):
    def check(row):
        # Consul's alias checks may be a minute late.
        return {key: row.get(key) for key in ("Name", "ServiceID", "Notes", *(() if row["Type"] == "alias" else ("Status",)))}

    return flat({"services": {name: {key: row.get(key) for key in SERVICE} for name, row in services.items() if name != "consul"},
                 "checks": {row["CheckID"]: check(row) for row in checks if row["CheckID"] != "serfHealth"}})


def node(identity, meta, wan):
    return flat({"node": {"ID": identity, "wan": wan, "Meta": {key: meta[key] for key in meta or {} if not key.startswith("consul-")}}})


def of_agent(host):
    own = host.get("agent/self")
    return (node(own["Config"]["NodeID"], own["Meta"], own["DebugConfig"]["AdvertiseAddrWAN"])
            | registrations(host.get("agent/services"), host.get("agent/checks").values()))


def of_catalog(host):
    if not (entry := host.get(f"catalog/node/{host.name}")):
        return {}
    row = entry["Node"]
    return (node(row["ID"], row["Meta"], (row["TaggedAddresses"] or {}).get("wan"))
            | registrations(entry["Services"], host.get(f"health/node/{host.name}")))


def of_ports(host):
    """What callers meet. A certificate of `auto_encrypt` is new at each start, so only its port must answer."""
    anonymous = host.api(None, https=True)
    token = anonymous.get("acl/token/self").body["Description"]
    certificate = not host.enrolls and re.search(rb"(server|client)\d", anonymous.connection.sock.getpeercert(True))[0].decode()
    domain = host.get("agent/self")["DebugConfig"]["DNSDomain"].strip(".")
    return flat({"default token": token, "certificate": certificate, "keys": host.get("kv/?keys"),
                 "dns": {domain: resolve(f"{host.name}.node.{domain}", "tcp", host.address)}})


def of_host(host):
    return of_agent(host) | of_ports(host)


def unrest(host):
    """What a Consul has yet to do. Its catalog may keep old node meta for minutes, and what a crashed host had for ever."""
    agent = {key: value for key, value in of_agent(host).items() if not key.startswith("/node")}
    rest = agent | {key: PROBES[probe[1]] for key in agent if (probe := re.match(r"/checks/(open|shut)\d+/Status", key))}
    catalog = {key: value for key, value in of_catalog(host).items() if key in agent}
    return differences("agent", agent, "at rest", rest) + differences("agent", agent, "catalog", catalog)


def wrong_health(hosts):
    """The catalog must call exactly these hosts alive."""
    alive = {row["Node"]: "alive" for row in hosts[0].get("health/state/passing") if row["CheckID"] == "serfHealth"}
    return differences("is", {host.name: "alive" for host in hosts}, "catalog", alive)
