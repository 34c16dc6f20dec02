"""Submits commands and calls for one executor, or finds the jobs that its key already has."""

from __future__ import annotations

import collections
import threading
import uuid
from collections.abc import Callable
from os import PathLike
from typing import Any

from xce import _chunks, _runner, _script, _workspace
from xce._batch import Batch
from xce._connection import connect
from xce._fingerprint import fingerprint
from xce._inline import Inline
from xce._tasks import ChunkTask, CommandTask, Submission
from xce._tracker import Job, Tracker


class Session:
    """Thread-safe. It stops when its tracker has been closed and all its jobs have ended."""

    def __init__(self, folder: str | PathLike[str] | None, key: str | None) -> None:
        self._connection = connect()
        try:
            cluster_id = self._connection.call("clusterstatus")["cluster_id"]
            self.workspace = _workspace.Workspace(_workspace.private_root(folder), cluster_id, key)
            self.workspace.sweep(self._connection)
        except BaseException:
            self._connection.close()
            raise
        self._inline = Inline(self._connection)
        self._lock = threading.Lock()
        self._seen: collections.Counter[str] = collections.Counter()
        self.tracker = Tracker(self._connection, self._on_close)

    def start_command(self, request: dict[str, Any]) -> Job[int]:
        with self.tracker.submitting():
            if self.workspace.keyed and "submit_key" not in request:
                name = self._batch_name(request["command"], request)
                batch = Batch.find(self.workspace, name) or Batch.create(self.workspace, name)
                job_id = batch.submit(self._connection, request)
            else:
                request = {"submit_key": uuid.uuid4().hex, **request}
                job_id = self._connection.call("jobsub", **request)["id"]
            return self.tracker.track([(job_id, CommandTask())])[0]

    def start_calls(
        self,
        kind: type[ChunkTask],
        function: Callable[..., Any],
        calls: _runner.Calls,
        chunksize: int | None,
        request: dict[str, Any],
    ) -> tuple[list[Job[Any]], list[int]]:
        """Returns one future per chunk, and the number of calls in each."""
        with self.tracker.submitting():
            if not calls:
                return [], []
            name = self._batch_name((function, calls), request)
            batch = Batch.find(self.workspace, name)
            if batch is None:
                size = chunksize or _chunks.automatic_size(self._connection, len(calls), request)
                if len(calls) > size * _chunks.MAX_JOBS:
                    raise ValueError(
                        f"map() would submit more than {_chunks.MAX_JOBS} jobs; increase chunksize"
                    )
                chunks = [calls[start : start + size] for start in range(0, len(calls), size)]
                batch = Batch.create(self.workspace, name, function, chunks)
            if chunksize is None and request.get("time_limit_s"):
                request = {**request, "time_limit_s": request["time_limit_s"] * batch.sizes[0]}
            try:
                return self._start_batch(kind, batch, request), batch.sizes
            except BaseException:
                if not batch.keyed:
                    _workspace.remove(batch.directory)
                raise

    def _start_batch(
        self, kind: type[ChunkTask], batch: Batch, request: dict[str, Any]
    ) -> list[Job[Any]]:
        submission = Submission(self._connection, self._inline, batch, request, self.workspace.logs)
        tasks = [kind(submission, index) for index in range(len(batch.sizes))]
        ids: dict[int, int] = {}
        if self._inline.needed and not batch.keyed:  # a key must find its jobs in the same way
            inline = ((index, task.submit_inline()) for index, task in enumerate(tasks))
            ids = {index: job_id for index, job_id in inline if job_id is not None}
        if indices := [index for index in range(len(tasks)) if index not in ids]:
            folder = str(batch.directory)
            script = _script.script(_runner.run_from_folder, folder=folder, keyed=batch.keyed)
            request = {"stdout_path": self.workspace.output_pattern(), **request, "script": script}
            if len(tasks) > 1:
                request["array"] = indices
            first_id = batch.submit(self._connection, request)
            ids.update((index, job_id) for job_id, index in enumerate(indices, first_id))
        return self.tracker.track((ids[index], task) for index, task in enumerate(tasks))

    def _batch_name(self, work: object, request: dict[str, Any]) -> str:
        """With a key, the nth submission of the same work has the same name in every run."""
        if not self.workspace.keyed:
            return uuid.uuid4().hex
        digest = fingerprint(work)[:40]
        with self._lock:
            if "submit_key" not in request:  # repeats under a submit key are one job
                self._seen[digest] += 1
            return f"{digest}.{self._seen[digest]}"

    def _on_close(self) -> None:
        self.workspace.close()
        self._inline.clean_hosts()
