"""The base class of the tests. Each gets a cluster, and ends with a check of its pools."""

import sys
import unittest
from typing import Any

from cluster import FINAL_STATES, Cluster, wait_for
from local_pool import LocalPool

# A script that runs until the test calls let_jobs_end().
UNTIL_END = "until [ -e end ]; do sleep 0.1; done"


class PoolCase(unittest.TestCase):
    """Starts one controller and the scheduler s1."""

    def setUp(self) -> None:
        self.cluster = Cluster()
        self.addCleanup(self.cluster.close)
        self.pools: list[LocalPool] = []
        self.cluster.start()
        self.start_schedulers()

    def start_schedulers(self) -> None:
        self.cluster.start_scheduler("s1")

    def run(self, result: Any = None) -> Any:
        self._result = result
        self._problems = len(result.failures + result.errors)
        return super().run(result)

    def tearDown(self) -> None:
        if len(self._result.failures + self._result.errors) > self._problems:
            for command in ("jobs", "hosts", "pools"):
                print(self.cluster.attempt("xce", command).stdout, file=sys.stderr)
            print(self.cluster.log_tails(), file=sys.stderr)
            return
        self.let_jobs_end()
        for pool in self.pools:
            pool.clear_faults()
            pool.modify("--min=0", "--spares=0", "--max=0")
        for pool in self.pools:
            pool.wait_until_empty()
            self.assertEqual(pool.broken_promises(), [])

    def add_pool(self, name: str, maximum: int, **options: Any) -> LocalPool:
        self.pools.append(LocalPool(self.cluster, name, maximum, **options))
        return self.pools[-1]

    def let_jobs_end(self) -> None:
        (self.cluster.folder / "end").touch()

    def output(self, job_id: int) -> list[str]:
        return self.cluster.lines(f"slurm-{job_id}.out")

    def wait_until_running(self, job_id: int) -> list[str]:
        """Returns the job's hosts."""
        wait_for(f"job {job_id} runs", lambda: self.cluster.job(job_id)["state"] == "RUNNING")
        return list(self.cluster.job(job_id)["hosts"])

    def wait_for_reason(self, job_id: int, pattern: str) -> None:
        wait_for(
            f"job {job_id} waits with the reason '{pattern}'",
            lambda: pattern in self.cluster.job(job_id)["reason"],
        )

    def assert_completes(self, job_id: int) -> list[str]:
        """Returns the job's hosts."""
        wait_for(f"job {job_id} ends", lambda: self.cluster.job(job_id)["state"] in FINAL_STATES)
        job = self.cluster.job(job_id)
        self.assertEqual(job["state"], "COMPLETED", job["reason"])
        return list(job["hosts"])
