"""Slurm's power-saving scripts start real workers in the background."""

import unittest

from calls import lines_of, wait_for, write_script
from cluster import WORKER_FLAGS, XCE, ClusterTest

# The pool has two hosts, so a hostlist is n1, n2 or n[1-2].
EACH_HOST = 'cd {folder}; for host in $(grep -o "[12]" <<<"$1" | sed s/^/n/); do\n{body}\ndone'


class ScriptsTest(ClusterTest):
    def add_scripts(self, resume, *flags):
        bodies = {
            "resume": resume,
            "suspend": "echo $host >>suspended; kill $(<$host.pid) || true",
            "resume_fail": "echo $host >>failed",
        }
        settings = {
            f"{name}_program": write_script(
                self.folder / name, EACH_HOST.format(folder=self.folder, body=body)
            )
            for name, body in bodies.items()
        }
        self.add_pool("scripts", settings | {"suspend_timeout": 1}, "--hosts=n[1-2]", *flags)

    def test_hosts_start_for_a_job_and_stop_after_it(self):
        join = f"{XCE} join $XCE_CREDENTIAL_DIR/$host.xce --run $host -- {WORKER_FLAGS}"
        self.add_scripts(f"{join} &>$host.log & echo $! >$host.pid")
        self.addCleanup(lambda: [print(log.read_text()) for log in self.folder.glob("*.log")])
        self.submit("--nodes=2")
        self.await_attempts(1)
        self.finish(started=2)
        self.assertCountEqual(lines_of(self.folder / "suspended"), ["n1", "n2"])
        self.assertEqual(lines_of(self.folder / "failed"), [])

    def test_host_that_does_not_join_gets_the_resume_fail_program(self):
        self.add_scripts("sleep 600 & echo $! >$host.pid", "--join-timeout=1s")
        self.submit()
        wait_for("the host is stopped", lambda: lines_of(self.folder / "suspended"))
        self.assertEqual(lines_of(self.folder / "failed")[0], "n1")


if __name__ == "__main__":
    unittest.main()
