#!/usr/bin/env python3
"""`xce report` and sreport give the same complete bill, before and after a failover."""

import csv
import json
import os
import shlex
import signal
import tempfile
import unittest
from typing import Any

import faults

REQUEUE_ONCE = "sleep 1; [ -e a ] || { touch a; scontrol requeue $SLURM_JOB_ID; sleep 60; }"
FAIL_ONCE = "sleep 1; [ -e b ] || { touch b; exit 1; }"


def run(command: str) -> str:
    return faults.run(*shlex.split(command))


def report(options: str = "") -> Any:
    return json.loads(run(f"xce report --json --since yesterday {options}"))


def sreport(arguments: str) -> list[str]:
    return run(f"sreport -nP -t sec {arguments} end=now").splitlines()


def used_s(account: str, resource: str) -> int:
    return int(report(f"-A {account}")["total"]["used_s"][resource])


class ReportTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        run("sacctmgr -i add account science")
        for account in ("bio", "march1"):
            run(f"sacctmgr -i add account {account} parent=science")
            run(f"sacctmgr -i add user root account={account}")
        with tempfile.TemporaryDirectory() as folder:
            sbatch = f"sbatch -W -D {folder} -o {os.devnull} --mem 100"
            run(f"{sbatch} -A bio -c 10 --requeue --wrap '{REQUEUE_ONCE}'")
            run(f"{sbatch} -A march1 --gres gpu:2 --retries 1 --wrap '{FAIL_ONCE}'")

    def test_counts_every_attempt_up_the_tree(self) -> None:
        answer = report("--by account")
        self.assertEqual(answer["notices"], [])
        self.assertEqual(
            [(row["account"], row["jobs"], row["attempts"]) for row in answer["rows"]],
            [("science", 2, 4), ("bio", 1, 2), ("march1", 1, 2)],
        )
        science, bio, march = (row["used_s"] for row in answer["rows"])
        self.assertGreaterEqual(bio["cpu"], 20)
        self.assertEqual(bio["mem"], 10 * bio["cpu"])
        self.assertEqual(march["gres/gpu"], 2 * march["cpu"])
        self.assertEqual(science["cpu"], bio["cpu"] + march["cpu"])
        self.assertIn(answer["total"]["failed_s"]["gres/gpu"], range(2, march["gres/gpu"]))

    def test_prints_a_table_and_csv(self) -> None:
        command = "xce report --since yesterday -A march1"
        self.assertRegex(run(command), r"\nACCOUNT +USER +JOBS +CPU +GPU .*\nmarch1 +1 ")
        row = next(csv.DictReader(run(f"{command} --csv").splitlines()))
        self.assertEqual((row["account"], row["parent"]), ("'march1", "science"))
        self.assertEqual(round(float(row["gpu_hours"]) * 3600), used_s("march1", "gres/gpu"))

    def test_sreport_agrees(self) -> None:
        cpu, gpu = used_s("science", "cpu"), used_s("science", "gres/gpu")
        held = report("--utilization")["total"]["allocated_s"]
        self.assertGreaterEqual(held["cpu"], cpu)
        self.assertEqual(
            sreport("-T gres/gpu,cpu cluster utilization format=tresname,allocated"),
            [f"gres/gpu|{held['gres/gpu']}", f"cpu|{held['cpu']}"],
        )
        self.assertEqual(
            sreport("-T gres/gpu cluster accountutil tree format=account,login,used")[:4],
            [f"root||{gpu}", f" science||{gpu}", "  bio||0", "   bio|root|0"],
        )
        self.assertEqual(sreport("-T gres/gpu user top topcount=1 format=account"), ["march1"])
        self.assertEqual(sreport("user top group format=account,used"), [f"bio, march1|{cpu}"])

    def test_job_sizes_follow_the_tree(self) -> None:
        sizes = "job sizesbyaccount accounts=science format=account"
        self.assertEqual(sreport(sizes), ["science"])
        self.assertEqual(sreport(f"{sizes} acctasparent"), ["bio", "march1"])
        self.assertEqual(sreport(f"-T gres/gpu {sizes} acctasparent"), ["march1"])
        self.assertEqual(sreport(f"{sizes} flatview"), [])

    def test_survives_a_failover(self) -> None:
        before = report()["rows"]
        primary = faults.ask_site("primary")
        pid = int(faults.ask_site(f"pid controller {primary}"))
        self.assertIn(pid, faults.site_processes())
        faults.send([pid], signal.SIGKILL)
        faults.wait_for("a new primary", lambda: faults.ask_site("primary") not in (primary, "-1"))
        self.assertEqual(report()["rows"], before)


if __name__ == "__main__":
    unittest.main()
