"""Runs the calls of `submit` in a few lasting jobs, whose interpreters stay warm.

The client hands one call at a time to each job, through files (see _host_pool.py). So a call is
in at most one job, and cancelling it kills that job and nothing else.
"""

from __future__ import annotations

import collections
import concurrent.futures
import contextlib
import dataclasses
import functools
import os
import threading
import time
import uuid
from collections.abc import Iterable, Mapping
from typing import Any

from xce import _script
from xce._batch import Batch
from xce._connection import Connection
from xce._errors import JobFailed
from xce._future import Job, Status
from xce._host_pool import pause_s
from xce._host_records import create
from xce._inputs import Inputs
from xce._job_info import JobInfo, job_info
from xce._stored import Stored
from xce._tasks import FOLDER_ADVICE, explain, missed_folder, output_tail
from xce._tracker import Task, Tracker
from xce._workspace import Workspace, remove

# These settings mean the same for a shared job as for a call's own. Others, such as `retries`,
# `hold` or `stdout_path`, are about one job's life.
_SHAREABLE = frozenset(
    """account all_memory array_limit comment cpus env exclusive features gpu_fraction gres licenses
    memory_mb memory_per_cpu_mb name nodes priority qos queue refused_hosts requeue reservation
    resource_limits tags time_limit_s umask wait_for_hosts wanted_hosts work_dir""".split()
)
# A job takes calls only in this first part of its time limit, so each call has the rest.
_OPEN_SHARE = 0.1


def can_share(request: Mapping[str, Any]) -> bool:
    return all(name in _SHAREABLE or name.startswith("container_") for name in request)


@dataclasses.dataclass(eq=False)
class _Call:
    future: Job[Any]
    stored: Stored
    request: dict[str, Any]  # of the jobs that can make it
    inputs: Inputs


@dataclasses.dataclass(eq=False)
class _Worker:
    """One of the pool's jobs."""

    job: Job[JobInfo]
    request: dict[str, Any]
    folder: str
    changed_at: float  # when it was submitted, or last got or finished a call
    started_at: float | None = None
    given: int = 0
    call: _Call | None = None
    stopping: bool = False


class _WorkerTask(Task):
    def result(self, job: JobInfo) -> JobInfo:
        return job


