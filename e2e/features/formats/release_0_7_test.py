#!/usr/bin/env python3
"""Opens what three controllers and a worker of 0.7 wrote (record_0_7.py) with today's programs."""

import json
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from programs import MEMBERS, Programs, free_addresses, peers_flag, wait_until

ARCHIVE = Path("e2e/features/formats/kept/0.7/cluster.tar.xz")
# The upgrade gives these a new value.
MIGRATED = {"modify_index", "array_limit"}


def by_id(jobs):
    return sorted(jobs, key=lambda job: job["id"])


def without_migrated(jobs, like):
    return [{key: job.get(key) for key in like if key not in MIGRATED} for job in jobs]


class Release07Test(unittest.TestCase):
    def setUp(self):
        self.directory = Path(tempfile.mkdtemp(prefix="xce-0.7."))
        self.addCleanup(shutil.rmtree, self.directory)
        subprocess.run(["tar", "-C", self.directory, "--no-same-owner", "-xf", ARCHIVE], check=True)
        self.recorded = by_id(json.loads((self.directory / "jobs.json").read_text()))
        self.addresses = dict(zip(MEMBERS, free_addresses(len(MEMBERS)), strict=True))
        self.cluster = Programs(Path.cwd(), self.directory, list(self.addresses.values()))
        self.addCleanup(lambda: self.cluster.kill(*self.cluster.running))

    def start(self, *nodes):
        for node in nodes:
            args = ["--id", str(node), "--listen", self.addresses[node], *peers_flag(list(MEMBERS))]
            args += [f"--dial={n}={at}" for n, at in self.addresses.items() if n != node]
            self.cluster.start_controller(f"c{node}", args)

    def jobs(self):
        return by_id(self.cluster.xce("jobs", "--all")["jobs"])

    def version(self):
        return self.cluster.xce("cluster", "status")["version"]

    def expect_recorded_jobs(self, and_names):
        jobs, count, keys = self.jobs(), len(self.recorded), self.recorded[0]
        self.assertEqual(
            without_migrated(jobs[:count], keys), without_migrated(self.recorded, keys)
        )
        self.assertEqual([job["name"] for job in jobs[count:]], and_names)

    def test_the_last_entry_is_dropped_if_the_others_continue_without_it(self):
        self.start(2, 3)
        self.cluster.xce("submit", "--name", "next", "--hold", "--", "true")
        self.assertEqual(self.version(), "0.7")
        self.start(1)
        wait_until("the new version", lambda: self.version() != "0.7")
        for node in MEMBERS:
            self.cluster.make_primary(node)
            self.expect_recorded_jobs(and_names=["next"])

    def test_the_last_entry_is_applied_once_if_its_controller_is_elected(self):
        self.start(1, 2)
        self.expect_recorded_jobs(and_names=["tail"])
        self.start(3)
        wait_until("the new version", lambda: self.version() != "0.7")
        again = self.cluster.try_xce("submit", "--submit-key", "uncommitted", "--", "false")
        self.assertNotEqual(again.returncode, 0)
        self.cluster.make_primary(3)
        self.expect_recorded_jobs(and_names=["tail"])

    def test_the_migration_keeps_serial_arrays_serial_and_the_worker_reports(self):
        self.start(*MEMBERS)
        wait_until("the new version", lambda: self.version() != "0.7")
        limits = {job["name"]: job["array_limit"] or 0 for job in self.jobs() if job["array_id"]}
        self.assertEqual(
            limits,
            {"singleton-0.4": 1, "singleton-0.5": 0, "singleton-0.6": 1, "singleton-0.6+0.5": 0},
        )
        for node in MEMBERS:
            wait_until(
                f"the migration in the log of controller {node}",
                lambda node=node: "limit of 1 running task" in self.cluster.log(f"c{node}"),
            )
        self.cluster.start_worker(1, ["--jobs-as-root"] if os.geteuid() == 0 else [])
        unreported = next(job["id"] for job in self.recorded if job["name"] == "unreported")
        self.cluster.wait_for_state(unreported, "FAILED")
        job = self.cluster.xce("job", str(unreported))
        self.assertEqual((job["exit_code"], job["starts"]), (7, 1), job)


if __name__ == "__main__":
    unittest.main()
