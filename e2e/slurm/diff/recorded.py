#!/usr/bin/env python3
"""The recorded answers of Slurm. As a program, it replays them with the Slurm commands on PATH.

Each line of the file is a case and its answer. "./dev slurm-diff --record --seeds N" writes it.
"""

import json
import pathlib
import sys

import compare
from case import Case
from observe import Answer, host_limits, observe

PATH = pathlib.Path(__file__).resolve().parent / "answers.jsonl"
# Later seeds that are recorded too, because each once showed a kind of difference.
REGRESSION_SEEDS = (
    232, 279, 381, 453, 488, 494, 544, 639, 691, 824, 845, 895, 950, 1030, 1102, 1260, 1264, 1321,
    1374, 1390, 1460, 1564, 1800, 1815, 1904,
)  # fmt: skip


def write(answers: list[tuple[Case, Answer]]) -> None:
    lines = (
        f"{case.to_json()}\t{json.dumps(answer, separators=(',', ':'))}\n"
        for case, answer in answers
    )
    PATH.write_text("".join(lines))


def read() -> list[tuple[Case, Answer]]:
    pairs = (line.split("\t") for line in PATH.read_text().splitlines())
    return [(Case.from_json(case), json.loads(answer)) for case, answer in pairs]


def main() -> int:
    cases = dict(read())
    failed = 0
    for case in cases:
        expected, _ = compare.expected(case, cases.__getitem__, host_limits())
        answer, messages = observe(case)
        if found := compare.differences(expected, answer):
            failed += 1
            print(f"FAILED {case}\n  (expected, XCE): {found}\n{messages}")
    print(f"{len(cases) - failed} passed, {failed} failed")
    return 1 if failed or not cases else 0


if __name__ == "__main__":
    sys.exit(main())
