#!/usr/bin/env python3
"""The recorded answers of Slurm. As a program, it replays them with the Slurm commands on PATH.

Each line of the file is a case, 22.05's answer, and the values that differ in 24.11's.
"./dev slurm-diff --record --seeds N" writes it.
"""

import json
import pathlib
import sys

import compare
from case import Case
from observe import host_limits, observe

PATH = pathlib.Path(__file__).resolve().parent / "answers.jsonl"
# Later seeds that are recorded too, because each once showed a kind of difference.
REGRESSION_SEEDS = (
    232, 279, 381, 453, 488, 494, 544, 639, 691, 824, 845, 895, 950, 1030, 1102, 1260, 1264, 1321,
    1374, 1390, 1460, 1564, 1800, 1815, 1904, 200055, 200076, 200102, 200115, 200138, 200156,
    200193, 200256, 200362, 200448, 200468, 200517, 200774, 201253, 201824, 300071, 300956,
    301119, 301832, 303558,
    # Heterogeneous jobs, and jobs with hooks.
    400250, 400270, 400440, 400490, 400005, 400025, 400045, 400065, 400085, 400105, 400125, 400145,
    400010, 400050, 400160, 400200, 400265, 400290, 400360, 400400, 400430, 400590,
    6200040, 6200080, 6200150, 6200320, 6200500, 6200540, 6200580, 6200720, 400220,
)  # fmt: skip


def write(answers: list[tuple[Case, compare.Answers]]) -> None:
    with PATH.open("w") as file:
        for case, (old, new) in answers:
            changed = {key: pair[1] for key, pair in compare.differences(old, new).items()}
            texts = (json.dumps(values, separators=(",", ":")) for values in (old, changed))
            print(case.to_json(), *texts, sep="\t", file=file)


def read() -> list[tuple[Case, compare.Answers]]:
    found = []
    for line in PATH.read_text().splitlines():
        case, *texts = line.split("\t")
        old, changed = map(json.loads, texts)
        new = {key: value for key, value in (old | changed).items() if value}
        found.append((Case.from_json(case), (old, new)))
    return found


def main() -> int:
    slurm = dict(read())
    cases = [case for case in slurm if not compare.needs_24_11(case)]
    failed = 0
    for case in cases:
        expected, _ = compare.expected(case, slurm.__getitem__, host_limits())
        answer, messages = observe(case)
        if found := compare.differences(expected, answer):
            failed += 1
            print(f"FAILED {case}\n  (expected, XCE): {found}\n{messages}")
    print(f"{len(cases) - failed} passed, {failed} failed")
    return 1 if failed or not cases else 0


if __name__ == "__main__":
    sys.exit(main())
