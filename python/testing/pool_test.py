#!/usr/bin/env -S python3 -B
"""Executor(max_workers=...): separate calls in warm interpreters."""

import os
import sys
import time
import unittest

from fixture import TIMEOUT_S, ClusterTest, wait_for_file, wait_until, xce


class PoolTest(ClusterTest):
    def test_calls_share_few_jobs_which_end_with_the_executor(self):
        with self.executor(max_workers=2, name="few") as executor:
            jobs = [executor.submit(lambda n: print(n) or os.getpid(), n) for n in range(50)]
        self.assertLessEqual(len({job.result() for job in jobs}), 2)
        self.assertEqual([job.output() for job in jobs], [f"{n}\n" for n in range(50)])
        self.assertEqual({job.state for job in jobs}, {"COMPLETED"})
        self.assertLessEqual({job.id for job in jobs}, {j.id for j in self.client.jobs(name="few")})
        self.assertEqual(
            (self.client.jobs("active"), list(self.folder.glob("*/calls/*"))), ([], [])
        )

    def test_each_call_gets_the_state_code_and_settings_of_its_submission(self):
        self.write("state.py", "import os\ncount = 0\ndef value(): return 'old'\n")
        said = self.script("""
            import os, pathlib, state, xce
            def change():
                state.count += 1
                found = state.count, os.getenv("SET"), os.getcwd() == "/", state.value()
                os.environ["SET"] = "by a call"
                return found
            with xce.Executor(1) as executor:
                jobs = [executor.submit(change), executor.submit(change)]
                file = pathlib.Path("state.py")
                file.write_text(file.read_text().replace("old", "new"))
                jobs.append(executor.submit(change))
                os.environ["SET"] = "here"
                jobs.append(executor.submit(change))
                jobs.append(executor.options(work_dir="/").submit(change))
                jobs.append(executor.options(cpus=2).submit(os.getenv, "XCE_CPUS"))
            print(*(job.result() for job in jobs), sep="\\n")
        """)
        expected = [(1, None, False, "old")] * 2 + [(1, None, False, "new")]
        expected += [(1, "here", False, "new"), (1, "here", True, "new"), 2]
        self.assertEqual(said.splitlines(), list(map(str, expected)))

    def test_failed_call_harms_no_other(self):
        executor = self.executor(max_workers=1)
        calls = [(int, "x"), (sys.exit, 0), (os._exit, 0), (os.abort,), (abs, -1)]
        jobs = [executor.submit(*call) for call in calls]
        kinds = [type(job.exception(TIMEOUT_S)).__name__ for job in jobs]
        self.assertEqual(kinds, ["ValueError", "SystemExit", "JobFailed", "JobFailed", "NoneType"])
        self.assertIn("signal 6", str(jobs[3].exception()))
        self.assertEqual(len({job.id for job in jobs}), 1)

    def test_cancel_and_kill_stop_only_one_call(self):
        executor = self.executor(max_workers=1)
        first, second, never = (executor.submit(time.sleep, 1000) for _ in range(3))
        last = executor.submit(abs, -1)
        self.wait_until_running(first)
        self.assertTrue(never.cancel() and first.cancel())
        self.assertEqual(self.client.wait(first.id, TIMEOUT_S).state, "KILLED")
        self.wait_until_running(second)
        self.client.cancel(second.id)
        self.assertRaisesRegex(xce.JobFailed, "KILLED", second.result, TIMEOUT_S)
        self.assertEqual((last.result(TIMEOUT_S), never.id, second.state), (1, 0, "KILLED"))

    def test_requeued_job_repeats_only_the_call_that_it_was_making(self):
        def note(name):
            with open(scratch / "ran", "a") as ran:
                ran.write(name)
            return name == "b" and wait_for_file(scratch / "gate")

        scratch = self.scratch
        executor = self.executor(max_workers=1)
        jobs = [executor.submit(note, name) for name in "abc"]
        ran = self.scratch / "ran"
        wait_until("b runs", lambda: ran.exists() and ran.read_text() == "ab")
        self.cluster.xce("requeue", jobs[1].id)
        wait_until("b runs again", lambda: ran.read_text() == "abb")
        (self.scratch / "gate").touch()
        self.assertEqual([job.result(TIMEOUT_S) for job in jobs], [False, "opened", False])
        self.assertEqual(ran.read_text(), "abbc")

    def test_job_takes_no_calls_late_in_its_time_limit(self):
        executor = self.executor(max_workers=1, time_limit_s=20)
        first, second = executor.submit(time.sleep, 2.1), executor.submit(abs, -1)
        self.assertEqual(second.result(TIMEOUT_S), 1)
        self.assertNotEqual(first.id, second.id)

    def test_call_that_an_idle_job_has_missed_goes_to_another(self):
        def stop_looking():
            sys.modules["_xce_host._host_pool"]._wait_for_call = lambda _: (
                wait_for_file(gate) and ""
            )

        gate = self.scratch / "gate"
        executor = self.executor(max_workers=1)
        first = executor.submit(stop_looking)
        second = executor.submit(abs, -1)
        self.wait_until_running(second)
        gate.touch()
        self.assertEqual(second.result(TIMEOUT_S), 1)
        self.assertNotEqual(first.id, second.id)

    def test_idle_job_makes_room_for_a_map(self):
        def never_idle_out():
            sys.modules["_xce_host._host_pool"].IDLE_S = 1000

        executor = self.executor(max_workers=1, cpus=2)
        executor.submit(never_idle_out).result(TIMEOUT_S)
        self.assertEqual(list(executor.map(abs, [-1], timeout=TIMEOUT_S)), [1])

    def test_futures_as_arguments(self):
        executor = self.executor(max_workers=2)
        own_job = executor.options(hold=True).submit(pow, 2, 5)
        second = executor.submit(divmod, executor.submit(abs, own_job), 5)
        failed = executor.submit(abs, executor.submit(int, "x"))
        self.assertIsInstance(failed.exception(TIMEOUT_S), ValueError)
        self.cluster.xce("release", own_job.id)
        self.assertEqual(list(executor.map(sum, [second])), [8])

    def test_shutdown_cancels_only_calls_that_have_not_started(self):
        executor = self.executor(max_workers=1)
        running = executor.submit(wait_for_file, self.scratch / "gate")
        waiting = executor.submit(abs, 1)
        self.wait_until_running(running)
        executor.shutdown(wait=False, cancel_futures=True)
        (self.scratch / "gate").touch()
        self.assertEqual((running.result(TIMEOUT_S), waiting.cancelled()), ("opened", True))

    def test_interpreter_waits_for_calls(self):
        said = self.python(
            "import xce\nexecutor = xce.Executor(1)\nfor n in range(2):\n"
            "    executor.submit(abs, n).add_done_callback(lambda job: print(job.result()))"
        )
        self.assertEqual(said, "0\n1\n")

    def test_mistakes_are_explained(self):
        self.assertRaisesRegex(ValueError, "excludes max_workers", xce.Executor, 2, key="k")
        executor = self.executor(max_workers=1, queue="none")
        for job in [executor.submit(abs, 1) for _ in range(3)]:
            self.assertRaisesRegex(xce.Error, "no queue 'none'", job.result, TIMEOUT_S)
        with self.assertRaisesRegex(ValueError, "afterok needs a job"):
            executor.run(["true"], afterok=job)


if __name__ == "__main__":
    unittest.main()
