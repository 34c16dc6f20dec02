"""Like observe.py, for a real Slurm. If Slurm's controller has died, it prints null and exits."""

import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

import heterogeneous
from case import Case
from observe import Answer, observe


def observe_without_race(case: Case) -> tuple[Answer, str]:
    """Runs srun on one CPU, where its threads cannot preempt each other.

    Slurm's srun sets the variables of each part in its own environment, while a thread for the
    previous part copies that environment. Usually the copy is made last. This way it always is.
    """
    # A failure of chrt would look like a refusal by Slurm.
    if subprocess.run(["chrt", "--fifo", "1", "true"], check=False).returncode != 0:
        sys.exit("heterogeneous cases need real-time priority, which this cgroup or user lacks")
    cpu = min(os.sched_getaffinity(0))
    path = os.environ["PATH"]
    with tempfile.TemporaryDirectory(prefix="slurm-diff.") as folder:
        srun = pathlib.Path(folder) / "srun"
        real = shutil.which("srun")
        srun.write_text(f'#!/bin/sh\nexec taskset -c {cpu} chrt --fifo 1 {real} "$@"\n')
        srun.chmod(0o755)
        os.environ["PATH"] = f"{folder}:{path}"
        try:
            return observe(case)
        finally:
            os.environ["PATH"] = path


def main() -> None:
    for line in sys.stdin:
        case = Case.from_json(line)
        observed = observe_without_race(case) if heterogeneous.covers(case) else observe(case)
        died = subprocess.run(["squeue"], capture_output=True, check=False).returncode != 0
        print(json.dumps(None if died else observed), flush=True)
        if died:
            return


if __name__ == "__main__":
    main()
