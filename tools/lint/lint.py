"""./dev lint and ./dev fmt. Run from the root of the tree."""

import argparse
import os
import shlex
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor, as_completed
from functools import partial
from pathlib import Path

import checks
import exempt
import toolbox
import tree

_TREE_CHECKS = Path("tools/lint/tree_checks.txt")
_Job = Callable[[], list[str]]


def _select(names: list[str], caller: str, files: list[str]) -> set[str]:
    """Returns the files that the arguments name: files or folders, relative to `caller`."""
    selected: set[str] = set()
    for name in names:
        path = os.path.relpath(os.path.realpath(os.path.join(caller, name)))
        matches = [f for f in files if path in (f, ".") or f.startswith(path + "/")]
        if not matches:
            print(f"lint: {name}: not in the source tree, or ignored by git", file=sys.stderr)
            sys.exit(2)
        selected.update(matches)
    return selected


def _files_for(check: checks.Check, languages: dict[str, str]) -> list[str]:
    return [
        path
        for path, language in languages.items()
        if language == check.language and not (check.skips_tests and tree.is_test(path))
    ]


def _tree_jobs(exemptions: exempt.Exemptions) -> dict[str, _Job]:
    """Returns the checks that apply to the tree as a whole."""
    stale = [f"{exempt.LIST}: {error}; run ./dev fmt" for error in exemptions.errors]
    jobs: dict[str, _Job] = {"exempt list": lambda: stale}
    for line in _TREE_CHECKS.read_text("utf-8").splitlines():
        if line and not line.startswith("#"):
            name, _, command = line.partition(": ")
            jobs[name] = partial(checks.command(*shlex.split(command)), [])
    return jobs


def _run(jobs: dict[str, _Job]) -> int:
    """Runs the checks concurrently, prints their results, and returns the exit code."""
    start = time.monotonic()
    failed = 0
    with ThreadPoolExecutor(len(jobs) or 1) as pool:
        names = {pool.submit(job): name for name, job in jobs.items()}
        for future in as_completed(names):
            try:
                found = future.result()
            except toolbox.ToolError as error:
                found = [str(error)]
            failed += bool(found)
            verdict = "FAILED" if found else "passed"
            elapsed_s = time.monotonic() - start
            print(*found, f"lint: {names[future]}: {verdict} ({elapsed_s:.0f} s)", sep="\n")
            sys.stdout.flush()
    print(f"{len(jobs) - failed} passed, {failed} failed")
    return 1 if failed else 0


def _format(languages: dict[str, str]) -> int:
    code = 0
    for check in checks.CHECKS:
        paths = _files_for(check, languages)
        if check.fix and paths:
            try:
                toolbox.output_of([*check.fix, *paths])
            except toolbox.ToolError as error:
                print(error, file=sys.stderr)
                code = 1
    return code


def main() -> int:
    """Returns 0 if everything passed, 1 if a check failed, or 2 for invalid arguments."""
    parser = argparse.ArgumentParser(
        prog="./dev lint|fmt",
        description="Checks or formats the source files that tools/lint/exempt.txt does not list.",
        allow_abbrev=False,
    )
    parser.add_argument("files", nargs="*", metavar="FILE", help="only these files or folders")
    parser.add_argument("--fix", action="store_true", help=argparse.SUPPRESS)
    parser.add_argument("--caller", default=".", help=argparse.SUPPRESS)
    args = parser.parse_args()

    files = tree.list_files()
    code = {path: language for path in files if (language := tree.language(path))}
    exemptions = exempt.load(set(code))
    selected = _select(args.files, args.caller, files) if args.files else set(code)
    new = {path: code[path] for path in sorted(selected - exemptions.paths) if path in code}
    skipped = len(selected) - len(new)
    print(f"lint: {len(new)} new source files; skipping {skipped} exempt or non-source files")
    if not exemptions.verified:
        print(f"lint: no git history back to {exemptions.base[:7]}; trusting {exempt.LIST}")
    sys.stdout.flush()

    if args.fix:
        exempt.save(exemptions)
        return _format(new)
    jobs = {} if args.files else _tree_jobs(exemptions)
    for check in checks.CHECKS:
        if paths := _files_for(check, new):
            jobs[check.name] = partial(check.run, paths)
    return _run(jobs)


if __name__ == "__main__":
    sys.exit(main())
