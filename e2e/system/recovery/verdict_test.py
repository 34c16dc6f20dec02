#!/usr/bin/env python3
"""How a stop gets its outcome (e2e/sim/verdict/README.md). Runs in a site: see BUILD.bazel."""

import pathlib
import signal
import subprocess
import unittest

from faults import job, run, send, wait_for
from recovery_test import SiteTest, load_tests, output, sacct, text_of

__all__ = ["load_tests"]

# It records the PID of its shepherd, which is the parent of xce_step, and saves when it is stopped.
TASK = """
trap 'echo saved; exit 0' TERM
cut -d' ' -f4 /proc/$PPID/stat > step_shepherd
echo $PPID > step_pid
echo $$ > task_pid
echo up
while :; do sleep 1 & wait; done
"""
SRUN = "srun -N1 -n1 -w n2"
SCRIPT = "echo $PPID > script_shepherd; trap : TERM"
UNTIL_GO = "until [ -e go ]; do sleep 0.1; done"


def pid_in(name: str) -> list[int]:
    return [int(wait_for(f"{name} has a PID", lambda: text_of(name).strip()))]


def await_exit(pid_file: str) -> None:
    """Waits for the exit of a process whose parent is frozen."""
    stat = f"/proc/{pid_in(pid_file)[0]}/stat"
    wait_for("the process has exited", lambda: ") Z " in text_of(stat))


class VerdictCase(SiteTest):
    def start(self, options: str, command: str) -> int:
        """Starts a job whose script would complete whatever becomes of the command."""
        pathlib.Path("task").write_text(TASK)
        job_id = self.start_on("n1 n2", options, f"{SCRIPT}; {command}; echo returned $?")
        self.prints(job_id, "up")
        return job_id

    def restarts(self, job_id: int, cause: str) -> None:
        """The second attempt may get other hosts, and then ends at once."""
        wait_for("the second attempt", lambda: job(job_id)["attempt"] == 2)
        self.assertEqual(job(job_id)["attempts"][0]["stop"], cause)

    def freeze_script_shepherd(self) -> list[int]:
        shepherd = pid_in("script_shepherd")
        self.addCleanup(send, shepherd, signal.SIGCONT)
        send(shepherd, signal.SIGSTOP)
        return shepherd


