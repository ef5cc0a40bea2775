"""Starts processes on loopback addresses of their own, reads what they use, and ends them."""

import contextlib
import http.client
import json
import os
import random
import re
import shutil
import signal
import socket
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

HTTP_PORT, HTTPS_PORT = 8500, 8501
PATIENCE_SECONDS = 60


class Failure(Exception):
    """A measurement that must not count."""


@dataclass
class Answer:
    headers: dict[str, str]
    body: bytes

    def to_bytes(self) -> bytes:
        lines = "".join(f"{name}: {value}\r\n" for name, value in self.headers.items())
        return f"HTTP/1.1 200 OK\r\n{lines}\r\n".encode() + self.body


@dataclass
class Server:
    """A process that answers HTTP at its address. Requests carry its token."""

    address: str
    command: list[str]
    log: Path
    environment: Mapping[str, str]
    token: str = ""
    pinning: Sequence[str] = ()
    process: subprocess.Popen[bytes] = field(init=False)

    def start(self) -> None:
        inherited = {name: value for name, value in os.environ.items() if not name.startswith(("CONSUL_", "ETCD_"))}
        # Consul would ask its maker for updates.
        inherited["CHECKPOINT_DISABLE"] = "1"
        with self.log.open("ab") as log:
            command = [*self.pinning, *self.command]
            self.process = subprocess.Popen(command, stdout=log, stderr=log, env={**inherited, **self.environment}, process_group=0)

    def kill(self) -> None:
        """Kills the process and its children, such as the workers of nginx."""
        if self.process.returncode is None:
            os.killpg(self.process.pid, signal.SIGKILL)
            self.process.wait()

    def ask(self, method: str, path: str, body: object = None) -> Answer:
        """Sends one request on a new connection. A body other than a string is sent as JSON. Any status but 200 is a failure."""
        text = body if body is None or isinstance(body, str) else json.dumps(body)
        with contextlib.closing(http.client.HTTPConnection(self.address, HTTP_PORT, timeout=PATIENCE_SECONDS)) as connection:
            connection.request(method, path, text, {"X-Consul-Token": self.token} if self.token else {})
            response = connection.getresponse()
            content = response.read()
        if response.status != 200:
            raise Failure(f"{method} {path} at {self.address}: {response.status} {content[:200]!r}")
        headers = {name: value for name, value in response.getheaders() if name != "Transfer-Encoding"}
        return Answer(headers | {"Content-Length": str(len(content))}, content)

    def json(self, method: str, path: str, body: object = None) -> Any:
        return json.loads(self.ask(method, path, body).body)

    def until(self, what: str, is_done: Callable[[], object], pause_seconds: float = 0.05) -> None:
        """Repeats a question until its result is true. Failed requests are repeated, too."""
        deadline = time.monotonic() + PATIENCE_SECONDS
        while self.process.poll() is None and time.monotonic() < deadline:
            with contextlib.suppress(OSError, http.client.HTTPException, Failure):
                if is_done():
                    return
            time.sleep(pause_seconds)
        raise Failure(f"{self.address} did not come to {what}. Its log ends: {self.log.read_text()[-400:]!r}")

    def until_writable(self) -> None:
        # The pause is short, because this also measures starts.
        self.until("accept a write", lambda: self.json("PUT", "/v1/kv/ready", "x"), 0.001)

    def processor_seconds(self) -> float:
        """User and system time of the process and its living children, to the nanosecond."""
        pid = self.process.pid
        children = map(int, Path(f"/proc/{pid}/task/{pid}/children").read_text().split())
        return sum(map(processor_clock, (pid, *children)))

    def processor_seconds_with_scripts(self) -> float:
        """User and system time of the process, and of the children that have ended. The kernel counts theirs in ticks."""
        fields = Path(f"/proc/{self.process.pid}/stat").read_text().rpartition(")")[2].split()
        return processor_clock(self.process.pid) + sum(map(int, fields[13:15])) / os.sysconf("SC_CLK_TCK")

    def status(self, name: str) -> int:
        """A number of /proc/PID/status. Memory is in KB; RssAnon is the part that is not mapped from files."""
        found = re.search(rf"^{name}:\s+(\d+)", Path(f"/proc/{self.process.pid}/status").read_text(), re.MULTILINE)
        if found is None:
            raise Failure(f"the process at {self.address} has ended")
        return int(found[1])

    def raft_term(self) -> int:
        return int(self.json("GET", "/v1/agent/self")["Stats"]["raft"]["term"])


