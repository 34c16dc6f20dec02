"""Futures as arguments of other calls, and as the dependencies of their jobs."""

from __future__ import annotations

import collections
import concurrent.futures
import contextlib
import io
import marshal
from collections.abc import Iterable, Mapping
from typing import Any

from xce import _host_records as records
from xce._batch import Batch
from xce._errors import JobFailed
from xce._future import Job, has_failed
from xce._host_pickler import Dumper
from xce._stored import CLIENT

DEPENDENCY_KINDS = ("after", "afterok", "afternotok", "afterany", "aftercorr")
_MAX_TASKS_OF_AN_ARRAY = 256  # beyond this, one dependency on the whole array


class Inputs:
    """The futures among the arguments of one `submit` or `map`."""

    def __init__(self) -> None:
        self.futures: dict[str, Job[Any]] = {}
        self._added: set[str] = set()

    def add(self, value: object) -> str | None:
        """If `value` is a future, returns a key that is the same after a keyed restart."""
        if type(value) is not Job:
            return None
        stored = value._stored
        if stored is None:
            raise TypeError(
                f"the future of a command (job {value.id}) cannot be an argument; pass its "
                "result(), or wait for it with options(afterok=future)"
            )
        key = f"{stored.batch.submit_key[-32:]}/{stored.index}/{value._position}"
        self.futures[key] = value
        self._added.add(key)
        return key

    def take_added(self) -> set[str]:
        added, self._added = self._added, set()
        return added

    def describe(self, keys: Iterable[str]) -> bytes:
        """Returns the marshalled `Task.inputs` of _host_calls.py."""
        return marshal.dumps({key: _describe(self.futures[key]) for key in keys})

    def first_failure(self) -> BaseException | None:
        for job in filter(has_failed, self.futures.values()):
            return _failure(job)
        return None

    def dependencies(self, single_call: bool) -> list[dict[str, Any]]:
        """Returns the dependencies on the futures that have no value yet.

        A job that makes other calls too must run even if one of the futures fails. So must a job
        whose argument may come from a job that fails only because of another call.
        """
        batches: dict[Batch, list[Job[Any]]] = collections.defaultdict(list)
        for job in self.futures.values():
            assert job._stored is not None
            if job._status.pooled:  # the cluster does not know when it ends
                concurrent.futures.wait([job])
            else:
                batches[job._stored.batch].append(job)
        found = []
        for batch, jobs in batches.items():
            kind = "afterok" if single_call and max(batch.sizes) == 1 else "afterany"
            awaited = {job.id for job in jobs if not job.done() or has_failed(job)}
            array_id = batch.array_id or 0
            array = set(batch.task_ids) if awaited else set()
            if {job.id for job in jobs} == array:
                found.append(_on_job(kind, array_id))
            elif len(awaited) > _MAX_TASKS_OF_AN_ARRAY and awaited <= array:
                found.append(_on_job("afterany", array_id))
            else:
                found += [_on_task(kind, job_id) for job_id in sorted(awaited)]
        return found


def resolve(request: Mapping[str, Any], more: Iterable[dict[str, Any]] = ()) -> dict[str, Any]:
    """Turns settings such as `afterok` into `dependencies`, with the futures' current job IDs."""
    fields = dict(request)
    found = []
    for kind in DEPENDENCY_KINDS:
        for job in fields.pop(kind, ()):
            if isinstance(job, Job) and job._status.pooled:
                raise ValueError(f"{kind} needs a job, but with max_workers a call has none")
            if isinstance(job, Job) and kind != "aftercorr":
                found.append(_on_task(kind, job.id) if job._stored else _on_job(kind, job.id))
            else:
                found.append(_on_job(kind, _array_or_job_id(job)))
    if needed := list(more):
        if fields.get("any_dependency"):
            raise ValueError("a call with futures as arguments cannot have any_dependency")
        fields.setdefault("dead_dependency", "end")
    if found or needed:
        fields["dependencies"] = [*fields.get("dependencies", ()), *found, *needed]
    return fields


def _array_or_job_id(job: Any) -> Any:
    """The future of a map's first task stands for its array."""
    if not isinstance(job, Job):
        return getattr(job, "id", job)
    batch = job._stored.batch if job._stored else None
    return batch.array_id if batch and batch.array_id and job.id == batch.task_ids[0] else job.id


def _on_job(kind: str, job_id: int) -> dict[str, Any]:
    return {"kind": kind, "job_id": job_id}


def _on_task(kind: str, job_id: int) -> dict[str, Any]:
    """The first task of an array from before release 0.8 has the ID of its array."""
    return {**_on_job(kind, job_id), "one_task": True}


def _describe(job: Job[Any]) -> tuple[str | bytes, int, int, bool]:
    assert job._stored is not None
    done = job.done()
    if done and has_failed(job):
        return _failure_file(_failure(job)), 0, job.id, True
    return job._stored.pin(), job._position, job.id, done


def _failure(job: Job[Any]) -> BaseException:
    error = None if job.cancelled() else job.exception()
    return error or JobFailed(f"job {job.id}, whose result is an argument, was cancelled")


def _failure_file(error: BaseException) -> bytes:
    """Returns a result file whose only call raised `error`."""
    out, pickled = io.BytesIO(), b""
    if type(error) is not JobFailed:  # a host need not have this package
        with contextlib.suppress(Exception):
            pickled = b"".join(Dumper(CLIENT).dump(error))
    text = f"{error.__cause__ or error}".rstrip() + "\n"
    records.write_start(out)
    records.write(out, records.FAILURE, [marshal.dumps((text, pickled))])
    return out.getvalue()
