#!/usr/bin/env -S python3 -B
"""Futures as arguments and dependencies, and one future per item."""

import concurrent.futures as cf
import os
import shutil
import unittest

from fixture import TIMEOUT_S, ClusterTest, wait_for_file, wait_until, xce


class PipelineTest(ClusterTest):
    def dependencies(self, job):
        found = self.client.job(job.id, whole_array=False).fields["dependencies"]
        return [(each["kind"], each["job_id"]) for each in found]

    def test_future_is_a_dependency_and_stands_for_its_value(self):
        with self.executor() as executor:
            for size in (1, 1 << 20):
                first = executor.options(hold=True).submit(bytes, size)
                second = executor.submit(lambda x: len(x["a"][0]), x={"a": [first]})
                self.assertEqual(self.dependencies(second), [("afterok", first.id)])
                self.cluster.xce("release", first.id)
                self.assertEqual(second.result(TIMEOUT_S), size)
            third = executor.submit(lambda: len(first))
        self.assertEqual((third.result(), cf.Future.result(first)), (1 << 20, bytes(1 << 20)))
        self.assertIs(first.result(), first.result())

    def test_files_last_as_long_as_their_futures(self):
        with self.executor() as executor:
            small, large = executor.submit(list, "a"), executor.submit(bytes, 1 << 20)
            small.result(TIMEOUT_S).append("changed")
            both = executor.submit(lambda x, y: (x, len(y)), small, large)
            self.assertEqual(both.result(TIMEOUT_S), (["a"], 1 << 20))
        self.assertEqual(self.executor(key="k").submit(len, large).result(TIMEOUT_S), 1 << 20)
        del large
        wait_until("only the key is left", lambda: len(list(self.folder.glob("*/calls/*"))) == 1)

    def test_results_outlive_the_folder(self):
        with self.executor() as executor:
            job, results = executor.submit(bytes, 1 << 20), executor.map(bytes, [1 << 20])
        shutil.rmtree(self.folder)
        self.assertEqual([len(job.result()), *map(len, results)], [1 << 20] * 2)

    def test_failure_and_cancellation_reach_the_calls_that_depend_on_them(self):
        executor = self.executor()
        bad, cancelled = (executor.options(hold=True).submit(int, text) for text in ("ten", "1"))
        chained = executor.submit(abs, executor.submit(abs, bad))
        mapped = executor.map_futures(abs, [chained, cancelled, -3], chunksize=3)
        orphan = executor.submit(abs, cancelled)
        self.cluster.xce("release", bad.id)
        cancelled.cancel()
        for job in (
            chained,
            mapped[0],
            executor.submit(abs, bad),
            *executor.map_futures(abs, [bad]),
        ):
            self.assertRaisesRegex(ValueError, "'ten'", job.result, TIMEOUT_S)
        for job in (orphan, mapped[1]):
            self.assertRaisesRegex(xce.JobFailed, "was cancelled", job.result, TIMEOUT_S)
        self.assertEqual(mapped[2].result(TIMEOUT_S), 3)

    def test_call_depends_only_on_its_own_task_or_on_the_whole_array(self):
        executor = self.executor()
        items = executor.options(hold=True).map_futures(abs, [-1, -2, -3])
        one, total = executor.submit(str, items[0]), executor.submit(sum, items)
        array_id = self.client.job(items[0].id).array_id
        self.assertEqual(self.dependencies(total), [("afterok", array_id)])
        self.client._connection.call("jobctrl", ids=[items[0].id], action="release")
        self.assertEqual((one.result(TIMEOUT_S), total.done()), ("1", False))
        self.cluster.xce("release", items[1].id, items[2].id)
        self.assertEqual(total.result(TIMEOUT_S), 6)

    def test_call_can_take_thousands_of_items_of_a_map(self):
        executor = self.executor()
        items = executor.options(hold=True).map_futures(abs, range(2000))
        self.cluster.xce("release", items[1].id)
        items[1].result(TIMEOUT_S)
        array_id = self.client.job(items[0].id).array_id
        self.assertEqual(self.dependencies(executor.submit(sum, items)), [("afterok", array_id)])
        most = executor.submit(sum, items[500:])
        self.assertEqual(self.dependencies(most), [("afterany", array_id)])
        executor.shutdown(cancel_futures=True)

    def test_item_is_usable_although_another_call_fails_its_job(self):
        executor = self.executor()
        good, bad = executor.options(hold=True).map_futures(int, ["1", "x"], chunksize=2)
        later = executor.submit(str, good)
        self.cluster.xce("release", good.id)
        self.assertEqual((later.result(TIMEOUT_S), good.result(), bad.state), ("1", 1, "FAILED"))
        self.assertIsInstance(bad.exception(), ValueError)

    def test_keyed_pipeline_resumes_and_tells_inputs_apart(self):
        def run(*sizes):
            executor = self.executor(key="k")
            jobs = [executor.submit(bytes.hex, executor.submit(os.urandom, n)) for n in sizes]
            return {n: job.result(TIMEOUT_S) for n, job in zip(sizes, jobs)}

        self.assertEqual(run(4, 8), run(8, 4))

    def test_keyed_call_runs_once_its_failed_input_has_been_requeued(self):
        def run():
            executor = self.executor(key="k")
            first = executor.submit((self.scratch / "input").read_text)
            return first, executor.submit(str.upper, first)

        first, second = run()
        self.assertIsInstance(second.exception(TIMEOUT_S), FileNotFoundError)
        (self.scratch / "input").write_text("here")
        self.cluster.xce("requeue", first.id)
        self.assertEqual([run()[1].result(TIMEOUT_S) for _ in range(2)], ["HERE"] * 2)

    def test_afterok_takes_futures_and_ids(self):
        executor = self.executor(stdout_path=os.devnull)
        command, call = executor.run(["true"], hold=True), executor.submit(abs, 1)
        both = executor.options(afterok=[command, call.id]).submit(abs, -2)
        never = executor.run(["true"], afternotok=command)
        last = self.client.submit(["true"], afterany=both, stdout_path=os.devnull)
        self.assertEqual(self.dependencies(both), [("afterok", command.id), ("afterok", call.id)])
        self.cluster.xce("release", command.id)
        self.assertEqual((self.client.wait(last, TIMEOUT_S).state, both.result()), ("COMPLETED", 2))
        self.assertRaisesRegex(xce.JobFailed, "dependency", never.result, TIMEOUT_S)
        self.assertRaisesRegex(TypeError, "takes job IDs", executor.options, afterok=cf.Future())
        self.assertRaisesRegex(TypeError, "afterok=future", executor.submit, abs, command)

    def test_items_have_their_own_jobs_and_output(self):
        with self.executor() as executor:
            jobs = executor.map_futures(print, "ab")
            command = executor.run(["echo", "c"], stdout_path=self.scratch / "out")
        self.assertEqual([job.output() for job in (*jobs, command)], ["a\n", "b\n", "c\n"])

    def test_output_of_a_job_that_waits_or_runs(self):
        gate = self.scratch / "gate"
        job = self.executor(hold=True).submit(lambda: print("begun") or wait_for_file(gate))
        self.assertEqual(job.output(), "")
        self.cluster.xce("release", job.id)
        wait_until("it has printed", lambda: job.output() == "begun\n")

    def test_cancelled_item_is_skipped_and_the_last_one_kills_the_job(self):
        paths = [self.scratch / name for name in "abcd"]
        executor = self.executor(hold=True)
        a, b, c, d = executor.map_futures(type(self.scratch).touch, paths, chunksize=2)
        self.assertTrue(a.cancel() and c.cancel() and d.cancel())
        self.assertEqual(cf.wait([a, c, d], timeout=0).not_done, set())
        self.assertEqual(self.client.wait(c.id, TIMEOUT_S).state, "KILLED")
        self.cluster.xce("release", b.id)
        self.assertIsNone(b.result(TIMEOUT_S))
        self.assertEqual(list(self.scratch.iterdir()), [paths[1]])
        self.assertFalse(b.cancel())
        waiting = executor.map_futures(abs, [1, 2], chunksize=2)
        executor.shutdown(cancel_futures=True)
        self.assertTrue(all(job.cancelled() for job in waiting))


if __name__ == "__main__":
    unittest.main()
