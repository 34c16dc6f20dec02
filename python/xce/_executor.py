"""The concurrent.futures interface."""

from __future__ import annotations

import collections
import concurrent.futures
import copy
import itertools
import operator
import os
import time
import weakref
from collections.abc import Callable, Iterable, Iterator
from types import TracebackType
from typing import Any, TypeVar

from xce import _interrupts, _items, _pool, _settings, _workspace
from xce._calls import Calls
from xce._errors import log
from xce._future import Job
from xce._progress import Bar, Progress, Report
from xce._session import Session
from xce._stored import Stored

T = TypeVar("T")
_Arguments = tuple[tuple[Any, ...], dict[str, Any]]

_NOT_FOR_FUNCTIONS = ("array", "command", "script", "args", "sheet")
_MAX_NAME_CHARS = 64


class Executor(concurrent.futures.Executor):
    """Runs functions and commands as jobs. Thread-safe.

    `settings` apply to every job: cpus=4, gpus=1, memory="2G", time="1h", nodes=2, retries=3, and
    the other fields of a submission in the REST API.

    Arguments, results and output are stored in a private directory in `folder`, which the hosts
    should share. The default is ~/.cache/xce/python.

    With a `key`, jobs and results outlive the program. A later executor with the same key returns
    the existing job for each call that was submitted before. It raises Error instead if you have
    since edited one of your own modules, unless `reuse_edited` is True.

    With `max_workers`, the calls of `submit` share up to that many jobs, whose interpreters stay
    warm, and a map runs up to that many jobs at once.

    Jobs run your own modules as they were at submission, unless `snapshot` is False.

    Raises Error within seconds if there is no cluster.
    """

    def __init__(
        self,
        max_workers: int | None = None,
        *,
        key: str | None = None,
        folder: str | os.PathLike[str] | None = None,
        snapshot: bool = True,
        reuse_edited: bool = False,
        **settings: Any,
    ) -> None:
        if key is not None and not (isinstance(key, str) and key):
            raise ValueError("key must be a non-empty string")
        self._fields = _settings.merge({}, settings)
        key = key or self._fields.get("submit_key")
        if max_workers is not None:
            if operator.index(max_workers) <= 0:
                raise ValueError("max_workers must be greater than 0")
            if key is not None:
                raise ValueError("a key needs a job for each call, so it excludes max_workers")
        self._max_workers = max_workers
        self._session = Session(folder, key, snapshot, max_workers, reuse_edited)
        self._origin: Executor | None = None  # keeps the session open for the result of options()
        weakref.finalize(self, self._session.tracker.close).atexit = False

    def options(self, **settings: Any) -> Executor:
        """Returns a view of this executor with other settings. They share futures and shutdown."""
        view = copy.copy(self)
        view._fields = _settings.merge(self._fields, settings)
        view._origin = self
        return view

    def submit(self, fn: Callable[..., T], /, *args: Any, **kwargs: Any) -> Job[T]:
        """Runs fn(*args, **kwargs) as a job.

        A future anywhere in the arguments stands for its result, and the job waits for it.
        """
        calls, request = Calls(fn, [(args, kwargs)]), self._request(fn)
        if self._session.pool and _pool.can_share(request):
            request["name"] = self._fields.get("name", "xce-pool")
            return self._session.start_pooled(calls, request)
        if self._max_workers and not self._session.pool and _pool.can_share(request):
            request = self._session.in_turn(request, self._max_workers)
        return self._session.start_calls(calls, 1, request, unwrap=True)[0]

    def map(
        self,
        fn: Callable[..., T],
        *iterables: Iterable[Any],
        timeout: float | None = None,
        chunksize: int | None = None,
        buffersize: int | None = None,
        progress: bool | Report = False,
        return_exceptions: bool = False,
        isolate: bool = True,
    ) -> Iterator[T]:
        """Submits fn for all items as one array, and returns an iterator over the results.

        Each job runs `chunksize` calls; by default the size suits the cluster. `progress` is True
        for a progress bar, or a function that receives the numbers of finished and of all calls.
        With `return_exceptions`, a failed call yields its exception instead of raising it.
        Without `isolate`, the calls of a job share the function's objects and all other state.

        With `buffersize`, items are read as the results are consumed, and at most that many jobs
        are ahead of the iterator. They are not an array, and `chunksize` is 1 by default.

        If the iterator raises or is closed, jobs that have not started are cancelled, unless the
        executor has a key.
        """
        end = None if timeout is None else time.monotonic() + timeout
        _check_map(chunksize, progress, buffersize)
        arguments, later, counter = _arguments(iterables), iter(list[Job[Any]]()), None
        if buffersize is None:
            jobs, counter = self._start_map(Calls(fn, [*arguments], isolate), chunksize, progress)
        else:
            later = self._start_chunks(fn, arguments, chunksize or 1, isolate)
            jobs = [*itertools.islice(later, min(buffersize, self._max_workers or buffersize))]
        queue = collections.deque(jobs)
        return _results(self._session, queue, later, end, counter, return_exceptions)

    def map_futures(
        self,
        fn: Callable[..., T],
        *iterables: Iterable[Any],
        chunksize: int | None = 1,
        progress: bool | Report = False,
        isolate: bool = True,
    ) -> list[Job[T]]:
        """Submits fn for all items as one array, as `map` does, and returns one future per item."""
        _check_map(chunksize, progress)
        calls = Calls(fn, [*_arguments(iterables)], isolate, skippable=True)
        jobs, _ = self._start_map(calls, chunksize, progress)
        return [
            item for job in jobs for item in (_items.futures_of(job) if _size(job) > 1 else [job])
        ]

    def run(self, command: _settings.Command, **settings: Any) -> Job[int]:
        """Runs a command as a job. The result is its exit code, and its output is in xce-ID.out.

        For an array, it is that of the first unsuccessful task, once all tasks have ended.
        """
        fields = {**self._fields, "command": _settings.command_words(command)}
        request = _settings.submission(_settings.merge(fields, settings))
        return self._session.start_command(request)

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        """Refuses new jobs. `cancel_futures` cancels those that have not started."""
        tracker, pool = self._session.tracker, self._session.pool
        tracker.close()
        if cancel_futures:
            if pool:
                pool.cancel_waiting()
            tracker.cancel_waiting()
        if pool:
            pool.wake()
        if wait:
            tracker.join()

    def detach(self) -> None:
        """Shuts down without waiting for the jobs, which a later executor finds by the key.

        Unfinished futures count as cancelled in this program.
        """
        self._require_key("detach")
        self._session.tracker.detach()

    def forget(self) -> None:
        """Shuts down, waits for the jobs, and deletes what is stored under the key."""
        self._require_key("forget")
        self.shutdown()
        _workspace.remove(self._session.workspace.calls)

    def __exit__(
        self,
        exc_type: type[BaseException] | None,
        exc_val: BaseException | None,
        exc_tb: TracebackType | None,
    ) -> None:
        tracker = self._session.tracker
        if isinstance(exc_val, KeyboardInterrupt):
            tracker.interrupt()
        elif exc_type is not None and (ids := tracker.unfinished_ids()):
            log.warning(
                "xce: waiting for %s before raising %s; press Ctrl-C to %s",
                _interrupts.name_jobs(ids),
                exc_type.__name__,
                "stop waiting" if self._session.workspace.keyed else "kill the jobs",
            )
        try:
            self.shutdown()
        except KeyboardInterrupt:
            tracker.interrupt()
            raise

    def _start_map(
        self, calls: Calls, chunksize: int | None, progress: bool | Report
    ) -> tuple[list[Job[Any]], Progress | None]:
        request = self._request(calls.function)
        if self._max_workers:
            request.setdefault("array_limit", self._max_workers)
        jobs = self._session.start_calls(calls, chunksize, request, unwrap=calls.skippable)
        if progress is False or not jobs:
            return jobs, None
        report = Bar(request["name"]) if progress is True else progress
        return jobs, Progress(jobs, list(map(_size, jobs)), report)

    def _start_chunks(
        self, fn: Callable[..., Any], arguments: Iterator[_Arguments], size: int, isolate: bool
    ) -> Iterator[Job[Any]]:
        """Submits the next chunk at each step, with the settings that the first one had."""
        request = self._request(fn)
        while chunk := [*itertools.islice(arguments, size)]:
            calls = Calls(fn, chunk, isolate)
            yield from self._session.start_calls(calls, size, request, unwrap=False)

    def _require_key(self, method: str) -> None:
        if not self._session.workspace.keyed:
            raise RuntimeError(f"{method}() requires an executor created with Executor(key=...)")

    def _request(self, fn: Callable[..., Any]) -> dict[str, Any]:
        if not callable(fn):
            raise TypeError(f"{type(fn).__name__!r} object is not callable; use run() for commands")
        for name in _NOT_FOR_FUNCTIONS:
            if name in self._fields:
                raise ValueError(f"the setting '{name}' is only for commands, not Python functions")
        if "submit_key" in self._fields and not self._session.workspace.keyed:
            raise ValueError("for Python functions, use Executor(key=...) instead of submit_key")
        name = str(getattr(getattr(fn, "func", fn), "__name__", "function"))[:_MAX_NAME_CHARS]
        return _settings.submission({"name": name, **self._fields})


