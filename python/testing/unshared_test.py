#!/usr/bin/env -S python3 -B
"""Functions on a host that does not share the user's folder."""

import os
import subprocess
import sys
import unittest
from pathlib import Path

from fixture import TIMEOUT_S, ClusterTest, wait_until, xce


class UnsharedTest(ClusterTest):
    @classmethod
    def start_workers(cls):
        hide_home = ["unshare", "--mount", "sh", "-c", 'mount -t tmpfs none ~ && exec "$@"', "-"]
        cls.cluster.start_worker("n1", *cls.worker_flags, wrapper=hide_home)

    def setUp(self):
        super().setUp()
        self.addCleanup(self.delete_files_on_host)

    def delete_files_on_host(self):
        for job in self.client.jobs():
            for file in (job.fields["stdout_file"], job.fields["stderr_file"]):
                if file.startswith("/tmp/xce-"):
                    Path(file).unlink(missing_ok=True)

    def test_small_calls_work_and_their_results_are_private_and_deleted(self):
        with self.assertLogs("xce") as logs, self.executor() as executor:
            self.assertEqual(list(executor.map(len, ["one", "three"])), [3, 5])
            before = len(self.client.jobs())
            job = executor.submit(lambda: [print("printed"), os.umask(0), bytes(3_000_000)])
            self.assertEqual(job.result(TIMEOUT_S), [None, 0o022, bytes(3_000_000)])
            self.assertEqual(len(self.client.jobs()), before + 1)
            result = Path(self.client.job(job.id).fields["stderr_file"])
            self.assertEqual(result.stat().st_mode & 0o777, 0o600)
            self.assertIsInstance(executor.submit(int, "ten").exception(TIMEOUT_S), ValueError)
            self.assertIsInstance(executor.submit(os._exit, 0).exception(TIMEOUT_S), xce.JobFailed)
        self.assertEqual(len(logs.output), 1)
        self.assertEqual(self.cluster.xce("logs", job.id), "printed\n")
        wait_until("the result is deleted", lambda: not result.exists())

    def test_job_with_its_own_output_file_works(self):
        job = self.executor(stdout_path=self.scratch / "out").submit(len, bytes(750 * 1024))
        self.assertEqual(job.result(TIMEOUT_S), 750 * 1024)

    def test_large_call_fails_with_advice(self):
        job = self.executor().submit(len, bytes(2_000_000))
        self.assertRaisesRegex(xce.JobFailed, r"n1.*Executor\(folder=", job.result, TIMEOUT_S)

    def test_array_limit_applies(self):
        executor = self.executor(array_limit=1)
        ids = list(executor.map(lambda _: int(os.environ["XCE_JOB_ID"]), range(3)))
        jobs = self.client.wait_all(sorted(ids))
        self.assertTrue(all(a.end_time <= b.start_time for a, b in zip(jobs, jobs[1:])))

    def test_futures_as_arguments_and_afterok_survive_the_replacement_of_their_jobs(self):
        with self.assertLogs("xce"):
            executor = self.executor()
            first = executor.submit(pow, 2, 5)
            second = executor.submit(divmod, first, 5)
            after = executor.options(afterok=first).submit(abs, -1)
            mapped = executor.map(abs, [first, -2], chunksize=2, timeout=TIMEOUT_S)
            self.assertEqual((second.result(TIMEOUT_S), after.result(TIMEOUT_S)), ((6, 2), 1))
        self.assertEqual(list(mapped), [32, 2])
        self.assertEqual(executor.submit(sum, second).result(TIMEOUT_S), 8)

    def test_own_modules_travel_with_the_job(self):
        self.scratch = self.folder  # which the host does not see
        self.write("tools.py", "def triple(x): print('tripling'); return 3 * x")
        said = self.script("""
            import tools, xce
            job = xce.Executor(work_dir="/").submit(tools.triple, 2)
            print(job.result(), job.output(), end="")
        """)
        self.assertEqual(said, "6 tripling\n")

    def test_modules_that_do_not_fit_are_not_replaced_by_the_hosts(self):
        self.write("large.py", f"TEXT = {os.urandom(1_000_000).hex()!r}\ndef one(): return 1")
        said = self.script("""
            import large, xce
            print(xce.Executor().submit(large.one).exception())
        """)
        self.assertIn("snapshot=False", said)

    def test_max_workers_fails_with_advice(self):
        job = self.executor(max_workers=1).submit(abs, 1)
        self.assertRaisesRegex(xce.JobFailed, "needs a shared folder", job.result, TIMEOUT_S)

    def test_key_finds_the_result_again(self):
        results = []
        for _ in range(2):
            with self.executor(key="k") as executor:
                results.append(executor.submit(os.urandom, 8).result(TIMEOUT_S))
        self.assertEqual(results[0], results[1])


if __name__ == "__main__":
    if subprocess.run(["unshare", "--mount", "true"], capture_output=True).returncode != 0:
        sys.exit("only root can create a mount namespace")
    unittest.main()
