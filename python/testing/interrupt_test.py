#!/usr/bin/env -S python3 -B
"""Ctrl-C and other exceptions leave no job behind in silence."""

import concurrent.futures
import contextlib
import itertools
import signal
import subprocess
import sys
import unittest
from unittest import mock

from fixture import TIMEOUT_S, ClusterTest, wait_until, xce

START = """
import signal, sys, time, xce
signal.signal(signal.SIGINT, signal.default_int_handler)
executor = xce.Executor(folder=sys.argv[1], **eval(sys.argv[2]))
futures = [executor.submit(time.sleep, 1000) for _ in range(3)]
futures += [executor.run(["sleep", "1000"]), *executor.map_futures(time.sleep, [1000, 1000])]
def ready(*_): print("ready", file=sys.stderr, flush=True)
def ready_in_next_wait():
    finished = executor._session.tracker._finished
    def wait(*seconds):
        del finished.wait
        ready()
        return finished.wait(*seconds)
    finished.wait = wait
"""
# Then only other threads can receive the signal, and it does not end the main thread's wait.
BLOCK_SIGNAL = "signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGINT])\n"


def is_interrupted(wait, moment):
    """Calls `wait`, with a KeyboardInterrupt at one of the points where Python handles signals."""
    moments = itertools.count()

    def profile(_frame, event, _argument):
        if event in ("call", "c_return") and next(moments) == moment:
            raise KeyboardInterrupt

    try:
        sys.setprofile(profile)
        with contextlib.suppress(concurrent.futures.TimeoutError):
            wait(0.001)
        sys.setprofile(None)
    except KeyboardInterrupt:
        return True
    return False


class WaitTest(unittest.TestCase):
    def test_ctrl_c_at_any_moment_of_a_wait_leaves_no_lock_held(self):
        job, event = xce.Job(None, None), xce._conditions.Event()
        done = xce.Job(None, None)
        done.set_result(1)
        for wait, lock in (
            (job.exception, job._condition),
            (done.result, done._condition),
            (event.wait, event._cond),
        ):
            moment = 0
            while is_interrupted(wait, moment):
                self.assertFalse(lock._is_owned(), moment)
                moment += 1
            self.assertGreater(moment, 5)


class InterruptTest(ClusterTest):
    def interrupt(self, ending, **settings):
        """Presses Ctrl-C once, when the program is ready. Returns its standard error."""
        self.addCleanup(self.cluster.end_jobs)
        command = [sys.executable, "-c", START + ending, self.folder, repr(settings)]
        program = self.enterContext(subprocess.Popen(command, stderr=subprocess.PIPE, text=True))
        self.addCleanup(program.kill)
        said = ""
        while not said.endswith("ready\n"):
            self.assertTrue(line := program.stderr.readline(), said)
            said += line
        program.send_signal(signal.SIGINT)
        program.wait(TIMEOUT_S)
        return said + program.stderr.read()

    def wait_until_no_job_is_left(self):
        wait_until("no job is left", lambda: not self.client.jobs("active"))

    def test_ctrl_c_kills_the_jobs_wherever_the_program_waits(self):
        for ending in (
            "with executor: ready(); futures[0].result()",
            "with executor: ready_in_next_wait()",
            "ready(); futures[0].result()",
            "ready_in_next_wait()",
        ):
            with self.subTest(ending):
                self.assertRegex(self.interrupt(ending), r"killing 6 jobs \(\d+-\d+, \d+-\d+\)")
                self.wait_until_no_job_is_left()

    def test_ctrl_c_that_another_thread_receives_ends_the_wait(self):
        for ending in ("ready(); futures[0].result()", "ready_in_next_wait()"):
            with self.subTest(ending):
                self.assertIn("killing 6 jobs", self.interrupt(BLOCK_SIGNAL + ending))
                self.wait_until_no_job_is_left()

    def test_ctrl_c_cancels_the_calls_that_wait_for_a_shared_job(self):
        said = self.interrupt("with executor: ready(); futures[0].result()", max_workers=1)
        self.assertIn("killing", said)
        self.wait_until_no_job_is_left()

    def test_other_exception_waits_and_says_so(self):
        said = self.interrupt("with executor: ready_in_next_wait(); 1 / 0")
        self.assertRegex(said, "waiting for 6 jobs .* before raising ZeroDivisionError; press Ctrl")
        self.wait_until_no_job_is_left()

    def test_jobs_with_a_key_stay_and_are_named(self):
        self.assertIn("leaving 6 jobs", self.interrupt("ready(); futures[0].result()", key="k"))
        self.assertEqual(sum(job.tasks for job in self.client.jobs("active")), 6)

    def test_command_with_a_submit_key_stays(self):
        with self.assertLogs("xce"), self.assertRaises(KeyboardInterrupt):
            with self.executor(hold=True) as executor:
                kept, killed = executor.run(["true"], submit_key="k"), executor.run(["true"])
                raise KeyboardInterrupt
        self.assertEqual([self.client.job(j.id).state for j in (kept, killed)], ["HELD", "KILLED"])

    def test_ctrl_c_before_the_answer_to_a_submission_kills_its_job(self):
        executor = self.executor(hold=True, name="unanswered")
        other = executor.run(["true"], name="other")
        submit = xce._connection.Connection.submit_once

        def interrupted(*arguments):
            submit(*arguments)
            raise KeyboardInterrupt

        with mock.patch.object(xce._connection.Connection, "submit_once", interrupted):
            self.assertRaises(KeyboardInterrupt, executor.run, ["true"])
            self.assertRaises(KeyboardInterrupt, executor.map, abs, [1, 2, 3])
        self.assertEqual(self.tasks("unanswered"), 4)
        self.assertEqual([job.id for job in self.client.jobs("active")], [other.id])


if __name__ == "__main__":
    unittest.main()
