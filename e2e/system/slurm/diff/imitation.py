#!/usr/bin/env python3
"""Replays the recorded cases whose answers depend on the release, with XCE imitating 24.11.

With --hooks, it replays those that need a site with hook.sh instead.
"""

import subprocess
import sys

import compare
import recorded
from case import Case
from generate import generate
from observe import Answer, host_limits, observe

RELEASE = "24.11"
# Recorded cases in which XCE still differs from 24.11. "./dev slurm-diff" calls them known gaps.
DIFFERING_SEEDS = (3, 544, 691, 824, 1374, 200156, 200517)


def expected_answers(hooks: bool) -> dict[Case, Answer]:
    slurm = dict(recorded.read())
    differing = set(map(generate, DIFFERING_SEEDS))
    found = {}
    for case in (case for case in slurm if case.hooks == hooks):
        old, new = (
            compare.expected(case, slurm.__getitem__, host_limits(), release)[0]
            for release in compare.RELEASES
        )
        if (new != old or compare.needs_24_11(case)) and case not in differing:
            found[case] = new
    return found


def main() -> int:
    subprocess.run(["xce", "cluster", "slurm-release", RELEASE], check=True)
    answers = expected_answers("--hooks" in sys.argv)
    failed = 0
    for case, expected in answers.items():
        answer, messages = observe(case)
        if found := compare.differences(expected, answer):
            failed += 1
            print(f"FAILED {case}\n  (expected, XCE): {found}\n{messages}")
    print(f"{len(answers) - failed} passed, {failed} failed")
    return 1 if failed or not answers else 0


if __name__ == "__main__":
    sys.exit(main())
