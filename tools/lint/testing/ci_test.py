"""How .ci/run combines the results of its stages, which a script named ./dev supplies here."""

import os
import shutil
import subprocess

from scratch import PROJECT, ScratchTest

DEV = """\
#!/bin/sh
case "$*" in
  "test unit cluster system") {test} ;;
  lint) {lint} ;;
  "lint --includes") echo 4 passed, 0 failed ;;
  "lint --self-test") echo 1 passed, 0 failed ;;
esac
"""


class CiTest(ScratchTest):
    def run_ci(self, test="echo 100 passed, 0 failed", lint="echo 10 passed, 0 failed"):
        self.write({"dev": DEV.format(test=test, lint=lint)})
        (self.root / "dev").chmod(0o755)
        shutil.copytree(PROJECT / ".ci", self.root / ".ci", dirs_exist_ok=True)
        done = subprocess.run([self.root / ".ci/run"], capture_output=True, text=True, check=False)
        self.lines = done.stdout.splitlines()
        return self.lines[-1], done.returncode

    def test_the_last_line_is_the_total(self):
        self.assertEqual(self.run_ci(), ("115 passed, 0 failed", 0))

    def test_a_failure_in_one_stage_fails_the_job_and_the_others_still_run(self):
        failure = "echo 8 passed, 2 failed; exit 1"
        self.assertEqual(self.run_ci(lint=failure), ("113 passed, 2 failed", 1))
        self.assertEqual(self.run_ci(test=failure), ("23 passed, 2 failed", 1))

    def test_the_summary_repeats_why_a_stage_failed(self):
        self.run_ci(test="echo the cause; exit 1")
        self.assertIn("ci:   the cause", self.lines[-6:])

    def test_a_stage_that_crashes_or_checks_nothing_counts_as_failed(self):
        for lint in ("exit 3", "echo no counts", "echo 0 passed, 0 failed"):
            self.assertEqual(self.run_ci(lint=lint), ("105 passed, 1 failed", 1))
        build_error = "echo 100 passed, 0 failed; exit 1"
        self.assertEqual(self.run_ci(test=build_error), ("115 passed, 1 failed", 1))

    def test_the_linters_run_beside_the_tests_that_wait(self):
        test = 'touch "$XCE_WAITING_MARK"; timeout 60 cat linted'
        lint = "echo 100 passed, 0 failed | timeout 60 tee linted"
        os.mkfifo(self.root / "linted")
        self.assertEqual(self.run_ci(test, lint), ("205 passed, 0 failed", 0))
