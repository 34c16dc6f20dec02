#!/usr/bin/env -S python3 -B
"""Which tests ./dev test selects, and what it says about the others."""

import contextlib
import io
import unittest

from run_tests import Request, main, needs_release_build, parse, select

FOUND = {
    "//:unit": set(),
    "//:unit.alone": {"manual"},
    "//:go": {"cluster", "no-sanitizer"},
    "//:root": {"system", "local"},
    "//:long": {"nightly"},
}


def selected(line, named=()):
    tests, note = select(parse(line.split()), FOUND, {label: FOUND[label] for label in named})
    return list(tests), note


class SelectionTest(unittest.TestCase):
    def test_without_debian_the_tests_that_need_it_are_named(self):
        request, found = parse([]), {"//:unit": set(), "//:browser": {"needs-debian"}}
        self.assertEqual(list(select(request, found, {})[0]), list(found))
        request.has_debian = False
        tests, note = select(request, found, {})
        self.assertEqual(list(tests), ["//:unit"])
        self.assertIn("conda-forge lacks what they need: //:browser", note)

    def test_the_default_tiers_run_and_the_others_are_named(self):
        note = "tiers not run: system (1), nightly (1), platform"
        self.assertEqual(selected(""), (["//:unit", "//:go"], note))

    def test_a_tier_replaces_the_default(self):
        note = "tiers not run: unit (1), cluster (1), nightly (1), platform"
        self.assertEqual(selected("system"), (["//:root"], note))

    def test_a_named_test_runs_in_any_tier(self):
        named = ["//:unit.alone", "//:long"]
        self.assertEqual(selected("unit", named)[0], ["//:unit", *named])

    def test_tests_that_a_sanitizer_excludes_are_counted(self):
        for line in ("--config=asan", "--config tsan"):
            tests, note = selected(line)
            self.assertEqual(tests, ["//:unit"])
            self.assertIn("cannot run with a sanitizer: 1", note)

    def test_a_nightly_test_gets_the_release_build_unless_another_is_chosen(self):
        self.assertTrue(needs_release_build(parse(["-k"]), FOUND))
        self.assertFalse(needs_release_build(parse(["--config", "asan"]), FOUND))
        self.assertFalse(needs_release_build(parse([]), {"//:root": FOUND["//:root"]}))

    def test_the_platform_tier_is_refused_with_its_commands(self):
        with contextlib.redirect_stdout(io.StringIO()) as said:
            self.assertEqual(main(["unit", "platform"]), 2)
        self.assertIn("./dev test host", said.getvalue())

    def test_options_and_their_values_are_not_targets(self):
        self.assertEqual(
            parse(["-c", "opt", "system", "-k", "cli/...", "--", "-//cli:a", "//b"]),
            Request(["system"], ["cli/...", "-//cli:a", "//b"], ["-c", "opt", "-k"]),
        )

    def test_a_misspelled_tier_does_not_select_everything(self):
        self.assertEqual(parse(["sytem"]).patterns, ["sytem"])


if __name__ == "__main__":
    unittest.main()
