#!/usr/bin/env python3
"""Fails if C++ units include each other in a cycle. A unit is a header with its source file.

Bazel refuses a cycle between libraries, but does not look into one.
"""

import graphlib
import re
import sys
from pathlib import Path

CHECKED = ("controller/state/operations", "controller/state/tables")
_INCLUDE = re.compile(r'^#include "(.*)\.h"', re.MULTILINE)


def main() -> int:
    """Prints one cycle, if there is any. The only argument is another root than the repository."""
    root = Path(sys.argv[1]) if sys.argv[1:] else Path(__file__).resolve().parents[2]
    includes: dict[str, set[str]] = {}
    for folder in CHECKED:
        for path in sorted((root / folder).rglob("*")):
            if path.suffix in {".h", ".cc"}:
                unit = str(path.relative_to(root).with_suffix(""))
                included = set(_INCLUDE.findall(path.read_text("utf-8"))) - {unit}
                includes.setdefault(unit, set()).update(included)
    try:
        graphlib.TopologicalSorter(includes).prepare()
    except graphlib.CycleError as error:
        print("each of these includes the next:", *reversed(error.args[1]), sep="\n  ")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
