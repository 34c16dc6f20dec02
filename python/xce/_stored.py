"""The results of one job's calls, from its submission for as long as a future needs them.

A small result file is read and deleted when the job ends. A large one, or one that other jobs
read, stays in the folder, from which later jobs and the iterator of a `map` load its values.
"""

from __future__ import annotations

import contextlib
import io
import os
import threading
import weakref
from collections.abc import Callable, Iterator
from typing import IO, Any

from xce import _host_records as records
from xce import _release_0_4
from xce._batch import Batch
from xce._errors import JobExit, JobFailed
from xce._host_loader import Loader, Scope
from xce._job_info import JobInfo

_SMALL_BYTES = 64 << 10

CLIENT = Scope(in_job=False)
CLIENT.classes, CLIENT.tokens = weakref.WeakValueDictionary(), weakref.WeakKeyDictionary()


class Stored:
    """Thread-safe."""

    def __init__(self, batch: Batch, index: int) -> None:
        self.batch = batch
        self.index = index
        self.calls = batch.sizes[index]
        self.inline = False  # the job has its calls in its script
        self._lock = threading.RLock()
        self._released = False
        self._pinned = False  # another job may read the file
        self._data: bytes | None = None
        self._loaded = 0
        # Set by `collect`:
        self._job: JobInfo
        self._explanation = ""
        self._contents: records.ResultIndex | None = None

    def __del__(self) -> None:
        try:
            self._release()
        except Exception:  # while the interpreter exits, even contextlib may be gone
            pass

    def pin(self) -> str | bytes:
        """Returns the result file for another job: its path, or its content once it is deleted."""
        with self._lock:
            if self._data is not None:
                return self._data
            self._pinned = True
            return str(self.batch.file(self.index, "result"))

    def collect(self, job: JobInfo, output_tail: Callable[[], str]) -> records.ResultIndex:
        """Finds out what the finished job has left."""
        path = self.batch.file(self.index, "result")
        if job.attempt > 0 and not path.exists():
            with contextlib.suppress(OSError):
                os.listdir(path.parent)  # makes an NFS client refresh its view of the directory
        with self._lock:
            try:
                with path.open("rb") as file:
                    if _release_0_4.is_result(file):
                        self._data = _release_0_4.convert_result(file, self.calls, CLIENT)
                    elif not self._pinned and file.seek(0, os.SEEK_END) <= _SMALL_BYTES:
                        file.seek(0)
                        self._data = file.read()
                    source = file if self._data is None else io.BytesIO(self._data)
                    contents = records.ResultIndex(source)
            except FileNotFoundError:
                self._data, contents = b"", records.ResultIndex(io.BytesIO())
            if job.state == "LOST" and not contents.complete:  # its host may have written a part
                contents.outcomes.clear()
            self._job, self._contents = job, contents
            if self._data is None:
                self.batch.workspace.before_close.add(self)
        kinds = {kind for kind, _, _ in contents.outcomes}
        if len(contents.outcomes) < self.calls or records.CRASH in kinds:
            self._explanation = output_tail()
        return contents

    def release_unless_needed(self) -> None:
        """Deletes the file of a job that was cancelled, or whose results are in memory."""
        with self._lock:
            if self._contents is None or self._data is not None:
                self._release()

    def on_workspace_close(self) -> None:
        """The folder may be deleted after the executor's shutdown, so this reads what is unused."""
        with self._lock, contextlib.suppress(OSError, JobFailed):
            if not self._pinned and self._loaded < self.calls:
                with self._open() as file:
                    file.seek(0)
                    self._data = file.read()
                self._release()

    def outcome(self, position: int) -> Any:
        """Returns a call's value, or raises its exception."""
        with self._open() as file:
            if self._has_value(position):
                return self._value(file, position)
            raise self._exception(file, position)

    def outcomes(self) -> Iterator[tuple[Any, BaseException | None]]:
        """Yields each call's value and None, or None and its exception."""
        with self._open() as file:
            for position in range(self.calls):
                yield self._try(file, position)

    def _try(self, file: IO[bytes], position: int) -> tuple[Any, BaseException | None]:
        try:
            if self._has_value(position):
                return self._value(file, position), None
        except Exception as error:
            return None, error
        return None, self._exception(file, position)

    def _has_value(self, position: int) -> bool:
        assert self._contents is not None
        outcomes = self._contents.outcomes
        return position < len(outcomes) and outcomes[position][0] == records.VALUE

    def _value(self, file: IO[bytes], position: int) -> Any:
        assert self._contents is not None
        file.seek(self._contents.outcomes[position][1])
        value = Loader(CLIENT, self._contents.classes).load(file)
        self._loaded += 1
        return value

    def _exception(self, file: IO[bytes], position: int) -> BaseException:
        """Returns the exception that a call raised, with the job's traceback as its cause."""
        job, contents = self._job, self._contents
        assert contents is not None
        self._loaded += 1
        if position >= len(contents.outcomes):
            exited = job.state == "COMPLETED" and contents.identity
            cause = ": its process exited with code 0 before the function returned" * bool(exited)
            return JobFailed(f"{job.describe()}{cause}\n{self._explanation}".strip(), job)
        text, pickled = contents.failure(file, position)
        if contents.outcomes[position][0] == records.CRASH:
            where = job.describe() if job.ended else f"in job {job.id}:"
            return JobFailed(f"{where}\n{text}{self._explanation}".strip(), job)
        remote = JobFailed(f"in job {job.id}:\n{text}", job)
        try:
            error: BaseException = Loader(CLIENT, contents.classes).load(io.BytesIO(pickled))
        except Exception:  # it could not be pickled, or the client lacks its class
            return remote
        if not isinstance(error, Exception) and job.state in ("KILLED", "TIMEOUT", "LOST"):
            return JobFailed(f"{job.describe()}\n{text}", job)  # its signal handler exited
        if type(error) is SystemExit:
            error = JobExit(error, job)
        error.__cause__ = remote
        return error

    def _open(self) -> IO[bytes]:
        assert self._contents is not None
        with self._lock:
            if self._data is not None:
                return io.BytesIO(self._data)
            with contextlib.suppress(FileNotFoundError):
                file = self.batch.file(self.index, "result").open("rb")
                if records.identity(file) == self._contents.identity:
                    return file
                file.close()
        raise JobFailed(f"the result of job {self._job.id} was deleted or replaced", self._job)

    def _release(self) -> None:
        if not self._released:
            self._released = True
            self.batch.release_result(self.index)
