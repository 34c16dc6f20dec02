#!/usr/bin/env python3
"""What users see when a job fails or waits, and what administrators are warned of, on `xce up`."""

import json
import socket
import subprocess
import tempfile
import unittest
from pathlib import Path

import pages_test

BUILT = Path("bazel-bin" if Path("bazel-bin").exists() else ".").absolute()


class ShellTest(unittest.TestCase):
    """The tests of a class share a cluster."""

    home: Path
    env: dict[str, str]

    @classmethod
    def setUpClass(cls) -> None:
        # A short path, because the daemons make Unix sockets below it.
        scratch = tempfile.TemporaryDirectory(prefix="xce-", dir="/tmp")
        cls.home = Path(cls.enterClassContext(scratch))
        cls.env = pages_test.environment(cls.home, BUILT)
        cls.env["API"] = cls.enterClassContext(pages_test.cluster(cls.env))

    def sh(self, script: str, succeeds: bool = True) -> str:
        """Returns both streams of a bash script."""
        result = subprocess.run(
            ["bash", "-ec", script],
            cwd=self.home,
            env=self.env,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=pages_test.PAGE_TIMEOUT_S,
            check=False,
        )
        self.assertEqual(result.returncode == 0, succeeds, f"{script}\n{result.stdout}")
        return pages_test.SLOW_CALL_NOTICE.sub("", result.stdout)

    def submit(self, arguments: str) -> str:
        job = self.sh(f"xce submit --quiet {arguments}").strip()
        self.addCleanup(self.sh, f"xce kill {job}; xce wait {job} || true")
        return job

    def wait_for(self, command: str, text: str) -> None:
        self.sh(f"until {command} | grep -qF -- '{text}'; do sleep 0.05; done")


