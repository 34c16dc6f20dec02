#!/usr/bin/python3
"""Restores, empty disks and outdated disks, while the workers and the scheduler keep running."""

import datetime
import os
import pathlib
import shutil
import signal
import unittest
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from cluster import Cluster, wait_for
from local_pool import LocalPool

RUNS_UNTIL_GO = "echo $$ > pid; until [ -e go ]; do sleep 0.05; done"
COUNTS_ATTEMPTS = "echo $XCE_ATTEMPT >> runs"


class DisasterCase(unittest.TestCase):
    def setUp(self) -> None:
        self.cluster = Cluster()
        self.addCleanup(self.cluster.close)
        self.cluster.start()
        self.cluster.start_scheduler("s1")
        self.cluster.start_worker("w1")
        self.xce = lambda *words: self.cluster.run("xce", *words)

    def submit(self, script: str, *options: str) -> int:
        return int(self.xce("submit", "--quiet", *options, "--", "bash", "-c", script))

    def start(self, script: str, *options: str) -> int:
        job_id = self.submit(script, *options)
        self.reach(job_id, "RUNNING")
        return job_id

    def reach(self, job_id: int, state: str) -> None:
        wait_for(f"job {job_id} is {state}", lambda: self.cluster.job(job_id)["state"] == state)

    def await_lines(self, name: str, count: int) -> None:
        wait_for(f"{name} has {count} lines", lambda: len(self.cluster.lines(name)) >= count)

    def back_up(self) -> None:
        self.xce("cluster", "backup", "backup")

    def go(self) -> None:
        (self.cluster.folder / "go").touch()

    def is_alive(self) -> bool:
        return os.path.exists(f"/proc/{self.cluster.lines('pid')[0]}/cwd")


