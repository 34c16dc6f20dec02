"""The directory of one `submit`, `map` or keyed `run`, and its exactly-once submission.

The directory appears complete, with the submit key in it, before the job is submitted. The job's
ID is recorded afterwards. A program that restarts in between submits again with the same key, and
the cluster returns the same job. If the key has expired by then, the job has recorded its ID.

    manifest   the submit key, the number of calls per task, and what a key matches on
    job        the ID of the job or array
    shared     with several tasks, the records that they share (see _host_records.py)
    I.calls    task I's calls, and I.inputs the futures among their arguments
    I.result   its results
    I.again, I.inline   the ID of a job that replaces it
"""

from __future__ import annotations

import json
import os
import threading
import uuid
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any

from xce._connection import Connection
from xce._host_records import create
from xce._workspace import Workspace, remove, replacing

_FORMAT = 2  # the manifests of release 0.4 have no number


class Batch:
    """Thread-safe."""

    def __init__(self, workspace: Workspace, directory: Path, manifest: dict[str, Any]) -> None:
        self.workspace = workspace
        self.directory = directory
        self.manifest = manifest
        self.keyed = workspace.keyed
        self.submit_key: str = manifest["submit_key"]
        self.sizes: list[int] = manifest["sizes"]  # calls per task
        self.array_id: int | None = None  # if the tasks are one array
        self.task_ids = range(0)  # of that array
        self._lock = threading.RLock()  # garbage collection releases results on any thread
        self._unreleased = len(self.sizes) * (1 if self.keyed else 2)
        if not self.keyed:
            workspace.hold(self.submit_key)

    @staticmethod
    def find(workspace: Workspace, name: str) -> Batch | None:
        directory = workspace.calls / name
        try:
            manifest = json.loads((directory / "manifest").read_bytes())
        except FileNotFoundError:
            return None
        return Batch(workspace, directory, manifest)

    @staticmethod
    def create(
        workspace: Workspace,
        name: str,
        notes: Mapping[str, Any],
        sizes: Sequence[int] = (),
        write: Callable[[Path], Mapping[str, Any]] = lambda _: {},
    ) -> Batch:
        """Has `write` fill the directory and add notes, unless another process is faster."""
        directory = workspace.calls / name
        manifest = {"format": _FORMAT, "submit_key": workspace.new_submit_key(), **notes}
        manifest["sizes"] = list(sizes)
        partial = workspace.calls / f"partial-{uuid.uuid4().hex}" if workspace.keyed else directory
        partial.mkdir(mode=0o700)
        try:
            manifest.update(write(partial))
            if workspace.keyed:
                with replacing(partial / "manifest") as out:
                    out.write(json.dumps(manifest).encode())
                partial.rename(directory)
        except BaseException as error:
            remove(partial)
            if isinstance(error, OSError) and (other := Batch.find(workspace, name)):
                return other
            raise
        return Batch(workspace, directory, manifest)

    def upgrade(self, write: Callable[[Path], object]) -> None:
        """Adds today's files to a batch of release 0.4 that may still need to submit a job."""
        tasks = range(len(self.sizes))
        if "format" in self.manifest or not any(self.file(i, "call").exists() for i in tasks):
            return
        partial = self.directory / f"partial-{uuid.uuid4().hex}"
        partial.mkdir(mode=0o700)
        try:
            write(partial)
            for file in partial.iterdir():
                file.replace(self.directory / file.name)
        finally:
            remove(partial)
        self.manifest["format"] = _FORMAT
        with replacing(self.directory / "manifest") as out:
            out.write(json.dumps(self.manifest).encode())

    def file(self, index: int, kind: str) -> Path:
        return self.directory / f"{index}.{kind}"

    def recorded_id(self, record: str = "job") -> int | None:
        if not self.keyed:
            return None
        try:
            return int((self.directory / record).read_bytes())
        except (FileNotFoundError, ValueError):
            return None

    def submit(self, connection: Connection, request: dict[str, Any], record: str = "job") -> int:
        """Returns the ID of the job named `record`, which is submitted unless it exists."""
        job_id = self.recorded_id(record)
        if job_id is None:
            job_id = connection.submit_once(request, f"{self.submit_key}/{record}")
            if self.keyed:
                with replacing(self.directory / record) as out:
                    out.write(str(job_id).encode())
        return job_id

    def skip(self, index: int, position: int) -> None:
        """Keeps a task from starting one of its calls."""
        create(self.file(index, f"skip.{position}")).close()

    def release_calls(self, index: int, succeeded: bool) -> None:
        """Deletes a finished task's calls. A key keeps those that failed, for a requeue."""
        if self.keyed and not succeeded:
            return
        for kind in ("calls", "inputs", "call") if self.keyed else ("calls",):
            self.file(index, kind).unlink(missing_ok=True)
        self._count_release()

    def release_result(self, index: int) -> None:
        """Deletes a task's results, unless they belong to a key."""
        if not self.keyed and os.getpid() == self.workspace.pid:
            self.file(index, "result").unlink(missing_ok=True)
            self._count_release()

    def discard(self) -> None:
        remove(self.directory)
        self.workspace.release(self.submit_key)

    def _count_release(self) -> None:
        with self._lock:
            self._unreleased -= 1
            if self._unreleased != 0:
                return
        if self.keyed:
            for name in ("shared", "function"):
                (self.directory / name).unlink(missing_ok=True)
        else:
            self.discard()
