#!/usr/bin/env python3
"""Opens what release 0.1 wrote (record_0_1.py) with the current programs."""

import json
import os
import shutil
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path
from typing import Any

from programs import LIMIT_S, MEMBERS, Programs, free_addresses, peers_flag, wait_until

ARCHIVE = Path("e2e/features/formats/kept/0.1/data.tar.xz")
# The points of the migration, in order. The recorded history takes three batches.
CRASH_POINTS = [
    "upgrade.history_written:1",
    "upgrade.history_deleted:1",
    "upgrade.history_written:2",
    "upgrade.history_compacted",
    "upgrade.history_done",
    "upgrade.before_tag",
    "upgrade.after_tag",
]


def with_documented_change(value: dict[str, Any]) -> dict[str, Any]:
    """Since 0.2, a singleton dependency's job_id is null instead of 0."""
    return {**value, "job_id": None} if value.get("kind") == "singleton" else value


def uncount_steps(recorded: dict[str, Any]) -> None:
    """Since 0.4, a queue does not count steps among its running jobs."""
    queues = {queue["name"]: queue for queue in recorded["queues"]["queues"]}
    for job in recorded["jobs --all"]["jobs"]:
        if job["step_of"] and job["state"] in ("STARTING", "RUNNING"):
            queues[job["queue"]]["running"] -= 1


def differences(old: Any, new: Any, where: str) -> list[str]:
    """Compares two JSON values. The new one may have more keys."""
    if old == new or (where.endswith("/modify_index") and new > old):  # a migration is a change
        return []
    if isinstance(old, dict) and isinstance(new, dict):
        return [
            line
            for key, value in old.items()
            for line in differences(value, new.get(key, "(missing)"), f"{where}/{key}")
        ]
    if isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        return [line for i, _ in enumerate(old) for line in differences(old[i], new[i], where)]
    return [f"{where}: was {old!r:.200}, is {new!r:.200}"]


