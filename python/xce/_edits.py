"""Keeps a key from returning the results of modules that were edited after the job's submission."""

from __future__ import annotations

import functools
import json
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from xce._batch import Batch
from xce._errors import Error
from xce._snapshot import snapshots
from xce._workspace import Workspace

_MAX_NAMED_FILES = 5


def record(workspace: Workspace, modules: Iterable[str]) -> dict[str, Any]:
    """Stores the hashes of these modules of the user. Returns the notes for a batch's manifest."""
    hashes = {name: digest for name, (_, digest) in snapshots.hashes(modules).items()}
    content = json.dumps(hashes, sort_keys=True).encode()
    return {"modules": workspace.share(content).name} if hashes else {}


def check(batch: Batch) -> None:
    """Raises Error if a module that the batch's jobs could import has changed."""
    if "modules" not in batch.manifest:
        return
    before = _recorded(batch.workspace.calls / batch.manifest["modules"])
    now = snapshots.hashes(before)
    if files := sorted(file for name, (file, digest) in now.items() if digest != before[name]):
        more = len(files) - _MAX_NAMED_FILES
        named = ", ".join(files[:_MAX_NAMED_FILES]) + f" and {more} more" * (more > 0)
        raise Error(
            f"the key has a job for this call, but you have since edited {named}. Use another key "
            "to run the new code, or pass Executor(reuse_edited=True) to keep the old results",
            "ESTALE",
        )


@functools.lru_cache(maxsize=16)  # a file's name is the hash of its content
def _recorded(file: Path) -> dict[str, str]:
    return dict(json.loads(file.read_bytes()))
