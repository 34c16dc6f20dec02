"""Python functions and commands as jobs of an XCE cluster, with the interface of concurrent.futures."""

from __future__ import annotations

import base64
import concurrent.futures
import os
import sys
import threading
import time
import uuid
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any, TypeVar

import cloudpickle  # type: ignore[import-untyped]

from xce._libxce import Cluster, Error

__all__ = ["Error", "Executor", "Job", "JobFailed"]

T = TypeVar("T")

_ENDED = {"COMPLETED", "FAILED", "KILLED", "TIMEOUT", "LOST"}
_AT_ONCE = 500  # jobs that are asked for in one request
_PAUSE_S = (0.05, 1.0)  # between two looks at the jobs: the first, the longest

# A job that runs functions: of an array each task its own. Standard output is the result's alone. It needs no more of
# its host than cloudpickle.
_SCRIPT = """\
#!{python}
import base64, os, sys, traceback
result = os.fdopen(os.dup(1), "wb")
os.dup2(2, 1)
sys.path[:] = {path!r}
import cloudpickle
calls = cloudpickle.loads(base64.b64decode({calls!r}))
fn, args, kwargs = calls[int(os.environ.get("XCE_ARRAY_INDEX") or 0)]
try:
    answer = fn(*args, **kwargs), None, ""
except Exception as error:
    answer = None, error, traceback.format_exc()
with result:
    result.write(cloudpickle.dumps(answer))
"""


class JobFailed(Exception):
    """A job has ended without a result: it was killed, its host was lost, its time was over, or its program failed."""


class Job(concurrent.futures.Future[T]):
    """The future of a job."""

    id: int  # as `xce jobs` shows it
    state = "PENDING"  # as last seen

    def __init__(self, executor: Executor, finish: Callable[[dict[str, Any]], T]) -> None:
        super().__init__()
        self._executor = executor
        self.finish = finish  # the result of an ended job; or raises

    def running(self) -> bool:
        return self.state == "RUNNING" and not self.done()

    def cancel(self) -> bool:
        """Ends the job, also one that runs. False: it has ended."""
        if not super().cancel():
            return False
        if self._executor._forget(self):
            self.set_running_or_notify_cancel()  # wakes whoever waits for it
            self._executor._call("jobctrl", ids=[self.id], action="kill")
        return True


