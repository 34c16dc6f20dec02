#!/usr/bin/env python3
"""Runs generated cases on two releases of Slurm and on XCE, and shrinks those that differ."""

import argparse
import collections
import concurrent.futures
import contextlib
import json
import os
import pathlib
import queue
import subprocess
import sys
import zlib

import compare
import equivalent
import recorded
from case import Case
from generate import generate
from observe import Answer, host_limits

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[2]
KILLS_SLURM = "not compared because Slurm died"
MAX_SEEDS = 1_000_000


class SlurmDied(Exception):
    """Slurm's controller died during a case. The next case gets a new cluster."""


class Clusters:
    """Identical clusters that each run one case at a time, and start on first use."""

    def __init__(self, wrapper: list[str], count: int, program: str = "observe.py") -> None:
        self._command = [*wrapper, "python3", "-B", str(HERE / program)]
        self._idle: queue.LifoQueue[subprocess.Popen[str] | None] = queue.LifoQueue()
        for _ in range(count):
            self._idle.put(None)

    def ask(self, case: Case) -> tuple[Answer, str]:
        """Returns the answer and the commands' messages. Thread safe."""
        process = self._idle.get()
        try:
            if process is None:
                pipe = subprocess.PIPE
                process = subprocess.Popen(
                    self._command, cwd=ROOT, stdin=pipe, stdout=pipe, text=True
                )
            assert process.stdin and process.stdout
            process.stdin.write(case.to_json() + "\n")
            process.stdin.flush()
            line = process.stdout.readline()
            if not line:
                raise OSError(f"{self._command[0]} exited while running: {case}")
            if (observed := json.loads(line)) is None:
                process.communicate()
                process = None
                raise SlurmDied(str(case))
            answer, messages = observed
            return answer, messages
        finally:
            self._idle.put(process)

    def close(self) -> None:
        while not self._idle.empty():
            if process := self._idle.get():
                process.communicate()


class CachedSlurm:
    """Slurm's answers are kept in a file, because it needs about a second for each."""

    def __init__(self, clusters: Clusters, release: str) -> None:
        self._clusters = clusters
        version = zlib.crc32(
            b"".join((HERE / name).read_bytes() for name in ("observe.py", "real_slurm.sh"))
        )
        cache = (
            pathlib.Path(os.environ.get("XDG_CACHE_HOME", pathlib.Path.home() / ".cache")) / "xce"
        )
        cache.mkdir(parents=True, exist_ok=True)
        self._path = cache / f"slurm-answers-{release}-{version:08x}.jsonl"
        lines = self._path.read_text().splitlines() if self._path.exists() else []
        self._known = {key: (answer, messages) for key, answer, messages in map(json.loads, lines)}

    def ask(self, case: Case) -> tuple[Answer, str]:
        key = case.to_json()
        if key not in self._known:
            try:
                self._known[key] = self._clusters.ask(case)
            except SlurmDied:  # an earlier case may be the cause
                self._known[key] = self._clusters.ask(case)
            with self._path.open("a") as file:
                file.write(json.dumps([key, *self._known[key]]) + "\n")
        return self._known[key]


class References:
    """Both releases of Slurm, and the one that XCE imitates."""

    def __init__(self, count: int, imitated: str) -> None:
        self._imitated = imitated
        self._clusters = {
            name: Clusters([str(HERE / "real_slurm.sh"), "--release", name], count, "reference.py")
            for name in compare.RELEASES
        }
        self.releases = {name: CachedSlurm(real, name) for name, real in self._clusters.items()}

    def ask(self, case: Case) -> compare.Answers:
        old, new = (slurm.ask(case)[0] for slurm in self.releases.values())
        return old, new

    def expected(self, case: Case) -> tuple[Answer, set[str]]:
        return compare.expected(case, self.ask, host_limits(), self._imitated)

    def close(self) -> None:
        for clusters in self._clusters.values():
            clusters.close()


def shrink(case: Case, slurm: References, xce: Clusters) -> Case:
    """Removes parts of a case for as long as the answers still differ."""
    for smaller in case.smaller():
        with contextlib.suppress(SlurmDied):
            if compare.differences(slurm.expected(smaller)[0], xce.ask(smaller)[0]):
                return shrink(smaller, slurm, xce)
    return case


