"""The questions that programs watch, and what is compared of their answers."""

import json
from collections import namedtuple


def keys_of(entries):
    return sorted((entry["Key"], entry["Value"]) for entry in ([entries] if isinstance(entries, dict) else entries or []))


def instances_of(entries):
    return sorted((entry["Node"]["Node"], entry["Service"]["ID"], entry["Service"]["Tags"] or [],
                   sorted((check["CheckID"], check["Status"]) for check in entry["Checks"])) for entry in entries or [])


def checks_of(checks):
    return sorted((check["Node"], check["CheckID"], check["Status"]) for check in checks or [])


def nodes_of(nodes):
    return sorted((node["Node"], (node["Meta"] or {}).get("edition")) for node in nodes or [])


def services_of(services):
    return sorted((name, sorted(tags)) for name, tags in (services or {}).items())


def roots_of(roots):
    return roots["ActiveRootID"], sorted(root["ID"] for root in roots["Roots"] or [])


def entries_of(entries):
    return sorted((entry["Name"], json.dumps(entry["Sources"], sort_keys=True)) for entry in entries or [])


# `watch` is the same question as a configured watch.
Question = namedtuple("Question", "path digest watch", defaults=[None])
QUESTIONS = {
    "key": Question("kv/app/0?", keys_of, {"type": "key", "key": "app/0"}),
    "prefix": Question("kv/app/?recurse", keys_of, {"type": "keyprefix", "prefix": "app/"}),
    "service": Question("health/service/api?", instances_of, {"type": "service", "service": "api"}),
    "checks": Question("health/checks/plain?", checks_of, {"type": "checks", "service": "plain"}),
    "nodes": Question("catalog/nodes?", nodes_of, {"type": "nodes"}),
    "services": Question("catalog/services?", services_of, {"type": "services"}),
    "roots": Question("connect/ca/roots?", roots_of),
    "stale": Question("kv/app/?recurse&stale", keys_of),
    "cached": Question("health/service/api?passing&cached", instances_of),
    "cached-catalog": Question("catalog/services?cached", services_of),
    "connect": Question("health/connect/extra?", instances_of),
    "far": Question("health/service/far?dc=dc2", instances_of),
    "near": Question("kv/app/?recurse&dc=dc1", keys_of),
    "intentions": Question("config/service-intentions?", entries_of),
    "warnings": Question("health/state/warning?", checks_of),
    "stock": Question("health/service/stock-0?dc=dc1", instances_of),
    "imported": Question("health/service/shop?peer=east", instances_of),
}
