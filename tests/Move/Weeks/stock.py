"""What all lives begin with, made once: certificates, and the data of Consul's servers with policies and tokens."""

import shutil
import subprocess

from configuration import READ_CATALOG
from hosts import Host, await_none

CERTIFICATES = 4
SERVERS, CLIENTS = [f"s{n}" for n in range(1, 7)], [f"c{n}" for n in range(1, 7)]
RULES = {
    "default": READ_CATALOG,
    "program": 'node_prefix "" { policy = "write" } service_prefix "" { policy = "write" }',
    **{name: f'node "{name}" {{ policy = "write" }} service_prefix "" {{ policy = "read" }}' for name in SERVERS + CLIENTS},
}


def make_certificates(folder):
    def issue(name, options):
        command = f"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365 -subj /CN={name} -out {name}.pem"
        subprocess.run(f"{command} {options}".split(), cwd=folder, check=True, capture_output=True)

    issue("ca", "-keyout ca.key")
    # After a reload, Consul verifies servers by a changed domain.
    for role, number in ((role, number) for role in ("server", "client") for number in range(CERTIFICATES)):
        issue(f"{role}{number}", f"-keyout {role}{number}.pem -CA ca.pem -CAkey ca.key -addext basicConstraints=CA:FALSE"
                                 f" -addext subjectAltName=DNS:{role}.dc1.consul,DNS:{role}.dc1.other,DNS:localhost")


def make_servers(options, count):
    servers = [Host(name, options, expects=count) for name in SERVERS[:count]]
    for server in servers:
        server.start(servers, "consul")
    for server in servers:
        server.await_ready()
    for name, rules in RULES.items():
        servers[0].put("acl/policy", {"Name": name, "Rules": rules})
        servers[0].create_token(name, name)
    await_none("the mesh's CA", lambda: not servers[0].get("connect/ca/roots")["Roots"])
    for server in servers:
        await_none("all tokens", lambda server=server: not server.api(CLIENTS[-1]).get("acl/token/self?stale"))
        server.save_snapshot()
    for server in servers:
        server.kill()
        shutil.copytree(server.data, options.stock / str(count) / server.name)