class ForeignClusterTest(DisasterCase):
    def replace_disk(self, source: str = "") -> None:
        """Restarts the controller with an empty directory, or with a copy of `source`."""
        self.cluster.kill("c1")
        shutil.rmtree(self.cluster.folder / "c1")
        if source:
            shutil.copytree(self.cluster.folder / source, self.cluster.folder / "c1")
        self.cluster.start_controller("c1")

    def copy_disk(self, name: str) -> None:
        self.cluster.kill("c1")
        shutil.copytree(self.cluster.folder / "c1", self.cluster.folder / name)
        self.cluster.start_controller("c1")

    def await_alarm(self, code: str) -> None:
        def codes() -> list[str]:
            return [alarm["message_code"] for alarm in self.cluster.status()["alarms"]]

        wait_for(code, lambda: code in codes())

    def test_a_job_survives_an_empty_controller_and_the_restore_after_it(self) -> None:
        job_id = self.start(RUNS_UNTIL_GO)
        self.await_lines("pid", 1)
        self.back_up()
        ids = {self.cluster.status()["cluster_id"]}
        self.replace_disk()
        self.await_alarm("worker_of_other_cluster")
        ids.add(self.cluster.status()["cluster_id"])
        self.assertIn("restore a backup", self.cluster.attempt("xce", "doctor").stdout)
        self.assertEqual(self.cluster.host_states(), {})
        self.assertTrue(self.is_alive())

        self.cluster.restore("backup")
        ids.add(self.cluster.status()["cluster_id"])
        self.assertEqual(len(ids), 3)
        self.go()
        self.reach(job_id, "COMPLETED")

    def test_a_waiting_step_survives_an_empty_controller(self) -> None:
        step = "srun sh -c 'echo step >> steps; until [ -e go ]; do sleep 0.1; done'"
        job_id = self.cluster.sbatch(f"{step} & {step} & wait", "--ntasks=1")
        self.await_lines("steps", 1)
        wait_for("both steps exist", lambda: self.cluster.job(job_id)["steps"] == 2)
        self.copy_disk("current")
        self.replace_disk()
        self.await_alarm("worker_of_other_cluster")
        self.replace_disk("current")
        self.go()
        self.reach(job_id, "COMPLETED")
        self.assertEqual(self.cluster.lines("steps"), ["step", "step"])

    def test_a_job_survives_an_outdated_disk_until_the_current_one_returns(self) -> None:
        self.cluster.start_worker("w2")
        self.copy_disk("outdated")
        job_id = self.start(RUNS_UNTIL_GO, "--hosts=w1")
        self.cluster.kill("w2")
        self.await_lines("pid", 1)
        self.copy_disk("newest")
        self.replace_disk("outdated")
        self.await_alarm("worker_knows_newer_state")
        self.assertTrue(self.is_alive())
        wait_for("the silent host is missed", lambda: self.cluster.host_states()["w2"] != "UP")
        wait_for("w1 is not up", lambda: self.cluster.host_states()["w1"] == "UNREACHABLE")

        self.replace_disk("newest")
        self.go()
        self.reach(job_id, "COMPLETED")

    def test_an_outdated_disk_stops_no_busy_host_of_a_pool(self) -> None:
        pool = LocalPool(self.cluster, "p", 1)
        self.xce("drain", "w1")
        self.copy_disk("outdated")
        job_id = self.start(RUNS_UNTIL_GO)
        self.await_lines("pid", 1)
        self.copy_disk("newest")
        self.replace_disk("outdated")
        wait_for("pools pause", lambda: "no pool starts or stops" in self.cluster.log("s1"))
        waiting = self.submit("true")
        wait_for("the scheduler works", lambda: self.cluster.job(waiting)["reason"])

        self.replace_disk("newest")
        self.go()
        self.reach(job_id, "COMPLETED")
        pool.modify("--max=0")
        pool.wait_until_empty()

    def check_that_a_new_scheduler_spares_the_busy_host(
        self,
        pool: LocalPool,
        alarm: str = "worker_knows_newer_state",
        after_copy: Callable[[], object] = lambda: None,
    ) -> None:
        self.copy_disk("outdated")
        after_copy()
        job_id = self.start(RUNS_UNTIL_GO)
        self.await_lines("pid", 1)
        self.copy_disk("newest")
        self.cluster.kill("s1")
        self.replace_disk("outdated")
        self.cluster.start_scheduler("s2")
        self.await_alarm(alarm)
        wait_for("a refusal", lambda: "pools are paused" in self.cluster.log("s2"))
        self.assertEqual(pool.hosts("stop"), [])

        self.replace_disk("newest")
        self.go()
        self.reach(job_id, "COMPLETED")
        pool.modify("--max=0")
        pool.wait_until_empty()

    def test_a_restarted_scheduler_stops_no_host_that_an_outdated_disk_lacks(self) -> None:
        self.xce("drain", "w1")
        self.check_that_a_new_scheduler_spares_the_busy_host(LocalPool(self.cluster, "p", 1))

    def test_a_restarted_scheduler_stops_no_host_that_is_idle_on_an_outdated_disk(self) -> None:
        self.xce("drain", "w1")
        pool = LocalPool(self.cluster, "p", 1, idle=10)
        self.reach(self.submit("true"), "COMPLETED")
        pool.modify("--join-timeout=10s")  # the refused worker's host may first become unreachable
        self.check_that_a_new_scheduler_spares_the_busy_host(pool)

    def test_data_from_before_a_restore_stops_no_busy_host(self) -> None:
        self.xce("drain", "w1")
        pool = LocalPool(self.cluster, "p", 1)
        self.back_up()
        self.check_that_a_new_scheduler_spares_the_busy_host(
            pool, "worker_of_other_cluster", lambda: self.cluster.restore("backup")
        )

    def test_a_job_survives_an_outdated_disk_whose_log_has_grown(self) -> None:
        self.copy_disk("outdated")
        self.cluster.start_worker("w2")
        job_id = self.start(RUNS_UNTIL_GO, "--hosts=w2")
        self.await_lines("pid", 1)
        worker = self.cluster.daemons["w2"]
        worker.send_signal(signal.SIGSTOP)
        self.addCleanup(worker.send_signal, signal.SIGCONT)
        self.cluster.kill("w1")
        self.copy_disk("newest")
        self.replace_disk("outdated")
        for _ in range(30):
            self.submit("true", "--hold")
        worker.send_signal(signal.SIGCONT)
        self.await_alarm("worker_knows_newer_state")
        wait_for("the worker reads the refusal", lambda: "older state" in self.cluster.log("w2"))
        self.copy_disk("grown")  # the worker also keeps out in the next term
        self.await_alarm("worker_knows_newer_state")
        self.assertTrue(self.is_alive())

        self.replace_disk("newest")
        self.go()
        self.reach(job_id, "COMPLETED")

    def test_a_scheduler_forgets_the_epochs_of_an_outdated_disk(self) -> None:
        self.copy_disk("outdated")
        for _ in range(30):
            self.submit("true", "--hold")
        self.copy_disk("newest")
        self.replace_disk("outdated")
        for number in (1, 2, 3):
            self.cluster.kill(f"s{number}")
            self.cluster.start_scheduler(f"s{number + 1}")
        self.replace_disk("newest")
        self.reach(self.submit("true"), "COMPLETED")

    def start_job_on_a_worker_with_an_id(self) -> None:
        self.cluster.start_worker("w2", "--worker-id=serial")
        self.start(RUNS_UNTIL_GO, "--hosts=w2")
        self.await_lines("pid", 1)

    def change_data_directory(self) -> None:
        self.cluster.kill("w2")
        self.cluster.launch_worker("w2", self.cluster.folder / "w2.new", "--worker-id=serial")

    def test_a_new_data_directory_keeps_out_while_the_old_jobs_run(self) -> None:
        self.start_job_on_a_worker_with_an_id()
        self.cluster.kill("w1")
        self.copy_disk("current")
        self.replace_disk()
        self.change_data_directory()
        wait_for("its file", (self.cluster.folder / "w2.new/cluster_id").exists)
        self.await_alarm("worker_of_other_cluster")
        self.assertEqual(self.cluster.host_states(), {})
        self.assertTrue(self.is_alive())
        self.replace_disk("current")
        wait_for("the old job is killed", lambda: not self.is_alive())

    def test_a_job_survives_the_cluster_of_an_earlier_data_directory(self) -> None:
        self.cluster.start_worker("w2", "--worker-id=serial")
        self.cluster.kill("w1")
        self.copy_disk("earlier")
        self.cluster.kill("w2")
        self.replace_disk()
        self.cluster.launch_worker("w2", self.cluster.folder / "w2.new", "--worker-id=serial")
        wait_for("w2 joins", lambda: self.cluster.host_states() == {"w2": "UP"})
        job_id = self.start(RUNS_UNTIL_GO)
        self.await_lines("pid", 1)
        self.copy_disk("present")
        self.replace_disk("earlier")
        self.await_alarm("worker_of_other_cluster")
        self.assertTrue(self.is_alive())
        self.replace_disk("present")
        self.go()
        self.reach(job_id, "COMPLETED")

    def test_a_new_data_directory_finds_the_jobs_from_before_a_restore(self) -> None:
        self.start_job_on_a_worker_with_an_id()
        self.back_up()
        self.cluster.restore("backup")
        self.change_data_directory()
        wait_for("the old job is killed", lambda: not self.is_alive())

    def test_a_job_of_another_cluster_gets_no_step_of_the_job_with_its_id(self) -> None:
        job_id = self.start(RUNS_UNTIL_GO)
        step = ("xce", "run", f"--job={job_id}", "--tasks=1")

        def run_step(cluster_id: object) -> str:
            inside = (f"XCE_JOB_ID={job_id}", "XCE_ATTEMPT=1", f"XCE_CLUSTER_ID={cluster_id}")
            done = self.cluster.attempt("env", *inside, *step, "--", "echo", "ran")
            return done.stdout + done.stderr

        self.assertIn("no longer active", run_step(1))
        first_id = self.cluster.status()["cluster_id"]
        self.back_up()
        self.cluster.restore("backup")
        self.assertIn("ran\n", run_step(first_id))
        self.assertIn("no longer active", run_step(1))

    def test_removing_its_file_moves_a_worker_to_the_new_cluster(self) -> None:
        self.start(RUNS_UNTIL_GO)
        self.await_lines("pid", 1)
        self.replace_disk()
        self.await_alarm("worker_of_other_cluster")
        (self.cluster.folder / "w1/cluster_id").unlink()
        wait_for("the old job is killed", lambda: not self.is_alive())
        self.reach(self.submit("true"), "COMPLETED")  # with the old job's ID and attempt number
        self.assertEqual(self.cluster.status()["alarms"], [])


