#!/usr/bin/env -S python3 -B
"""The contract of concurrent.futures."""

import asyncio
import concurrent.futures as cf
import gc
import sys
import threading
import time
import unittest

from fixture import TIMEOUT_S, ClusterTest, wait_for_file, wait_until, xce


class SlowToLoad:
    """Unpickling it creates `path`, and blocks until `path`.open exists."""

    def __init__(self, path):
        self.path = path

    def __reduce__(self):
        def load(path):
            path.touch()
            return wait_for_file(f"{path}.open")

        return load, (self.path,)


class FuturesTest(ClusterTest):
    def test_cancel_kills_a_running_job_and_wakes_waiters(self):
        job = self.executor().submit(time.sleep, 1000)
        self.wait_until_running(job)
        self.assertTrue(job.running())
        called = []
        job.add_done_callback(called.append)
        self.assertTrue(job.cancel())
        self.assertTrue(job.cancel())
        self.assertEqual((job.running(), called), (False, [job]))
        self.assertEqual(cf.wait([job], timeout=0).done, {job})
        self.assertRaises(cf.CancelledError, job.result)
        self.assertEqual(job.state, "KILLED")
        self.assertEqual(self.client.wait(job.id, TIMEOUT_S).state, "KILLED")
        wait_until("its files are deleted", lambda: not self.stored())

    def test_future_of_an_array_covers_all_its_tasks(self):
        executor = self.executor(work_dir=self.scratch)
        command = ["sh", "-c", "echo $XCE_ARRAY_INDEX; exit $((XCE_ARRAY_INDEX / 2 * 7))"]
        failing, good = executor.run(command, array="1-4"), executor.run(command, array="0-1")
        self.assertEqual((failing.result(TIMEOUT_S), failing.state), (7, "FAILED"))
        self.assertEqual(failing.output(), "1\n2\n3\n4\n")
        self.assertEqual(sum(job.tasks for job in self.client.jobs(array_id=failing.id)), 4)
        self.assertEqual((good.result(TIMEOUT_S), good.state), (0, "COMPLETED"))
        rows = executor.run(["sh", "-c", "exit $XCE_ROW_CODE"], sheet="NAME,CODE\na,0\nb,5\n")
        self.assertEqual(rows.result(TIMEOUT_S), 5)

    def test_cancel_kills_all_tasks_of_an_array(self):
        command = ["sh", "-c", "sleep $((XCE_ARRAY_INDEX * 1000))"]
        array = self.executor(work_dir=self.scratch).run(command, array="0-5")
        wait_until("a task has ended", lambda: self.client.jobs("COMPLETED", array_id=array.id))
        self.wait_until_running(array)
        self.assertTrue(array.cancel())
        wait_until("all have ended", lambda: not self.client.jobs("active", array_id=array.id))

    def test_cancel_while_the_result_is_loaded_fails_and_harms_no_other_future(self):
        executor = self.executor()
        loading = self.scratch / "loading"
        slow = executor.submit(SlowToLoad, loading)
        wait_until("the result is being loaded", loading.exists)
        other = executor.submit(pow, 2, 5)
        cancelled = slow.cancel()
        (self.scratch / "loading.open").touch()
        self.assertEqual((cancelled, other.result(TIMEOUT_S)), (False, 32))
        self.assertEqual(slow.result(TIMEOUT_S), "opened")

    def test_shutdown_cancels_only_jobs_that_have_not_started(self):
        executor = self.executor(cpus=2)
        running = executor.submit(wait_for_file, self.scratch / "gate")
        self.wait_until_running(running)
        waiting = executor.submit(pow, 2, 5)
        executor.shutdown(wait=False, cancel_futures=True)
        (self.scratch / "gate").touch()
        self.assertEqual((running.cancelled(), waiting.cancelled()), (False, True))
        self.assertEqual(running.result(TIMEOUT_S), "opened")
        self.assertEqual((waiting.state, self.client.job(waiting.id).state), ("KILLED", "KILLED"))

    def test_nothing_is_submitted_after_shutdown(self):
        executor = self.executor()
        job = executor.submit(pow, 2, 5)
        executor.shutdown()
        self.assertTrue(job.done())
        self.assertFalse(job.cancel())
        self.assertRaises(RuntimeError, executor.submit, pow, 2, 5)
        self.assertRaises(RuntimeError, executor.map, abs, [1])
        self.assertRaises(RuntimeError, executor.options(cpus=2).run, ["true"])

    def test_result_timeout_leaves_the_job_alone(self):
        job = self.executor().submit(wait_for_file, self.scratch / "gate")
        self.assertRaises(cf.TimeoutError, job.result, 0.01)
        (self.scratch / "gate").touch()
        self.assertEqual(job.result(TIMEOUT_S), "opened")

    def test_map_timeout_cancels_only_jobs_that_have_not_started(self):
        executor = self.executor(cpus=2, name="timed")
        results = executor.map(wait_for_file, [self.scratch / "gate"] * 3, timeout=0.01)
        wait_until("one runs", lambda: self.client.jobs("RUNNING"))
        self.assertRaises(cf.TimeoutError, next, results)
        states = [job.state for job in self.client.jobs(name="timed") for _ in range(job.tasks)]
        self.assertEqual(states, ["RUNNING", "KILLED", "KILLED"])

    def test_interpreter_waits_for_futures_and_their_callbacks(self):
        said = self.python(
            "import xce\n"
            "xce.Executor().submit(pow, 2, 5).add_done_callback(lambda job: print(job.result()))\n"
        )
        self.assertEqual(said, "32\n")

    def test_forked_child_does_not_wait_for_the_parents_futures(self):
        said = self.python(
            "import os, sys, xce\n"
            "job = xce.Executor(hold=True).submit(pow, 2, 5)\n"
            "if os.fork() == 0: sys.exit(7)\n"
            "print(os.waitstatus_to_exitcode(os.wait()[1]), job.cancel())\n"
        )
        self.assertEqual(said, "7 True\n")

    def test_asyncio_awaits_and_cancels_jobs(self):
        executor = self.executor()
        endless = executor.submit(time.sleep, 1000)

        async def main():
            with self.assertRaises(asyncio.TimeoutError):
                await asyncio.wait_for(asyncio.wrap_future(endless), 0.01)
            return await asyncio.get_running_loop().run_in_executor(executor, pow, 2, 5)

        self.assertEqual(asyncio.run(main()), 32)
        self.assertEqual(self.client.wait(endless.id, TIMEOUT_S).state, "KILLED")

    def test_callbacks_may_submit_and_exit(self):
        executor = self.executor()
        first, second = executor.submit(wait_for_file, self.scratch / "gate"), cf.Future()
        first.add_done_callback(lambda _: second.set_result(executor.submit(pow, 2, 5)))
        first.add_done_callback(lambda _: sys.exit())
        with self.assertLogs("xce", "ERROR"):
            (self.scratch / "gate").touch()
            self.assertEqual(second.result(TIMEOUT_S).result(TIMEOUT_S), 32)

    def test_threads_submit_cancel_and_shut_down_concurrently(self):
        executor = self.executor()
        jobs = []

        def work():
            try:
                for number in range(1000):
                    jobs.append(job := executor.run(["true"], stdout_path="/dev/null"))
                    if number % 2:
                        job.cancel()
            except RuntimeError:
                pass

        threads = [threading.Thread(target=work) for _ in range(4)]
        for thread in threads:
            thread.start()
        wait_until("some are submitted", lambda: len(jobs) >= 40)
        executor.shutdown(cancel_futures=True)
        for thread in threads:
            thread.join()
        self.assertEqual(cf.wait(jobs, timeout=0).not_done, set())
        self.assertEqual({job.result() for job in jobs if not job.cancelled()} - {0}, set())

    def test_dropped_executor_finishes_its_futures_and_stops_its_threads(self):
        before = set(threading.enumerate())
        job = xce.Executor(folder=self.folder).options(cpus=1).submit(pow, 2, 5)
        gc.collect()
        self.assertEqual(job.result(TIMEOUT_S), 32)
        wait_until("the threads have stopped", lambda: set(threading.enumerate()) <= before)


if __name__ == "__main__":
    unittest.main()
