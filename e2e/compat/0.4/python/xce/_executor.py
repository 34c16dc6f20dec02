"""The concurrent.futures interface."""

from __future__ import annotations

import collections
import concurrent.futures
import copy
import os
import time
import weakref
from collections.abc import Callable, Iterable, Iterator
from types import TracebackType
from typing import Any, TypeVar

from xce import _settings, _workspace
from xce._errors import log
from xce._progress import Bar, Progress, Report
from xce._session import Session
from xce._tasks import CallTask, ChunkTask
from xce._tracker import Job

T = TypeVar("T")

_NOT_FOR_FUNCTIONS = ("array", "command", "script", "args")
_MAX_NAME_CHARS = 64


class Executor(concurrent.futures.Executor):
    """Runs functions and commands as jobs. Thread-safe.

    `settings` apply to every job: cpus=4, gpus=1, memory="2G", time="1h", nodes=2, retries=3, and
    the other fields of a submission in the REST API.

    Arguments, results and output are stored in a private directory in `folder`, which the hosts
    should share. The default is ~/.cache/xce/python.

    With a `key`, jobs and results outlive the program. A later executor with the same key returns
    the existing job for each call that was submitted before.

    Raises Error within seconds if there is no cluster.
    """

    def __init__(
        self,
        *,
        key: str | None = None,
        folder: str | os.PathLike[str] | None = None,
        **settings: Any,
    ) -> None:
        if key is not None and not (isinstance(key, str) and key):
            raise ValueError("key must be a non-empty string")
        self._fields = _settings.merge({}, settings)
        self._session = Session(folder, key or self._fields.get("submit_key"))
        self._origin: Executor | None = None  # keeps the session open for the result of options()
        weakref.finalize(self, self._session.tracker.close).atexit = False

    def options(self, **settings: Any) -> Executor:
        """Returns a view of this executor with other settings. They share futures and shutdown."""
        view = copy.copy(self)
        view._fields = _settings.merge(self._fields, settings)
        view._origin = self
        return view

    def submit(self, fn: Callable[..., T], /, *args: Any, **kwargs: Any) -> Job[T]:
        """Runs fn(*args, **kwargs) as a job."""
        jobs, _ = self._session.start_calls(CallTask, fn, [(args, kwargs)], 1, self._request(fn))
        return jobs[0]

    def map(
        self,
        fn: Callable[..., T],
        *iterables: Iterable[Any],
        timeout: float | None = None,
        chunksize: int | None = None,
        progress: bool | Report = False,
    ) -> Iterator[T]:
        """Submits fn for all items as one array, and returns an iterator over the results.

        Each job runs `chunksize` calls; by default the size suits the cluster. `progress` is True
        for a progress bar, or a function that receives the numbers of finished and of all calls.
        If the iterator raises or is closed, jobs that have not started are cancelled, unless the
        executor has a key.
        """
        if chunksize is not None and chunksize < 1:
            raise ValueError("chunksize must be at least 1")
        if not (isinstance(progress, bool) or callable(progress)):
            raise TypeError("progress must be True, False or a function")
        end = None if timeout is None else time.monotonic() + timeout
        request = self._request(fn)
        no_kwargs: dict[str, Any] = {}
        calls = [(args, no_kwargs) for args in zip(*iterables)]
        jobs, sizes = self._session.start_calls(ChunkTask, fn, calls, chunksize, request)
        counter = None
        if progress is not False and jobs:
            counter = Progress(jobs, sizes, Bar(request["name"]) if progress is True else progress)
        return _results(self._session, collections.deque(jobs), end, counter)

    def run(self, command: _settings.Command, **settings: Any) -> Job[int]:
        """Runs a command as a job. The result is its exit code, and its output is in xce-ID.out."""
        fields = {**self._fields, "command": _settings.command_words(command)}
        request = _settings.submission(_settings.merge(fields, settings))
        job = self._session.start_command(request)
        if request.get("array"):
            log.warning(
                "xce: the returned Future tracks only the first task of array %d; "
                "use xce.Client().wait(%d) to wait for all tasks",
                job.id,
                job.id,
            )
        return job

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        """Refuses new jobs. `cancel_futures` cancels those that have not started."""
        tracker = self._session.tracker
        tracker.close()
        if cancel_futures:
            tracker.cancel_waiting()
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
        if isinstance(exc_val, KeyboardInterrupt) and self._session.workspace.keyed:
            self.detach()
        self.shutdown()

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


def _results(
    session: Session,
    jobs: collections.deque[Job[Any]],
    end: float | None,
    progress: Progress | None,
) -> Iterator[Any]:
    try:
        while jobs:
            values, error = jobs[0].result(None if end is None else end - time.monotonic())
            if progress:  # done callbacks may run after the caller has moved on
                progress.count(jobs[0])
            jobs.popleft()
            yield from values
            if error is not None:
                raise error
    finally:
        if jobs and not session.workspace.keyed:
            session.tracker.cancel_waiting(list(jobs))
