#!/usr/bin/env python3
"""A job moves off a host that has a spot notice."""

import unittest

from cluster import wait_for
from pool_case import PoolCase

# The first attempt runs until it is stopped. The second one ends at once.
SCRIPT = """
trap 'xce checkpoint saved; echo warned; {then}' USR1
echo "on $SLURMD_NODENAME from ${{XCE_CHECKPOINT:-nothing}}"
[ "$XCE_ATTEMPT" != 1 ] || while :; do sleep 0.1; done
"""
WARNED = ("--requeue", "--signal=B:USR1@60", "--time=10")


class NoticesTest(PoolCase):
    def setUp(self) -> None:
        super().setUp()
        self.pool = self.add_pool("p", 2)

    def start_job(self, after_warning: str, *options: str) -> int:
        job = self.cluster.sbatch(SCRIPT.format(then=after_warning), *options)
        self.wait_until_running(job)
        wait_for("the job's first line", lambda: self.output(job))
        return job

    def assert_resumes(self, job: int) -> None:
        self.assert_completes(job)
        first, warned, second = self.output(job)
        self.assertEqual((first, warned), ("on p-1 from nothing", "warned"))
        self.assertRegex(second, r"^on p-2 from .*saved$")

    def test_the_replacement_is_ready_before_the_host_dies(self) -> None:
        job = self.start_job(":", *WARNED)
        self.pool.send_notice("p-1", "spot")
        wait_for("the warning", lambda: "warned" in self.output(job))
        wait_for(
            "a replacement", lambda: self.pool.phases() == {"p-1": "draining", "p-2": "running"}
        )
        self.assertEqual(self.cluster.job(job)["hosts"], ["p-1"])
        self.pool.reclaim("p-1")
        self.assert_resumes(job)
        self.assertEqual(self.pool.hosts("start"), ["p-1", "p-2"])

    def test_a_script_that_exits_with_1_in_its_handler_resumes(self) -> None:
        job = self.start_job("exit 1", *WARNED)
        self.pool.set_fault("stop", "hang")  # keeps the name p-1 in use
        self.pool.send_notice("p-1", "spot")
        self.assert_resumes(job)
        self.assertIn("host p-1 is about to go away (spot)", self.cluster.run("xce", "job", job))

    def test_a_job_without_a_warning_signal_is_requeued_at_once(self) -> None:
        job = self.start_job(":", "--requeue")
        self.pool.set_fault("stop", "hang")
        self.cluster.run("xce", "host", "notice", "p-1", "--reason=spot")
        self.assert_completes(job)
        self.assertIn("host p-1 is about to go away (spot)", self.cluster.run("xce", "job", job))
        lines = [line for line in self.output(job) if line.startswith(("on ", "warned"))]
        self.assertEqual(lines, ["on p-1 from nothing", "on p-2 from nothing"])

    def test_a_notice_can_come_from_the_provider(self) -> None:
        job = self.start_job("exit 1", *WARNED)
        self.pool.set_fault("stop", "hang")
        (self.pool.instance_of("p-1") / "notice").write_text("maintenance")
        # A new scheduler calls list at once, and not after 30 s.
        self.cluster.kill("s1")
        self.cluster.start_scheduler("s2")
        self.assert_resumes(job)
        self.assertIn("about to go away (maintenance)", self.cluster.run("xce", "job", job))


if __name__ == "__main__":
    unittest.main(verbosity=2)
