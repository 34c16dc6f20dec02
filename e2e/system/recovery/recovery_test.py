#!/usr/bin/env python3
"""Jobs whose hosts fail, with real daemons and commands. Runs in a site: see BUILD.bazel."""

import os
import pathlib
import re
import signal
import subprocess
import tempfile
import unittest
from typing import Any

from faults import HOSTS, Faults, host_states, job, run, send, site_processes, wait_for

# Each rank appends its attempt's number to one file, so that an overlap shows as alternation.
BEAT = "srun sh -c 'while :; do echo $XCE_ATTEMPT >> beats.$XCE_JOB_ID; sleep 0.1; done'"


def text_of(name: str) -> str:
    try:
        return pathlib.Path(name).read_text()
    except (FileNotFoundError, ProcessLookupError):  # a process can leave /proc during the read
        return ""


def output(job_id: int) -> str:
    return text_of(f"slurm-{job_id}.out")


def attempts_seen(job_id: int) -> list[str]:
    beats = text_of(f"beats.{job_id}").split()
    return [beat for i, beat in enumerate(beats) if i == 0 or beats[i - 1] != beat]


def sacct(job_id: int, columns: str, *options: str) -> list[str]:
    return run("sacct", "-nP", "-j", job_id, "-o", columns, *options).splitlines()


def processes_of(job_id: int) -> list[str]:
    """The state letter of each process of the job, on all hosts.

    A shell waits in vfork(), in state D, for as long as its child is stopped. It counts as T.
    """
    states, parents = {}, {}
    for pid, state in site_processes().items():
        try:
            environment = pathlib.Path(f"/proc/{pid}/environ").read_bytes().split(b"\0")
            stat = pathlib.Path(f"/proc/{pid}/stat").read_text()
        except OSError:
            continue
        if f"XCE_JOB_ID={job_id}".encode() in environment:
            states[pid], parents[pid] = state, int(stat.rsplit(")", 1)[1].split()[1])
    waiting = {parents[pid] for pid, state in states.items() if state == "T"}
    return ["T" if state == "D" and pid in waiting else state for pid, state in states.items()]


class SiteTest(unittest.TestCase):
    def setUp(self) -> None:
        os.chdir(self.enterContext(tempfile.TemporaryDirectory()))
        self.faults = Faults()
        self.jobs: list[int] = []

    def tearDown(self) -> None:
        self.faults.repair()
        for job_id in self.jobs:
            subprocess.run(["xce", "kill", "-s", "KILL", str(job_id)], capture_output=True)
        run("xce", "undrain", *HOSTS)
        wait_for("all hosts are up", lambda: set(host_states().values()) == {"UP"})
        wait_for("all jobs have ended", lambda: not run("squeue", "-h"))

    def sbatch(self, options: str, script: str) -> int:
        self.jobs.append(int(run("sbatch", "--parsable", *options.split(), "--wrap", script)))
        return self.jobs[-1]

    def submit(self, options: str, script: str) -> int:
        said = run(
            "xce", "submit", *options.split(), "-o", "slurm-%j.out", "--", "sh", "-c", script
        )
        self.jobs.append(int(said.split()[-1]))
        return self.jobs[-1]

    def start_on(self, hosts: str, options: str, script: str) -> int:
        """Starts a job on these hosts, without binding later attempts to them.

        The scheduler orders them by how full they are, then by name.
        """
        others = [host for host in HOSTS if host not in hosts.split()]
        run("xce", "drain", *others)
        job_id = self.sbatch(f"-N{len(hosts.split())} {options}", script)
        self.assertEqual(self.reaches(job_id, "RUNNING")["hosts"], hosts.split())
        run("xce", "undrain", *others)
        if script == BEAT:
            self.beats(job_id, ["1"])
        return job_id

    def reaches(self, job_id: int, state: str, attempt: int = 1) -> Any:
        def look() -> Any:
            now = job(job_id)
            return now if (now["state"], now["attempt"]) == (state, attempt) else None

        return wait_for(f"job {job_id} is {state} in attempt {attempt}", look)

    def beats(self, job_id: int, order: list[str]) -> None:
        wait_for(f"attempt {order[-1]} writes", lambda: order[-1] in attempts_seen(job_id))
        self.assertEqual(attempts_seen(job_id), order)

    def prints(self, job_id: int, text: str) -> None:
        wait_for(f"job {job_id} prints {text}", lambda: text in output(job_id))

    def host_is(self, host: str, *states: str) -> None:
        wait_for(f"{host} is {states}", lambda: host_states()[host] in states)


