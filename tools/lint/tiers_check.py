#!/usr/bin/env python3
"""Checks the rules of tools/build/tiers.bzl.

The default tiers stay in the sandbox, no test skips itself, and each numbered requirement of
e2e/requirements.md has a test that runs before the nightly tier.
"""

import dataclasses
import fnmatch
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from xml.etree import ElementTree

from requirements_check import named_tests

_LATE = frozenset({"nightly", "platform"})
_NOT_DEFAULT = _LATE | {"system"}
_NOT_HERMETIC = frozenset({"git-history", "local", "no-sandbox", "requires-network"})
_QUERY = "tests($all) + kind(filegroup, $all) + kind(cc_library, attr(testonly, 1, $all))"
_FILTER = "--gtest_filter="
# In Python, Go and the shell. GoogleTest's skips fail in tools/build/folder_test_main.cc.
_SKIP = re.compile(
    r"unittest\.[sS]kip|^\s*self\.skipTest\(|\bt\.Skip(f|Now)?\(|"
    r"(print\(f?|Printf\(|echo |printf )[\"']skipped\b",
    re.MULTILINE,
)
_TEST_SOURCE = re.compile(r"((^|/)(e2e|testing)/.*|_test)\.(go|py|sh)$")


@dataclasses.dataclass(frozen=True)
class Target:
    """A test target."""

    label: str
    tags: frozenset[str]
    files: frozenset[str]  # its sources and data
    gtest_filter: str = ""

    def runs(self, case: str) -> bool:
        """Whether the filter selects SUITE.CASE."""
        wanted, _, unwanted = self.gtest_filter.partition("-")

        def matches(patterns: str) -> bool:
            return any(fnmatch.fnmatchcase(case, p.split("/")[-1]) for p in patterns.split(":"))

        return matches(wanted or "*") and not matches(unwanted)


def _values(rule: ElementTree.Element, attribute: str) -> list[str]:
    return [each.get("value", "") for each in rule.findall(f"*[@name='{attribute}']//string")]


def parse_targets(query_xml: str) -> Iterator[Target]:
    """Reads the tests from the output of _QUERY."""
    rules = {rule.attrib["name"]: rule for rule in ElementTree.fromstring(query_xml)}

    def files(label: str) -> set[str]:
        if label not in rules:
            return {label.replace(":", "/").lstrip("/")}
        inputs = rules[label].findall("rule-input")
        return {file for each in inputs for file in files(each.attrib["name"])}

    for label, rule in rules.items():
        if not rule.attrib["class"].endswith("_test"):
            continue
        tags = set(_values(rule, "tags"))
        if rule.find("boolean[@name='local'][@value='true']") is not None:
            tags.add("local")
        # NAME.alone has the sources of a test that shares its binary, and of that test's parts.
        sources = files(label) | files(re.sub(r"(\.\w+)?$", ".alone", label, count=1))
        filters = [arg[len(_FILTER) :] for arg in _values(rule, "args") if arg.startswith(_FILTER)]
        yield Target(label, frozenset(tags), frozenset(sources), "".join(filters))


def check_tags(target: Target) -> Iterator[str]:
    """Yields the errors in a target's tags."""
    if len(target.tags & (_NOT_DEFAULT | {"cluster"})) > 1:
        yield f"{target.label} has several tiers"
    if not target.tags & _NOT_DEFAULT:
        for tag in sorted(target.tags & _NOT_HERMETIC):
            yield f"{target.label} has the tag {tag}, so it belongs to a later tier"


def _runs_early(path: str, case: str, targets: list[Target]) -> bool:
    suite = re.search(rf"TEST\w*\((\w+),\s+{re.escape(case)}\)", Path(path).read_text("utf-8"))
    return any(
        path in target.files and target.runs(f"{suite[1]}.{case}" if suite else case)
        for target in targets
        if not target.tags & (_LATE | {"manual"})
    )


def check_requirements(page: str, targets: list[Target]) -> Iterator[str]:
    """Yields an error for each numbered requirement whose tests all run late, or never."""
    for row in re.finditer(r"^\| ([LA]\d\.\d) \|.*", page, re.MULTILINE):
        cases = [
            (path, name.strip()) for path, names in named_tests(row[0]) for name in names or []
        ]
        if not any(_runs_early(path, case, targets) for path, case in cases):
            yield f"requirement {row[1]} has no test in the unit, cluster or system tier"


def check_skips(targets: list[Target]) -> Iterator[str]:
    """Yields an error for each test source that skips a test."""
    for path in sorted({path for target in targets for path in target.files}):
        if _TEST_SOURCE.search(path) and _SKIP.search(Path(path).read_text("utf-8")):
            yield f"{path} skips a test; let it fail, in a tier where it can run"


def _every_package() -> str:
    """Like //..., which would follow the links into the output of another Bazel server."""
    folders = [path for path in sorted(Path().iterdir()) if path.is_dir() and not path.is_symlink()]
    patterns = [f"//{path}/..." for path in folders if any(path.rglob("BUILD.bazel"))]
    return " + ".join(["//:all", *patterns])


def main() -> int:
    # With its own output base, the query does not wait for a running build.
    with tempfile.TemporaryDirectory() as base:
        bazel = ["bazel", "--batch", f"--output_base={base}", "query", "--noshow_progress"]
        query = [*bazel, "--output=xml", f"let all = {_every_package()} in {_QUERY}"]
        targets = list(parse_targets(subprocess.check_output(query, text=True)))
    errors = [error for target in targets for error in check_tags(target)]
    errors += check_requirements(Path("e2e/requirements.md").read_text("utf-8"), targets)
    errors += check_skips(targets)
    for error in errors:
        print(error)
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
