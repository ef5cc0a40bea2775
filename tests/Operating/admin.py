"""The operator of a sequence with thefts and restores: runs commands with some copy of the directory, and follows their advice."""

import random
import re
import time
from pathlib import Path

from cluster import Finding, Host
from demands import Demands, Outcome
from directories import Directories, Directory
from ledger import Ledger
from proxies import Proxy
from sequence import ADVICE
from sites import Sites, with_setting

MAX_ATTEMPTS = 6
MAX_DEPTH = 3
CA_KEY = "consul-agent-ca-key.pem"
# Agents take two seconds to notice a change, and one more to tell.
REPORT_SECONDS = 4


class Admin:
    def __init__(self, sites: Sites, dice: random.Random):
        self.sites = sites
        self.dice = dice
        self.ledger = Ledger(sites)
        self.demands = Demands(sites, self.ledger)
        self.directories = Directories()
        self.authority_key = Path("cluster", CA_KEY).read_text()
        self.proxy: Proxy | None = None
        # From a restore until a change of tokens has ended in the primary. Then a missing token is no sign of a revocation.
        self.is_restored = False

    def run(self, directory: Directory, command: str, *flags: str) -> Outcome:
        before = self.ledger.look()
        known = directory.secrets()
        code, printed = self.sites.run(*command.split(), f"-dir={directory.path}", *flags)
        print(f"$ {command} in {directory.datacenter} with {directory.path}: {code}\n" + re.sub(r"(?m)^", "    ", printed.rstrip()))
        outcome = Outcome(command, directory, code, printed, before, self.ledger.judge(command, before))
        self.demands.of_any(outcome)
        self.judge_proxy(outcome)
        changed = (outcome.effect.created | outcome.effect.deleted) & set(self.ledger.accessors)
        if "==>" in printed and command != "init -adopt":
            self.directories.note_change(directory, bool(changed))
        directory.witnessed |= outcome.effect.deleted
        if outcome.has_ended and not command.startswith(("rotate gossip", "rotate abandon", "init -add")):
            directory.witnessed |= (known & self.ledger.revoked) - self.ledger.valid
        return outcome

    def judge_proxy(self, outcome: Outcome) -> None:
        if not self.proxy or self.proxy.token not in outcome.effect.deleted:
            return
        if not outcome.command.startswith("evict"):
            self.demands.complain(f"{outcome.command} has deleted the token of the {type(self.proxy).__name__} at {self.proxy.host.name}")
        elif not outcome.names(self.proxy.host):
            self.demands.complain(f"evict does not name the {type(self.proxy).__name__} at {self.proxy.host.name}, which loses its token")

    def adopt(self, directory: Directory) -> None:
        """The admin shell has a token that works, and the servers' CA. The key of the CA is kept in a safe."""
        shell = [*self.sites.shell(directory.datacenter), f"-ca-file={self.sites.servers[0].folder}/tls/ca.pem"]
        outcome = self.run(directory, "init -adopt", *shell)
        if outcome.code and "rotate abandon" in outcome.printed:
            self.run(directory, "rotate abandon", *shell)
            outcome = self.run(directory, "init -adopt", *shell)
        if outcome.code:
            raise Finding("init -adopt fails")
        (directory.path / CA_KEY).write_text(self.authority_key)
        directory.is_current = not self.is_restored
        self.directories.working[directory.datacenter] = directory

    def working(self, datacenter: str) -> Directory:
        if datacenter not in self.directories.working:
            self.adopt(self.directories.new(datacenter))
        return self.directories.working[datacenter]

    def insist(self, directory: Directory, command: str, depth: int = 0) -> Outcome:
        """Runs a command to its end, and follows the advice of its refusals. That may lead to another copy."""
        followed = set[tuple[Directory, str]]()
        for _ in range(MAX_ATTEMPTS):
            was_current = directory.is_current
            outcome = self.run(directory, command)
            if outcome.has_ended:
                self.note_end(outcome)
                return outcome
            if skip := re.search(r"add (-skip=)'(\*\.\w+)'", outcome.printed):
                if skip[2].removeprefix("*.") in self.sites.datacenters or "-skip" in command:
                    raise Finding(f"{command} takes a datacenter for silent that runs, or is skipped")
                command += f" {skip[1]}{skip[2]}"
            elif not self.serve_holders(outcome):
                if was_current and self.sites.token in directory.secrets():
                    self.demands.complain(f"{command} refuses a current directory")
                ways = [each for each in self.ways_on(outcome) if (directory, each) not in followed]
                if not ways or depth >= MAX_DEPTH:
                    break
                way = self.dice.choice(ways)
                followed.add((directory, way))
                directory = self.follow(outcome, way, depth)
        raise Finding(f"{command} fails, and its advice does not lead on")

    def note_end(self, outcome: Outcome) -> None:
        directory = outcome.directory
        if "Make a new CA" in outcome.printed:
            self.authority_key = (directory.path / CA_KEY).read_text()
        if "gossip" not in outcome.command:
            directory.is_current = True
            directory.kept = frozenset(self.sites.service_token(host) for host in self.sites.live if host in self.sites.services)
            self.is_restored = False
        if outcome.code == 0:
            self.demands.of_success(outcome)

    def newer(self, outcome: Outcome) -> Directory | None:
        directory = outcome.directory
        candidates = [self.directories.working.get(directory.datacenter), self.directories.newest]
        if "in any datacenter" in outcome.printed:
            candidates.reverse()
        return next((each for each in candidates if each not in (directory, None) and each.datacenter in self.sites.datacenters), None)

    def ways_on(self, outcome: Outcome) -> list[str]:
        ways = [each for each in ADVICE.findall(outcome.printed) if each != outcome.command]
        if re.search("newest copy|that copy|the copy that", outcome.printed) and self.newer(outcome):
            ways.append("another copy")
        return ways

    def follow(self, outcome: Outcome, way: str, depth: int) -> Directory:
        """Returns the directory for the next attempt."""
        directory = outcome.directory
        print(f"the advice: {way}")
        if way == "another copy":
            newer = self.newer(outcome)
            if newer.datacenter == directory.datacenter:
                return newer
            self.insist(newer, "init -sync", depth + 1)
        elif way == "init -adopt":
            self.adopt(directory)
        elif way == "rotate abandon":
            self.run(directory, way)
        else:
            self.insist(directory, way, depth + 1)
        return self.directories.working[directory.datacenter] if way.startswith(("rotate tokens", "init -sync")) else directory

    def serve_holders(self, outcome: Outcome) -> bool:
        """Gives new tokens to the proxy, the services and the agents that a failure names. False if it names none."""
        if self.proxy and "would lose their token" in outcome.printed and outcome.names(self.proxy.host):
            return self.restart_proxy(self.proxy)
        if not re.search("still do not work|doctor still finds", outcome.printed):
            return False
        named = [host for host in self.sites.live if outcome.names(host)]
        lacking = [host for host in named if host in self.sites.services and self.sites.service_token(host) not in self.ledger.valid]
        directory = outcome.directory
        forgotten = {self.sites.service_token(host) for host in lacking} & (directory.kept - self.ledger.revoked)
        if forgotten and directory.datacenter == "dc1" and outcome.command.startswith("init -sync"):
            self.demands.complain(f"init -sync does not create a kept token that a live member uses: {self.ledger.name(forgotten)}")
        self.give_service_tokens(lacking)
        by_hand = self.sites.servers_of("dc2")
        renewed = [self.renew_own_tokens(host) for host in named if host.datacenter != directory.datacenter or host in by_hand]
        return bool(lacking) or any(renewed)

    def restart_proxy(self, proxy: Proxy) -> bool:
        own = self.sites.service_token(proxy.host)
        if proxy.token == own:
            raise Finding("a proxy with a token of its own stops a rotation")
        print(f"the proxy at {proxy.host.name} gets a token of its own")
        proxy.stop()
        self.proxy = type(proxy)(proxy.host, own)
        time.sleep(REPORT_SECONDS)
        return True

    def give_service_tokens(self, hosts: list[Host]) -> None:
        for host in hosts:
            print(f"the service of {host.name} gets a new token")
        self.sites.give_service_tokens(hosts)

    def renew_own_tokens(self, host: Host) -> bool:
        """For a host that the directory has no files for. A shared token comes from another host, and a server's own is made by hand."""
        text = host.read("consul.hcl")
        for name in re.findall(r'(?m)^ *(agent|dns|replication) *= "', text):
            if host.setting(name) in self.ledger.valid:
                continue
            print(f"{host.name} gets a valid {name} token by hand")
            if host.is_server and name != "dns":
                token = self.sites.new_token(host, name)
            else:
                token = self.shared_token(name)
            text = with_setting(text, name, f'"{token}"')
        if text == host.read("consul.hcl"):
            return False
        host.put({"consul.hcl": text})
        time.sleep(REPORT_SECONDS)
        return True

    def shared_token(self, name: str) -> str:
        for client in self.sites.live:
            if not client.is_server and client.setting(name) in self.ledger.valid - self.ledger.revoked:
                return client.setting(name)
        raise Finding(f"the advice is to use a valid {name} token, and no client has one")

    def delete(self, token: str) -> None:
        self.ledger.look()
        print(f"the operator deletes {self.ledger.name({token})}")
        if token in self.ledger.valid:
            self.sites.send(self.sites.servers[0], "DELETE", f"acl/token/{self.ledger.accessors[token]}")
        self.ledger.look()
