#!/usr/bin/env python3
"""./dev demo --training: a training job loses a host and the primary, and gets the same result."""

import os
import pathlib
import sys
import tempfile
import time

from faults import FINAL_STATES, Faults, job, run, wait_for

TRAIN = pathlib.Path("examples/training/train.py").absolute()
BEGIN = time.monotonic()


def say(text: str) -> None:
    print(f"{time.monotonic() - BEGIN:6.1f} s  {text}", flush=True)


class Training:
    def __init__(self) -> None:
        say("sbatch --nodes=3 --requeue=expedite --wrap 'srun train.py'")
        options = ["--parsable", "--nodes=3", "--requeue=expedite", "--job-name=train"]
        self.id = int(run("sbatch", *options, "--wrap", f"srun {TRAIN}"))
        self.lines: list[str] = []

    def follow_until(self, beginning: str) -> str:
        """Shows the job's output up to the first line that begins so, and returns that line."""
        output = pathlib.Path(f"slurm-{self.id}.out")

        def look() -> str:
            lines = output.read_text().split("\n")[:-1] if output.exists() else []
            for line in lines[len(self.lines) :]:
                say(f"  job {self.id}: {line}")
            self.lines = lines
            return next((line for line in lines if line.startswith(beginning)), "")

        return wait_for(f"a line '{beginning}'", look)


def main() -> int:
    say("Three controllers and four hosts are up, each on its own network interface, with TLS.")
    say("First, an undisturbed run.")
    expected = Training().follow_until("result")

    say("Now the same job again.")
    training, faults = Training(), Faults()
    training.follow_until("step 10:")
    victim, primary = job(training.id)["hosts"][1], faults.primary()
    training.follow_until("step 40:")
    say(f"Host {victim} and controller {primary + 1}, the primary, lose power.")
    lost_at = time.monotonic()
    faults.power_off_controller(primary)
    faults.power_off(victim)
    resumed = training.follow_until("attempt 2")
    say(f"The job is training again, {time.monotonic() - lost_at:.1f} s after the power loss.")
    result = training.follow_until("result")
    wait_for("the job's end", lambda: job(training.id)["state"] in FINAL_STATES)
    print(f"\n$ xce job {training.id}\n{run('xce', 'job', training.id)}")
    if result != expected or resumed.endswith("step 0"):
        print("FAILED: the job did not resume, or its result is different.")
        return 1
    print("The job resumed from its checkpoint, and its result is the same, bit for bit.")
    return 0


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="xce-training.") as folder:
        os.chdir(folder)
        sys.exit(main())
