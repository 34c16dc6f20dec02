"""Runs clang-tidy on C and C++ files without a build.

Nearly all of the time goes into the headers that a file includes. Sources are therefore combined
into a few translation units, as in the build, and a new header is checked on its own only if no
new source includes it. Results are cached by the contents of everything that clang-tidy reads.
"""

import dataclasses
import functools
import hashlib
import os
import re
import shlex
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import compile_flags
import findings
import toolbox

sys.path.append(str(Path(__file__).resolve().parents[1] / "build"))
import combine

_CONFIG = toolbox.CONFIG.parents[2] / ".clang-tidy"
_FINDING = r"^(\S[^:\n]*):\d+:\d+: (?:error|warning): "
_MAX_FILES_PER_UNIT = 80
_TEST_MACROS = {"TEST(", "TEST_F(", "TEST_P("}  # They look like file-local functions.


def _is_header(path: str) -> bool:
    return path.endswith((".h", ".hpp"))


def _cache_path(key: list[str]) -> Path:
    return toolbox.CACHE / "clang-tidy" / hashlib.sha256("\0".join(key).encode()).hexdigest()


def _plan_units(sources: list[str]) -> list[list[str]]:
    """Groups the sources of each top-level folder whose file-local names do not clash."""
    units = []
    groups: dict[str, list[combine.Source]] = {}
    for path in sources:
        text = Path(path).read_text("utf-8", "replace")
        if path.endswith(".c") or re.search(r"^(#define |int main\()", text, re.MULTILINE):
            units.append([path])
        else:
            # The unit includes the file unchanged, so only its names and its path are needed.
            source = dataclasses.replace(combine.analyse("", text), text=path)
            source.private_names -= _TEST_MACROS
            groups.setdefault(path.split("/")[0], []).append(source)
    for group in groups.values():
        parts = combine.partition(group, _MAX_FILES_PER_UNIT)
        units += [[source.text for source in part] for part in parts]
    return sorted(units, key=len, reverse=True)


@dataclasses.dataclass
class _Report:
    inputs: set[str]  # The files that were analysed, directly or through an #include.
    found: list[findings.Finding]
    errors: list[str]

    def add(self, other: "_Report") -> None:
        self.inputs |= other.inputs
        self.found += other.found
        self.errors += other.errors


def _analyse_file(path: str, common_flags: list[str]) -> _Report:
    # Parsing only the templates that are used skips most of the libraries' headers.
    cxx = ["-xc++", "-std=c++17", "-fdelayed-template-parsing"]
    flags = ["-xc", "-std=gnu11"] if path.endswith(".c") else cxx
    flags += common_flags
    rule = toolbox.output_of(["clang-22", "-M", *flags, path]).replace("\\\n", " ")
    inputs = [os.path.normpath(name) for name in shlex.split(rule.partition(": ")[2])]
    digests = [toolbox.digest(p) for p in (__file__, str(_CONFIG), *inputs)]
    cached = _cache_path(digests + flags + inputs)
    if not cached.exists():
        command = ["clang-tidy-22", "--quiet", f"--config-file={_CONFIG}", path, "--", *flags]
        reported = findings.parse(toolbox.run(command), _FINDING)
        toolbox.write_atomically(cached, "".join(finding.text + "\n" for finding in reported))
    output = cached.read_text("utf-8")
    if "[clang-diagnostic-error]" in output:
        raise toolbox.ToolError(f"{output}clang could not compile {path}")
    return _Report(set(inputs), findings.parse(toolbox.Result(0, output), _FINDING), [])


def _analyse_unit(unit: list[str], common_flags: list[str]) -> _Report:
    path = unit[0]
    if len(unit) > 1:
        path = f"{_cache_path(unit)}.cc"
        toolbox.write_atomically(Path(path), "".join(f'#include "{p}"  // NOLINT\n' for p in unit))
    try:
        return _analyse_file(path, common_flags)
    except toolbox.ToolError as error:
        if len(unit) == 1:
            return _Report(set(), [], [str(error)])
    # The files may compile separately. Split the unit until they do, or the broken one is alone.
    report = _analyse_unit(unit[: len(unit) // 2], common_flags)
    report.add(_analyse_unit(unit[len(unit) // 2 :], common_flags))
    return report


def check(paths: list[str]) -> list[str]:
    """Returns the findings in the given files."""
    analyse = functools.partial(_analyse_unit, common_flags=compile_flags.common())
    total = _Report(set(), [], [])
    with ThreadPoolExecutor(toolbox.CPUS) as pool:
        for report in pool.map(analyse, _plan_units([p for p in paths if not _is_header(p)])):
            total.add(report)
        headers = [[p] for p in paths if _is_header(p) and p not in total.inputs]
        for report in pool.map(analyse, headers):
            total.add(report)
    return total.errors + findings.within(paths, total.found)