class MessagesTest(ShellTest):
    def test_a_default_qos_must_be_allowed(self) -> None:
        self.sh("xce qos add day; xce qos add night; xce account add geo --qos day")
        self.addCleanup(self.sh, "xce account remove geo")
        for command in ("modify geo", "add rocks --parent geo", "add geo --user bob"):
            said = self.sh(f"xce account {command} --default-qos night", succeeds=False)
            self.assertIn("may not use QOS night", said)
        self.sh("xce account modify geo --default-qos night --qos day,night")
        self.assertIn('default_qos = "night"', self.sh("xce config export"))

    def test_a_job_that_waits_for_its_retry_shows_its_output(self) -> None:
        job = self.submit("--retries 1 --retry-delay 1h -- sh -c 'echo a; echo no genome; exit 2'")
        self.wait_for(f"xce job {job}", "or later, to retry after a failure")
        for options in ("", "--attempt 1", "--state pending"):
            self.assertIn("a\nno genome\n", self.sh(f"xce logs {job} {options}"))
        self.assertEqual(self.sh(f"xce logs {job} --tail 1"), "no genome\n")
        self.assertIn("Last lines of output:\n  a\n  no genome\n", self.sh(f"xce job {job}"))
        self.assertNotIn("Last lines", self.sh(f"xce job {job} 2> /dev/null"))
        program = f"import xce; print(xce.Client().output({job}), end='')"
        self.assertEqual(self.sh(f'python3 -c "{program}"'), "a\nno genome\n")
        token = '"Authorization: Bearer $(xce login --hours 1)"'
        answer = self.sh(f"curl -sSif -H {token} $API/api/v1/jobs/{job}/output")
        self.assertIn("X-End-Of-Output: false", answer)
        self.assertIn("a\nno genome\n", answer)

    def test_following_a_requeued_job_prints_each_attempt_once(self) -> None:
        job = self.submit("--wait -- sh -c 'echo attempt $XCE_ATTEMPT'")
        self.sh(f"xce requeue --hold {job}")
        followed = self.sh(
            f"xce logs -f {job} > followed 2> /dev/null &"
            "until grep -qs attempt followed; do sleep 0.05; done;"
            f"xce release --quiet {job}; wait $!; cat followed"
        )
        self.assertEqual(followed, "attempt 1\nattempt 2\n")

    def test_a_failed_start_does_not_hide_earlier_output(self) -> None:
        self.sh("mkdir brief")
        job = self.submit(f"--wait --workdir brief --output {self.home}/kept -- echo first")
        self.sh(f"rmdir brief; xce requeue {job}")
        self.assertIn("FAILED with exit code 1: ", self.sh(f"xce wait {job}", succeeds=False))
        self.assertRegex(self.sh(f"xce logs {job}", succeeds=False), "^first\n.*did not start")
        self.assertIn("(did not start: ", self.sh(f"xce jobs {job}"))

    def test_a_failed_job_ends_with_its_errors_and_the_next_command(self) -> None:
        job = self.submit(r"""-e %j.err -- sh -c 'seq 20000 >&2; printf "\033[2J" >&2; exit 3'""")
        self.sh(f"xce wait {job}", succeeds=False)
        lines = "".join(f"  {number}\n" for number in range(19992, 20001))
        self.assertEqual(
            self.sh(f"xce job {job}").rpartition("\n\n")[2],
            f"Last lines of standard error:\n{lines}  ?[2J\n"
            f"Show all output: xce logs --stderr {job}\nRun it again: xce requeue {job}\n",
        )

    def test_requeue_says_when_the_script_has_changed(self) -> None:
        (self.home / "job.sh").write_bytes(b"#!/bin/sh\r\nexit 0\r\n")
        job = self.submit("--wait --name other job.sh 2> /dev/null")
        self.assertEqual(self.sh(f"xce requeue {job}"), f"Requeued job {job}\n")
        self.sh(f"xce wait {job}; echo true >> job.sh")
        self.assertIn(f"job.sh has changed since job {job}", self.sh(f"xce requeue {job}"))

    def test_output_files_are_named_after_columns(self) -> None:
        (self.home / "s.csv").write_text("Sample ID,n\nliver,1\n../5%j,1\n")
        options = "--sheet s.csv --output 'logs/%{sample id}.out'"
        self.assertEqual(
            self.sh(f"xce submit --dry-run {options} -- true").split("\n")[1:3],
            [
                "INDEX  XCE_ROW_SAMPLE_ID  XCE_ROW_N  OUTPUT",
                "    1  liver              1          logs/liver.out",
            ],
        )
        listed = json.loads(self.sh(f"xce submit --dry-run --json --array 2 {options} -- true"))
        variables = {"XCE_ROW_SAMPLE_ID": "../5%j", "XCE_ROW_N": "1"}
        self.assertEqual(listed["tasks"], [{"array_index": 2, "variables": variables}])
        self.assertEqual(json.loads(self.sh("xce jobs --name true --json"))["jobs"], [])
        job = self.submit(f"--wait {options} -- printenv XCE_ROW_SAMPLE_ID")
        files = {file.name: file.read_text() for file in (self.home / "logs").iterdir()}
        self.assertEqual(files, {"liver.out": "liver\n", ".._5%j.out": "../5%j\n"})
        self.assertEqual(self.sh(f"xce logs {job}_1"), "liver\n")

    def test_tasks_that_share_a_file_are_refused(self) -> None:
        submit = "xce submit --dry-run --array 1-3 --output one.out"
        self.assertIn("would write to the same file", self.sh(f"{submit} -- true", succeeds=False))
        self.assertNotIn("same file", self.sh(f"{submit} --append -- true"))

    def test_an_array_suggests_a_task_that_it_has(self) -> None:
        job = self.submit("--hold --array 4-6 -- date")
        said = self.sh(f"xce modify {job} --calendar '0 3 * * *'", succeeds=False)
        self.assertIn(f"such as {job}[4]", said)

    def test_an_allocation_is_no_array(self) -> None:
        said = self.sh("xce alloc --array 1-2%1 -- echo ran", succeeds=False)
        self.assertIn("--array works only with 'xce submit'", said)

    def test_a_waiting_job_shows_typed_durations_and_can_get_gpus(self) -> None:
        job = self.submit("--hold --wait-for-hosts --time 3h --warn USR1@1h -- date")
        self.assertIn("SIGUSR1 1h before", self.sh(f"xce job {job}"))
        self.sh(f"xce modify {job} --gpus 2")
        self.assertEqual(json.loads(self.sh(f"xce job {job} --json"))["gres"], {"gpu": 2})
        self.sh(f"xce modify {job} --gres gpu:2,nic:1 && xce modify {job} --gpus 1")
        gres = json.loads(self.sh(f"xce job {job} --json"))["gres"]
        self.assertEqual(gres, {"gpu": 1, "nic": 1})

    def test_a_change_says_that_gpus_per_task_stay(self) -> None:
        job = self.submit(
            "--hold --wait-for-hosts --tasks 1 --gpus-per-task 1 -- date 2> /dev/null"
        )
        for change in ("--gres none", "--gpus 2"):
            self.assertIn(
                "keeps the GPUs of --gpus-per-task", self.sh(f"xce modify {job} {change}")
            )

    def test_a_host_list_may_have_many_similar_patterns(self) -> None:
        hosts = ",".join(f"n[1-9]-ib{number}" for number in range(300))
        self.sh(f"xce queue add similar --hosts '{hosts}'; xce queue remove similar")
        options = f"--wait-for-hosts --not-hosts '{hosts}'"
        self.sh(f"xce submit --dry-run {options} -- true")
        job = self.submit(f"--wait --name similar {options} -- true")
        self.assertEqual(json.loads(self.sh(f"xce job {job} --json"))["refused_hosts"], hosts)

    def test_none_selects_a_feature_or_host_of_that_name(self) -> None:
        def after(change: str) -> list[str]:
            self.sh(f"xce modify {job} {change}")
            shown = json.loads(self.sh(f"xce job {job} --json"))
            return [shown[key] for key in ("features", "wanted_hosts", "refused_hosts")]

        job = self.submit("--hold --wait-for-hosts -- date")
        self.sh("xce pool add odd --provider /bin/false --cpus 1 --max 1 --features none,odd")
        self.addCleanup(self.sh, "xce pool remove odd")
        self.assertEqual(after("--features none --hosts none"), ["none", "", ""])
        self.sh("xce pool modify odd --hosts none")
        self.assertEqual(after("--hosts none --not-hosts none"), ["none", "none", "none"])

    def test_none_removes_features_and_hosts(self) -> None:
        options = "--features absent --hosts elsewhere --not-hosts other"
        job = self.submit(f"--hold --wait-for-hosts {options} -- date 2> /dev/null")
        self.sh(f"xce modify {job} --features none --hosts none --not-hosts none")
        shown = json.loads(self.sh(f"xce job {job} --json"))
        self.assertEqual(
            {shown[key] for key in ("features", "wanted_hosts", "refused_hosts")}, {""}
        )

    def test_a_dry_run_fails_if_the_job_would_be_refused(self) -> None:
        for options in ("--queue absent", "--quiet --license absent:1", "--json --afterok 99999_1"):
            said = self.sh(f"xce submit --dry-run {options} -- true", succeeds=False)
            self.assertIn("the job would be refused: ", said)
            self.assertNotIn("Would submit", said)
        with socket.socket() as deaf:
            deaf.bind(("127.0.0.1", 0))
            alone = f"xce --masters 127.0.0.1:{deaf.getsockname()[1]} --deadline 1"
            self.assertIn("cannot tell when", self.sh(f"{alone} submit --dry-run -- true"))

    def test_options_without_effect_are_refused(self) -> None:
        (self.home / "one.csv").write_text("id\na\n")
        submit = "xce submit --dry-run --quiet"
        for options, refusal in {
            "--notify-failure-only": "requires --mail",
            "--max-racks-wait 1h": "requires --within",
            "--sheet one.csv --input %{id}.fq": "%{...} in %{id}.fq cannot be replaced",
            "--sheet one.csv --name %{id}": "%{...} in %{id} cannot be replaced",
        }.items():
            with self.subTest(options):
                self.assertIn(refusal, self.sh(f"{submit} {options} -- true", succeeds=False))
        options = (
            "--wait-for-hosts --within rack --max-racks-wait 1h --mail ann --notify-failure-only"
        )
        self.assertEqual(self.sh(f"{submit} {options} -- true"), "")

    def test_a_line_that_replaces_resources_is_refused(self) -> None:
        def said(*lines: str) -> str:
            script = "#!/bin/sh\n" + "".join(f"#XCE {line}\n" for line in lines)
            (self.home / "lines.sh").write_text(script)
            # The cluster has none of the licenses.
            return self.sh(
                "xce submit --dry-run --quiet --wait-for-hosts lines.sh 2>&1"
                " | sed '/0 licences of/d'"
            )

        for option in ("--gres", "--license"):
            self.assertIn(f":3: {option} is also on", said(f"{option} a:1", f"{option} b:1"))
            self.assertEqual(said(f"{option} a:1 {option} b:1", "--env A=1", "--env B=1"), "")
        self.assertIn("did you mean --memory? (see", said("--mem 1G"))
        self.assertIn("did you mean --queue?", said("--partition=gpu"))

    def test_a_kill_by_name_spares_other_jobs(self) -> None:
        named, other = (self.submit(f"--hold --name {name} -- true") for name in ("copy", "copy2"))
        self.sh("xce kill --name copy")
        self.assertIn("KILLED", self.sh(f"xce job {named}"))
        self.assertNotIn("KILLED", self.sh(f"xce job {other}"))

    def test_a_budget_with_a_user_applies_only_to_that_user(self) -> None:
        self.sh("xce account add sea; xce account add sea --user ann --budget cpu=2000")
        self.addCleanup(self.sh, "xce account remove sea --user ann; xce account remove sea")
        rows = [row for row in self.sh("xce account show sea").splitlines() if "2000" in row]
        self.assertEqual([row.split()[:2] for row in rows], [["sea", "ann"]])

    def test_a_wrong_client_configuration_names_the_mistake(self) -> None:
        (self.home / "other/xce").mkdir(parents=True)
        for text, message in {
            "masters = ctl1:9990\n": 'put it in quotes: masters = "ctl1:9990"',
            "a." * 100_000 + "a = 1\n": "config.toml:1: a key can have at most 16 parts",
        }.items():
            (self.home / "other/xce/config.toml").write_text(text)
            jobs = "env -u XCE_MASTERS XDG_CONFIG_HOME=$PWD/other xce jobs"
            self.assertIn(message, self.sh(jobs, succeeds=False))

    def test_a_damaged_revocation_list_is_named(self) -> None:
        self.sh("xce pki init ca; xce pki issue ca --role worker --name n1")
        (self.home / "ca/ca.crl").write_text("damaged")
        said = self.sh("xce pki revoke ca --role worker --name n1", succeeds=False)
        self.assertIn("cannot read the revocation list ca/ca.crl", said)

    def test_a_wrong_topology_file_names_the_mistake(self) -> None:
        for text, message in {
            "- topology: a\n  cluster_default: maybe\n": "cluster_default must be true or false",
            "- topology: [a\n": "invalid YAML",
        }.items():
            (self.home / "t.yaml").write_text(text)
            self.assertIn(message, self.sh("xce topology import t.yaml", succeeds=False))

    def test_a_slip_in_a_list_of_users_changes_nothing(self) -> None:
        self.sh("xce account add art")
        self.addCleanup(self.sh, "xce account remove art")
        before = self.sh("xce config export")
        self.assertIn("no effect without --user", self.sh("xce account modify art --default"))
        for command, message in {
            "account modify art --user '' --max-cpus 1": "--user: must not be empty",
            "account remove art --user ,": "--user: must not be empty",
            "limits set --user '' jobs=1": "--user: must not be empty",
            "account add art --user ' '": "only spaces",
            "queue modify default --allow-users ' , '": "--allow-users: must not be empty",
            "role remove administrator root": "root is always an administrator",
        }.items():
            with self.subTest(command):
                self.assertIn(message, self.sh(f"xce {command}", succeeds=False))
        self.assertEqual(self.sh("xce config export"), before)

    def test_spaces_around_listed_names_are_dropped(self) -> None:
        self.sh("xce queue add spaced --allow-users 'root, ann, '")
        self.addCleanup(self.sh, "xce queue remove spaced")
        self.assertRegex(self.sh("xce queue show spaced"), r"For users\W+root, ann\n")

    def test_the_audit_log_shows_typed_durations(self) -> None:
        self.sh("xce queue add slow --max-time 1h; xce queue modify slow --max-time 36h")
        self.assertIn("max_time_s 1h -> 1d12h", self.sh("xce audit --object 'queue slow'"))

    def test_an_audit_search_finds_a_task_or_refuses_the_object(self) -> None:
        job = self.submit("--hold --array 1-3 -- date")
        self.sh(f"xce kill {job}_3")
        self.assertIn("kill", self.sh(f"xce audit --object 'job {job}_3'"))
        for text in (job, f"job {job}.1", f"job {job}[1-2]", "hosts a", "host a,b", "cluster a"):
            self.assertIn("--object", self.sh(f"xce audit --object '{text}'", succeeds=False))

    def test_a_pool_without_memory_gets_a_warning(self) -> None:
        add = "xce pool add p --provider /bin/true --cpus 1 --max 0"
        warning = "starts no host for a job that asks for memory"
        self.assertIn(warning, self.sh(f"{add}; xce pool remove p"))
        self.assertNotIn(warning, self.sh(f"{add} --mem 1G; xce pool remove p"))

    def test_refusals_use_typed_durations_and_do_not_advise_useless_waits(self) -> None:
        self.sh("xce queue add day --max-time 1d")
        refusal = self.sh("xce submit -q day -t 3d -- true", succeeds=False)
        self.assertIn("time limit of 1d, but the job asks for 3d;", refusal)
        self.sh("xce qos add low; xce account add bio --qos low; xce account add bio --user bob")
        self.addCleanup(self.sh, "xce account remove bio --user bob; xce account remove bio")
        self.assertRegex(self.sh("xce account show"), r"bob \(default\) +1 +low")
        self.assertRegex(self.sh("xce account remove bio", succeeds=False), "remove that first\n$")

    def test_maintenance_over_running_jobs_is_announced(self) -> None:
        job = self.submit("--time 2h -- sleep 600")
        self.wait_for(f"xce job {job}", "RUNNING")
        create = "xce reservation create fix --maintenance --all-hosts --duration 1h"
        self.assertEqual(self.sh(f"{create} --start 3h"), "Created reservation fix\n")
        self.addCleanup(self.sh, "xce reservation delete fix")
        warning = self.sh("xce reservation modify fix --start 1h")
        self.assertIn(f"1 running job ({job}) may not end before maintenance 'fix'", warning)
        on_terminal = self.sh("script -qec 'stty cols 200; xce hosts' /dev/null")
        self.assertRegex(on_terminal, r"maintenance from .* \(fix\)")
        self.assertNotIn("maintenance", self.sh("xce hosts"))


if __name__ == "__main__":
    unittest.main()
