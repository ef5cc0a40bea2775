"""The random steps before the switch. Each waits for its effect on Consul, and notes whether it gives cause for a refusal."""

import itertools
import random
import shutil
import signal
import socket
import time
from contextlib import suppress

import stock
from history import Failure
from hosts import HOME, Host, await_none, secret

OPEN_PORT = 9000
FILES, TYPO = "its files differ from what runs", "a file has a typo"


def say(text):
    """The clock is that of the agents' logs."""
    print(time.strftime("%T"), text, flush=True)


class Weeks:
    def __init__(self, options, seed):
        self.options, self.dice, self.serials = options, random.Random(seed), itertools.count(1)
        self.server_names, self.client_names = list(stock.SERVERS), list(stock.CLIENTS)
        self.hosts, self.has_lost_majority = [], False
        self.finishes = self.chance(0.3)
        self.application = socket.create_server(("127.0.0.1", OPEN_PORT), backlog=4096)

    @property
    def servers(self):
        return [host for host in self.hosts if host.server]

    def chance(self, share):
        return self.dice.random() < share

    def add(self, names, **traits):
        self.hosts.append(host := Host(names.pop(0), self.options, persists=self.chance(0.5), **traits))
        say(f"{host.name} comes{', with token persistence' * host.persists}{', with auto_encrypt and only HTTPS' * host.enrolls}")
        for _ in range(self.dice.randrange(3)):
            self.write_service(host)
        return host

    def add_client(self):
        host = self.add(self.client_names, enrolls=self.chance(0.5) and not any(host.enrolls for host in self.hosts))
        host.start(self.servers)
        return host

    def begin(self):
        count = 3 if self.chance(0.35) else 1
        shutil.copytree(self.options.stock / str(count), HOME, dirs_exist_ok=True)
        for server in [self.add(self.server_names, expects=count) for _ in range(count)]:
            server.start(self.servers)
        for server in self.servers:
            server.await_ready()
        for client in [self.add_client() for _ in range(self.dice.choice((1, 1, 2)))]:
            client.await_ready()
        self.write_key(self.hosts[0])

    def play(self):
        edits = {self.write_service: 5, self.write_check: 2, self.remove_file: 2, self.write_meta: 2, self.write_restart_key: 2,
                 self.write_certificate: 2, self.write_default_token: 1}
        others = {self.reload: 2, self.write_typo: 1, self.register: 4, self.deregister: 2, self.update_ttl: 3, self.maintain: 2,
                  self.set_default_token: 1, self.replace_agent_token: 2, self.write_key: 1, self.crash: 1.2, self.change_clients: 1,
                  self.replace_servers: 0.6}
        for step in self.dice.choices([*edits, *others], [*edits.values(), *others.values()], k=self.dice.randint(6, 24)):
            step(host := self.dice.choice(self.hosts))
            if step in edits and self.chance(0.7):
                self.reload(host)

    def pick(self, names):
        """Throws the dice once, however many there are."""
        names, throw = sorted(names), self.dice.random()
        return names[int(throw * len(names))] if names else None

    def check(self, id_key):
        name = f"{(kind := self.dice.choice(('ttl', 'ttl', 'open', 'shut')))}{next(self.serials)}"
        if kind == "ttl":
            return {id_key: name, "name": name, "ttl": "1h", "status": self.dice.choice(("passing", "critical"))}
        return {id_key: name, "name": name, "tcp": f"127.0.0.1:{OPEN_PORT + (kind == 'shut')}", "interval": "2s"}

    def service(self, check_id_key):
        serial = next(self.serials)
        service = {"id": f"web{serial}", "name": f"web-{serial % 3}", "port": 7000 + serial, "tags": ["first"],
                   "checks": [self.check(check_id_key) for _ in range(self.dice.randrange(3))]}
        if self.chance(0.25):
            # A port that the agent chooses may change at a restart.
            service["connect"] = {"sidecar_service": {"port": 22000 + serial} if self.finishes or self.chance(0.5) else {}}
        return service

    def write_service(self, host):
        if (name := self.pick(host.services)) and self.chance(0.4):
            service = host.services[name] | {"tags": [f"v{next(self.serials)}"], "meta": {"changed": "yes"}}
        else:
            service = self.service("id")
        say(f"{host.name}: file with the service {service}")
        host.services[service["id"]] = service
        host.write(f"has-{service['id']}", {"service": service | {"token": secret("program")}})
        host.causes.add(FILES)

    def write_check(self, host):
        say(f"{host.name}: file with the check {(check := self.check('id'))}")
        host.write(f"has-{check['id']}", {"check": check | {"token": secret("program")}})
        host.causes.add(FILES)

    def remove_file(self, host):
        if name := self.pick(path.stem.removeprefix("has-") for path in host.folder.glob("has-*")):
            say(f"{host.name}: the file of {name} is removed")
            host.remove(f"has-{name}")
            host.services.pop(name, None)
            host.causes.add(FILES)

    def write_meta(self, host):
        host.save(node_meta={self.dice.choice(("rack", "zone")): str(next(self.serials))})
        say(f"{host.name}: file with the node meta {host.settings['node_meta']}")
        host.causes.add(FILES)

    def write_restart_key(self, host):
        keys = [{"domain": "other"}, {"ports": {"dns": 8653}}]
        # An abort starts a server's Consul again, which these would put out of its cluster.
        keys += [] if host.server else [{"advertise_addr_wan": "127.0.1.1"}, {"node_id": secret(f"id of {host.name}")}]
        say(f"{host.name}: file with {(key := self.dice.choice(keys))}, which needs a restart")
        host.write("needs-restart", key)

    def write_certificate(self, host):
        if not host.enrolls:
            number, name = self.dice.randrange(1, stock.CERTIFICATES), self.dice.choice(("own.pem", "other.pem"))
            say(f"{host.name}: file {name} with the certificate {number}")
            host.install_certificate(number, name)

    def new_token(self, host, policy):
        host.create_token(name := f"{policy}-{next(self.serials)}", policy)
        # An agent would remember that a late follower did not know it.
        await_none(f"all servers to know {name}", lambda: not all(each.api(name).get("acl/token/self?stale") for each in self.servers))
        return name

    def write_default_token(self, host):
        say(f"{host.name}: file with the token {(name := self.new_token(host, 'default'))}")
        host.tokens["default"] = secret(name)
        host.save()

    def set_default_token(self, host):
        if host.persists or not host.enrolls:
            say(f"{host.name}: API sets the token {(name := self.new_token(host, 'default'))}")
            host.put("agent/token/default", {"Token": secret(name)})

    def replace_agent_token(self, host):
        old, host.agent_token = host.agent_token, self.new_token(host, host.name)
        by_api = host.has_stored_token or (self.chance(0.5) and (host.persists or not host.enrolls))
        host.has_stored_token = by_api and host.persists
        say(f"{host.name}: {'API sets' if by_api else 'file with'} the agent token {host.agent_token}; the old one is deleted")
        if not host.has_stored_token:
            host.tokens["agent"] = secret(host.agent_token)
            host.save()
        if by_api:
            host.put("agent/token/agent", {"Token": secret(host.agent_token)})
        else:
            self.reload(host)
        await_none(f"the end of {old}", lambda: not host.api().send("DELETE", f"acl/token/{secret(secret(old))}", None, (200,)))

    def write_typo(self, host):
        say(f"{host.name}: file with a typo, until its next reload or start")
        host.write("typo", {"service": {"name": "typo", "prot": 80}})
        host.causes.add(TYPO)

    def reload(self, host):
        way = self.dice.choice(("HTTPS" if host.enrolls else "HTTP", "HTTPS", "SIGHUP"))
        say(f"{host.name}: reload by {way}")
        host.remove("typo")
        host.causes.clear()
        if way == "SIGHUP":
            # A signal has no answer, so the node meta must show its effect.
            host.write("signal", {"node_meta": {"signal": (mark := str(next(self.serials)))}})
            host.process.send_signal(signal.SIGHUP)
            await_none(f"{host.name} to follow SIGHUP", lambda: host.get("agent/self")["Meta"].get("signal") != mark)
        else:
            host.put("agent/reload", https=way == "HTTPS")
        host.await_idle()

    def register(self, host):
        kind, body = ("service", self.service("checkid")) if self.chance(0.7) else ("check", self.check("id"))
        if kind == "check" and self.chance(0.5):
            body["serviceid"] = self.running_service(host)
        say(f"{host.name}: API registers the {kind} {body}")
        host.put(f"agent/{kind}/register", body, token="program")

    def running_service(self, host):
        return self.pick(name for name in host.read("agent/services") if "sidecar" not in name)

    def deregister(self, host):
        if name := self.running_service(host):
            say(f"{host.name}: API deregisters {name}")
            host.put(f"agent/service/deregister/{name}", token="program")
            if name in host.services:
                host.causes.add(FILES)

    def update_ttl(self, host):
        if name := self.pick(name for name in host.read("agent/checks") if name.startswith("ttl")):
            say(f"{host.name}: {name} is told to {(verb := self.dice.choice(('pass', 'warn', 'fail')))}")
            host.put(f"agent/check/{verb}/{name}", token="program")
            host.told[name] = verb

    def maintain(self, host):
        name = self.chance(0.7) and self.running_service(host)
        is_on = (f"_service_maintenance:{name}" if name else "_node_maintenance") in host.read("agent/checks")
        say(f"{host.name}: maintenance of {name or 'the node'} {'ends' if is_on else 'begins'}")
        host.put(f"agent/{f'service/maintenance/{name}' if name else 'maintenance'}?enable={not is_on}&reason=work", token="program")

    def write_key(self, host):
        host.put(f"kv/key{next(self.serials)}", 1)

    def crash(self, host):
        if host.server:
            host.save_snapshot()
        self.restart(host, "front")
        # Consul 1.7.3 forgets what the TTL checks of its services were told, until their programs report again.
        for name in host.told.keys() & host.read("agent/checks"):
            host.put(f"agent/check/{host.told[name]}/{name}", token="program")

    def restart(self, host, program):
        say(f"{host.name} is killed, and starts as {program}")
        host.kill()
        host.start(self.servers, program)
        host.await_ready()

    def retire(self, host, dies):
        say(f"{host.name} {'dies' if dies else 'leaves'} for good")
        self.hosts.remove(host)
        if not dies:
            # The agent may end before it has answered.
            with suppress(Failure):
                host.api().put("agent/leave")
        host.kill()
        if host.server:
            self.await_voters(gone=host)

    def await_voters(self, gone=None):
        def strangers():
            voters = {row["Node"] for row in self.servers[0].get("operator/raft/configuration")["Servers"] if row["Voter"]}
            # A force-leave can circle in the gossip of Consul 1.7.3 for ever. And a leader adds a server again while it seems alive.
            if gone and any((row["Name"], row["Status"]) == (gone.name, 1) for each in self.servers for row in each.get("agent/members")):
                return f"{gone.name} seems alive"
            if gone and gone.name in voters:
                self.servers[0].api().send("DELETE", f"operator/raft/peer?address={gone.address}:8300", None, (200,))
            return voters ^ {server.name for server in self.servers}

        await_none("Consul's voters to be its servers", strangers)

    def change_clients(self, _):
        clients = [host for host in self.hosts if not host.server]
        if len(clients) == 2:
            self.retire(self.dice.choice(clients), dies=self.chance(0.5))
        elif self.client_names:
            self.add_client().await_ready()

    def replace_servers(self, _):
        """New servers that get their fronts only after the old ones have gone cannot keep Praetor's majority."""
        size = len(self.servers)
        old = self.dice.sample(self.servers, min(self.dice.randint(1, 2), size, len(self.server_names)))
        program = self.dice.choice(("consul", "front"))
        new = [self.add(self.server_names) for _ in old]
        for host in new:
            say(f"{host.name} starts as {program}")
            host.start(self.servers, program)
        for host in new:
            host.await_ready()
        self.await_voters()
        for host in old:
            self.retire(host, dies=size > 1 and self.chance(0.4))
        for host in new if program == "consul" else ():
            self.crash(host)
        self.has_lost_majority |= 2 * len(old) > size
