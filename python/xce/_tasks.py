"""What a job's end means for its future: the exit code of a command, or results of functions.

A job that could not make its calls is replaced. If it could not use the folder, the new job has
the calls in its script. If a future among its arguments was not ready, because that future's own
job was replaced, the same job is submitted again.
"""

from __future__ import annotations

import contextlib
import dataclasses
import functools
import marshal
import math
import os
from collections.abc import Callable
from pathlib import Path
from typing import Any

from xce import _arrays, _host_runner, _inputs, _script
from xce import _host_records as records
from xce._batch import Batch
from xce._connection import Connection
from xce._errors import Error, JobFailed, log
from xce._future import Job, has_failed
from xce._inline import Inline
from xce._job_info import JobInfo
from xce._stored import Stored
from xce._tracker import Task
from xce._workspace import replacing

_TAIL_BYTES = 2000
_TAIL_PATIENCE_S = 3
FOLDER_ADVICE = "set Executor(folder=...) to a directory that all hosts share"
_UNWRITABLE_OUTPUT = ("output_file_unwritable", "error_file_unwritable", "output_disk_full")
_NOT_FOUND_CODE = 127
_NO_CALL_CODES = (_host_runner.NO_FILES_CODE, _host_runner.NO_INPUTS_CODE)


class CommandTask(Task):
    def __init__(self, keyed: bool) -> None:
        self.keyed = keyed

    def result(self, job: JobInfo) -> int:
        if job.state not in ("COMPLETED", "FAILED") or job.exit_signal or job.exit_code is None:
            raise JobFailed(job.describe(), job)
        return job.exit_code


class ArrayTask(CommandTask):
    """Follows one task at a time: the first, and then the last unfinished one."""

    array_id: int

    def __init__(self, keyed: bool, connection: Connection, array_id: int) -> None:
        super().__init__(keyed)
        self.array_id = array_id
        self._connection = connection
        self._deciding: JobInfo | None = None

    def first_id(self) -> int:
        first = _arrays.first_task(self._connection, self.array_id, math.inf)
        return first.id if first else self.array_id

    def successor(self, job: JobInfo) -> int | None:
        self._deciding = task = _arrays.deciding_task(self._connection, self.array_id, math.inf)
        return None if task is None or task.ended else task.id + task.tasks - 1

    def verdict(self, job: JobInfo) -> JobInfo:
        return self._deciding or job


@dataclasses.dataclass
class Submission:
    """What the tasks of one `submit` or `map` share."""

    connection: Connection
    inline: Inline
    batch: Batch
    request: dict[str, Any]  # without the script and the default output file, and not resolved
    inputs: _inputs.Inputs
    warned: bool = False

    def resolved(self) -> dict[str, Any]:
        return _inputs.resolve(self.request, self.inputs.dependencies(self.batch.sizes == [1]))

    def from_folder(self, indices: list[int]) -> dict[str, Any]:
        """Returns the request for a job that reads these tasks from the batch's directory."""
        batch, shared = self.batch, len(self.batch.sizes) > 1
        runtime = batch.workspace.share(_script.compiled_runtime())
        request = batch.workspace.with_output(self.resolved())
        arguments = str(batch.directory), shared, batch.keyed
        request["script"] = _script.from_folder(runtime, "run_from_folder", *arguments)
        return {**request, "array": indices} if shared else request

    def awaited(self) -> list[Job[Any]]:
        """Returns the futures that the calls need, as arguments or through `afterok`."""
        after = [job for job in self.request.get("afterok", ()) if isinstance(job, Job)]
        return [*self.inputs.futures.values(), *after]


