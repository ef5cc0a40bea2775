"""Measures one real sidecar among simulated pods, without a Kubernetes: its start, its memory, and what a pod costs it that comes or goes.

Usage: unshare --net python3 simulated.py BINARY [PODS [CALLABLE]]. Ten pods share an account and a Service. The sidecar may call CALLABLE
of the accounts, and every second one has the protocol http. It needs root, ip, ss and openssl.
"""

import base64
import json
import queue
import re
import subprocess
import sys
import tempfile
import threading
import time
import urllib.request
from collections.abc import Callable
from contextlib import ExitStack
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

Object = dict[str, Any]
BINARY = str(Path(sys.argv[1]).resolve())
PODS, CALLABLE = (int(number) for number in (sys.argv[2:] + ["10000", "20"][len(sys.argv) - 2:]))
REPLICAS = 10
CHANGES = 200
ACCOUNTS = PODS // REPLICAS
objects: dict[str, list[Object]] = {"nodes": []}
events: dict[str, "queue.Queue[Object]"] = {kind: queue.Queue() for kind in ("pods", "services", "endpointslices", "nodes")}


def address_of(number: int) -> str:
    return f"127.1.{number // 250}.{number % 250 + 1}"


def pod(number: int, account: int) -> Object:
    return {"metadata": {"namespace": "shop", "name": f"app{account}-{number}", "uid": f"u{number}", "labels": {"app": f"app{account}"}},
            "spec": {"serviceAccountName": f"app{account}", "nodeName": f"node{number % 200}", "containers": [{}],
                     "initContainers": [{"name": "praetor-redirect"}]},
            "status": {"podIP": address_of(number), "conditions": [{"type": "Ready", "status": "True"}]}}


def service(account: int) -> Object:
    return {"metadata": {"namespace": "shop", "name": f"app{account}"},
            "spec": {"type": "ClusterIP", "clusterIP": f"10.96.{account // 250}.{account % 250 + 1}", "selector": {"app": f"app{account}"},
                     "ports": [{"port": 80, "targetPort": 8080}]}}


def endpoint_slice(account: int, more: tuple[int, ...] = ()) -> Object:
    numbers = [*range(account * REPLICAS, (account + 1) * REPLICAS), *more]
    return {"metadata": {"namespace": "shop", "name": f"app{account}", "labels": {"kubernetes.io/service-name": f"app{account}"}},
            "ports": [{"port": 8080}],
            "endpoints": [{"addresses": [address_of(each)], "targetRef": {"kind": "Pod", "uid": f"u{each}"}} for each in numbers]}


class Api(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        kind = self.path.split("?")[0].split("/")[-1]
        self.send_response(200)
        self.end_headers()
        is_of_others = "status!" in self.path
        if "watch=1" not in self.path:
            items = [] if is_of_others or "limit=1&" in self.path + "&" else objects.get(kind, [])
            self.wfile.write(json.dumps({"metadata": {"uid": "u", "resourceVersion": "1"}, "items": items}).encode())
            return
        source = queue.Queue() if is_of_others else events[kind]
        end = time.monotonic() + 55
        while time.monotonic() < end:
            try:
                self.wfile.write(json.dumps(source.get(timeout=1)).encode() + b"\n")
            except queue.Empty:
                pass

    def log_message(self, format: str, *args: Any) -> None:
        pass


def run(*words: str, given: bytes = b"") -> bytes:
    return subprocess.run(words, input=given, check=True, capture_output=True).stdout


def ask(path: str, body: Object | None = None, port: int = 8500) -> bytes:
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(f"http://127.0.0.1:{port}{path}", data, {"X-Consul-Token": "root"}, method="PUT" if data else "GET")
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60) as answer:
        return bytes(answer.read())


def until(holds: Callable[[], object]) -> None:
    end = time.monotonic() + 600
    while time.monotonic() < end:
        try:
            if holds():
                return
        except OSError:
            pass
        time.sleep(0.02)
    raise TimeoutError


def start(stack: ExitStack, *words: str) -> int:
    process = stack.enter_context(subprocess.Popen([BINARY, *words], stdout=subprocess.DEVNULL))
    stack.callback(process.kill)
    return process.pid


