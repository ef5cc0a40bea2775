"""Remembers each token and gossip key that was revoked, and finds it when it works again, or gets into a host's files."""

import json
import re
from pathlib import Path
from typing import NamedTuple, Protocol

from cluster import Finding, Host, until

TOKEN = re.compile(r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}")
KEY = re.compile(r"[A-Za-z0-9+/]{43}=")


class Watched(Protocol):
    @property
    def live(self) -> list[Host]:
        """The running hosts. The first is a server of the primary datacenter."""

    @property
    def token(self) -> str:
        """A management token that works."""


class Sight(NamedTuple):
    # The tokens of the primary datacenter, and the keys of any live host's keyrings.
    valid: set[str]
    files: dict[Host, set[str]]


class Effect(NamedTuple):
    created: set[str]
    deleted: set[str]


def secrets_in(folder: Path, *patterns: str) -> set[str]:
    text = "\n".join(file.read_text() for pattern in patterns for file in folder.glob(pattern))
    return {*TOKEN.findall(text), *KEY.findall(text)}


def secrets_of(host: Host) -> set[str]:
    return secrets_in(host.folder, "*.hcl", "*.json")


def keys_of(host: Host) -> set[str]:
    """A host that has moved from Consul also has that program's keyrings, which are older."""
    keys = set[str]()
    for name in ("local.keyring", "remote.keyring"):
        if files := list(Path(f"{host.folder}.data").glob(f"**/serf/{name}")):
            keys.update(KEY.findall(max(files, key=lambda file: file.stat().st_mtime).read_text()))
    return keys


class Ledger:
    """A secret counts as revoked once it has stopped working for another reason than a restore."""

    def __init__(self, cluster: Watched):
        self.cluster = cluster
        self.accessors: dict[str, str] = {}
        self.names: dict[str, str] = {}
        self.revoked = set[str]()
        # Revoked tokens that work by no fault of a command: a restore has brought them back, or they are not deleted yet.
        self.excused = set[str]()
        self.valid = set[str]()
        self.look()

    def name(self, secrets: set[str]) -> str:
        return ", ".join(sorted(self.names.get(each, "a gossip key") for each in secrets))

    def read(self) -> Sight:
        live = self.cluster.live
        status, body = live[0].ask("GET", "acl/tokens?consistent", self.cluster.token)
        if status != 200:
            raise OSError(status)
        tokens = {each["SecretID"]: each for each in json.loads(body)}
        for secret, token in tokens.items():
            self.accessors[secret] = token["AccessorID"]
            self.names[secret] = f"{token['Description'] or 'a token'} ({token['AccessorID']})"
        return Sight(set(tokens).union(*map(keys_of, live)), {host: secrets_of(host) for host in live})

    def look(self) -> Sight:
        sight = until("a list of the tokens", self.read)
        self.revoked |= self.valid - sight.valid
        self.excused &= sight.valid
        self.valid = sight.valid
        return sight

    def note_restore(self) -> None:
        """What a restore takes is not revoked, and what it brings back is not created."""
        self.valid = until("a list of the tokens", self.read).valid
        self.excused = self.revoked & self.valid & set(self.accessors)

    def note_theft(self, tokens: set[str]) -> None:
        self.revoked |= tokens
        self.excused |= tokens & self.valid

    def judge(self, command: str, before: Sight) -> Effect:
        """Demands that a command, whatever its exit code, has neither created a revoked secret nor written one to a host."""
        revoked = set(self.revoked)
        after = self.look()
        if again := (after.valid - before.valid) & revoked:
            raise Finding(f"{command} has created a revoked secret again: {self.name(again)}")
        for host, held in after.files.items():
            former = before.files.get(host, held)
            if written := (held - former) & revoked:
                raise Finding(f"{command} has written a revoked secret into the files of {host.name}: {self.name(written)}")
            # A token that a restore has taken is revoked by getting a successor.
            self.revoked |= ((former - held) & set(self.accessors)) - after.valid
        return Effect(after.valid - before.valid, before.valid - after.valid)

    def expect_refused(self) -> None:
        """Tries all revoked secrets in each datacenter. A secondary may need a moment to copy a deletion."""
        self.look()
        servers = {host.datacenter: host for host in reversed(self.cluster.live) if host.is_server}
        for datacenter, server in servers.items():
            def working(server: Host = server) -> set[str]:
                hosts = [host for host in self.cluster.live if host.datacenter == server.datacenter]
                tokens = (self.revoked - self.excused) & set(self.accessors)
                accepted = {each for each in tokens if server.ask("GET", "acl/token/self", each)[0] == 200}
                return accepted | (self.revoked & set[str]().union(*map(keys_of, hosts)))

            until(lambda datacenter=datacenter: f"a revoked secret works in {datacenter}: {self.name(working())}", lambda: not working())
