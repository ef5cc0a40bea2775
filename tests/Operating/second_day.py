"""One random sequence of rotations, evictions and restores on hand-made datacenters. After exit code 0, their users miss nothing."""

import hashlib
import json
import random
import re
import subprocess
from pathlib import Path

from cluster import PATIENCE, Finding, await_equal_states, until
from handmade import Federation, OwnHost, Shape, new_secret
from ledger import Ledger

STEPS = {"rotate_tokens": 3, "rotate_gossip": 1, "restore": 3, "evict": 2, "evict_server": 1, "lose_majority": 1}
# The origins of this file, and whether their move is finished. None is for a cluster that has never run Consul.
ORIGINS = {"hand-made": None, "switched": False, "finished": True}


class SecondDay:
    def __init__(self, binary: Path, seed: int, origin: str, consul: Path | None):
        self.dice = dice = random.Random(seed)
        shape = Shape(sites=dice.choice([1, 2, 2]), servers=dice.choice([1, 3]), is_json=dice.random() < 0.5,
                      replicates=dice.random() < 0.5, has_flags=dice.random() < 0.3, consul=None if ORIGINS[origin] is None else consul)
        self.is_adopted, self.number, self.replaced = dice.random() < 0.5, 0, set[str]()
        print(f"{shape}, {'adopted' if self.is_adopted else 'with -out'}")
        self.cluster = cluster = Federation(binary, shape)
        for host in cluster.live:
            host.is_from_api = dice.random() < 0.2
            token = cluster.shared if dice.random() < 0.5 else cluster.create(new_secret())
            if shape.consul:
                host.await_token(token)
            host.register(token)
        cluster.expect_working()
        if shape.consul:
            cluster.move(finishes=bool(ORIGINS[origin]))
            cluster.expect_working()
        cluster.await_reports()
        self.ledger = Ledger(cluster)
        if self.is_adopted:
            self.expect_success("init -adopt", *self.run("init", "-adopt", "-ca-file=company/cert.pem", *self.shell(cluster.primary)))

    def play(self, length: int) -> None:
        for _ in range(length):
            step = self.dice.choices(list(STEPS), list(STEPS.values()))[0]
            print(f"-- {step}")
            getattr(self, step)()
            self.cluster.expect_working()
            if any(self.cluster.accepts(old) for old in self.replaced):
                raise Finding("a replaced token works")
            self.ledger.expect_refused()
        await_equal_states(self.cluster.primary, self.cluster.token)

    def shell(self, host: OwnHost) -> list[str]:
        return [f"-http-addr={host.address}:8500", f"-token={self.cluster.token}"]

    def run(self, *words: str) -> tuple[int, str]:
        done = subprocess.run([self.cluster.binary, *words], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        print(f"$ {' '.join(words[:2])}: {done.returncode}" + (f"\n{done.stdout}" if done.returncode == 1 else ""))
        return done.returncode, done.stdout

    def change(self, *words: str) -> tuple[int, str]:
        """Runs a command to its end, over ssh or with -out."""
        before = self.ledger.look()
        code, printed = self.change_over_ssh(*words) if self.is_adopted else self.change_with_out(*words)
        # The eviction of a server replaces the management token.
        if not self.cluster.accepts(self.cluster.token):
            self.cluster.token = Path("cluster" if self.is_adopted else "out", "management.token").read_text().strip()
        self.ledger.judge(" ".join(words), before)
        return code, printed

    def change_over_ssh(self, *words: str) -> tuple[int, str]:
        place = f"{Path.cwd()}/%a"
        ssh = f'-ssh=sed "s,/etc/consul.d,{place},; s,systemctl reload consul,kill -HUP $(cat {place}.pid)," | sh'
        code, printed = self.run(*words, ssh, "-timeout=30s")
        flagged = [host for host in self.cluster.live if host.flags]
        if not flagged or "A changed flag needs a restart" not in printed:
            return code, printed
        self.drop_flags(flagged)
        return self.run(*words, ssh, "-timeout=30s")

    def change_with_out(self, *words: str) -> tuple[int, str]:
        given: dict[OwnHost, dict[str, str]] = {}
        for _ in range(12):
            code, printed = self.run(*words, "-out=out", "-format=json", "-ca-file=company/cert.pem", *self.shell(self.cluster.primary))
            if code != 3:
                return code, printed
            for listed in json.loads(printed)["Hosts"]:
                host = next(each for each in self.cluster.live if each.address == listed["Address"])
                files = {name: Path(listed["Folder"], name).read_text() for name in listed["Files"]}
                if host.flags and given.get(host) == files:
                    self.drop_flags([host])
                    continue
                given[host] = files
                host.put(files)
                host.reload(has_new_authority="tls/ca.pem" in files)
        raise Finding(f"{words} keeps waiting")

    def drop_flags(self, hosts: list[OwnHost]) -> None:
        print("the secrets move from flags into files")
        for host in hosts:
            host.drop_flags()

    def expect_success(self, command: str, code: int, printed: str) -> None:
        if code:
            raise Finding(f"{command} fails: {printed}")

    def default_token(self) -> str:
        """That of the primary's server, in the file that it reads last."""
        files = sorted(file for file in self.cluster.primary.folder.iterdir() if file.suffix in (".hcl", ".json"))
        return re.findall(r'\bdefault"? *[:=] *"([^"]+)"', "".join(file.read_text() for file in files))[-1]

    def give_own_tokens(self) -> None:
        tokens = {host: self.cluster.create(new_secret()) for host in self.cluster.live}
        for host, token in tokens.items():
            host.register(token)
        # Gossip can miss a member, which then learns it from the next exchange of whole states.
        for host, token in tokens.items():
            until(f"the servers know the token of {host.name}", lambda host=host, token=token: self.holds_only(host, token), 2 * PATIENCE)

    def holds_only(self, host: OwnHost, token: str) -> bool:
        """True if the servers of its datacenter list no other token for its service and its watch."""
        mark = hashlib.sha256(token.encode()).hexdigest()[:10]
        servers = [each for each in self.cluster.hosts_of(host.datacenter) if each.is_server]
        tags = [each["Tags"].get("holds", "") for server in servers for each in self.cluster.members(server) if each["Name"] == host.name]
        return len(tags) == len(servers) and all(set(re.findall(r"\b[fwa](\w{10})\b", tag)) == {mark} for tag in tags)

    def rotate(self, secret: str) -> None:
        self.number += 1
        code, printed = self.change("rotate", secret, f"-id={self.number}")
        if code and "would lose their token" in printed:
            self.cluster.expect_working()
            self.give_own_tokens()
            code, printed = self.change("rotate", secret, f"-id={self.number}")
        self.expect_success(f"rotate {secret}", code, printed)

    def rotate_tokens(self) -> None:
        self.replaced.add(self.default_token())
        self.rotate("tokens")

    def rotate_gossip(self) -> None:
        self.rotate("gossip")
        for host in self.cluster.live:
            if b"not in the keyring" in self.cluster.send("GET", "operator/doctor", host=host)[1]:
                raise Finding(f"a file in {host.datacenter} has a removed gossip key")

    def restore(self) -> None:
        shell = self.shell(self.cluster.primary)
        self.expect_success("snapshot save", *self.run("snapshot", "save", *shell, "old.snap"))
        self.rotate_tokens()
        self.expect_success("snapshot restore", *self.run("snapshot", "restore", *shell, "old.snap"))
        self.ledger.note_restore()
        healing = ["init", "-sync"] if self.is_adopted else ["rotate", "tokens", f"-id={self.number}"]
        self.expect_success("the command after a restore", *self.change(*healing))
        if self.ledger.excused:
            raise Finding(f"a revoked token of the snapshot still works: {self.ledger.name(self.ledger.excused)}")

    def evict(self) -> None:
        clients = [host for host in self.cluster.hosts_of("dc1") if not host.is_server]
        if len(clients) > 1:
            self.shut_out(self.dice.choice(clients))

    def evict_server(self) -> None:
        """It has the management token, which the folder then replaces."""
        cluster = self.cluster
        servers = [host for host in cluster.hosts_of("dc1") if host.is_server]
        if len(servers) < 3:
            return
        self.replaced.add(cluster.token)
        self.shut_out(servers[-1])

    def lose_majority(self) -> None:
        """The survivor goes on as the runbook says, with the usual paths."""
        cluster = self.cluster
        survivor, *lost = [host for host in cluster.hosts_of("dc1") if host.is_server]
        for host in lost:
            host.stop()
        # As `systemctl stop`. If it were killed within 0.5 s of a switch, it would forget its members until one of them calls by chance.
        survivor.process.terminate()
        survivor.process.wait()
        cluster.live = [host for host in cluster.live if host not in lost]
        data = Path(f"{survivor.folder}.data")
        try:
            peers = [{"id": (data / "node-id").read_text().strip(), "address": f"{survivor.address}:8300"}]
            (data / "raft/peers.json").write_text(json.dumps(peers))
        except FileNotFoundError as missing:
            raise Finding(f"a path of the runbook is missing: {missing}") from missing
        survivor.start()
        until("the survivor leads", lambda: cluster.send("GET", "catalog/nodes?consistent")[0] == 200)
        for host in cluster.live:
            until("gossip knows who is left", lambda host=host: self.has_true_members(host))

    def has_true_members(self, host: OwnHost) -> bool:
        alive = {each["Name"] for each in self.cluster.members(host) if each["Status"] == 1}
        return alive == {each.name for each in self.cluster.hosts_of(host.datacenter)}

    def shut_out(self, host: OwnHost) -> None:
        cluster = self.cluster
        host.stop()
        cluster.live.remove(host)
        until("it fails", lambda: any(each["Name"] == host.name and each["Status"] != 1 for each in cluster.members(cluster.primary)))
        until("a leader", lambda: cluster.send("GET", "catalog/nodes?consistent")[0] == 200)
        self.replaced.add(self.default_token())
        code, printed = self.change("evict", host.name)
        if "agent_recovery" not in printed:
            raise Finding(f"evict does not name the shared recovery token: {printed}")
        if code and "has lost its token" in printed:
            self.give_own_tokens()
        else:
            self.expect_success("evict", code, printed)
