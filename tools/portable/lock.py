#!/usr/bin/env python3
"""Writes packages.lock: the exact build of every package that packages.txt needs."""

import json
import os
import subprocess
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent

Package = dict[str, Any]


def parse(text: str) -> dict[str, list[list[str]]]:
    """Returns the words of each line of packages.txt, by environment."""
    environments: dict[str, list[list[str]]] = {}
    lines: list[list[str]] = []
    for line in text.splitlines():
        if line.startswith("["):
            lines = environments.setdefault(line.strip("[]"), [])
        elif line and not line.startswith("#"):
            lines.append(line.split())
    return environments


def micromamba(*arguments: str) -> Any:
    """Returns the answer that micromamba gives for conda-forge on glibc 2.28."""
    done = subprocess.run(
        ["micromamba", *arguments, "--json", "--override-channels", "--channel", "conda-forge"],
        env=os.environ | {"CONDA_OVERRIDE_GLIBC": "2.28"},
        stdout=subprocess.PIPE,
        text=True,
        check=False,
    )
    if done.returncode != 0:
        raise SystemExit(done.stdout)
    return json.loads(done.stdout)


def solve(specs: Sequence[str]) -> list[Package]:
    """Returns these packages, and all that they depend on."""
    if not specs:
        return []
    with tempfile.TemporaryDirectory() as scratch:
        answer = micromamba("create", "--dry-run", "--prefix", f"{scratch}/new", *specs)
    return list(answer["actions"]["LINK"])


def newest(spec: str) -> Package:
    """Returns the latest build of one package."""
    found: list[Package] = micromamba("search", spec)["result"]["pkgs"]
    return max(found, key=lambda package: int(package["timestamp"]))


def main() -> None:
    """Solves each environment."""
    result = ["# Written by lock.py: an environment, and a file of conda-forge with its SHA-256."]
    for name, lines in parse((HERE / "packages.txt").read_text("utf-8")).items():
        packages = solve([words[0] for words in lines if "alone" not in words])
        packages += [newest(words[0]) for words in lines if "alone" in words]
        result += sorted(f"{name} {p['subdir']}/{p['fn']}#{p['sha256']}" for p in packages)
    (HERE / "packages.lock").write_text("\n".join(result) + "\n", "utf-8")


if __name__ == "__main__":
    main()
