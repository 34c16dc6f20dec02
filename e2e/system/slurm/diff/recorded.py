#!/usr/bin/env python3
"""The recorded answers of Slurm. As a program, it replays them with the Slurm commands on PATH.

Each line of the file is a case and Slurm's answer. "./dev compare slurm --record --seeds N" writes
it. With --hooks, the program replays the cases that need a site with hook.sh.
"""

import json
import pathlib
import sys

import compare
from case import Case
from generate import generate
from observe import Answer, host_limits, observe

import model

PATH = pathlib.Path(__file__).resolve().parent / "answers.jsonl"
# Later seeds that are recorded too, because each once showed a kind of difference.
REGRESSION_SEEDS = (
    232, 279, 381, 453, 488, 494, 544, 639, 691, 824, 845, 895, 950, 1030, 1102, 1260, 1264, 1321,
    1374, 1390, 1460, 1564, 1800, 1815, 1904, 200055, 200076, 200102, 200115, 200138, 200156,
    200193, 200256, 200362, 200448, 200468, 200517, 200774, 201253, 201824, 300071, 300956,
    301119, 301832, 303558, 6210,
    # Heterogeneous jobs, and jobs with hooks.
    400250, 400270, 400440, 400490, 400005, 400025, 400045, 400065, 400085, 400105, 400125, 400145,
    400010, 400050, 400160, 400200, 400265, 400290, 400360, 400400, 400430, 400590,
    6200040, 6200080, 6200150, 6200320, 6200500, 6200540, 6200580, 6200720, 400220,
)  # fmt: skip
# The known gaps among these cases. XCE must give the model's answer to them, instead of Slurm's.
DIFFERING_SEEDS = (3, 544, 691, 824, 1374, 200156, 200517)


def write(answers: dict[Case, Answer]) -> None:
    with PATH.open("w") as file:
        for case, answer in answers.items():
            text = json.dumps(answer, separators=(",", ":"), sort_keys=True)
            print(case.to_json(), text, sep="\t", file=file)


def read() -> dict[Case, Answer]:
    rows = (line.split("\t") for line in PATH.read_text().splitlines())
    return {Case.from_json(case): json.loads(answer) for case, answer in rows}


def main() -> int:
    slurm = read()
    cases = [case for case in slurm if case.hooks == ("--hooks" in sys.argv)]
    gaps = set(map(generate, DIFFERING_SEEDS))
    failed = 0
    for case in cases:
        if case in gaps:
            expected = model.predict(case)
        else:
            expected, _ = compare.expected(case, slurm.__getitem__, host_limits())
        answer, messages = observe(case)
        if found := compare.differences(expected, answer):
            failed += 1
            print(f"FAILED {case}\n  (expected, XCE): {found}\n{messages}")
    print(f"{len(cases) - failed} passed, {failed} failed")
    return 1 if failed or not cases else 0


if __name__ == "__main__":
    sys.exit(main())
