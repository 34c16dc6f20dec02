"""Like observe.py, for a real Slurm. If Slurm's controller has died, it prints null and exits."""

import json
import subprocess
import sys

from case import Case
from observe import observe


def main() -> None:
    for line in sys.stdin:
        observed = observe(Case.from_json(line))
        died = subprocess.run(["squeue"], capture_output=True, check=False).returncode != 0
        print(json.dumps(None if died else observed), flush=True)
        if died:
            return


if __name__ == "__main__":
    main()
