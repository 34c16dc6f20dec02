"""Checks that the development build and the release build compute the same states.

Both run the same seeds of the simulator. A run's hash covers its events, every log entry, and the
state after every 32nd entry. The compilers evaluate arguments in different orders, so a difference
usually means that two arguments of one call have side effects.
"""

import argparse
import re
import subprocess
import sys
from collections.abc import Mapping
from pathlib import Path

_LABEL = "//e2e/sim/fault_sim:xce_sim"
_PROGRAM = "e2e/sim/fault_sim/xce_sim"
_HASH = re.compile(r"^hash (\w+), .*, seed (\d+)$", re.MULTILINE)


def parse_hashes(output: str) -> dict[int, str]:
    """Returns the hash of each seed in the output of `xce_sim --hashes`."""
    return {int(seed): value for value, seed in _HASH.findall(output)}


def differing(seeds: range, first: Mapping[int, str], second: Mapping[int, str]) -> list[int]:
    """Returns the seeds whose hashes differ, or are missing because the simulator crashed."""
    return [seed for seed in seeds if seed not in first or first[seed] != second.get(seed)]


def _build(*config: str) -> Path:
    subprocess.check_call(["bazel", "build", *config, _LABEL])
    folder = subprocess.check_output(["bazel", "info", *config, "bazel-bin"], text=True)
    return Path(folder.strip(), _PROGRAM)


def _hashes(program: Path, seeds: range) -> dict[int, str]:
    flags = ["--hashes", "--keep-going", "--no-shrink", f"--seed={seeds.start}"]
    command = [str(program), *flags, f"--seeds={len(seeds)}"]
    return parse_hashes(
        subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False).stdout
    )


def main() -> int:
    """Returns 0 if every seed has the same hash in both builds."""
    parser = argparse.ArgumentParser(prog="./dev compare builds", description=__doc__)
    parser.add_argument("--seeds", type=int, default=70, help="number of runs (default: 70)")
    parser.add_argument("--seed", type=int, default=1, help="the first seed (default: 1)")
    arguments = parser.parse_args()
    seeds = range(arguments.seed, arguments.seed + arguments.seeds)
    if not seeds or seeds.start < 0 or seeds.stop >= 2**63:
        parser.error("--seeds must be at least 1, and each seed from 0 to 2^63")
    try:
        release, development = _build("--config=release"), _build()
    except subprocess.CalledProcessError:
        print(f"could not build {_LABEL}\n0 passed, 1 failed")
        return 1
    failed = differing(seeds, _hashes(development, seeds), _hashes(release, seeds))
    for seed in failed:
        print(f"FAILED seed {seed}: the builds differ")
    if failed:
        trace = f"./dev stress sim --seed {failed[0]} --trace"
        print(f"to see where: diff <({trace}) <(XCE_DEVELOPMENT_BUILD=1 {trace})")
    print(f"{len(seeds) - len(failed)} passed, {len(failed)} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