class LostHostTest(SiteTest):
    def test_requeues_whichever_host_dies(self) -> None:
        failing = (
            "srun -K sh -c 'echo up; until [ -e fail.$XCE_ATTEMPT ]; do sleep .1; done; false'"
        )
        idle = self.start_on("n1 n2 n3", "--requeue", "sleep 1000")
        second = self.start_on("n1 n3", "--requeue", BEAT)
        fails_first = self.start_on("n1 n3", "--requeue", failing)
        first = self.start_on("n3 n4", "--requeue", BEAT)
        self.prints(fails_first, "up\nup")
        self.faults.power_off("n3")
        pathlib.Path("fail.1").touch()
        for job_id in (first, second, idle, fails_first):
            now = self.reaches(job_id, "RUNNING", 2)
            self.assertNotIn("n3", now["hosts"])
            lost = now["attempts"][0]
            self.assertEqual((lost["state"], lost["lost_host"]), ("LOST", "n3"))
            self.assertEqual(sacct(job_id, "state", "-DX"), ["NODE_FAIL", "RUNNING"])
        self.beats(first, ["1", "2"])
        self.beats(second, ["1", "2"])
        self.assertRegex(output(idle), rf"JOB {idle} ON n1 CANCELLED AT \S+ DUE TO NODE FAILURE")
        self.assertEqual(sacct(second, "state", "-X"), ["RUNNING"])
        self.assertEqual(sacct(second, "nodelist,nnodes", "-DX")[0], "n[1,3]|2")
        shown = run("xce", "job", second)
        self.assertRegex(shown, r"\n1 +LOST .* n\[1,3\] .*n3.*\n2 +RUNNING")
        self.assertRegex(shown, r"Time lost .*% of the time since the first start was useful work")

    def test_no_job_stays_running(self) -> None:
        plain = self.start_on("n1 n3", "--no-requeue", BEAT)
        survivor = self.start_on("n1 n3", "--no-kill", "until [ -e end ]; do sleep .1; done")
        cancelled = self.start_on("n3 n4", "", "sleep 1000")
        limited = self.submit("--hosts n3 --time 8s", "sleep 1000")
        self.reaches(limited, "RUNNING")
        self.faults.power_off("n3")
        run("scancel", cancelled)
        self.reaches(cancelled, "KILLED")
        self.assertEqual(job(plain)["state"], "RUNNING", "the site timeout has not passed")
        self.assertEqual(run("sinfo", "-hN", "-n", "n4", "-o", "%T").split()[0], "idle")
        self.reaches(limited, "LOST")
        self.assertIn("n3", self.reaches(plain, "LOST")["reason"])
        self.assertEqual(sacct(plain, "state", "-X"), ["NODE_FAIL"])
        wait_for("the lost job's ranks end", lambda: not processes_of(plain))
        wait_for("the job shrinks", lambda: job(survivor)["hosts"] == ["n1"])
        pathlib.Path("end").touch()
        self.reaches(survivor, "COMPLETED")

    def test_returning_host_kills_remains_before_it_takes_work(self) -> None:
        script = "trap '' TERM; echo $$ > pid; while :; do sleep .1; done"
        old = self.start_on("n3", "--no-requeue", script)
        wait_for("the job's pid", lambda: text_of("pid"))
        self.faults.unplug("n3")
        self.reaches(old, "LOST")
        self.assertTrue(processes_of(old), "a job without a lease never stops for silence")
        new = self.sbatch("-w n3", "! test -e /proc/$(cat pid)")
        self.faults.repair()
        self.reaches(new, "COMPLETED")

    def test_srun_waits_for_a_host_that_is_briefly_unreachable(self) -> None:
        waits = self.start_on("n1 n3", "", "until [ -e go ]; do sleep .1; done; srun true")
        self.faults.unplug("n3")
        self.host_is("n3", "UNREACHABLE", "GONE")
        pathlib.Path("go").touch()
        wait_for("srun's first request", lambda: output(waits))
        self.assertIn("is unreachable, retrying", output(waits))
        self.faults.repair()
        self.reaches(waits, "COMPLETED")

    def test_proof_of_death_ends_the_wait(self) -> None:
        by_default = self.start_on("n1 n3", "", BEAT)
        forbidden = self.start_on("n1 n3", "--no-requeue", "sleep 1000")
        self.faults.power_off("n3")
        self.faults.repair()  # a reboot
        self.reaches(forbidden, "LOST")
        victim = self.reaches(by_default, "RUNNING", 2)["hosts"][1]
        self.beats(by_default, ["1", "2"])
        self.faults.power_off(victim)
        self.host_is(victim, "UNREACHABLE")
        run("xce", "host", "fenced", victim)
        self.beats(by_default, ["1", "2", "3"])


