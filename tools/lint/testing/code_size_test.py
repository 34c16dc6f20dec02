"""The verdict of ./dev code-size."""

import runpy
import unittest

from scratch import PROJECT

verdict = runpy.run_path(str(PROJECT / "tools/build/code_size.py"))["verdict"]


class CodeSizeTest(unittest.TestCase):
    def test_the_sum_may_reach_the_budget(self):
        self.assertTrue(verdict({"a.o": 60, "b.o": 40}, 100)[0])

    def test_beyond_the_budget_the_largest_objects_come_first(self):
        passed, text = verdict({"a.o": 41, "b.o": 60}, 100)
        self.assertFalse(passed)
        self.assertLess(text.index("b.o"), text.index("a.o"))

    def test_measuring_nothing_fails(self):
        self.assertFalse(verdict({}, 100)[0])