class Lab:
    """A temporary folder, and the processes that run in it."""

    def __init__(self, folder: Path, network: str) -> None:
        self.folder = folder
        self.servers: list[Server] = []
        self._pinning: list[str] = []
        self._addresses = (f"{network}.{host}" for host in range(1, 255))

    @contextlib.contextmanager
    def apart(self) -> Iterator[None]:
        """Meanwhile, new servers share the first core, and this process has the last one for the load."""
        cores = os.sched_getaffinity(0)
        if len(cores) < 2:
            raise Failure("server and load need a core each")
        self._pinning = ["taskset", "-c", str(min(cores))]
        os.sched_setaffinity(0, {max(cores)})
        try:
            yield
        finally:
            os.sched_setaffinity(0, cores)
            self._pinning = []

    def free_address(self) -> str:
        for address in self._addresses:
            with contextlib.suppress(OSError), socket.create_server((address, HTTP_PORT)):
                return address
        raise Failure(f"no address of the network has port {HTTP_PORT} free")

    def write(self, content: str | bytes, suffix: str = "") -> Path:
        with tempfile.NamedTemporaryFile(dir=self.folder, suffix=suffix, delete=False) as file:
            file.write(content.encode() if isinstance(content, str) else content)
        return Path(file.name)

    def start(self, address: str, command: Sequence[object], environment: Mapping[str, str] | None = None) -> Server:
        server = Server(address, [str(word) for word in command], self.folder / f"{address}.log", environment or {}, pinning=self._pinning)
        server.start()
        self.servers.append(server)
        return server

    def agent(
        self, binary: Path, *flags: str, config: Mapping[str, object] | None = None, environment: Mapping[str, str] | None = None
    ) -> Server:
        """Starts an agent, and does not wait for it."""
        address = self.free_address()
        settings = self.write(json.dumps({"limits": {"http_max_conns_per_client": 10_000}, **(config or {})}), ".json")
        command = [binary, "agent", f"-node=n{address.replace('.', '-')}", f"-bind={address}", f"-client={address}", "-log-level=warn"]
        data = [] if "-dev" in flags else [f"-data-dir={self.folder / address}"]
        return self.start(address, [*command, *data, f"-config-file={settings}", *flags], environment)

    def server(self, binary: Path, config: Mapping[str, object] | None = None, environment: Mapping[str, str] | None = None) -> Server:
        """Starts a lone server with data on disk, and waits until it leads."""
        server = self.agent(binary, "-server", "-bootstrap-expect=1", config=config, environment=environment)
        server.token = management_token(config)
        server.until_writable()
        return server

    def client(self, server: Server, config: Mapping[str, object] | None = None) -> Server:
        """Starts a client agent with the server's release and environment, and waits until it has joined."""
        flags = [f"-retry-join={server.address}", "-retry-interval=1s"]
        agent = self.agent(Path(server.command[0]), *flags, config=config, environment=server.environment)
        agent.token = management_token(config)
        agent.until_writable()
        return agent

    def cluster(
        self, binary: Path, config: Mapping[str, object] | None = None, environment: Mapping[str, str] | None = None
    ) -> list[Server]:
        """Starts three servers. The leader comes first in the result."""
        servers: list[Server] = []
        for _ in range(3):
            joins = [f"-retry-join={other.address}" for other in servers]
            flags = ["-server", "-bootstrap-expect=3", "-retry-interval=1s", *joins]
            servers.append(self.agent(binary, *flags, config=config, environment=environment))
            servers[-1].token = management_token(config)
        return leader_first(servers)

    def certificate(self) -> tuple[Path, Path]:
        """A new self-signed certificate, and its key. That is on P-256, as those of `tls cert create` are."""
        key, certificate = self.write(""), self.write("")
        request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=load -days 2"
        request += " -addext subjectAltName=DNS:load"
        run([*request.split(), "-keyout", key, "-out", certificate])
        return certificate, key

    def tls_config(self) -> dict[str, object]:
        certificate, key = self.certificate()
        return {"ports": {"https": HTTPS_PORT}, "tls": {"https": {"cert_file": str(certificate), "key_file": str(key)}}}


def processor_clock(pid: int) -> float:
    """Reads the clock that clock_getcpuclockid(3) returns on Linux."""
    return time.clock_gettime(~pid << 3 | 2)


def acl_config(secret: str) -> dict[str, object]:
    return {"acl": {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": secret, "agent": secret}}}


def management_token(config: Mapping[str, Any] | None) -> str:
    return str(config["acl"]["tokens"]["agent"]) if config and "acl" in config else ""


def create_token(server: Server, rules: str) -> str:
    """Returns the secret of a new token with one policy."""
    policy = server.json("PUT", "/v1/acl/policy", {"Name": f"load-{random.getrandbits(64)}", "Rules": rules})
    return str(server.json("PUT", "/v1/acl/token", {"Policies": [{"ID": policy["ID"]}]})["SecretID"])


def leader_first(servers: list[Server]) -> list[Server]:
    """Waits until all servers vote and accept writes."""
    for server in servers:
        server.until_writable()
    first = servers[0]

    def voters() -> int:
        return sum(each["Voter"] for each in first.json("GET", "/v1/operator/raft/configuration")["Servers"])

    first.until("see all servers vote", lambda: voters() == len(servers))
    leader = first.json("GET", "/v1/status/leader").split(":")[0]
    return sorted(servers, key=lambda server: server.address != leader)


def run(command: Sequence[object]) -> str:
    """Runs a program to its end, and returns its output."""
    words = [str(word) for word in command]
    done = subprocess.run(words, capture_output=True, text=True)
    if done.returncode != 0:
        raise Failure(f"{words[0]} ended with {done.returncode}: {(done.stdout + done.stderr)[-400:]!r}")
    return done.stdout


def find_tool(name: str) -> str | None:
    return shutil.which(name) or shutil.which(name, path="/usr/sbin")


def choose_network() -> str:
    """The first three bytes of all addresses: the variable NETWORK, or random ones."""
    network = os.environ.get("NETWORK", f"127.{random.randrange(20, 250)}.{random.randrange(256)}")
    if not re.fullmatch(r"127\.\d{1,3}\.\d{1,3}", network) or max(map(int, network.split("."))) > 255:
        raise ValueError(f"NETWORK must be three bytes of a loopback address, such as 127.40.1, not {network!r}")
    return network


@contextlib.contextmanager
def open_lab(network: str) -> Iterator[Lab]:
    # SIGTERM and SIGHUP must end the processes, too.
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    # /tmp may be in memory, where a sync costs nothing.
    with tempfile.TemporaryDirectory(prefix="praetor-load.", dir=os.environ.get("TMPDIR", "/var/tmp")) as folder:
        lab = Lab(Path(folder), network)
        try:
            yield lab
        finally:
            for server in lab.servers:
                server.kill()
