#!/usr/bin/env -S python3 -B
"""The verdict of ./dev compare builds."""

import unittest

from compare_builds import differing, parse_hashes

OUTPUT = """hash 00000000000000aa, 900 events, 3 terms, seed 1
hash 00000000000000bb, 800 events, 2 terms, seed 2
seed 2: overlap: two attempts ran
2 seeds, 1 failed
"""


class Verdict(unittest.TestCase):
    def test_equal_hashes_pass(self):
        self.assertEqual(differing(range(1, 3), parse_hashes(OUTPUT), parse_hashes(OUTPUT)), [])

    def test_another_hash_fails(self):
        other = parse_hashes(OUTPUT.replace("bb", "cc"))
        self.assertEqual(differing(range(1, 3), parse_hashes(OUTPUT), other), [2])

    def test_a_seed_that_neither_build_finished_fails(self):
        self.assertEqual(differing(range(1, 4), parse_hashes(OUTPUT), parse_hashes(OUTPUT)), [3])


if __name__ == "__main__":
    unittest.main()
