#!/usr/bin/env python3
"""No instance is started twice or left when a scheduler, a provider or the log fails."""

import signal
import unittest

from cluster import XCE, wait_for
from pool_case import UNTIL_END, PoolCase


class SchedulerCrashTest(PoolCase):
    def start_schedulers(self) -> None:
        """Each test starts its own."""

    def test_between_the_intent_and_the_call(self) -> None:
        self.cluster.start_scheduler("s2", crash_at="pool.before_start")
        pool = self.add_pool("p", 1, provider_timeout=10)
        job = self.cluster.sbatch("true")
        wait_for("the crash", lambda: self.cluster.daemons["s2"].poll() is not None)
        (host,) = self.cluster.query("pool", "show", "p")["hosts"]
        self.cluster.start_scheduler("s1")
        self.wait_for_reason(job, "was never started")
        self.assertEqual(pool.calls("start"), 0)
        pool.modify("--idle=1")  # ends the back-off
        self.assert_completes(job)
        self.assertEqual(pool.hosts("start"), ["p-1"])
        self.assertNotEqual(pool.events()[0].key, host["instance_of_pool"]["key"])

    def test_during_a_start_and_during_a_stop(self) -> None:
        for name in ("s1", "s2", "s3"):
            self.cluster.start_scheduler(name)
        pool = self.add_pool("p", 4, boot_s=1)
        pool.set_fault("start", "hang-after")
        pool.set_fault("stop", "hang")
        job = self.cluster.sbatch("true", "--nodes=2")
        wait_for("two instances", lambda: len(list(pool.folder.glob("instances/*/pid"))) == 2)
        self.cluster.kill(self.cluster.status()["scheduler"])
        self.assert_completes(job)
        wait_for("a call of stop", lambda: pool.calls("stop"))
        self.cluster.kill(self.cluster.status()["scheduler"])
        pool.clear_faults()
        pool.wait_until_empty()
        self.assertEqual((pool.calls("start"), pool.hosts("start")), (1, ["p-1", "p-2"]))

    def test_a_standby_starts_hosts_when_the_active_scheduler_freezes(self) -> None:
        self.cluster.start_scheduler("s1")
        self.cluster.start_scheduler("s2")
        pool = self.add_pool("p", 1)
        self.cluster.daemons["s2"].send_signal(signal.SIGSTOP)
        self.assert_completes(self.cluster.sbatch("true"))
        self.cluster.daemons["s2"].send_signal(signal.SIGCONT)
        self.assertEqual(pool.hosts("start"), ["p-1"])