class Release01Test(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = Path(tempfile.mkdtemp(prefix="xce-0.1."))
        self.addCleanup(shutil.rmtree, self.directory)
        subprocess.run(["tar", "-C", self.directory, "--no-same-owner", "-xf", ARCHIVE], check=True)
        answers = (self.directory / "answers.json").read_text()
        self.recorded: dict[str, Any] = json.loads(answers, object_hook=with_documented_change)
        uncount_steps(self.recorded)
        self.addresses = dict(zip(MEMBERS, free_addresses(len(MEMBERS)), strict=True))
        self.cluster = Programs(Path.cwd(), self.directory, list(self.addresses.values()))
        self.addCleanup(self.stop)

    def stop(self) -> None:
        self.cluster.kill(*self.cluster.running)
        for log in sorted(self.directory.glob("*.log")):  # Bazel shows them if the test fails
            print(f"--- {log.name}", *self.cluster.log(log.stem).splitlines()[-15:], sep="\n")

    def start(self, node: int, *more: str, crash_at: str = "") -> None:
        args = ["--id", str(node), "--listen", self.addresses[node], *peers_flag([1, 2]), *more]
        args += [f"--dial={other}={at}" for other, at in self.addresses.items() if other != node]
        if node != 1:
            args.append("--join")
        self.cluster.start_controller(f"c{node}", args, crash_at)

    def id_of(self, name: str) -> int:
        jobs = [*self.recorded["jobs --all"]["jobs"], *self.recorded["history --limit 0"]["jobs"]]
        return min(int(job["id"]) for job in jobs if job["name"] == name)

    def expect_recorded_answers(self, commands: list[str] | None = None) -> None:
        found: list[str] = []
        for command in commands or self.recorded:
            old, new = self.recorded[command], self.cluster.xce(*command.split())
            if command == "jobs --all":  # waiting tasks of an array are now listed as one row
                rows = {job["id"]: job for job in new["jobs"] if job.get("tasks", 1) == 1}
                new["jobs"] = [rows.get(job["id"]) or self.task(job) for job in old["jobs"]]
            found += differences(old, new, command)
        self.assertEqual(found[:10], [])

    def task(self, old: dict[str, Any]) -> Any:
        new = self.cluster.xce("job", f"{old['array_id']}[{old['array_index']}]")
        self.assertGreaterEqual(new["modify_index"], old["modify_index"])
        return {**new, "modify_index": old["modify_index"]}

    def test_every_controller_answers_as_before_from_its_own_snapshot_point(self) -> None:
        newest = [max(self.directory.glob(f"c{n}/snapshots/*"), default=Path()) for n in MEMBERS]
        self.assertEqual(len({path.name for path in newest}), 3)
        for node in MEMBERS:
            self.start(node)
        for node in MEMBERS:
            self.cluster.make_primary(node)
            self.expect_recorded_answers()
        wait_until(
            "the cluster's version to rise",
            lambda: self.cluster.xce("cluster", "status")["version"] not in ("0.1", "0.2"),
        )

    def test_migration_continues_after_a_kill_at_each_step(self) -> None:
        self.start(1)
        for point in CRASH_POINTS:
            with self.subTest(point):
                shutil.rmtree(self.directory / "c2")
                subprocess.run(["tar", "-C", self.directory, "-xf", ARCHIVE, "c2"], check=True)
                self.start(2, crash_at=point)
                self.assertEqual(self.cluster.running.pop("c2").wait(LIMIT_S), -signal.SIGKILL)
                self.start(2)
                self.cluster.make_primary(2)
                self.expect_recorded_answers(["history --limit 0", f"job {self.id_of('parent')}"])
                # Both start over: controller 2 must not return with less than it has acknowledged.
                self.cluster.kill("c1", "c2")
                shutil.rmtree(self.directory / "c1")
                subprocess.run(["tar", "-C", self.directory, "-xf", ARCHIVE, "c1"], check=True)
                self.start(1)

    def test_a_lost_controller_is_refused_and_can_be_replaced(self) -> None:
        shutil.rmtree(self.directory / "c2")
        for node in MEMBERS:
            self.start(node, "--snapshot-trailing", "0")
        self.cluster.make_primary(1)
        wait_until("the refusal", lambda: "a different data directory" in self.cluster.log("c1"))
        self.cluster.xce("cluster", "replace", "2")
        self.cluster.kill("c1")  # so the new controller must accept the one that 0.1 added
        self.cluster.make_primary(2)
        self.expect_recorded_answers()

    def test_submit_keys_and_operation_keys_still_count(self) -> None:
        self.start(1)
        self.start(3)
        for name, key in (("ended", "old"), ("full", "full")):
            again = self.cluster.try_xce("submit", "--submit-key", key, "--", "false")
            self.assertNotEqual(again.returncode, 0)
            self.assertIn(f"job {self.id_of(name)}", again.stderr)
        requeued = str(self.id_of("requeued"))
        self.cluster.try_xce("requeue", requeued, "--op-key", "once")
        self.expect_recorded_answers([f"job {requeued}"])

    def test_worker_reports_what_it_has_not_reported(self) -> None:
        self.start(1)
        self.start(3)
        self.cluster.make_primary(1)
        as_root = ["--jobs-as-root"] if os.geteuid() == 0 else []
        self.cluster.start_worker(1, ["--gres", "gpu:2", *as_root])
        for name in ("unreported", "finished"):
            self.cluster.wait_for_state(self.id_of(name), "FAILED")
            job = self.cluster.xce("job", str(self.id_of(name)))
            self.assertEqual((job["exit_code"], job["starts"]), (7, 1), job)
        # Their processes ended with the recording.
        self.cluster.wait_for_state(self.id_of("running"), "LOST")
        self.cluster.wait_for_state(f"{self.id_of('running-array')}[1]", "LOST")
        self.assertNotIn("damaged", self.cluster.log("w1"))

    def test_worker_names_a_damaged_spec_and_still_reports_its_job(self) -> None:
        spec = self.directory / f"w1/jobs/{self.id_of('finished')}.1/spec"
        spec.write_bytes(spec.read_bytes()[:-1])
        self.start(1)
        self.start(3)
        self.cluster.start_worker(1, ["--jobs-as-root"] if os.geteuid() == 0 else [])
        self.cluster.wait_for_state(self.id_of("finished"), "FAILED")
        self.assertIn(f"{spec} is missing or damaged", self.cluster.log("w1"))

    def test_backup_is_restored_whole(self) -> None:
        for flags in ([], ["--accept-loss"]):
            with self.subTest(flags):
                restore = ["--single", "--restore", str(self.directory / "backup"), *flags]
                name = f"restored{len(flags)}"
                self.cluster.start_controller(name, restore)
                self.assertEqual(self.cluster.running.pop(name).wait(LIMIT_S), 0)
                self.cluster.start_controller(name, ["--single", "--listen", self.addresses[1]])
                self.expect_restored()
                self.cluster.kill(name)

    def expect_restored(self) -> None:
        self.expect_recorded_answers(["queues", "reservation list"])
        changed = {"state", "reason", "attempt", "starts", "modify_index", "requeue"}
        changed |= {"eligible_time", "start_time"}
        for command, old in self.recorded.items():
            if command.startswith("job "):
                kept = {key: value for key, value in old.items() if key not in changed}
                self.assertEqual(differences(kept, self.cluster.xce(*command.split()), command), [])
        history = self.cluster.xce("history", "--limit", "0")["jobs"]
        old_history = self.recorded["history --limit 0"]["jobs"]
        self.assertEqual(
            [(job["id"], job["state"]) for job in history],
            [(job["id"], job["state"]) for job in old_history],
        )
        again = self.cluster.try_xce("submit", "--submit-key", "full", "--", "false")
        self.assertIn(f"job {self.id_of('full')}", again.stderr)


if __name__ == "__main__":
    unittest.main()
