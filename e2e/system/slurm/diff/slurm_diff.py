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
import recorded
from case import Case
from generate import generate
from observe import Answer, host_limits

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[3]
KILLS_SLURM = "not compared because Slurm died"
ONLY_XCE_RUNS = "XCE ran a job or step that Slurm refused or never started"
MAX_SEEDS = 1_000_000
HOOK = HERE / "hook.sh"
# The files on which Slurm's answers depend.
SOURCES = ("hook.sh", "observe.py", "real_slurm.sh", "reference.py")


class SlurmDied(Exception):
    """Slurm's controller died during a case. The next case gets a new cluster."""


class Clusters:
    """Identical clusters that each run one case at a time, and start on first use."""

    def __init__(self, wrapper: list[str], count: int, program: str) -> None:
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


class System:
    """The clusters of Slurm or XCE: some without hooks, and one whose hosts have them."""

    def __init__(self, plain: list[str], hooked: list[str], count: int, program: str) -> None:
        self._plain = Clusters(plain, count, program)
        self._hooked = Clusters(hooked, 1, program)

    def ask(self, case: Case) -> tuple[Answer, str]:
        return (self._hooked if case.hooks else self._plain).ask(case)

    def close(self) -> None:
        self._plain.close()
        self._hooked.close()


def real_slurm(release: str, count: int) -> System:
    command = [str(HERE / "real_slurm.sh"), "--release", release]
    return System(command, [*command, "--hook", str(HOOK)], count, "reference.py")


def xce_site(release: str, count: int) -> System:
    site = [str(ROOT / "bazel-bin/e2e/framework/site"), "--gpu-hosts", "2"]
    imitate = ["sh", "-c", 'xce cluster slurm-release "$0" >/dev/null && exec "$@"', release]
    return System([*site, *imitate], [*site, "--hook", str(HOOK), *imitate], count, "observe.py")


class CachedSlurm:
    """Slurm's answers are kept in a file, because it needs about a second for each."""

    def __init__(self, clusters: System, release: str) -> None:
        self._clusters = clusters
        version = zlib.crc32(b"".join((HERE / name).read_bytes() for name in SOURCES))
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
        self._clusters = {name: real_slurm(name, count) for name in compare.RELEASES}
        self._cached = {name: CachedSlurm(real, name) for name, real in self._clusters.items()}

    def ask(self, case: Case) -> compare.Answers:
        old, new = (self.observe(release, case)[0] for release in compare.RELEASES)
        return old, new

    def observe(self, release: str, case: Case) -> tuple[Answer, str]:
        if release == "22.05" and compare.needs_24_11(case):
            return {}, ""
        return self._cached[release].ask(case)

    def expected(self, case: Case) -> tuple[Answer, set[str]]:
        return compare.expected(case, self.ask, host_limits(), self._imitated)

    def close(self) -> None:
        for clusters in self._clusters.values():
            clusters.close()


def shrink(case: Case, slurm: References, xce: System) -> Case:
    """Removes parts of a case for as long as the answers still differ."""
    for smaller in case.smaller():
        with contextlib.suppress(SlurmDied):
            if compare.differences(slurm.expected(smaller)[0], xce.ask(smaller)[0]):
                return shrink(smaller, slurm, xce)
    return case


def check(seed: int, slurm: References, xce: System, shrinks: bool) -> tuple[str, set[str]]:
    """Returns a report of the unexpected differences and their kind, or the documented ones."""
    case = generate(seed)
    try:
        (expected, documented), got = slurm.expected(case), xce.ask(case)
    except SlurmDied:
        print(f"Slurm's controller died twice on seed {seed}: {case}", flush=True)
        return "", {KILLS_SLURM}
    if not compare.differences(expected, got[0]):
        return "", documented
    kinds = {ONLY_XCE_RUNS} if compare.runs_more(expected, got[0]) else set()
    if shrinks and (smaller := shrink(case, slurm, xce)) != case:
        case, expected, got = smaller, slurm.expected(smaller)[0], xce.ask(smaller)
    lines = [f"seed {seed}: {case}"]
    for key, (theirs, ours) in compare.differences(expected, got[0]).items():
        old, new = (answer.get(key, "") for answer in slurm.ask(case))
        lines.append(f"  {key}: expected {theirs!r}, XCE {ours!r} (22.05 {old!r}, 24.11 {new!r})")
    printed = {f"Slurm {name}": slurm.observe(name, case)[1] for name in compare.RELEASES}
    for name, messages in (printed | {"XCE": got[1]}).items():
        lines += [
            f"  {name} printed: {line}"
            for line in messages.splitlines()
            if "job allocation" not in line
        ]
    return "\n".join(lines), kinds


def record(answers: list[tuple[Case, compare.Answers]], slurm: References) -> None:
    """Writes these answers, and those to the other cases that the rules ask about."""
    known = dict(answers)

    def ask(case: Case) -> compare.Answers:
        if case not in known:
            known[case] = slurm.ask(case)
            answers.append((case, known[case]))
        return known[case]

    for case in list(known):
        compare.expected(case, ask, host_limits())
    recorded.write(answers)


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
    seeds = list(range(arguments.seed, arguments.seed + arguments.seeds))
    if arguments.slurm == "22.05":
        seeds = [seed for seed in seeds if not compare.needs_24_11(generate(seed))]
    for release in compare.RELEASES:
        if subprocess.run([HERE / "fetch_slurm.sh", release], check=False).returncode:
            return 2
    xce = xce_site(arguments.slurm, arguments.clusters)
    slurm = References(arguments.clusters, arguments.slurm)
    pool = concurrent.futures.ThreadPoolExecutor(arguments.clusters)
    different = identical = 0
    documented: collections.Counter[str] = collections.Counter()
    try:
        if arguments.record:
            cases = map(generate, sorted({*seeds, *recorded.REGRESSION_SEEDS}))
            record(list(pool.map(lambda case: (case, slurm.ask(case)), cases)), slurm)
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
    if only_xce := documented.pop(ONLY_XCE_RUNS, 0):
        print(f"In {only_xce} of the failed cases, {ONLY_XCE_RUNS}.")
    print(
        f"{identical} cases are identical to {arguments.slurm}. Cases with documented differences:"
    )
    for rule, count in documented.most_common():
        print(f"{count:6} {rule}")
    print(f"{len(seeds) - different - skipped} passed, {different} failed")
    return 1 if different else 0


if __name__ == "__main__":
    sys.exit(main())
