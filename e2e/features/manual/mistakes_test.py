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

    def test_a_kill_names_each_series_that_it_ends(self) -> None:
        for command in ("xce kill --mine --name nightly", "scancel -n nightly"):
            job = self.submit("--name nightly --calendar @yearly -- true")
            self.submit("--name nightly --begin 2h -- true")
            self.assertRegex(self.sh("xce jobs --state alive"), rf"\n{job} .* recurring")
            said = self.sh(command)
            self.assertIn(f"job {job} (nightly) was recurring on the schedule '@yearly'", said)
            self.assertEqual(said.count("series"), 1)

    def test_a_new_schedule_leaves_one_series_that_stays_paused(self) -> None:
        self.addCleanup(self.sh, "xce kill --name paused")
        job = self.submit("--name paused --hold --env A=b --calendar @yearly -- printenv A")
        copy = self.json_of(f"modify {job} --calendar @monthly")["resubmitted"][0]["id"]
        listed = self.json_of("jobs --recurring")["jobs"]
        self.assertEqual(
            [(one["id"], one["state"], one["calendar"]) for one in listed],
            [(copy, "HELD", "@monthly")],
        )
        self.assertIn("A=b", self.json_of(f"job {copy}")["env"])

    def test_a_refused_schedule_leaves_the_series_as_it_was(self) -> None:
        self.sh("xce queue add shut")
        self.addCleanup(self.sh, "xce queue remove shut")
        job = self.submit("--queue shut --calendar @yearly -- true")
        plain = self.submit("--hold -- true")
        for arguments, message in {
            f"{plain} --calendar @daily": "not a recurring job",
            f"{job} --calendar @daily --time 1h": "no other change",
            f"{job} --calendar '0 25 * * *'": "not a valid hour",
        }.items():
            self.assertIn(message, self.sh(f"xce modify {arguments}", succeeds=False))
        self.sh("xce queue close shut")
        self.assertIn("closed", self.sh(f"xce modify {job} --calendar @daily", succeeds=False))
        self.assertEqual(self.json_of(f"job {job}")["state"], "PENDING")

    def test_the_text_of_a_cancelled_crontab_can_be_printed(self) -> None:
        table = "# mine\n#SCRON -J sync\n@yearly ./sync-archive\n"
        (self.home / "table").write_text(table)
        self.sh("scrontab table")
        job = self.json_of("jobs --recurring --name sync")["jobs"][0]["id"]
        refusal = self.sh(f"xce modify {job} --calendar @daily", succeeds=False)
        self.assertIn("use 'scrontab -e'", refusal)
        self.assertIn(f"'scrontab --job {job}' prints its crontab", self.sh("scancel -n sync"))
        self.assertEqual(self.sh(f"scrontab --job {job}"), table)


if __name__ == "__main__":
    unittest.main()