class ChunkTask(Task):
    """Its result is the `Stored` outcomes of its calls."""

    stored: Stored

    def __init__(self, submission: Submission, index: int) -> None:
        self.stored = Stored(submission.batch, index)
        self.keyed = submission.batch.keyed
        self._submission = submission
        self._batch = submission.batch
        self._index = index
        self._repeated = False
        self._succeeded = False

    def submit_inline(self, replaces: bool) -> int | None:
        """Submits the task with its calls in the script. Returns None if they do not fit."""
        submission, record = self._submission, f"{self._index}.inline"
        job_id = self._batch.recorded_id(record)
        if job_id is None:
            base = submission.resolved()
            if replaces:
                base = {name: v for name, v in base.items() if name not in ("hold", "dependencies")}
            request = submission.inline.request(self._batch, self._index, base, self._inputs())
            if request is None:
                return None
            job_id = self._batch.submit(submission.connection, request, record)
        self.stored.inline = True
        return job_id

    def blockers(self, job: JobInfo) -> list[Job[Any]]:
        if job.why not in ("never_dependency", "launch") and job.exit_code not in _NO_CALL_CODES:
            return []
        awaited = self._submission.awaited()
        if job.why == "never_dependency" and any(map(has_failed, awaited)):
            return []
        return [future for future in awaited if not future.done()]

    def successor(self, job: JobInfo) -> int | None:
        if job.state == "COMPLETED" or self.stored.inline:
            return None
        if not self._repeated:
            record = f"{self._index}.again"
            if self._batch.recorded_id(record) or self._missed_inputs(job):
                self._repeated = True
                return self._batch.recorded_id(record) or self._submit_again(record)
        if self._batch.recorded_id(f"{self._index}.inline") or self._missed_folder(job):
            return self._replace_with_inline(job)
        return None

    def result(self, job: JobInfo) -> Any:
        submission = self._submission
        if job.why == "never_dependency" and self._batch.sizes == [1]:
            if (error := submission.inputs.first_failure()) is not None:
                raise error
        if self.stored.inline:
            submission.inline.fetch(job, self._batch, self._index)
        contents = self.stored.collect(job, lambda: explain(job, self._tail_of(job)))
        values = sum(kind == records.VALUE for kind, _, _ in contents.outcomes)
        self._succeeded = values == self.stored.calls
        if contents.note and not submission.warned:
            submission.warned = True
            log.warning(
                "xce: a call in job %d changed %s, so the next call got a new interpreter. If the "
                "calls may share such state, pass isolate=False to make the map faster.",
                job.id,
                contents.note,
            )
        return self.stored

    def log_file(self, job: JobInfo) -> Path | None:
        file = Path(job.fields.get("stdout_file") or "")
        return file if file.parent == self._batch.workspace.logs else None

    def release(self) -> None:
        self.stored.release_unless_needed()
        self._batch.release_calls(self._index, self._succeeded)

    def _inputs(self) -> bytes:
        """Describes the futures among this task's arguments, as they are now."""
        inputs, file = self._submission.inputs, self._batch.file(self._index, "inputs")
        return inputs.describe(marshal.loads(file.read_bytes()) if inputs.futures else ())

    def _submit_again(self, record: str) -> int:
        if self._submission.inputs.futures:
            described = self._inputs()
            with replacing(self._batch.file(self._index, "inputs")) as out:
                out.write(described)
        request = self._submission.from_folder([self._index])
        request.pop("hold", None)
        return self._batch.submit(self._submission.connection, request, record)

    def _replace_with_inline(self, job: JobInfo) -> int:
        job_id = self.submit_inline(replaces=True)
        host = job.hosts[0] if job.hosts else "?"
        if job_id is None:
            raise JobFailed(
                f"job {job.id} cannot read {self._batch.directory} on host {host}, and the "
                "arguments and your modules are too large to send through the controllers instead "
                f"(the limit is 750 KiB); {FOLDER_ADVICE}, or snapshot=False if the host has them",
                job,
            )
        if not self._submission.inline.needed:
            self._submission.inline.needed = True
            log.warning(
                "xce: host %s cannot access %s, so function arguments are sent through the "
                "controllers instead. To avoid this, %s.",
                host,
                self._batch.directory.parents[2],
                FOLDER_ADVICE,
            )
        return job_id

    def _missed_inputs(self, job: JobInfo) -> bool:
        if job.why == "never_dependency":
            awaited = self._submission.awaited()
            return bool(awaited) and all(future.state == "COMPLETED" for future in awaited)
        code, text = _host_runner.NO_INPUTS_CODE, _host_runner.NO_INPUTS_TEXT
        return job.exit_code == code and self._made_no_call() and text in self._tail_of(job)()

    def _missed_folder(self, job: JobInfo) -> bool:
        logs = self._batch.workspace.logs
        return missed_folder(job, logs, self._tail_of(job)) and self._made_no_call()

    def _made_no_call(self) -> bool:
        return not self._batch.file(self._index, "result").exists()

    def _tail_of(self, job: JobInfo) -> Callable[[], str]:
        return functools.partial(output_tail, self._submission.connection, job, self.log_file(job))


class CallTask(ChunkTask):
    """A chunk of one call. Its result is that call's value."""

    def result(self, job: JobInfo) -> Any:
        return super().result(job).outcome(0)


def missed_folder(job: JobInfo, logs: Path, tail: Callable[[], str]) -> bool:
    """Whether the job failed before it called anything, because it could not use the folder."""
    if job.why == "launch":
        file = job.reason_arguments.get("file", "")
        return job.reason_code in _UNWRITABLE_OUTPUT and file.startswith(str(logs))
    return job.exit_code == _host_runner.NO_FILES_CODE and _host_runner.NO_FILES_TEXT in tail()


def explain(job: JobInfo, tail: Callable[[], str]) -> str:
    """Returns what to add to the description of a job that has left no result."""
    if job.why == "launch" and job.exit_code == _NOT_FOUND_CODE:
        return f"Each host needs {_script.needed_python()}."
    return tail()


def output_tail(connection: Connection, job: JobInfo, file: Path | None) -> str:
    """Returns the end of the job's output, from `file` if it exists and otherwise from its host."""
    tail = b""
    with contextlib.suppress(OSError, Error):
        if file and file.exists():
            with open(file, "rb") as output:
                output.seek(max(0, os.path.getsize(file) - _TAIL_BYTES))
                tail = output.read(_TAIL_BYTES)
        elif job.fields.get("stdout_file") and job.state != "LOST":
            for data in connection.output(job.id, "stdout", _TAIL_PATIENCE_S):
                tail = (tail + data)[-_TAIL_BYTES:]
    return tail.decode(errors="replace")
