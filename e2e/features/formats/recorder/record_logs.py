#!/usr/bin/python3
"""record_logs.py TREE: records kept/*/logs.tar.xz with the state machine of release 0.7.

TREE is a checkout of 541ed750 in which ./dev build has run. Each archive gets the long random logs
of its version. For each rule of the next release, it also gets the smallest log that needs the
rule, chosen from the entries that the tests of 0.7's state machine apply, and those of scenes.cc.
"""

import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[3]
PACKAGE = "e2e/features/formats/recorder"
FOLDERS = ["compat", "operations/commands", "operations/jobs", "operations/site"]
TESTS = [*(f"controller/state/{folder}/folder_tests" for folder in FOLDERS), f"{PACKAGE}/scenes"]


def label(program: str) -> str:
    return "//" + ":".join(program.rsplit("/", 1))


def build_recorder(tree: Path) -> None:
    shutil.copytree(HERE, tree / PACKAGE, dirs_exist_ok=True)
    shutil.copy(HERE.parent / "replay.h", (tree / PACKAGE).parent)
    (tree / PACKAGE / "BUILD.in").rename(tree / PACKAGE / "BUILD.bazel")
    build = ["./dev", "build", "--check_visibility=false"]
    subprocess.run([*build, f"//{PACKAGE}:record_logs"], cwd=tree, check=True)
    capture = f"--custom_malloc=//{PACKAGE}:capture"  # links it into every program
    subprocess.run([*build, capture, *map(label, TESTS)], cwd=tree, check=True)


def record(tree: Path, work: Path) -> None:
    """Writes all candidates to work/VERSION/."""
    captured = work / "captured"
    captured.mkdir()
    for test in TESTS:
        env = {**os.environ, "XCE_CAPTURE_DIR": str(captured)}
        subprocess.run([tree / "bazel-bin" / test, "--gtest_brief=1"], env=env, check=True)
    recorder = tree / "bazel-bin" / PACKAGE / "record_logs"
    subprocess.run([recorder, work], check=True)
    subprocess.run([recorder, work, *sorted(captured.iterdir())], check=True)


def select(work: Path) -> set[Path]:
    selector = "e2e/features/formats/select_logs"
    subprocess.run(["./dev", "build", label(selector)], cwd=ROOT, check=True)
    lines = subprocess.check_output([ROOT / "bazel-bin" / selector, work], text=True)
    needed = dict(line.split() for line in lines.splitlines())
    if missing := [rule for rule, log in needed.items() if log == "none"]:
        sys.exit(f"no log needs {', '.join(missing)}")
    return {*map(Path, needed.values()), *work.glob("0.*/random*")}


def pack(logs: set[Path]) -> None:
    for folder in {log.parent for log in logs}:
        names = sorted(log.name for log in logs if log.parent == folder)
        archive = HERE.parent / "kept" / folder.name / "logs.tar.xz"
        tar = ["tar", "-C", str(folder), "--owner=0", "--group=0", "--mtime=@0"]
        subprocess.run([*tar, "-cJf", archive, *names], check=True)


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    tree = Path(sys.argv[1]).resolve()
    build_recorder(tree)
    with tempfile.TemporaryDirectory() as work:
        record(tree, Path(work))
        pack(select(Path(work)))


if __name__ == "__main__":
    main()
