#!/usr/bin/env python3
"""Follows docs/slurm/tools/torchrun.md, with and without a power loss."""

import os
import pathlib
import re
import shutil
import sys
import tempfile

from faults import FINAL_STATES, Faults, job, run, wait_for

PAGE = pathlib.Path("docs/slurm/tools/torchrun.md").read_text()
LIMIT_S = 300


def wait_for_line(job_id: int, wanted: str) -> list[str]:
    """Returns the lines of the job's output that have this text, once there are any."""
    output = pathlib.Path(f"slurm-{job_id}.out")

    def look() -> list[str]:
        ended = job(job_id)["state"] in FINAL_STATES
        text = output.read_text() if output.exists() else ""
        lines = [line for line in text.splitlines() if wanted in line]
        if ended and not lines:
            raise AssertionError(f"the job ended without printing '{wanted}':\n{text}")
        return lines

    return wait_for(wanted, look, LIMIT_S)


def main() -> None:
    for name, text in re.findall(r'^```\w+ title="(\S+)"\n(.*?)^```$', PAGE, re.M | re.S):
        pathlib.Path(name).write_text(text)
    expected = wait_for_line(int(run("sbatch", "--parsable", "train.sh")), "final loss")

    faults, second = Faults(), int(run("sbatch", "--parsable", "train.sh"))
    wait_for_line(second, "step 20")
    victim = job(second)["hosts"][1]
    faults.power_off_controller(faults.primary())
    faults.power_off(victim)
    result = wait_for_line(second, "final loss")
    starts = wait_for_line(second, "starting after")
    print(run("xce", "job", second), starts, result, expected, sep="\n")
    assert len(starts) == 2 and starts[1] != starts[0], "it did not resume from a checkpoint"
    assert result == expected


if __name__ == "__main__":
    if shutil.which("torchrun") is None:
        sys.exit("torchrun is not on PATH: run 'apt-get install python3-torch'")
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        main()
