"""The copies of the directory of init, and what each of them can know."""

import dataclasses
import shutil
from pathlib import Path

from ledger import secrets_in


@dataclasses.dataclass(eq=False)
class Directory:
    path: Path
    datacenter: str
    # No other copy has changed its datacenter, or the tokens of any, since this one did or was adopted.
    is_current: bool = True
    # The revoked tokens whose end it has caused or seen.
    witnessed: frozenset[str] = frozenset()
    # The tokens of services that worked at its last change of tokens.
    kept: frozenset[str] = frozenset()

    def secrets(self) -> set[str]:
        return secrets_in(self.path, "*.token", "*.tokens", "*.json", "**/*.hcl")

    def handed_out(self) -> set[str]:
        """What a new client would get."""
        return secrets_in(self.path, "clients/*.hcl")


class Directories:
    def __init__(self) -> None:
        first = Directory(Path("cluster"), "dc1")
        self.all = [first]
        # The one that the operator works with in each datacenter, and the one that has last replaced tokens.
        self.working = {"dc1": first}
        self.newest = first
        self.backups: list[Directory] = []

    def new(self, datacenter: str) -> Directory:
        self.all.append(Directory(Path(f"copy{len(self.all)}"), datacenter))
        return self.all[-1]

    def copy(self, source: Directory) -> Directory:
        self.all.append(dataclasses.replace(source, path=Path(f"copy{len(self.all)}")))
        shutil.copytree(source.path, self.all[-1].path)
        return self.all[-1]

    def back_up(self) -> None:
        self.backups += [self.copy(each) for each in self.working.values()]

    def note_change(self, directory: Directory, changes_tokens: bool) -> None:
        for other in self.all:
            if other is not directory and (changes_tokens or other.datacenter == directory.datacenter):
                other.is_current = False
        self.working[directory.datacenter] = directory
        if changes_tokens or self.newest.datacenter == directory.datacenter:
            self.newest = directory
