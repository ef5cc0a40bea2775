"""One random sequence of thefts, revocations and restores, with any copy of the directory. What was revoked stays revoked."""

import random
import time
from pathlib import Path

from admin import REPORT_SECONDS, Admin
from cluster import Finding, Host, await_equal_states, until
from directories import Directory
from ledger import secrets_of
from proxies import ConnectProxy, EnvoyStream
from sites import WEB, Sites, counts_on

# The steps, with their weights.
STEPS = {"evict": 8, "restore": 3, "rotate": 3, "other_copy": 3, "leak": 3, "go_away": 3, "proxy": 3, "silence": 2, "mesh_root": 4,
         "adopt_anew": 1, "delete_own": 1}
ROTATIONS = ["rotate tokens", "rotate tokens", "rotate tokens -all", "rotate gossip"]
# Agents renew their certificates within 30 seconds of a new root.
RENEWAL_SECONDS = 33


def plan_of(dice: random.Random, length: int, is_federated: bool) -> list[str]:
    """Most begin with a rotation, from which the directory knows the services' tokens, and end with a restore."""
    kinds = [kind for kind in STEPS if is_federated or kind != "silence"]
    plan = ["rotate"] if dice.random() < 0.7 else []
    plan += dice.choices(kinds, [STEPS[kind] for kind in kinds], k=length - 1)
    return [*plan, "restore" if dice.random() < 0.8 else "other_copy", "settle"]


