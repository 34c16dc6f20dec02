#!/usr/bin/env python3
"""Which hosts a pool starts and stops, and what users see meanwhile."""

import unittest

from cluster import wait_for
from pool_case import UNTIL_END, PoolCase


class DemandTest(PoolCase):
    def wait_for_sinfo(self, *expected: str) -> None:
        wait_for(
            f"sinfo shows {expected}",
            lambda: self.cluster.run("sinfo", "-hN", "-o%N %t").splitlines() == list(expected),
        )

    def test_sinfo_follows_a_host_that_sbatch_has_started(self) -> None:
        pool = self.add_pool("p", 2)
        self.wait_for_sinfo("p-1 idle~", "p-2 idle~")
        pool.set_fault("start", "hang")
        job = self.cluster.sbatch(f"echo $SLURMD_NODENAME; {UNTIL_END}")
        self.wait_for_reason(job, "starting 1 host")
        self.wait_for_sinfo("p-1 idle#", "p-2 idle~")
        pool.clear_faults()
        self.wait_for_sinfo("p-1 alloc", "p-2 idle~")
        pool.set_fault("stop", "hang")
        self.let_jobs_end()
        self.wait_for_sinfo("p-1 idle%", "p-2 idle~")
        pool.clear_faults()
        self.wait_for_sinfo("p-1 idle~", "p-2 idle~")
        self.assert_completes(job)
        self.assertEqual(self.output(job), ["p-1"])
        self.assertEqual(pool.hosts("start"), ["p-1"])

    def test_sbatch_refuses_what_no_pool_can_run(self) -> None:
        pool = self.add_pool("p", 2)
        for option in ("--cpus-per-task=2", "--nodes=3", "--gres=gpu:1", "--mem=2G"):
            with self.subTest(option):
                refused = self.cluster.attempt("sbatch", option, "--wrap=true")
                self.assertIn("Batch job submission failed", refused.stderr)
        self.assertEqual(pool.calls("start"), 0)

    def test_a_hold_a_dependency_or_a_limit_starts_no_host(self) -> None:
        pool = self.add_pool("p", 4, idle=60)
        self.cluster.run("xce", "qos", "add", "single", "--max-running=1", "--for-everyone=yes")
        held = self.cluster.sbatch("true", "--hold")
        dependent = self.cluster.sbatch("true", f"--dependency=afterok:{held}")
        first, second = (self.cluster.sbatch(UNTIL_END, "--qos=single") for _ in range(2))
        self.wait_until_running(first)
        # The plan that starts a host for this job has seen all the others.
        self.assert_completes(self.cluster.sbatch("true"))
        self.assertEqual(pool.hosts("start"), ["p-1", "p-2"])
        self.let_jobs_end()
        self.cluster.run("xce", "release", held)
        self.assert_completes(second)
        self.assert_completes(dependent)

    def test_the_cheapest_pool_comes_first_and_the_next_when_it_has_no_capacity(self) -> None:
        dear, cheap = self.add_pool("a", 2, price=3), self.add_pool("b", 2, price=1)
        cheap.set_capacity(1)
        self.assertEqual(self.wait_until_running(self.cluster.sbatch(UNTIL_END)), ["b-1"])
        self.assertEqual(dear.calls("start"), 0)
        job = self.cluster.sbatch(UNTIL_END)
        show = ("xce", "pool", "show", "b")
        wait_for("the back-off", lambda: "no capacity; next try in" in self.cluster.run(*show))
        self.assertEqual(self.wait_until_running(job), ["a-1"])
        self.assertEqual((cheap.calls("start"), cheap.hosts("start")), (2, ["b-1"]))

    def test_a_multi_host_job_gets_all_its_hosts_or_gives_them_back(self) -> None:
        pool = self.add_pool("p", 3, idle=600)
        pool.set_capacity(2)
        job = self.cluster.sbatch("srun printenv SLURMD_NODENAME", "--nodes=3")
        wait_for("two starts", lambda: len(pool.hosts("start")) == 2)
        pool.set_capacity(0)  # an early retry must start nothing
        wait_for("two hosts are given back", lambda: len(pool.hosts("stop")) == 2)
        self.wait_for_reason(job, "no capacity")
        pool.wait_until_empty()
        pool.set_capacity(3)
        pool.modify("--idle=600")  # ends the back-off
        self.assert_completes(job)
        self.assertCountEqual(self.output(job), ["p-1", "p-2", "p-3"])
        self.assertEqual(len(pool.hosts("start")), 5)

    def test_the_minimum_and_the_spares_run_without_jobs(self) -> None:
        pool = self.add_pool("p", 4, min=2, spares=1)
        wait_for("the minimum runs", lambda: list(pool.phases().values()) == ["running"] * 2)
        job = self.cluster.sbatch(UNTIL_END, "--nodes=2")
        self.assertEqual(self.wait_until_running(job), ["p-1", "p-2"])
        wait_for("a spare runs", lambda: pool.phases().get("p-3") == "running")
        self.let_jobs_end()
        wait_for("one host has stopped", lambda: len(pool.phases()) == 2)
        pool.modify("--min=0")
        wait_for("only the spare is left", lambda: list(pool.phases().values()) == ["running"])
        self.assertEqual((len(pool.hosts("start")), len(pool.instances())), (3, 1))

    def test_a_maximum_of_zero_winds_the_pool_down_so_that_it_can_be_removed(self) -> None:
        pool = self.add_pool("p", 2, min=2, idle=600)
        wait_for("the minimum runs", lambda: list(pool.phases().values()) == ["running"] * 2)
        job = self.cluster.sbatch(UNTIL_END)
        (busy,) = self.wait_until_running(job)
        pool.modify("--min=0", "--max=0")
        wait_for("only the busy host is left", lambda: pool.phases() == {busy: "draining"})
        self.assertIn("still has hosts", self.cluster.attempt("xce", "pool", "remove", "p").stderr)
        self.let_jobs_end()
        self.assert_completes(job)
        pool.wait_until_empty()
        self.cluster.run("xce", "pool", "remove", "p")
        self.pools.clear()
        self.assertEqual(pool.broken_promises(), [])
        self.assertEqual(
            (self.cluster.query("pools")["pools"], self.cluster.host_states()), ([], {})
        )


if __name__ == "__main__":
    unittest.main(verbosity=2)
