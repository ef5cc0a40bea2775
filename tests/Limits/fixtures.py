"""What the servers hold before the generated requests: one object of each kind, some values, and for a full server keys."""

import base64
import contextlib
import itertools
import json
import subprocess
import time

from examples import RULE, TEMPLATE, TOKEN
from Lab.calls import FAILURES, Refused
from Lab.connections import Connection
from Lab.report import spawn
from Lab.waits import has_run_out

VALUES = 200
VALUE_BYTES = 100_000
OPERATIONS = 128
FILLERS = 3
key_numbers = itertools.count()


def public_key():
    private = subprocess.run(["openssl", "ecparam", "-genkey", "-name", "prime256v1", "-noout"], capture_output=True, check=True).stdout
    return subprocess.run(["openssl", "pkey", "-pubout"], input=private, capture_output=True, check=True).stdout.decode()


def objects():
    """The name of the id or None, the method, the path and the body."""
    method = {"Name": "fixed", "Type": "jwt", "Config": {"JWTValidationPubKeys": [public_key()], "ClaimMappings": {"name": "name"}}}
    proxy = {"Name": "fixed-proxy", "Kind": "connect-proxy", "Port": 1, "Proxy": {"DestinationServiceName": "web"}}
    return [
        (None, "PUT", "catalog/register", {"Node": "fixed", "Address": "192.0.2.1", "Service": {"Service": "web"}}),
        (None, "PUT", "config", {"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}}),
        (None, "PUT", "acl/auth-method", method),
        (None, "PUT", "acl/token", {"AccessorID": TOKEN}),
        (None, "PUT", "agent/service/register", {"ID": "fixed", "Name": "web", "Check": {"CheckID": "fixed", "TTL": "1h"}}),
        (None, "PUT", "agent/service/register", proxy),
        ("RULE", "PUT", "acl/binding-rule", {**RULE, "Selector": ""}),
        ("POLICY", "PUT", "acl/policy", {"Name": "fixed"}),
        ("ROLE", "PUT", "acl/role", {"Name": "fixed"}),
        ("INTENTION", "POST", "connect/intentions", {"SourceName": "fixed", "DestinationName": "web", "Action": "allow"}),
        ("QUERY", "POST", "query", {"Name": "fixed", "Template": {**TEMPLATE, "Regexp": "^(.*)$"}, "Service": {"Service": "web"}}),
        ("SESSION", "PUT", "session/create", {"Node": "fixed", "NodeChecks": []}),
    ]


def create_objects(cluster):
    """Returns their ids."""
    ids = {}
    for name, method, path, body in objects():
        for agent in cluster.agents if path.startswith("agent/") else cluster.servers[:1]:
            created = agent.call(method, path, body)
        if name:
            ids[name] = created["ID"]
    return ids


def store_values(agent, count=VALUES):
    with contextlib.closing(Connection(agent)) as connection:
        for number in range(count):
            connection.call("PUT", f"kv/values/{number:04}", base64.b64encode(number.to_bytes(3)) * (VALUE_BYTES // 4))


def fill(cluster, name_bytes):
    """Adds keys without values until the servers refuse them for memory."""
    leader = cluster.leader()

    def work():
        begun = time.monotonic()
        with contextlib.closing(Connection(leader)) as connection:
            while all(agent.is_running() for agent in cluster.agents):
                keys = (f"fill/{next(key_numbers):08}".ljust(name_bytes, "k") for _ in range(OPERATIONS))
                try:
                    connection.call("PUT", "txn", json.dumps([{"KV": {"Verb": "set", "Key": key}} for key in keys]).encode())
                    begun = time.monotonic()
                except FAILURES as failure:
                    if isinstance(failure, Refused) and "low on memory" in str(failure):
                        return
                    if has_run_out(begun):
                        raise
                    time.sleep(0.2)

    for thread in [spawn(work) for _ in range(FILLERS)]:
        thread.join()
    cluster.demand_alive("the filling")
