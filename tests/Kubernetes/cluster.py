"""Requests to the API server and to the release, from the directory of a story."""

import http.client
import json
import os
import socket
import ssl
from functools import cache
from pathlib import Path

STATE = Path(os.environ["KUBE_STATE"])


class Refused(OSError):
    pass


@cache
def trust(path):
    return ssl.create_default_context(cafile=path)


def send(address, name, authority, method, path, body, headers):
    """Each request has a new connection, so that it passes the Service."""
    connection = http.client.HTTPConnection(*address, timeout=30)
    connection.sock = trust(authority).wrap_socket(socket.create_connection(address, timeout=30), server_hostname=name)
    try:
        connection.request(method, path, None if body is None else json.dumps(body), headers)
        answer = connection.getresponse()
        text = answer.read()
    except http.client.HTTPException as failure:
        raise Refused(repr(failure)) from failure
    finally:
        connection.close()
    if answer.status >= 300:
        raise Refused(f"{answer.status} {text[:200]}")
    return json.loads(text), answer.getheader("X-Consul-Index")


def kubernetes(method, path, body=None):
    token = (STATE / "tokens.csv").read_text().split(",")[0]
    kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
    headers = {"Authorization": f"Bearer {token}", "Content-Type": kind}
    return send(("10.200.0.1", 6443), "kubernetes.default.svc", STATE / "ca.crt", method, path, body, headers)[0]


@cache
def address_of(service):
    return kubernetes("GET", f"/api/v1/namespaces/praetor/services/{service}")["spec"]["clusterIP"]


def praetor(method, path, body=None):
    """Returns the answer and its index."""
    headers = {"X-Consul-Token": Path("cluster/management.token").read_text().strip()}
    return send((address_of("praetor"), 8501), "praetor.praetor.svc", "cluster/consul-agent-ca.pem", method, f"/v1/{path}", body, headers)
