"""The programs that Praetor is compared with."""

import getpass
import uuid
from pathlib import Path

from lab import HTTP_PORT, HTTPS_PORT, Answer, Failure, Lab, Server, find_tool, run

# nginx writes these headers itself, and two that an agent does not send.
COMMON_HEADERS = ("Date", "Content-Type", "Content-Length")
NGINX_HEADERS = {"Server": "nginx", "Connection": "keep-alive"}
# A longer text does not fit into nginx's `return`.
MAX_RETURN_BYTES = 4000
DNS_CACHE: dict[str, object] = {"dns_config": {"use_cache": True}}


def bare_loop(lab: Lab, answer: Answer) -> Server:
    program = lab.folder / "bare_loop"
    run(["cc", "-O2", "-o", program, Path(__file__).with_name("bare_loop.c")])
    address = lab.free_address()
    return verified(lab.start(address, [program, address, HTTP_PORT, lab.write(answer.to_bytes())]), answer)


def nginx(lab: Lab, answer: Answer) -> Server:
    """Starts nginx with one worker, also for TLS. It sends the body of the answer, under a head of the same length."""
    if len(answer.body) <= MAX_RETURN_BYTES:
        headers = fitted_headers(answer, NGINX_HEADERS)
        location, content = "/", f"return 200 '{answer.body.decode()}';"
    else:
        # nginx keeps the file open, and the kernel sends it from its cache without a copy.
        headers = fitted_headers(answer, NGINX_HEADERS | {"Last-Modified": answer.headers["Date"]})
        location = "~ ^/"
        content = f"open_file_cache max=8; sendfile on; tcp_nopush on; etag off; max_ranges 0; alias {lab.write(answer.body)};"
    added = " ".join(f"add_header {name} '{value}';" for name, value in headers.items())
    return verified(start_nginx(lab, f"location {location} {{ {added} {content} }}", "ssl http2"), answer)


def start_nginx(lab: Lab, locations: str, tls_options: str) -> Server:
    """Does not wait for it."""
    address = lab.free_address()
    certificate, key = lab.certificate()
    config = f"""
        daemon off; user {getpass.getuser()}; pid nginx.pid;
        events {{ worker_connections 1024; }}
        http {{
            access_log off; server_tokens off; keepalive_requests 1000000000; default_type application/json;
            {" ".join(f"{kind}_temp_path .;" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))}
            server {{
                listen {address}:{HTTP_PORT}; listen {address}:{HTTPS_PORT} {tls_options};
                ssl_protocols TLSv1.3; ssl_certificate {certificate}; ssl_certificate_key {key};
                {locations}
            }}
        }}"""
    return lab.start(address, [find_tool("nginx"), "-p", lab.folder, "-e", "stderr", "-c", lab.write(config)])


def fitted_headers(answer: Answer, own: dict[str, str]) -> dict[str, str]:
    """The agent's headers for nginx to add. The last ones make room for nginx's own, and padding fills the rest."""
    common = {name: answer.headers[name] for name in COMMON_HEADERS}
    added = {name: value for name, value in answer.headers.items() if name not in common}
    while (room := len(answer.to_bytes()) - len(Answer(common | own | added | {"X-Pad": ""}, answer.body).to_bytes())) < 1:
        added.popitem()
    return added | {"X-Pad": "x" * room}


def verified(server: Server, answer: Answer) -> Server:
    server.until("answer", lambda: server.ask("GET", "/any"))
    sent = server.ask("GET", "/any")
    if sent.body != answer.body or len(sent.to_bytes()) != len(answer.to_bytes()):
        raise Failure(f"{server.command[0]} sends {len(sent.to_bytes())} bytes, the agent {len(answer.to_bytes())}")
    return server


def consul_config(secret: str) -> dict[str, object]:
    """ACLs in the words of Consul 1.7, its timing for production, and stale reads of the catalog. Its durability is the default."""
    acl = {"enabled": True, "default_policy": "deny", "enable_token_persistence": True, "tokens": {"master": secret, "agent": secret}}
    return {"acl": acl, "disable_update_check": True, "performance": {"raft_multiplier": 1}, "discovery_max_stale": "1h"}


def consul(lab: Lab) -> Server:
    """Starts a lone server of the Consul in PATH."""
    return lab.server(Path("consul"), consul_config(str(uuid.uuid4())) | DNS_CACHE)


def etcd(lab: Lab) -> Server:
    """Starts one node with its default durability. Its HTTP gateway is on the port of the agents."""
    address = lab.free_address()
    clients, peers = f"http://{address}:{HTTP_PORT}", f"http://{address}:2380"
    command = ["etcd", f"--data-dir={lab.folder / address}", "--logger=zap", "--log-level=error", f"--initial-cluster=default={peers}"]
    command += [f"--listen-client-urls={clients}", f"--advertise-client-urls={clients}"]
    command += [f"--listen-peer-urls={peers}", f"--initial-advertise-peer-urls={peers}"]
    server = lab.start(address, command)
    server.until("accept a write", lambda: server.ask("POST", "/v3/kv/put", {"key": "eA==", "value": "eA=="}))
    return server
