#!/usr/bin/env -S python3 -B
"""A value is Slurm's or the last release's. Any other fails."""

import unittest

from known_gaps import Outcome, Value, align, judge

SLURM = {"result": "exit 0", "job.tasks": "4", "job.SLURM_GPUS": "2"}
LAST = SLURM | {"job.tasks": "2"}


def outcome(*runs: dict[str, str], last: tuple[dict[str, str], ...] = (LAST, LAST)) -> Outcome:
    first, second = (align(SLURM, ours, theirs) for ours, theirs in zip(runs, last, strict=True))
    return judge(first, second)[0]


class Judge(unittest.TestCase):
    def test_the_last_releases_value_is_a_known_gap(self) -> None:
        found = judge(align(SLURM, LAST, LAST), {})
        self.assertEqual(found, (Outcome.GAP, {"job.tasks": Value("4", "2", "2")}))

    def test_closing_one_of_two_gaps_passes(self) -> None:
        older = LAST | {"result": "exit 1"}
        self.assertEqual(outcome(LAST, LAST, last=(older, older)), Outcome.GAP)

    def test_a_planted_regression_fails_even_beside_a_gap(self) -> None:
        for name, ours in {
            "another value in the gap": LAST | {"job.tasks": "3"},
            "a value that was right": LAST | {"job.SLURM_GPUS": "1"},
            "a new value": LAST | {"job.FOO": "1"},
            "a lost value": {"result": "exit 0", "job.tasks": "2"},
            "a refusal": {"result": "refused"},
        }.items():
            with self.subTest(name):
                self.assertEqual(outcome(ours, ours), Outcome.FAILED)

    def test_a_third_value_must_repeat(self) -> None:
        self.assertEqual(outcome(LAST | {"job.tasks": "3"}, LAST), Outcome.RACE)
        self.assertEqual(outcome(LAST | {"job.tasks": "3"}, LAST | {"result": "x"}), Outcome.RACE)

    def test_a_value_is_a_measurement_only_if_it_varies_in_both_builds(self) -> None:
        a, b, c, d = (LAST | {"job.tasks": text} for text in "abcd")
        self.assertEqual(outcome(a, b, last=(c, d)), Outcome.RACE)
        self.assertEqual(outcome(a, b, last=(c, c)), Outcome.FAILED)
        self.assertEqual(outcome(a, a, last=(c, d)), Outcome.FAILED)


if __name__ == "__main__":
    unittest.main()
