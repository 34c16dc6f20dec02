#!/usr/bin/env python3
"""The reports about the site show a lost host, and keep it through a failover."""

import csv
import json
import os
import tempfile
import unittest
from typing import Any

import faults
from faults import run


def report(topic: str, *options: str) -> Any:
    return json.loads(run("xce", "report", f"--{topic}", "--json", "--since", "1d", *options))


def history(host: str) -> list[tuple[str, str]]:
    periods = json.loads(run("xce", "host", host, "--history", "--json"))["periods"]
    return [(one["condition"], one["reason"]) for one in periods]


class SiteReportTest(unittest.TestCase):
    def test_shows_a_lost_host_also_after_a_failover(self) -> None:
        broken = faults.Faults()
        self.addCleanup(broken.repair)
        submit = ("sbatch", "--parsable", "-D", "/", "-o", os.devnull, "--no-requeue")
        run(*submit, "-W", "-c", 2, "--wrap", "timeout 1 sh -c 'while :; do :; done'; true")
        job = int(run(*submit, "-w", "n3", "-c", 4, "--wrap", "sleep 600"))
        faults.wait_for("a start", lambda: faults.job(job)["state"] == "RUNNING")
        broken.power_off("n3")
        faults.wait_for("an outage", lambda: faults.host_states()["n3"] == "UNREACHABLE")
        faults.wait_for("down time", lambda: report("utilization")["total"]["down_s"]["cpu"] > 0)
        run("xce", "drain", "n3", "--reason", "=power")
        run("xce", "host", "remove", "n3", "--lost")
        with tempfile.TemporaryDirectory() as folder:
            run("xce", "cluster", "backup", f"{folder}/backup")

        def last_backup() -> Any:
            return json.loads(run("xce", "cluster", "status", "--json"))["last_backup_time"]

        faults.wait_for("the backup's time", last_backup)
        before = last_backup(), report("failures")["hosts"], report("efficiency")["rows"]
        broken.power_off_controller(primary := broken.primary())
        faults.wait_for("a new primary", lambda: broken.primary() not in (primary, -1))
        self.assertEqual(
            (last_backup(), report("failures")["hosts"], report("efficiency")["rows"]), before
        )

        self.assertEqual(history("n3"), [("up", ""), ("down", ""), ("down", "=power")])
        lines = csv.DictReader(run("xce", "host", "n3", "--history", "--csv").splitlines())
        self.assertEqual([line["reason"] for line in lines], ["", "", "'=power"])

        failures = report("failures")
        (host,) = failures["hosts"]
        self.assertEqual((host["host"], host["attempts"]), ("n3", 1))
        usage = json.loads(run("xce", "report", "--json", "--since", "1d"))["total"]
        self.assertGreater(usage["failed_s"]["cpu"], 0)
        self.assertEqual(failures["total"]["host_s"]["cpu"], usage["failed_s"]["cpu"])

        (user,) = report("efficiency")["rows"]
        self.assertGreater(user["used_s"]["cpu"], 0)
        self.assertLess(user["used_s"]["cpu"], user["allocated_s"]["cpu"])

        utilization = report("utilization", "--by", "queue")
        self.assertEqual(utilization["notice_codes"][-1]["reason_code"], "records_begin_later")
        normal, short = (row for row in utilization["rows"] if row["queue"] != "default")
        self.assertEqual(
            (normal["down_s"], short["down_s"]["cpu"]), (utilization["total"]["down_s"], 0)
        )
        parts = [
            value["cpu"] for key, value in normal.items() if key not in ("queue", "capacity_s")
        ]
        self.assertEqual(sum(parts), normal["capacity_s"]["cpu"])


if __name__ == "__main__":
    unittest.main()
