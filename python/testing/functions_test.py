#!/usr/bin/env -S python3 -B
"""Functions as jobs: chunks, errors, output, settings, and where the data is stored."""

import contextlib
import hashlib
import io
import itertools
import os
import signal
import sys
import threading
import time
import unittest
from unittest import mock

from fixture import TIMEOUT_S, ClusterTest, wait_until, xce

# XCE_TEST_FULL=1 selects the sizes that the manual promises.
FULL = bool(os.environ.get("XCE_TEST_FULL"))


def invert(x):
    print("inverting", x)
    return 1 / x


class NeedsTwoArguments(Exception):
    def __init__(self, first, second):
        super().__init__(f"{first} and {second}")


class MapTest(ClusterTest):
    def test_chunksize_is_the_number_of_calls_per_job(self):
        results = self.executor(name="chunked").map(pow, range(10), [2] * 11, chunksize=4)
        self.assertEqual(list(results), [x * x for x in range(10)])
        self.assertEqual(self.tasks("chunked"), 3)

    def test_small_map_has_one_job_per_call(self):
        self.assertEqual(list(self.executor(name="small").map(abs, [-1, -2, -3])), [1, 2, 3])
        self.assertEqual(self.tasks("small"), 3)
        self.assertEqual(list(self.executor().map(abs, [])), [])
        self.assertRaises(ValueError, self.executor().map, abs, [1], chunksize=0)

    def test_buffersize_bounds_the_items_that_are_read_ahead(self):
        executor, items = self.executor(name="buffered"), itertools.count()
        results = executor.map(abs, items, chunksize=2, buffersize=2)
        self.assertEqual((self.tasks("buffered"), next(results), next(results)), (2, 0, 1))
        self.assertEqual((self.tasks("buffered"), next(items)), (3, 6))
        results.close()
        self.assertRaises(ValueError, executor.map, abs, [1], buffersize=0)
        self.assertRaises(TypeError, executor.map, abs, [1], buffersize=2.0)
        self.assertRaises(ValueError, executor.map, abs, [1], buffersize=1, progress=True)

    def test_large_map_has_few_jobs(self):
        results = self.executor(name="large", hold=not FULL).map(abs, range(100_000))
        self.assertEqual(self.tasks("large"), 64)
        if FULL:
            self.assertEqual(list(results), list(range(100_000)))

    def test_automatic_chunks_get_the_time_of_all_their_calls_within_the_queues_limit(self):
        self.cluster.xce("queue", "add", "brief", "--max-time", "250s")
        executor = self.executor(hold=True, time=100)
        executor.options(name="free").map(abs, range(640))
        executor.options(name="limited", queue="brief").map(abs, range(640))
        executor.options(name="explicit").map(abs, range(640), chunksize=10)
        found = {
            job.name: (job.tasks, job.fields["time_limit_s"]) for job in self.client.jobs("HELD")
        }
        self.assertEqual(found, {"free": (64, 1000), "limited": (320, 200), "explicit": (64, 100)})

    def test_automatic_chunks_count_the_hosts_that_pools_could_start(self):
        executor = self.executor(hold=True)
        call = executor._session.connection.call
        pool = {"kind": "pool", "name": "cloud"}
        call("policyctrl", **pool, provider="/bin/false", cpus=8, max_hosts=20)
        self.addCleanup(call, "policyctrl", **pool, remove=True)
        executor.options(name="wide").map(abs, range(640))
        self.assertEqual(self.tasks("wide"), 640)
        self.assertEqual(call("policylist")["policies"], [])

    def test_results_before_a_failed_call_are_returned(self):
        results = self.executor().map(invert, [1, 2, 0, 4], chunksize=4)
        self.assertEqual([next(results), next(results)], [1, 0.5])
        self.assertRaises(ZeroDivisionError, next, results)

    def test_progress_counts_calls(self):
        seen = []
        executor = self.executor()
        list(executor.map(abs, range(6), chunksize=3, progress=lambda *counts: seen.append(counts)))
        self.assertEqual(seen, [(0, 6), (3, 6), (6, 6)])
        with contextlib.redirect_stderr(io.StringIO()) as drawn:
            list(executor.map(abs, range(2), progress=True))
        self.assertRegex(drawn.getvalue(), r"(?s)^abs \[\.{30}\] 0/2 .*abs \[#{30}\] 2/2 \S+\n$")

    def test_completion_is_pushed(self):
        job = self.executor(hold=True).submit(pow, 2, 5)
        wait_until("its state is known", lambda: job.state == "HELD")
        with mock.patch.object(xce._libxce.Context, "call", side_effect=AssertionError("polled")):
            self.cluster.xce("release", job.id)
            self.assertEqual(job.result(TIMEOUT_S), 32)

    def test_jobs_beyond_the_subscription_complete_too(self):
        executor = self.executor()
        with mock.patch.multiple(xce._watcher, _MAX_SUBSCRIBED=2, _POLL_S=0.05):
            executor.options(hold=True).map(abs, range(2))
            self.assertEqual(list(executor.map(abs, range(3), timeout=TIMEOUT_S)), [0, 1, 2])