class Executor(concurrent.futures.Executor):
    """Runs functions and commands as jobs. `settings` are those of each job, by their names in the REST interface:
    cpus, memory_mb, time_limit_s, queue, gres... Any thread may call."""

    def __init__(self, **settings: Any) -> None:
        self._settings = settings
        self._cluster = Cluster()
        self._lock = threading.Condition()
        self._jobs: dict[int, Job[Any]] = {}  # that have not ended
        self._open = True
        self._thread = threading.Thread(target=self._watch, name="xce", daemon=True)
        self._thread.start()

    def submit(self, fn: Callable[..., T], /, *args: Any, **kwargs: Any) -> Job[T]:
        """Runs fn(*args, **kwargs) as a job."""
        return self._start_functions([(fn, args, kwargs)])[0]

    def map(
        self, fn: Callable[..., T], *iterables: Iterable[Any], timeout: float | None = None, chunksize: int = 1
    ) -> Iterator[T]:
        """The results of fn for all items, in order. The jobs are one array; chunksize has no meaning."""
        end = None if timeout is None else time.monotonic() + timeout
        jobs = self._start_functions([(fn, args, {}) for args in zip(*iterables)])
        return (job.result(None if end is None else end - time.monotonic()) for job in jobs)

    def run(self, command: Sequence[str | os.PathLike[str]], **settings: Any) -> Job[int]:
        """Runs a command as a job; the result is its exit code. Its output is in xce-JOB.out, or stdout_path."""

        def finish(job: dict[str, Any]) -> int:
            if job["state"] not in ("COMPLETED", "FAILED") or job["exit_signal"]:
                raise JobFailed(_words(job))
            return int(job["exit_code"])

        return self._start([finish], {"command": [os.fspath(word) for word in command], **settings})[0]

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        with self._lock:
            self._open = False
            left = list(self._jobs.values())
            self._lock.notify_all()
        if cancel_futures:
            for job in left:
                job.cancel()
        if wait and threading.current_thread() is not self._thread:
            self._thread.join()

    def _start_functions(self, calls: list[tuple[Callable[..., T], Any, Any]]) -> list[Job[T]]:
        if not calls:
            return []
        pickled = base64.b64encode(cloudpickle.dumps(calls)).decode()
        output = "/tmp/xce-%u-%j"
        job = {
            "name": getattr(calls[0][0], "__name__", "function"),
            "script": _SCRIPT.format(python=sys.executable, path=sys.path, calls=pickled),
            "stdout_path": output + ".result",
            "stderr_path": output + ".log",
        }
        if len(calls) > 1:
            job["array"] = f"0-{len(calls) - 1}"
        return self._start([self._result] * len(calls), job)

    def _start(self, finish: list[Callable[[dict[str, Any]], T]], job: dict[str, Any]) -> list[Job[T]]:
        if not self._open:
            raise RuntimeError("cannot schedule new futures after shutdown")
        surroundings = {"work_dir": os.getcwd(), "env": dict(os.environ), "submit_key": uuid.uuid4().hex}
        made = self._call("jobsub", **{**surroundings, **self._settings, **job})
        futures = [Job(self, each) for each in finish]
        with self._lock:
            for id, future in enumerate(futures, made["id"]):
                future.id = id
                self._jobs[id] = future
            self._lock.notify_all()
        return futures

    def _call(self, operation: str, **request: Any) -> Any:
        """Waits for the cluster as long as it takes. A submission has a key, and no other request here does harm
        when it is done twice."""
        while True:
            try:
                return self._cluster.call(operation, **request)
            except Error as error:
                if not error.retriable and error.name != "E_XCE_OUTCOME_UNKNOWN":
                    raise
            time.sleep(_PAUSE_S[1])

    def _forget(self, job: Job[Any]) -> bool:
        with self._lock:
            return self._jobs.pop(job.id, None) is not None

    def _watch(self) -> None:
        """The executor's own thread: gives the jobs that have ended their results."""
        pause, known = _PAUSE_S[0], 0
        while True:
            with self._lock:
                if len(self._jobs) > known:
                    pause = _PAUSE_S[0]
                self._lock.wait_for(lambda: self._jobs or not self._open)
                if not self._jobs:
                    break
                ids = list(self._jobs)
            for start in range(0, len(ids), _AT_ONCE):
                self._look_at(ids[start : start + _AT_ONCE])
            known = len(self._jobs)
            time.sleep(pause)
            pause = min(2 * pause, _PAUSE_S[1])
        self._cluster.close()

    def _look_at(self, ids: list[int]) -> None:
        try:
            rows = self._call("joblist", ids=ids)["jobs"]
        except Error as error:
            rows = [{"id": id, "state": "LOST", "reason": str(error)} for id in ids]
        seen = {row["id"] + i: row for row in rows for i in range(row.get("tasks", 1))}
        for id in ids:
            row = seen.get(id, {"id": id, "state": "LOST", "reason": "the cluster no longer knows it"})
            job = self._jobs.get(id)
            if job is None:
                continue
            job.state = row["state"]
            if job.state not in _ENDED or not self._forget(job):
                continue
            try:
                result = job.finish(row)
            except BaseException as error:
                job.set_exception(error)
            else:
                job.set_result(result)

    def _result(self, job: dict[str, Any]) -> Any:
        """What a function has returned or raised."""
        if job["state"] != "COMPLETED":
            raise JobFailed(f"{_words(job)}\n{self._output(job['id'], 'stderr')[-2000:].decode(errors='replace')}".strip())
        value, error, trace = cloudpickle.loads(self._output(job["id"], "stdout"))
        if error is not None:
            raise error from JobFailed(f"in job {job['id']}:\n{trace}")
        return value

    def _output(self, id: int, stream: str) -> bytes:
        data = b""
        while True:
            piece = self._call("joblog", id=id, stream=stream, offset=len(data), limit=1 << 20)
            data += base64.b64decode(piece["data"])
            if piece["eof"] or not piece["data"]:
                return data


def _words(job: dict[str, Any]) -> str:
    reason = f": {job['reason']}" if job.get("reason") else ""
    code = f" with exit code {job['exit_code']}" if job.get("exit_code") else ""
    return f"job {job['id']} has ended as {job['state']}{code}{reason}"
