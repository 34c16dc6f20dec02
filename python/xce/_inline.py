"""The fallback for hosts that cannot see the user's folder.

The pickled calls travel in the job's script. The job writes its result to a private file in /tmp
that serves as its standard error, so the client can read it like any job output. A small job
deletes those files afterwards. From outside the cluster, a script that is too large is uploaded.
"""

from __future__ import annotations

import collections
import marshal
import os
import tempfile
import uuid
from pathlib import Path
from typing import Any

from xce import _login, _script
from xce._batch import Batch
from xce._connection import Connection
from xce._errors import Error, log
from xce._host_calls import Task
from xce._job_info import JobInfo
from xce._workspace import replacing

_PATIENCE_S = 120
_FILES_PER_CLEANUP = 500


class Inline:
    """`request` is thread-safe; the other methods belong to the thread that collects results."""

    def __init__(self, connection: Connection) -> None:
        self._uploads = _login.is_outside()
        self.needed = self._uploads  # some host cannot see the folder
        self._connection = connection
        self._fetched: dict[tuple[str, str, str], list[str]] = collections.defaultdict(list)

    def request(
        self, batch: Batch, index: int, base: dict[str, Any], inputs: bytes
    ) -> dict[str, Any] | None:
        """Returns the submission of one task, or None if its calls are too large for a script."""
        script = self._script(batch, index, marshal.loads(inputs), int(base.get("umask", "022"), 8))
        if script is None:
            return None
        if not _fits(script):
            script = self._upload(script, base.get("queue", "").partition(",")[0])
        stem = f"/tmp/xce-%j-{uuid.uuid4().hex}"  # other users cannot create it in advance
        request = {"stdout_path": f"{stem}.log", **base}
        request.update(script=script, stderr_path=f"{stem}.result", umask="077")
        if limit := request.pop("array_limit", 0):  # these are separate jobs: form `limit` chains
            request["name"] += f".{batch.directory.name[:8]}.{index % limit}"
            request["dependencies"] = [*request.get("dependencies", []), {"kind": "singleton"}]
        return request

    def fetch(self, job: JobInfo, batch: Batch, index: int) -> None:
        """Copies a finished job's result, if it has one, to the batch's directory."""
        path = batch.file(index, "result")
        if job.state == "LOST" or not job.fields.get("stderr_file") or path.exists():
            return
        with replacing(path) as out:
            out.writelines(self._connection.output(job.id, "stderr", _PATIENCE_S))
        if path.stat().st_size == 0:
            path.unlink()
        files = self._fetched[job.hosts[0], job.queue, job.fields["account"]]
        files.append(job.fields["stderr_file"])
        if len(files) >= _FILES_PER_CLEANUP:
            self.clean_hosts()

    def clean_hosts(self) -> None:
        """Submits jobs that delete the fetched results, and does not wait for them."""
        while self._fetched:
            (host, queue, account), files = self._fetched.popitem()
            request = {
                "name": "xce-cleanup",
                "command": ["rm", "-f", "--", *files],
                "wanted_hosts": host,
                "queue": queue,
                "account": account,
                "time_limit_s": 60,
                "work_dir": "/",
                "stdout_path": "/dev/null",
                "submit_key": uuid.uuid4().hex,
            }
            try:
                self._connection.call("jobsub", _PATIENCE_S, **request)
            except Error as error:
                log.warning("xce: cannot delete result files in /tmp on host %s: %s", host, error)

    def _upload(self, script: str, queue: str) -> str:
        with tempfile.TemporaryDirectory() as directory:
            Path(directory, "calls.py").write_text(script)
            done = self._connection.call("upload", directory=directory, queue=queue)
        for what in done["deleted"]:
            log.warning("xce: deleted %s, which had expired", what)
        return _script.from_file(f"{done['work_dir']}/calls.py")

    def _script(self, batch: Batch, index: int, inputs: dict[str, Any], umask: int) -> str | None:
        files = [str(batch.directory / "shared")] * (len(batch.sizes) > 1)
        files.append(str(batch.file(index, "calls")))
        results = {source for source, *_ in inputs.values() if isinstance(source, str)}
        if not self._uploads and sum(map(os.path.getsize, [*files, *results])) > _script.MAX_BYTES:
            return None
        calls = b"".join(Path(file).read_bytes() for file in files)
        content = {file: Path(file).read_bytes() for file in results}
        carried = {key: (content.get(file, file), *rest) for key, (file, *rest) in inputs.items()}
        snapshot = Task([calls]).setup["snapshot"]
        script = _script.inline(calls, carried, _without_code(snapshot) if snapshot else b"", umask)
        return script if self._uploads or _fits(script) else None


def _fits(script: str) -> bool:
    return len(script.encode()) <= _script.MAX_BYTES


def _without_code(snapshot: str) -> bytes:
    """Source is smaller than the code that it compiles to."""
    modules, sources = marshal.loads(Path(snapshot).read_bytes())
    return marshal.dumps(({name: (*each[:3], None) for name, each in modules.items()}, sources))
