"""One host: its files, its process and its API. All paths are in the life's own directory."""

import http.client
import json
import os
import shutil
import ssl
import subprocess
import time
import uuid
from contextlib import suppress
from pathlib import Path

from clients import HTTPS_PORT, Api
from history import Failure, now

HOME = Path("/run/life")
# Consul may take two minutes to bring a change into its catalog.
PATIENCE = 150


class Finding(Exception):
    """The life has not gone as it must."""


def await_none(what, complaints, limit=PATIENCE):
    """Waits until a function has nothing to complain of."""
    deadline, pause = now() + limit, 0.05
    while True:
        try:
            last = complaints()
        except Failure as failure:
            last = failure
        if not last:
            return
        if now() > deadline:
            raise Finding(f"waited {limit} s for {what}:\n{last}")
        time.sleep(pause := min(pause * 1.5, 1))


def answer(what, request):
    """Repeats a request until it does not fail."""
    answers = []
    await_none(what, lambda: answers.append(request()))
    return answers[0]


def secret(name):
    return str(uuid.uuid5(uuid.NAMESPACE_DNS, name))


class Host:
    def __init__(self, name, options, persists=False, enrolls=False, expects=0):
        self.name, self.options, self.persists, self.enrolls = name, options, persists, enrolls
        self.server = name.startswith("s")
        self.address = f"127.0.0.{int(name[1:]) + (10 if self.server else 100)}"
        self.folder, self.data, self.process = HOME / f"{name}.d", HOME / name, None
        # Why a switch may be refused for this host, until it loads its files.
        self.causes = set()
        self.agent_token, self.has_stored_token, self.services, self.told = name, False, {}, {}
        self.tokens = {"agent": secret(name), "default": secret("default")}
        self.settings = {
            "node_name": name, "data_dir": str(self.data), "bind_addr": self.address, "client_addr": self.address,
            "server": self.server, "bootstrap_expect": expects, "retry_interval": "1s", "disable_update_check": True,
            "encrypt": "A" * 43 + "=", "connect": {"enabled": True}, "node_meta": {"rack": "0"},
            "acl": {"enabled": True, "default_policy": "deny", "enable_token_persistence": persists, "tokens": self.tokens},
            "ca_file": f"{options.stock}/ca.pem", "verify_outgoing": True, "verify_server_hostname": True,
            "ports": {"http": -1 if enrolls else 8500, "https": HTTPS_PORT},
            "performance": {"raft_multiplier": 1, "leave_drain_time": "10ms"},
            "limits": {"https_handshake_timeout": "20s", "rpc_handshake_timeout": "20s"},
            "auto_encrypt": {"allow_tls": self.server, "tls": enrolls},
        }
        if self.server:
            self.settings["autopilot"] = {"server_stabilization_time": "1ms", "last_contact_threshold": "5s", "cleanup_dead_servers": False}
            self.tokens["master"] = secret("management")
        self.folder.mkdir()
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.tls.check_hostname, self.tls.verify_mode = False, ssl.CERT_NONE
        self.tls.load_cert_chain(options.stock / "client0.pem")
        self.reader = self.api()
        if not enrolls:
            self.install_certificate(0, "own.pem")

    def write(self, name, content):
        (self.folder / "new").write_text(json.dumps(content, indent=1))
        (self.folder / "new").rename(self.folder / f"{name}.json")

    def remove(self, name):
        (self.folder / f"{name}.json").unlink(missing_ok=True)

    def save(self, **settings):
        self.settings.update(settings)
        self.write("agent", self.settings)

    def install_certificate(self, number, name):
        shutil.copy(self.options.stock / f"{'server' if self.server else 'client'}{number}.pem", self.folder / "new")
        path = str((self.folder / "new").rename(self.folder / name))
        self.save(cert_file=path, key_file=path, verify_incoming=True)

    def api(self, token="management", https=False):
        api = Api(token and secret(token), self.address)
        if https or self.enrolls:
            api.connection = http.client.HTTPSConnection(self.address, HTTPS_PORT, timeout=20, context=self.tls)
        return api

    def get(self, path):
        return self.reader.get(path).body

    def read(self, path):
        return answer(f"GET {path} at {self.name}", lambda: self.get(path))

    def put(self, path, body=None, **way):
        """Only for requests that can be repeated: on a busy machine an election may come at any time."""
        answer(f"PUT {path} at {self.name}", lambda: self.api(**way).put(path, body))

    def create_token(self, name, policy):
        token = {"AccessorID": secret(secret(name)), "SecretID": secret(name), "Description": name, "Policies": [{"Name": policy}]}
        await_none(f"the token {name}", lambda: self.api().get(f"acl/token/{token['AccessorID']}", (200, 403, 404)).status != 200
                   and not self.api().put("acl/token", token))

    def save_snapshot(self):
        """As the guide says before a restart. Without one, a server knows no token until it has applied its log."""
        api = self.api()
        api.connection.request("GET", "/v1/snapshot?stale", headers=api.headers)
        api.connection.getresponse().read()

    def start(self, servers, program="front"):
        """The program is `consul`, `front` or `praetor`."""
        self.remove("typo")
        self.remove("needs-restart")
        self.causes.clear()
        self.save(retry_join=[server.address for server in servers if server != self])
        self.program = program
        self.spawn()

    def spawn(self):
        command = [self.options.consul if self.program == "consul" else self.options.praetor, "agent", f"-config-dir={self.folder}"]
        variables = {"PRAETOR_MOVE_FROM": str(self.options.consul)} if self.program == "front" else {}
        with (HOME / f"{self.name}.log").open("a") as log:
            self.log_start = log.tell()
            self.process = subprocess.Popen(command, env=os.environ | variables, stdout=log, stderr=log)

    def log(self):
        """What it has written since its last start."""
        return (HOME / f"{self.name}.log").read_bytes()[self.log_start:].decode(errors="replace")

    def await_ready(self):
        def complaint():
            if self.process.poll() is not None:
                # On a busy machine, a client of Consul 1.7.3 may panic in its first moment.
                if "monitorACLMode" not in self.log().partition("\npanic: ")[2]:
                    raise Finding(f"{self.name} has ended with code {self.process.returncode}")
                self.spawn()
            return not (self.get("acl/token/self?consistent") and self.get("agent/self"))

        await_none(f"{self.name} to reach a leader", complaint)
        self.await_idle()

    def await_idle(self):
        """A front reads the files a moment after its Consul, and tells nobody. It has done so when none of its threads wants to run."""
        def is_busy():
            time.sleep(0.03)
            try:
                return any(") S " not in path.read_text() for path in Path(f"/proc/{self.process.pid}/task").glob("*/stat"))
            except OSError:
                return True

        # One that is never idle has had its turn after ten seconds.
        deadline, quiet = now() + 10, 0
        while quiet < 3 and now() < deadline:
            quiet += not is_busy()

    def children(self):
        """The id of its oldest child, which is Consul, or nothing."""
        return subprocess.run(["pgrep", "-P", str(self.process.pid), "-o"], capture_output=True).stdout.split()

    def kill(self):
        children = self.children()
        self.process.kill()
        self.process.wait()
        # The kernel kills the child, and the first process of the namespace inherits it.
        for child in children:
            with suppress(ChildProcessError):
                os.waitpid(int(child), 0)