class ExpediteTest(SiteTest):
    def test_keeps_its_hosts_and_overtakes_the_queue(self) -> None:
        train = self.start_on("n1 n2 n3", "--requeue=expedite --exclusive", BEAT)
        waiting = self.sbatch("-N2 --exclusive --priority=1000", "sleep 1000")
        self.faults.power_off("n2")
        self.assertEqual(sorted(self.reaches(train, "RUNNING", 2)["hosts"]), ["n1", "n3", "n4"])
        self.assertEqual(host_states()["n2"], "UNREACHABLE", "the ordinary lease has not expired")
        self.assertEqual(job(waiting)["state"], "PENDING")
        self.beats(train, ["1", "2"])

    def test_unplugged_host_pauses_and_never_resumes_the_old_attempt(self) -> None:
        train = self.start_on("n1 n2", "--requeue=expedite", BEAT)
        self.faults.unplug("n1")
        self.beats(train, ["1", "2"])
        self.assertIn("T", processes_of(train))
        self.faults.repair()
        wait_for("the paused processes are killed", lambda: "T" not in processes_of(train))
        self.assertEqual(attempts_seen(train), ["1", "2"])

    def test_restarts_before_the_ordinary_lease_ends_if_one_rack_is_silent(self) -> None:
        pathlib.Path("topology.conf").write_text("SwitchName=rack1 Nodes=n[1-3]\n")
        run("xce", "topology", "import", "topology.conf")
        self.addCleanup(run, "xce", "topology", "clear")
        job_id = self.start_on("n1", "--requeue=expedite", BEAT)
        for host in ("n3", "n2", "n1"):
            self.faults.unplug(host)
        self.assertEqual(self.reaches(job_id, "RUNNING", 2)["hosts"], ["n4"])
        self.assertEqual(host_states()["n1"], "UNREACHABLE")
        self.faults.repair()
        self.host_is("n1", "UP")
        self.beats(job_id, ["1", "2"])


