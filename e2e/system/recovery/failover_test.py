#!/usr/bin/env python3
"""A site with the default ordinary lease, which must outlast both failovers. See BUILD.bazel."""

import unittest

from faults import CONTROLLERS, job, wait_for
from recovery_test import BEAT, SiteTest, attempts_seen, processes_of, text_of


class FailoverTest(SiteTest):
    def test_an_expedited_job_survives_failovers_beyond_its_short_lease(self) -> None:
        train = self.start_on("n1 n2", "--requeue=expedite", BEAT)
        self.faults.power_off_controller(self.faults.primary())
        self.reaches(train, "RUNNING")
        for number in CONTROLLERS:
            self.faults.power_off_controller(number)
        wait_for("the job is paused", lambda: set(processes_of(train)) == {"T"})
        before = text_of(f"beats.{train}")
        self.faults.repair()
        wait_for("the job resumes", lambda: len(text_of(f"beats.{train}")) > len(before) + 200)
        self.assertEqual(attempts_seen(train), ["1"], job(train)["attempts"])
        self.reaches(train, "RUNNING")


if __name__ == "__main__":
    unittest.main(verbosity=2)
