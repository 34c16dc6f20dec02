#!/usr/bin/env python3
"""Daemons that restart with another data directory, other resources or a full disk."""

import subprocess
from pathlib import Path

import machine
from machine import HOME, TOP, ClusterTest, wait_until

# Records its attempts, and whether another one still held the lock.
SCRIPT = """#!/bin/bash
exec 9> $XCE_JOB_ID.lock
flock -n 9 || touch $XCE_JOB_ID.overlap
echo $$ >> $XCE_JOB_ID.pids
exec sleep 600
"""


def pids_of(job: str) -> list[str]:
    """Returns the process of each attempt that has started."""
    file = HOME / f"{job}.pids"
    return file.read_text().split() if file.exists() else []


def is_running(pid: str) -> bool:
    """Returns whether the process exists and is not a zombie."""
    try:
        return bool(Path(f"/proc/{pid}/cmdline").read_bytes())
    except OSError:
        return False


class RestartsTest(ClusterTest):
    controller_args = ("--lease-ms=8000",)

    def start_script(self, host: str, *options: str) -> str:
        (HOME / "script").write_text(SCRIPT)
        job = self.submit(f"--hosts {host} {' '.join(options)} script")
        wait_until("the script", lambda: pids_of(job))
        return job

    def restart(self, worker: subprocess.Popen[bytes], host: str, data: Path, *args: str) -> None:
        joined = self.host(host)["joined_time"]
        worker.terminate()
        worker.wait()
        self.start(
            "xcecd", f"--name={host}", f"--data-dir={data}", "--jobs-as=ann", "--cpus=8", *args
        )
        wait_until("the join", lambda: self.host(host)["joined_time"] != joined)
        wait_until("the host", lambda: self.host(host)["state"] == "UP")

    def test_attempts_do_not_overlap_after_a_change_of_the_data_directory(self) -> None:
        args = ("--worker-id=leased", "--cgroup=none")
        worker = self.start_worker("leased", *args)
        job = self.start_script("leased", "--requeue")
        self.restart(worker, "leased", TOP / "leased.new", *args)
        wait_until("the next attempt", lambda: len(pids_of(job)) == 2)
        self.assertFalse((HOME / f"{job}.overlap").exists())

    def test_jobs_of_the_old_directory_are_killed_before_the_host_is_up(self) -> None:
        args = ("--worker-id=moved", "--cgroup=none")
        worker = self.start_worker("moved", *args)
        self.start_worker("neighbor", "--cgroup=none")
        job, other = self.start_script("moved"), self.start_script("neighbor")
        self.restart(worker, "moved", TOP / "moved.new", *args)
        self.assertFalse(is_running(pids_of(job)[0]))
        self.assertEqual(self.job(job)["state"], "LOST")
        self.assertTrue(is_running(pids_of(other)[0]))

    def test_another_path_to_the_same_directory_keeps_the_jobs(self) -> None:
        worker = self.start_worker("linked", "--cgroup=none")
        job = self.start_script("linked")
        (TOP / "link").symlink_to(TOP)
        path = TOP / "link" / machine.data_dir("linked").name
        self.restart(worker, "linked", path, "--cgroup=none")
        self.assertEqual(self.job(job)["state"], "RUNNING")
        self.assertTrue(is_running(pids_of(job)[0]))

    def test_a_renamed_gpu_stays_with_a_job_that_has_no_process_on_its_host(self) -> None:
        workers = {name: self.start_worker(name, "--gres=gpu:1") for name in ("g1", "g2")}
        job = self.start_script("g1,g2", "--nodes 2 --gres gpu:1")
        host = self.job(job)["hosts"][1]
        self.restart(workers[host], host, machine.data_dir(host), "--gres=gpu:h100:2")
        first, second = (self.submit("--gres gpu:1 -- sleep 600") for _ in range(2))
        self.wait_for_state(first, "RUNNING")
        self.assertEqual(self.job(first)["allocations"][0]["gres_indices"], {"gpu:h100": [1]})
        wait_until("its reason", lambda: self.job(second)["reason_code"])
        self.assertEqual(self.job(second)["state"], "PENDING")
        self.sh(f"xce kill {job}")
        self.wait_for_state(second, "RUNNING")

    def test_a_controller_that_starts_on_a_full_disk_waits_for_space(self) -> None:
        data = TOP / "small"
        machine.as_root(f"mkdir {data}; mount -t tmpfs -o size=200m,mode=700 tmpfs {data}")
        address = self.launcher.address("second controller")
        arguments = ("--single", f"--data-dir={data}", f"--listen={address}")
        xce = f"XCE_MASTERS={address} xce"
        controller = self.start("xce_controller", *arguments)
        self.admin(f"{xce} queue add kept")
        controller.kill()  # so that the next start gets as far as the history
        controller.wait()
        controller = self.start("xce_controller", *arguments)
        self.admin(f"{xce} kill $({xce} submit --quiet -- true)")
        controller.kill()
        controller.wait()
        machine.as_root(f"cat /dev/zero > {data}/filler 2> /dev/null || true")
        controller = self.start("xce_controller", *arguments)
        log = TOP / "daemons.log"
        wait_until(
            "the failed start",
            lambda: controller.poll() is not None or f"{data} can be written" in log.read_text(),
        )
        self.assertIsNone(controller.poll())
        (data / "filler").unlink()
        self.assertIn("kept", self.admin(f"{xce} queues"))


if __name__ == "__main__":
    machine.main()
