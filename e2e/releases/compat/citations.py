#!/usr/bin/python3 -B
"""Verifies the citations in accepted_differences.toml.

It finds each quote in the manual of its release. With --slurm, which needs root, it runs each cited
script on Slurm 24.11 instead. The last line is "N passed, N failed".
"""

import argparse
import subprocess
import sys
from pathlib import Path

import history
from accepted_differences import FILE, Quote, SlurmAnswer, parse

_SLURM = Path(__file__).resolve().parents[2] / "system/slurm/diff"
_RELEASE = ("--release", "24.11")
# /run/cluster disappears with the cluster.
_IN_NEW_FOLDER = 'mkdir /run/cluster/work && cd /run/cluster/work && exec timeout 120 bash -c "$0"'


def quote_fault(release: str, quote: Quote) -> str:
    """Returns what is wrong, or ""."""
    if quote.is_in(history.read(release, quote.page)):
        return ""
    return f"{quote.page} of release {release} does not say: {quote.text}"


def _answer_fault(answer: SlurmAnswer) -> str:
    """Each script gets a new cluster."""
    command = [str(_SLURM / "real_slurm.sh"), *_RELEASE, "sh", "-c", _IN_NEW_FOLDER, answer.script]
    done = subprocess.run(
        command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False
    )
    if done.stdout.split() == answer.prints.split():
        return ""
    return f"Slurm prints {done.stdout!r}, not {answer.prints!r}:\n{answer.script}\n{done.stderr}"


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev compare citations", description=__doc__)
    parser.add_argument("--slurm", action="store_true", help="verify the answers of Slurm")
    entries = parse(FILE.read_text())
    if parser.parse_args().slurm:
        subprocess.run([_SLURM / "fetch_slurm.sh", _RELEASE[1]], check=True)
        faults = [_answer_fault(e.citation) for e in entries if isinstance(e.citation, SlurmAnswer)]
    else:
        faults = [
            quote_fault(release, entry.citation)
            for entry in entries
            if isinstance(entry.citation, Quote)
            for release in entry.releases
        ]
    for fault in filter(None, faults):
        print(f"FAILED {fault}")
    print(f"{faults.count('')} passed, {len(faults) - faults.count('')} failed")
    return 1 if any(faults) else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (history.Unavailable, subprocess.CalledProcessError) as error:
        sys.exit(str(error))
