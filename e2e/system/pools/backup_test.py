#!/usr/bin/python3
"""Rotating backups, their verification, and the restore of three controllers."""

import os
import shutil
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from cluster import Cluster, wait_for


class BackupCase(unittest.TestCase):
    controllers = 1

    def setUp(self) -> None:
        self.cluster = Cluster(self.controllers)
        self.addCleanup(self.cluster.close)
        self.cluster.start()
        self.directory = self.cluster.folder / "backups"

    def hold_job(self) -> int:
        return int(self.cluster.run("xce", "submit", "--quiet", "--hold", "--", "true"))

    def back_up(self, keep: int, directory: Path | None = None) -> Path:
        where = directory or self.directory
        return Path(self.cluster.query("cluster", "backup", "--keep", keep, where)["file"])

    def files(self) -> set[Path]:
        return set(self.directory.iterdir())


class RotationTest(BackupCase):
    def test_keeps_the_last_good_backups_and_all_other_files(self) -> None:
        first, second = self.back_up(2), self.back_up(2)
        self.assertEqual(first.stat().st_mode & 0o777, 0o600)
        others = {self.directory / "notes", self.directory / f"{first.name}.saved"}
        for other in others:
            shutil.copy(first, other)
        third = self.back_up(2)
        self.assertEqual(self.files(), {second, third} | others)

        os.truncate(third, 1000)
        done = self.cluster.attempt("xce", "cluster", "backup", "--keep=2", self.directory)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn(f"{third} is damaged", done.stderr)
        self.assertEqual(len(self.files() - {second, third} - others), 1)
        self.assertIn(second, self.files())

    def test_a_failed_backup_changes_nothing(self) -> None:
        good = self.back_up(1)
        command = ["xce", "cluster", "backup", "--keep=1", self.directory]
        full = self.cluster.attempt("prlimit", "--fsize=500", *command)
        self.assertIn("cannot write", full.stderr)
        self.cluster.kill("c1")
        self.assertNotEqual(self.cluster.attempt(*command, "--deadline=1").returncode, 0)
        self.assertEqual(self.files(), {good})

    def test_a_cluster_that_lost_its_data_does_not_displace_its_backups(self) -> None:
        precious = self.back_up(1)
        self.cluster.kill("c1")
        shutil.rmtree(self.cluster.folder / "c1")
        self.cluster.start_controller("c1")
        for _ in range(10):  # its log becomes longer than the lost one
            self.hold_job()
        self.back_up(1)
        latest = self.back_up(1)
        self.assertEqual(self.files(), {precious, latest})

    def test_verifies_without_a_cluster(self) -> None:
        self.hold_job()
        self.cluster.run("xce", "kill", self.hold_job())
        self.cluster.run("xce", "account", "add", "lab")
        backup = self.back_up(1)
        self.cluster.kill("c1")
        summary = self.cluster.query("cluster", "backup", "--verify", backup)
        expected = {"waiting_jobs": 1, "finished_jobs": 1, "queues": 1, "accounts": 1, "hosts": 0}
        self.assertEqual({key: summary[key] for key in expected}, expected)

        intact = backup.read_bytes()
        for at in (20, len(intact) // 3, len(intact) - 300, len(intact) - 20):
            backup.write_bytes(intact[:at] + bytes([intact[at] ^ 1]) + intact[at + 1 :])
            done = self.cluster.attempt("xce", "cluster", "backup", "--verify", backup)
            self.assertEqual(done.returncode, 1, at)
            self.assertIn("damaged", done.stderr)

    def test_root_restores_as_the_owner_of_the_directory(self) -> None:
        backup, data = self.back_up(1), self.cluster.folder / "c1"
        self.cluster.kill("c1")
        self.cluster.folder.chmod(0o755)
        self.cluster.run("chown", "-R", "nobody:", data)
        self.cluster.run_controller("c1", f"--restore={backup}", "--replace-data")
        self.assertEqual({path.owner() for path in data.rglob("*")}, {"nobody"})

        self.cluster.folder.chmod(0o1777)  # now anyone could have created the directory
        with self.assertRaisesRegex(AssertionError, "belongs to another user"):
            self.cluster.run_controller("c1", f"--restore={backup}", "--replace-data")


class ThreeControllersTest(BackupCase):
    controllers = 3

    def test_simultaneous_backups_all_succeed_under_any_primary(self) -> None:
        for _ in range(2):
            with ThreadPoolExecutor() as pool:
                directories = [self.directory / name for name in self.cluster.controllers]
                list(pool.map(lambda directory: self.back_up(1, directory), directories))
            self.cluster.run("xce", "cluster", "transfer")
        self.assertEqual(len(list(self.directory.glob("*/*"))), 3)

    def test_restores_over_controllers_that_have_started_empty(self) -> None:
        job = self.hold_job()
        backup = self.back_up(1)
        names = self.cluster.controllers
        for name in names:
            self.cluster.kill(name)
            shutil.rmtree(self.cluster.folder / name)
        for name in names:
            self.cluster.start_controller(name)
        self.cluster.status()
        with self.assertRaisesRegex(AssertionError, "Stop it first"):
            self.cluster.run_controller("c1", f"--restore={backup}", "--replace-data")
        for name in names:
            self.cluster.kill(name)
        with self.assertRaisesRegex(AssertionError, "Add --replace-data"):
            self.cluster.run_controller("c1", f"--restore={backup}")

        self.cluster.run_controller("c1", f"--restore={backup}", "--replace-data")
        self.cluster.start_controller("c1")
        advice = [
            self.cluster.run_controller(name, "--prepare-join", "--replace-data")
            for name in names[1:]
        ]
        for name in names[1:]:
            self.cluster.start_controller(name)
        for text in advice:
            self.cluster.run(*text.split("then run: ")[1].split())
        self.cluster.kill("c1")
        wait_for("a new primary", lambda: self.cluster.status()["leader_id"] in (2, 3))
        self.assertEqual(self.cluster.job(job)["state"], "HELD")
        self.assertEqual(len(list(self.cluster.folder.glob("c?/replaced-*/log"))), 3)


if __name__ == "__main__":
    unittest.main()
