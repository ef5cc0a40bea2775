"""Three servers and two client agents from `praetor init`. Each client runs `api`, and `web` that calls it through the mesh."""

import contextlib
import shutil
import socket
from pathlib import Path
from typing import Any

from Lab.calls import FAILURES, Refused, resolve
from Lab.hosts import Host
from Lab.programs import Agent
from Lab.report import spawn
from Lab.shapes import GIB, Release, Shape
from Lab.shell import run
from Lab.waits import insist, until

MINUTE = 60
HOUR = 60 * MINUTE
DAY = 24 * HOUR
SERVICE_PORT = 8080
UPSTREAM_PORT = 9191


class Member(Agent):
    """An agent with the files that `init` has written."""

    def __init__(self, host: Host, is_server: bool) -> None:
        super().__init__(host, "dc1", is_server)
        self.token = Path("cluster/management.token").read_text().strip()
        self.conf = Path(self.name, "conf").absolute()
        self.data = Path(host.disk.path, "data").absolute()
        shutil.copytree(f"cluster/servers/{host.address}" if is_server else "cluster/clients", self.conf, dirs_exist_ok=True)
        file = self.conf / "consul.hcl"
        file.write_text(file.read_text().replace("/etc/consul.d", str(self.conf)).replace("/opt/consul", str(self.data)))
        self.configure("addresses", {"bind_addr": self.address, "client_addr": f"127.0.0.1 {self.address}"})
        # The token of a server is for the name that it has from `init`.
        if not is_server:
            self.configure("name", {"node_name": self.name})

    def call(self, method: str, path: str, body: Any = None, token: str = "", raw: bool = False) -> Any:
        return super().call(method, path, body, token or self.token, raw)

    def cli(self, *words: str) -> str:
        return self.host.output_of(self.host.release.binary, *words, environment={"CONSUL_HTTP_TOKEN": self.token})

    def findings(self, topic: str) -> list[dict[str, Any]]:
        return [finding for finding in self.get("operator/doctor")["Findings"] if finding["Topic"] == topic]

    def serve(self) -> None:
        """Starts the program behind its services, which tells the name of its host."""
        listener = self.host.socket()
        listener.bind(("127.0.0.1", SERVICE_PORT))
        listener.listen(128)
        spawn(self.answer, listener)

    def answer(self, listener: socket.socket) -> None:
        while True:
            with contextlib.suppress(OSError), listener.accept()[0] as connection:
                connection.sendall(self.name.encode())

    def add_service(self, name: str, upstream_port: int = 0) -> None:
        """Registers a service with a sidecar, which calls `api` if it has a port for that."""
        upstreams = [{"DestinationName": "api", "LocalBindPort": upstream_port}] if upstream_port else []
        service = {"Name": name, "Port": SERVICE_PORT, "Connect": {"SidecarService": {"Proxy": {"Upstreams": upstreams}}}}
        insist(self.put, "agent/service/register", service | {"Check": {"TCP": f"127.0.0.1:{SERVICE_PORT}", "Interval": "2s"}})

    def call_mesh(self, port: int = UPSTREAM_PORT) -> str:
        """Returns the name of the host that has answered."""
        with self.host.socket() as connection:
            connection.settimeout(3)
            connection.connect(("127.0.0.1", port))
            if name := connection.recv(16):
                return name.decode()
        raise Refused(f"the mesh has closed a call from {self.name}")


class Cluster:
    def __init__(self, binary: str) -> None:
        names = ["s1", "s2", "s3", "c1", "c2"]
        hosts = [Host(name, number, Shape(GIB, cores=2, ip_version=4), Release(binary)) for number, name in enumerate(names, 2)]
        run(binary, "init", "-servers", ",".join(host.address for host in hosts[:3]))
        self.servers = [Member(host, is_server=True) for host in hosts[:3]]
        self.clients = [Member(host, is_server=False) for host in hosts[3:]]
        self.agents = self.servers + self.clients
        self.admin = self.servers[0]
        self.age_seconds = 0

    @property
    def day(self) -> int:
        return self.age_seconds // DAY

    def start(self) -> None:
        for group in (self.servers, self.clients):
            for agent in group:
                agent.start()
            for agent in group:
                insist(agent.put, "kv/age")
        until("all servers vote", lambda: sum(peer["Voter"] for peer in self.admin.get("operator/raft/configuration")["Servers"]) == 3)

    def stop(self) -> None:
        for agent in reversed(self.agents):
            agent.stop()

    def furnish(self) -> None:
        insist(self.admin.put, "config", {"Kind": "service-intentions", "Name": "*", "Sources": [{"Name": "*", "Action": "allow"}]})
        for client in self.clients:
            client.serve()
            client.add_service("api")
            client.add_service("web", UPSTREAM_PORT)
        insist(self.try_all)

    def step(self, seconds: int) -> None:
        """Lets time pass on all hosts, so that their timers fire."""
        self.age_seconds += seconds
        for agent in self.agents:
            agent.host.clock.step(seconds, seconds)

    def try_all(self) -> None:
        """Raises a failure unless writes, DNS, leaves and the mesh work at each client."""
        for client in self.clients:
            client.put("kv/age")
            client.get("agent/connect/ca/leaf/native")
            if len(resolve(client, "api.service.consul")) != len(self.clients):
                raise Refused(f"DNS at {client.name} lacks an instance")
            if len({client.call_mesh() for _ in range(4)}) != len(self.clients):
                raise Refused(f"the calls from {client.name} miss an instance")

    def failure(self) -> str:
        """Returns what does not work now; empty if all does."""
        try:
            self.try_all()
        except FAILURES as error:
            return repr(error)
        return ""
