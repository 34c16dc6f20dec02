#!/usr/bin/env python3
"""How the hosts of a pool join and leave."""

import shutil
import unittest

from cluster import wait_for
from pool_case import UNTIL_END, PoolCase


class HostsTest(PoolCase):
    def test_a_host_that_never_joins_is_stopped(self) -> None:
        pool = self.add_pool("p", 1, boot_s=3600, join_timeout=2)
        job = self.cluster.sbatch("true")
        self.wait_for_reason(job, "host p-1 did not join within 2 s")
        pool.wait_until_empty()
        self.assertEqual(pool.hosts("stop"), ["p-1"])

    def test_a_credential_works_only_once_and_only_while_its_instance_exists(self) -> None:
        pool = self.add_pool("p", 1)
        job = self.cluster.sbatch(UNTIL_END)
        self.wait_until_running(job)
        copy = shutil.copy(pool.instance_of("p-1") / "credential", self.cluster.folder / "copy")

        def join(folder: str) -> str:
            return self.cluster.attempt("xce", "join", copy, "--run", folder).stderr

        self.assertIn("the credential of host p-1 has already been used", join("second"))
        self.let_jobs_end()
        self.assert_completes(job)
        pool.wait_until_empty()
        self.assertIn("the pool has stopped this instance of host p-1", join("late"))
        self.assertEqual(self.cluster.host_states(), {})

        # The name's next instance has not joined yet, and the old credential cannot take its place.
        pool.set_fault("start", "hang")
        job = self.cluster.sbatch("true")
        wait_for("the next start", lambda: pool.calls("start") == 2)
        self.assertIn("the pool has stopped this instance of host p-1", join("early"))
        self.assertEqual(pool.phases(), {"p-1": "starting"})
        pool.clear_faults()
        self.assert_completes(job)

    def test_a_reboot_of_all_hosts_leaves_out_those_of_pools_that_cannot_reboot(self) -> None:
        self.add_pool("p", 1)
        self.wait_until_running(self.cluster.sbatch(UNTIL_END))
        self.cluster.start_worker("n1", "--reboot-program=/bin/false")
        done = self.cluster.attempt("xce", "host", "reboot", "--all")
        self.assertIn("1 host will reboot", done.stdout)
        self.assertIn("that have no reboot program: p-1", done.stderr)

    def test_the_output_of_a_job_can_be_read_after_its_host_has_stopped(self) -> None:
        pool = self.add_pool("p", 1)
        job = self.cluster.sbatch("echo first; echo last", "--output=kept.out")
        self.assert_completes(job)
        pool.wait_until_empty()
        self.assertEqual(self.cluster.run("xce", "logs", job).split(), ["first", "last"])
        self.assertEqual(self.cluster.run("xce", "logs", "--tail=1", job).split(), ["last"])
        self.assertEqual(self.cluster.run("xce", "logs", "-f", job).split(), ["first", "last"])
        pool.modify("--min=1")
        wait_for("a new host of that name", lambda: pool.phases() == {"p-1": "running"})
        self.assertEqual(self.cluster.run("xce", "logs", job).split(), ["first", "last"])
        pool.modify("--min=0")
        pool.wait_until_empty()
        (self.cluster.folder / "kept.out").unlink()
        gone = self.cluster.attempt("xce", "logs", job)
        self.assertIn("its host p-1 is no longer in the cluster", gone.stderr)

    def test_a_job_that_never_started_has_no_output_after_its_host_has_stopped(self) -> None:
        prolog = self.cluster.folder / "prolog"
        prolog.write_text(f"#!/bin/sh\ncd {self.cluster.folder}; touch began; {UNTIL_END}")
        prolog.chmod(0o755)
        pool = self.add_pool("p", 1, flags=f"--prolog={prolog}")
        job = self.cluster.sbatch("true")
        wait_for("the prolog runs", (self.cluster.folder / "began").exists)
        self.cluster.run("xce", "kill", job)
        self.let_jobs_end()
        pool.wait_until_empty()
        said = self.cluster.attempt("xce", "logs", job).stderr
        self.assertIn(f"job {job} has no output", said)
        self.assertNotIn("try again", said)

    def test_removing_a_host_stops_it_without_an_error(self) -> None:
        pool = self.add_pool("p", 1, idle=3600)
        pool.set_fault("stop", "hang")
        self.assert_completes(self.cluster.sbatch("true"))
        said = self.cluster.run("xce", "host", "remove", "p-1")
        self.assertEqual(pool.phases(), {"p-1": "stopping"})
        self.assertEqual(said, "Stopping p-1: it leaves the list once its instance is gone")
        log = pool.instance_of("p-1") / "log"
        wait_for("the worker exits", lambda: "the pool has stopped" in log.read_text())
        self.assertNotIn(" error ", log.read_text())

    def test_removing_the_host_of_a_running_worker_warns_that_it_returns_drained(self) -> None:
        self.cluster.start_worker("fixed")
        said = self.cluster.run("sh", "-c", "xce host remove fixed 2>&1")
        self.assertIn("the host joins again", said)
        listing = ("sinfo", "-h", "-n", "fixed", "-o", "%T %E")
        drained = "drained removed while its worker was running"
        wait_for("the host returns", lambda: drained in self.cluster.run(*listing))

    def test_a_refusal_names_a_pool_that_is_switched_off(self) -> None:
        self.add_pool("p", 0)
        refused = self.cluster.attempt("sbatch", "--wrap=true")
        self.assertIn("pool p has a maximum of 0", refused.stderr)

    def test_sbatch_points_to_shards_for_a_part_of_a_gpu(self) -> None:
        for option in ("--gres=gpu:0.5", "--gpus=0.5", "--gpus-per-node=h100:.5"):
            refused = self.cluster.attempt("sbatch", option, "--wrap=true")
            self.assertIn("use --gres=shard:N", refused.stderr)

    def test_a_name_is_reused_by_fresh_hosts(self) -> None:
        pool = self.add_pool("p", 1)
        for _ in range(3):
            job = self.cluster.sbatch("srun printenv SLURMD_NODENAME")
            self.assert_completes(job)
            self.assertEqual(self.output(job), ["p-1"])
            pool.wait_until_empty()
        self.assertEqual(pool.hosts("start"), ["p-1"] * 3)

    def test_a_stop_is_not_an_outage(self) -> None:
        pool = self.add_pool("p", 1)
        pool.set_fault("stop", "hang-after")
        job = self.cluster.sbatch(UNTIL_END)
        self.wait_until_running(job)
        pool.set_fault("list", "hang")
        self.let_jobs_end()
        self.assert_completes(job)
        self.cluster.start_worker("fixed")
        wait_for("the instance has ended", lambda: pool.hosts("stop"))
        self.assertEqual(self.cluster.run("sinfo", "-hR"), "")
        self.assertNotIn("p-1", self.cluster.attempt("xce", "doctor").stdout)

        # A real outage begins later, so p-1 has been silent for longer when it is reported.
        self.cluster.kill("fixed")
        wait_for("the outage", lambda: self.cluster.host_states()["fixed"] == "UNREACHABLE")
        self.assertEqual(pool.phases(), {"p-1": "stopping"})
        pool.clear_faults()
        pool.wait_until_empty()
        lines = (self.cluster.log("c1") + self.cluster.log("s1")).splitlines()
        warnings = "\n".join(line for line in lines if "warn" in line.lower())
        self.assertIn("host fixed", warnings)
        self.assertNotIn("p-1", warnings)
        self.assertEqual(pool.status()["error"], "")


if __name__ == "__main__":
    unittest.main(verbosity=2)