def _check_map(chunksize: int | None, progress: object, buffersize: int | None = None) -> None:
    if chunksize is not None and chunksize < 1:
        raise ValueError("chunksize must be at least 1")
    if not (isinstance(progress, bool) or callable(progress)):
        raise TypeError("progress must be True, False or a function")
    if buffersize is None:
        return
    if not isinstance(buffersize, int):
        raise TypeError("buffersize must be an integer or None")
    if buffersize < 1:
        raise ValueError("buffersize must be None or > 0")
    if progress is not False:
        raise ValueError("progress needs the number of items, so it excludes buffersize")


def _arguments(iterables: Iterable[Iterable[Any]]) -> Iterator[_Arguments]:
    no_kwargs: dict[str, Any] = {}
    return ((args, no_kwargs) for args in zip(*iterables))


def _size(job: Job[Any]) -> int:
    assert job._stored is not None
    return job._stored.calls


def _results(
    session: Session,
    jobs: collections.deque[Job[Stored]],
    later: Iterator[Job[Stored]],
    end: float | None,
    progress: Progress | None,
    return_exceptions: bool,
) -> Iterator[Any]:
    try:
        while jobs:
            error = jobs[0].exception(None if end is None else end - time.monotonic())
            if progress:  # done callbacks may run after the caller has moved on
                progress.count(jobs[0])
            job = jobs.popleft()
            jobs.extend(itertools.islice(later, 1))
            outcomes = job.result().outcomes() if error is None else [(None, error)] * _size(job)
            for *values, error in outcomes:
                if error is not None and not return_exceptions:
                    raise error
                yield values.pop() if error is None else error  # keeps no reference to the value
    finally:
        if jobs and not session.workspace.keyed:
            session.tracker.cancel_waiting(list(jobs))
