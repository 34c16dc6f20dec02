#!/usr/bin/env python3
"""The documented rules and output formats that a new cluster has, checked on `xce up`."""

import json
import unittest
from typing import Any

import messages_test

HOST_COLUMNS = "HOST STATE CPUS MEMORY GRES FEATURES JOBS REASON"


class DefaultsTest(messages_test.ShellTest):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        (cls.home / "bin").mkdir()
        for name in ("sbatch", "srun"):
            (cls.home / "bin" / name).symlink_to(messages_test.BUILT / "slurm/xce-slurm")
        cls.enterClassContext(messages_test.pages_test.worker(cls.env, "pair", "--cpus=2"))

    def setUp(self) -> None:
        self.wait_for("xce hosts", "pair ")

    def json_of(self, command: str) -> Any:
        return json.loads(self.sh(f"xce {command} --json"))

    def titles(self, command: str) -> str:
        return " ".join(self.sh(f"xce {command}").splitlines()[0].split())

    def host(self) -> str:
        return str(self.json_of("hosts")["hosts"][0]["name"])

    def test_an_indented_option_line_is_read(self) -> None:
        (self.home / "good.sh").write_text("#!/bin/sh\n#XCE --name a\n  #XCE --name b\n")
        self.assertEqual(self.json_of(f"job {self.submit('good.sh')}")["name"], "b")
        (self.home / "bad.sh").write_text("#!/bin/sh\n  #XCE --cpus 64 (for Ann's cluster)\n")
        self.assertIn("bad.sh:2: ", self.sh("xce submit bad.sh", succeeds=False))

    def test_a_job_does_not_inherit_the_slurm_variables_of_another(self) -> None:
        command = "xce submit --quiet --wait --output id.txt -- printenv SLURM_JOB_ID"
        job = self.sh(f"SLURM_JOB_ID=outer {command}")
        self.assertEqual(self.sh("cat id.txt"), job)

    def test_slurm_variables_that_cannot_be_honored_give_a_warning(self) -> None:
        for variable in ("BURST_BUFFER=x", "CONTAINER=/x", "GPUS_PER_SOCKET=1", "GPU_FREQ=x"):
            said = self.sh(f"SBATCH_{variable} sbatch -W --wrap true")
            self.assertIn("warning: ignoring an environment variable", said)
        self.assertIn("hello", self.sh("SRUN_CONTAINER=/x srun echo hello"))
        self.sh("sbatch --container /x --wrap true", succeeds=False)

    def test_the_tasks_of_a_singleton_array_run_together(self) -> None:
        meet = "touch met$XCE_ARRAY_INDEX; until [ -e met1 -a -e met2 ]; do sleep 0.05; done"
        array = self.submit(f"--singleton --array 1-2 -- sh -c '{meet}'")
        self.sh(f"xce wait --timeout 60 {array}")

    def test_exclusive_topo_is_refused_without_locations(self) -> None:
        said = self.sh("sbatch --exclusive=topo --wrap true", succeeds=False)
        self.assertIn("location", said)

    def test_a_closed_queue_refuses_the_requeue_of_a_finished_job(self) -> None:
        self.sh("xce queue add closing")
        job = self.submit("--wait --queue closing -- true")
        self.sh("xce queue close closing")
        self.assertIn("closed", self.sh(f"xce requeue {job}", succeeds=False))

    def test_a_job_above_a_lowered_maximum_time_waits(self) -> None:
        self.sh("xce queue add lowered; xce queue stop lowered")
        long, short = (self.submit(f"--queue lowered --time {t} -- true") for t in ("2h", "1m"))
        self.sh("xce queue modify lowered --max-time 1h; xce queue start lowered")
        self.sh(f"xce wait {short}")
        self.assertEqual(self.json_of(f"job {long}")["state"], "PENDING")

    def test_the_end_of_a_reservation_stops_or_holds_its_jobs(self) -> None:
        self.sh("xce reservation create brief --all-hosts --duration 1h --users $(id -un)")
        running = self.submit("--reservation brief -- sleep 1000")
        waiting = self.submit("--reservation brief --begin 30m -- true")
        self.wait_for(f"xce job {running}", "RUNNING")
        self.sh("xce reservation modify brief --end 3s")
        self.sh(f"xce wait --timeout 60 {running}", succeeds=False)
        self.assertEqual(self.json_of(f"job {running}")["state"], "TIMEOUT")
        self.wait_for(f"xce job {waiting}", "HELD")

    def test_optional_columns_come_last_and_only_with_values(self) -> None:
        self.assertEqual(self.titles("hosts"), HOST_COLUMNS)
        self.assertNotIn("OPTIONS", self.titles("reservation list"))
        self.sh(f"echo SwitchName=r1 Nodes={self.host()} | xce topology import -")
        self.addCleanup(self.sh, "xce topology clear")
        self.assertEqual(self.titles("hosts"), HOST_COLUMNS + " LOCATION")
        self.sh("xce reservation create r --all-hosts --start 24h --duration 1h --maintenance")
        self.addCleanup(self.sh, "xce reservation delete r")
        self.assertRegex(self.titles("reservation list"), "COMMENT OPTIONS$")

    def test_only_a_terminal_shows_who_drained_a_host(self) -> None:
        self.sh(f"xce drain {self.host()} --reason fan")
        self.addCleanup(self.sh, f"xce undrain {self.host()}")
        self.assertRegex(self.sh("xce hosts"), "(?m) fan$")
        self.assertIn("fan (", self.sh("script -qec 'stty cols 200; xce hosts' /dev/null"))

    def test_a_reservation_of_all_hosts_lists_the_current_ones(self) -> None:
        names = [host["name"] for host in self.json_of("hosts")["hosts"]]
        self.sh("xce reservation create all --all-hosts --start 48h --duration 1h --users ann")
        self.addCleanup(self.sh, "xce reservation delete all")
        self.sh("xce reservation modify all --duration 2h")
        [shown] = self.json_of("reservation list all")["reservations"]
        self.assertEqual((shown["all_hosts"], shown["hosts"]), (True, names))

    def test_a_job_that_needs_no_change_does_not_fail_a_list(self) -> None:
        ended = self.submit("--wait -- true")
        running = self.submit("-- sleep 1000")
        self.wait_for(f"xce job {running}", "RUNNING")
        waiting = self.submit("--begin 1h -- true")
        for verb in ("hold", "release", "modify -t 5m"):
            self.sh(f"xce {verb} {ended} {waiting}")
        self.sh(f"xce release {running} {waiting}; xce resume {ended} {waiting} {running}")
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

    def test_the_schema_of_a_job_allows_selected_fields(self) -> None:
        paths = json.loads(self.sh("curl -sSf $API/openapi.json"))["paths"]
        content = paths["/api/v1/jobs/{id}"]["get"]["responses"]["200"]["content"]
        forms = content["application/json"]["schema"]["anyOf"]
        names = [form["$ref"].split("/")[-1] for form in forms]
        self.assertEqual(names, ["Job", "SelectedJobFields"])


if __name__ == "__main__":
    unittest.main()
