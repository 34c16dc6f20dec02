#!/usr/bin/env -S python3 -B
"""The runner of each release's own tests lets no failure pass."""

import contextlib
import io
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import accepted_differences
import citations
import history
import own_tests
import suites
from outcome import WHOLE_SUITE, Failure, Outcome, parse

UNITTEST_PROGRAM = """
import unittest
class A(unittest.TestCase):
    def test_passes(self): pass
    def test_raises(self): raise KeyError("k")
    def test_skips(self): self.skipTest("no")
    def test_twice(self):
        for number in (1, 2):
            with self.subTest(number): self.assertEqual(number, 0)
unittest.main()
"""
CASES = """ok first (1 s)
FAILED second (2 s): `squeue` printed
something else
skipped third (0 s): no Java
1 passed, 1 failed, 1 skipped
"""
PAGES = """ok   README.md
docs/a.md: $ xce wait 1
expected:
Job 1 COMPLETED after 1 ms
got, with exit code 0:
Job 1 COMPLETED  after 20 ms
More

docs/a.md: $ xce logs 1
expected:
4
got, with exit code 0:
5

FAIL docs/a.md
"""
ENTRY = """
[[difference]]
check = "tests"
releases = ["0.4"]
where = 'suite: test_a'
what = 'private'
internal = "It calls a private function."
"""


def failed_tests(output: str, exit_code: int) -> list[str]:
    return [failure.test for failure in parse(output, exit_code).failures]


class Outputs(unittest.TestCase):
    def test_reads_unittest(self) -> None:
        done = subprocess.run(
            [sys.executable, "-c", UNITTEST_PROGRAM], capture_output=True, text=True, check=False
        )
        found = parse(done.stderr, done.returncode)
        self.assertEqual((found.ran, found.skipped), (3, 1))
        names = [failure.test for failure in found.failures]
        self.assertEqual(names, ["A.test_raises", "A.test_twice", "A.test_twice"])
        self.assertTrue(found.failures[0].text.endswith("KeyError: 'k'"))

    def test_reads_cases(self) -> None:
        failure = Failure("second", "`squeue` printed\nsomething else")
        self.assertEqual(parse(CASES, 1), Outcome(2, 1, [failure]))

    def test_reads_the_differing_lines_of_the_manuals_examples(self) -> None:
        texts = ["$ xce wait 1\nexit code 0\n+ More", "$ xce logs 1\nexit code 0\n- 4\n+ 5"]
        self.assertEqual(parse(PAGES, 1), Outcome(2, 0, [Failure("docs/a.md", t) for t in texts]))

    def test_an_unknown_format_is_one_test(self) -> None:
        self.assertEqual(parse("all is well\n", 0), Outcome(1, 0, []))
        self.assertEqual(parse("skipped all: they need root\n", 0), Outcome(0, 1, []))
        self.assertEqual(failed_tests("skipped one\nthen crashed\n", 1), [WHOLE_SUITE])

    def test_named_failures_do_not_hide_a_crash_or_an_unnamed_failure(self) -> None:
        for output, exit_code in [
            (CASES, -9),
            (CASES.replace("1 failed", "2 failed"), 1),
            (CASES.rsplit("1 passed")[0], 1),
            (PAGES + "xce up did not start\n", 1),
            (PAGES + "FAIL docs/b.md\n", 1),
            ("Ran 2 tests in 0.1s\n\nFAILED (errors=1)\n", 1),
            ("Ran 2 tests in 0.1s\n\nOK\n", 1),
        ]:
            with self.subTest(output=output, exit_code=exit_code):
                self.assertIn(WHOLE_SUITE, failed_tests(output, exit_code))


class Verdicts(unittest.TestCase):
    def judge(self, found: Outcome, root: bool = True) -> dict[str, int]:
        accepted = accepted_differences.Accepted("tests", "0.4", accepted_differences.parse(ENTRY))
        with contextlib.redirect_stdout(io.StringIO()):
            return dict(+own_tests.judge("suite", found, accepted, root=root))

    def test_a_test_is_accepted_only_if_each_of_its_failures_is(self) -> None:
        listed, other = Failure("test_a", "private"), Failure("test_a", "6 != 3")
        self.assertEqual(self.judge(Outcome(3, 0, [listed])), dict(ran=3, passed=2, accepted=1))
        self.assertEqual(
            self.judge(Outcome(3, 0, [listed, other])), dict(ran=3, passed=2, failed=1)
        )

    def test_a_suite_without_tests_fails_for_root(self) -> None:
        self.assertEqual(self.judge(Outcome(0, 1, []))["failed"], 1)
        self.assertEqual(self.judge(Outcome(0, 1, []), root=False), {"skipped": 1})


class Releases(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_finds_the_suites_of_a_release_with_their_arguments(self) -> None:
        found = {suite.name: suite for suite in suites.find(history.unpack("0.4", self.folder))}
        command = ("e2e/slurm/in_site.sh", "--kill", "4", "e2e/slurm/accounting.py")
        self.assertEqual(found["e2e/slurm:accounting_test"].command, command)
        self.assertEqual(found["e2e/recovery:demo_test"].command[0], "e2e/slurm/in_site.sh")
        self.assertTrue(found["python/testing:keys_test+old_package"].old_package)
        self.assertNotIn("e2e/recovery:torchrun_test", found)

    def test_a_quote_must_be_in_that_page_of_that_release(self) -> None:
        page, text = "docs/reference/slurm-options.md", "heterogeneous jobs are not supported"
        self.assertEqual(citations.quote_fault("0.5", accepted_differences.Quote(page, text)), "")
        for release, other in (("0.6", page), ("0.5", "README.md"), ("0.5", "missing.md")):
            self.assertTrue(citations.quote_fault(release, accepted_differences.Quote(other, text)))

    def test_a_clone_without_the_release_says_how_to_fetch_it(self) -> None:
        subprocess.run(["git", "init", "--quiet", self.folder], check=True)
        with self.assertRaisesRegex(history.Unavailable, "0.4 .* run 'git fetch --unshallow'"):
            history.unpack("0.4", self.folder, git_dir=self.folder / ".git")

    def test_a_tree_without_git_says_so(self) -> None:
        with self.assertRaisesRegex(history.Unavailable, "is not a Git clone"):
            history.unpack("0.4", self.folder, git_dir=self.folder / ".git")


if __name__ == "__main__":
    unittest.main()
