#!/usr/bin/python3 -B
"""Runs a release's replay of Slurm's answers to its end. The argument is its recorded.py.

One of 0.4's rules raises an exception for a value that 0.4 never gave, which would hide the other
cases. Here such a rule covers nothing, so that the case fails with its differences.
"""

import importlib
import sys
from collections.abc import Callable
from pathlib import Path

Rule = Callable[[object], bool]


def _without_exceptions(rule: Rule) -> Rule:
    def covers(difference: object) -> bool:
        try:
            return rule(difference)
        except ValueError:
            return False

    return covers


def main() -> int:
    del sys.argv[0]
    sys.path[0] = str(Path(sys.argv[0]).absolute().parent)
    rules = getattr(importlib.import_module("compare"), "RULES", {})
    rules.update({name: _without_exceptions(rule) for name, rule in rules.items()})
    return int(importlib.import_module("recorded").main())


if __name__ == "__main__":
    sys.exit(main())
