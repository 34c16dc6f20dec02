"""Compares this build's speed and memory with the last release's.

Both releases' daemons get the same load, from this build's benchmark, in alternating runs. Run it
on a quiet machine. The last line is "N passed, N failed", and counts the runs that completed.
"""

import argparse
import json
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "e2e/releases/upgrade"))

import releases

Figures = dict[str, float]  # of one run, by row

_ROWS = {
    "submissions": "durable submissions per second",
    "cost": "CPU time per job, in microseconds",
    "array-cost": "CPU time per array task, in microseconds",
    "memory": "bytes per pending job in the primary",
}
_BENCHMARKS = "submissions,end-to-end,array,memory"  # these produce the rows
_MAX_ROUNDS = 100


def _measure(programs: Path, flags: Sequence[str]) -> Figures:
    """The benchmark prefers the daemons in its working directory."""
    with tempfile.NamedTemporaryFile("r", suffix=".json") as results:
        bench = releases.ROOT / "bazel-bin/bench/bench"
        command = [str(bench), *flags, f"--only={_BENCHMARKS}", f"--json={results.name}"]
        subprocess.run(command, cwd=programs, stdout=subprocess.DEVNULL, check=True)
        rows = {row["id"]: row for row in json.load(results)[0]["rows"]}
    return {name: float(rows[name]["value"]) for name in _ROWS}


def table(release: str, rounds: Sequence[tuple[Figures, Figures]]) -> str:
    """Returns the medians. Each round has the release's figures, and then this build's."""
    lines = [f"{'':42}{release:>9}{'current':>9}  ratio (lowest-highest of {len(rounds)} rounds)"]
    for name, title in _ROWS.items():
        old, new = (statistics.median(pair[side][name] for pair in rounds) for side in (0, 1))
        ratios = [ours[name] / theirs[name] for theirs, ours in rounds]
        spread = f"{statistics.median(ratios):.2f} ({min(ratios):.2f}-{max(ratios):.2f})"
        lines.append(f"{title:42}{old:9,.0f}{new:9,.0f}  {spread}")
    return "\n".join(lines)


def _parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev bench", description=__doc__)
    add = parser.add_argument
    add("--against", choices=[releases.LAST], required=True, help="the last release")
    add("--old-bin", type=Path, metavar="DIR", help="a bazel-bin folder of that release")
    add("--rounds", type=int, default=3, metavar="N", help="runs of each build (default: 3)")
    add("--quick", action="store_true", help="run fewer repetitions")
    add("--no-tls", action="store_true", help="measure without TLS")
    arguments = parser.parse_args()
    if not 1 <= arguments.rounds <= _MAX_ROUNDS:
        parser.error(f"--rounds must be 1 to {_MAX_ROUNDS}")
    return arguments


def main() -> int:
    """Returns 0 if every run completed, and otherwise 1."""
    arguments = _parse_arguments()
    flags = ["--no-tls" if arguments.no_tls else "--tls"] + ["--quick"] * arguments.quick
    rounds = []
    try:
        if arguments.old_bin:
            old = releases.in_folder(arguments.against, arguments.old_bin).folder
        else:
            old = releases.build_earlier(arguments.against).folder
        new = releases.build_current().folder
        for number in range(arguments.rounds):
            # The order alternates too, so that a drift of the machine favours neither build.
            order = (new, old) if number % 2 else (old, new)
            figures = {programs: _measure(programs, flags) for programs in order}
            rounds.append((figures[old], figures[new]))
    except (releases.Unavailable, OSError, subprocess.CalledProcessError) as error:
        print(f"bench: {error}", file=sys.stderr)
        return 1
    print(table(arguments.against, rounds))
    print(f"{2 * len(rounds)} passed, 0 failed")
    return 0


if __name__ == "__main__":
    sys.exit(main())
