"""One random sequence of rotations, evictions and restores on hand-made datacenters. After exit code 0, their users miss nothing."""

import json
import random
import re
import subprocess
import time
from pathlib import Path

from cluster import Finding, until
from handmade import Federation, OwnHost, new_secret

STEPS = {"rotate_tokens": 3, "rotate_gossip": 1, "restore": 3, "evict": 2}


class SecondDay:
    def __init__(self, binary: Path, seed: int):
        self.dice = dice = random.Random(seed)
        self.cluster = cluster = Federation(binary, dice.choice([1, 2, 2]), is_json=dice.random() < 0.5, replicates=dice.random() < 0.5)
        self.is_adopted, self.number, self.replaced = dice.random() < 0.5, 0, set[str]()
        print(f"{len(cluster.live)} hosts, {'adopted' if self.is_adopted else 'with -out'}")
        for host in cluster.live:
            host.is_from_api = dice.random() < 0.2
            host.register(cluster.shared if dice.random() < 0.5 else cluster.create(new_secret()))
        cluster.expect_working()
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

    def shell(self, host: OwnHost) -> list[str]:
        return [f"-http-addr={host.address}:8500", f"-token={self.cluster.token}"]

    def run(self, *words: str) -> tuple[int, str]:
        done = subprocess.run([self.cluster.binary, *words], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        print(f"$ {' '.join(words[:2])}: {done.returncode}" + (f"\n{done.stdout}" if done.returncode == 1 else ""))
        return done.returncode, done.stdout

    def change(self, *words: str) -> tuple[int, str]:
        """Runs a command to its end, over ssh or with -out."""
        if self.is_adopted:
            return self.run(*words, f"-ssh=sed s,/etc/consul.d,{Path.cwd()}/%a, | sh", "-timeout=40s")
        for _ in range(8):
            code, printed = self.run(*words, "-out=out", "-format=json", *self.shell(self.cluster.primary))
            if code != 3:
                return code, printed
            for listed in json.loads(printed)["Hosts"]:
                host = next(each for each in self.cluster.live if each.address == listed["Address"])
                host.put({name: Path(listed["Folder"], name).read_text() for name in listed["Files"]})
        raise Finding(f"{words} keeps waiting")

    def expect_success(self, command: str, code: int, printed: str) -> None:
        if code:
            raise Finding(f"{command} fails: {printed}")

    def default_token(self) -> str:
        """That of the primary's server, in the file that it reads last."""
        files = sorted(file for file in self.cluster.primary.folder.iterdir() if file.suffix in (".hcl", ".json"))
        return re.findall(r'\bdefault"? *[:=] *"([^"]+)"', "".join(file.read_text() for file in files))[-1]

    def give_own_tokens(self) -> None:
        for host in self.cluster.live:
            host.register(self.cluster.create(new_secret()))
        # Agents take two seconds to reload, and one more to tell.
        time.sleep(5)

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
        healing = ["init", "-sync"] if self.is_adopted else ["rotate", "tokens", f"-id={self.number}"]
        self.expect_success("the command after a restore", *self.change(*healing))

    def evict(self) -> None:
        cluster = self.cluster
        clients = [host for host in cluster.live if host.datacenter == "dc1" and not host.is_server]
        if len(clients) < 2:
            return
        host = self.dice.choice(clients)
        host.stop()
        cluster.live.remove(host)
        until("it fails", lambda: any(each["Name"] == host.name and each["Status"] != 1 for each in cluster.members(cluster.primary)))
        self.replaced.add(self.default_token())
        code, printed = self.change("evict", host.name)
        if "agent_recovery" not in printed:
            raise Finding(f"evict does not name the shared recovery token: {printed}")
        if code and "has lost its token" in printed:
            self.give_own_tokens()
        else:
            self.expect_success("evict", code, printed)
