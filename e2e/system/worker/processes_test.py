#!/usr/bin/env python3
"""The limit on a job's processes, and processes that cannot be killed."""

import os
import signal
from pathlib import Path

import machine
from machine import ClusterTest, wait_until

CGROUPS = Path("/sys/fs/cgroup")


def pids_cgroup(pid: int) -> Path:
    lines = Path(f"/proc/{pid}/cgroup").read_text().splitlines()
    paths = {line.split(":")[1]: line.split(":", 2)[2] for line in lines}
    return Path(f"{CGROUPS}/pids{paths['pids']}" if "pids" in paths else f"{CGROUPS}{paths['']}")


class ProcessesTest(ClusterTest):
    def start_job(self, host: str, cpus: int = 1) -> tuple[str, int, int]:
        """Returns the job's ID, its process and its shepherd."""
        if self.host(host)["enforces"]["processes"] != "cgroup":
            self.fail("needs cgroups")
        script = "echo $$ $PPID > $XCE_JOB_ID.pid; exec sleep 600"
        job = self.submit(f"--hosts {host} --cpus {cpus} -- sh -c '{script}'")
        self.wait_for_state(job, "RUNNING")
        file = machine.HOME / f"{job}.pid"
        wait_until("the job's process", lambda: file.exists() and file.read_text())
        pid, shepherd = map(int, file.read_text().split())
        return job, pid, shepherd

    def freeze(self, pid: int) -> Path:
        """Makes a process survive SIGKILL, and returns the file that thaws it."""
        if not os.access(CGROUPS / "freezer/tasks", os.W_OK):
            self.fail("needs the freezer of cgroup v1")
        group = CGROUPS / f"freezer/xce-test.{pid}"
        state = group / "freezer.state"
        group.mkdir()

        def remove() -> None:
            state.write_text("THAWED")
            for left in (group / "tasks").read_text().split():
                os.kill(int(left), signal.SIGKILL)
            wait_until("the process to end", lambda: not (group / "tasks").read_text())
            group.rmdir()

        self.addCleanup(remove)
        (group / "cgroup.procs").write_text(str(pid))
        state.write_text("FROZEN")
        wait_until("the freezer", lambda: state.read_text() == "FROZEN\n")
        return state

    def expect_drain(self, host: str, job: str, pid: int) -> None:
        wait_until("the drain", lambda: self.host(host)["state"] == "DRAINED")
        reason = self.host(host)["drain_reason"]
        self.assertIn(f"process {pid} of job {job} cannot be killed", reason)

    def test_the_default_limit_grows_with_the_cpus(self) -> None:
        self.start_worker("default")
        self.start_worker("fixed", "--max-processes=100")
        for host, cpus, limit in [("default", 1, 4096), ("default", 5, 6144), ("fixed", 5, 100)]:
            _, pid, _ = self.start_job(host, cpus)
            self.assertEqual(int((pids_cgroup(pid) / "pids.max").read_text()), limit)

    def test_a_host_is_drained_until_the_process_is_gone(self) -> None:
        worker = self.start_worker("stuck")
        other, _, _ = self.start_job("stuck")
        job, pid, _ = self.start_job("stuck")
        cgroup, freezer = pids_cgroup(pid), self.freeze(pid)
        self.attempt(f"xce kill {job}; xce wait {job}")
        waiting = self.submit("--hosts stuck -- true")
        self.expect_drain("stuck", job, pid)
        self.assertEqual(self.sh(f"srun --quiet --jobid {other} echo step"), "step")

        worker.terminate()
        worker.wait()
        directory = f"--data-dir={machine.data_dir('stuck')}"
        self.start("xcecd", "--name=stuck", directory, "--jobs-as=ann", "--cpus=7")
        wait_until("the new worker", lambda: self.host("stuck")["cpus"] == 7)
        self.expect_drain("stuck", job, pid)
        self.wait_for_state(waiting, "PENDING")

        freezer.write_text("THAWED")
        self.wait_for_state(waiting, "COMPLETED")
        self.assertFalse(cgroup.exists())

    def test_a_host_is_also_drained_if_the_shepherd_was_killed(self) -> None:
        self.start_worker("orphan")
        job, pid, shepherd = self.start_job("orphan")
        freezer = self.freeze(pid)
        os.kill(shepherd, signal.SIGKILL)
        self.expect_drain("orphan", job, pid)
        freezer.write_text("THAWED")
        wait_until("the host", lambda: self.host("orphan")["state"] == "UP")


if __name__ == "__main__":
    machine.main()
