"""The directory of one `submit`, `map` or keyed `run`, and its exactly-once submission.

The directory appears complete, with the submit key in it, before the job is submitted. The job's
ID is recorded afterwards. A program that restarts in between submits again with the same key, and
the cluster returns the same job. If the key has expired by then, the job has recorded its ID.
"""

from __future__ import annotations

import json
import threading
import uuid
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

import cloudpickle

from xce._connection import Connection
from xce._runner import Calls
from xce._workspace import Workspace, create, remove, replacing


class Batch:
    """Thread-safe. Task `i` has the files `i.call` and `i.result`, which _runner.py describes."""

    def __init__(self, directory: Path, keyed: bool) -> None:
        manifest = json.loads((directory / "manifest").read_bytes())
        self.directory = directory
        self.keyed = keyed
        self.submit_key: str = manifest["submit_key"]
        self.sizes: list[int] = manifest["sizes"]  # calls per task
        self._lock = threading.Lock()
        self._unreleased = len(self.sizes)

    @staticmethod
    def find(workspace: Workspace, name: str) -> Batch | None:
        directory = workspace.calls / name
        return Batch(directory, workspace.keyed) if directory.exists() else None

    @staticmethod
    def create(
        workspace: Workspace,
        name: str,
        function: Callable[..., Any] | None = None,
        chunks: Sequence[Calls] = (),
    ) -> Batch:
        """Writes the files, unless another process with the same key does so first."""
        directory = workspace.calls / name
        partial = workspace.calls / f"partial-{uuid.uuid4().hex}"
        partial.mkdir(mode=0o700)
        try:
            if len(chunks) > 1:
                _dump(function, partial / "function")
            for index, chunk in enumerate(chunks):
                _dump((function if len(chunks) == 1 else None, chunk), partial / f"{index}.call")
            manifest = {"submit_key": workspace.new_submit_key(), "sizes": list(map(len, chunks))}
            with (replacing if workspace.keyed else create)(partial / "manifest") as out:
                out.write(json.dumps(manifest).encode())
            try:
                partial.rename(directory)
            except OSError:
                if not directory.exists():
                    raise
        except BaseException:
            remove(partial)
            raise
        if partial.exists():
            remove(partial)
        return Batch(directory, workspace.keyed)

    def file(self, index: int, kind: str) -> Path:
        return self.directory / f"{index}.{kind}"

    def recorded_id(self, record: str = "job") -> int | None:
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

    def release(self, index: int, succeeded: bool) -> None:
        """Deletes a finished task's files. A key keeps results, and failed calls for a requeue."""
        if self.keyed and not succeeded:
            return
        self.file(index, "call").unlink(missing_ok=True)
        if not self.keyed:
            self.file(index, "result").unlink(missing_ok=True)
        with self._lock:
            self._unreleased -= 1
            if self._unreleased > 0:
                return
        if self.keyed:
            (self.directory / "function").unlink(missing_ok=True)
        else:
            remove(self.directory)


def _dump(value: object, path: Path) -> None:
    with create(path) as out:
        cloudpickle.dump(value, out)
