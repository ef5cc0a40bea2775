#!/usr/bin/env python3
"""The built-in proxy beside HAProxy and nginx, in about four minutes.

Each product runs as two sidecars with the same certificates: plain in and mutual TLS out, then mutual TLS in and plain out.
Both share the last core. The client and the service, an nginx, share the first, so that the proxies are the limit.
Needs Debian's haproxy, nginx-light, libnginx-mod-stream and wrk, and `dotnet build load -c Release`.
With 0 CONNECTIONS to hold, it measures only HTTP under load, and needs no build.
Goals, against the better rival: 0.9 of its rate for HTTP and 0.85 for TCP, and at most 3 times its added latency.
Goals for memory: 25 MB for a sidecar under 64 connections, and 30 KB for each TCP connection.
"""
import argparse
import contextlib
import json
import os
import pathlib
import re
import resource
import socket
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().with_name("harness")))
import comparing
import rounds

parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
parser.add_argument("binary", type=comparing.executable)
parser.add_argument("seconds", type=int, nargs="?", default=5, help="of a round")
parser.add_argument("connections", type=int, nargs="?", default=8000, help="to hold")
parser.add_argument("--record", metavar="HARDWARE", help="write the figures of HTTP under load into load/figures.json and the pages")
GIVEN = parser.parse_args()
BINARY = str(GIVEN.binary)
SECONDS = GIVEN.seconds
HELD = GIVEN.connections
ROUNDS = 3
NAMES = [comparing.OURS, "HAProxy", "nginx"]
LOAD = pathlib.Path(__file__).resolve().parent.parent / ".artifacts/bin/Praetor.Load/release/Praetor.Load"
CLIENT_CORE, PROXY_CORE = min(os.sched_getaffinity(0)), max(os.sched_getaffinity(0))
CONNECTIONS = 32


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as probe:
        return probe.getsockname()[1]


def start(stack, core, *command):
    process = subprocess.Popen(["taskset", "-c", str(core), *command], stdout=subprocess.DEVNULL)
    stack.callback(process.wait)
    stack.callback(process.kill)
    return process


def http(port, path, body=None):
    """GET, or PUT with a body. Tries again while the other side starts."""
    request = urllib.request.Request(f"http://127.0.0.1:{port}{path}", body and json.dumps(body).encode(), method="PUT" if body else "GET")
    for tries_left in reversed(range(300)):
        try:
            return urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=30).read()
        except OSError:
            if not tries_left:
                raise
            time.sleep(0.1)


def write(name, text):
    pathlib.Path(name).write_text(text)
    return os.path.abspath(name)


