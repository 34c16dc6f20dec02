"""Reads the tests and their failures from the output of a suite. Pure."""

import difflib
import re
from dataclasses import dataclass

WHOLE_SUITE = "the whole suite"
_TAIL_CHARS = 3000

_UNITTEST_END = re.compile(r"^Ran (\d+) tests? in \S+\n\n(?:OK|FAILED)(.*)$", re.M)
_UNITTEST_FAILURE = re.compile(
    r"^={70}\n(?:FAIL|ERROR|UNEXPECTED SUCCESS): \S+ \((?:__main__\.)?([^)]+)\)"
    r"(.*?)(?=^={70}$|^-{70}\nRan )",
    re.M | re.S,
)
# The harnesses of e2e/slurm print a line for each failure, and a line with the counts.
_CASES_END = re.compile(r"^(\d+) passed, (\d+) failed(?:, (\d+) skipped)?$", re.M)
_CASE_FAILURE = re.compile(
    r"^FAILED (.+?)(?: \(\d+ s\): |: got |$)(?s:(.*?))(?=^(?:FAILED|ok|skipped|\d+ passed,) )", re.M
)
# The manual's test prints each example that failed, and then a line for its page.
_PAGE_END = re.compile(r"^(ok  |FAIL|skipped) (\S+\.md)\b.*$", re.M)
_EXAMPLE_FAILURE = re.compile(
    r"^(\S+\.md): (\$ .*?)\nexpected:\n(.*?)^got, with (exit code [^\n]*):\n"
    r"(.*?)\n(?=\S+\.md: \$ |FAIL \S+\.md$)",
    re.M | re.S,
)


@dataclass(frozen=True)
class Failure:
    """One failed assertion or example. A test can have several."""

    test: str
    text: str


@dataclass(frozen=True)
class Outcome:
    """The result of a suite."""

    ran: int  # without the skipped tests
    skipped: int
    failures: list[Failure]


def _failures(pattern: re.Pattern[str], output: str) -> list[Failure]:
    return [Failure(test, text.strip()) for test, text in pattern.findall(output)]


def _example_failure(page: str, command: str, expected: str, code: str, got: str) -> Failure:
    """Describes an example by its command, its exit code and the lines that differ.

    Times and sizes vary, so numbers are ignored unless nothing else differs.
    """

    def differing(numbers: str) -> list[str]:
        old, new = (
            [" ".join(re.sub(r"\d+(\.\d+)?[KMGT]?", numbers, line).split()) for line in text]
            for text in (expected.splitlines(), got.splitlines())
        )
        return [line.strip() for line in difflib.ndiff(old, new) if line[0] in "+-"]

    return Failure(page, "\n".join([command, code, *(differing("N") or differing(r"\g<0>"))]))


def _count(word: str, summary: str) -> int:
    return sum(map(int, re.findall(rf"(?:\(|, ){word}=(\d+)", summary)))


def _recognize(output: str) -> tuple[Outcome, bool] | None:
    """Returns the outcome, and whether it has every failure that the harness counted."""
    if ends := _UNITTEST_END.findall(output):
        total, summary = ends[-1]
        skipped, failures = _count("skipped", summary), _failures(_UNITTEST_FAILURE, output)
        counted = _count("(?:failures|errors|unexpected successes)", summary)
        return Outcome(max(int(total) - skipped, 0), skipped, failures), counted == len(failures)
    if ends := _CASES_END.findall(output):
        passed, failed, skipped = (int(number or 0) for number in ends[-1])
        failures = _failures(_CASE_FAILURE, output)
        return Outcome(passed + failed, skipped, failures), failed == len(failures)
    if pages := _PAGE_END.findall(output):
        skipped = sum(verdict == "skipped" for verdict, _ in pages)
        failures = [_example_failure(*parts) for parts in _EXAMPLE_FAILURE.findall(output)]
        failed_pages = {page for verdict, page in pages if verdict == "FAIL"}
        # This harness prints no total, so a crash shows only in what follows the last page.
        ended = _PAGE_END.fullmatch(output.splitlines()[-1]) is not None
        complete = ended and failed_pages == {failure.test for failure in failures}
        return Outcome(len(pages) - skipped, skipped, failures), complete
    return None


def parse(output: str, exit_code: int) -> Outcome:
    """Returns the outcome. A suite with an unknown format counts as one test.

    If the named failures do not explain the exit code, the whole suite is one more failure.
    """
    whole = Failure(WHOLE_SUITE, f"exit code {exit_code}\n{output[-_TAIL_CHARS:]}")
    recognized = _recognize(output)
    if recognized is None:
        if exit_code == 0 and output.startswith("skipped"):
            return Outcome(0, 1, [])
        return Outcome(1, 0, [whole] if exit_code else [])
    found, complete = recognized
    if complete and exit_code == (1 if found.failures else 0):
        return found
    return Outcome(found.ran + 1, found.skipped, [*found.failures, whole])
