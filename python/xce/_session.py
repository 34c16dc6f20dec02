"""Submits commands and calls for one executor, or finds the jobs that its key already has."""

from __future__ import annotations

import itertools
import uuid
from os import PathLike
from typing import Any

from xce import _chunks, _edits, _inputs, _interrupts, _login, _pool, _workspace
from xce._batch import Batch
from xce._calls import Calls, Writer
from xce._connection import connect
from xce._errors import Error
from xce._future import Job
from xce._inline import Inline
from xce._keys import Keys
from xce._tasks import ArrayTask, CallTask, ChunkTask, CommandTask, Submission
from xce._tracker import Tracker


class Session:
    """Thread-safe. It stops when its tracker has been closed and all its jobs have ended."""

    def __init__(
        self,
        folder: str | PathLike[str] | None,
        key: str | None,
        snapshot: bool,
        max_workers: int | None,
        reuse_edited: bool,
    ) -> None:
        self.connection = connect()
        try:
            cluster_id = self.connection.call("clusterstatus")["cluster_id"]
            self.workspace = _workspace.Workspace(_workspace.private_root(folder), cluster_id, key)
            self.workspace.sweep(self.connection)
            self._keys = None if key is None else Keys(self.workspace, self.connection)
        except BaseException:
            self.connection.close()
            raise
        self._snapshot = snapshot
        self._reuse_edited = reuse_edited
        self._inline = Inline(self.connection)
        self.tracker = Tracker(self.connection, self._on_close)
        self.pool: _pool.Pool | None = None
        self._turns = itertools.count()
        if max_workers is not None and not _login.is_outside():  # a pool needs the folder
            self.pool = _pool.Pool(max_workers, self.connection, self.workspace, self.tracker)
            self.tracker.before_interrupt = self.pool.cancel_all

    def start_command(self, request: dict[str, Any]) -> Job[int]:
        with self.tracker.submitting():
            resolved = _inputs.resolve(request)
            if "submit_key" in request:
                job_id = self.connection.call("jobsub", **resolved)["id"]
            elif self._keys:
                name, notes = self._keys.claim(request["command"], request, _inputs.Inputs())
                batch = Batch.find(self.workspace, name) or Batch.create(
                    self.workspace, name, notes
                )
                job_id = batch.submit(self.connection, resolved)
            else:
                submit_key = uuid.uuid4().hex
                try:
                    job_id = self.connection.submit_once(resolved, submit_key)
                    return self._track_command(job_id, request, keyed=False)
                except KeyboardInterrupt:
                    _interrupts.withdraw(self.connection, submit_key)
                    raise
            return self._track_command(job_id, request, keyed=True)

    def _track_command(self, job_id: int, request: dict[str, Any], keyed: bool) -> Job[int]:
        if request.get("array") or request.get("sheet"):
            array = ArrayTask(keyed, self.connection, job_id)
            return self.tracker.track([(array.first_id(), array)])[0]
        return self.tracker.track([(job_id, CommandTask(keyed))])[0]

    def in_turn(self, request: dict[str, Any], limit: int) -> dict[str, Any]:
        """Without a pool, `limit` chains of jobs keep the number of running calls within it."""
        chain = f".{self.workspace.name[-8:]}.{next(self._turns) % limit}"
        waits = [*request.get("dependencies", []), {"kind": "singleton"}]
        return {**request, "name": request["name"] + chain, "dependencies": waits}

    def start_pooled(self, calls: Calls, request: dict[str, Any]) -> Job[Any]:
        assert self.pool is not None
        with self.tracker.submitting():
            inputs = _inputs.Inputs()
            writer = Writer(calls, [1], request, inputs, self.workspace, self._snapshot)
            batch = Batch.create(self.workspace, uuid.uuid4().hex, {}, [1], writer.write)
            return self.pool.add(batch, request, inputs)

    def start_calls(
        self, calls: Calls, chunksize: int | None, request: dict[str, Any], unwrap: bool
    ) -> list[Job[Any]]:
        """Returns one future per chunk, whose result is a `Stored`.

        With `unwrap`, the result of a chunk of one call is that call's value instead.
        """
        with self.tracker.submitting():
            if not calls.arguments:
                return []
            inputs = _inputs.Inputs()
            name, found = uuid.uuid4().hex, None
            notes: dict[str, Any] = {}
            if self._keys:
                name, notes = self._keys.claim((calls.function, calls.arguments), request, inputs)
                inputs.take_added()
                found = Batch.find(self.workspace, name)
                if found and not self._reuse_edited:
                    _edits.check(found)
            sizes = found.sizes if found else self._sizes(len(calls.arguments), chunksize, request)
            writer = Writer(calls, sizes, request, inputs, self.workspace, self._snapshot)
            batch = found or Batch.create(self.workspace, name, notes, sizes, writer.write)
            batch.upgrade(writer.write)
            if chunksize is None and request.get("time_limit_s"):
                request = {**request, "time_limit_s": request["time_limit_s"] * batch.sizes[0]}
            submission = Submission(self.connection, self._inline, batch, request, inputs)
            try:
                return self._start_batch(submission, unwrap)
            except BaseException as error:
                if isinstance(error, KeyboardInterrupt) and not batch.keyed:
                    _interrupts.withdraw(self.connection, batch.submit_key)
                refused = isinstance(error, Error) and not error.outcome_unknown
                if not batch.keyed or (refused and not found and batch.recorded_id() is None):
                    batch.discard()
                raise

    def _sizes(self, calls: int, chunksize: int | None, request: dict[str, Any]) -> list[int]:
        size = chunksize or _chunks.automatic_size(self.connection, calls, request)
        if calls > size * _chunks.MAX_JOBS:
            raise ValueError(
                f"map() would submit more than {_chunks.MAX_JOBS} jobs; increase chunksize"
            )
        return [min(size, calls - start) for start in range(0, calls, size)]

    def _start_batch(self, submission: Submission, unwrap: bool) -> list[Job[Any]]:
        batch = submission.batch
        tasks = [
            (CallTask if unwrap and size == 1 else ChunkTask)(submission, index)
            for index, size in enumerate(batch.sizes)
        ]
        ids: dict[int, int] = {}
        # A key must find its jobs in the same way, and a script can carry only finished results.
        if self._inline.needed and not batch.keyed and all(map(Job.done, submission.awaited())):
            inline = ((i, task.submit_inline(replaces=False)) for i, task in enumerate(tasks))
            ids = {index: job_id for index, job_id in inline if job_id is not None}
        if indices := [index for index in range(len(tasks)) if index not in ids]:
            made_id = batch.recorded_id() or batch.submit(
                self.connection, submission.from_folder(indices)
            )
            first_id = made_id
            if len(tasks) > 1:
                first_id = next(self.connection.rows_of([made_id]), {"id": made_id})["id"]
                if not ids:
                    batch.array_id, batch.task_ids = made_id, range(first_id, first_id + len(tasks))
            ids.update((index, job_id) for job_id, index in enumerate(indices, first_id))
        return self.tracker.track((ids[index], task) for index, task in enumerate(tasks))

    def _on_close(self) -> None:
        self.workspace.close()
        self._inline.clean_hosts()