class RestoreTest(DisasterCase):
    def test_a_job_that_was_retried_after_the_backup_is_lost_and_can_be_requeued(self) -> None:
        script = f"{COUNTS_ATTEMPTS}; [ $(wc -l < runs) != 2 ] || exec sleep 600; {RUNS_UNTIL_GO}"
        job_id = self.start(f"{script}; [ $XCE_ATTEMPT != 1 ]", "--retries=1")
        self.back_up()
        self.go()
        self.await_lines("runs", 2)
        self.cluster.restore("backup")
        self.reach(job_id, "LOST")
        self.assertEqual(self.cluster.job(job_id)["reason_code"], "attempt_unknown_to_worker")
        self.xce("requeue", job_id)
        self.reach(job_id, "COMPLETED")
        self.assertEqual(self.cluster.lines("runs"), ["1", "2", "2"])

    def test_a_job_that_its_host_stopped_in_the_outage_is_requeued_and_held(self) -> None:
        script = f"{COUNTS_ATTEMPTS}; echo $PPID > shepherd; {RUNS_UNTIL_GO}"
        job_id = self.start(script, "--requeue")
        self.await_lines("pid", 1)
        self.back_up()
        self.cluster.daemons["c1"].send_signal(signal.SIGSTOP)
        os.kill(int(self.cluster.lines("shepherd")[0]), signal.SIGTERM)
        wait_for("the script is stopped", lambda: not self.is_alive())
        self.cluster.restore("backup")
        self.reach(job_id, "HELD")
        self.go()
        self.xce("release", "--restored")
        self.reach(job_id, "COMPLETED")
        self.assertEqual(self.cluster.lines("runs"), ["1", "2"])

    def is_stopped(self, pid_file: str) -> bool:
        return ") T " in pathlib.Path(f"/proc/{self.cluster.lines(pid_file)[0]}/stat").read_text()

    def pause_by_outage(self, script: str) -> int:
        """Starts a job, takes a backup, and freezes the controller until the lease has expired."""
        self.cluster.kill("c1")
        self.cluster.start_controller("c1", "--lease-ms=5000")
        self.reach(self.submit("true"), "COMPLETED")  # the host has the new lease
        job_id = self.start(script, "--requeue")
        self.await_lines("pid", 1)
        self.back_up()
        self.cluster.daemons["c1"].send_signal(signal.SIGSTOP)
        wait_for("the job is paused", lambda: self.is_stopped("pid"))
        return job_id

    def test_the_end_of_a_pause_leaves_a_stopped_process_stopped(self) -> None:
        self.pause_by_outage(f"sleep 600 & kill -STOP $!; echo $! > child; {RUNS_UNTIL_GO}")
        self.cluster.daemons["c1"].send_signal(signal.SIGCONT)
        wait_for("the job continues", lambda: not self.is_stopped("pid"))
        self.xce("jobs")  # the shepherd has finished its round of signals by now
        self.assertTrue(self.is_stopped("child"))

    def test_a_job_that_was_paused_in_the_outage_waits_for_a_resume(self) -> None:
        job_id = self.pause_by_outage(RUNS_UNTIL_GO)
        self.cluster.restore("backup")
        self.reach(job_id, "SUSPENDED")
        self.assertEqual(self.cluster.job(job_id)["reason_code"], "restored_suspended")
        self.xce("resume", "--restored")
        self.reach(job_id, "RUNNING")

    def test_signals_arrive_once_after_each_restore_of_one_backup(self) -> None:
        job_id = self.start(f"trap 'echo >> signals' USR1; {RUNS_UNTIL_GO}")
        self.await_lines("pid", 1)

        def signal(count: int) -> None:
            self.xce("kill", "--script", "--signal=USR1", job_id)
            self.await_lines("signals", count)

        signal(1)
        self.back_up()
        signal(2)
        for count in (3, 5):
            self.cluster.restore("backup")
            signal(count)
            signal(count + 1)
        self.go()
        self.reach(job_id, "COMPLETED")
        self.assertEqual(len(self.cluster.lines("signals")), 6)

    def test_two_restores_of_one_backup_share_no_job_id_and_both_run_a_held_job(self) -> None:
        held = self.submit(COUNTS_ATTEMPTS, "--hold")
        self.back_up()
        ids = []
        for _ in range(2):
            self.cluster.restore("backup")
            ids.append(self.submit("true"))
            self.xce("release", held)
            self.reach(ids[-1], "COMPLETED")
            self.reach(held, "COMPLETED")
        self.assertLess(*ids)
        self.assertEqual(len(self.cluster.lines("runs")), 2)

    def test_a_time_limit_that_was_raised_after_the_backup_stays(self) -> None:
        step = "xce run --job $XCE_JOB_ID -- sleep 3"  # it inherits 1 s
        job_id = self.start(f"trap 'echo >> signals' USR1; {RUNS_UNTIL_GO}; {step}", "--time=10s")
        self.await_lines("pid", 1)
        self.back_up()
        self.xce("modify", job_id, "--time=1h")
        self.xce("kill", "--script", "--signal=USR1", job_id)  # it follows the new limit
        self.await_lines("signals", 1)
        self.cluster.start_worker("w2")
        self.cluster.restore("backup")
        self.reach(self.submit("sleep 600", "--time=10s"), "TIMEOUT")
        self.go()
        self.reach(job_id, "COMPLETED")

    def test_the_scheduler_follows_the_restored_settings(self) -> None:
        self.back_up()
        self.xce("queue", "stop", "default")
        stopped = self.submit("true")
        wait_for("it has a reason", lambda: self.cluster.job(stopped)["reason"])
        self.cluster.restore("backup")
        self.reach(self.submit("true"), "COMPLETED")

    def test_releasing_the_restored_jobs_keeps_other_holds_and_calendars(self) -> None:
        month = (datetime.date.today().month + 5) % 12 + 1
        recurring = self.submit("true", f"--calendar=0 0 1 {month} *")
        held = self.submit("true", "--hold")
        self.xce("drain", "w1")
        waiting = self.submit("true")
        self.back_up()
        self.cluster.restore("backup")
        self.xce("undrain", "w1")
        self.assertEqual(self.xce("release", "--restored"), "Released 2 jobs")
        self.reach(waiting, "COMPLETED")
        self.assertEqual(self.cluster.job(held)["state"], "HELD")
        self.assertEqual(self.cluster.job(recurring)["state"], "PENDING")

    def test_an_allocation_that_the_backup_lacks_ends_with_the_reason(self) -> None:
        self.back_up()
        script = "echo began >> runs; until [ -e go ]; do sleep 0.1; done"
        with ThreadPoolExecutor() as threads:
            command = threads.submit(self.cluster.attempt, "xce", "alloc", "--", "sh", "-c", script)
            self.await_lines("runs", 1)
            self.cluster.restore("backup")
        self.assertEqual(command.result().returncode, 128 + signal.SIGHUP)
        self.assertIn("newer than a restored backup", command.result().stderr)

    def test_srun_fails_if_the_backup_lacks_its_waiting_step(self) -> None:
        first = "srun sh -c 'echo step >> steps; until [ -e failures ]; do sleep 0.1; done'"
        second = "until [ -e go ]; do sleep 0.1; done; srun true || echo failed >> failures"
        job_id = self.cluster.sbatch(f"{first} & {second}; wait $!", "--ntasks=1")
        self.await_lines("steps", 1)
        self.back_up()
        self.go()
        wait_for("both steps exist", lambda: self.cluster.job(job_id)["steps"] == 2)
        self.cluster.restore("backup")
        self.reach(job_id, "COMPLETED")
        self.assertEqual(self.cluster.lines("failures"), ["failed"])

    def test_a_job_is_lost_if_the_backup_lacks_its_running_step(self) -> None:
        step = "srun sh -c 'echo step >> steps; until [ -e over ]; do sleep 0.1; done'"
        script = f"until [ -e go ]; do sleep 0.1; done; {step} & {step} & wait"
        job_id = self.cluster.sbatch(script, "--ntasks=1", "--no-requeue")
        self.reach(job_id, "RUNNING")
        self.back_up()
        self.go()
        self.await_lines("steps", 1)
        wait_for("both steps exist", lambda: self.cluster.job(job_id)["steps"] == 2)
        self.cluster.restore("backup")
        self.reach(job_id, "LOST")

    def test_a_worker_that_the_backup_lacks_joins(self) -> None:
        self.back_up()
        self.cluster.start_worker("w2")
        self.cluster.kill("w2")
        self.cluster.restore("backup")
        self.cluster.start_worker("w2")
        self.assertEqual(self.cluster.host_states()["w2"], "UP")


if __name__ == "__main__":
    unittest.main()