class Pool:
    """Thread-safe. Its thread runs while it has calls or jobs, and keeps the tracker running."""

    def __init__(
        self, size: int, connection: Connection, workspace: Workspace, tracker: Tracker
    ) -> None:
        self._size = size
        self._connection = connection
        self._workspace = workspace
        self._tracker = tracker
        self._lock = threading.RLock()
        self._calls: dict[Job[Any], _Call] = {}  # not finished, and not cancelled
        self._ready: collections.deque[_Call] = collections.deque()  # may have cancelled ones
        self._running = False
        self._wake = threading.Event()
        self._workers: list[_Worker] = []  # used only by the pool's thread

    def add(self, batch: Batch, request: dict[str, Any], inputs: Inputs) -> Job[Any]:
        """Returns the future of a batch of one call. Call it within `Tracker.submitting`."""
        stored = Stored(batch, 0)
        future: Job[Any] = Job(self, Status(0, pooled=True), stored)
        call = _Call(future, stored, request, inputs)
        with self._lock:
            self._calls[future] = call
            if not self._running:
                self._running = True
                running = contextlib.ExitStack()
                running.enter_context(self._tracker.keep_running())
                threading.Thread(
                    target=self._run, args=(running,), name="xce-pool", daemon=True
                ).start()
        self._enqueue_after(call, list(inputs.futures.values()))
        return future

    def cancel(self, jobs: Iterable[Job[Any]]) -> None:
        for future in jobs:
            with self._lock:
                call = self._calls.pop(future, None)
            if call is not None:
                future._status.state = "KILLED"
                concurrent.futures.Future.cancel(future)
                future.set_running_or_notify_cancel()
                if future.id == 0:
                    _release(call)
        self.wake()

    def cancel_waiting(self) -> None:
        with self._lock:
            waiting = [future for future in self._calls if future.id == 0]
            self._ready.clear()
        self.cancel(waiting)

    def cancel_all(self) -> None:
        with self._lock:
            futures = list(self._calls)
        self.cancel(futures)

    def wake(self) -> None:
        self._wake.set()

    def _enqueue_after(self, call: _Call, awaited: list[Job[Any]]) -> None:
        while awaited:
            if not (future := awaited.pop()).done():
                future.add_done_callback(lambda _: self._enqueue_after(call, awaited))
                return
        with self._lock:
            self._ready.append(call)
        self.wake()

    def _run(self, running: contextlib.ExitStack) -> None:
        with running:
            while True:
                self._wake.clear()
                try:
                    for worker in list(self._workers):
                        self._check(worker)
                    self._dispatch()
                except Exception as error:
                    self._fail_all(error)
                with self._lock:
                    if not self._calls and not self._workers:
                        self._ready.clear()
                        self._running = False
                        return
                # A pending or an idle job is looked at too, since nothing reports its start.
                newest = max((worker.changed_at for worker in self._workers), default=None)
                self._wake.wait(None if newest is None else pause_s(time.monotonic() - newest))

    def _fail_all(self, error: Exception) -> None:
        while self._workers:
            self._workers.pop().job.cancel()
        with self._lock:
            calls = list(self._calls.values())
        for call in calls:
            self._finish(call, error)

    def _check(self, worker: _Worker) -> None:
        ended, call = worker.job.done(), worker.call
        if call is not None and _finished_calls(worker) == worker.given:
            worker.call, worker.changed_at = None, time.monotonic()
            self._finish(call, job_info({"id": worker.job.id, "state": "RUNNING", "attempt": 1}))
        elif call is not None and call.future.cancelled():
            worker.job.cancel()
            worker.call, worker.stopping = None, True
            _release(call)
        if ended:
            self._workers.remove(worker)
            remove(self._workspace.calls / worker.folder)
            self._after_end(worker)
        elif worker.started_at is None and worker.job.state == "RUNNING":
            worker.started_at = time.monotonic()
        elif worker.call is None and worker.started_at is not None:
            limit_s = worker.job._status.time_limit_s
            if limit_s and worker.given:
                if time.monotonic() - worker.started_at > limit_s * _OPEN_SHARE:
                    self._stop(worker)

    def _after_end(self, worker: _Worker) -> None:
        call, job = worker.call, worker.job
        outcome = None if job.cancelled() else job.exception() or job.result()
        if outcome is None or (isinstance(outcome, JobInfo) and outcome.state == "COMPLETED"):
            if call is not None:  # the job was idle for too long, and has not seen it
                with self._lock:
                    call.future._status.id, call.future._status.state = 0, "PENDING"
                    self._ready.appendleft(call)
            return
        if call is None and worker.given == 0 and not worker.stopping:
            call = self._take(worker.request)  # otherwise jobs would fail for ever
        if call is not None:
            call.future._status.id = job.id
            self._finish(call, outcome)

    def _dispatch(self) -> None:
        """Gives the oldest calls to idle jobs, and starts and stops jobs to suit the others."""
        free = [worker for worker in self._workers if worker.call is None and not worker.stopping]
        for worker in [worker for worker in free if worker.job.state == "RUNNING"]:
            if call := self._take(worker.request, worker):
                free.remove(worker)
                self._give(worker, call)
        unserved = []
        for call in self._oldest(self._size):
            suitable = (worker for worker in free if worker.request == call.request)
            if starting := next(suitable, None):
                free.remove(starting)
            else:
                unserved.append(call)
        for call in unserved:
            if len(self._workers) < self._size:
                self._start(call)
            elif free and not any(worker.stopping for worker in self._workers):
                self._stop(free.pop())
        # An idle job must not keep the executor's other jobs from starting.
        wanted = bool(self._calls) or self._tracker.is_open()
        if free and self._tracker.has_pending(other_than=_WorkerTask):
            wanted = False
        for worker in free:
            if worker.started_at is None or not wanted:
                self._stop(worker)

    def _oldest(self, count: int) -> list[_Call]:
        found: list[_Call] = []
        with self._lock:
            while self._ready and len(found) < count:
                if (call := self._ready.popleft()).future in self._calls:
                    found.append(call)
            self._ready.extendleft(reversed(found))
        return found

    def _take(self, request: dict[str, Any], worker: _Worker | None = None) -> _Call | None:
        """Removes one of the oldest calls that needs such a job."""
        with self._lock:
            for call in self._oldest(self._size):
                if call.request == request:
                    self._ready.remove(call)
                    if worker is not None:
                        call.future._status.id = worker.job.id
                        call.future._status.state = "RUNNING"
                    return call
        return None

    def _start(self, call: _Call) -> None:
        workspace = self._workspace
        folder = workspace.calls / f"pool-{uuid.uuid4().hex}"
        try:
            folder.mkdir(mode=0o700)
            for name in ("queue", "done"):
                create(folder / name).close()
            runtime = workspace.share(_script.compiled_runtime())
            script = _script.from_folder(runtime, "serve_pool", str(folder), str(workspace.logs))
            request = workspace.with_output({**call.request, "script": script})
            job_id = self._connection.submit_once(request, workspace.new_submit_key())
        except Exception as error:
            remove(folder)
            self._finish(self._take(call.request) or call, error)
            self.wake()
            return
        [job] = self._tracker.track([(job_id, _WorkerTask())])
        job.add_done_callback(lambda _: self.wake())
        self._workers.append(_Worker(job, call.request, str(folder), time.monotonic()))

    def _give(self, worker: _Worker, call: _Call) -> None:
        batch, now = call.stored.batch, time.monotonic()
        call.future._status.log = self._workspace.logs / f"{batch.directory.name}.out"
        try:
            if call.inputs.futures:
                with create(batch.file(0, "inputs")) as out:
                    out.write(call.inputs.describe(call.inputs.futures))
            _append(worker, batch.directory.name)
        except OSError as error:
            worker.job.cancel()
            worker.stopping = True
            self._finish(call, error)
            return
        worker.call, worker.given, worker.changed_at = call, worker.given + 1, now
        worker.started_at = worker.started_at or now

    def _stop(self, worker: _Worker) -> None:
        if not worker.stopping:
            worker.stopping = True
            with contextlib.suppress(OSError):
                if worker.job.state == "RUNNING":
                    return _append(worker, "")
            worker.job.cancel()

    def _finish(self, call: _Call, outcome: JobInfo | BaseException) -> None:
        with self._lock:
            cancelled = self._calls.pop(call.future, None) is None
        if cancelled:
            _release(call)
        else:
            self._tracker.defer(functools.partial(self._complete, call, outcome))

    def _complete(self, call: _Call, outcome: JobInfo | BaseException) -> None:
        """Runs on the collector's thread."""
        future = call.future
        future.set_running_or_notify_cancel()
        try:
            if isinstance(outcome, BaseException):
                raise outcome
            call.stored.collect(outcome, functools.partial(self._explain, call, outcome))
            complete = functools.partial(future.set_result, call.stored.outcome(0))
            future._status.state = "COMPLETED"
        except BaseException as error:
            complete = functools.partial(future.set_exception, error)
            ended = isinstance(error, JobFailed) and error.job and error.job.ended
            future._status.state = error.job.state if ended else "FAILED"  # type: ignore[attr-defined]
        _release(call)
        complete()

    def _explain(self, call: _Call, job: JobInfo) -> str:
        logs, log = self._workspace.logs, call.future._status.log
        if log is not None and log.exists():
            return output_tail(self._connection, job, log)
        tail = functools.partial(output_tail, self._connection, job, logs / f"{job.id}.out")
        if missed_folder(job, logs, tail):
            return f"max_workers needs a shared folder: {FOLDER_ADVICE}"
        return explain(job, tail)


def _finished_calls(worker: _Worker) -> int:
    try:
        with open(os.path.join(worker.folder, "done"), "rb", buffering=0) as done:
            return done.seek(0, os.SEEK_END)
    except OSError:  # then the job fails too
        return -1


def _append(worker: _Worker, line: str) -> None:
    with open(os.path.join(worker.folder, "queue"), "ab", buffering=0) as queue:
        queue.write(f"{line}\n".encode())


def _release(call: _Call) -> None:
    with contextlib.suppress(OSError):
        call.stored.release_unless_needed()
        call.stored.batch.release_calls(0, succeeded=True)
