#!/usr/bin/env python3
"""A site with a fencing program, which drains a host after two losses. See BUILD.bazel."""

import unittest

from faults import host_states, run
from recovery_test import SiteTest


class BadHostTest(SiteTest):
    def test_fenced_host_is_drained_after_its_second_loss(self) -> None:
        for state_after_boot in ("UP", "DRAINED"):
            # It would wait for five minutes, but for the fencing program.
            job_id = self.start_on("n1 n3", "--no-requeue", "sleep 1000")
            self.faults.power_off("n3")
            self.reaches(job_id, "LOST")
            self.faults.repair()
            self.host_is("n3", "UP", "DRAINED")
            self.assertEqual(host_states()["n3"], state_after_boot)
        self.assertRegex(run("xce", "hosts"), rf"n3 .*\b{self.jobs[0]}\b.*\b{self.jobs[1]}\b")


if __name__ == "__main__":
    unittest.main(verbosity=2)