class StoppedStepTest(VerdictCase):
    def test_an_expired_lease_pauses_the_step_until_the_job_restarts(self) -> None:
        job_id = self.start("--open-mode=append", f"{SRUN} sh task")
        self.faults.pause_worker("n2")
        self.host_is("n2", "GONE")
        self.faults.repair()
        self.restarts(job_id, "host_lost")
        self.assertEqual(job(job_id)["attempts"][0]["lost_host"], "n2")
        self.assertNotIn("saved", output(job_id))

    def test_a_shutdown_loses_the_job_before_the_controllers_know(self) -> None:
        job_id = self.start("--no-requeue", f"{SRUN} -K sh task")
        self.faults.pause_worker("n2")
        send(pid_in("step_shepherd"), signal.SIGTERM)
        self.prints(job_id, "returned 143")
        self.faults.repair()
        self.reaches(job_id, "LOST")

    def test_srun_returns_only_after_the_verdict(self) -> None:
        job_id = self.start("--no-requeue", f"{SRUN} sh task")
        shepherd = self.freeze_script_shepherd()
        self.faults.pause_worker("n2")
        send(pid_in("step_shepherd"), signal.SIGTERM)
        self.host_is("n2", "UNREACHABLE")
        self.assertNotIn("saved", output(job_id))
        self.assertNotIn("returned", output(job_id))
        send(shepherd, signal.SIGCONT)
        self.prints(job_id, "returned 143")
        self.faults.repair()
        self.reaches(job_id, "LOST")

    def test_a_script_that_reads_its_step_through_a_pipe_does_not_complete(self) -> None:
        lingers = "trap 'echo saved; sleep 1000' TERM; cut -d' ' -f4 /proc/$PPID/stat > shepherd"
        pathlib.Path("lingers").write_text(f"{lingers}; while :; do sleep 1 & wait; done")
        job_id = self.start("--no-requeue", f"echo up; mkfifo p; {SRUN} sh lingers >p & read x <p")
        step_shepherd = pid_in("shepherd")
        self.faults.pause_worker("n2")
        send(step_shepherd, signal.SIGTERM)
        wait_for("the script has returned", lambda: "returned" in output(job_id))
        self.faults.repair()
        self.reaches(job_id, "LOST")

    def test_an_allocation_whose_step_a_host_has_stopped_does_not_complete(self) -> None:
        pathlib.Path("task").write_text(TASK)
        command = f"echo $SLURM_JOB_ID > id; {SRUN} sh task > out; echo returned >> out"
        salloc = subprocess.Popen(["salloc", "-Q", "-N2", "-w", "n1,n2", "sh", "-c", command])
        self.addCleanup(salloc.wait)
        self.addCleanup(salloc.kill)
        wait_for("the task runs", lambda: "up" in text_of("out"))
        self.faults.pause_worker("n2")
        send(pid_in("step_shepherd"), signal.SIGTERM)
        self.host_is("n2", "UNREACHABLE")
        self.assertNotIn("returned", text_of("out"))
        self.faults.repair()
        self.reaches(int(text_of("id")), "LOST")

    def test_a_shutdown_that_ends_the_task_before_its_shepherd_acts(self) -> None:
        job_id = self.start("--no-requeue", f"{SRUN} sh task")
        shepherd = pid_in("step_shepherd")
        self.addCleanup(send, shepherd, signal.SIGCONT)
        send(shepherd, signal.SIGSTOP)
        self.faults.pause_worker("n2")
        for process in (shepherd, pid_in("step_pid"), pid_in("task_pid")):
            send(process, signal.SIGTERM)
        self.prints(job_id, "saved\n")
        send(shepherd, signal.SIGCONT)
        self.host_is("n2", "UNREACHABLE")
        self.faults.repair()
        self.reaches(job_id, "LOST")

    def test_a_script_that_a_shutdown_has_signalled_does_not_complete(self) -> None:
        script = "trap 'exit 0' TERM; echo $$ > script; echo up; sleep 1000 & wait"
        job_id = self.start("--no-requeue", script)
        shepherd = self.freeze_script_shepherd()
        send([*shepherd, *pid_in("script")], signal.SIGTERM)
        await_exit("script")
        send(shepherd, signal.SIGCONT)
        self.reaches(job_id, "LOST")

    def test_with_no_kill_a_shutdown_only_fails_the_step(self) -> None:
        job_id = self.start("--no-kill", f"{SRUN} sh task")
        send(pid_in("step_shepherd"), signal.SIGTERM)
        self.reaches(job_id, "COMPLETED")
        self.assertIn("returned 143", output(job_id))

    def test_a_step_outlasts_a_time_limit_that_was_raised_without_its_worker(self) -> None:
        task = f"{SRUN} sh -c 'echo up; sleep 10; echo finished'"
        job_id = self.submit("--hosts n1,n2 --nodes 2 --time 8s", task)
        self.prints(job_id, "up")
        self.faults.pause_worker("n2")
        run("xce", "modify", job_id, "--time", "10m")
        self.prints(job_id, "finished")
        self.faults.repair()
        self.reaches(job_id, "COMPLETED")

    def test_a_time_limit_ends_the_steps_while_the_script_is_in_its_grace_period(self) -> None:
        command = "xce run --job $XCE_JOB_ID --host n2 -- sh task & echo $! > client"
        job_id = self.start("-t 10 --grace=100", f"{command}; {UNTIL_GO}")
        send(pid_in("client"), signal.SIGKILL)  # so that it cannot pass on the SIGTERM
        run("xce", "modify", job_id, "--time", "1s")
        wait_for("the step has timed out", lambda: job(job_id + 1)["state"] == "TIMEOUT")
        self.assertNotIn("returned", output(job_id))
        pathlib.Path("go").touch()
        self.reaches(job_id, "TIMEOUT")

    def test_a_step_without_tasks_pauses_past_the_limit_while_its_worker_is_silent(self) -> None:
        step = "xce run --job $XCE_JOB_ID --host n2 -- sh -c 'echo $$ > step; exec sleep 1000'"
        self.submit("--hosts n1,n2 --nodes 2 --time 15s", f"{step} & {UNTIL_GO}")
        stat = f"/proc/{pid_in('step')[0]}/stat"
        self.faults.pause_worker("n2")
        wait_for("the step is paused", lambda: ") T " in text_of(stat))
        self.faults.repair()
        wait_for("the step has ended", lambda: not text_of(stat))

    def test_a_handler_can_start_a_step_after_the_time_limit(self) -> None:
        job_id = self.start("-t 10 --grace=100", f"{SRUN} sh task; {UNTIL_GO}; {SRUN} true")
        run("xce", "modify", job_id, "--time", "1s")
        wait_for("the verdict", lambda: job(job_id)["desired"] == "kill")
        self.prints(job_id, "saved\n")
        pathlib.Path("go").touch()
        self.reaches(job_id, "TIMEOUT")
        # It has only one second, as any step after the limit.
        self.assertIn(sacct(job_id, "state")[3:], (["COMPLETED"], ["TIMEOUT"]))

    def test_its_own_time_limit_only_fails_the_step(self) -> None:
        job_id = self.start("-t 10", "xce run --job $XCE_JOB_ID --tasks 1 --time 3s -- sh task")
        self.reaches(job_id, "COMPLETED")
        self.assertIn("returned 143", output(job_id))

    def test_a_lost_command_without_tasks_waits_for_the_verdict(self) -> None:
        command = "xce run --job $XCE_JOB_ID --host n2 -- sh -c 'echo $PPID > lost; sleep 1000'"
        job_id = self.start("--no-requeue", f"echo up; {command}")
        step_shepherd = pid_in("lost")
        shepherd = self.freeze_script_shepherd()
        send(step_shepherd, signal.SIGTERM)
        wait_for("the order", lambda: job(job_id)["desired"] == "kill")
        send(shepherd, signal.SIGCONT)
        self.reaches(job_id, "LOST")