def run_nginx(stack, core, name, block):
    head = f"load_module /usr/lib/nginx/modules/ngx_stream_module.so; daemon off; master_process off; pid {name}.pid; events {{ worker_connections {2 * HELD + 2000}; }}"
    paths = "".join(f"{kind}_temp_path .; " for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    block = block.replace("http {", "http { access_log off; keepalive_requests 1000000000; keepalive_timeout 1h; " + paths)
    return start(stack, core, "/usr/sbin/nginx", "-p", os.getcwd(), "-e", "stderr", "-c", write(f"{name}.conf", head + block))


def nginx(stack, mode, front, middle):
    def sidecar(name, listen, tls, scheme, port):
        if mode == "tcp":
            return run_nginx(stack, PROXY_CORE, name, f"stream {{ server {{ listen 127.0.0.1:{listen}; {tls} proxy_ssl {'on' if scheme == 'https' else 'off'}; proxy_pass 127.0.0.1:{port}; }} }}")
        return run_nginx(stack, PROXY_CORE, name, f"""http {{ upstream next {{ server 127.0.0.1:{port}; keepalive 256; keepalive_requests 1000000000; }}
            server {{ listen 127.0.0.1:{listen}; {tls} location / {{ proxy_pass {scheme}://next; proxy_http_version 1.1; proxy_set_header Connection ""; }} }} }}""")
    return [sidecar("out", front, "proxy_ssl_protocols TLSv1.3; proxy_ssl_certificate web.pem; proxy_ssl_certificate_key web.pem;", "https", middle),
            sidecar("in", f"{middle} ssl", "ssl_protocols TLSv1.3; ssl_certificate db.pem; ssl_certificate_key db.pem; ssl_client_certificate root.pem; ssl_verify_client on;", "http", SERVICE)]


def haproxy(stack, mode, front, middle):
    def sidecar(name, bind, server):
        # The load runner knows the content length in its usual spelling only.
        lines = ["global", f"maxconn {HELD + 500}", "h1-case-adjust content-length Content-Length", "defaults", f"mode {mode}", "timeout connect 5s", "timeout client 1h", "timeout server 1h",
                 "listen hop", f"bind 127.0.0.1:{bind}", f"server next 127.0.0.1:{server}", "http-reuse always\noption h1-case-adjust-bogus-client\n" if mode == "http" else ""]
        return start(stack, PROXY_CORE, "/usr/sbin/haproxy", "-db", "-f", write(f"{name}.cfg", "\n".join(lines)))
    return [sidecar("out", front, f"{middle} ssl crt web.pem ca-file root.pem verify required"), sidecar("in", f"{middle} ssl crt db.pem ca-file root.pem verify required", SERVICE)]


def praetor(stack, mode, front, middle):
    def sidecar(service, port, upstreams):
        proxy = {"DestinationServiceName": service, "LocalServicePort": SERVICE, "Config": {"protocol": mode}, "Upstreams": upstreams}
        http(AGENT, "/v1/agent/service/register", {"Kind": "connect-proxy", "Name": f"{service}-proxy", "Address": "127.0.0.1", "Port": port, "Meta": {"proxy": "external"}, "Proxy": proxy})
        return start(stack, PROXY_CORE, BINARY, "connect", "proxy", f"-http-addr=127.0.0.1:{AGENT}", f"-proxy-id={service}-proxy", "-log-level=error")
    upstream = {"DestinationName": f"db-{mode}", "LocalBindPort": front, "Config": {"protocol": mode, "limits": {"max_connections": HELD + 500}}}
    return [sidecar(f"web-{mode}", free_port(), [upstream]), sidecar(f"db-{mode}", middle, [])]


def wrk(port, sidecars, path="/", connections=CONNECTIONS, seconds=SECONDS):
    """Requests per second, and the sidecars' CPU time for one in microseconds. A busy machine changes the second far less."""
    def used():
        return sum(int(ticks) for each in sidecars for ticks in pathlib.Path(f"/proc/{each.pid}/stat").read_text().split()[13:15]) * 1e6 / os.sysconf("SC_CLK_TCK")
    before = used()
    report = subprocess.check_output(["wrk", "-t1", f"-c{connections}", f"-d{seconds}s", "--timeout=30s", f"http://127.0.0.1:{port}{path}"], text=True)
    if re.search("Non-2xx|Socket errors", report):
        sys.exit(f"requests failed:\n{report}")
    return float(re.search(r"Requests/sec: *(\S+)", report)[1]), (used() - before) / max(1, int(re.search(r"(\d+) requests in", report)[1]))


def latency(port, rate):
    """p50 and p99 in ms, counted from the time at which each request was due."""
    options = {"--http-port": port, "--connections": CONNECTIONS, "--rate": int(rate), "--seconds": SECONDS, "--warm-up": 1, "--json": "result.json"}
    run = subprocess.run([LOAD, "kv-get", "--no-data", *(str(word) for pair in options.items() for word in pair)], stdout=subprocess.PIPE, text=True, check=False)
    if run.returncode:
        sys.exit(f"requests to port {port} failed:\n{run.stdout}")
    step = json.loads(pathlib.Path("result.json").read_text())["scenarios"][0]["steps"][0]
    return step["p50Ms"], step["p99Ms"]


def resident(sidecars):
    """KB of memory that each sidecar shares with no other process."""
    return [int(re.search(r"RssAnon:\s*(\d+)", pathlib.Path(f"/proc/{each.pid}/status").read_text())[1]) for each in sidecars]


def loaded_memory(port, sidecars):
    """MB of the larger sidecar at the end of a run with 64 busy connections."""
    wrk(port, sidecars, connections=64)
    return max(resident(sidecars)) / 1024


def memory(port, sidecars, count):
    """KB that each sidecar grows by for each open connection that has carried one request."""
    # The handshakes take most of the run's time, and this step measures no speed.
    subprocess.check_output(["taskset", "-apc", str(CLIENT_CORE), str(sidecars[0].pid)])
    before = resident(sidecars)
    with contextlib.ExitStack() as held:
        for _ in range(count // 20):
            batch = [held.enter_context(socket.create_connection(("127.0.0.1", port), 30)) for _ in range(20)]
            for connection in batch:
                connection.sendall(b"GET / HTTP/1.1\r\nHost: db\r\n\r\n")
            if not all(connection.recv(4096).startswith(b"HTTP/1.1 200") for connection in batch):
                sys.exit("a held connection failed")
        return [(now - then) / count for now, then in zip(resident(sidecars), before)]


def row(title, values, best, digits=0):
    ours = max(values[0], 0.001)
    other = max(best(values[1:]), 0.001)
    ratio = ours / other if best is max else other / ours
    print(f"| {title} | " + " | ".join(f"{value:,.{digits}f}" for value in values) + f" | {ratio:.2f} |", flush=True)


def in_rounds(ports, sidecars):
    """For each product by name, its rates and its costs."""
    rates = {name: [] for name in NAMES}
    costs = {name: [] for name in NAMES}
    for name in rounds.alternating(NAMES, ROUNDS):
        rate, cost = wrk(ports[NAMES.index(name)], sidecars[NAMES.index(name)])
        rates[name].append(rate)
        costs[name].append(cost)
    return rates, costs


def record(rates, costs, megabytes):
    own = comparing.figure("memory of a sidecar, 64 connections", "MB", {name: [size] for name, size in zip(NAMES, megabytes)})
    del own["ranges"]
    figures = [comparing.figure("HTTP requests", "/s", rates), comparing.figure("CPU for a request", comparing.MICROSECONDS, costs), own]
    comparing.record("mesh", f"load/mesh.py out/praetor {SECONDS} {HELD}", GIVEN.record, GIVEN.binary, figures)


def compare(mode):
    with contextlib.ExitStack() as stack:
        ports, sidecars = [], []
        for product in (praetor, haproxy, nginx):
            ports.append(free_port())
            sidecars.append(product(stack, mode, ports[-1], free_port()))
            http(ports[-1], "/")
            wrk(ports[-1], [], seconds=2)
        samples = in_rounds(ports, sidecars)
        rates, costs = ([statistics.median(own) for own in kind.values()] for kind in samples)
        row(f"{mode}: requests/s", rates, max)
        row(f"{mode}: CPU for a request, us", costs, min)
        if mode == "tcp":
            speeds, costs = zip(*(wrk(port, pair, "/megabyte", 8) for port, pair in zip(ports, sidecars)))
            row("tcp: MB/s", speeds, max)
            row("tcp: CPU for a MB, us", costs, min)
        else:
            megabytes = list(map(loaded_memory, ports, sidecars))
            row("http: own MB of a sidecar under 64 connections", megabytes, min, 1)
            if GIVEN.record:
                record(*samples, megabytes)
        if not HELD:
            return
        half = min(rates) / 2
        direct, *through = (latency(port, half) for port in [SERVICE, *ports])
        for at, name in enumerate(("p50", "p99")):
            row(f"{mode}: added {name} at {half:,.0f}/s, ms", [each[at] - direct[at] for each in through], min, 3)
        # The other two have no garbage collector and grow evenly, so a quarter of the connections shows their cost.
        outbound, inbound = zip(*map(memory, ports, sidecars, (HELD, HELD // 4, HELD // 4)))
        row(f"{mode}: KB for each of {HELD:,} connections, caller's side", outbound, min, 1)
        # With requests, the few connections between the sidecars are shared.
        if mode == "tcp":
            row("tcp: the same, service's side", inbound, min, 1)


resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
os.sched_setaffinity(0, {CLIENT_CORE})
with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as running:
    os.chdir(folder)
    AGENT, SERVICE = free_port(), free_port()
    start(running, CLIENT_CORE, BINARY, "agent", "-dev", "-log-level=error",
          f"-hcl=ports {{ http = {AGENT}, server = {free_port()}, serf_lan = {free_port()}, serf_wan = -1, dns = -1, grpc = -1, grpc_tls = -1 }}")
    for owner in ("web", "db"):
        leaf = json.loads(http(AGENT, f"/v1/agent/connect/ca/leaf/{owner}"))
        write(f"{owner}.pem", leaf["CertPEM"] + leaf["PrivateKeyPEM"])
    write("root.pem", json.loads(http(AGENT, "/v1/agent/connect/ca/roots"))["Roots"][0]["RootCert"])
    write("megabyte", "x" * 1_000_000)
    run_nginx(running, CLIENT_CORE, "service", f"http {{ server {{ listen 127.0.0.1:{SERVICE}; location / {{ return 200 {'x' * 128}; }} location /megabyte {{ root .; sendfile on; }} }} }}")
    print("| two hops | Praetor | HAProxy | nginx | ratio to the better one |\n|---|---|---|---|---|")
    if HELD:
        compare("tcp")
    compare("http")
