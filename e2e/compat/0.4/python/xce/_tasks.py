"""What a job's end means for its future: the exit code of a command, or results of functions."""

from __future__ import annotations

import contextlib
import dataclasses
import os
import pickle
from pathlib import Path
from typing import Any

from xce import _runner
from xce._batch import Batch
from xce._connection import Connection
from xce._errors import Error, JobFailed, log
from xce._inline import Inline
from xce._job_info import JobInfo
from xce._tracker import Task

_TAIL_BYTES = 2000
_TAIL_PATIENCE_S = 3
_FOLDER_ADVICE = "set Executor(folder=...) to a directory that all hosts share"


class CommandTask(Task):
    def result(self, job: JobInfo) -> int:
        if job.state not in ("COMPLETED", "FAILED") or job.exit_signal or job.exit_code is None:
            raise JobFailed(job.describe(), job)
        return job.exit_code


@dataclasses.dataclass(frozen=True)
class Submission:
    """What the tasks of one `submit` or `map` share."""

    connection: Connection
    inline: Inline
    batch: Batch
    request: dict[str, Any]  # without the script and the default output file
    logs: Path


class ChunkTask(Task):
    """Its result is the values up to the first call that raised, and that exception or None."""

    def __init__(self, submission: Submission, index: int) -> None:
        self._submission = submission
        self._batch = submission.batch
        self._index = index
        self._record = f"{index}.inline"
        self._is_inline = False
        self._succeeded = False

    def submit_inline(self, without: tuple[str, ...] = ()) -> int | None:
        """Submits the task with its calls in the script. Returns None if they do not fit."""
        job_id = self._batch.recorded_id(self._record)
        if job_id is None:
            base = {name: v for name, v in self._submission.request.items() if name not in without}
            request = Inline.request(self._batch, self._index, base)
            if request is None:
                return None
            job_id = self._batch.submit(self._submission.connection, request, self._record)
        self._is_inline = True
        return job_id

    def resubmit(self, job: JobInfo) -> int | None:
        if self._is_inline or not self._missed_folder(job):
            return None
        job_id = self.submit_inline(without=("hold", "dependencies"))
        if job_id is None:
            raise JobFailed(
                f"job {job.id} cannot read {self._batch.directory} on host {job.hosts[0]}, and the "
                "function's arguments are too large to send through the controllers instead "
                f"(the limit is 750 KiB); {_FOLDER_ADVICE}",
                job,
            )
        if not self._submission.inline.needed:
            self._submission.inline.needed = True
            log.warning(
                "xce: host %s cannot access %s, so function arguments and results are sent through "
                "the controllers instead. To avoid this, %s.",
                job.hosts[0],
                self._batch.directory.parents[2],
                _FOLDER_ADVICE,
            )
        return job_id

    def result(self, job: JobInfo) -> Any:
        if self._is_inline:
            self._submission.inline.fetch(job, self._batch, self._index)
        path = self._batch.file(self._index, "result")
        if job.exit_code in (0, 1) and not path.exists():
            os.listdir(path.parent)  # makes an NFS client refresh its view of the directory
        if not path.exists():
            raise JobFailed(f"{job.describe()}\n{self._output_tail(job)}".strip(), job)
        with path.open("rb") as source:
            values, failure = pickle.load(source)
        self._succeeded = failure is None
        return values, _exception(job, *failure) if failure else None

    def release(self) -> None:
        self._batch.release(self._index, self._succeeded)

    def _missed_folder(self, job: JobInfo) -> bool:
        """Whether the job failed before it called anything, because it could not use the folder."""
        if job.why == "launch":
            return f"cannot write {self._submission.logs}" in job.reason
        code = _runner.NO_FILES_CODE
        return job.exit_code == code and _runner.NO_FILES_TEXT in self._output_tail(job)

    def _output_tail(self, job: JobInfo) -> str:
        file, tail = job.fields.get("stdout_file"), b""
        with contextlib.suppress(OSError, Error):
            if file and Path(file).parent == self._submission.logs and os.path.exists(file):
                with open(file, "rb") as output:
                    output.seek(max(0, os.path.getsize(file) - _TAIL_BYTES))
                    tail = output.read(_TAIL_BYTES)
            elif file and job.state != "LOST":
                for data in self._submission.connection.output(job.id, "stdout", _TAIL_PATIENCE_S):
                    tail = (tail + data)[-_TAIL_BYTES:]
        return tail.decode(errors="replace")


class CallTask(ChunkTask):
    """A chunk of one call. Its result is that call's value."""

    def result(self, job: JobInfo) -> Any:
        values, error = super().result(job)
        if error is not None:
            raise error
        return values[0]


def _exception(job: JobInfo, pickled: bytes, traceback: str) -> Exception:
    """Returns the exception that a call raised, with the job's traceback as its cause."""
    remote = JobFailed(f"in job {job.id}:\n{traceback}", job)
    try:
        error: Exception = pickle.loads(pickled)
    except Exception:  # it could not be pickled, or its constructor needs other arguments
        return remote
    error.__cause__ = remote
    return error
