"""Finds missing includes: compiles each source alone, without the precompiled headers.

The build combines sources and precompiles headers, and either can hide a missing include. A file
takes seconds, so a run compiles only the most recently changed files that have not passed yet with
their present contents and headers. The last line is "N passed, N failed".
"""

import argparse
import functools
import hashlib
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import compile_flags
import toolbox
import tree

_DEFAULT_LIMIT = 80  # about four minutes on two cores
_RECENT_COMMITS = 500
_COMPILER = ["clang-22", "-std=c++17", "-fsyntax-only", "-fno-caret-diagnostics"]
_LEFT_OUT = (
    "e2e/features/formats/recorder/",  # is compiled in the tree of release 0.7
    "third_party/",  # these two have flags of their own
    "tools/build/testdata/",
)


def _newest_first(sources: list[str]) -> list[str]:
    """A change of foo.h counts as one of foo.cc. Without a Git history, the order stays."""
    try:
        changed = tree.git("ls-files", "--others", "--exclude-standard")
        changed += tree.git("diff", "--name-only", "HEAD")
        changed += tree.git("log", f"--max-count={_RECENT_COMMITS}", "--name-only", "--format=")
    except subprocess.CalledProcessError:
        return sources
    order = dict.fromkeys([*re.sub(r"(?m)\.h$", ".cc", changed).splitlines(), *sources])
    return list(filter(set(sources).__contains__, order))


def _record_of(source: str, flags: list[str]) -> Path:
    """The file that holds the digests of all inputs with which the source last passed."""
    key = "\0".join([os.path.abspath(source), *_COMPILER, *flags])
    return toolbox.CACHE / "includes" / hashlib.sha256(key.encode()).hexdigest()


def _has_passed(source: str, flags: list[str]) -> bool:
    try:
        inputs = json.loads(_record_of(source, flags).read_text("utf-8"))
        return all(toolbox.digest(path) == digest for path, digest in inputs.items())
    except FileNotFoundError:
        return False


def _compile(source: str, flags: list[str]) -> str:
    """Returns the compiler's errors, or "" after it has recorded that the source passed."""
    with tempfile.TemporaryDirectory() as scratch:
        rule = Path(scratch, "inputs.d")
        try:
            toolbox.output_of([*_COMPILER, *flags, "-MD", "-MF", str(rule), source])
        except toolbox.ToolError as error:
            return f"{error}\nFAILED {source}: it does not compile alone"
        inputs = shlex.split(rule.read_text("utf-8").replace("\\\n", " ").partition(": ")[2])
    digests = {path: toolbox.digest(path) for path in inputs}
    toolbox.write_atomically(_record_of(source, flags), json.dumps(digests))
    return ""


def main() -> int:
    """Returns 0 if every compiled file passed, and otherwise 1."""
    parser = argparse.ArgumentParser(prog="./dev lint --includes", description=__doc__)
    add = parser.add_argument
    add("files", nargs="*", metavar="FILE", help="only these sources, from the root of the tree")
    add("--limit", type=int, default=_DEFAULT_LIMIT, metavar="N", help="compile at most N files")
    add("--all", action="store_const", const=None, dest="limit", help="compile without a limit")
    args = parser.parse_args()
    if args.limit is not None and args.limit < 1:
        parser.error("--limit must be at least 1")
    every = [p for p in tree.list_files() if p.endswith(".cc") and not p.startswith(_LEFT_OUT)]
    if unknown := set(args.files) - set(every):
        parser.error(f"not a C++ source of this tree: {' '.join(sorted(unknown))}")

    flags = compile_flags.common()
    sources = args.files or _newest_first(every)
    waiting = [source for source in sources if not _has_passed(source, flags)]
    chosen = waiting[: args.limit]
    with ThreadPoolExecutor(toolbox.CPUS) as pool:
        errors = list(filter(None, pool.map(functools.partial(_compile, flags=flags), chosen)))
    cached, left = len(sources) - len(waiting), len(waiting) - len(chosen)
    print(*errors, f"includes: {len(chosen)} compiled, {cached} cached, {left} left", sep="\n")
    print(f"{cached + len(chosen) - len(errors)} passed, {len(errors)} failed")
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
