"""Measures the sidecars of pods, in the namespace shop of the guide.

start: how much later a pod's program starts; the goal is 2 s. memory: what each has of its own; the goal is 30 MB.
crowd: 1,000 pods that no node runs make the requests of a sidecar's start together; the goal is 20 s.
"""

import http.client
import json
import random
import socket
import statistics
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from urllib.parse import quote

from cluster import kubernetes, praetor, trust

SHOP = "/api/v1/namespaces/shop"
PODS, ACCOUNTS, SOURCES = 1000, 20, 10


def run(*words, **options):
    return subprocess.run(words, check=True, capture_output=True, text=True, **options).stdout


def uptime():
    return float(Path("/proc/uptime").read_text().split()[0])


def seconds_to_start(name, annotations):
    program = {"name": "app", "image": "localhost/praetor:0.7.0", "command": ["cat", "/proc/uptime"]}
    metadata = {"name": name, "annotations": {f"consul.hashicorp.com/{key}": value for key, value in annotations.items()}}
    # The kubelet looks at its containers once a second.
    time.sleep(random.random())
    began = uptime()
    kubernetes("POST", f"{SHOP}/pods", {"metadata": metadata, "spec": {"restartPolicy": "Never", "containers": [program]}})
    run("kubectl", "-n", "shop", "wait", "--for=jsonpath={.status.phase}=Succeeded", "pod", name, "--timeout=2m")
    seconds = float(run("kubectl", "-n", "shop", "logs", name, "-c", "app").split()[0]) - began
    kubernetes("DELETE", f"{SHOP}/pods/{name}")
    return seconds


def start():
    kinds = {"plain": {}, "direct": {"connect-inject": "true", "transparent-proxy": "false"}, "transparent": {"connect-inject": "true"}}
    rounds = [[seconds_to_start(f"{kind}-{number}", wishes) for kind, wishes in kinds.items()] for number in range(7)]
    plain, direct, transparent = (statistics.median(times) for times in zip(*rounds, strict=True))
    print(f"ok      a pod starts in {plain:.1f} s; a sidecar adds {direct - plain:.1f} s, a transparent one {transparent - plain:.1f} s")


def memory():
    names = run("kubectl", "-n", "shop", "get", "pods", "-l", "app=allowed", "-o", "name").split()
    lines = [run("kubectl", "-n", "shop", "exec", name, "-c", "praetor-proxy", "--", "grep", "RssAnon", "/proc/1/status") for name in names]
    print(f"ok      a sidecar that has carried them has {max(int(line.split()[1]) for line in lines) // 1024} MB of its own")


def add_pod(number):
    """Returns its name, its service and its token."""
    name, account = f"crowd-{number}", f"crowd{number % ACCOUNTS}"
    pod = kubernetes("POST", f"{SHOP}/pods", {
        "metadata": {"name": name, "annotations": {"consul.hashicorp.com/connect-inject": "true"}},
        "spec": {"schedulerName": "none", "serviceAccountName": account, "containers": [{"name": "app", "image": "none"}]}})
    bound = {"apiVersion": "v1", "kind": "Pod", "name": name, "uid": pod["metadata"]["uid"]}
    wish = {"spec": {"audiences": ["praetor-mesh"], "boundObjectRef": bound}}
    token = kubernetes("POST", f"{SHOP}/serviceaccounts/{account}/token", wish)
    return name, f"{account}--shop", token["status"]["token"]


def signing_request(service, domain):
    name = f"subjectAltName=URI:spiffe://{domain}/ns/default/dc/dc1/svc/{service}"
    return run("openssl", "req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", "unused.key",
               "-subj", "/", "-addext", name)


def begin(pod, server, source, request):
    """Like a sidecar, it repeats what a server is too busy for, or refuses before it has applied the login."""
    name, service, bearer = pod
    connection = http.client.HTTPConnection(server, 8501)
    plain = socket.create_connection((server, 8501), timeout=120, source_address=(source, 0))
    connection.sock = trust("cluster/consul-agent-ca.pem").wrap_socket(plain, server_hostname="localhost")
    headers = {}

    def ask(method, path, body=None):
        for failures in range(20):
            connection.request(method, f"/v1/{path}", body, headers)
            answer = connection.getresponse()
            text = answer.read()
            if answer.status == 200:
                return json.loads(text)
            assert answer.status in (403, 429), f"{path}: {answer.status} {text}"
            time.sleep(min(0.1 * 2**failures, 3.2))
        raise TimeoutError(path)

    headers["X-Consul-Token"] = ask("POST", "acl/login", json.dumps({"AuthMethod": "kubernetes-mesh", "BearerToken": bearer}))["SecretID"]
    proxy = f"{service}-sidecar-proxy.{name}"
    [entry] = ask("GET", f"catalog/service/{service}-sidecar-proxy?filter=" + quote(f'ServiceID == "{proxy}"'))
    ask("GET", "connect/ca/roots")
    ask("GET", f"internal/mesh/plan/{proxy}?node={entry['Node']}&since=")
    ask("PUT", "internal/connect/sign", request)
    return connection


def crowd():
    for number in range(ACCOUNTS):
        kubernetes("POST", f"{SHOP}/serviceaccounts", {"metadata": {"name": f"crowd{number}"}})
    with ThreadPoolExecutor(8) as pool:
        pods = list(pool.map(add_pod, range(PODS)))
    domain = praetor("GET", "connect/ca/roots")[0]["TrustDomain"]
    requests = {service: signing_request(service, domain) for service in {pod[1] for pod in pods}}
    servers = run("kubectl", "get", "pods", "-l", "app.kubernetes.io/component=server", "-o", "jsonpath={..status.podIP}").split()
    # A server takes 200 connections from one address.
    sources = [f"10.200.0.{101 + number}" for number in range(SOURCES)]
    for source in sources:
        run("ip", "address", "replace", f"{source}/24", "dev", "hub")
    began = time.monotonic()
    with ThreadPoolExecutor(PODS) as pool:
        list(pool.map(lambda n: begin(pods[n], servers[n % len(servers)], sources[n % SOURCES], requests[pods[n][1]]), range(PODS)))
    print(f"ok      {PODS:,} pods that start together have their plans and certificates after {time.monotonic() - began:.1f} s")
    kubernetes("DELETE", f"{SHOP}/pods?fieldSelector=spec.schedulerName%3Dnone")


{"start": start, "memory": memory, "crowd": crowd}[sys.argv[1]]()
