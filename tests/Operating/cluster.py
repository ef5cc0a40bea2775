"""A cluster of init on loopback, and what is true of it. Each host has a folder in place of /etc/consul.d."""

import base64
import contextlib
import http.client
import json
import os
import re
import shutil
import subprocess
import time
from pathlib import Path

PATIENCE = 60
SETTINGS = 'gossip_lan { probe_interval = "500ms", suspicion_mult = 3 }, retry_interval = "1s"'


class Finding(Exception):
    """Something that the product has got wrong."""


def until(what, holds, patience=PATIENCE):
    deadline = time.monotonic() + patience
    while True:
        with contextlib.suppress(OSError, http.client.HTTPException):
            if result := holds():
                return result
        if time.monotonic() > deadline:
            raise Finding(what() if callable(what) else f"never: {what}")
        time.sleep(0.3)


def await_equal_states(server, token):
    """The servers of a datacenter must find their states equal, unless there is only one."""
    def comparison():
        status, body = server.ask("GET", "operator/state", token)
        if status != 200:
            raise OSError(status)
        return json.loads(body)

    first = until("a comparison", comparison)
    if len(first["Servers"]) > 1:
        until("equal states",
              lambda: all(each["Status"] == "equal" and each["Index"] >= first["Index"] for each in comparison()["Servers"]))


class Host:
    def __init__(self, binary, number, is_server):
        self.binary, self.address, self.is_server = binary, f"127.0.1.{number}", is_server
        self.name = f"server-127-0-1-{number}" if is_server else f"c{number}"
        self.folder, self.process = Path(self.address).resolve(), None
        self.flags, self.variables = [], {}
        self.datacenter = "dc1"

    def install(self, directory: Path = Path("cluster")) -> None:
        shutil.copytree(directory / (f"servers/{self.address}" if self.is_server else "clients"), self.folder)
        # An adopted directory has this name.
        for file in self.folder.glob("consul.init.hcl"):
            file.rename(self.folder / "consul.hcl")
        self.localize()

    def copy_from(self, other: "Host") -> None:
        self.put({"consul.hcl": other.read("consul.hcl").replace(str(other.folder), str(self.folder))})
        self.put({"tls/ca.pem": other.read("tls/ca.pem")})

    def localize(self) -> None:
        text = self.read("consul.hcl").replace("/etc/consul.d", str(self.folder)).replace("/opt/consul", f"{self.folder}.data")
        (self.folder / "consul.hcl").write_text(text)

    def start(self):
        flags = [f"-config-dir={self.folder}", f"-node={self.name}", f"-bind={self.address}", f"-client={self.address}", f"-hcl={SETTINGS}"]
        with open(f"{self.name}-{self.address}.log", "a") as log:
            self.process = subprocess.Popen([self.binary, "agent", *flags, *self.flags], stdout=log, stderr=log,
                                            env=os.environ | self.variables)
        Path(f"{self.folder}.pid").write_text(str(self.process.pid))

    def stop(self):
        self.process.kill()
        self.process.wait()

    def read(self, name):
        return (self.folder / name).read_text()

    def files(self):
        return {file.relative_to(self.folder): file.read_text() for file in self.folder.glob("**/*.*") if file.name[0] != "."}

    def put(self, files):
        """As configuration management does: it replaces the files, and has the agent reload."""
        for name, text in files.items():
            (self.folder / ".new").write_text(text)
            (self.folder / ".new").replace(self.folder / name)
        (self.folder / "consul.hcl").touch()

    def setting(self, key):
        return re.search(rf'^ *{key} *= "(.*)"', self.read("consul.hcl"), re.MULTILINE)[1]

    def authorities(self):
        return set(re.findall(r"BEGIN CERTIFICATE-+\n(.*?)\n-+END", self.read("tls/ca.pem"), re.DOTALL))

    def trusts(self, server):
        command = ["openssl", "verify", "-CAfile", self.folder / "tls/ca.pem", server.folder / "tls/server.pem"]
        return subprocess.run(command, capture_output=True).returncode == 0

    def ask(self, method, path, token, body=None):
        with contextlib.closing(http.client.HTTPConnection(self.address, 8500, timeout=20)) as connection:
            connection.request(method, f"/v1/{path}", body, {"X-Consul-Token": token})
            answer = connection.getresponse()
            return answer.status, answer.read()


class Cluster:
    def __init__(self, binary, servers, clients, flags=()):
        self.binary = binary
        self.servers = [Host(binary, 1 + each, True) for each in range(servers)]
        self.clients = [Host(binary, 11 + each, False) for each in range(clients)]
        self.away = []
        self.run("init", "-servers=" + ",".join(server.address for server in self.servers))
        self._tokens = [Path("cluster/management.token").read_text().strip()]
        for host in self.live:
            host.flags = [*flags]
            host.install()
            host.start()
        until("all report", lambda: sum("uses" in each["Tags"] for each in self.json("agent/members")) == len(self.live))
        until("all vote", lambda: sum(each["Voter"] for each in self.json("operator/raft/configuration")["Servers"]) == servers)

    @property
    def live(self):
        return [host for host in self.servers + self.clients if host not in self.away]

    def command(self, *words):
        has_ssh = words[0] == "evict" or words[1] in ("gossip", "tokens", "ca", "-sync") or words[1].startswith("-add-")
        return [self.binary, *words, *([f"-ssh=sed s,/etc/consul.d,{Path.cwd()}/%a, | sh", "-timeout=40s"] if has_ssh else [])]

    def run(self, *words):
        done = subprocess.run(self.command(*words), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        return done.returncode, done.stdout

    def accepts(self, token):
        status = until("an answer", lambda: next((each for each in [self.servers[0].ask("GET", "acl/token/self?consistent", token)[0]]
                                                  if each != 500), None))
        return status == 200

    @property
    def token(self):
        """A management token that works, from any copy of the directory."""
        self._tokens += [text for file in Path().glob("*/management.token") if (text := file.read_text().strip()) not in self._tokens]
        return next((token for token in reversed(self._tokens) if self.accepts(token)), "")

    def json(self, path):
        status, body = self.servers[0].ask("GET", path, self.token)
        if status not in (200, 404):
            raise OSError(f"{path}: {status} {body!r}")
        return json.loads(body) if status == 200 else None

    def keys(self):
        return until("a keyring", lambda: {key for pool in self.json("operator/keyring") for key in pool["Keys"]})

    def is_alive(self, host):
        return any(each["Name"] == host.name and each["Status"] == 1 for each in self.json("agent/members"))

    def unfinished(self):
        entry = until("the journal", lambda: self.json("kv/praetor/init") or [{"Value": ""}])[0]
        return base64.b64decode(entry["Value"]).decode().split(" ")[2:]

    def faults(self):
        """What is broken in the files of the live hosts, by the topic of the finding that must tell it."""
        keys, faults = self.keys(), {}
        for host in self.live:
            if not all(self.accepts(host.setting(name)) for name in ("agent", "dns")):
                faults["tokens"] = f"{host.name} has a dead token"
            if host.setting("encrypt") not in keys:
                faults["encryption"] = f"{host.name} has a dead gossip key"
            if not all(host.trusts(server) for server in self.servers):
                faults["certificates"] = f"{host.name} refuses the certificate in a server's file"
        return faults | ({"settings": "a change is unfinished"} if self.unfinished() else {})

    def findings(self):
        topics = ("certificates", "members", "tokens", "encryption", "settings")
        return [each for each in self.json("operator/doctor")["Findings"] if each["Topic"] in topics]