class StoppingTest(SiteTest):
    SAVE = """
        trap 'trap "" TERM; sleep 7; echo saved; exit 1' TERM
        echo up
        while :; do sleep .1; done
    """

    def test_grace_period_and_notice(self) -> None:
        pathlib.Path("save").write_text(self.SAVE)
        run("xce", "queue", "add", "low", "-p", "-9", "--preemptible", "yes", "--grace", "60")
        preempted = self.sbatch("-p low -w n4 --exclusive", self.SAVE)
        cancelled = self.sbatch("-w n[1-2] -N2 --grace=60", "srun sh save")
        hasty = self.sbatch("-w n1 --grace=2", self.SAVE)
        limited = self.submit("--hosts n1 --time 5s", self.SAVE)
        stubborn = self.submit("--hosts n1 --grace 120", "trap '' TERM; echo up; sleep 1000")
        for job_id in self.jobs:
            self.prints(job_id, "up\nup" if job_id == cancelled else "up")
        run("scancel", cancelled, hasty, stubborn)
        urgent = self.sbatch("-w n4 --exclusive", "sleep 1000")
        self.reaches(urgent, "RUNNING")
        self.assertRegex(output(preempted), r"(?s)CANCELLED AT \S+ DUE TO PREEMPTION \*\*\*.*saved")
        self.assertEqual(sacct(preempted, "state", "-DX"), ["PREEMPTED", "PENDING"])
        self.reaches(cancelled, "KILLED")
        self.assertEqual(output(cancelled).count("saved"), 2, output(cancelled))
        self.assertRegex(
            output(cancelled), rf"\*\*\* JOB {cancelled} ON n1 CANCELLED AT \S+ \*\*\*"
        )
        self.reaches(hasty, "KILLED")
        self.assertNotIn("saved", output(hasty))
        self.reaches(limited, "TIMEOUT")
        self.assertRegex(output(limited), r"(?s)it reached its time limit of 5 s.*saved")
        self.assertEqual(job(stubborn)["state"], "RUNNING")
        run("xce", "kill", "-s", "KILL", stubborn)
        self.reaches(stubborn, "KILLED")

    def test_retries(self) -> None:
        flaky = self.sbatch("--retries=3 --retry-on=75", '[ "$XCE_ATTEMPT" = 3 ] || exit 75')
        other_code = self.submit("--retries 3 --retry-on 75", "exit 2")
        hopeless = self.submit("--retries 1 --retry-delay 2", "exit 2")
        self.reaches(flaky, "COMPLETED", 3)
        self.assertEqual(sacct(flaky, "exitcode", "-DX"), ["75:0", "75:0", "0:0"])
        self.reaches(other_code, "FAILED")
        self.reaches(hopeless, "FAILED", 2)
        self.assertIn("up to 1, the first after 2 s", run("xce", "job", hopeless))

    def test_hung_job_resumes_from_its_checkpoint(self) -> None:
        script = """
            if [ "$XCE_ATTEMPT" = 1 ]; then xce checkpoint state.1 && xce progress; sleep 1000; fi
            while xce progress; do sleep 1; done > /dev/null 2>&1 &
            XCE_ATTEMPT=1 xce checkpoint stale || echo refused
            srun -N2 sh -c 'echo "from $XCE_CHECKPOINT"'
        """
        hung = self.sbatch("-N2 --progress-timeout=6", script)
        now = self.reaches(hung, "COMPLETED", 2)
        path = os.path.abspath("state.1")
        self.assertEqual((now["checkpoint"], now["attempts"][0]["stop"]), (path, "hung"))
        self.assertIn(f"refused\nfrom {path}\nfrom {path}\n", output(hung))
        outside = subprocess.run(["xce", "checkpoint", "x"], capture_output=True, text=True)
        self.assertIn("only inside a job", outside.stderr)

    def test_a_step_keeps_its_result_when_its_host_reports_after_the_job_ended(self) -> None:
        # Each rank stops its shepherd, the parent of xce_step, before it exits.
        pathlib.Path("rank").write_text(
            "read -r _ _ _ shepherd _ < /proc/$PPID/stat\n"
            "until [ -e started ]; do sleep 0.1; done\n"
            "echo $shepherd >> shepherds; kill -STOP $shepherd\n"
        )
        late = self.sbatch("-N2", "srun sh rank")
        wait_for("the step runs", lambda: sacct(late, "state") == ["RUNNING"] * 3)
        pathlib.Path("started").touch()
        try:
            self.reaches(late, "COMPLETED")
        finally:
            send([int(pid) for pid in text_of("shepherds").split()], signal.SIGCONT)
        wait_for("the step's end", lambda: "RUNNING" not in sacct(late, "state"))
        self.assertEqual(sacct(late, "state,exitcode"), ["COMPLETED|0:0"] * 3)

    def test_a_command_of_an_earlier_attempt_cannot_start_a_step(self) -> None:
        script = (
            '[ "$XCE_ATTEMPT" = 2 ] || exec sleep 600\n'
            "for run in srun 'xce run --job '$XCE_JOB_ID' --'; do\n"
            "  XCE_ATTEMPT=1 $run echo stale || $run echo current\n"
            "done"
        )
        again = self.sbatch("--requeue", script)
        self.reaches(again, "RUNNING")
        run("scontrol", "requeue", again)
        self.reaches(again, "COMPLETED", 2)
        refusal = f"comes from attempt 1 of job {again}, which has been replaced"
        self.assertEqual(output(again).count(refusal), 2, output(again))
        self.assertEqual(re.findall("^(stale|current)$", output(again), re.M), ["current"] * 2)

    def test_usage_covers_all_hosts_and_steps(self) -> None:
        pathlib.Path("work.py").write_text(
            "import os, time\n"
            "memory = b'x' * (100 << 20)\n"
            "while time.process_time() < 1.1: pass\n"
            "print('worked', flush=True)\n"
            "while not os.path.exists('end'): time.sleep(0.1)\n"
        )
        work = self.sbatch("-N2 --mem=200", "srun python3 work.py")
        self.prints(work, "worked\nworked")
        memory, cpu = run("sstat", "-nP", "--noconvert", "-j", work, "-o", "maxrss,avecpu").split(
            "|"
        )
        self.assertGreater(int(memory.rstrip("K")), 100 << 10)
        self.assertEqual(cpu.strip(), "00:00:01")
        self.assertEqual(len(run("xce", "jobs", "-s", "running").splitlines()), 2)
        self.assertRegex(run("xce", "job", work), r"\n0 +1 +\d+ +python3 +RUNNING .* n\[\d.\d\]")
        pathlib.Path("end").touch()
        self.reaches(work, "COMPLETED")
        wait_for("the step's end", lambda: set(sacct(work, "state")) == {"COMPLETED"})
        total, script, step = (float(cpu[3:]) for cpu in sacct(work, "totalcpu"))
        self.assertGreater(step, 2.2)
        self.assertAlmostEqual(total, script + step, places=2)
        self.assertAlmostEqual(job(work)["usage"]["cpu_ms"] / 1000, total, places=2)
        report = run("seff", work)
        self.assertIn("Nodes: 2\nCores per node: 1\nCPU Utilized: 00:00:02\n", report)
        self.assertTrue(re.search(r"Utilized: 2\d\d\.\d\d MB\n.*% of 400.00 MB", report), report)


def load_tests(_loader: object, classes: Any, _pattern: object) -> unittest.TestSuite:
    """Selects the cases of this shard, if Bazel has split the test. Each shard has its own site."""
    cases = [case for suite in classes for case in suite]
    shard = int(os.environ.get("TEST_SHARD_INDEX", "0"))
    return unittest.TestSuite(cases[shard :: int(os.environ.get("TEST_TOTAL_SHARDS", "1"))])


if __name__ == "__main__":
    unittest.main(verbosity=2)
