#!/usr/bin/env python3
"""A script can request a step before the controllers have the report of its start."""

import machine
from machine import HOME, TOP, ClusterTest, wait_until


class StartingTest(ClusterTest):
    def starting_job(self, host: str) -> str:
        """A prolog keeps the job STARTING, as a late report does, until go.HOST exists."""
        prolog, go = TOP / f"prolog.{host}", HOME / f"go.{host}"
        prolog.write_text(f"#!/bin/sh\nuntil [ -e {go} ]; do sleep 0.05; done\n")
        prolog.chmod(0o755)
        self.start_worker(host, f"--prolog={prolog}")
        job = self.submit(f"--cpus 2 --hosts {host} -- sleep 600")
        self.addCleanup(go.touch)
        self.wait_for_state(job, "STARTING")
        return job

    def test_step_waits_until_its_job_is_running(self) -> None:
        job = self.starting_job("n1")
        srun = f"srun --jobid {job} --overlap"
        self.sh("touch out")
        self.sh(f"(set +e; {srun} echo ran; echo exit $?) > out 2>&1 &")
        self.assertIn("is STARTING", self.attempt(f"{srun} --immediate=1 true").stdout)
        (HOME / "go.n1").touch()
        wait_until("the step", lambda: "exit" in (HOME / "out").read_text())
        self.assertEqual((HOME / "out").read_text(), "ran\nexit 0\n")

    def test_xce_run_inside_a_starting_job_waits(self) -> None:
        job = self.starting_job("n2")
        self.sh("touch out2 calls")
        inside = f"XCE_JOB_ID={job} XCE_ATTEMPT=1 strace -f -e trace=clock_nanosleep -o calls"
        step = f"xce run --quiet --job {job} -- echo ran"
        self.sh(f"(set +e; {inside} {step}; echo exit $?) > out2 2>&1 &")
        out, calls = HOME / "out2", HOME / "calls"
        wait_until("a refusal", lambda: "sleep" in calls.read_text() or "exit" in out.read_text())
        (HOME / "go.n2").touch()
        wait_until("the step", lambda: "exit" in out.read_text())
        self.assertEqual(out.read_text(), "ran\nexit 0\n")


if __name__ == "__main__":
    machine.main()