class OrderTest(VerdictCase):
    def test_steps_are_stopped_only_after_the_verdict(self) -> None:
        job_id = self.start("--requeue --grace=9 --open-mode=append", f"{SRUN} sh task")
        self.faults.pause_worker("n1")
        run("xce", "host", "notice", "n2")
        self.assertEqual(sacct(job_id, "state"), ["RUNNING"] * 3)
        self.faults.repair()
        self.prints(job_id, "returned 0")
        run("xce", "undrain", "n2")
        self.restarts(job_id, "preempted")

    def test_a_script_that_has_exited_completes_however_late_that_is_seen(self) -> None:
        wait = f"{UNTIL_GO}; echo $$ > script"
        job_id = self.start("--requeue --grace=9", f"{SRUN} sh task & {wait}")
        shepherd = self.freeze_script_shepherd()
        pathlib.Path("go").touch()
        await_exit("script")
        run("xce", "host", "notice", "n2")
        send(shepherd, signal.SIGCONT)
        self.reaches(job_id, "COMPLETED")


class CauseTest(VerdictCase):
    ASK = (
        "ask() { echo cause $(sacct -nPX -j $SLURM_JOB_ID -o state); exit; }; trap ask TERM; "
        "echo up; sleep 1000 & wait"
    )

    def test_a_handler_finds_the_cause_of_an_order(self) -> None:
        for order, cause in {"scancel": "CANCELLED", "scontrol requeue": "REQUEUED"}.items():
            job_id = self.sbatch("--grace=60 --open-mode=append", self.ASK)
            self.prints(job_id, "up")
            run(*order.split(), job_id)
            self.prints(job_id, "cause")
            self.assertIn(f"cause {cause}", output(job_id))

    def test_a_handler_finds_a_time_limit_before_the_controllers_know(self) -> None:
        job_id = self.submit(
            "--hosts n1 --time 5s --grace 60", f"SLURM_JOB_ID=$XCE_JOB_ID; {self.ASK}"
        )
        self.prints(job_id, "up")
        self.faults.pause_worker("n1")
        self.prints(job_id, "cause")
        self.assertIn("cause TIMEOUT", output(job_id))

    def test_grace_time_is_a_notice_for_the_steps(self) -> None:
        run("xce", "queue", "add", "spare", "--priority", -10, "--preemptible", "yes")
        run("scontrol", "update", "PartitionName=spare", "GraceTime=15")
        command = f"{SRUN} sh task; trap 'echo stopped; exit' TERM; srun -N1 -n1 echo collected"
        victim = self.start("-p spare --open-mode=append", f"{command}; sleep 1000 & wait")
        self.sbatch("--exclusive -w n2", "true")
        self.prints(victim, "collected")
        self.assertRegex(run("scontrol", "show", "job", victim), "(?s)=RUNNING.*PreemptTime=2")
        self.assertNotIn("stopped", output(victim))
        self.prints(victim, "stopped")
        self.restarts(victim, "preempted")


if __name__ == "__main__":
    unittest.main(verbosity=2)
