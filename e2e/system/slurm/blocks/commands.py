"""Runs the commands of a cluster, and waits for their effects."""

import subprocess
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[4] / "e2e/framework"))
from waiting import Waiter

PATIENCE_S = 60  # only a failure waits this long
wait_for = Waiter(PATIENCE_S, TimeoutError)

# "refused", "waits", or the number of hosts that the job gets in each block.
Answer = str | list[int]


def attempt(*command: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE_S, check=False)


def output(*command: str) -> str:
    done = attempt(*command)
    if done.returncode != 0:
        raise RuntimeError(f"{' '.join(command)} failed: {done.stderr}")
    return done.stdout.strip()
