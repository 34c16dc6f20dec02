#!/usr/bin/env -S python3 -B
"""Checks that each meaning of the base release has a probe, or a test that exists.

generate.py uses this module for the tables. Run it in the root of the repository.
"""

import re
import sys
import tomllib
from pathlib import Path
from typing import Any

LIST = Path("e2e/features/manual/meanings.toml")
# The titles of the columns, by the keys of `means`.
TITLES = {
    ("0.4", "0.5", "0.6"): ("`0.4`", "`0.5`", "`0.6`"),
    ("0.4", "0.5"): ("`0.4`, `0.6`", "`0.5`, `0.6+0.5`"),
}


def read() -> list[dict[str, Any]]:
    return list(tomllib.loads(LIST.read_text(encoding="utf-8"))["meaning"])


def tables() -> str:
    """Returns a heading and a table for each group."""
    groups: dict[str, list[str]] = {}
    for meaning in read():
        titles = TITLES[tuple(meaning["means"])]
        header = f"### {meaning['group']}\n\n| | {' | '.join(titles)} |\n"
        rows = groups.setdefault(header, [f"{'|---' * (1 + len(titles))}|\n"])
        rows.append(f"| {' | '.join((meaning['subject'], *meaning['means'].values()))} |\n")
    return "\n".join(header + "".join(rows) for header, rows in groups.items())


def is_checked(meaning: dict[str, Any]) -> bool:
    if "probe" in meaning:
        return len({meaning["prints"][value] for value in meaning["means"]}) > 1
    file, _, name = meaning.get("test", "").partition(": ")
    path = Path(file)
    return path.is_file() and bool(
        name and re.search(rf"\b{re.escape(name)}\b", path.read_text(encoding="utf-8"))
    )


def main() -> int:
    unchecked = [meaning["subject"] for meaning in read() if not is_checked(meaning)]
    for subject in unchecked:
        print(f"{LIST}: no probe or test distinguishes the values for: {subject}")
    return 1 if unchecked else 0


if __name__ == "__main__":
    sys.exit(main())
