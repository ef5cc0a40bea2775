"""What this checkout has changed since a commit. Files that git does not know yet count, too."""

import re
import subprocess
from pathlib import Path

HUNK = re.compile(r"@@ -\S+ \+(\d+)(?:,(\d+))? @@")


def git(*words: str) -> list[str]:
    command = ["git", "-c", "core.quotePath=false", *words]
    return subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout.decode(errors="replace").split("\n")[:-1]


def branch_point() -> str:
    """Where this branch has left main. On main, that is HEAD."""
    return git("merge-base", "main", "HEAD")[0] if git("branch", "--list", "main") else "HEAD"


def untracked_files() -> list[Path]:
    return [Path(name) for name in git("ls-files", "--others", "--exclude-standard")]


def changed_files(since: str) -> list[Path]:
    return [Path(name) for name in git("diff", "--name-only", since, "--")] + untracked_files()


def added_lines(since: str) -> dict[Path, set[int]]:
    """The numbers of the added lines of each file. A file that is moved keeps its old lines."""
    added = {file: set(range(1, file.read_bytes().count(b"\n") + 2)) for file in untracked_files() if file.is_file()}
    numbers: set[int] = set()
    # Other marks for the lines of a file, so that none of them looks like a head.
    marks = ["--output-indicator-new=>", "--output-indicator-old=<"]
    for line in git("diff", "--unified=0", "--find-renames", "--no-prefix", "--no-color", "--no-ext-diff", *marks, since, "--"):
        if line.startswith("+++ "):
            numbers = added.setdefault(Path(line.removeprefix("+++ ").rstrip("\t")), set())
        elif hunk := HUNK.match(line):
            first = int(hunk[1])
            numbers.update(range(first, first + int(hunk[2] or 1)))
    return {file: numbers for file, numbers in added.items() if numbers}
