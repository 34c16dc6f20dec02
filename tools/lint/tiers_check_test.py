#!/usr/bin/env -S python3 -B
"""Each rule of tiers_check.py rejects a test that breaks it."""

import contextlib
import tempfile
import unittest
from pathlib import Path

import tiers_check


def target(*tags, file="a_test.cc", gtest_filter=""):
    return tiers_check.Target("//:a", frozenset(tags), frozenset([file]), gtest_filter)


class TiersCheckTest(unittest.TestCase):
    def setUp(self):
        self.enterContext(contextlib.chdir(self.enterContext(tempfile.TemporaryDirectory())))

    def test_a_test_has_one_tier_and_only_later_tiers_leave_the_sandbox(self):
        for tags in ("local", "cluster git-history", "requires-network", "system nightly"):
            self.assertTrue(list(tiers_check.check_tags(target(*tags.split()))), tags)
        self.assertFalse(list(tiers_check.check_tags(target("system", "local"))))

    def test_a_requirement_needs_its_case_before_the_nightly_tier(self):
        Path("a_test.cc").write_text("TEST_F(Suite, Case) {}")
        page = "| L1.1 | it works | `a_test.cc` Case |\n"
        for late in (target("nightly"), target("manual"), target(gtest_filter="-Suite.*")):
            self.assertTrue(list(tiers_check.check_requirements(page, [late])), late)
        for early in (target(), target("system", gtest_filter="Suite.Case-")):
            self.assertFalse(list(tiers_check.check_requirements(page, [early])), early)

    def test_a_skip_is_rejected(self):
        for form in ("@unittest.%sIf(x)", "  self.%sTest('x')", "print('%sped all')"):
            Path("a_test.py").write_text(form % "skip")
            self.assertTrue(list(tiers_check.check_skips([target(file="a_test.py")])), form)


if __name__ == "__main__":
    unittest.main()