class ProviderFaultTest(PoolCase):
    def test_a_hanging_provider_delays_no_other_job(self) -> None:
        self.cluster.start_worker("fixed")
        stuck = self.add_pool("stuck", 1, features="rare", provider_timeout=600)
        stuck.set_fault("start", "hang")
        waiting = self.cluster.sbatch("true", "--constraint=rare")
        wait_for("a call of start", lambda: stuck.calls("start"))
        for action in ("stop", "list"):  # not earlier: nothing starts before the first list
            stuck.set_fault(action, "hang")
        self.assertEqual(self.wait_until_running(self.cluster.sbatch(UNTIL_END)), ["fixed"])
        other = self.add_pool("other", 1)
        self.assertEqual(self.assert_completes(self.cluster.sbatch("true")), ["other-1"])
        other.wait_until_empty()
        self.assertEqual((stuck.phases(), stuck.instances()), ({"stuck-1": "starting"}, []))
        stuck.clear_faults()
        self.assertEqual(self.assert_completes(waiting), ["stuck-1"])

    def test_a_dearer_pool_stands_in_for_one_whose_provider_is_missing(self) -> None:
        self.cluster.run("xce", "pool", "add", "cheap", "--provider=typo", "--cpus=1", "--max=1")
        self.add_pool("dear", 1, price=5)
        self.assertEqual(self.assert_completes(self.cluster.sbatch("true")), ["dear-1"])
        self.assertIn("finds no provider typo", self.cluster.run("xce", "pool", "show", "cheap"))

    def test_a_call_without_a_valid_answer_is_not_repeated(self) -> None:
        errors = {
            "lose-reply": "exited with code 1",
            "rubbish": "its output is not a JSON object",
            "hang-after": "did not finish within 15 s",
        }
        gate = self.cluster.folder / "gated-xce"  # a join would clear the error
        gate.write_text(f'#!/bin/sh\nuntil [ -e "$0.go" ]; do sleep 0.1; done\nexec {XCE} "$@"\n')
        gate.chmod(0o755)
        for fault in errors:
            pool = self.add_pool(fault, 2, features=fault, xce=gate, provider_timeout=15)
            pool.set_fault("start", fault)
            pool.set_fault("stop", "lose-reply")
        jobs = [self.cluster.sbatch("true", f"--constraint={fault}") for fault in errors]
        for error in errors.values():
            wait_for(error, lambda error=error: error in self.cluster.run("xce", "pools"))
        gate.with_suffix(".go").touch()
        for pool, job in zip(self.pools, jobs, strict=True):
            self.assertEqual(self.assert_completes(job), [f"{pool.name}-1"])
        for pool in self.pools:
            pool.wait_until_empty()
            self.assertEqual(pool.calls("start"), 1)


class RestoreTest(PoolCase):
    def test_instances_that_are_newer_than_the_backup_are_stopped(self) -> None:
        pool = self.add_pool("p", 3)
        older = self.cluster.sbatch(UNTIL_END)
        self.wait_until_running(older)
        self.cluster.run("xce", "cluster", "backup", "backup")
        self.wait_until_running(self.cluster.sbatch(UNTIL_END, "--nodes=2"))
        self.cluster.restore("backup")
        wait_for("the strays have stopped", lambda: len(pool.hosts("stop")) == 2)
        self.assertCountEqual(pool.hosts("stop"), ["p-2", "p-3"])
        self.assertEqual(self.assert_completes(self.cluster.sbatch("true")), ["p-2"])
        self.let_jobs_end()
        self.assertEqual(self.assert_completes(older), ["p-1"])

    def test_a_stray_with_its_own_certificate_is_stopped_after_its_jobs(self) -> None:
        pool = self.add_pool("p", 1)
        self.cluster.run("xce", "cluster", "backup", "backup")
        self.wait_until_running(self.cluster.sbatch(UNTIL_END))
        pool.set_fault("list", "lose-reply")
        self.cluster.restore("backup")
        self.cluster.start_worker("p-1")
        job = self.cluster.sbatch(UNTIL_END)
        self.wait_until_running(job)
        pool.clear_faults()
        wait_for("it drains", lambda: self.cluster.host_states()["p-1"] != "UP")
        self.assertEqual(pool.hosts("stop"), [])
        self.let_jobs_end()
        self.assertEqual(self.assert_completes(job), ["p-1"])
        wait_for("the stray has stopped", lambda: pool.hosts("stop"))

    def test_nothing_starts_until_a_list_has_shown_the_strays(self) -> None:
        pool = self.add_pool("p", 1)
        self.cluster.run("xce", "cluster", "backup", "backup")
        pool.set_fault("stop", "hang")
        self.wait_until_running(self.cluster.sbatch(UNTIL_END))
        pool.set_fault("list", "lose-reply")
        self.cluster.restore("backup")
        job = self.cluster.sbatch("true")
        wait_for("an attempt", lambda: pool.status()["failures"] or pool.calls("start") > 1)
        self.assertEqual(pool.hosts("start"), ["p-1"])
        self.wait_for_reason(job, "the provider's list failed")
        pool.clear_faults()
        self.assert_completes(job)


if __name__ == "__main__":
    unittest.main(verbosity=2)
