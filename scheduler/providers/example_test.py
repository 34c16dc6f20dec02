"""The example provider of the manual. A script stands in for xce."""

import re
import unittest
from pathlib import Path

from calls import ProviderTest, command_lines, wait_for, write_script


class ExampleTest(ProviderTest):
    def setUp(self):
        super().setUp()
        page = Path("docs/reference/providers.md").read_text()
        self.program = self.folder / "local"
        self.program.write_text(re.search(r"^```\w+\n(#!.*?)^```", page, re.M | re.S)[1])
        self.program.chmod(0o755)
        write_script(self.folder / "xce", "while :; do sleep 0.1; done")
        self.env["PATH"] = f"{self.folder}:/usr/bin"
        self.settings = {"dir": self.folder}

    def test_starts_lists_and_stops_only_its_own_instances(self):
        other = self.instance("other") | {"key": "xce-ffff-1"}
        hosts = [self.instance("n1"), self.instance("n2"), other]
        self.expect("start", hosts, *["running"] * 3)
        join_file = self.folder / hosts[0]["key"] / "join.xce"
        self.assertEqual(join_file.read_text(), hosts[0]["credential"])
        self.expect("list", hosts, "running", "running", None)
        wait_for("n1 stops", lambda: self.states("stop", hosts[:1]) == ["stopped"])
        self.expect("list", hosts, None, "running", None)
        self.assertFalse(join_file.parent.exists())
        self.prefix = "xce-ffff-"
        self.expect("list", hosts, None, None, "running")

    def test_an_instance_outlives_the_call_and_is_listed_while_it_changes_its_program(self):
        # Widens two gaps: before the new session, and while a process has no command line.
        write_script(self.folder / "setsid", 'sleep 0.5; exec /usr/bin/setsid "$@"')
        write_script(self.folder / "xce", "touch booted; exec sleep 600")
        hosts = [self.instance("n1")]
        self.expect("start", hosts, "running")
        wait_for("n1 boots", (self.folder / hosts[0]["key"] / "booted").exists, timeout_s=30)
        self.expect("list", hosts, "running")
        wait_for("n1 stops", lambda: self.states("stop", hosts) == ["stopped"])
        self.assertNotIn("sleep 600 ", command_lines())

    def test_starts_nothing_after_the_deadline(self):
        self.expect_refusal("deadline", limit_s=-1)
        self.assertEqual(self.call("list"), {"instances": []})


if __name__ == "__main__":
    unittest.main()
