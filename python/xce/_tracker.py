"""The thread that completes futures when their jobs end.

`cancel()` must be able to stop a running job, so a future stays pending in the sense of
concurrent.futures until its job has ended. The collector then claims it with
`set_running_or_notify_cancel()`, after which `cancel()` returns False. The thread that removes a
future from the tracker makes that call, so it happens exactly once.
"""

from __future__ import annotations

import atexit
import concurrent.futures
import contextlib
import dataclasses
import functools
import os
import queue
import threading
from collections.abc import Callable, Iterable, Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

from xce import _conditions, _interrupts
from xce._connection import Connection, is_transient
from xce._errors import Error, log
from xce._future import Job, Status
from xce._job_info import ENDED, RUNNING, JobInfo
from xce._watcher import Listener, Watcher

if TYPE_CHECKING:
    from xce._stored import Stored

_PROMPT_S = 1.0  # how long cancelling may block its caller
_CANCELLED_AT_ONCE = 500


class Task:
    """What the tracker needs to know about one job. The methods run on the collector's thread."""

    stored: Stored | None = None
    keyed = False  # a later run of the program can find the job
    array_id: int | None = None  # the future is that of this whole array

    def blockers(self, job: JobInfo) -> list[Job[Any]]:
        """Returns the futures that must be done before the finished job can be dealt with."""
        return []

    def successor(self, job: JobInfo) -> int | None:
        """Returns the ID of the job to wait for after this finished one, if there is one."""
        return None

    def verdict(self, job: JobInfo) -> JobInfo:
        """Returns the job that decides the outcome, once the last one has ended."""
        return job

    def result(self, job: JobInfo) -> Any:
        """Returns or raises the outcome of the finished job."""
        raise NotImplementedError

    def log_file(self, job: JobInfo) -> Path | None:
        """Returns the job's output file, if it is in a folder that the client shares."""
        return None

    def release(self) -> None:
        """Deletes what the job no longer needs."""


@dataclasses.dataclass
class _Entry:
    task: Task
    listener: Listener
    started: bool = False
    blocked: bool = False


