#!/usr/bin/env python3
"""The certificate authority is not replaced under a pool's host, which cannot follow."""

import time
import unittest

from cluster import wait_for
from pool_case import UNTIL_END, PoolCase


class AuthorityTest(PoolCase):
    def issue_all_again(self, pki) -> None:
        for holder in self.cluster.query("pki", "replace", pki)["waiting_for"]:
            role, name = holder.split()
            self.cluster.run("xce", "pki", "issue", pki, f"--role={role}", f"--name={name}")
        issued_s = int(time.time())
        wait_for("a later second begins", lambda: int(time.time()) > issued_s)

    def test_each_step_waits_for_the_hosts_that_were_started_before_the_last(self) -> None:
        pki = self.cluster.folder / "pki"
        pool = self.add_pool("p", 1)
        job = self.cluster.sbatch(UNTIL_END)
        self.wait_until_running(job)
        self.cluster.run("xce", "pki", "replace", pki, "begin")
        for step in ("switch", "finish"):
            self.issue_all_again(pki)
            refusal = self.cluster.attempt("xce", "pki", "replace", pki, step)
            self.assertIn("pool host p-1", refusal.stderr)
            self.let_jobs_end()
            self.assert_completes(job)
            pool.wait_until_empty()
            (self.cluster.folder / "end").unlink()
            job = self.cluster.sbatch(UNTIL_END)
            self.wait_until_running(job)
            self.cluster.run("xce", "pki", "replace", pki, step)
        self.let_jobs_end()
        self.assert_completes(job)


if __name__ == "__main__":
    unittest.main()
