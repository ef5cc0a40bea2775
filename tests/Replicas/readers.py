"""The questions that all agents must answer alike, and a client that asks them."""

import gzip
import http.client
import json
import socket
import struct
from collections import namedtuple
from urllib.parse import quote

from Lab.calls import ROOT, secret
from writes import NODES, SERVICES

Answer = namedtuple("Answer", "status body hidden index")
Question = namedtuple("Question", "path token")
RULES = {
    "some-nodes": 'node_prefix "node1" {policy="read"} service_prefix "" {policy="read"} key_prefix "a/b" {policy="read"}',
    "one-service": 'node_prefix "" {policy="read"} service_prefix "web" {policy="read"} session_prefix "node2" {policy="read"}'}
TOKENS = {"root": ROOT} | {name: secret(name) for name in RULES}


def add(path, parameter):
    return f"{path}{'&' if '?' in path else '?'}{parameter}"


def filtered(path, *filters):
    return [add(path, f"filter={quote(text)}") for text in filters]


def questions():
    common = [
        "catalog/nodes", "catalog/services", "catalog/services?node-meta=rack:1", "health/state/critical",
        "health/state/warning?node-meta=rack:2", "session/list", "kv/a/?recurse", "kv/a/b/?keys", "kv/c/k1", "internal/ui/services",
        "catalog/gateway-services/tgw", "catalog/gateway-services/igw", "health/services?service=rare&service=api",
        "health/service/web?tag=blue", *filtered("catalog/nodes", 'Meta.rack == "1"'),
        *filtered("catalog/services", 'ServiceMeta.v == "1"', 'NodeMeta.rack == "1"'),
        *filtered("health/state/any", 'ServiceName == "api"', 'Node == "node1"', '"blue" in ServiceTags'),
        *filtered("health/service/web?tag=blue", 'Node.Node == "node1"', 'Checks.Status != "passing"', "Service.Meta is empty")]
    common += [f"{path}/{name}" for name in SERVICES for path in (
        "health/service", "health/checks", "health/connect", "health/ingress", "catalog/service", "catalog/connect")]
    common += [f"{path}/{name}" for name in NODES[1:3] for path in ("health/node", "catalog/node", "catalog/node-services", "session/node")]
    of_root = [
        "query", "acl/tokens", "acl/roles", "acl/policies", "connect/intentions", "config/service-defaults", "operator/usage",
        "config/terminating-gateway/tgw", "catalog/services?peer=far", "catalog/nodes?peer=far", "catalog/service/tgw",
        "internal/ui/gateway-services-nodes/tgw", "internal/ui/gateway-intentions/tgw", "internal/ui/node/node1", "kv/a/k1?history",
        "health/checks/api?history", "catalog/node-services/node1?merge-central-config"]
    of_root += [form.format(name) for name in SERVICES for form in (
        "health/service/{}?passing", "health/service/{}?peer=far", "health/connect/{}?peer=far", "health/checks/{}?node-meta=rack:1",
        "discovery-chain/{}", "connect/intentions/match?by=source&name={}", "connect/intentions/match?by=destination&name={}",
        "internal/ui/service-topology/{}?kind=", "health/connect/{}?merge-central-config", "config/service-intentions/{}")]
    return [Question(path, token) for path in common for token in TOKENS] + [Question(path, "root") for path in of_root]


class Reader:
    """Asks one agent, and keeps its connections, because a round has thousands of requests."""

    def __init__(self, agent):
        self.agent = agent
        self.name = agent.name
        self.connections = []

    def call(self, method, path, body=None, token="root", is_zipped=False):
        try:
            connection = self.connections.pop()
        except IndexError:
            connection = http.client.HTTPConnection(self.agent.address, 8500, timeout=90)
        data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        headers = {"X-Consul-Token": TOKENS[token], "Accept-Encoding": "gzip" if is_zipped else "identity"}
        connection.request(method, f"/v1/{path}", data, headers)
        reply = connection.getresponse()
        data = gzip.decompress(reply.read()) if reply.getheader("Content-Encoding") else reply.read()
        self.connections.append(connection)
        return Answer(reply.status, data, reply.getheader("X-Consul-Results-Filtered-By-ACLs"), int(reply.getheader("X-Consul-Index", 0)))

    def read(self, path):
        answer = self.call("GET", path)
        return json.loads(answer.body) if answer.status == 200 else []

    def watch(self, question, index):
        """Returns the connection of a blocking query."""
        connection = socket.create_connection((self.agent.address, 8500))
        # A reset ends its wait at the agent.
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        target = add(question.path, f"index={index}")
        connection.sendall(f"GET /v1/{target} HTTP/1.1\r\nHost: {self.name}\r\nX-Consul-Token: {TOKENS[question.token]}\r\n\r\n".encode())
        return connection

    def resolve(self, name, is_srv):
        """Returns the ports of all SRV records of a name, or all its addresses."""
        labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
        question = struct.pack(">6H", 1, 0, 1, 0, 0, 0) + labels + struct.pack(">BHH", 0, 33 if is_srv else 1, 1)
        with socket.create_connection((self.agent.address, 8600), 30) as connection:
            connection.sendall(struct.pack(">H", len(question)) + question)
            stream = connection.makefile("rb")
            reply = stream.read(int.from_bytes(stream.read(2), "big"))
        found = set()
        at = len(question)
        for _ in range(int.from_bytes(reply[6:8], "big")):
            at += 12 if reply[at] >= 0xC0 else len(labels) + 11
            found.add(int.from_bytes(reply[at + 4:at + 6], "big") if is_srv else socket.inet_ntoa(reply[at:at + 4]))
            at += int.from_bytes(reply[at - 2:at], "big")
        return found
