"""Decides which files are exempt from the linters: those of the base commit, wherever they moved.

exempt.txt names the base commit and the current path of each such file, so that a shallow clone
or a source export can be checked. Where the history is available, the list is verified against
it, and a new file cannot be exempted by listing it. Moves are followed commit by commit, so edits
after a move do not matter. A move that also changes more than half of the file is not detected
automatically: list its new path by hand. One that keeps less than a fifth is a new file.
"""

import dataclasses
import os
import shutil
import subprocess
import tempfile
from collections.abc import Iterable, Iterator
from pathlib import Path

import tree

LIST = Path("tools/lint/exempt.txt")
_HEADER = """\
# Files that predate the linters and are not checked: the code of the base commit, at its current
# paths. After moving or deleting one, run ./dev fmt to update this list. See exempt.py.
"""
_DETECTED_PERCENT = 50
_ACCEPTED_PERCENT = 20
_DIFF = ["--raw", "-z", "--no-abbrev", f"--find-renames={_ACCEPTED_PERCENT}%", "-l0"]


@dataclasses.dataclass(frozen=True)
class Exemptions:
    """The exempt files, and the ways in which the list disagrees with the tree or its history."""

    base: str
    paths: frozenset[str]
    errors: list[str]
    verified: bool  # False if the history does not reach the base commit.


@dataclasses.dataclass(frozen=True)
class _Change:
    status: str  # Git's letter; "R" is followed by the similarity in percent.
    old_path: str
    new_path: str
    old_blob: str
    new_blob: str


def _parse(raw_diff: str) -> Iterator[_Change]:
    fields = iter(raw_diff.split("\0"))
    for field in fields:
        if field.lstrip().startswith(":"):
            _, _, old_blob, new_blob, status = field.split()
            old_path = next(fields)
            new_path = next(fields) if status.startswith("R") else old_path
            yield _Change(status, old_path, new_path, old_blob, new_blob)


def _follow(paths: Iterable[str], changes: Iterable[_Change]) -> dict[str, int]:
    """Maps the path of each surviving file to the lowest similarity among its moves."""
    similarity = dict.fromkeys(paths, 100)
    deleted: dict[str, int] = {}  # By content, so that a reverted deletion restores the exemption.
    for change in changes:
        if change.status == "A" and change.new_blob in deleted:
            similarity[change.new_path] = deleted.pop(change.new_blob)
        elif change.status == "D" and change.old_path in similarity:
            deleted[change.old_blob] = similarity.pop(change.old_path)
        elif change.status.startswith("R") and change.old_path in similarity:
            before = similarity.pop(change.old_path)
            similarity[change.new_path] = min(before, int(change.status[1:]))
    return similarity


def _uncommitted_diff() -> str:
    """Compares the work tree, untracked files included, with HEAD. Leaves the index untouched."""
    with tempfile.TemporaryDirectory() as scratch:
        env = {"GIT_INDEX_FILE": os.path.join(scratch, "index")}
        shutil.copy2(tree.git("rev-parse", "--git-path", "index").strip(), env["GIT_INDEX_FILE"])
        tree.git("add", "--all", "--intent-to-add", env=env)
        return tree.git("diff", *_DIFF, "HEAD", env=env)


def _history_reaches(base: str) -> bool:
    command = ["git", "merge-base", "--is-ancestor", base, "HEAD"]
    return (
        tree.is_checkout()
        and subprocess.run(command, capture_output=True, check=False).returncode == 0
    )


def load(code: set[str]) -> Exemptions:
    """Reads and verifies the list. `code` is the set of all source files in the tree."""
    lines = [line for line in LIST.read_text("utf-8").splitlines() if line and line[0] != "#"]
    base, listed = lines[0].removeprefix("base "), set(lines[1:])
    errors = [f"{path} is listed, but there is no such source" for path in sorted(listed - code)]
    paths = listed & code
    verified = _history_reaches(base)
    if verified:
        original = tree.git("ls-tree", "-r", "-z", "--name-only", base).split("\0")
        log = tree.git("log", "--reverse", "--topo-order", "--format=", *_DIFF, f"{base}..HEAD")
        similarity = _follow(original, _parse(log + _uncommitted_diff()))
        detected = {p for p, percent in similarity.items() if percent >= _DETECTED_PERCENT} & code
        errors += [f"{p} is new and cannot be exempt" for p in sorted(paths - similarity.keys())]
        errors += [f"{p} is an older file, but is not listed" for p in sorted(detected - paths)]
        paths = (paths & similarity.keys()) | detected
    return Exemptions(base, frozenset(paths), errors, verified)


def save(exemptions: Exemptions) -> None:
    """Rewrites the list."""
    lines = [f"base {exemptions.base}", *sorted(exemptions.paths)]
    LIST.write_text(_HEADER + "\n".join(lines) + "\n", "utf-8")
