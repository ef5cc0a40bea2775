"""What must be true after a command of a sequence with thefts and restores (README.md)."""

import re
import time
from typing import NamedTuple

from cluster import Finding, Host, until
from directories import Directory
from ledger import Effect, Ledger, Sight, keys_of, secrets_of
from sites import Sites

# After a restore, a client returns within two minutes. The rest is for a busy machine.
RETURN_SECONDS = 120 + 15
WRITE_SECONDS = 25


class Outcome(NamedTuple):
    command: str
    directory: Directory
    code: int
    printed: str
    before: Sight
    effect: Effect

    @property
    def has_ended(self) -> bool:
        """An eviction also ends with exit code 1, if it has named a holder."""
        return self.code == 0 or "These risks remain" in self.printed

    def names(self, host: Host) -> bool:
        return re.search(rf"\b{host.name}\b", self.printed) is not None


class Demands:
    def __init__(self, sites: Sites, ledger: Ledger):
        self.sites = sites
        self.ledger = ledger
        self.restored_at = float("-inf")
        # Findings after which the sequence can go on. They fail it in the end.
        self.complaints: list[str] = []

    def complain(self, text: str) -> None:
        print(f"FINDING: {text}")
        self.complaints.append(text)

    def unnamed(self, outcome: Outcome, tokens: set[str]) -> set[str]:
        return {each for each in tokens if each in self.ledger.accessors and self.ledger.accessors[each] not in outcome.printed}

    def of_any(self, outcome: Outcome) -> None:
        """Whatever the exit code is."""
        used = {self.sites.service_token(host) for host in self.sites.live if host in self.sites.services}
        if unused := (outcome.effect.created & self.sites.of_services) - used:
            self.complain(f"{outcome.command} has created a token that no live member uses: {self.ledger.name(unused)}")
        if outcome.command.startswith("init -sync") and (silent := self.unnamed(outcome, outcome.effect.created | outcome.effect.deleted)):
            self.complain(f"init -sync does not print what it creates or deletes: {self.ledger.name(silent)}")

    def of_success(self, outcome: Outcome) -> None:
        # New servers know nothing of a host that they have not met yet.
        hosts = [host for host in self.sites.live if self.sites.is_alive(host)]
        for host in hosts:
            self.expect_writing(outcome, host)
        if "gossip" not in outcome.command:
            self.expect_services(outcome, hosts)
        if outcome.command.startswith("init -sync"):
            self.expect_no_returned(outcome)
        due = self.ledger.revoked if outcome.command.startswith("init -sync") else outcome.effect.deleted
        for host in hosts:
            if (left := secrets_of(host) & due) and not outcome.names(host):
                self.complain(f"{outcome.command} leaves a revoked secret in the files of {host.name}: {self.ledger.name(left)}")

    def expect_writing(self, outcome: Outcome, host: Host) -> None:
        if outcome.names(host):
            return
        begun = time.monotonic()

        def writes_or_is_named() -> bool:
            may_be_returning = time.monotonic() < self.restored_at + RETURN_SECONDS
            return self.sites.can_write(host) or (may_be_returning and self.sites.is_named_by_doctor(host))

        until(f"{host.name} can write, or is named, after {outcome.command}", writes_or_is_named, WRITE_SECONDS)
        patience = max(self.restored_at + RETURN_SECONDS, begun + WRITE_SECONDS) - time.monotonic()
        until(f"{host.name} returns within two minutes of the restore", lambda: self.sites.can_write(host), patience)

    def expect_services(self, outcome: Outcome, hosts: list[Host]) -> None:
        for host in hosts:
            token = self.sites.service_token(host) if host in self.sites.services else None
            if token and token not in self.ledger.valid and not outcome.names(host) and self.unnamed(outcome, {token}):
                self.complain(f"{outcome.command} has succeeded, but the service of {host.name} has a dead token")

    def expect_no_returned(self, outcome: Outcome) -> None:
        """The cluster can tell that a token of init is replaced. Of one made by hand, only a directory that has witnessed it can."""
        known = self.ledger.excused - (self.sites.by_hand - outcome.directory.witnessed)
        if hidden := self.unnamed(outcome, known):
            self.complain(f"init -sync neither removes nor names a revoked token that works: {self.ledger.name(hidden)}")

    def expect_replaced(self, command: str, secrets: set[str]) -> None:
        """In every datacenter that is not skipped."""
        def left() -> set[str]:
            return secrets & self.ledger.look().valid

        until(lambda: f"{command} has ended, but an old secret works: {self.ledger.name(left())}", lambda: not left(), 5)

    def gossip_keys(self) -> set[str]:
        return set[str]().union(*map(keys_of, self.sites.live))

    def end(self) -> None:
        if self.complaints:
            raise Finding(f"{len(self.complaints)} of them above")
