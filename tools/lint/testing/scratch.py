"""A test fixture: a temporary git repository on which the real lint.py runs."""

import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

PROJECT = Path(__file__).resolve().parents[3]
LIST = "tools/lint/exempt.txt"
_ENV = {name: value for name, value in os.environ.items() if not name.startswith("GIT_")} | {
    "GIT_CONFIG_GLOBAL": os.devnull,
    "GIT_CONFIG_NOSYSTEM": "1",
}


class ScratchTest(unittest.TestCase):
    def setUp(self):
        self.temporary = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.root = self.temporary / "repository"
        self.root.mkdir()
        self.git("init")

    def git(self, *args):
        command = ["git", "-c", "user.name=test", "-c", "user.email=test@example.invalid", *args]
        return subprocess.run(
            command, cwd=self.root, env=_ENV, capture_output=True, text=True, check=True
        ).stdout.strip()

    def write(self, files, folder="."):
        for name, text in files.items():
            path = self.root / folder / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)

    def append(self, name, text):
        self.write({name: (self.root / name).read_text() + text})

    def commit(self):
        self.git("add", "--all")
        self.git("commit", "--allow-empty", "--message=change")

    def commit_base(self):
        """Makes the files written so far the exempt ones."""
        self.write({"tools/lint/tree_checks.txt": "", ".gitignore": ".mypy_cache/\nignored/\n"})
        self.commit()
        self.write({LIST: f"base {self.git('rev-parse', 'HEAD')}\n"})
        self.fmt()
        self.commit()

    def lint(self, *args):
        """Runs lint.py, and returns its exit code. Sets `output` and `verdicts`."""
        done = subprocess.run(
            [sys.executable, PROJECT / "tools/lint/lint.py", *args],
            cwd=self.root,
            env=_ENV,
            capture_output=True,
            text=True,
            check=False,
        )
        self.output = done.stdout + done.stderr
        self.verdicts = dict(re.findall(r"^lint: (.+): (passed|FAILED) ", done.stdout, re.M))
        return done.returncode

    def fmt(self):
        self.assertEqual(self.lint("--fix"), 0, self.output)

    def assert_fails(self, *checks, args=()):
        """Asserts that exactly these checks fail."""
        code = self.lint(*args)
        failed = {name for name, verdict in self.verdicts.items() if verdict == "FAILED"}
        self.assertEqual((code, failed), (1 if checks else 0, set(checks)), self.output)
        counts = f"{len(self.verdicts) - len(failed)} passed, {len(failed)} failed"
        self.assertEqual(self.output.splitlines()[-1], counts)

    def assert_passes(self, args=()):
        self.assert_fails(args=args)
