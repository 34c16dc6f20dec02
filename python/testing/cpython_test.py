#!/usr/bin/env -S python3 -B
"""CPython's own tests of concurrent.futures, from Debian's package, against xce.Executor.

They run with a job per call (-k OwnJobs) and with max_workers (-k Pool). xce.JobFailed stands for
BrokenProcessPool. Left out are FutureTests, which use no executor, and the classes for
ThreadPoolExecutor only.
"""

import importlib
import os
import sys
import tempfile
import time
import unittest

import cloudpickle
from fixture import ClusterTest, xce
from test import test_concurrent_futures

_PRINTS = "expects a call to print to its caller's terminal; futures_test.py checks the waiting"
_PRIVATE = "reads private attributes of ProcessPoolExecutor"
_AT_SUBMIT = "expects the future to fail; submit() raises the error of pickling instead"
_UNPICKLING = "expects a broken pool; only that future fails, with the error of unpickling"
_INITIALIZER = "xce.Executor has no initializer, since calls share no state"
NOT_APPLICABLE = {
    "test_initializer": _INITIALIZER,
    "test_interpreter_shutdown": _PRINTS,
    "test_hang_gh83386": _PRINTS,
    "test_submit_after_interpreter_shutdown": "imports its executor from concurrent.futures",
    "test_processes_terminate": _PRIVATE,
    "test_context_manager_shutdown": "creates a ProcessPoolExecutor by name",
    "test_del_shutdown": "creates a ProcessPoolExecutor by name",
    "test_shutdown_no_wait": "creates a ProcessPoolExecutor by name",
    "test_killed_child": _PRIVATE,
    "test_saturation": _PRIVATE,
    "test_idle_process_reuse_one": _PRIVATE,
    "test_idle_process_reuse_multiple": _PRIVATE,
    "test_shutdown_deadlock_pickle": _PRIVATE,
    "test_traceback": "expects the private class _RemoteTraceback; script_test.py checks the text",
    "test_max_workers_too_large": "is only for Windows",
    "test_max_tasks_per_child": "xce.Executor has no max_tasks_per_child",
    "test_max_tasks_per_child_defaults_to_spawn_context": "xce.Executor has no max_tasks_per_child",
    "test_max_tasks_early_shutdown": "xce.Executor has no max_tasks_per_child",
    "test_ressources_gced_in_workers": "needs a job to inherit a multiprocessing manager's key",
    "test_error_at_task_pickle": _AT_SUBMIT,
    "test_error_during_result_unpickle_in_result_handler": _UNPICKLING,
    "test_exit_during_result_unpickle_in_result_handler": _UNPICKLING,
}
if sys.version_info >= (3, 13):
    NOT_APPLICABLE["test_gh105829_should_not_deadlock_if_wakeup_pipe_full"] = _PRIVATE
    NOT_APPLICABLE["test_python_finalization_error"] = _PRIVATE

# Python 3.11.2 has one module. Later releases have a package.
PARTS = ["executor", "util", "test_init", "test_shutdown", "test_wait", "test_as_completed"]
PARTS += ["test_process_pool", "test_deadlock"]
MODULES = [test_concurrent_futures]
if hasattr(test_concurrent_futures, "__path__"):
    MODULES = [importlib.import_module(f"test.test_concurrent_futures.{part}") for part in PARTS]
for module in MODULES:
    module.BrokenProcessPool = xce.JobFailed
    # The tests time their calls, so a job must not have to import the whole test suite.
    cloudpickle.register_pickle_by_value(module)
SUITES = [
    next(getattr(module, name) for module in MODULES if hasattr(module, name))
    for name in (
        "InitializerMixin",
        "ProcessPoolShutdownTest",
        "WaitTests",
        "AsCompletedTests",
        "ProcessPoolExecutorTest",
        "ExecutorDeadlockTest",
    )
]


class FileEvent:
    """An event that a test shares with its jobs."""

    def __init__(self):
        self.path = os.path.join(tempfile.mkdtemp(), "set")

    def set(self):
        os.makedirs(self.path, exist_ok=True)

    def wait(self):
        while not os.path.exists(self.path):
            time.sleep(0.01)
        return True


class Adapter(ClusterTest):
    """Takes the place of CPython's ExecutorMixin."""

    worker_count = 5
    worker_flags = ("--cpus", str(worker_count), "--memory-mb", "16384", "--cgroup", "none")
    pooled = False

    def setUp(self):
        super().setUp()
        self.executor = self.executor_type(self.worker_count)

    def create_event(self):
        return FileEvent()

    def get_context(self):
        return None

    def executor_type(self, max_workers, mp_context=None):
        # That test needs its calls to run more slowly than they are submitted.
        cpus = self.worker_count if self._testMethodName == "test_cancel_futures" else 1
        if not self.pooled and max_workers > 0:
            return ClusterTest.executor(self, cpus=cpus)
        executor = ClusterTest.executor(self, cpus=cpus, max_workers=max_workers)
        executor.submit(int).result()  # a process pool has started by now, too
        return executor


def load_tests(loader, tests, pattern):
    names = {name for suite in SUITES for name in dir(suite) if name.startswith("test_")}
    assert NOT_APPLICABLE.keys() <= names, NOT_APPLICABLE.keys() - names
    found = unittest.TestSuite()
    for pooled in (False, True):
        members = {"pooled": pooled, **dict.fromkeys(NOT_APPLICABLE)}
        bases = (Adapter, *SUITES[1:])
        found.addTests(
            loader.loadTestsFromTestCase(type("Pool" if pooled else "OwnJobs", bases, members))
        )
    return found


if __name__ == "__main__":
    unittest.main()
