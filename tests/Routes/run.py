#!/usr/bin/env -S python3 -B
"""Sends every route to a primary and a secondary, with and without `dc`, and compares with Consul. README.md has the details."""

import argparse
import itertools
import os
import re
import sys
import uuid

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from Lab.calls import ROOT, exchange
from Lab.hosts import Host
from Lab.isolation import play
from Lab.programs import Agent
from Lab.report import say, violation
from Lab.shapes import GIB, Release, Shape
from Lab.waits import insist, until

# The routes of the agent ignore `dc`. The others would never end, change the cluster, or get a bare 404 from Consul.
NOT_ASKED = re.compile("/v1/(agent/|watch|internal/ui/live|operator/(move|raft/transfer-leader|keyring)|acl/log(out|in/))")
# Consul ignores `dc` here, and Praetor follows it (differences.md).
DIFFERENT = {("PUT", "/v1/acl/bootstrap"), ("DELETE", "/v1/acl/auth-method/{name}"), ("DELETE", "/v1/acl/binding-rule/{id}")}
# How Consul says that it lacks a route.
LACKING = re.compile(rb"Invalid URL path|method \w+ not allowed")
NAMED = ("", "dc1", "dc2")
ACL_RECORD = re.compile(r"/v1/acl/(token|policy|role)(/\{\w+\}(/clone)?)?")
BODIES = {
    "/v1/catalog/register": {"Node": "far", "Address": "192.0.2.1"},
    "/v1/catalog/deregister": {"Node": "far"},
    "/v1/config": {"Kind": "service-defaults", "Name": "web"},
    "/v1/query": {"Service": {"Service": "web"}},
    "/v1/txn": [{"KV": {"Verb": "set", "Key": "a"}}],
}


class Federation:
    """One server in each of two datacenters, and a client agent in the second."""

    def __init__(self, name, binary, first_number, copies_tokens):
        self.copies_tokens = copies_tokens
        hosts = [Host(f"{name}{number}", first_number + number, Shape(GIB, 2, 4), Release(binary)) for number in range(3)]
        self.agents = [Agent(hosts[0], "dc1", True), Agent(hosts[1], "dc2", True), Agent(hosts[2], "dc2", False)]
        for agent in self.agents:
            agent.environment = {"CHECKPOINT_DISABLE": "1"}
            agent.configure("agent", self.settings(agent))
            agent.start()
        for agent in self.agents:
            for named in NAMED:
                insist(agent.get, f"acl/policies?dc={named}")
                insist(agent.get, f"connect/ca/roots?dc={named}")

    def settings(self, agent):
        tokens = {"master" if agent.datacenter == "dc1" else "replication": ROOT, "agent": ROOT}
        role = {"server": True, "bootstrap_expect": 1, "retry_join_wan": [self.agents[0].address], "retry_interval_wan": "1s"}
        return (role if agent.is_server else {"retry_join": [self.agents[1].address], "retry_interval": "1s"}) | {
            "node_name": agent.name, "datacenter": agent.datacenter, "primary_datacenter": "dc1", "disable_update_check": True,
            "data_dir": f"{agent.host.disk.path}/data", "bind_addr": agent.address, "client_addr": agent.address,
            "connect": {"enabled": True},
            "acl": {"enabled": True, "default_policy": "deny", "enable_token_replication": self.copies_tokens, "tokens": tokens}}

    def answers(self, method, route):
        """Returns the answer of each agent for each `dc`. The first is that of the primary without one."""
        return [self.ask(agent, method, route, named) for agent, named in itertools.product(self.agents, NAMED)]

    def ask(self, agent, method, route, named):
        body = None if method == "GET" else BODIES.get(route, {})
        name = str(uuid.uuid4())
        if found := ACL_RECORD.fullmatch(route):
            body = body if body is None else {"Name": name}
            if found[2]:
                name = self.create(found[1])
        path = re.sub(r"\{\w+\}", name, route) + (f"?dc={named}" if named else "")
        try:
            return exchange(agent.address, 8500, method, path, body)
        except ConnectionError:
            # A handler of Consul panics on some empty bodies.
            return 0, b"no answer"

    def create(self, kind):
        """Returns the id of a new record of the ACL system, once the secondary has it."""
        made = self.agents[0].put(f"acl/{kind}", {"Name": str(uuid.uuid4())} if kind != "token" else {})
        record_id = made.get("AccessorID") or made["ID"]
        if kind != "token" or self.copies_tokens:
            until("the secondary has a record", lambda: self.agents[1].get(f"acl/{kind}/{record_id}"))
        return record_id


def compare(ours, theirs):
    """Where Consul answers as it does in the primary, Praetor must do so, too, or give Consul's status."""
    operations = [(method.upper(), route) for route, methods in ours.agents[0].get("openapi.json")["paths"].items() for method in methods
                  if method != "parameters" and not NOT_ASKED.match(route) and (method.upper(), route) not in DIFFERENT]
    compared = 0
    for method, route in operations:
        consul = theirs.answers(method, route)
        if LACKING.search(consul[0][1]):
            continue
        praetor = ours.answers(method, route)
        for (agent, named), own, other in zip(itertools.product(ours.agents, NAMED), praetor, consul, strict=True):
            compared += 1
            if own[0] == 0 or (other[0] == consul[0][0] and own[0] not in (praetor[0][0], other[0])):
                violation(f"{method} {route}?dc={named} at {agent.name}: {own[0]} {own[1][:120]}, and Consul {other[0]}")
    say(f"{compared} answers compared, of {len(operations)} routes")


def story(options):
    ours = Federation("praetor", options.praetor, 2, options.copy_tokens)
    compare(ours, Federation("consul", options.consul, 12, options.copy_tokens))
    for agent in ours.agents:
        agent.judge_log()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("praetor", type=os.path.abspath, help="the binary")
    parser.add_argument("consul", type=os.path.abspath, help="Consul 1.7.3")
    parser.add_argument("--copy-tokens", action="store_true", help="with acl.enable_token_replication")
    return play("routes", story, parser.parse_args())


if __name__ == "__main__":
    sys.exit(main())
