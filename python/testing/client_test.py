#!/usr/bin/env -S python3 -B
"""The typed client, and the values of settings."""

import datetime
import os
import pwd
import sys
import unittest
from unittest import mock

from cluster import BUILT, free_addresses
from fixture import TIMEOUT_S, ClusterTest, wait_until, xce
from xce import _settings


class ClientTest(ClusterTest):
    def test_lists_inspects_and_waits(self):
        job_id = self.client.submit(["sh", "-c", "echo out; exit 3"], name="three", memory="10M")
        job = self.client.wait(job_id, TIMEOUT_S)
        self.assertEqual((job.state, job.exit_code, job.hosts), ("FAILED", 3, ("n1",)))
        self.assertLessEqual(job.submit_time, job.end_time)
        self.assertEqual(self.client.wait(job_id, timeout=0), job)
        self.assertEqual(self.client.job(job_id).fields["args"][0], "sh")
        self.assertEqual(self.client.jobs("FAILED", name="three"), [job])
        self.assertEqual(self.client.jobs("active", name="three"), [])
        wait_until("it is in the history", lambda: self.client.jobs(history=True, name="three"))
        self.assertEqual(self.client.output(job_id), "out\n")

    def test_likely_mistakes_are_refused(self):
        for settings, refusal in [
            ({"sheet": "SRR1\nSRR2\nSRR3\n"}, "looks like a row"),
            ({"array": "1-3", "stdout_path": "one"}, "would write to the same file"),
            ({"stdout_path": "$HOME/out"}, "only a shell would expand"),
            ({"gpus": "h10:1"}, "has the resource gpu:h10"),
        ]:
            with self.subTest(settings), self.assertRaisesRegex(xce.Error, refusal):
                self.client.submit(["true"], **settings)

    def test_a_job_inherits_the_umask_and_the_limits(self):
        self.addCleanup(self.cluster.end_jobs)
        self.addCleanup(os.umask, os.umask(0o027))
        job = self.client.job(self.client.submit(["true"], work_dir="~/data", hold=True)).fields
        self.assertEqual(int(job["umask"], 8), 0o027)
        self.assertIn("STACK=", job["resource_limits"])
        self.assertEqual(job["work_dir"], os.path.expanduser("~/data"))

    def test_the_end_of_a_series_gets_a_warning(self):
        job = self.client.submit(["true"], calendar="@yearly")
        with self.assertLogs("xce", "WARNING") as logs:
            self.client.cancel(job)
        self.assertRegex("".join(logs.output), f"job {job} .* series has ended")

    def test_settings_in_the_form_of_options_are_explained(self):
        with self.assertRaisesRegex(TypeError, "gres takes a dictionary"):
            self.client.submit(["true"], gres="gpu:1", gpus=None)
        with self.assertRaisesRegex(ValueError, "sheet takes the text"):
            self.client.submit(["true"], sheet=__file__)
        with self.assertRaisesRegex(xce.Error, "did you mean 'stdout_path'"):
            self.client.submit(["true"], output="log")

    def test_a_job_with_parts_shows_its_largest_host(self):
        self.addCleanup(self.cluster.end_jobs)
        parts = [{"memory_mb": 30}, {"nodes": 2, "ntasks": 3, "cpus": 2, "memory_per_cpu_mb": 5}]
        job = self.client.job(
            self.client.submit(["true"], parts=parts, hold=True, wait_for_hosts=True)
        )
        self.assertEqual((job.cpus, job.memory_mb), (4, 30))
        self.assertEqual([part["nodes"] for part in job.parts], [1, 2])

    def test_says_why_a_job_waits(self):
        self.addCleanup(self.cluster.end_jobs)
        held = self.client.why(self.client.submit(["true"], hold=True))
        self.assertEqual((held.state, held.position, len(held.obstacles)), ("HELD", None, 1))
        outlook = self.client.dry_run(["true"], cpus=4096, wait_for_hosts=True)
        self.assertEqual([one.reason_code for one in outlook.obstacles], ["no_host_has_cpus"])
        self.assertEqual([one.option for one in outlook.suggestions], ["--cpus"])
        self.assertEqual(self.client.dry_run(["true"]).hosts, ("n1",))

    def test_finds_jobs_by_part_of_the_name_by_account_and_by_date(self):
        user = pwd.getpwuid(os.geteuid()).pw_name
        for account in ("usual", "lab"):  # the first becomes the user's default
            self.cluster.xce("account", "add", account)
            self.cluster.xce("account", "add", account, "--user", user)
        self.addCleanup(self.cluster.end_jobs)
        self.client.submit(["true"], name="Llama-base", hold=True)
        job = self.client.job(
            self.client.submit(["true"], name="my-llama", account="lab", hold=True)
        )

        def names(**filters):
            return [job.name for job in self.client.jobs(name_contains="llama", **filters)]

        today, day = job.submit_time.astimezone().date(), datetime.timedelta(days=1)
        self.assertEqual(names(), ["Llama-base", "my-llama"])
        self.assertEqual(names(account="lab"), ["my-llama"])
        self.assertIn("my-llama", names(submitted_since=today, submitted_until=today + day))
        self.assertNotIn("my-llama", names(submitted_until=job.submit_time))
        self.assertEqual(names(submitted_since=today + day), [])
        self.assertRaises(TypeError, names, submitted_since="today")

    def test_a_retry_finds_the_checkpoint(self):
        source = (
            f"import sys; sys.path.insert(0, {xce.__path__[0] + '/..'!r})\n"
            "from xce import checkpoint\n"
            "if checkpoint.latest() is None:\n"
            "    checkpoint.save('model'); checkpoint.progress(); sys.exit(1)\n"
            "print(checkpoint.latest())"
        )
        command = [sys.executable, "-B", "-c", source]
        job_id = self.client.submit(command, retries=1, work_dir=self.scratch)
        self.assertEqual(self.client.wait(job_id, TIMEOUT_S).state, "COMPLETED")
        self.assertEqual(self.client.output(job_id), f"{self.scratch}/model\n")

    def test_a_retry_gets_more_memory(self):
        source = "import time; data = b'x' * (60 << 20); time.sleep(3)"
        job_id = self.client.submit(
            [sys.executable, "-c", source], memory="40M", retries=1, retry_memory_percent=200
        )
        job = self.client.wait(job_id, TIMEOUT_S)
        self.assertEqual((job.state, job.fields["memory_mb"]), ("COMPLETED", 120))
        self.assertEqual(self.client.output(job_id), f"xce: job {job_id} ran out of memory\n")

    def test_wait_times_out_and_cancel_ends_a_whole_array(self):
        array = self.client.submit(["true"], array="0-2", hold=True)
        self.assertRaises(TimeoutError, self.client.wait, array, 0.01)
        self.assertEqual(self.client.output(array), "")
        self.client.cancel(array + 2)
        self.assertEqual([job.state for job in self.client.jobs(array_id=array)][1], "KILLED")
        self.client.cancel(array, whole_array=True)
        jobs = self.client.wait_all([array + 3, array], TIMEOUT_S)
        self.assertEqual(
            [(j.id, j.state) for j in jobs], [(array + 3, "KILLED"), (array + 1, "KILLED")]
        )
        self.assertEqual(list(self.client.follow(array)), [])

    def test_an_array_id_stands_for_all_tasks(self):
        script = (
            "echo $XCE_ARRAY_INDEX; [ $XCE_ARRAY_INDEX = 1 ] || exit 0; "
            "until [ -e gate ]; do sleep 0.01; done; exit 3"
        )
        array = self.client.submit(["sh", "-c", script], array="0-2", work_dir=self.scratch)
        self.addCleanup(self.cluster.end_jobs)
        lines = self.client.follow(array)
        self.assertEqual([next(lines), next(lines)], ["0\n", "1\n"])
        self.assertEqual(self.client.wait(array + 3, TIMEOUT_S).state, "COMPLETED")
        self.assertRaisesRegex(TimeoutError, f"array {array} ", self.client.wait, array, 0.01)
        self.assertFalse(self.client.job(array).ended)
        self.assertFalse(self.client.job(array + 3, whole_array=True).ended)
        self.assertEqual(self.client.wait(array, TIMEOUT_S, whole_array=False).state, "COMPLETED")
        (self.scratch / "gate").touch()
        job = self.client.wait(array, TIMEOUT_S)
        self.assertEqual((job.state, job.exit_code, job.array_index), ("FAILED", 3, 1))
        self.assertEqual(self.client.wait(array, timeout=0), job)
        self.assertEqual(self.client.job(array), job)
        self.assertEqual(list(lines), ["2\n"])
        self.assertEqual(self.client.output(array), "0\n1\n2\n")
        self.assertEqual(self.client.output(array, whole_array=False), "0\n")

    def test_an_array_has_completed_when_all_its_tasks_have(self):
        array = self.client.submit(["true"], array="0-9")
        job = self.client.wait(array, TIMEOUT_S)
        self.assertEqual((job.id, job.state), (array + 1, "COMPLETED"))
        self.assertEqual(self.client.jobs("active", array_id=array), [])

    def test_cancelling_an_array_id_kills_all_tasks(self):
        array = self.client.submit(["true"], array="0-3", hold=True)
        self.client.cancel(array, whole_array=False)
        self.client.cancel(array + 2)
        self.assertEqual(sum(job.tasks for job in self.client.jobs("HELD", array_id=array)), 2)
        self.client.cancel(array)
        self.assertEqual(self.client.jobs("active", array_id=array), [])

    def test_a_tagged_pipeline_is_requeued_as_a_unit(self):
        tags = {"run": "repair"}
        first = self.client.submit(["sh", "-c", "exit $XCE_ARRAY_INDEX"], array="0-1", tags=tags)
        second = self.client.submit(["true"], afterok=first, tags=tags)
        self.assertEqual(self.client.wait(second, TIMEOUT_S).state, "KILLED")
        self.assertRaisesRegex(xce.Error, "needs job", self.client.requeue, second)
        self.assertEqual(self.client.requeue(first, failed=True, args=["true"], memory="9M"), 2)
        self.assertEqual(self.client.wait(second, TIMEOUT_S).state, "COMPLETED")
        self.assertEqual(self.client.job(first + 2).memory_mb, 9)
        self.assertEqual(self.client.requeue(tags=tags, failed=True), 0)
        self.assertEqual([job.tags for job in self.client.jobs(tags={"run": None})], [tags] * 3)

    def test_without_a_cluster_the_error_ends_with_advice(self):
        [address] = free_addresses(1)
        done = self.cluster.python("import xce; xce.Client()", XCE_MASTERS=address)
        self.assertRegex(done.stderr, r"no XCE cluster answers .*config\.toml\.\n$")

    def test_follows_output_while_the_job_runs(self):
        script = r"printf 'one\n\303'; until [ -e gate ]; do sleep 0.01; done; printf '\251\nend'"
        lines = self.client.follow(self.client.submit(["sh", "-c", script], work_dir=self.scratch))
        self.assertEqual(next(lines), "one\n")
        (self.scratch / "gate").touch()
        self.assertEqual(list(lines), ["é\n", "end"])

    def test_unknown_job_is_an_error(self):
        for method in (self.client.job, self.client.wait, self.client.cancel, self.client.output):
            with self.subTest(method.__name__), self.assertRaises(xce.Error) as raised:
                method(999_999)
            self.assertEqual(raised.exception.name, "E_XCE_NOENT")

    def test_errors_and_reasons_have_codes(self):
        with self.assertRaises(xce.Error) as raised:
            self.client.job(999_999)
        error = raised.exception
        self.assertEqual(
            (error.reason_code, error.reason_arguments, error.retry_class),
            ("job_not_found", {"job": "999999"}, "never"),
        )
        job_id = self.client.submit(["true"], stdout_path="/dev/null/out", create_output_dirs=False)
        job = self.client.wait(job_id, TIMEOUT_S)
        self.assertEqual(job.reason_code, "output_file_unwritable")
        self.assertEqual(job.reason_arguments["file"], "/dev/null/out")

    def test_closed_client_refuses_calls(self):
        self.client.close()
        self.assertRaisesRegex(xce.Error, "closed", self.client.jobs)
        self.assertRaisesRegex(xce.Error, "closed", self.client.wait, 1)

    def test_program_exits_cleanly_with_an_open_client(self):
        source = "import xce; c = xce.Client(); print(c.wait(c.submit(['true'])).state)"
        self.assertEqual(self.python(source), "COMPLETED\n")


