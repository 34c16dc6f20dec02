"""./dev test [TIER...] [TARGET...] [BAZEL OPTION...]: selects tests by tier, and runs them.

Tiers: unit and cluster (the default), system and nightly. A pattern such as //worker/...
selects the tests of the chosen tiers. A test that is named by its label runs in any case.
With a nightly test, the default is the release build, because its bounds are for optimized code.
"""

import os
import re
import subprocess
import sys
import tempfile
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from xml.etree import ElementTree

TIERS = ("unit", "cluster", "system", "nightly", "platform")  # see tools/build/tiers.bzl
_DEFAULT_TIERS = TIERS[:2]
_WILDCARD = re.compile(r"(\.\.\.|:all|:all-targets|:\*)$")
_INTERRUPTED = 8  # Bazel's exit code

Tests = Mapping[str, set[str]]  # the tags, by label


@dataclass
class Request:
    """A command line."""

    tiers: list[str] = field(default_factory=list)
    patterns: list[str] = field(default_factory=list)  # one that starts with "-" is subtracted
    options: list[str] = field(default_factory=list)
    has_debian: bool = True  # false with conda-forge's toolchain

    @property
    def sanitized(self) -> bool:
        return re.search(r"--config[= ][at]san\b", " ".join(self.options)) is not None


def parse(arguments: Sequence[str]) -> Request:
    """Sorts the arguments, and fills in the defaults."""
    request = Request()
    for before, word in zip(["", *arguments], arguments, strict=False):
        may_be_value = re.fullmatch(r"--?\w+", before) is not None  # as in "--config asan"
        if word in TIERS:
            request.tiers.append(word)
        elif re.match(r"-?//", word) or not (
            word.startswith("-") or (may_be_value and not _is_relative_target(word))
        ):
            request.patterns.append(word)
        elif word != "--":
            request.options.append(word)
    request.tiers = request.tiers or list(_DEFAULT_TIERS)
    if all(pattern.startswith("-") for pattern in request.patterns):
        request.patterns.insert(0, "//...")
    return request


def _is_relative_target(word: str) -> bool:
    return re.fullmatch(r"[a-z0-9_/]*(\.\.\.|:[a-z0-9_.*-]+)", word) is not None


def tier_of(tags: set[str]) -> str:
    """Returns the tier of a test with these tags."""
    return next((tier for tier in TIERS if tier in tags), "unit")


def select(request: Request, found: Tests, named: Tests) -> tuple[Tests, str]:
    """Returns the tests to run, and a line that counts the others by reason."""
    chosen, omitted = {}, Counter[str]()
    debian_only = []
    for label, tags in found.items():
        if label in named:
            chosen[label] = tags
        elif "manual" in tags:
            continue
        elif tier_of(tags) not in request.tiers:
            omitted[tier_of(tags)] += 1
        elif request.sanitized and "no-sanitizer" in tags:
            omitted["no-sanitizer"] += 1
        elif not request.has_debian and "needs-debian" in tags:
            debian_only.append(label)
        else:
            chosen[label] = tags
    others = [tier for tier in TIERS if tier not in request.tiers]
    counts = [f"{tier} ({omitted[tier]})" if omitted[tier] else tier for tier in others]
    lines = [f"tiers not run: {', '.join(counts)}"] if others and found != named else []
    if omitted["no-sanitizer"]:
        lines.append(f"tests that cannot run with a sanitizer: {omitted['no-sanitizer']}")
    if debian_only:
        lines.append(f"not run, because conda-forge lacks what they need: {' '.join(debian_only)}")
    return chosen, "; ".join(lines)


def needs_release_build(request: Request, tests: Tests) -> bool:
    """Returns whether a nightly test is selected, and no build is."""
    is_chosen = any(option.startswith("--config") for option in request.options)
    return not is_chosen and any(tier_of(tags) == "nightly" for tags in tests.values())


def _query(patterns: Sequence[str]) -> Tests:
    if not patterns:
        return {}
    terms = [f'{"-" if p.startswith("-") else "+"} tests("{p.lstrip("-")}")' for p in patterns]
    command = ["bazel", "query", "--noshow_progress", "--output=xml", " ".join(["set()", *terms])]
    return {
        rule.attrib["name"]: {tag.attrib["value"] for tag in rule.findall("list[@name='tags']/*")}
        for rule in ElementTree.fromstring(subprocess.check_output(command))
    }


def _bazel_test(labels: Sequence[str], jobs: int, options: Sequence[str], events: Path) -> int:
    """Appends Bazel's build events to `events`, and returns its exit code."""
    if not labels:
        return 0
    own = events.with_suffix(".part")
    own.write_text("")
    flags = ["--keep_going", "--test_tag_filters=", f"--build_event_json_file={own}"]
    flags += [f"--jobs={jobs}", f"--local_test_jobs={jobs}"]
    code = subprocess.call(["bazel", "test", *flags, *options, "--", *labels])
    with events.open("ab") as file:
        file.write(own.read_bytes())
    return code


def _run(request: Request, tests: Tests, events: Path) -> int:
    """Tests that mostly wait come last, several per CPU, with no busy test beside them."""
    cpus = len(os.sched_getaffinity(0))
    busy_jobs, waiting_jobs = (cpus, cpus) if request.sanitized else (cpus * 3 // 2, cpus * 2)
    waiting_jobs = int(os.environ.get("XCE_WAITING_TESTS") or waiting_jobs)
    busy = [label for label, tags in tests.items() if "waits" not in tags]
    waiting = [label for label, tags in tests.items() if "waits" in tags]
    code = _bazel_test(busy, busy_jobs, request.options, events)
    if mark := os.environ.get("XCE_WAITING_MARK"):  # .ci/run now starts the linters
        Path(mark).touch()
    if code == _INTERRUPTED:
        return code
    return _bazel_test(waiting, waiting_jobs, request.options, events) or code


def main(arguments: Sequence[str]) -> int:
    """Returns 0 if at least one test ran, and none failed."""
    request = parse(arguments)
    request.has_debian = "XCE_TOOLCHAIN" not in os.environ
    if "platform" in request.tiers:
        print("the tier platform runs as suites: ./dev test host, kubernetes and arm64")
        print("0 passed, 1 failed")
        return 2
    labels = [p for p in request.patterns if not p.startswith("-") and not _WILDCARD.search(p)]
    try:
        found = _query(request.patterns)
        tests, note = select(
            request, found, found if labels == request.patterns else _query(labels)
        )
        for tier in {"system", "nightly"} & set(map(tier_of, tests.values())):
            subprocess.check_call(["tools/setup.sh", tier])
    except subprocess.CalledProcessError as error:
        print(f"no test ran, because {error.cmd[0]} failed: see above\n0 passed, 1 failed")
        return error.returncode
    if needs_release_build(request, tests) and not os.environ.get("XCE_DEVELOPMENT_BUILD"):
        print("the nightly tier uses the release build, unless XCE_DEVELOPMENT_BUILD is set")
        request.options.append("--config=release")
    with tempfile.TemporaryDirectory() as scratch:
        events = Path(scratch, "events")
        events.touch()
        code = _run(request, tests, events)
        if note:
            print(note, flush=True)
        return subprocess.call([sys.executable, "tools/dev/count_tests.py", events, str(code)])


if __name__ == "__main__":
    try:
        sys.exit(main(sys.argv[1:]))
    except KeyboardInterrupt:
        sys.exit(130)
