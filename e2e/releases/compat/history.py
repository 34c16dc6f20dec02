"""The commit of each release, and its source files from the Git history."""

import subprocess
from pathlib import Path

# Oldest first. The earlier ones serve the tests of data that their programs have stored.
COMMITS = {
    "0.1": "b5722cf4b3882d6c0f9adc0c8a509fb06f4528a3",
    "0.2": "7f598ac9addcfa9d020f9118b12936b40d70e2cb",
    "0.3": "30daa403b616f1c8db7931ea654da88d64bc5fbd",
    "0.4": "71fe57e6d758b50c2f4670021d872df87ce11af6",
    "0.5": "5574a87af7826ab818ecedf23bbc5e5dfc8ed51f",
    "0.6": "5b295fc1c9ce221f1fda5895518a8e0af3579f3b",
    "0.7": "541ed75080cefcc36f6f65106fce344d239faf5b",
}
LAST = list(COMMITS)[-1]
# Bazel's runfiles link to the source tree. A commit's hash fixes its files, so reading them without
# declaring them as inputs cannot make a cached test result wrong.
_GIT_DIR = Path(__file__).resolve().parents[3] / ".git"


class Unavailable(Exception):
    """The source files or programs of a release cannot be had. The message says why."""


def _git(release: str, git_dir: Path) -> list[str]:
    """Returns the start of a Git command. Raises Unavailable if the history lacks the release."""
    commit, git = COMMITS[release], ["git", f"--git-dir={git_dir}"]
    if not git_dir.exists():
        raise Unavailable(
            f"release {release} is read from Git, but {git_dir.parent} is not a Git clone"
        )
    probe = [*git, "cat-file", "-e", f"{commit}^{{commit}}"]
    if subprocess.run(probe, stderr=subprocess.DEVNULL, check=False).returncode != 0:
        raise Unavailable(
            f"release {release} (commit {commit[:8]}) is not in this clone's history; "
            "run 'git fetch --unshallow'"
        )
    return git


def read(release: str, path: str) -> str:
    """Returns a text file of a release, or "" if it has no such file.

    Raises Unavailable if the history lacks the release.
    """
    show = [*_git(release, _GIT_DIR), "show", f"{COMMITS[release]}:{path}"]
    return subprocess.run(show, capture_output=True, encoding="utf-8", check=False).stdout


def unpack(release: str, folder: Path, *paths: str, git_dir: Path = _GIT_DIR) -> Path:
    """Writes these paths of a release's source tree, or all of it, into `folder`. Returns `folder`.

    Raises Unavailable if the history lacks the release.
    """
    git = _git(release, git_dir)
    archive = subprocess.check_output([*git, "archive", COMMITS[release], *paths])
    folder.mkdir(parents=True, exist_ok=True)
    extract = ["tar", "--extract", "--no-same-owner", "--file=-", f"--directory={folder}"]
    subprocess.run(extract, input=archive, check=True)
    return folder
