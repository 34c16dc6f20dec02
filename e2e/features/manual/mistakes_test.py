#!/usr/bin/env python3
"""Evident mistakes get a message and keep their meaning, and a terminal shows what has changed."""

import json
import shlex
import unittest
from typing import Any

import messages_test


class MistakesTest(messages_test.ShellTest):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        (cls.home / "bin").mkdir()
        for name in ("sbatch", "scancel", "scontrol", "sacctmgr", "scrontab"):
            (cls.home / "bin" / name).symlink_to(messages_test.BUILT / "slurm/xce-slurm")

    def typed(self, command: str) -> str:
        """Returns what a command prints on a terminal."""
        return self.sh(f"script -qec {shlex.quote(command)} /dev/null").replace("\r", "")

    def json_of(self, command: str) -> Any:
        return json.loads(self.sh(f"xce {command} --json"))

    def test_an_empty_dependency_gets_a_warning_and_waits_for_nothing(self) -> None:
        said = self.sh("xce submit --quiet --wait --afterok '' -- true > /dev/null")
        self.assertIn("--afterok is empty, so it waits for no job", said)
        job = self.submit("--hold -- true")
        self.assertIn("--after is empty", self.sh(f"xce modify {job} --after ''"))

    def test_sbatch_warns_of_paths_and_past_times_only_on_a_terminal(self) -> None:
        self.addCleanup(self.sh, "scancel -n tilde")
        command = "sbatch -H -J tilde -o '~/o' --begin 2020-01-01 --wrap true"
        self.assertRegex(self.typed(command), "'~' is not expanded.*\n.*--begin was")
        self.assertRegex(self.sh(command), r"^Submitted batch job \d+\n$")


if __name__ == "__main__":
    unittest.main()
