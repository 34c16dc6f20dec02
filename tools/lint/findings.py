"""Filters the output of tools that also report on older files, such as includes and imports."""

import dataclasses
import os
import re
from collections.abc import Collection

from toolbox import Result, ToolError


@dataclasses.dataclass(frozen=True)
class Finding:
    """One diagnostic with its continuation lines. `path` is relative to the root of the tree."""

    path: str
    text: str


def parse(result: Result, start: str, cwd: str = ".") -> list[Finding]:
    """Splits a tool's output at each line that matches `start`, whose first group is the path.

    Raises ToolError if the tool failed without a finding.
    """
    matches = list(re.finditer(start, result.output, re.MULTILINE))
    if result.code < 0 or (result.code and not matches):
        raise ToolError(f"{result.output}the tool exited with code {result.code}")
    ends = [match.start() for match in matches[1:]] + [len(result.output)]
    findings = []
    for match, end in zip(matches, ends, strict=False):
        path = os.path.relpath(os.path.join(cwd, match[1]))
        findings.append(Finding(path, path + result.output[match.end(1) : end].rstrip()))
    return findings


def within(paths: Collection[str], findings: list[Finding]) -> list[str]:
    """Returns the text of the findings in the given files, without duplicates."""
    return list(dict.fromkeys(finding.text for finding in findings if finding.path in paths))