def start_server(stack: ExitStack, work: Path) -> int:
    api = ThreadingHTTPServer(("127.0.0.1", 0), Api)
    threading.Thread(target=api.serve_forever, daemon=True).start()
    (work / "kubeconfig").write_text(json.dumps({
        "current-context": "k", "contexts": [{"name": "k", "context": {"cluster": "k"}}],
        "clusters": [{"name": "k", "cluster": {"server": f"http://127.0.0.1:{api.server_port}"}}]}))
    (work / "server.json").write_text(json.dumps({
        "server": True, "bootstrap_expect": 1, "bind_addr": "127.0.0.1", "data_dir": str(work / "data"), "connect": {"enabled": True},
        "acl": {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": "root", "agent": "root"}},
        "kubernetes": {"kubeconfig": str(work / "kubeconfig"), "sync": {"enabled": True, "default": False, "mesh": True}}}))
    return start(stack, "agent", f"-config-file={work}/server.json")


def accept_login(work: Path) -> None:
    """A signed token stands in for that of the service account."""
    def encoded(data: bytes) -> bytes:
        return base64.urlsafe_b64encode(data).rstrip(b"=")

    key = str(work / "key.pem")
    run("openssl", "genrsa", "-out", key, "2048")
    signed = encoded(b'{"alg": "RS256"}') + b"." + encoded(b'{"iat": 1, "exp": 9000000000}')
    (work / "token").write_bytes(signed + b"." + encoded(run("openssl", "dgst", "-sha256", "-sign", key, given=signed)))
    public = run("openssl", "rsa", "-in", key, "-pubout").decode()
    ask("/v1/acl/auth-method", {"Name": "kubernetes-mesh", "Type": "jwt", "Config": {"JWTValidationPubKeys": [public]}})
    ask("/v1/acl/binding-rule", {"AuthMethod": "kubernetes-mesh", "BindType": "service", "BindName": "app0--shop"})


def allow_calls() -> None:
    for account in range(1, min(CALLABLE + 1, ACCOUNTS)):
        name = f"app{account}--shop"
        ask("/v1/config", {"Kind": "service-defaults", "Name": name, "Protocol": "http" if account % 2 else "tcp"})
        ask("/v1/config", {"Kind": "service-intentions", "Name": name, "Sources": [{"Name": "app0--shop", "Action": "allow"}]})


def own_mb(process: int) -> float:
    return int(Path(f"/proc/{process}/status").read_text().split("RssAnon:")[1].split()[0]) / 1024


def costs(server: int, sidecar: int) -> list[float]:
    """The milliseconds that each has run, and the bytes that the sidecar has received."""
    ticks = [sum(map(int, Path(f"/proc/{each}/stat").read_text().split()[13:15])) * 10.0 for each in (server, sidecar)]
    sockets = run("ss", "-HOtnip").decode().splitlines()
    counts = (re.findall(r"bytes_received:(\d+)", each) for each in sockets if f"pid={sidecar}," in each)
    return [*ticks, sum(int(count[0]) for count in counts if count)]


def come_and_go() -> None:
    for number in range(PODS, PODS + CHANGES // 2):
        account = number * 7 % ACCOUNTS
        for change, more in (("ADDED", (number,)), ("DELETED", ())):
            events["pods"].put({"type": change, "object": pod(number, account)})
            events["endpointslices"].put({"type": "MODIFIED", "object": endpoint_slice(account, more)})
            time.sleep(0.15)


def main() -> None:
    run("ip", "link", "set", "lo", "up")
    objects["pods"] = [pod(number, number // REPLICAS) for number in range(PODS)]
    objects["services"] = [service(account) for account in range(ACCOUNTS)]
    objects["endpointslices"] = [endpoint_slice(account) for account in range(ACCOUNTS)]
    with ExitStack() as stack:
        work = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        began = time.monotonic()
        server = start_server(stack, work)
        until(lambda: sum(name.endswith("-sidecar-proxy") for name in json.loads(ask("/v1/catalog/services"))) == ACCOUNTS)
        print(f"the sync has written {PODS:,} pods after {time.monotonic() - began:.1f} s")
        accept_login(work)
        allow_calls()
        began = time.monotonic()
        sidecar = start(stack, "connect", "proxy", "-pod=app0-0", f"-login-bearer-token-file={work}/token", "-status-addr=127.0.0.1:20100")
        until(lambda: ask("/ready", port=20100) == b"")
        print(f"the sidecar is ready after {time.monotonic() - began:.2f} s, with {own_mb(sidecar):.1f} MB of its own")
        before = costs(server, sidecar)
        come_and_go()
        at_server, at_sidecar, received = ((now - then) / CHANGES for then, now in zip(before, costs(server, sidecar), strict=True))
        print(f"a change costs the server {at_server:.1f} ms, and the sidecar {at_sidecar:.1f} ms and {received:,.0f} bytes")
        print(f"after {CHANGES} changes the sidecar has {own_mb(sidecar):.1f} MB, and the server {own_mb(server):.0f} MB")


main()
