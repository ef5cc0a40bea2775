"""One random sequence of commands and mishaps, with its two demands: exit code 0 is true, and what is broken has a remedy."""

import random
import re
import shutil
import subprocess
import time
from pathlib import Path

from cluster import Cluster, Finding, await_equal_states, until
from ledger import Ledger

ROTATIONS = ["rotate gossip", "rotate tokens", "rotate tokens -all", "rotate ca"]
ADVICE = re.compile(r"(?:[Rr]un:?|first:|by) (?:praetor )?(init -adopt|init -sync|rotate (?:abandon|gossip|ca|tokens(?: -all)?))")
# The steps, with their weights.
STEPS = {"rotate": 3, "kill": 3, "put_back": 4, "lose_directory": 2, "renew_from_old": 1, "miss_two": 1, "evict": 2}


class Sequence:
    def __init__(self, binary, seed):
        self.dice = random.Random(seed)
        self.cluster = Cluster(binary, self.dice.choice([1, 1, 3]), 3)
        self.copies, self.files, self.before = [], {}, {}
        self.ledger = Ledger(self.cluster)
        self.remember()

    def play(self, kinds, length):
        self.rotate()
        for _ in range(length):
            step = self.dice.choices(kinds, [STEPS[kind] for kind in kinds])[0]
            print(f"-- {step}")
            getattr(self, step)()
            self.expect_findings()
            # Otherwise the next mishap comes on top.
            if self.dice.random() < 0.6:
                self.mend()
            self.ledger.expect_refused()
            self.remember()
        self.mend()
        await_equal_states(self.cluster.servers[0], self.cluster.token)

    def remember(self):
        self.copies.append(shutil.copytree("cluster", f"copy{len(self.copies)}"))
        for host in self.cluster.live:
            self.files.setdefault(host, []).append(host.files())

    def rotate(self):
        self.insist(self.dice.choice(ROTATIONS))

    def kill(self):
        command = self.dice.choice(ROTATIONS)
        self.note_secrets(command)
        with subprocess.Popen(self.cluster.command(*command.split()), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as running:
            time.sleep(self.dice.uniform(0, 1) ** 2 * (14 if command == "rotate ca" else 5))
            running.kill()
        print(f"$ {command}: killed")
        # Its ssh may still be writing.
        time.sleep(1)

    def put_back(self):
        for host in self.dice.sample(self.cluster.live, self.dice.randint(1, len(self.cluster.live))):
            moment = self.dice.randrange(len(self.files[host]))
            print(f"{host.name} gets its files of moment {moment}")
            host.put(self.files[host][moment])
        # Agents take two seconds to reload, and one more to tell.
        time.sleep(4)

    def lose_directory(self):
        copy = self.dice.choice(self.copies)
        print(f"only {copy} is left")
        shutil.move("cluster", f"lost{len(self.copies)}.{time.monotonic_ns()}")
        shutil.copytree(copy, "cluster")
        # An operator may also delete the cluster's record of this folder.
        if self.dice.random() < 0.5 and not self.cluster.unfinished():
            print("the key praetor/init is deleted")
            self.cluster.servers[0].ask("DELETE", "kv/praetor/init", self.cluster.token)

    def renew_from_old(self):
        old = shutil.copytree(self.dice.choice(self.copies), f"old{time.monotonic_ns()}")
        self.run(f"tls cert renew -dir={old}")
        # The operator copies the files also after a refusal.
        for server in self.cluster.servers:
            if (pair := Path(old, "servers", server.address, "tls/server.pem")).exists():
                server.put({"tls/server.pem": pair.read_text()})
        time.sleep(4)

    def switch_off(self):
        host = self.dice.choice([each for each in self.cluster.clients if each not in self.cluster.away])
        host.stop()
        self.cluster.away.append(host)
        until("it fails", lambda: not self.cluster.is_alive(host))
        print(f"{host.name} is off")
        return host

    def miss_two(self):
        self.mend()
        host = self.switch_off()
        self.rotate()
        self.rotate()
        host.start()
        finding = until("doctor tells of the host", lambda: self.cluster.is_alive(host) or next(
            (each for each in self.cluster.findings() if host.name in each["Nodes"] and "-also=NAME" in each["Remedy"]), None))
        if finding is not True:
            self.insist(f"init -sync -also={host.name}")
            host.stop()
            for keyring in Path(f"{host.folder}.data/serf").glob("*.keyring"):
                keyring.unlink()
            host.start()
            until("the remedy brings the host back", lambda: self.cluster.is_alive(host))
        self.cluster.away.remove(host)

    def evict(self):
        if len(self.cluster.away) == len(self.cluster.clients) - 1:
            return
        if self.dice.random() < 0.5:
            self.lose_directory()
        host = self.switch_off()
        self.insist(f"evict {host.name}")
        if any(self.cluster.accepts(host.setting(name)) for name in ("agent", "dns")) or host.setting("encrypt") in self.cluster.keys():
            raise Finding(f"{host.name} is said to be shut out, and has a secret that works")

    def secrets(self, command):
        """What a rotation replaces in the files of the live hosts."""
        hosts = self.cluster.live
        if "tokens" in command:
            replaced = [host for host in hosts if "-all" in command or not host.is_server]
            return {host.setting("dns") for host in hosts} | {host.setting("agent") for host in replaced}
        return {host.setting("encrypt") for host in hosts} if "gossip" in command else set().union(*(host.authorities() for host in hosts))

    def note_secrets(self, command):
        """A command that goes on has replaced some already."""
        if not Path("cluster/unfinished/command").exists():
            self.before[command] = self.secrets(command)

    def run(self, command, *flags):
        if command in ROTATIONS:
            self.note_secrets(command)
        before = self.ledger.look()
        code, printed = self.cluster.run(*command.split(), *flags)
        print(f"$ {command}: {code}" + (f"\n{printed}" if code else ""))
        self.ledger.judge(command, before)
        if code == 0:
            self.judge(command)
        return code, printed

    def judge(self, command):
        topics = {"gossip": ["encryption"], "tokens": ["tokens"], "ca": ["certificates"], "-sync": ["encryption", "tokens", "certificates"]}
        faults = self.cluster.faults()
        for topic in topics.get(command.split()[1], []):
            if topic in faults:
                raise Finding(f"{command} has succeeded, but {faults[topic]}")
        old = self.before.pop(command, set())
        valid = {each for each in old if self.cluster.accepts(each)} if "tokens" in command else self.cluster.keys()
        if old & (self.secrets(command) | valid) and command != "rotate ca":
            raise Finding(f"{command} has succeeded, but an old secret is valid or in use")
        if command == "rotate ca" and len(self.secrets(command) - old) != 1:
            raise Finding("rotate ca has succeeded without one new CA")

    def insist(self, command, depth=0):
        """Runs a command, and follows the advice of its refusals."""
        for _ in range(5):
            code, printed = self.run(command)
            if code == 0:
                return
            advice = ADVICE.findall(printed)
            if not advice or depth > 3:
                break
            self.follow("init -adopt" if "refuses cluster/management.token" in printed else self.dice.choice(advice), depth + 1)
        raise Finding(f"{command} is refused, and its advice does not help")

    def follow(self, command, depth):
        """The admin shell has a token that works, and the CAs of the servers."""
        Path("servers.pem").write_text("".join(server.read("tls/ca.pem") for server in self.cluster.servers))
        shell = [f"-http-addr={self.cluster.servers[0].address}:8500", f"-token={self.cluster.token}", "-ca-file=servers.pem"]
        if command not in ("init -adopt", "rotate abandon"):
            self.insist(command, depth)
            return
        code, printed = self.run(command, *shell)
        if code and "rotate abandon" in printed:
            self.run("rotate abandon", *shell)
            code, printed = self.run(command, *shell)
        if code:
            raise Finding(f"{command} is advised, and fails")

    def expect_findings(self):
        def lacking():
            topics = {each["Topic"] for each in self.cluster.findings()}
            return [fault for topic, fault in self.cluster.faults().items() if topic not in topics]

        until(lambda: f"doctor does not find that {lacking()}", lambda: not lacking(), 20)

    def mend(self):
        for _ in range(6):
            self.expect_findings()
            if not self.cluster.faults():
                until(lambda: f"false alarm: {self.cluster.findings()}", lambda: not self.cluster.findings(), 30)
                return
            finding = self.dice.choice(until("a finding", lambda: [each for each in self.cluster.findings() if each["Topic"] != "members"]))
            print(f"finding: {finding['Text']}")
            begun = " ".join(self.cluster.unfinished())
            if "same command again" in finding["Remedy"]:
                self.follow(self.dice.choice([begun, "rotate abandon"]), 0)
            else:
                self.follow(re.search(r"`praetor (.*?)`", finding["Remedy"])[1], 0)
            text = finding["Text"]
            until(f"the remedy ends: {text}", lambda text=text: all(each["Text"] != text for each in self.cluster.findings()), 20)
        raise Finding(f"still broken: {self.cluster.faults()}")
