"""Lists the files of a source tree and classifies them by language."""

import os
import re
import subprocess
import tempfile
from collections.abc import Iterable
from pathlib import Path, PurePosixPath

_LANGUAGES = {
    "c++": (".c", ".cc", ".cpp", ".h", ".hpp"),
    "go": (".go",),
    "python": (".py", ".pyi"),
    "javascript": (".js", ".mjs", ".cjs"),
    "shell": (".sh", ".bash"),
    "bazel": (".bazel", ".bzl"),
}
_INTERPRETERS = {"shell": rb"(ba|da)?sh", "python": rb"python[\d.]*", "javascript": rb"node"}
# Recorded copies of a release's programs are data. They are in a folder named after the release.
_RECORDED = re.compile(r"e2e/features/formats/kept/(.*/)?\d+\.\d+(\.\d+)?/")
_TEST = re.compile(r"(^|/)(e2e|testdata|testing)/|[_.]test\.\w+$")


def git(*args: str, env: dict[str, str] | None = None) -> str:
    """Runs git and returns its output. Raises CalledProcessError if it fails."""
    done = subprocess.run(
        ["git", *args], env=os.environ | (env or {}), capture_output=True, check=True
    )
    return os.fsdecode(done.stdout)


def is_checkout() -> bool:
    """Returns whether the current directory is the root of a git work tree."""
    try:
        return Path(git("rev-parse", "--show-toplevel").strip()) == Path.cwd()
    except subprocess.CalledProcessError:
        return False


def list_files() -> list[str]:
    """Returns the regular files below the current directory that git does not ignore."""
    command = ["ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    if is_checkout():
        listing = git(*command)
    else:  # A source export: an empty repository elsewhere still applies its .gitignore.
        with tempfile.TemporaryDirectory() as empty:
            git("init", "--quiet", "--bare", empty)
            listing = git(f"--git-dir={empty}", "--work-tree=.", *command)
    return sorted({p for p in listing.split("\0") if os.path.isfile(p) and not os.path.islink(p)})


def language(path: str) -> str | None:
    """Returns the language of a file, from its name or its #! line, or None if it is not code."""
    if _RECORDED.match(path):
        return None
    name = PurePosixPath(path)
    if name.name in ("BUILD", "WORKSPACE"):
        return "bazel"
    for found, suffixes in _LANGUAGES.items():
        if name.suffix in suffixes:
            return found
    if path.startswith("fuzz/corpus/"):
        return None
    with open(path, "rb") as file:
        first_line = file.readline(200)
    for found, interpreter in _INTERPRETERS.items():
        if re.match(rb"#!.*[/ ]" + interpreter + rb"(\s|$)", first_line):
            return found
    return None


def is_test(path: str) -> bool:
    """Returns whether a file is test code, which is linted but not type-checked."""
    return bool(_TEST.search(path))


def by_folder(paths: Iterable[str]) -> dict[str, list[str]]:
    """Groups paths by their parent folder."""
    groups: dict[str, list[str]] = {}
    for path in paths:
        groups.setdefault(os.path.dirname(path) or ".", []).append(path)
    return groups
