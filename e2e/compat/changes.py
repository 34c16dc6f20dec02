"""Recorded facts that no longer hold, because a later release behaves differently on purpose.

Each has an upgrade step in CHANGELOG.md. Do not add an entry to make a new change pass.
"""

import re

# Release, a pattern for the command line, a pattern for the fact.
_CHANGES = [
    # The waiting tasks of an array are one row.
    ("0.1", r"xce jobs 6 --json", r"\.jobs\[\]\.(id|array_index)=\d+"),
    ("0.1", r'curl "\$API/jobs\?array_id=25"', r"\.(jobs\[\]\.(id|array_index)|total)=\d+"),
    # A singleton dependency has null as its job_id.
    ("0.1", r"xce job 18 --json", r"\.dependencies\[\]\.job_id=0"),
]


def is_documented_change(release: str, line: str, fact: str) -> bool:
    """Whether this fact of this release's recording is allowed to be missing."""
    return any(
        release == old and re.fullmatch(lines, line) and re.fullmatch(facts, fact)
        for old, lines, facts in _CHANGES
    )
