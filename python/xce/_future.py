"""The future of a job, or of one call in a job."""

from __future__ import annotations

import concurrent.futures
import contextlib
import dataclasses
import threading
from collections.abc import Iterable
from pathlib import Path
from typing import TYPE_CHECKING, Any, Literal, Protocol, TypeVar

from xce._conditions import Condition
from xce._connection import connect
from xce._interrupts import WAIT_SLICE_S
from xce._job_info import RUNNING

if TYPE_CHECKING:
    from xce._stored import Stored

T = TypeVar("T")

_OUTPUT_PATIENCE_S = 30


@dataclasses.dataclass
class Status:
    """What is known about a job. The futures of its calls share it."""

    id: int
    state: str = "PENDING"
    log: Path | None = None  # its output, if the client can read the file
    time_limit_s: int | None = None
    pooled: bool = False  # it describes one call in a pool's job, whose ID is 0 until it starts
    array_id: int | None = None  # it describes this whole array, and `id` is one of its tasks


class Owner(Protocol):
    def cancel(self, jobs: Iterable[Job[Any]]) -> None: ...


class Job(concurrent.futures.Future[T]):
    """The future of a job, of one call in a job, or of a command's array."""

    def __init__(
        self, owner: Owner, status: Status, stored: Stored | None = None, position: int = 0
    ) -> None:
        super().__init__()
        self._condition: Condition = Condition()
        self._owner = owner
        # For the package's other modules:
        self._status = status
        self._stored = stored  # None for a command
        self._position = position  # of the call in its job

    @property
    def id(self) -> int:
        """The ID that `xce jobs` shows. With `max_workers`, 0 until the call starts."""
        return self._status.array_id or self._status.id

    @property
    def state(self) -> str:
        """The job's state, as last seen."""
        return self._status.state

    def __repr__(self) -> str:
        return f"<xce.Job {self.id} {'cancelled' if self.cancelled() else self.state}>"

    def running(self) -> bool:
        return super().running() or (self.state in RUNNING and not self.done())

    def cancel(self) -> bool:
        """Kills the job, even if it is running. Returns False if it has ended."""
        self._owner.cancel([self])
        return self.cancelled()

    def exception(self, timeout: float | None = None) -> BaseException | None:
        while timeout is None and threading.current_thread() is threading.main_thread():
            with contextlib.suppress(concurrent.futures.TimeoutError):
                return self._condition.guard(super().exception, WAIT_SLICE_S)
        return self._condition.guard(super().exception, timeout)

    def result(self, timeout: float | None = None) -> T:
        try:
            self.exception(timeout)
            return self._condition.guard(super().result, None)
        finally:
            del self  # an exception's traceback would keep the future alive

    def output(self, stream: Literal["stdout", "stderr"] = "stdout") -> str:
        """Returns what the job has printed so far. Invalid UTF-8 is replaced.

        Standard error goes to "stdout" too, unless the job has a `stderr_path`.
        """
        if stream not in ("stdout", "stderr"):
            raise ValueError(f'stream must be "stdout" or "stderr", not {stream!r}')
        if self._status.log and (stream == "stdout" or self._status.pooled):
            with contextlib.suppress(OSError):
                return self._status.log.read_bytes().decode(errors="replace")
        if self._status.pooled:
            return ""
        with contextlib.closing(connect()) as connection:
            query = {"array_id": self.id} if self._status.array_id else {"ids": [self.id]}
            if self._stored is not None and self._stored.inline:
                stream = "stdout"  # the other file holds the results
            data = b"".join(
                piece
                for job in connection.rows("joblist", _OUTPUT_PATIENCE_S, **query)
                if job["stdout_file"] or job.get("earlier_output")
                for piece in connection.output(job["id"], stream, _OUTPUT_PATIENCE_S)
            )
        return data.decode(errors="replace")


def has_failed(job: Job[Any]) -> bool:
    return job.done() and (job.cancelled() or job.exception() is not None)
