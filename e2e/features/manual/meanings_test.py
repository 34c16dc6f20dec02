#!/usr/bin/env python3
"""What commands and REST mean under each value of the cluster's base release."""

import json
import tomllib
import unittest
from pathlib import Path

import messages_test

HOST_COLUMNS = "HOST STATE CPUS MEMORY GRES FEATURES JOBS REASON"


class MeaningsTest(messages_test.ShellTest):
    def setUp(self) -> None:
        self.follow("0.4")

    def follow(self, release: str) -> None:
        self.sh(f"xce cluster base-release {release}")

    def titles(self, command: str) -> str:
        return " ".join(self.sh(f"xce {command}").splitlines()[0].split())

    def test_the_compatibility_is_a_part_of_the_base_release(self) -> None:
        for change, base, compatibility in (
            ("base-release 0.6", "0.6", "0.4"),
            ("compatibility 0.5", "0.6+0.5", "0.5"),
            ("base-release 0.5", "0.5", "0.5"),
            ("compatibility 0.5", "0.5", "0.5"),
            ("base-release 0.6+0.5", "0.6+0.5", "0.5"),
        ):
            self.sh(f"xce cluster {change}")
            shown = self.sh("xce cluster base-release; xce cluster compatibility")
            self.assertEqual(shown.split(), [base, compatibility], change)
        self.assertIn(
            "expected 0.4, 0.5 or 0.6", self.sh("xce cluster base-release 0.7", succeeds=False)
        )

    def test_each_probe_of_the_documented_meanings(self) -> None:
        listed = tomllib.loads(Path(__file__).with_name("meanings.toml").read_text("utf-8"))
        for meaning in listed["meaning"]:
            for release, expected in meaning.get("prints", {}).items():
                with self.subTest(meaning["subject"], release=release):
                    self.follow(release)
                    self.assertEqual(self.sh(meaning["probe"]).strip(), expected)

    def test_an_indented_option_line_is_a_comment_unless_the_cluster_follows_0_5(self) -> None:
        (self.home / "good.sh").write_text("#!/bin/sh\n#XCE --name a\n  #XCE --name b\n")
        (self.home / "bad.sh").write_text("#!/bin/sh\n  #XCE --cpus 64 (for Ann's cluster)\n")
        name = "xce job $(xce submit --quiet good.sh) --json"
        self.assertEqual(json.loads(self.sh(name))["name"], "a")
        on_terminal = self.sh("script -qec 'xce submit good.sh' /dev/null")
        self.assertIn("good.sh:3: ignoring an #XCE line", on_terminal)
        self.assertEqual(self.sh("xce submit --quiet --wait bad.sh > /dev/null"), "")
        self.follow("0.5")
        self.assertEqual(json.loads(self.sh(name))["name"], "b")
        self.assertIn("bad.sh:2: ", self.sh("xce submit bad.sh", succeeds=False))

    def test_slurm_variables_that_cannot_be_honored_give_a_warning(self) -> None:
        (self.home / "bin").mkdir()
        for name in ("sbatch", "srun"):
            (self.home / "bin" / name).symlink_to(messages_test.BUILT / "slurm/xce-slurm")
        for release in ("0.4", "0.5"):
            self.follow(release)
            for variable in ("BURST_BUFFER=x", "CONTAINER=/x", "GPUS_PER_SOCKET=1", "GPU_FREQ=x"):
                said = self.sh(f"SBATCH_{variable} sbatch -W --wrap true")
                self.assertIn("warning: ignoring an environment variable", said)
            self.assertIn("hello", self.sh("SRUN_CONTAINER=/x srun echo hello"))
            self.sh("sbatch --container /x --wrap true", succeeds=False)

    def test_newer_columns_come_last_and_only_with_values(self) -> None:
        self.assertEqual(self.titles("hosts"), HOST_COLUMNS)
        self.assertNotIn("OPTIONS", self.titles("reservation list"))
        self.follow("0.5")
        self.assertEqual(self.titles("hosts"), HOST_COLUMNS.replace("JOBS", "LOCATION JOBS"))
        self.assertIn("OPTIONS", self.titles("reservation list"))
        self.follow("0.4")
        host = json.loads(self.sh("xce hosts --json"))["hosts"][0]["name"]
        self.sh(f"echo SwitchName=r1 Nodes={host} > topology.conf")
        self.sh("xce topology import topology.conf")
        self.assertEqual(self.titles("hosts"), HOST_COLUMNS + " LOCATION")
        self.sh("xce reservation create r --all-hosts --start 24h --duration 1h --maintenance")
        self.addCleanup(self.sh, "xce reservation delete r")
        self.assertRegex(self.titles("reservation list"), "COMMENT OPTIONS$")

    def test_a_reservation_of_all_hosts_names_them_only_in_0_4(self) -> None:
        names = [host["name"] for host in json.loads(self.sh("xce hosts --json"))["hosts"]]
        for release, expected in (("0.4", names), ("0.5", [])):
            self.follow(release)
            self.sh("xce reservation create all --all-hosts --start 48h --duration 1h --users ann")
            self.sh("xce reservation modify all --duration 2h")
            [shown] = json.loads(self.sh("xce reservation list all --json"))["reservations"]
            self.sh("xce reservation delete all")
            self.assertEqual((shown["all_hosts"], shown["hosts"]), (True, expected))

    def test_a_job_that_needs_no_change_fails_a_list_only_in_0_5(self) -> None:
        ended = self.submit("--wait -- true")
        running = self.submit("-- sleep 1000")
        self.wait_for(f"xce job {running}", "RUNNING")
        waiting = self.submit("--begin 1h -- true")
        lists = [f"{verb} {ended} {waiting}" for verb in ("hold", "release", "modify -t 5m")]
        lists += [f"release {running} {waiting}", f"resume {ended} {waiting} {running}"]
        for release in ("0.4", "0.5"):
            self.follow(release)
            for words in lists:
                self.sh(f"xce {words}", succeeds=release == "0.4")
            for words in (f"hold {ended}", f"release {ended} {running}"):
                self.sh(f"xce {words}", succeeds=False)
            self.sh(f"xce modify --cpus 1 {running} {waiting}", succeeds=False)

    def test_rest_events_show_private_fields_to_the_owner_and_administrators(self) -> None:
        roles = {"root": "admin", "daemon": "user", "nobody": "user"}
        for user, role in roles.items():
            command = f"xce_apiserver token --key .xce/token.key --user {user} --role {role}"
            self.sh(f'echo "Authorization: Bearer $({command})" > {user}.token')
            self.sh(
                f"curl -sN -H @{user}.token $API/api/v1/events?kind=job > {user}.events 2>&1 &"
                f"echo $! > {user}.pid"
            )
            self.addCleanup(self.sh, f"kill $(cat {user}.pid)")
            self.wait_for(f"cat {user}.events", "stream of changes")
        fields = {"command": ["true"], "name": "private", "hold": True, "command_line": "my-secret"}
        self.addCleanup(self.sh, "xce kill --user daemon")
        self.sh(f"curl -sSf -H @daemon.token --json '{json.dumps(fields)}' $API/api/v1/jobs")
        for user in roles:
            self.wait_for(f"cat {user}.events", '"name":"private"')
            self.assertEqual("my-secret" in self.sh(f"cat {user}.events"), user != "nobody", user)

    def test_the_description_of_a_job_follows_the_setting(self) -> None:
        def schema() -> object:
            paths = json.loads(self.sh("curl -sSf $API/openapi.json"))["paths"]
            content = paths["/api/v1/jobs/{id}"]["get"]["responses"]["200"]["content"]
            return next(iter(content["application/json"]["schema"]))

        # The API server learns of a change shortly after the command has returned.
        has_union = "curl -sf $API/openapi.json | grep -q 'anyOf[^]]*/SelectedJobFields\"'"
        self.sh(f"while {has_union}; do sleep 0.05; done")
        self.assertEqual(schema(), "$ref")
        self.follow("0.5")
        self.sh(f"until {has_union}; do sleep 0.05; done")
        self.assertEqual(schema(), "anyOf")


if __name__ == "__main__":
    unittest.main()
