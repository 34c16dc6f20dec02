#!/usr/bin/env python3
"""Steps of srun in real jobs: where they start, and what they cost their owner."""

import machine
from machine import HOME, ClusterTest, wait_until


class StepsTest(ClusterTest):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.start_worker("n1", "--cpus=6")
        cls.start_worker("n2", "--cpus=2")

    def sbatch(self, options: str, script: str) -> str:
        (HOME / "job.sh").write_text(f"#!/bin/bash\n{script}\n")
        job_id = self.sh(f"sbatch --parsable --mem-per-cpu=100 {options} job.sh")
        self.addCleanup(self.attempt, f"xce kill {job_id}; xce wait {job_id}")
        return job_id

    def await_files(self, prefix: str, count: int) -> None:
        wait_until(f"{count} tasks", lambda: len(list(HOME.glob(f"{prefix}.*"))) == count)

    def test_srun_starts_a_step_in_a_job_of_xce_submit(self) -> None:
        task = "sh -c 'echo $SLURM_JOB_ID $SLURM_PROCID'"
        job_id = self.submit(f"--cpus 6 -- srun -o native.out {task}")
        self.wait_for_state(job_id, "COMPLETED")
        self.assertEqual((HOME / "native.out").read_text(), f"{job_id} 0\n")

    def test_steps_with_a_range_of_hosts_fill_the_job(self) -> None:
        task = "sh -c 'touch range.$SLURM_STEP_ID.$SLURM_PROCID; exec sleep 1000'"
        self.sbatch("-n8", f"for i in 1 2 3 4; do srun -N1-2 -n2 --exact {task} & done; wait")
        self.await_files("range", 8)

    def test_more_steps_than_connections_run_and_their_owner_cancels_them(self) -> None:
        self.admin("xce limits set --user ann connections=4")
        self.addCleanup(self.admin, "xce limits set --user ann connections=512")
        task = "sh -c 'touch crowd.$SLURM_JOB_ID; exec sleep 1000'"
        array = self.sbatch("-a 1-8", f"srun {task}")
        self.await_files("crowd", 8)
        self.sh(f"xce jobs && scancel {array}")

    def test_a_waiting_command_polls_a_crowded_primary(self) -> None:
        self.admin("xce limits set --user ann connections=1")
        self.addCleanup(self.admin, "xce limits set --user ann connections=512")
        self.assertEqual(self.sh("srun -Q -N2 echo done"), "done\ndone")
        self.assertEqual(self.attempt("sbatch -W --wrap 'exit 3'").returncode, 3)


if __name__ == "__main__":
    machine.main()
