#!/usr/bin/env python3
"""Tables with a last column "Shown by", against the sources: every file and every test that it names exists. In
e2e/requirements.md also every number."""
import glob
import os
import re
import sys

COUNTS = {"L": [3, 5, 4, 5, 3, 3, 2, 4], "A": [7, 5, 3, 2, 2, 2, 6]}


def named_tests(line):
    """(path, names) of each part of the last column; names is None where a part cannot be read."""
    shown = re.sub(r" \(gap: .*\)", "", line).strip().rstrip("|").split(" | ")[-1]
    for part in shown.split("; "):
        named = re.match(r"`([^`]+)` (.+)", part.strip())
        yield (named.group(1), named.group(2).split(", ")) if named else (part, None)


def check_line(where, line):
    for path, names in named_tests(line):
        if names is None:
            yield f"{where}: cannot read '{path}'"
        elif not os.path.isfile(path):
            yield f"{where}: there is no {path}"
        else:
            text = open(path, encoding="utf-8").read()
            yield from (f"{where}: {path} has no '{n.strip()}'" for n in names if n.strip() not in text)


def main():
    wrong = []
    seen = []
    for page in ["e2e/requirements.md", *sorted(glob.glob("docs/**/*.md", recursive=True))]:
        shown = False
        for number, line in enumerate(open(page, encoding="utf-8"), 1):
            shown = line.startswith("|") and (shown or line.endswith("| Shown by |\n"))
            match = re.match(r"\| ([LA]\d\.\d) \|", line)
            if match:
                seen.append(match.group(1))
            if shown and "`" in line:
                wrong += check_line(f"{page}:{number}", line)
    expected = [f"{k}{g}.{c}" for k, groups in COUNTS.items() for g, n in enumerate(groups, 1) for c in range(1, n + 1)]
    if seen != expected:
        wrong.append(f"missing or misplaced requirements: {sorted(set(expected) ^ set(seen)) or 'order'}")
    print("\n".join(wrong), end="\n" if wrong else "")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
