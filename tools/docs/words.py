#!/usr/bin/env -S python3 -B
"""Counts the written and the generated words of the manual, per folder and in total.

A word is a run of characters between white space that contains a letter or a digit, so table bars
and list bullets do not count. Neither do HTML comments and fenced code blocks, so examples are
free. Words are generated if they are between the markers that generate.py fills in.
"""

import argparse
import re
import sys
from collections import Counter
from collections.abc import Mapping
from pathlib import Path

import reference

CODE_OR_COMMENT = re.compile(r"^ *(`{3,})[^`\n]*\n.*?^ *\1$|^<!--.*?-->$", re.M | re.S)


def count(text: str) -> int:
    """Returns the number of words in a text's prose."""
    return sum(any(map(str.isalnum, token)) for token in CODE_OR_COMMENT.sub("", text).split())


def table(pages: Mapping[Path, str]) -> str:
    """Returns a line for each folder that holds pages, without its subfolders, and the total."""
    written: Counter[str] = Counter()
    generated: Counter[str] = Counter()
    for path, page in pages.items():
        folder = str(path.parent)
        written[folder] += count(reference.GENERATED.sub("", page))
        generated[folder] += sum(count(text) for _, text in reference.GENERATED.findall(page))
    rows = [(folder, written[folder], generated[folder]) for folder in sorted(written)]
    rows.append(("total", written.total(), generated.total()))
    lines = [f"{'FOLDER':<20} {'WRITTEN':>9} {'GENERATED':>9}"]
    lines += [f"{name:<20} {own:>9,} {derived:>9,}" for name, own, derived in rows]
    return "\n".join(lines)


def main() -> None:
    argparse.ArgumentParser(description=__doc__).parse_args()
    pages = {path: path.read_text(encoding="utf-8") for path in Path("docs").rglob("*.md")}
    if not pages:
        sys.exit("found no pages in ./docs; run this in the root of the repository")
    print(table(pages))


if __name__ == "__main__":
    main()
