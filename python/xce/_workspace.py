"""The user's private folder for arguments, results and output, and its cleanup.

    ROOT/calls/NAME/BATCH/  the files of one `submit` or `map`
    ROOT/calls/NAME/code-*  the runtime, and snapshots of the user's modules
    ROOT/logs/NAME/ID.out   what a job printed

NAME belongs to one executor (CLUSTER.HOST.RANDOM) or to one key (CLUSTER.key.HASH). An executor
holds a shared lock on ROOT/calls/NAME/lock while it lives, and its jobs' submit keys start with
NAME, so later executors can tell which directories are abandoned.
"""

from __future__ import annotations

import atexit
import contextlib
import fcntl
import hashlib
import os
import shutil
import socket
import stat
import tempfile
import threading
import time
import uuid
import weakref
from collections.abc import Iterator
from pathlib import Path
from typing import IO, Any, Protocol

from xce._connection import Connection
from xce._errors import Error
from xce._host_records import create
from xce._login import user_name

RETENTION_S = 30 * 86400
_STARTUP_S = 2  # a new directory may not be locked yet
_SWEEP_PATIENCE_S = 5


def private_root(folder: str | os.PathLike[str] | None) -> Path:
    """Creates the user's directory, in `folder` or in the cache. Raises OSError."""
    if folder is not None:
        return _make_private(Path(folder).expanduser().absolute() / f"xce-{os.geteuid()}")
    cache = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")
    with contextlib.suppress(OSError):
        if os.path.isabs(cache):
            return _make_private(Path(cache, "xce/python"))
    return private_root(tempfile.gettempdir())  # the user has no writable home directory


def _make_private(path: Path) -> Path:
    path.mkdir(mode=0o700, parents=True, exist_ok=True)
    status = path.lstat()
    # Results are unpickled, so anyone who could write here could run code as this user.
    if status.st_uid != os.geteuid() or not stat.S_ISDIR(status.st_mode):
        raise PermissionError(f"{path} is not a directory that you own; choose another `folder`")
    if status.st_mode & 0o077:
        path.chmod(0o700)
    return path


@contextlib.contextmanager
def replacing(path: Path, durable: bool = True) -> Iterator[IO[bytes]]:
    """Writes a file that appears complete or not at all, and if `durable` is on disk by then."""
    partial = path.with_name(f"{path.name}.{uuid.uuid4().hex}")
    try:
        with create(partial) as out:
            yield out
            out.flush()
            if durable:
                os.fsync(out.fileno())
        partial.replace(path)
    finally:
        partial.unlink(missing_ok=True)


def remove(directory: Path) -> None:
    for _ in range(2):  # a job that is being killed may add a file meanwhile
        shutil.rmtree(directory, ignore_errors=True)


class Reader(Protocol):
    def on_workspace_close(self) -> None: ...


class Workspace:
    """The directories of one executor or key. Thread-safe."""

    def __init__(self, root: Path, cluster_id: str, key: str | None) -> None:
        self.keyed = key is not None
        self.pid = os.getpid()
        self.before_close: weakref.WeakSet[Reader] = weakref.WeakSet()
        self._guard = threading.RLock()
        self._holders: set[str] = set()
        self._closed = False
        self._shared: tuple[tuple[bytes, Path], ...] = ()  # the most recent ones
        self._root = root
        self._cluster = f"{cluster_id}."
        self._this_host = f"{self._cluster}{_short_hash(socket.gethostname(), 8)}."
        if key is None:
            self.name = self._this_host + uuid.uuid4().hex[:16]
        else:
            self.name = f"{self._cluster}key.{_short_hash(key, 32)}"
        self.calls = root / "calls" / self.name
        self.logs = root / "logs" / self.name
        self.calls.parent.mkdir(mode=0o700, exist_ok=True)
        self.calls.mkdir(mode=0o700, exist_ok=True)
        self.calls.touch()
        self._lock = os.open(self.calls / "lock", os.O_RDWR | os.O_CREAT, 0o600)
        with contextlib.suppress(OSError):  # some cluster file systems have no locks
            fcntl.flock(self._lock, fcntl.LOCK_SH)

    def with_output(self, request: dict[str, Any]) -> dict[str, Any]:
        """Adds the default output file to a job that is about to be submitted."""
        if "stdout_path" in request:
            return dict(request)
        try:
            os.utime(self.logs)
        except FileNotFoundError:
            self.logs.parent.mkdir(mode=0o700, exist_ok=True)
            self.logs.mkdir(mode=0o700, exist_ok=True)
        # A host that does not share the folder must not make one of its own.
        fields = {} if "stderr_path" in request else {"create_output_dirs": False}
        return {"stdout_path": str(self.logs).replace("%", "%%") + "/%j.out", **fields, **request}

    def new_submit_key(self) -> str:
        return f"{self.name}/{uuid.uuid4().hex}"

    def share(self, content: bytes) -> Path:
        """Returns a file with this content, which lasts as long as the workspace."""
        for known, path in self._shared:
            if known is content:
                return path
        path = self.calls / f"code-{hashlib.sha256(content).hexdigest()[:32]}"
        if not path.exists():
            with replacing(path, durable=self.keyed) as out:
                out.write(content)
        self._shared = (*self._shared[-3:], (content, path))
        return path

    def hold(self, holder: str) -> None:
        """Keeps the files after `close`, until `release` or the end of the program."""
        with self._guard:
            self._holders.add(holder)

    def release(self, holder: str) -> None:
        with self._guard:
            self._holders.discard(holder)
            if self._closed and not self._holders:
                self._delete()

    def close(self) -> None:
        """Deletes the arguments and results, unless they belong to a key or are held."""
        for reader in list(self.before_close):
            reader.on_workspace_close()
        with self._guard:
            self._closed = True
            _held.add(self)
            if not self._holders or _exiting.is_set():
                self._delete()

    def _delete(self) -> None:
        if self in _held:
            _held.discard(self)
            if not self.keyed:
                remove(self.calls)
            os.close(self._lock)

    def sweep(self, connection: Connection) -> None:
        """Deletes what dead executors left, and expired keys and logs, unless a job needs them."""
        with contextlib.suppress(OSError, KeyError, Error):
            found = [*self._root.glob("calls/*"), *self._root.glob("logs/*")]
            unused = [path for path in found if self._is_unused(path)]
            if not unused:
                return
            query = {"user": user_name(), "states": ["active"]}
            rows = connection.rows("joblist", _SWEEP_PATIENCE_S, **query)
            needed = {(row["submit_key"] or "").partition("/")[0] for row in rows}
            for path in unused:
                if path.name not in needed:
                    remove(path)

    def _is_unused(self, path: Path) -> bool:
        try:
            age_s = time.time() - path.stat().st_mtime
            # Locks are reliable only among the processes of one host.
            local = path.parent.name == "calls" and path.name.startswith(self._this_host)
            if age_s < (_STARTUP_S if local else RETENTION_S):
                return False
            with open(self._root / "calls" / path.name / "lock", "r+b") as lock:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except FileNotFoundError:
            return True
        except BlockingIOError:
            return False
        except OSError:
            return age_s >= RETENTION_S
        return True


_held: set[Workspace] = set()  # closed, but not deleted
_exiting = threading.Event()
os.register_at_fork(after_in_child=_held.clear)


@atexit.register
def _delete_held() -> None:
    _exiting.set()
    for workspace in list(_held):
        workspace._delete()


def _short_hash(text: str, digits: int) -> str:
    return hashlib.sha256(text.encode(errors="surrogateescape")).hexdigest()[:digits]
