#!/usr/bin/env python3
"""Runs the larger programs that were written for Slurm, in a site with --network --gpu-hosts 2.

usage: frameworks.py [--install] [NAME...]      default: all; --install only fetches what they need

Each has a folder beside this file:
  requirements.txt   every package of PyPI to install, with its version
  conda.txt          optional: packages of conda-forge to install first
  run.sh             what its user types, in a copy of the folder
  expected.txt       lines that run.sh must print, each exactly once
"""

import os
import pathlib
import shutil
import sys
from collections.abc import Callable

HERE = pathlib.Path(__file__).absolute().parent
sys.path.append(str(HERE.parents[1] / "system/slurm"))
import cases  # noqa: E402
import packages  # noqa: E402

LIMIT_S = 600


def installed(name: str) -> pathlib.Path:
    """A folder for PATH with the framework's programs. Failed: it cannot be installed."""
    requirements, conda = HERE / name / "requirements.txt", HERE / name / "conda.txt"

    def make(folder: pathlib.Path) -> None:
        if conda.exists():
            folder.rmdir()
            micromamba = [
                "micromamba",
                "create",
                "--yes",
                "--no-pyc",
                "--override-channels",
                "--channel=conda-forge",
            ]
            packages.quietly([*micromamba, f"--prefix={folder}", f"--file={conda}"])
        else:
            packages.quietly([sys.executable, "-m", "venv", "--without-pip", str(folder)])
        pip = [sys.executable, "-m", "pip", "--python", str(folder / "bin/python")]
        packages.quietly(
            [
                *pip,
                "install",
                "--quiet",
                "--no-deps",
                "--no-compile",
                "--requirement",
                str(requirements),
            ]
        )

    wanted = "".join(path.read_text() for path in (requirements, conda) if path.exists())
    return packages.install(name, wanted, make) / "bin"


def case(name: str, only_install: bool) -> Callable[[pathlib.Path], None]:
    def run(folder: pathlib.Path) -> None:
        env = {"HOME": str(folder), "PATH": f"{installed(name)}:{os.environ['PATH']}"}
        env["PYTHONDONTWRITEBYTECODE"] = ""  # the first run compiles just the modules that are used
        env["PYTHONUNBUFFERED"] = ""  # one write per line, or the lines of two tasks may mix
        if only_install:
            return
        shutil.copytree(HERE / name, folder, dirs_exist_ok=True)
        said = cases.sh("source run.sh", folder, env, LIMIT_S)
        for line in (folder / "expected.txt").read_text().splitlines():
            if (count := said.splitlines().count(line)) != 1:
                raise cases.Failed(f"`{line}` is {count} times in\n{said[-3000:]}")

    return run


def main() -> int:
    words = sys.argv[1:]
    names = [word for word in words if word != "--install"]
    every = sorted(path.parent.name for path in HERE.glob("*/requirements.txt"))
    return cases.run([(name, case(name, "--install" in words)) for name in names or every])


if __name__ == "__main__":
    sys.exit(main())
