#!/usr/bin/python3 -B
"""The reader of accepted_differences.toml."""

import unittest

from accepted_differences import FILE, Accepted, parse

ENTRY = """
[[difference]]
check = "tests"
releases = ["0.3", "0.4"]
where = 'keys_test: test_\\w+'
what = 'no attribute'
internal = "It calls a private function."
"""


class Reader(unittest.TestCase):
    def test_the_file_is_valid(self) -> None:
        self.assertTrue(parse(FILE.read_text()))

    def test_accepts_only_its_check_release_place_and_difference(self) -> None:
        for check, release, where, what, expected in [
            ("tests", "0.4", "keys_test: test_a", "it has no attribute x", True),
            ("scenarios", "0.4", "keys_test: test_a", "no attribute", False),
            ("tests", "0.5", "keys_test: test_a", "no attribute", False),
            ("tests", "0.4", "other_keys_test: test_a", "no attribute", False),
            ("tests", "0.4", "keys_test: test_a", "6 != 3", False),
        ]:
            with self.subTest(check=check, release=release, where=where, what=what):
                accepted = Accepted(check, release, parse(ENTRY))
                self.assertEqual(accepted.accepts(where, what), expected)

    def test_an_entry_is_unused_until_it_occurs(self) -> None:
        accepted = Accepted("tests", "0.4", parse(ENTRY))
        accepted.accepts("keys_test: test_a", "6 != 3")
        self.assertEqual(accepted.unused(), parse(ENTRY))
        accepted.accepts("keys_test: test_a", "no attribute")
        self.assertEqual(accepted.unused(), [])

    def test_refuses_invalid_entries(self) -> None:
        for old, new, message in [
            ("internal =", "because =", "needs the keys"),
            ("internal =", 'corrects = "x"\ninternal =', "needs the keys"),
            ("internal =", "superseded =", "can be superseded"),
            ("It calls a private function.", "", "empty"),
            ('"tests"', '"test"', "check must be"),
            ('["0.3", "0.4"]', '"0.4"', "must be a list"),
            ("no attribute", ".*", "every difference"),
            ("no attribute", "(", "unterminated"),
            ("[[difference]]", "[[differences]]", "unknown tables"),
        ]:
            with self.subTest(new=new), self.assertRaisesRegex(ValueError, message):
                parse(ENTRY.replace(old, new))


if __name__ == "__main__":
    unittest.main()