class OutcomeTest(ClusterTest):
    worker_flags = (*ClusterTest.worker_flags, "--gres", "gpu:1")

    def test_logs_show_what_was_printed_even_after_shutdown(self):
        with self.executor() as executor:
            job = executor.submit(invert, 2)
        self.assertEqual(self.cluster.xce("logs", job.id), "inverting 2\n")

    def test_function_that_raises_is_a_failed_job(self):
        job = self.executor().submit(invert, 0)
        error = job.exception(TIMEOUT_S)
        self.assertIsInstance(error, ZeroDivisionError)
        self.assertIn("in invert", str(error.__cause__))
        self.assertEqual(self.client.job(job.id).state, "FAILED")
        self.assertRegex(self.cluster.xce("logs", job.id), r"(?s)^inverting 0\n.*ZeroDivisionError")

    def test_crash_raises_job_failed_with_the_output(self):
        job = self.executor().submit(lambda: [print("last words"), os.kill(os.getpid(), 9)])
        error = job.exception(TIMEOUT_S)
        self.assertIn("last words", str(error))
        self.assertEqual(error.job.exit_signal, signal.SIGKILL)

    def test_values_that_cannot_be_pickled_are_reported(self):
        def fail():
            raise NeedsTwoArguments("this", "that")

        executor = self.executor()
        self.assertRaises(TypeError, executor.submit, id, threading.Lock())
        self.assertIsInstance(executor.submit(threading.Lock).exception(TIMEOUT_S), TypeError)
        with self.assertRaisesRegex(NeedsTwoArguments, "^this and that$"):
            executor.submit(fail).result(TIMEOUT_S)
        self.assertEqual(self.stored(), [])

    def test_settings_reach_the_job(self):
        executor = self.executor(gpus=1, memory="2G", time="1h")
        job = executor.submit(os.getenv, "CUDA_VISIBLE_DEVICES")
        self.assertEqual(job.result(TIMEOUT_S), "0")
        fields = self.client.job(job.id).fields
        self.assertEqual((fields["memory_mb"], fields["time_limit_s"]), (2048, 3600))

    def test_a_total_of_gpus_reaches_the_job(self):
        job = self.executor(total_gpus=1, memory_per_gpu="2G").submit(
            os.getenv, "CUDA_VISIBLE_DEVICES"
        )
        self.assertEqual(job.result(TIMEOUT_S), "0")
        fields = self.client.job(job.id).fields
        self.assertEqual((fields["total_gpus"], fields["memory_per_gpu_mb"]), ({"gpu": 1}, 2048))

    def test_retries_run_a_failed_function_again(self):
        def flaky():
            return 1 / (int(os.environ["XCE_ATTEMPT"]) // 3)

        job = self.executor(retries=3).submit(flaky)
        self.assertEqual(job.result(TIMEOUT_S), 1)
        self.assertEqual(self.client.job(job.id).attempt, 3)

    def test_job_that_fits_no_host_is_reported(self):
        with self.assertLogs("xce") as logs:
            job = self.executor(nodes=2, wait_for_hosts=True).submit(pow, 2, 5)
            wait_until("there is a warning", lambda: logs.output)
        self.assertRegex(logs.output[0], f"job {job.id} is waiting .* needs 2 hosts")

    def test_mistakes_are_explained(self):
        with self.assertRaisesRegex(xce.Error, "did you mean 'gpus'"):
            self.executor(gpu=1).submit(pow, 2, 5)
        with self.assertRaisesRegex(xce.Error, "there is no queue 'none'"):
            self.executor(queue="none").submit(pow, 2, 5)
        self.assertRaisesRegex(TypeError, "must be a list", self.executor().run, "echo hi")
        self.assertEqual(self.stored(), [])

    def test_variable_that_is_not_utf8_is_refused(self):
        with mock.patch.dict(os.environ, ODD="\udcff"):
            with self.assertRaisesRegex(xce.Error, "ODD is not UTF-8"):
                self.executor().submit(pow, 2, 5)

    def test_paths_may_contain_spaces_and_percent_signs(self):
        self.folder /= "100%j sure"
        self.folder.mkdir()
        (self.folder / "python").symlink_to(sys.executable)
        with mock.patch.object(sys, "executable", str(self.folder / "python")):
            job = self.executor().submit(invert, 2)
        self.assertEqual(job.result(TIMEOUT_S), 0.5)
        self.assertEqual(len(list(self.folder.glob(f"*/logs/*/{job.id}.out"))), 1)


class StorageTest(ClusterTest):
    def test_large_data_bypasses_the_controller_and_is_deleted(self):
        data = os.urandom(1 << 20) * (1024 if FULL else 20)
        with self.executor(memory="8G") as executor:
            result = executor.submit(bytes.swapcase, data).result(TIMEOUT_S)
            self.assertEqual(self.stored(), [])
        self.assertEqual(hashlib.md5(result).digest(), hashlib.md5(data.swapcase()).digest())
        [job] = self.client.jobs(name="swapcase")
        self.assertLess(len(self.client.job(job.id).fields["script"]), 10_000)
        self.assertEqual(list(self.folder.glob("*/calls/*")), [])

    def test_files_are_private_but_the_functions_own_follow_the_umask(self):
        self.addCleanup(os.umask, os.umask(0))
        executor = self.executor(key="kept")
        executor.submit((self.scratch / "own").touch).result(TIMEOUT_S)
        executor.options(hold=True).map(abs, [1, 2])
        self.assertEqual({file.stat().st_mode & 0o777 for file in self.stored()}, {0o600})
        self.assertEqual([root.stat().st_mode & 0o777 for root in self.folder.iterdir()], [0o700])
        self.assertEqual((self.scratch / "own").stat().st_mode & 0o777, 0o666)

    def test_directory_that_is_not_the_users_own_is_refused(self):
        (self.folder / f"xce-{os.geteuid()}").symlink_to(self.scratch)
        self.assertRaisesRegex(PermissionError, "not a directory that you own", self.executor)

    def test_files_of_a_killed_program_are_deleted_once_its_jobs_have_ended(self):
        done = self.cluster.python(
            f"import os, xce\nexecutor = xce.Executor(folder={str(self.folder)!r}, hold=True)\n"
            "print(executor.submit(pow, 2, 5).id, flush=True)\nos.kill(os.getpid(), 9)"
        )
        [abandoned] = self.folder.glob("*/calls/*")
        living = self.executor()
        self.age_directories(60)
        self.executor().shutdown()
        self.cluster.xce("release", int(done.stdout))
        self.assertEqual(self.client.wait(int(done.stdout), TIMEOUT_S).state, "COMPLETED")
        self.executor().shutdown()
        self.assertFalse(abandoned.exists())
        self.assertEqual(living.submit(pow, 2, 5).result(TIMEOUT_S), 32)

    def test_keys_and_logs_expire_after_30_days(self):
        with self.executor(key="old") as executor:
            executor.submit(pow, 2, 5)
        for days, left in [(29, 2), (31, 0)]:
            self.age_directories(days * 86400)
            self.executor().shutdown()
            self.assertEqual(len(list(self.folder.glob("*/*/*"))), left)

    def age_directories(self, seconds):
        for directory in self.folder.glob("*/*/*"):
            os.utime(directory, (time.time() - seconds,) * 2)


if __name__ == "__main__":
    unittest.main()