class Recovery:
    def __init__(self, binary: Path, seed: int):
        self.seed = seed
        self.dice = dice = random.Random(seed)
        self.sites = sites = Sites(binary, servers=dice.choice([1, 1, 1, 3]), is_federated=dice.random() < 0.5)
        self.admin = Admin(sites, random.Random(f"advice {seed}"))
        self.ledger = self.admin.ledger
        self.demands = self.admin.demands
        self.snapshots: list[tuple[str, str]] = []
        self.has_new_root = False
        if dice.random() < 0.5:
            self.admin.working(sites.datacenters[-1])
        self.remember()
        sites.uses_api = {host for host in sites.clients if dice.random() < 0.3}
        sites.give_service_tokens(sites.clients)
        self.remember()

    def play(self, length: int) -> None:
        plan = plan_of(self.dice, length, len(self.sites.datacenters) > 1)
        print(f"{len(self.sites.servers_of('dc1'))} servers, {' and '.join(self.sites.datacenters)}: {' '.join(plan)}")
        for number, step in enumerate(plan):
            print(f"-- {step}")
            # So a step draws the same, whatever the earlier ones have met.
            self.dice = random.Random(f"step {number} of {self.seed}")
            getattr(self, step)()
            self.ledger.expect_refused()
            self.remember()
        await_equal_states(self.sites.servers[0], self.sites.token)
        self.demands.end()

    def remember(self) -> None:
        self.admin.directories.back_up()
        for datacenter in self.sites.datacenters:
            name = f"{datacenter}-{len(self.snapshots)}.snap"
            self.sites.as_operator(datacenter, "snapshot", "save", last=(name,))
            self.snapshots.append((datacenter, name))

    def datacenter(self) -> str:
        return self.dice.choice(self.sites.datacenters)

    def directory(self, datacenter: str, odds_of_backup: float = 0.15) -> Directory:
        backups = [each for each in self.admin.directories.backups if each.datacenter == datacenter]
        if self.dice.random() >= odds_of_backup or not backups:
            return self.admin.working(datacenter)
        backup = self.dice.choice(backups)
        copy = self.admin.directories.copy(backup)
        print(f"{copy.path} is the backup {backups.index(backup)} of {len(backups)}")
        return copy

    def shared_tokens(self, datacenter: str) -> set[str]:
        return {host.setting(name) for host in self.sites.clients_of(datacenter) for name in ("agent", "dns")}

    def rotate(self, command: str = "", datacenter: str = "") -> None:
        command = command or self.dice.choice(ROTATIONS)
        datacenter = datacenter or self.datacenter()
        old = self.demands.gossip_keys() if "gossip" in command else self.shared_tokens(datacenter)
        self.admin.insist(self.directory(datacenter), command)
        self.demands.expect_replaced(command, old)

    def evict(self, datacenter: str = "", flag: str = "") -> None:
        sites = self.sites
        datacenter = datacenter or self.datacenter()
        spared = self.admin.proxy.host if self.admin.proxy else sites.clients_of(datacenter)[0]
        candidates = [host for host in sites.clients_of(datacenter) if host is not spared]
        # In a federation, the CA is replaced by hand.
        if len(sites.servers) == 3 and not sites.servers_of("dc2") and not sites.away:
            candidates.append(sites.servers[-1])
        if not candidates:
            return
        host = self.dice.choice(candidates)
        directory = self.directory(datacenter)
        of_service = {sites.service_token(host)} if host in sites.services else set()
        stolen = (secrets_of(host) | self.demands.gossip_keys()) - of_service
        sites.switch_off([host])
        sites.away.remove(host)
        (sites.servers if host.is_server else sites.clients).remove(host)
        self.ledger.look()
        self.ledger.note_theft(of_service)
        outcome = self.admin.insist(directory, f"evict {host.name} {flag}".strip())
        self.demands.expect_replaced(outcome.command, stolen)
        if host.is_server:
            of_service = sites.of_services & self.ledger.valid
            self.ledger.note_theft(of_service)
            self.admin.give_service_tokens(sites.clients_of(datacenter))
        outcome.directory.witnessed |= of_service & self.ledger.valid
        if unnamed := self.demands.unnamed(outcome, of_service & self.ledger.valid):
            self.demands.complain(f"evict does not list the token of a service: {self.ledger.name(unnamed)}")
        # Some operators forget this.
        for token in of_service if self.dice.random() < 0.85 else []:
            self.admin.delete(token)

    def leak(self) -> None:
        """The operator replaces the token of a service by hand."""
        host = self.dice.choice(self.sites.clients_of(self.datacenter()))
        leaked = self.sites.service_token(host)
        self.admin.give_service_tokens([host])
        self.admin.delete(leaked)
        if self.dice.random() < 0.5:
            self.admin.insist(self.admin.working("dc1"), "init -sync")

    def delete_own(self) -> None:
        directory = self.refreshed()
        self.admin.delete(self.sites.clients_of("dc1")[0].setting(self.dice.choice(["agent", "dns"])))
        self.admin.insist(directory, "init -sync")

    def refreshed(self) -> Directory:
        """The directory of the primary, as the runbook has it after a change in another datacenter."""
        directory = self.admin.working("dc1")
        if not directory.is_current or directory.handed_out() & self.ledger.revoked:
            self.admin.adopt(directory)
        return directory

    def adopt_anew(self) -> None:
        self.admin.adopt(self.admin.directories.new(self.datacenter()))

    def other_copy(self) -> None:
        directory = self.directory(self.datacenter(), odds_of_backup=0.8)
        command = self.dice.choice(["init -add-client=new", "init -add-server=127.0.1.9"])
        if directory.handed_out() & self.ledger.revoked & set(self.ledger.accessors):
            if self.admin.run(directory, command).code == 0:
                raise Finding(f"{command} makes the files of a host from a directory with revoked tokens")
        self.admin.insist(directory, "init -sync")

    def mesh_root(self) -> None:
        self.sites.as_operator("dc1", "rotate", "mesh-ca")
        for datacenter in self.sites.datacenters[1:]:
            self.sites.as_operator(datacenter, "rotate", "mesh-ca", "-keep-active")
        self.has_new_root = True
        time.sleep(RENEWAL_SECONDS)
        for host in self.sites.live:
            until(f"{host.name} can write after rotate mesh-ca", lambda host=host: self.sites.can_write(host))

    def restore(self) -> None:
        datacenter = self.datacenter() if self.dice.random() < 0.2 else "dc1"
        names = [name for place, name in self.snapshots if place == datacenter]
        # The older a snapshot is, the more it undoes.
        name = min(self.dice.choices(names, k=2), key=names.index)
        is_loss = self.dice.random() < (0.7 if self.has_new_root else 0.25) and datacenter == "dc1"
        print(f"snapshot {names.index(name)} of {len(names)} goes into the {'new' if is_loss else 'running'} servers of {datacenter}")
        self.ledger.look()
        if is_loss:
            self.sites.replace_servers(self.refreshed().path)
        self.sites.as_operator(datacenter, "snapshot", "restore", last=(name,))
        self.demands.restored_at = time.monotonic()
        self.ledger.note_restore()
        self.admin.is_restored = datacenter == "dc1"
        if is_loss and self.dice.random() < 0.3 and len(self.sites.datacenters) == 1:
            print("the clients have not found the new servers yet")
            self.admin.insist(self.admin.working("dc1"), "init -sync")
        if is_loss:
            self.sites.reunite()
        self.admin.insist(self.directory(datacenter, odds_of_backup=0.3), "init -sync")
        self.serve_named()

    def serve_named(self) -> None:
        """A service whose token the directory does not know gets a new one."""
        live = [host for host in self.sites.live if host in self.sites.services]
        self.admin.give_service_tokens([host for host in live if self.sites.service_token(host) not in self.ledger.valid])

    def go_away(self) -> None:
        clients = self.sites.clients_of(self.datacenter())
        if len(clients) > 1:
            print(f"{clients[-1].name} is off")
            self.sites.switch_off([clients[-1]])

    def come_back(self, host: Host) -> None:
        """As the runbook says for a host that has missed a rotation."""
        sites = self.sites
        if secrets_of(host) & self.ledger.revoked:
            if any(each["Name"] == host.name for each in sites.members(host.datacenter)):
                self.admin.insist(self.admin.working(host.datacenter), f"init -sync -also={host.name}")
            else:
                print(f"{host.name} is no member, and gets the files of another client")
                host.copy_from(sites.clients_of(host.datacenter)[0])
            for keyring in Path(f"{host.folder}.data/serf").glob("*.keyring"):
                keyring.unlink()
        host.start()
        until(f"{host.name} is back", lambda: sites.is_alive(host) and sites.is_reported(host))
        sites.away.remove(host)

    def settle(self) -> None:
        for host in list(self.sites.away):
            self.come_back(host)
        for datacenter in self.sites.datacenters:
            self.admin.insist(self.admin.working(datacenter), "init -sync")

    def proxy(self) -> None:
        """The operator lets the clients' token act for a service, and starts a proxy with it."""
        sites = self.sites
        host = sites.clients_of(self.datacenter())[0]
        self.ledger.look()
        path = f"acl/token/{self.ledger.accessors[host.setting('agent')]}"
        sites.send(sites.servers[0], "PUT", path, sites.send(sites.servers[0], "GET", path) | WEB)
        until("the token may act for the service", lambda: b'"web"' in host.ask("GET", "acl/token/self", host.setting("agent"))[1])
        # The agent may have cached its former rights.
        time.sleep(2)
        self.admin.proxy = self.dice.choice([EnvoyStream, EnvoyStream, ConnectProxy])(host, host.setting("agent"))
        print(f"the {type(self.admin.proxy).__name__} at {host.name} has the token of the clients")
        time.sleep(REPORT_SECONDS)
        if self.dice.random() < 0.7:
            self.rotate("rotate tokens")
        else:
            self.evict()
        self.admin.proxy.stop()
        self.admin.proxy = None

    def silence(self) -> None:
        """The server of the second datacenter is down during a change in the first."""
        sites = self.sites
        [server] = sites.servers_of("dc2")
        missing = [server, *sites.clients_of("dc2")]
        sites.switch_off([server])
        sites.away += missing[1:]
        files = [secrets_of(host) for host in missing]
        command = self.dice.choice(["rotate gossip", "rotate gossip", "rotate tokens", "evict", "evict"])
        if command == "evict":
            self.evict("dc1", "-skip=*.dc2")
        else:
            self.rotate(command, "dc1")
        self.ledger.expect_refused()
        server.start()
        until("dc2 leads again", lambda: server.ask("GET", "status/leader", "")[1].startswith(b'"127'))
        if self.dice.random() < 0.4:
            self.admin.run(self.admin.working("dc1"), "init -sync")
        if files != [secrets_of(host) for host in missing]:
            raise Finding("a skipped datacenter has got new secrets, although no command has named it")
        self.catch_up(server, missing, has_missed_key=command != "rotate tokens")

    def catch_up(self, server: Host, missing: list[Host], has_missed_key: bool) -> None:
        sites = self.sites
        command = "init -sync -also=*.dc2"
        if has_missed_key:
            if "remote.keyring" not in self.admin.run(self.admin.working("dc1"), command).printed:
                raise Finding(f"{command} does not tell how the servers get the gossip key")
            server.stop()
            Path(f"{server.folder}.data/serf/remote.keyring").unlink()
            server.start()
        until("dc2 is in the WAN pool again", lambda: counts_on(sites.servers[0], server, sites.token))
        until("dc2 has its clients again", lambda: all(map(sites.is_alive, missing)))
        outcome = self.admin.insist(self.admin.working("dc1"), command)
        sites.away = [host for host in sites.away if host not in missing]
        self.demands.of_success(outcome)
