"""Checks the size of all C and C++ object files against a budget.

Build time follows the amount of code that the compiler generates, which unlike a time is the same
in every run. The last line is "N passed, N failed".
"""

import json
import platform
import subprocess
import sys
from collections.abc import Mapping

BUDGET_BYTES = 94_000_000  # code and constants, of the development build on x86-64
_LISTED = 10
_TARGETS = '//... - attr(tags, "\\b(manual|nightly|platform)\\b", //...)'


def _output(*command: str, cwd: str | None = None) -> str:
    return subprocess.run(command, cwd=cwd, stdout=subprocess.PIPE, text=True, check=True).stdout


def _object_sizes() -> dict[str, int]:
    """Builds everything, and returns the bytes of code and constants in each object file."""
    _output("bazel", "build", "--build_tag_filters=-nightly,-platform", "//...")
    query = f"mnemonic(CppCompile, deps({_TARGETS}))"
    actions = json.loads(_output("bazel", "aquery", "--output=jsonproto", query))["actions"]
    paths = {a["arguments"][a["arguments"].index("-o") + 1] for a in actions}
    paths = {path for path in paths if "/external/" not in path}  # Bazel's own tools
    # The query also reports the nightly tier's second, instrumented compilation (counted.bzl).
    paths = {path for path in paths if "-ST-" not in path}
    root = _output("bazel", "info", "execution_root").strip()
    rows = map(str.split, _output("size", *sorted(paths), cwd=root).splitlines()[1:])
    return {row[-1]: int(row[0]) for row in rows}


def verdict(sizes: Mapping[str, int], budget: int) -> tuple[bool, str]:
    """Returns whether the objects are within the budget, and what to print."""
    total = sum(sizes.values())
    lines = [f"code size: {total:,} bytes in {len(sizes)} objects; the budget is {budget:,}"]
    if total > budget:
        largest = sorted(sizes, key=sizes.__getitem__, reverse=True)[:_LISTED]
        lines += ["the largest objects:", *(f"{sizes[path]:12,}  {path}" for path in largest)]
    return 0 < total <= budget, "\n".join(lines)


def main() -> int:
    """Returns 0 within the budget, 1 beyond it, and 2 if the objects cannot be measured."""
    if len(sys.argv) > 1:
        print("code-size: it takes no arguments", file=sys.stderr)
        return 2
    try:
        passed, text = verdict(_object_sizes(), BUDGET_BYTES)
    except (OSError, subprocess.CalledProcessError) as error:
        print(f"code-size: {error}"[:500], file=sys.stderr)
        return 2
    print(text)
    if platform.machine() != "x86_64":
        print("the budget applies only to x86-64")
        passed = True
    print(f"{int(passed)} passed, {int(not passed)} failed")
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
