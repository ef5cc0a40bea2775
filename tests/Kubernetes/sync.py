"""Measures the catalog sync with 10,000 endpoints, and kills its agent and the API server. With `verify`, only checks the instances.

Goals: all endpoints are in the catalog within 20 s and take 60 MB, a change reaches DNS within 1 s, and nothing is written at rest.
"""

import base64
import json
import os
import random
import re
import socket
import subprocess
import sys
import threading
import time
from pathlib import Path

from cluster import address_of, kubernetes, praetor

SERVICES = "/api/v1/namespaces/shop/services"
SLICES = "/apis/discovery.k8s.io/v1/namespaces/shop/endpointslices"
SERVERS = [f"praetor-server-{number}" for number in range(3)]
STABLE = Path("stable.json")


def until(condition, pause=0.2):
    end = time.monotonic() + 120
    while True:
        try:
            if found := condition():
                return found
        except OSError:
            pass
        assert time.monotonic() < end, "it does not happen in two minutes"
        time.sleep(pause)


def kubectl(*words, check=True):
    return subprocess.run(["kubectl", *words], check=check, capture_output=True, text=True).stdout


def endpoints(group, count, ready=True):
    pod = {"kind": "Pod", "namespace": "shop"}
    return [{"addresses": [f"10.50.{group}.{each + 1}"], "conditions": {"ready": ready}, "nodeName": "node1",
             "targetRef": {**pod, "name": f"s{group}-6d4cf56db6-{each:05}"}} for each in range(count)]


def add_slice(name, members):
    """kube-proxy ignores those of headless Services."""
    labels = {"kubernetes.io/service-name": name, "service.kubernetes.io/headless": ""}
    kubernetes("POST", SLICES, {"metadata": {"name": name, "labels": labels}, "addressType": "IPv4", "ports": [{"port": 80}],
                                "endpoints": members})


def add_service(name):
    kubernetes("POST", SERVICES, {"metadata": {"name": name}, "spec": {"clusterIP": "None", "ports": [{"port": 80}]}})


def stable():
    """An instance that was removed has another CreateIndex when it returns."""
    services = praetor("GET", "catalog/node-services/k8s-sync")[0]["Services"]
    return {each["ID"]: each["CreateIndex"] for each in services if re.match(r"10\.50\.\d\d?\.", each["Address"])}


def writer():
    return base64.b64decode(praetor("GET", "kv/praetor/kubernetes-sync/k8s-sync")[0][0]["Value"]).decode()


def megabytes():
    command = "grep RssAnon /proc/$(pidof consul)/status"
    return {pod: int(kubectl("exec", pod, "--", "sh", "-c", command).split()[1]) // 1024 for pod in SERVERS}


def resolves():
    with socket.socket(type=socket.SOCK_DGRAM) as dns:
        dns.settimeout(1)
        dns.sendto(b"\0\1\1\0\0\1\0\0\0\0\0\0\x0aprobe-shop\7service\6consul\0\0\1\0\1", (address_of("praetor-dns"), 53))
        return dns.recv(512)[7] > 0


def fill():
    before = megabytes()
    for group in range(100):
        add_slice(f"s{group}", endpoints(group, 100))
    began = time.monotonic()
    for group in range(100):
        add_service(f"s{group}")
    until(lambda: len(praetor("GET", "health/service/s99-shop?passing")[0]) == 100)
    seconds, after, writing = time.monotonic() - began, megabytes(), writer()
    STABLE.write_text(json.dumps(stable()))
    assert len(stable()) == 10_000
    more = ", ".join(f"{after[pod] - before[pod]}{' (the writer)' * (pod == writing)}" for pod in SERVERS)
    print(f"ok      10,000 endpoints are synced in {seconds:.1f} s; the servers have {more} MB more")


def leave_dns():
    add_slice("probe", endpoints(200, 1))
    add_service("probe")
    times = []
    for _ in range(200):
        kubernetes("PATCH", f"{SLICES}/probe", {"endpoints": endpoints(200, 1)})
        until(lambda: all(resolves() for _ in range(10)), pause=0.005)
        began = time.monotonic()
        kubernetes("PATCH", f"{SLICES}/probe", {"endpoints": endpoints(200, 1, ready=False)})
        until(lambda: not any(resolves() for _ in range(10)), pause=0.005)
        times.append((time.monotonic() - began) * 1000)
    times.sort()
    print(f"ok      an endpoint that is not ready leaves DNS in {times[100]:.0f} ms, p99 {times[198]:.0f} ms")


def rest():
    """It lasts longer than a watch, and than the period of repairs."""
    def indexes():
        return [praetor("GET", path)[1] for path in ("health/node/k8s-sync", "catalog/node/k8s-sync", "session/list", "kv/?keys")]
    before = indexes()
    time.sleep(65)
    assert indexes() == before
    print("ok      at rest it writes nothing")


def kills(seed, rounds):
    chance, is_done, count = random.Random(seed), threading.Event(), 0

    def churn():
        nonlocal count
        while not is_done.wait(0.1):
            count = count % 20 + 1
            until(lambda now=count: kubernetes("PATCH", f"{SLICES}/probe", {"endpoints": endpoints(200, now)}))

    changes = threading.Thread(target=churn, daemon=True)
    changes.start()
    for _ in range(rounds):
        # The first second of a writer has its lists and its comparison.
        pod = until(writer, pause=0.02)
        time.sleep(chance.choice([0, 0.2, 0.5, 1, 4]))
        if chance.random() < 0.4:
            subprocess.run([Path(__file__).with_name("kube-up.sh"), "crash"], check=True)
            time.sleep(2)
            until(lambda: kubernetes("GET", f"{SLICES}/probe"))
        else:
            # The deletion spares the kubelet's growing pause before a restart.
            kubectl("exec", pod, "--", "killall", "-KILL", "consul", check=False)
            kubectl("delete", "pod", pod, "--grace-period=1", check=False)
            until(lambda pod=pod: writer() != pod or kubectl("wait", "--for=condition=Ready", "pod", pod, "--timeout=0", check=False))
    is_done.set()
    changes.join()
    until(lambda: len(praetor("GET", "health/service/probe-shop?passing")[0]) == count)
    until(lambda: kubectl("get", "statefulset", "-o", "jsonpath={..readyReplicas}", check=False) == "3")
    print(f"ok      after {rounds} kills with the seed {seed}, it follows the changes")


if len(sys.argv) == 1:
    sys.stdout.reconfigure(line_buffering=True)
    kubernetes("POST", "/api/v1/namespaces", {"metadata": {"name": "shop"}})
    fill()
    leave_dns()
    rest()
    kills(int(os.environ.get("PRAETOR_SEED", random.randrange(10**6))), rounds=int(os.environ.get("PRAETOR_KILLS", 12)))
assert until(stable) == json.loads(STABLE.read_text()), "a live instance was removed"
print("ok      no live instance was removed")
