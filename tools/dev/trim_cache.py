#!/usr/bin/env python3
"""trim_cache.py FOLDER MAX_BYTES: deletes the least recently used files of Bazel's or Go's cache.

Bazel 4 never evicts, and every change to libxce adds gigabytes of linked programs. Both treat a
missing file as a cache miss, so this is safe while a build runs.
"""

import contextlib
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple


class Entry(NamedTuple):
    last_use: float
    size: int
    path: Path


def entries(folder: Path) -> Iterator[Entry]:
    """The cache's results and their contents. Other files are not its own, or are being written."""
    for pattern in ("ac/??/*", "cas/??/*", "??/*-[ad]"):
        for path in filter(Path.is_file, folder.glob(pattern)):
            with contextlib.suppress(FileNotFoundError):  # Another run has deleted it.
                status = path.stat()
                yield Entry(max(status.st_atime, status.st_mtime), status.st_size, path)


def trim(folder: Path, max_bytes: int) -> None:
    total = 0
    for entry in sorted(entries(folder), reverse=True):
        total += entry.size
        if total > max_bytes:
            entry.path.unlink(missing_ok=True)


if __name__ == "__main__":
    trim(Path(sys.argv[1]), int(sys.argv[2]))
