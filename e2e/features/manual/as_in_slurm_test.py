#!/usr/bin/env python3
"""Slurm's commands keep the meanings of release 0.6, unless XCE_AS_IN_SLURM selects Slurm's."""

import json
import unittest
from typing import Any

import messages_test

AS_IN_SLURM = "XCE_AS_IN_SLURM=1"


class AsInSlurmTest(messages_test.ShellTest):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        (cls.home / "bin").mkdir()
        for name in ("sbatch", "scancel", "scontrol", "sacctmgr"):
            (cls.home / "bin" / name).symlink_to(messages_test.BUILT / "slurm/xce-slurm")
        cls.enterClassContext(messages_test.pages_test.worker(cls.env, "g1", "--gres=gpu:4"))

    def json_of(self, command: str) -> Any:
        return json.loads(self.sh(f"xce {command} --json"))

    def test_gpus_on_a_range_of_nodes_stay_a_total_only_on_request(self) -> None:
        self.addCleanup(self.sh, "scancel -n range")
        self.sh("until xce hosts | grep -q '^g1 .*UP'; do sleep 0.1; done")
        command = "sbatch --parsable -H -J range -N1-2 --gpus=4 --wrap true"
        for variable in ("", "XCE_AS_IN_SLURM=0"):
            job = self.json_of(f"job $({variable} {command})")
            self.assertEqual((job["gres"], job.get("total_gpus") or {}), ({"gpu": 4}, {}))
        self.assertEqual(self.json_of(f"job $({AS_IN_SLURM} {command})")["total_gpus"], {"gpu": 4})

    def test_partitions_share_the_limits_that_are_set_for_all(self) -> None:
        self.sh("sacctmgr -i add account lab")
        self.addCleanup(self.sh, "sacctmgr -i delete account lab")
        for variable, user, own_limits in (("", "ann", 0), (AS_IN_SLURM, "bob", 3)):
            for change in (
                f"add user {user} account=lab partition=a,b MaxJobs=2",
                f"add user {user} account=lab partition=c",
                f"modify user {user} set MaxSubmit=9",
            ):
                self.sh(f"{variable} sacctmgr -i {change}")
            records = self.json_of("account list")["accounts"]
            member = next(one for one in records if one["user"] == user)
            self.assertEqual(len(member.get("queue_limits") or ()), own_limits)

    def test_an_added_qos_reaches_a_narrower_list(self) -> None:
        self.sh("sacctmgr -i add qos low,high,top; sacctmgr -i add account dept qos=normal,low")
        self.addCleanup(self.sh, "sacctmgr -i delete account dept")
        self.sh("sacctmgr -i add user cyd account=dept qos=low")
        said = self.sh("sacctmgr -i modify account dept set qos+=high")
        self.sh(f"{AS_IN_SLURM} sacctmgr -i modify account dept set qos+=top")
        self.assertEqual(self.sh("sacctmgr -nP show assoc user=cyd format=qos"), "high,low\n")
        self.assertIn("user cyd also gets", said)

    def grace_of(self, queue: str) -> tuple[int, ...]:
        """Returns the grace period, the notice, and the GraceTime that scontrol shows."""
        record = self.json_of(f"queue show {queue}")
        shown = self.sh(f"scontrol show partition {queue} | grep -oP 'GraceTime=\\K\\d+'")
        return record["grace_s"] or 0, record["preempt_notice_s"] or 0, int(shown)

    def test_grace_time_is_the_grace_period_until_a_queue_has_a_notice(self) -> None:
        update = "scontrol update PartitionName=spare GraceTime"
        for command, expected in (
            ("scontrol create PartitionName=spare GraceTime=60", (60, 0, 60)),
            ("xce queue modify spare --grace 7", (7, 0, 7)),
            (f"{update}=600", (600, 0, 600)),
            (f"{AS_IN_SLURM} {update}=20", (600, 20, 20)),
            (f"{update}=0", (600, 0, 0)),
        ):
            self.sh(command)
            self.assertEqual(self.grace_of("spare"), expected, command)

    def test_an_import_makes_grace_time_a_notice_only_on_request(self) -> None:
        for variable, queue, expected in (("", "g", (90, 0, 90)), (AS_IN_SLURM, "n", (60, 90, 90))):
            (self.home / "conf").write_text(f"KillWait=60\nPartitionName={queue} GraceTime=90\n")
            self.sh(f"{variable} xce import conf --slurm-release 22.05 --apply")
            self.assertEqual(self.grace_of(queue), expected)
        (self.home / "conf").write_text("PartitionName=g MaxTime=60\n")
        self.sh(f"{AS_IN_SLURM} xce import conf --slurm-release 22.05 --apply")
        self.assertEqual(self.grace_of("g"), (90, 0, 90))

    def test_an_import_applies_slurms_defaults_only_on_request(self) -> None:
        keys = ("requeue", "grace_s", "exclusive", "preemptible")
        for variable, name, expected in (
            ("", "kept", [False, False, False, True]),
            (AS_IN_SLURM, "slurms", [True, True, True, False]),
        ):
            (self.home / "conf").write_text(f"PartitionName={name} PreemptMode=REQUEUE\n")
            said = self.sh(f"{variable} xce import conf --slurm-release 22.05 --apply")
            queue = self.json_of(f"queue show {name}")
            self.assertEqual([bool(queue[key]) for key in keys], expected)
            self.assertEqual(said.count("not applied"), 0 if variable else 4)

    def test_a_dump_and_an_import_keep_the_limits_of_each_partition(self) -> None:
        self.sh("sacctmgr -i add account site")
        self.addCleanup(self.sh, "sacctmgr -i delete account site")
        self.sh("sacctmgr -i add user dan account=site partition=a MaxJobs=8")
        self.sh("sacctmgr -i add user dan account=site partition=b MaxJobs=1")
        self.sh("sacctmgr dump file=dump; xce import /dev/null --accounts dump --apply")
        shown = self.sh("sacctmgr -nP show assoc user=dan format=partition,maxjobs")
        self.assertEqual(shown, "a|8\nb|1\n")


if __name__ == "__main__":
    unittest.main()
