"""Refuses chains of conditionals, and tuples that pack assignments, in added lines of C#, JavaScript and Python: packed.py COMMIT

It looks at what the checkout in the current folder has added since that commit. Needs the .NET SDK, and ESLint in the PATH.
"""

import ast
import json
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from changes import added_lines

ADVICE = {
    "chain": "a chain of conditionals packs several decisions; write statements or a switch",
    "tuple": "a tuple packs several assignments; write one on each line",
}
SELECTORS = {
    "ConditionalExpression:matches([test.type=ConditionalExpression], [consequent.type=ConditionalExpression], "
    "[alternate.type=ConditionalExpression])": "chain",
    "VariableDeclarator[id.type=ArrayPattern][init.type=ArrayExpression][init.elements.length>1]": "tuple",
    "AssignmentExpression[left.type=ArrayPattern][right.type=ArrayExpression][right.elements.length>1]": "tuple",
}
JAVASCRIPT_SWAP = re.compile(r"\[(.+), (.+)\] = \[\2, \1\]")


class Finding(NamedTuple):
    file: Path
    first_line: int
    last_line: int
    kind: str


def in_csharp(files: list[Path]) -> Iterator[Finding]:
    finder = Path(__file__).with_name("packed.cs")
    paths = "".join(f"{file}\n" for file in files)
    done = subprocess.run(["dotnet", "run", "--file", finder], input=paths, stdout=subprocess.PIPE, text=True)
    if done.returncode != 0:
        sys.exit(done.stdout)
    for line in done.stdout.splitlines():
        kind, first, last, path = line.split(" ", 3)
        yield Finding(Path(path), int(first), int(last), kind)


def in_javascript(files: list[Path]) -> Iterator[Finding]:
    rule = {"no-restricted-syntax": ["warn", *({"selector": selector, "message": kind} for selector, kind in SELECTORS.items())]}
    command = ["eslint", "--no-config-lookup", "--no-inline-config", "--format", "json", "--rule", json.dumps(rule), *map(str, files)]
    for report in json.loads(subprocess.run(command, stdout=subprocess.PIPE, text=True).stdout):
        file = Path(report["filePath"]).relative_to(Path.cwd())
        lines = file.read_text().split("\n")
        for found in report["messages"]:
            if found.get("fatal"):
                sys.exit(f"{file}:{found['line']}: error {found['message']}")
            is_swap = found["message"] == "tuple" and JAVASCRIPT_SWAP.search(lines[found["line"] - 1])
            if found["message"] in ADVICE and not is_swap:
                yield Finding(file, found["line"], found["endLine"], found["message"])


def in_python(files: list[Path]) -> Iterator[Finding]:
    for file in files:
        for node in ast.walk(ast.parse(file.read_text(), file)):
            if isinstance(node, ast.IfExp) and any(isinstance(part, ast.IfExp) for part in ast.iter_child_nodes(node)):
                yield Finding(file, node.lineno, node.end_lineno or node.lineno, "chain")
            if isinstance(node, ast.Assign) and is_packed(node.targets[0], node.value):
                yield Finding(file, node.lineno, node.end_lineno or node.lineno, "tuple")


def is_packed(targets: ast.expr, values: ast.expr) -> bool:
    """One value that is taken apart packs nothing, and a swap is one thought."""
    if not isinstance(targets, ast.Tuple) or not isinstance(values, ast.Tuple):
        return False
    return set(map(ast.unparse, targets.elts)) != set(map(ast.unparse, values.elts))


def ending_of(file: Path) -> str:
    """A script without an ending has its language in its first line."""
    if not file.suffix and re.match(rb"#!.*\bpython3\b", file.read_bytes()):
        return ".py"
    return file.suffix


def main(since: str) -> int:
    added = added_lines(since)
    findings: list[Finding] = []
    for finder, endings in ((in_csharp, [".cs"]), (in_javascript, [".js", ".mjs", ".cjs"]), (in_python, [".py"])):
        if files := [file for file in added if file.is_file() and ending_of(file) in endings]:
            findings += finder(files)
    refused = sorted({found for found in findings if not added[found.file].isdisjoint(range(found.first_line, found.last_line + 1))})
    for found in refused:
        print(f"{found.file}:{found.first_line}: error {ADVICE[found.kind]}")
    return 1 if refused else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))
