#!/usr/bin/env python3
"""Slurm's commands and `xce import` have Slurm's meanings on a cluster without any settings."""

import json
import unittest
from typing import Any

import messages_test


class SlurmDefaultsTest(messages_test.ShellTest):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        (cls.home / "bin").mkdir()
        for name in ("sbatch", "scancel", "scontrol", "sacctmgr"):
            (cls.home / "bin" / name).symlink_to(messages_test.BUILT / "slurm/xce-slurm")
        cls.enterClassContext(messages_test.pages_test.worker(cls.env, "g1", "--gres=gpu:4"))

    def json_of(self, command: str) -> Any:
        return json.loads(self.sh(f"xce {command} --json"))

    def test_the_release_is_24_11_and_cannot_be_older(self) -> None:
        self.assertEqual(self.sh("sbatch --version"), "slurm 24.11.5\n")
        refusal = self.sh("xce cluster slurm-release 22.05", succeeds=False)
        self.assertIn("24.11, 25.05, 25.11, 26.05, 26.11", refusal)
        self.assertEqual(self.sh("xce cluster slurm-release"), "24.11\n")

    def test_gpus_on_a_range_of_nodes_stay_a_total(self) -> None:
        self.addCleanup(self.sh, "scancel -n range")
        self.sh("until xce hosts | grep -q '^g1 .*UP'; do sleep 0.1; done")
        command = "sbatch --parsable -H -J range -N1-2 --gpus=4 --wrap true"
        self.assertEqual(self.json_of(f"job $({command})")["total_gpus"], {"gpu": 4})

    def test_each_partition_gets_the_limits_that_are_set_for_all(self) -> None:
        self.sh("sacctmgr -i add account lab")
        self.addCleanup(self.sh, "sacctmgr -i delete account lab")
        self.sh("sacctmgr -i add user bob account=lab partition=a,b MaxJobs=2")
        self.sh("sacctmgr -i add user bob account=lab partition=c")
        self.sh("sacctmgr -i modify user bob set MaxSubmit=9")
        member = next(one for one in self.json_of("account list")["accounts"] if one["user"])
        self.assertEqual(len(member["queue_limits"]), 3)

    def test_an_added_qos_does_not_reach_a_narrower_list(self) -> None:
        self.sh("sacctmgr -i add qos low,high; sacctmgr -i add account dept qos=normal,low")
        self.addCleanup(self.sh, "sacctmgr -i delete account dept")
        self.sh("sacctmgr -i add user cyd account=dept qos=low")
        self.sh("sacctmgr -i modify account dept set qos+=high")
        self.assertEqual(self.sh("sacctmgr -nP show assoc user=cyd format=qos"), "low\n")

    def grace_of(self, queue: str) -> tuple[int, ...]:
        """Returns the grace period, the notice, and the GraceTime that scontrol shows."""
        record = self.json_of(f"queue show {queue}")
        shown = self.sh(f"scontrol show partition {queue} | grep -oP 'GraceTime=\\K\\d+'")
        return record["grace_s"] or 0, record["preempt_notice_s"] or 0, int(shown)

    def test_grace_time_is_the_notice_of_preemption(self) -> None:
        update = "scontrol update PartitionName=spare GraceTime"
        for command, expected in (
            ("scontrol create PartitionName=spare GraceTime=60", (0, 60, 60)),
            ("xce queue modify spare --grace 7", (7, 60, 60)),
            (f"{update}=20", (7, 20, 20)),
            (f"{update}=0", (7, 0, 0)),
        ):
            self.sh(command)
            self.assertEqual(self.grace_of("spare"), expected, command)

    def test_an_import_makes_grace_time_a_notice(self) -> None:
        for conf in ("KillWait=60\nPartitionName=n GraceTime=90", "PartitionName=n MaxTime=60"):
            (self.home / "conf").write_text(conf + "\n")
            self.sh("xce import conf --slurm-release 24.11 --apply")
            self.assertEqual(self.grace_of("n"), (60, 90, 90), conf)

    def test_an_import_applies_slurms_defaults(self) -> None:
        (self.home / "conf").write_text("PartitionName=plain PreemptMode=REQUEUE\n")
        self.sh("xce import conf --slurm-release 24.11 --apply")
        queue = self.json_of("queue show plain")
        keys = ("requeue", "grace_s", "exclusive", "preemptible")
        self.assertEqual([queue[key] for key in keys], [True, 30, False, False])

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