class Tracker:
    """Thread-safe. Results are loaded, and done callbacks run, on the collector's thread."""

    def __init__(self, connection: Connection, on_close: Callable[[], None]) -> None:
        self._connection = connection
        self._on_close = on_close
        self.before_interrupt: Callable[[], None] = _nothing
        self._watcher = Watcher()
        # Reentrant, because garbage collection of a `map` iterator cancels futures on any thread.
        self._lock = threading.RLock()
        self._entries: dict[Job[Any], _Entry] = {}
        self._open = True
        self._busy = 0  # threads that are submitting or cancelling
        self._unreachable = False  # a kill is waiting for the cluster
        self._warned = False
        self._work: queue.SimpleQueue[Callable[[], None]] = queue.SimpleQueue()
        self._finished = _conditions.Event()
        self._thread = threading.Thread(target=self._collect, name="xce-collector", daemon=True)
        _live.add(self)
        self._thread.start()

    @contextlib.contextmanager
    def submitting(self) -> Iterator[None]:
        """Keeps the tracker running while a job is submitted. Raises RuntimeError after `close`."""
        with self.keep_running():
            if not self._open:
                raise RuntimeError("cannot schedule new futures after shutdown")
            yield

    def track(self, tasks: Iterable[tuple[int, Task]]) -> list[Job[Any]]:
        """Returns the futures of jobs that were submitted. Call it within `keep_running`."""
        added: dict[Job[Any], _Entry] = {}
        for job_id, task in tasks:
            job: Job[Any] = Job(self, Status(job_id, array_id=task.array_id), task.stored)
            added[job] = _Entry(task, functools.partial(self._on_update, job))
        with self._lock:
            self._entries.update(added)
        self._watcher.watch((job._status.id, entry.listener) for job, entry in added.items())
        return list(added)

    def cancel(self, jobs: Iterable[Job[Any]], kill: bool = True) -> None:
        """Cancels futures and kills their jobs. During an outage, the kills are sent later."""
        with self.keep_running():
            cancelled = []
            for job in jobs:
                if concurrent.futures.Future.cancel(job) and (entry := self._remove(job)):
                    job.set_running_or_notify_cancel()  # wakes wait() and as_completed()
                    if not (kill and entry.started):  # otherwise it may still end in another way
                        self._watcher.unwatch(job._status.id, entry.listener)
                    with self._lock:
                        if kill and job.state not in ENDED:
                            job._status.state = "KILLED"
                    cancelled.append((job.id, entry.task))
            if cancelled and kill:
                self._kill([job_id for job_id, task in cancelled if not task.array_id])
                self._kill([job_id for job_id, task in cancelled if task.array_id], arrays=True)
                for _, task in cancelled:
                    self._work.put(task.release)

    def cancel_waiting(self, jobs: Sequence[Job[Any]] | None = None) -> None:
        """Cancels those of `jobs` (default: all) that have not started."""
        with self.keep_running():
            with self._lock:
                entries = [(job, self._entries.get(job)) for job in jobs or list(self._entries)]
            waiting = [job for job, entry in entries if entry and not entry.started]
            # Events lag behind the cluster, so ask again just before each kill.
            for start in range(0, len(waiting), _CANCELLED_AT_ONCE):
                part = waiting[start : start + _CANCELLED_AT_ONCE]
                started = self._started([job._status.id for job in part])
                self.cancel(job for job in part if job._status.id not in started)

    def detach(self) -> None:
        """Closes the tracker and cancels its futures, but leaves their jobs alone."""
        self.close()
        with self._lock:
            jobs = list(self._entries)
        self.cancel(jobs, kill=False)

    def interrupt(self) -> None:
        """Closes the tracker, cancels its futures, and kills the jobs that have no key."""
        with self.keep_running():
            self.close()
            self.before_interrupt()
            with self._lock:
                keyed = [job for job, entry in self._entries.items() if entry.task.keyed]
                others = [job for job, entry in self._entries.items() if not entry.task.keyed]
            if keyed:
                names = _interrupts.name_jobs(job.id for job in keyed)
                log.warning("xce: interrupted; leaving %s for the next run with this key", names)
            if others:
                names = _interrupts.name_jobs(job.id for job in others)
                log.warning("xce: interrupted; killing %s", names)
            self.cancel(keyed, kill=False)
            self.cancel(others)

    def unfinished_ids(self) -> list[int]:
        with self._lock:
            return [job.id for job in self._entries]

    def close(self) -> None:
        """Refuses new jobs. The tracker stops when the others have ended. Does not block."""
        self._open = False
        self._work.put(_nothing)

    def join(self) -> None:
        """Waits until a closed tracker has stopped, unless a done callback is the caller."""
        if threading.current_thread() is not self._thread and self in _live:
            while not self._finished.wait(_interrupts.WAIT_SLICE_S):
                pass

    def is_open(self) -> bool:
        return self._open

    def has_pending(self, other_than: type[Task]) -> bool:
        with self._lock:
            others = (
                job for job, each in self._entries.items() if type(each.task) is not other_than
            )
            return any(job.state == "PENDING" for job in others)

    def defer(self, work: Callable[[], None]) -> None:
        """Runs `work` on the collector's thread. Call it within `keep_running`."""
        self._work.put(work)

    @contextlib.contextmanager
    def keep_running(self) -> Iterator[None]:
        with self._lock:
            self._busy += 1
        try:
            yield
        finally:
            with self._lock:
                self._busy -= 1
                if not self._open:
                    self._work.put(_nothing)

    def _remove(self, job: Job[Any]) -> _Entry | None:
        with self._lock:
            return self._entries.pop(job, None)

    def _started(self, ids: list[int]) -> set[int]:
        """Returns those of the jobs that have started, or none if the cluster does not answer."""
        if not self._unreachable:
            with contextlib.suppress(Error):
                rows = self._connection.rows_of(ids, _PROMPT_S, states=RUNNING + ENDED)
                return {row["id"] for row in rows}
        return set()

    def _kill(self, ids: list[int], arrays: bool = False) -> None:
        if not ids:
            return

        def kill_patiently() -> None:
            try:
                self._connection.kill(ids, whole_array=arrays)
            finally:
                self._unreachable = False

        try:
            if not self._unreachable:
                self._connection.kill(ids, _PROMPT_S, whole_array=arrays)
                return
        except Error as error:
            if not is_transient(error):
                log.warning("xce: cannot kill job %d: %s", ids[0], error)
                return
        if not self._unreachable and not self._open:
            names = _interrupts.name_jobs(ids)
            log.warning("xce: waiting for the cluster, in order to kill %s", names)
        self._unreachable = True
        self._work.put(kill_patiently)

    def _on_update(self, job: Job[Any], update: JobInfo | Exception) -> None:
        """Runs on the watcher's thread."""
        entry = self._entries.get(job)
        if entry and isinstance(update, JobInfo) and update.attempt > 0:
            entry.started = True
        if isinstance(update, Exception) or update.ended:
            self._work.put(functools.partial(self._finish, job, update))
            return
        with self._lock:
            job._status.time_limit_s = update.fields.get("time_limit_s")
            if not job.cancelled():
                is_partly_done = entry and entry.started and entry.task.array_id
                job._status.state = "RUNNING" if is_partly_done else update.state
        if update.why == "no_host" and not self._warned:
            self._warned = True
            log.warning("xce: job %d is waiting for a suitable host: %s", job.id, update.reason)

    def _collect(self) -> None:
        try:
            while not self._is_drained():
                try:
                    self._work.get()()
                except BaseException:  # such as SystemExit from a done callback
                    log.exception("xce: error while completing a future")
            self._on_close()
        finally:
            self._watcher.join()
            self._connection.close()
            self._finished.set()
            _live.discard(self)

    def _is_drained(self) -> bool:
        with self._lock:
            return not (self._open or self._entries or self._busy) and self._work.empty()

    def _finish(self, job: Job[Any], update: JobInfo | Exception) -> None:
        entry = self._entries.get(job)
        if isinstance(update, JobInfo) and update.id != job._status.id:  # the job was replaced
            return
        if entry is None:
            if isinstance(update, JobInfo):
                job._status.state = update.state
            return
        if isinstance(update, JobInfo):
            if self._is_blocked(job, entry, update):
                return
            try:
                if (successor := entry.task.successor(update)) is not None:
                    self._replace(job, entry, successor)
                    return
                update = entry.task.verdict(update)
            except Exception as error:
                job._status.state, update = update.state, error
        if self._remove(job) is None:
            return
        if not job.set_running_or_notify_cancel():
            entry.task.release()
            return
        try:
            if isinstance(update, Exception):
                raise update
            job._status.state, job._status.log = update.state, entry.task.log_file(update)
            complete = functools.partial(job.set_result, entry.task.result(update))
        except BaseException as error:
            complete = functools.partial(job.set_exception, error)
        with contextlib.suppress(OSError):
            entry.task.release()
        complete()

    def _is_blocked(self, job: Job[Any], entry: _Entry, update: JobInfo) -> bool:
        """If the task waits for other futures, each of them has `_finish` try again."""
        blockers = entry.task.blockers(update)
        if blockers and not entry.blocked:
            entry.blocked = True
            again = functools.partial(self._finish, job, update)
            for blocker in blockers:
                blocker.add_done_callback(lambda _: self._work.put(again))
        return bool(blockers)

    def _replace(self, job: Job[Any], entry: _Entry, job_id: int) -> None:
        with self._lock:
            tracked = job in self._entries
            if tracked:
                job._status.id = job_id
                if not entry.task.array_id:
                    job._status.state = "PENDING"
                    entry.started = entry.blocked = False
                self._watcher.watch([(job_id, entry.listener)])
        if not tracked and not entry.task.array_id:
            self._kill([job_id])


def _nothing() -> None:
    """Wakes the collector, so that it checks whether it can stop."""


_live: set[Tracker] = set()
os.register_at_fork(after_in_child=_live.clear)


@atexit.register
def _wait_for_all() -> None:
    """As with the standard executors, the interpreter waits for all futures, until Ctrl-C."""
    trackers = list(_live)
    for tracker in trackers:
        tracker.close()
    if _interrupts.ended_program():
        _stop(trackers)
    try:
        for tracker in trackers:
            tracker.join()
    except KeyboardInterrupt:
        _stop(trackers)


def _stop(trackers: list[Tracker]) -> None:
    for tracker in trackers:
        tracker.interrupt()
    for tracker in trackers:
        tracker.join()
