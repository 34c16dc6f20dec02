#!/usr/bin/env -S python3 -B
"""The reader of accepted_differences.toml."""

import unittest

from accepted_differences import FILE, Accepted, Quote, parse

ENTRY = """
[[difference]]
check = "tests"
releases = ["0.3", "0.4"]
where = 'keys_test: test_\\w+'
what = 'no attribute'
internal = "It calls a private function."
"""
MANUAL = 'manual = { page = "docs/a.md", quote = "Lists are not supported" }\n'
SLURM = 'slurm = { script = "sinfo", prints = "idle" }\n'


def entry(reason: str, citation: str = "", check: str = "tests") -> str:
    return ENTRY.replace("internal", reason).replace('"tests"', f'"{check}"') + citation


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
            ("internal =", "superseded =", "needs the keys"),
            ("internal =", "exception =", "needs the keys"),
            ("It calls a private function.", "", "empty"),
            ('"tests"', '"test"', "check must be"),
            ('["0.3", "0.4"]', '"0.4"', "must be a list"),
            ("no attribute", ".*", "every difference"),
            ("no attribute", "(", "unterminated"),
            ("[[difference]]", "[[differences]]", "unknown tables"),
        ]:
            with self.subTest(new=new), self.assertRaisesRegex(ValueError, message):
                parse(ENTRY.replace(old, new))

    def test_each_reason_has_its_citations(self) -> None:
        for text in (entry("corrects", MANUAL), entry("corrects", SLURM), entry("adds", MANUAL)):
            self.assertTrue(Accepted("tests", "0.4", parse(text)).unused()[0].citation)
        for text, message in [
            (entry("corrects"), "needs one citation"),
            (entry("corrects", MANUAL + SLURM), "needs one citation"),
            (entry("corrects", 'manual = "docs/a.md"'), "needs values"),
            (entry("corrects", SLURM.replace("idle", "")), "needs values"),
            (entry("corrects", MANUAL.replace("Lists are ", "")), "at least 4 words"),
            (entry("corrects", MANUAL.replace(".md", ".cc")), "Markdown"),
            (entry("adds"), "needs one citation"),
            (entry("adds", SLURM), "needs one citation"),
            (entry("adds", MANUAL, "scenarios"), "takes no citation"),
            (entry("internal", MANUAL), "takes no citation"),
        ]:
            with self.subTest(text=text), self.assertRaisesRegex(ValueError, message):
                parse(text)

    def test_an_addition_does_not_excuse_a_planted_change_of_meaning(self) -> None:
        accepted = Accepted("scenarios", "0.4", parse(entry("adds", check="scenarios")))
        self.assertFalse(accepted.accepts("keys_test: test_a", "no attribute", lacked=False))
        self.assertTrue(accepted.unused())
        self.assertTrue(accepted.accepts("keys_test: test_a", "no attribute", lacked=True))

    def test_a_quote_may_be_wrapped_but_not_reworded(self) -> None:
        quote = Quote("docs/a.md", "Lists are not supported")
        self.assertTrue(quote.is_in("- Lists are\n  not supported."))
        self.assertFalse(quote.is_in("Lists are supported."))


if __name__ == "__main__":
    unittest.main()
