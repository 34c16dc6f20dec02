"""Runs go vet and staticcheck, which examine whole packages, and keeps the new files' findings."""

import os
import re
from collections.abc import Iterator
from pathlib import Path

import findings
import toolbox
import tree

_FINDING = r"^(\S+\.go):\d+:\d+: "
_LOAD_ERROR = r"^vet: |^-: | \(compile\)$"


def _environment() -> dict[str, str]:
    root = os.getcwd()
    return {
        # The cgo packages need only the headers of libxce, because nothing is linked.
        "CPATH": f"{root}:{root}/libxce/include",
        # The settings of third_party/rules_go, so that Go reuses what the build has compiled.
        "CC": "/usr/bin/gcc",
        "CGO_CFLAGS": "-O2 -g1",
        "GOFLAGS": "-mod=readonly -buildvcs=false -trimpath",
    }


def _units(paths: list[str]) -> Iterator[tuple[str, str]]:
    """Yields (folder, argument): each package, and each file that is in no package's build."""
    for folder, group in tree.by_folder(paths).items():
        alone = [os.path.basename(path) for path in group]
        if any((parent / "go.mod").exists() for parent in (Path(folder), *Path(folder).parents)):
            command = ["go", "list", "-e", "-f", '{{join .IgnoredGoFiles "\\n"}}']
            ignored = toolbox.output_of(command, folder, _environment()).splitlines()
            alone = [name for name in alone if name in ignored]
        if len(alone) < len(group):
            yield folder, "."
        yield from ((folder, name) for name in alone)


def _check(command: list[str], paths: list[str]) -> list[str]:
    found = []
    for folder, argument in _units(paths):
        # Compile first: an error in an older file would stop the analysis and then be filtered out.
        toolbox.output_of(["go", "list", "-export", "-test", argument], folder, _environment())
        result = toolbox.run([*command, argument], folder, _environment())
        if re.search(_LOAD_ERROR, result.output, re.MULTILINE):
            raise toolbox.ToolError(f"{result.output}could not analyse {folder}")
        # Cached findings keep the paths of the checkout that produced them, so use only the name.
        output = re.sub(r"(?m)^\S*/(?=[^/\s]+\.go:\d+:\d+: )", "", result.output)
        found += findings.parse(toolbox.Result(result.code, output), _FINDING, folder)
    return findings.within(paths, found)


def vet(paths: list[str]) -> list[str]:
    """Returns the findings of go vet in the given files."""
    return _check(["go", "vet"], paths)


def staticcheck(paths: list[str]) -> list[str]:
    """Returns the findings of staticcheck in the given files."""
    return _check(["staticcheck"], paths)