class SettingsTest(unittest.TestCase):
    def setUp(self):
        library = {"XCE_LIBRARY": str(BUILT / "libxce/abi/libxce.so.0")}
        self.enterContext(mock.patch.dict(os.environ, library))

    def test_memory(self):
        values = {512: 512, "300K": 1, "512M": 512, "1.5G": 1536, "2GiB": 2048, "2 gb": 2048}
        for value, mb in (values | {0.5: 1, "1t": 1 << 20}).items():
            self.assertEqual(_settings.merge({}, {"memory": value}), {"memory_mb": mb})
        for value in ["", "G", "2X", "512b", -1, True, float("inf")]:
            with self.subTest(value), self.assertRaisesRegex(ValueError, "invalid memory"):
                _settings.merge({}, {"memory": value})
        self.assertEqual(_settings.merge({"memory_mb": 5}, {"memory": 0}), {})

    def test_time(self):
        values = {90: 90, "1:30": 90, "1:00:00": 3600, "1-12": 129600, "1-00:01:01": 86461}
        values |= {"1h30m": 5400, "1.5h": 5400, datetime.timedelta(minutes=2): 120}
        for value, seconds in (values | {90.5: 91, "1H": 3600, "90:00": 5400}).items():
            self.assertEqual(_settings.merge({}, {"time": value}), {"time_limit_s": seconds})
        for value in ["", "h", "1w", "1h30", "5ms", 0, -1, True, float("nan")]:
            with self.subTest(value), self.assertRaisesRegex(ValueError, "invalid time"):
                _settings.merge({}, {"time": value})

    def test_huge_value_is_refused(self):
        for name in ("memory", "time", "gpus"):
            self.assertRaisesRegex(ValueError, "too long", _settings.merge, {}, {name: "9" * 5000})

    def test_later_settings_replace_earlier_ones_under_either_name(self):
        base = _settings.merge({}, {"gpus": 1, "gres": {"disk": 1}, "memory": "1G", "time": 5})
        self.assertEqual(
            _settings.merge(base, {"gpus": "h100:2", "memory_mb": 7, "time": None}),
            {"gres": {"disk": 1, "gpu:h100": 2}, "memory_mb": 7},
        )
        for both in [{"memory": 1, "memory_mb": 1}, {"gpus": 1, "gres": {"gpu": 1}}]:
            self.assertRaisesRegex(ValueError, "not both", _settings.merge, {}, both)


if __name__ == "__main__":
    unittest.main()
