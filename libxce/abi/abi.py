#!/usr/bin/env -S python3 -B
"""Compares two binary interfaces of libxce with libabigail's abidiff.

The library is compiled without type information. Each interface is therefore compared through a
stub: a tiny library, compiled with -g, that has the real library's soname and symbol versions and
an empty definition of each exported function as the headers declare it. The stub also exports one
function per type and per integer macro, so that those which no function mentions are compared too.

As a program, `abi.py LIBRARY` prints the exports.txt to record for a release.
"""

import re
import subprocess
import sys
import tempfile
from collections import defaultdict
from dataclasses import dataclass
from pathlib import Path

# Macros that no struct layout or return value depends on. Their values may change.
TUNABLE_MACROS = frozenset(
    ["E_XCE_LAST", "XCE_MAX_LOG_WAIT_MS", "XCE_MAX_SCRIPT_BYTES", "XCE_MAX_WATCHED_JOBS"]
)


@dataclass(frozen=True)
class Interface:
    """What a binary depends on."""

    include_dir: Path  # contains xce/*.h
    exports: str  # as exports_of returns it


def _output(*argv: str | Path) -> str:
    return subprocess.run(argv, stdout=subprocess.PIPE, text=True, check=True).stdout


def exports_of(library: Path) -> str:
    """The soname, then one line per exported function: NAME@@VERSION."""
    soname = re.findall(r"SONAME\s+(\S+)", _output("objdump", "-p", library))
    symbols = _output("nm", "-D", "--defined-only", "--with-symbol-versions", library)
    return "\n".join([*soname, *sorted(re.findall(r" T (\S+)", symbols))]) + "\n"


def _stub_source(include_dir: Path, work: Path) -> str:
    includes = "".join(f'#include "xce/{h.name}"\n' for h in sorted(include_dir.glob("xce/*.h")))
    source, prototypes = work / "includes.c", work / "prototypes.txt"
    source.write_text(includes)
    gcc: list[str | Path] = ["gcc", "-I", include_dir, source]
    _output(*gcc, "-fsyntax-only", "-aux-info", prototypes)
    lines = [includes]
    for function in re.findall(r"extern (.*\bxce\w+ \(.*\));", prototypes.read_text()):
        lines.append(f"{function} {{ __builtin_trap(); }}")
    for name in re.findall(r"\}\s*(xce\w+_t);", _output(*gcc, "-E")):
        lines.append(f"void abi_{name}({name}* value) {{}}")
    macros = _output(*gcc, "-E", "-dM")
    for name in re.findall(r"#define ((?:E_XCE|XCE|MAX_HA)_\w+) \d\w*$", macros, re.MULTILINE):
        if name not in TUNABLE_MACROS:
            lines.append(f"enum macro_{name} {{ value_of_{name} = {name} }};")
            lines.append(f"void abi_{name}(enum macro_{name} value) {{}}")
    return "\n".join(lines) + "\n"


def _build_stub(interface: Interface, work: Path) -> Path:
    soname, *symbols = interface.exports.split()
    versions = defaultdict(list)
    for symbol in symbols:
        name, _, version = symbol.partition("@@")
        versions[version].append(f"{name};")
    nodes = [f"{version} {{ global: {' '.join(names)} }};" for version, names in versions.items()]
    work.mkdir()
    source, script, stub = work / "stub.c", work / "stub.map", work / "stub.so"
    source.write_text(_stub_source(interface.include_dir, work))
    script.write_text("\n".join([*nodes, "TYPES { global: abi_*; local: *; };"]))
    link = f"-Wl,-soname,{soname},--version-script,{script}"
    _output("gcc", "-g", "-shared", "-fPIC", "-I", interface.include_dir, link, source, "-o", stub)
    return stub


def _abidiff(*arguments: str | Path) -> str:
    options = ["--no-added-syms", "--no-default-suppression", "--fail-no-debug-info"]
    argv = ["abidiff", *options, *map(str, arguments)]
    done = subprocess.run(argv, capture_output=True, text=True, check=False)
    if done.returncode == 0:
        return ""
    return f"{done.stdout}{done.stderr}abidiff exited with status {done.returncode}"


def breaking_changes(old: Interface, new: Interface) -> str:
    """abidiff's report, or "" if binaries built against `old` work with `new`.

    An appended enumerator is harmless, but it makes abidiff 2.2 overlook a changed member type in
    the same struct. A second comparison therefore ignores enumerations and allows nothing else.
    """
    with tempfile.TemporaryDirectory() as work:
        stubs = [_build_stub(old, Path(work, "old")), _build_stub(new, Path(work, "new"))]
        no_enums = Path(work, "no_enums.suppr")
        no_enums.write_text("[suppress_type]\ntype_kind = enum\nname_regexp = .*\n")
        return _abidiff(*stubs) or _abidiff("--harmless", "--suppressions", no_enums, *stubs)


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit("usage: abi.py LIBRARY")
    sys.stdout.write(exports_of(Path(sys.argv[1])))
