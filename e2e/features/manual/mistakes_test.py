#!/usr/bin/env python3
"""Evident mistakes get a message and keep their meaning, and a terminal shows what has changed."""

import base64
import json
import random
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

    def test_an_empty_dependency_is_refused(self) -> None:
        job = self.submit("--hold -- true")
        for command in ("submit --afterok '' -- true", f"modify {job} --after ''"):
            self.assertIn("a job ID is empty", self.sh(f"xce {command}", succeeds=False))

    def test_every_command_expands_a_tilde_and_refuses_a_variable(self) -> None:
        for command in (
            "sbatch --parsable -H {} --wrap true",
            "xce submit --quiet --hold {} -- true",
        ):
            job = self.sh(command.format("-o '~/o'")).strip()
            self.assertEqual(self.json_of(f"job {job}")["stdout_path"], f"{self.home}/o")
            said = self.sh(command.format("-o '$HOME/o'"), succeeds=False)
            self.assertIn("only a shell would expand", said)

    def test_every_command_refuses_a_deleted_directory(self) -> None:
        for command in ("sbatch --wrap true", "xce submit -- true"):
            said = self.sh(f"mkdir gone; cd gone; rmdir ../gone; {command}", succeeds=False)
            self.assertIn("cannot determine the current directory", said)

    def test_slurm_commands_refuse_another_cluster(self) -> None:
        self.addCleanup(self.sh, "xce cluster name xce")
        self.sh("xce cluster name lab")
        job, name = self.sh("sbatch --parsable -H -M lab --wrap true").strip().split(";")
        self.assertEqual(name, "lab")
        for command in (f"scancel -M xce {job}", "sbatch -M other --wrap true"):
            self.assertIn("this one is 'lab'", self.sh(command, succeeds=False))
        self.assertEqual(self.json_of(f"job {job}")["state"], "HELD")

    def test_scontrol_refuses_an_empty_list(self) -> None:
        self.sh("xce queue add shared")
        self.addCleanup(self.sh, "xce queue remove shared")
        said = self.sh("scontrol update PartitionName=shared AllowGroups=", succeeds=False)
        self.assertIn("AllowGroups", said)
        self.assertEqual(self.typed("scontrol update PartitionName=shared AllowGroups=all"), "")

    def test_a_kill_names_each_series_that_it_ends(self) -> None:
        for command in ("xce kill --mine --name nightly", "scancel -n nightly"):
            job = self.submit("--name nightly --calendar @yearly -- true")
            self.submit("--name nightly --begin 2h -- true")
            self.assertRegex(self.sh("xce jobs --state alive"), rf"\n{job} .* recurring")
            said = self.sh(command)
            self.assertIn(f"job {job} (nightly) was recurring on the schedule '@yearly'", said)
            self.assertEqual(said.count("series"), 1)

    def test_a_uid_that_a_reservation_lists_can_be_removed(self) -> None:
        self.sh("xce reservation create old --all-hosts --start +9d --duration 1h --users 0,ann")
        self.addCleanup(self.sh, "xce reservation delete old")
        for change, users in (("-=0", "ann"), ("+=0", "ann,root"), ("-=0", "ann")):
            self.sh(f"scontrol update ReservationName=old Users{change}")
            self.assertIn(f" Users={users} ", self.sh("scontrol show reservation old"))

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
        waiting = self.submit(f"--afterok {job} -- true")
        said = self.sh(f"xce modify {job} --calendar @daily", succeeds=False)
        self.assertIn(f"job {waiting} depends on it", said)
        self.sh(f"xce kill {waiting}")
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
        disabled = "# mine\n#DISABLED: #SCRON -J sync\n#DISABLED: @yearly ./sync-archive\n"
        self.assertEqual(self.sh("scrontab -l"), disabled)
        self.sh("EDITOR='sed -i s/#DISABLED:.//' scrontab -e")
        self.assertEqual(len(self.json_of("jobs --recurring --name sync")["jobs"]), 1)
        (self.home / "table").write_text("#SCRON -J sync -o $HOME/log\n@yearly true\n")
        self.assertIn("only a shell would expand", self.sh("scrontab table", succeeds=False))
        self.sh("scancel -n sync; scrontab -r")
        self.assertIn("no crontab", self.sh("scrontab -l", succeeds=False))

    def test_a_limit_of_0_is_refused_and_zero_allows_nothing(self) -> None:
        self.sh("xce account add lab --max-running 1")
        self.addCleanup(self.sh, "xce account remove lab")
        for command in (
            "xce account modify lab --max-running 0",
            "xce queue modify default --max-running 0",
            "xce account add lab --user root --queue-limits default:max-gpus=0",
        ):
            self.assertIn("'unlimited'", self.sh(command, succeeds=False))
        said = self.sh("xce account modify lab --max-running zero")
        self.assertEqual(said, "Modified account lab\n")
        self.assertIn("max_running = 0", self.sh("xce config export"))

    def test_an_empty_value_is_refused(self) -> None:
        self.sh("xce queue add closed --allow-groups root")
        self.addCleanup(self.sh, "xce queue remove closed")
        for command in (
            "xce queue modify closed --allow-groups ''",
            "scontrol update PartitionName=closed AllowGroups=",
            "scontrol update PartitionName=closed MaxTime=",
            "sacctmgr -i add account empty MaxJobs=",
        ):
            self.assertIn("empty", self.sh(command, succeeds=False))
        self.sh("xce queue modify closed --allow-groups all")
        self.assertRegex(self.sh("xce queue show closed"), "For +everybody")

    def test_the_doctor_finds_unknown_names_from_each_front_end(self) -> None:
        self.sh("xce config export > clean.toml")
        self.addCleanup(self.sh, "xce config apply --prune --quiet clean.toml")
        window = "--all-hosts --start 24h --duration 1h"
        self.addCleanup(self.sh, "xce role remove operator @nogrp4")
        notes = {
            "xce queue add a --hosts 'n[1-3]'": "queue a: none of the hosts n[1-3] is in",
            "xce queue add b --allow-groups nogrp": "queue b: this machine has no group 'nogrp'",
            "xce queue add c --deny-qos high": "deny_qos names qos high, which does not exist",
            "xce account add lab && xce account add lab --user nousr": "no user 'nousr'",
            f"xce reservation create r {window} --users nousr1": "no user 'nousr1'",
            "xce limits set --user nousr2 jobs=1": "no user 'nousr2'",
            "scontrol create PartitionName=d AllowGroups=nogrp3": "no group 'nogrp3'",
            "sacctmgr -i add user nousr3 account=lab": "no user 'nousr3'",
            "xce role add operator @nogrp4": "no group 'nogrp4'",
        }
        for command in notes:
            self.assertNotIn("warning", self.typed(command), command)
        found = self.sh("xce doctor || true")
        for command, note in notes.items():
            self.assertIn(note, found, command)

    def test_only_a_terminal_shows_old_and_new_values(self) -> None:
        self.sh("xce queue add night --max-time 8h")
        self.addCleanup(self.sh, "xce queue remove night")
        job = self.submit("--hold --time 1h -- true")
        for command, change in {
            "xce queue modify night --max-time 2h": "queue night: max_time 8h -> 2h",
            "scontrol update PartitionName=night MaxTime=60": "queue night: max_time 2h -> 1h",
            "xce queue close night": "queue night: open yes -> no",
            f"xce modify {job} --time 2h": f"job {job}: time_limit_s 1h -> 2h",
            f"scontrol update JobId={job} Comment=x": f"job {job}: comment none -> x",
        }.items():
            with self.subTest(command):
                said = self.typed(command)
                self.assertIn(f"{change}\n", said)
                self.assertEqual(said.count("->"), 1, said)
        self.assertEqual(self.typed("xce queue modify night --quiet --priority 1"), "")
        self.assertEqual(self.sh("xce queue modify night --priority 2"), "Modified queue night\n")
        self.assertEqual(self.sh(f"xce modify {job} --time 3h"), f"Modified job {job}\n")

    def test_a_terminal_shows_the_old_values_of_hosts_and_the_cluster(self) -> None:
        host = self.json_of("hosts")["hosts"][0]["name"]
        self.addCleanup(self.sh, f"xce undrain {host}")
        self.sh("echo 'SwitchName=r1 Nodes=n[1-2]' | xce topology import -")
        release = self.sh("xce cluster slurm-release").strip()
        for command, change in {
            f"xce drain {host} --reason fan": f"host {host}: drained no -> yes",
            f"scontrol update NodeName={host} Reason=disk": f"host {host}: reason fan -> disk",
            f"xce cluster slurm-release {release}": f"slurm_release default -> {release}",
            "xce topology clear": "rack r1: hosts n[1-2] -> none",
        }.items():
            with self.subTest(command):
                self.assertIn(f"{change}\n", self.typed(command))
        self.assertNotIn("->", self.sh(f"xce undrain {host}"))

    def test_a_pasted_dash_is_named(self) -> None:
        (self.home / "dash.sh").write_text("#!/bin/sh\n#XCE \u2013time 1h\n", encoding="utf-8")
        for command in ("submit dash.sh", "submit \u2013time 1h x.sh", "modify 1 \u2014time 1h"):
            said = self.sh(f"xce {command}", succeeds=False)
            self.assertIn("typographic dash, so type --time instead", said)
        self.assertIn("type -p instead", self.sh("xce queue add q \u2212p 1", succeeds=False))
        self.assertIn("'abc'", self.sh("xce submit --name \u2013x --cpus abc x", succeeds=False))

    def test_a_quoted_pipeline_suggests_a_shell(self) -> None:
        for command in ("run -- 'echo a | wc'", "submit 'echo a | wc'"):
            self.assertIn("sh -c 'echo a | wc'", self.sh(f"xce {command}", succeeds=False))
        self.sh("ln -s /bin/true 'my tool'")
        self.assertEqual(self.sh("xce run --quiet -- './my tool'"), "")

    def test_a_word_instead_of_an_id_suggests_the_filters(self) -> None:
        self.assertIn("all your jobs with --mine", self.sh("xce kill all", succeeds=False))
        self.assertNotIn("--mine", self.sh("xce why all", succeeds=False))

    def test_an_unknown_type_of_gpu_gets_the_known_ones(self) -> None:
        self.sh("xce pool add p --provider /bin/true --cpus 1 --max 1 --hosts g1 --gres gpu:a100:1")
        self.addCleanup(self.sh, "xce pool remove p")
        job = self.submit("--hold -- true")
        for command in (
            "xce submit --gpus A100:1 -- true",
            "xce submit --dry-run --gpus A100:1 -- true",
            f"xce modify {job} --gpus A100:1",
            "sbatch --gres gpu:A100:1 --wrap true",
        ):
            self.assertRegex(self.sh(command, succeeds=False), "the hosts have: .*gpu:a100")

    def test_usage_names_the_task_with_the_most_memory(self) -> None:
        size = "80 << 20 if os.environ['N'] == '2' else 1"
        program = f"import os, time; x = b'x' * ({size}); time.sleep(1)"
        (self.home / "use.sh").write_text(
            f'#!/bin/sh\nN=$XCE_ARRAY_INDEX exec python3 -c "{program}"\n'
        )
        job = self.submit("--wait --array 1-3 --memory 200M use.sh")
        self.assertRegex(self.sh(f"xce job {job} --usage"), rf"Peak memory .* {job}\[2\]\n")
        memory = self.json_of(f"job {job} --usage")["peak_memory_kb"]
        self.assertLess(memory["median"], 80 << 10)
        self.assertGreaterEqual(memory["max"], 80 << 10)
        held = self.submit("--hold --array 1-2 -- true")
        self.assertEqual(self.sh(f"xce job {held} --usage"), "0 of 2 tasks measured\n")

    def test_an_array_gets_a_new_limit(self) -> None:
        job = self.submit("--hold --array 1-9%2 -- true")
        self.assertIn("array_limit 2 -> 4", self.typed(f"xce modify {job} --array-limit 4"))
        self.assertIn("at most 4 at once", self.sh(f"xce job {job}"))
        self.sh(f"xce modify {job} --array-limit unlimited")
        self.assertNotIn("at once", self.sh(f"xce job {job}"))

    def test_failed_tasks_run_again_with_a_corrected_script(self) -> None:
        script = self.home / "fix.sh"
        script.write_text('#!/bin/sh\ntest "$XCE_ARRAY_INDEX" = 1\n')
        job = self.submit("--array 1-2 --env A=b fix.sh arg")
        self.sh(f"xce wait {job}", succeeds=False)
        script.write_text('#!/bin/sh\necho "$XCE_ARRAY_INDEX $A $1"\n')
        self.assertEqual(self.json_of(f"requeue {job} --failed --script fix.sh")["changed"], 1)
        self.assertEqual(self.sh(f"xce wait --quiet {job}; xce logs {job}_2"), "2 b arg\n")
        script.write_text("#!/bin/sh\n#XCE --cpus 2\n")
        self.assertIn("keeps its options", self.sh(f"xce requeue {job}_1 --script fix.sh"))
        refusals = {"--hold fix.sh": "only a finished job", "--wait -- true": "no script"}
        for options, message in refusals.items():
            other = self.submit(options)
            self.assertIn(message, self.sh(f"xce requeue {other} --script fix.sh", succeeds=False))

    def test_an_administrators_requeue_keeps_the_owner_and_leaks_no_environment(self) -> None:
        body = json.dumps({"user": "daemon", "hold": True, "script": "#!/bin/sh\n", "env": ["A=b"]})
        headers = '-H "Authorization: Bearer $(xce login)" -H "Content-Type: application/json"'
        job = json.loads(self.sh(f"curl -sSf {headers} -d '{body}' $API/api/v1/jobs"))["id"]
        self.sh(f"xce kill {job}")
        self.assertEqual(self.json_of(f"job {job}")["user"], "daemon")
        (self.home / "other.sh").write_text("#!/bin/sh\ntrue\n")
        self.sh(f"xce requeue --hold {job} --script other.sh; xce kill {job}")
        self.assertEqual(self.json_of(f"job {job}")["user"], "daemon")
        # The controllers keep 64 MiB of finished jobs, and archive some older ones at each write.
        filler = base64.b64encode(random.Random(1).randbytes(750_000))
        (self.home / "large.sh").write_bytes(b"#!/bin/sh\nexit\n" + filler)
        self.sh("for i in {1..75}; do xce kill $(xce submit --quiet --hold large.sh); done")
        self.sh(
            "while xce jobs --all --user daemon --json | grep -q daemon; do\n"
            "  xce submit --wait -- true\n"
            "done"
        )
        said = self.sh(f"xce requeue --hold {job}", succeeds=False)
        self.assertIn("so only daemon can requeue it", said)

    def test_a_task_is_not_refunded_again_with_its_array(self) -> None:
        for first, second in (("", "_2"), ("_2", "")):
            job = self.submit("--wait --array 1-2 -- sleep 2")
            self.sh(f"xce ledger correct --job {job}{first} --reason x")
            said = self.sh(f"xce ledger correct --job {job}{second} --reason x", succeeds=False)
            self.assertIn("has refunded", said)

    def test_a_job_is_refunded_once(self) -> None:
        self.sh("xce queue add paid --billing-weights cpu=3")
        job = self.submit("--wait --queue paid -- sleep 2")
        refund = f"xce ledger correct --job {job} --reason 'faulty host'"
        self.assertIn("Corrected the usage", self.sh(refund))
        self.assertEqual(self.sh(refund), "This correction has already been made\n")
        (made,) = self.json_of("ledger corrections --queue paid")["corrections"]
        self.assertLessEqual(made["seconds"]["cpu"], -2)
        self.assertEqual(made["seconds"]["billing"], 3 * made["seconds"]["cpu"])
        self.assertIn("--user", self.sh(f"{refund} --user ann", succeeds=False))
        held = self.submit("--hold -- true")
        said = self.sh(f"xce ledger correct --job {held} --reason x", succeeds=False)
        self.assertIn("it has not ended", said)


if __name__ == "__main__":
    unittest.main()