def check(seed: int, slurm: References, xce: Clusters, shrinks: bool) -> tuple[str, set[str]]:
    """Returns a report of the unexpected differences, or else the documented ones."""
    case = generate(seed)
    try:
        (expected, documented), got = slurm.expected(case), xce.ask(case)
    except SlurmDied:
        print(f"Slurm's controller died twice on seed {seed}: {case}", flush=True)
        return "", {KILLS_SLURM}
    if not compare.differences(expected, got[0]):
        return "", documented
    if shrinks and (smaller := shrink(case, slurm, xce)) != case:
        case, expected, got = smaller, slurm.expected(smaller)[0], xce.ask(smaller)
    lines = [f"seed {seed}: {case}"]
    for key, (theirs, ours) in compare.differences(expected, got[0]).items():
        old, new = (answer.get(key, "") for answer in slurm.ask(case))
        lines.append(f"  {key}: expected {theirs!r}, XCE {ours!r} (22.05 {old!r}, 24.11 {new!r})")
    printed = {f"Slurm {name}": real.ask(case)[1] for name, real in slurm.releases.items()}
    for name, messages in (printed | {"XCE": got[1]}).items():
        lines += [
            f"  {name} printed: {line}"
            for line in messages.splitlines()
            if "job allocation" not in line
        ]
    return "\n".join(lines), set()


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="./dev slurm-diff",
        description=__doc__,
        epilog="To compare what happens to jobs later, see ./dev slurm-diff --timelines 1 --help. "
        "To compare queries, see ./dev slurm-diff --queries 1 --help.",
    )
    parser.add_argument(
        "--slurm",
        choices=compare.RELEASES,
        default="24.11",
        help="release that XCE imitates (default: 24.11)",
    )
    parser.add_argument(
        "--seeds", type=int, default=100, metavar="N", help="number of cases (default: 100)"
    )
    parser.add_argument("--seed", type=int, default=0, metavar="S", help="first seed (default: 0)")
    parser.add_argument(
        "--clusters",
        type=int,
        default=6,
        metavar="N",
        help="clusters of each kind, 1 to 16 (default: 6)",
    )
    parser.add_argument(
        "--no-shrink", action="store_true", help="report the cases as they were generated"
    )
    parser.add_argument(
        "--record", action="store_true", help=f"only write Slurm's answers to {recorded.PATH.name}"
    )
    arguments = parser.parse_args()
    if not 1 <= arguments.seeds <= MAX_SEEDS or not 1 <= arguments.clusters <= 16:
        parser.error(f"--seeds must be 1 to {MAX_SEEDS}, and --clusters 1 to 16")
    return arguments


def main() -> int:
    arguments = parse_arguments()
    seeds = range(arguments.seed, arguments.seed + arguments.seeds)
    for release in compare.RELEASES:
        if subprocess.run([HERE / "fetch_slurm.sh", release], check=False).returncode:
            return 2
    site = [str(ROOT / "bazel-bin/e2e/slurm/site"), "--gpu-hosts", "2"]
    imitate = ["sh", "-c", 'xce cluster slurm-release "$0" >/dev/null && exec "$@"']
    xce = Clusters([*site, *imitate, arguments.slurm], arguments.clusters)
    slurm = References(arguments.clusters, arguments.slurm)
    pool = concurrent.futures.ThreadPoolExecutor(arguments.clusters)
    different = identical = 0
    documented: collections.Counter[str] = collections.Counter()
    try:
        if arguments.record:
            cases = map(generate, sorted({*seeds, *recorded.REGRESSION_SEEDS}))
            answers = list(pool.map(lambda case: (case, slurm.ask(case)), cases))
            for case, (old, _) in answers:  # which grows: a rewritten case may be rewritten
                if found := equivalent.rewrite(case, old):
                    answers.append((found[1], slurm.ask(found[1])))
            recorded.write(answers)
            return 0
        for report, rules in pool.map(
            lambda seed: check(seed, slurm, xce, not arguments.no_shrink), seeds
        ):
            documented.update(rules)
            identical += not report and not rules
            if report:
                different += 1
                print(report, flush=True)
    except OSError as error:
        print(f"slurm-diff: {error}", file=sys.stderr)
        return 2
    finally:
        pool.shutdown(cancel_futures=True)
        slurm.close()
        xce.close()
    if skipped := documented.pop(KILLS_SLURM, 0):
        print(f"{skipped} cases were {KILLS_SLURM}.")
    print(
        f"{identical} cases are identical to {arguments.slurm}. Cases with documented differences:"
    )
    for rule, count in documented.most_common():
        print(f"{count:6} {rule}")
    print(f"{len(seeds) - different - skipped} passed, {different} failed")
    return 1 if different else 0


if __name__ == "__main__":
    sys.exit(main())
