"""The lint of packed lines, in a repository of its own. It needs the ESLint that .ci/lint-tools installs."""

import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
PACKED = {
    "A.cs": ["x = a ? 1 : b ? 2 : 3;", "x = a ? (b ? 1 : 2) : 3;", "x = a ? 1\n  : b ? [2]\n  : [];", "(a, b) = (1, 2);",
             "var (a, b) = (1, 2);", "(int a, string? b) = (1, null);", "class C { C(int a, int b) => (_a, _b) = (a, b); }"],
    "a.js": ["x = a ? 1 : b ? 2 : 3;", "const [p, q] = [1, 2];", "[a, b] = [1, 2];"],
    "a.py": ["x = 1 if a else 2 if b else 3", "a, b = 1, 2"],
}
PLAIN = {
    "A.cs": ["x = a ? 1 : 2;", "int? x = a?.b ?? c?[0];", "x = F(a ? 1 : 2, b ? 3 : 4);", "(a, b) = F();", "(a, b) = (b, a);",
             "var pair = (1, 2);", "// a ? 1 : b ? 2 : 3", 'x = "(a, b) = (1, 2);";'],
    "a.js": ["x = a ? 1 : b?.c ?? 2;", "const [p, q] = f();", "[a, b] = [b, a];"],
    "a.py": ["x = 1 if a else 2", "a, b = f()", "a, b = b, a"],
}
OLD = "".join(f"x{number} = 1 if a else 2 if b else 3\n" for number in range(9))


class PackedTests(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.folder / "old.py").write_text(OLD)
        self.git("init")
        self.git("add", ".")
        self.git("-c", "user.name=test", "-c", "user.email=test@example.invalid", "commit", "--message", "old")

    def git(self, *words):
        subprocess.run(["git", *words], cwd=self.folder, capture_output=True, check=True)

    def write_each(self, samples):
        names = []
        for name, texts in samples.items():
            for number, text in enumerate(texts):
                names.append(f"{number} {name}")
                (self.folder / names[-1]).write_text(text + "\n")
        return names

    def refused(self):
        """The places of the findings, as file:line."""
        environment = os.environ | {"PATH": f"{TOP}/.artifacts/lint/node_modules/.bin:{os.environ['PATH']}"}
        command = [sys.executable, "-B", TOP / ".ci/packed.py", "HEAD"]
        done = subprocess.run(command, cwd=self.folder, env=environment, capture_output=True, text=True)
        self.assertEqual(("", 1 if done.stdout else 0), (done.stderr, done.returncode))
        return [line.partition(": error")[0] for line in done.stdout.splitlines()]

    def test_each_packed_form_is_refused(self):
        names = self.write_each(PACKED)
        self.assertCountEqual([f"{name}:1" for name in names], self.refused())

    def test_plain_forms_pass(self):
        self.write_each(PLAIN)
        self.assertEqual([], self.refused())

    def test_only_the_added_line_of_an_old_file_is_refused(self):
        (self.folder / "old.py").write_text(OLD + "a, b = 1, 2\n")
        self.assertEqual(["old.py:10"], self.refused())

    def test_a_moved_file_keeps_its_old_lines(self):
        self.git("mv", "old.py", "moved.py")
        self.assertEqual([], self.refused())
