"""Finds the script tests of a release in its BUILD files. One test target is one suite."""

import builtins
import re
import shlex
from dataclasses import dataclass
from pathlib import Path
from typing import Any

# Patterns for the targets that say nothing about this build, or that need extra software.
_LEFT_OUT = {
    r"(tools|third_party|bench)\b.*": "they test the release's build tools and benchmarks",
    r"e2e/slurm:(compare|answer)_test": "they test the test harness",
    r"e2e/(compat|formats):.*|libxce/abi:(abi|exports)_test": "today's versions cover each release",
    r"apiserver/e2e:(sign_on|browser|webhook)_test": "their Go code links the release's internals",
    r"packaging:.*": "they test the release's packaging files",
    r"python/testing:upgrade_test": "today's version covers it, and it needs 0.4's package",
}
# These run `xce up`, which takes the default ports if they are free.
_DEFAULT_PORTS = ("e2e/manual:pages_test", "python/testing:install_test")
_OWN_NETWORK = "tools/build/own_network.sh"
# The release's packaging test runs this program on an installed cluster.
_PYTHON_PROGRAM = "python/xce_test.py"
_OLD_PACKAGE = "+old_package"
_REPLAY = "e2e/slurm/diff/recorded.py"
_REPLAY_DRIVER = "e2e/releases/compat/every_recorded_case.py"


@dataclass(frozen=True)
class Suite:
    """One test program."""

    name: str  # such as python/testing:keys_test
    command: tuple[str, ...]  # runs in the root of the release's tree
    old_package: bool = False  # it imports the release's Python package instead of today's


class _Anything(list[Any]):
    """Replaces the rules, macros and constants that a BUILD file uses."""

    def __call__(self, *_args: object, **_kwargs: object) -> "_Anything":
        return _Anything()


class _Globals(dict[str, Any]):
    def __missing__(self, name: str) -> Any:
        return getattr(builtins, name, _Anything())


def _sh_tests(build_file: Path) -> list[dict[str, Any]]:
    """Returns the attributes of each sh_test. A BUILD file is also valid Python."""
    found: list[dict[str, Any]] = []
    if "sh_test(" in (text := build_file.read_text()):
        rules = dict.fromkeys(("sh_test", "xce_sh_test"), lambda **given: found.append(given))
        exec(text, _Globals(rules))
    return found


def _suite(package: str, test: dict[str, Any]) -> Suite:
    name, [label] = f"{package}:{test['name']}", test["srcs"]
    program = label[2:].replace(":", "/") if label.startswith("//") else f"{package}/{label}"
    command = [program, *shlex.split(" ".join(test.get("args", [])))]
    if _REPLAY in command:
        command.insert(command.index(_REPLAY), _REPLAY_DRIVER)
    if name in _DEFAULT_PORTS and program != _OWN_NETWORK:
        command.insert(0, _OWN_NETWORK)
    return Suite(name, tuple(command))


def find(tree: Path) -> list[Suite]:
    """Returns the suites of the release in `tree`, except those that Bazel runs only on request."""
    suites = [
        _suite(str(build_file.parent.relative_to(tree)), test)
        for build_file in sorted(tree.rglob("BUILD.bazel"))
        for test in _sh_tests(build_file)
        if "manual" not in test.get("tags", [])
    ]
    suites = [s for s in suites if not any(re.fullmatch(left, s.name) for left in _LEFT_OUT)]
    if (tree / _PYTHON_PROGRAM).exists():
        installed = ("PYTHONPATH=python", "LD_LIBRARY_PATH=libxce/abi")
        program = ("env", *installed, "python3", "-B", _PYTHON_PROGRAM)
        suites.append(Suite("python:xce_test", ("e2e/slurm/in_site.sh", *program)))
    python = [suite for suite in suites if suite.name.startswith("python")]
    return suites + [Suite(s.name + _OLD_PACKAGE, s.command, old_package=True) for s in python]
