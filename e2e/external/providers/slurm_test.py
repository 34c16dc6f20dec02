"""An ordinary user's scheduler gets its hosts from Debian's Slurm."""

import unittest

import real_slurm
from calls import new_folder, wait_for
from cluster import XCE, ClusterTest


def setUpModule():
    real_slurm.start()


class SlurmTest(ClusterTest):
    user = real_slurm.USER

    def test_job_moves_from_an_allocation_that_is_ending_to_a_new_one(self):
        work = new_folder()
        work.chmod(0o1777)
        self.add_pool("slurm", {"time": 60, "xce": XCE, "work_dir": work, "log_dir": self.shared})
        self.addCleanup(lambda: [print(log.read_text()) for log in self.shared.glob("xce-*.log")])

        self.submit("--requeue")
        self.await_attempts(1)
        [allocation] = real_slurm.jobs()
        # As before the time limit, for which Slurm checks only every 30 seconds.
        real_slurm.run("scancel", "--batch", "--signal=USR1", allocation)
        first, second = self.await_attempts(2)
        self.assertNotEqual(first, second)
        self.finish(started=2)
        wait_for("the allocations end", lambda: not real_slurm.jobs())
        self.assertEqual(list(work.iterdir()), [])


if __name__ == "__main__":
    unittest.main()
