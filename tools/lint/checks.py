"""The table of linters, type checkers and formatters that apply to new files."""

import dataclasses
import os
from collections.abc import Callable
from pathlib import Path

import clang_tidy
import findings
import go_packages
import toolbox
import tree
from toolbox import CONFIG


@dataclasses.dataclass(frozen=True)
class Check:
    """A tool for one language. `run` takes a non-empty list of files and returns the findings."""

    name: str
    language: str
    run: Callable[[list[str]], list[str]]
    skips_tests: bool = False
    fix: tuple[str, ...] = ()  # The command that formats the files appended to it.


def command(*words: str) -> Callable[[list[str]], list[str]]:
    """Returns a check that passes if the command, with the files appended, exits with code 0."""

    def run(paths: list[str]) -> list[str]:
        result = toolbox.run([*words, *paths])
        return [result.output.rstrip() or f"exit code {result.code}"] if result.code else []

    return run


def _formatter(name: str, language: str, tool: list[str], check: list[str], fix: str) -> Check:
    """`check` holds the flags with which `tool` prints the unformatted files and nothing else."""

    def run(paths: list[str]) -> list[str]:
        result = toolbox.run([*tool, *check, *paths])
        named = [path for path in paths if path in result.output.replace(":", " ").split()]
        if result.output and not named or result.code and not result.output:
            raise toolbox.ToolError(f"{result.output}{name} exited with code {result.code}")
        return [f"{path}: not formatted; run ./dev fmt" for path in named]

    return Check(name, language, run, fix=(*tool, fix))


def _mypy(paths: list[str]) -> list[str]:
    found = []
    # One run per folder, because scripts in different folders may have the same module name.
    for folder, group in tree.by_folder(paths).items():
        # Older modules stay unannotated, so calls into them must be allowed.
        others = [p.stem for p in Path(folder).glob("*.py") if os.path.normpath(p) not in group]
        flags = [f"--untyped-calls-exclude={name}" for name in others if name.isidentifier()]
        found += command("mypy", f"--config-file={CONFIG / 'mypy.ini'}", *flags)(group)
    return found


def _tsc(paths: list[str]) -> list[str]:
    types = toolbox.folder() / "node_modules/@types"
    result = toolbox.run(["tsc", f"@{CONFIG / 'tsc.args'}", "--typeRoots", str(types), *paths])
    return findings.within(paths, findings.parse(result, r"^(\S[^(\n]*)\(\d+,\d+\): error "))


_CLANG_FORMAT = ["clang-format-14", f"--style=file:{CONFIG.parents[2] / '.clang-format'}"]
_RUFF = ["ruff", f"--config={CONFIG / 'ruff.toml'}", "--quiet"]
_PRETTIER = ["prettier", "--no-config", "--print-width=100"]
_SHFMT = ["shfmt", "--indent=2", "--case-indent"]
# Bazel 4 has native rules, and one docstring per file or macro is enough.
_BUILDIFIER_WARNINGS = (
    "-native-cc,-native-java,-native-sh,-native-py,-native-proto,-function-docstring-args,"
    "-function-docstring-return,-function-docstring-header,-module-docstring,-function-docstring,"
    "-unnamed-macro,-provider-params,-load,-rule-impl-return,-build-args-kwargs"
)

CHECKS = [
    Check("clang-tidy", "c++", clang_tidy.check),
    _formatter("clang-format", "c++", _CLANG_FORMAT, ["--dry-run", "--ferror-limit=1"], "-i"),
    Check("go vet", "go", go_packages.vet),
    Check("staticcheck", "go", go_packages.staticcheck),
    _formatter("gofmt", "go", ["gofmt"], ["-l"], "-w"),
    Check(
        "ruff",
        "python",
        command(*_RUFF, "check"),
        fix=(*_RUFF, "check", "--select=I", "--fix-only"),
    ),
    _formatter("ruff format", "python", [*_RUFF[:-1], "format"], ["--check", "--quiet"], "--"),
    Check("mypy", "python", _mypy, skips_tests=True),
    Check(
        "eslint",
        "javascript",
        command("eslint", f"--config={CONFIG / 'eslint.config.cjs'}", "--max-warnings=0"),
    ),
    Check("tsc", "javascript", _tsc, skips_tests=True),
    _formatter("prettier", "javascript", _PRETTIER, ["--list-different"], "--write"),
    Check(
        "shellcheck",
        "shell",
        command("shellcheck", "--norc", "--external-sources", "--source-path=SCRIPTDIR", "-fgcc"),
    ),
    _formatter("shfmt", "shell", _SHFMT, ["--list"], "--write"),
    Check(
        "buildifier",
        "bazel",
        command("buildifier", "-mode=check", "-lint=warn", f"-warnings={_BUILDIFIER_WARNINGS}"),
        fix=("buildifier", "-mode=fix", "-lint=off"),
    ),
]
