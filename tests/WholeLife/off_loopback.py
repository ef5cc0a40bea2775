"""Tries the branches of the product that a loopback address skips. `outages.py` has the one for silent machines."""

import json
import socket
from pathlib import Path

from Lab.backends import WEB_PORT
from Lab.calls import exchange, family_of, with_port
from Lab.hosts import Host
from Lab.programs import Agent
from Lab.report import say, violation
from Lab.shapes import GIB, Release, Shape
from Lab.shell import run
from Lab.waits import insist, until
from layout import Way, meshed

UDP_PORT = 9002
FIRST_EXPOSED_PORT = 21500


class OffLoopback:
    """A lone server without ACLs, and a second host. Each method named try_... is one branch."""

    def __init__(self, binary, ip_version):
        shape = Shape(GIB, 2, ip_version)
        self.binary = binary
        self.own = Host(f"own{ip_version}", 20 + ip_version, shape, Release(binary))
        self.other = Host(f"other{ip_version}", 21 + ip_version, shape, Release(binary))
        self.agent = Agent(self.own, "dc1", is_server=True)

    def play(self):
        self.agent.environment |= {"HTTP_PROXY": with_port(self.own.hub, WEB_PORT), "NO_PROXY": f"{self.own.address},{self.own.hub}"}
        self.agent.configure("agent", self.settings(bootstrap_expect=1, connect={"proxy": "built-in"}))
        self.agent.start()
        insist(self.agent.put, "kv/ready")
        names = [name for name in dir(self) if name.startswith("try_")]
        for name in names:
            getattr(self, name)()
        self.agent.stop()
        self.agent.judge_log()
        say(f"tried {len(names)} branches off loopback with IPv{self.own.shape.ip_version}")

    def settings(self, **more):
        return {"server": True, "data_dir": f"{self.own.disk.path}/data", "bind_addr": self.own.address, "client_addr": "::"} | more

    def command(self, host, *arguments):
        return host.output_of(self.binary, *arguments)

    def validate(self, host, **more):
        file = Path(host.name, "validated.json")
        file.write_text(json.dumps(self.settings(**more)))
        return self.command(host, "validate", file)

    def await_check(self, name, status, output):
        def has_result():
            check = self.agent.get("agent/checks")[name]
            return check["Status"] == status and output in check["Output"]

        until(f"the check {name} at {self.agent.name} is {status} with '{output}'", has_result)

    def try_validate_knows_the_addresses_of_its_host(self):
        expect("no interface has the address", self.validate(self.other), but_not=self.validate(self.own))

    def try_a_recursor_is_ignored_only_on_the_host_of_the_agent(self):
        recursors = [with_port(self.own.address, 8600)]
        elsewhere = self.validate(self.other, recursors=recursors)
        expect("it is this agent itself", self.validate(self.own, recursors=recursors), but_not=elsewhere)

    def try_acls_without_tls_get_a_warning(self):
        on_loopback = self.validate(self.own, acl={"enabled": True}, bind_addr="127.0.0.1")
        expect("protects the server port only with", self.validate(self.own, acl={"enabled": True}), but_not=on_loopback)

    def try_an_open_grpc_port_gets_a_warning(self):
        until("the log warns of the open gRPC port", lambda: "every program that reaches ports.grpc_tls" in self.agent.log.read_text())

    def try_a_check_of_another_host_takes_the_http_proxy(self):
        url = f"http://{with_port(self.other.address, WEB_PORT)}/"
        insist(self.agent.put, "agent/check/register", {"Name": "proxied", "HTTP": url, "Interval": "1s"})
        self.await_check("proxied", "passing", f"served {url}")

    def try_a_udp_refusal_counts_although_the_next_host_is_silent(self):
        name = f"{self.own.name}-pair.test"
        # The resolver keeps this order, because the first address has the longer prefix in common with that of the agent.
        with open("hosts", "a") as names:
            names.write(f"{self.other.address} {name}\n{self.own.hub} {name}\n")
        with socket.socket(family_of(self.own.hub), socket.SOCK_DGRAM) as silent:
            silent.bind((self.own.hub, UDP_PORT))
            insist(self.agent.put, "agent/check/register", {"Name": "udp", "UDP": f"{name}:{UDP_PORT}", "Interval": "1s", "Timeout": "1s"})
            self.await_check("udp", "critical", "refused")

    def try_an_exposed_check_admits_only_its_own_host(self):
        service = meshed(self.own, "exposed", 1)
        service["connect"]["sidecar_service"]["proxy"]["expose"] = {"checks": True}
        insist(self.agent.put, "agent/service/register", service)
        self.await_check("service:exposed-1", "passing", with_port(self.own.address, FIRST_EXPOSED_PORT))
        try:
            status, _ = exchange(self.own.address, FIRST_EXPOSED_PORT, "GET", "/health/exposed-1")
        except OSError:
            return
        if status == 200:
            violation(f"an exposed check of {self.own.name} answers another host")

    def try_a_probe_takes_the_listener_only_on_the_host_of_the_caller(self):
        ways = [Way(self.own.name, 9192, "web", "db")]
        for number, name in enumerate(("web", "db"), 2):
            service = meshed(self.own, name, number, ways, check={"ttl": "1h", "status": "passing"})
            insist(self.agent.put, "agent/service/register", service)
        probe = ["connect", "explain", "-probe", f"-http-addr={with_port(self.own.address, 8500)}", "web", "db"]
        listener = f"the listener {with_port(self.own.address, 9192)}"
        until("a probe takes the listener", lambda: listener in self.command(self.own, *probe))
        until("a probe from afar dials by itself", lambda: "not known to be on this machine" in self.command(self.other, *probe))

    def try_a_client_agent_of_init_finds_its_address(self):
        # With IPv6, it takes the interface of the default route.
        run("ip", "-n", self.other.name, "route", "add", "default", "via", self.other.hub)
        folder = Path(self.other.name, "init")
        run(self.binary, "init", f"-servers={self.own.address}", f"-dir={folder}")
        lines = [line for file in folder.glob("client*/*.hcl") for line in file.read_text().splitlines() if line.startswith("bind_addr")]
        client = Agent(self.other, "dc1", is_server=False)
        Path(client.name, "conf", "bind.hcl").write_text(lines[0])
        client.configure("agent", {"data_dir": f"{self.other.disk.path}/data", "client_addr": "::", "leave_on_terminate": False})
        client.start()
        expect(self.other.address, insist(client.get, "agent/self")["Member"]["Addr"])
        client.stop()


def expect(text, output, but_not=""):
    if text not in output:
        violation(f"'{text}' is missing in: {output}")
    if text in but_not:
        violation(f"'{text}' is wrong in: {but_not}")
