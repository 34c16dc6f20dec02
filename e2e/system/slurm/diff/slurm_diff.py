#!/usr/bin/env python3
"""Runs generated cases on Slurm 24.11 and on XCE.

A value must equal Slurm's, or that of XCE's last release. A case with any other value is shrunk.
"""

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
from typing import NamedTuple

import compare
import recorded
from case import Case
from generate import generate
from observe import Answer, host_limits

sys.path.append(str(pathlib.Path(__file__).resolve().parents[4]))
from e2e.system.slurm.last_release import known_gaps, programs
from e2e.system.slurm.last_release.known_gaps import Outcome, Values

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


def real_slurm(count: int) -> System:
    command = [str(HERE / "real_slurm.sh")]
    return System(command, [*command, "--hook", str(HOOK)], count, "reference.py")


def xce_site(command: list[str], count: int) -> System:
    site = [*command, "--gpu-hosts", "2"]
    return System(site, [*site, "--hook", str(HOOK)], count, "observe.py")


class Reference:
    """Slurm's answers are kept in a file, because it needs about a second for each."""

    def __init__(self, count: int) -> None:
        self._clusters = real_slurm(count)
        version = zlib.crc32(b"".join((HERE / name).read_bytes() for name in SOURCES))
        cache = (
            pathlib.Path(os.environ.get("XDG_CACHE_HOME", pathlib.Path.home() / ".cache")) / "xce"
        )
        cache.mkdir(parents=True, exist_ok=True)
        self._path = cache / f"slurm-answers-{version:08x}.jsonl"
        lines = self._path.read_text().splitlines() if self._path.exists() else []
        self._known = {key: (answer, messages) for key, answer, messages in map(json.loads, lines)}

    def observe(self, case: Case) -> tuple[Answer, str]:
        key = case.to_json()
        if key not in self._known:
            try:
                self._known[key] = self._clusters.ask(case)
            except SlurmDied:  # an earlier case may be the cause
                self._known[key] = self._clusters.ask(case)
            with self._path.open("a") as file:
                file.write(json.dumps([key, *self._known[key]]) + "\n")
        return self._known[key]

    def ask(self, case: Case) -> Answer:
        return self.observe(case)[0]

    def expected(self, case: Case) -> tuple[Answer, set[str]]:
        return compare.expected(case, self.ask, host_limits())

    def close(self) -> None:
        self._clusters.close()


class Result(NamedTuple):
    """What one seed showed."""

    outcome: Outcome | None  # None: every value is the expected one
    kinds: set[str]  # the documented differences, or the kind of failure
    report: str = ""


class Comparison:
    """Asks Slurm and this build, and the last release if those differ. Thread safe."""

    def __init__(self, slurm: Reference, xce: System, last: System, shrinks: bool) -> None:
        self._slurm, self._xce, self._last, self._shrinks = slurm, xce, last, shrinks

    def _run(self, case: Case) -> tuple[Values, str]:
        """Returns the values that differ from Slurm's, and this build's messages."""
        expected, (got, messages) = self._slurm.expected(case)[0], self._xce.ask(case)
        if not compare.differences(expected, got):
            return {}, messages
        return known_gaps.align(expected, got, self._last.ask(case)[0]), messages

    def _shrink(self, case: Case, values: Values, messages: str) -> tuple[Case, Values, str]:
        """Removes parts of a case for as long as it has a third value."""
        for smaller in case.smaller():
            with contextlib.suppress(SlurmDied):
                found, printed = self._run(smaller)
                if third := known_gaps.third_values(found):
                    return self._shrink(smaller, third, printed)
        return case, values, messages

    def _printed(self, case: Case, ours: str) -> list[str]:
        printed = {"Slurm": self._slurm.observe(case)[1], "XCE": ours}
        return [
            f"  {name} printed: {line}"
            for name, messages in printed.items()
            for line in messages.splitlines()
            if "job allocation" not in line
        ]

    def check(self, seed: int) -> Result:
        case = generate(seed)
        try:
            documented, (first, messages) = self._slurm.expected(case)[1], self._run(case)
        except SlurmDied:
            report = f"Slurm's controller died twice on seed {seed}: {case}"
            return Result(None, {KILLS_SLURM}, report)
        if not first:
            return Result(None, documented)
        second = self._run(case)[0] if known_gaps.third_values(first) else {}
        outcome, values = known_gaps.judge(first, second)
        kinds, details = set(), []
        if outcome is Outcome.FAILED:
            expected = self._slurm.expected(case)[0]
            if compare.runs_more(expected, {key: value.ours for key, value in values.items()}):
                kinds = {ONLY_XCE_RUNS}
            if self._shrinks:
                case, values, messages = self._shrink(case, values, messages)
            slurm = self._slurm.ask(case)
            details = [f"  {key} in Slurm: {slurm.get(key, '')!r}" for key in values]
            details += self._printed(case, messages)
        title = f"{known_gaps.label(outcome)} seed {seed}: {case}"
        return Result(outcome, kinds, "\n".join([title, known_gaps.describe(values), *details]))


def record(answers: dict[Case, Answer], slurm: Reference) -> None:
    """Writes these answers, and those to the other cases that the rules ask about."""

    def ask(case: Case) -> Answer:
        return answers.setdefault(case, slurm.ask(case))

    for case in list(answers):
        compare.expected(case, ask, host_limits())
    recorded.write(answers)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="./dev compare slurm",
        description=__doc__,
        epilog="For the other comparisons with Slurm, see ./dev help compare.",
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
    programs.add_option(parser)
    parser.add_argument(
        "--record", action="store_true", help=f"only write Slurm's answers to {recorded.PATH.name}"
    )
    arguments = parser.parse_args()
    if not 1 <= arguments.seeds <= MAX_SEEDS or not 1 <= arguments.clusters <= 16:
        parser.error(f"--seeds must be 1 to {MAX_SEEDS}, and --clusters 1 to 16")
    return arguments


def compare_seeds(
    seeds: list[int],
    slurm: Reference,
    pool: concurrent.futures.Executor,
    arguments: argparse.Namespace,
) -> list[Result]:
    """Prints each report as soon as it is known."""
    sites = (
        [str(ROOT / "bazel-bin/e2e/framework/site")],
        programs.site(programs.find(arguments.old_bin)),
    )
    xce, last = (xce_site(site, arguments.clusters) for site in sites)
    results = []
    try:
        for result in pool.map(Comparison(slurm, xce, last, not arguments.no_shrink).check, seeds):
            results.append(result)
            if result.report:
                print(result.report, flush=True)
    finally:
        pool.shutdown(cancel_futures=True)
        xce.close()
        last.close()
    return results


def summarize(results: list[Result]) -> int:
    """Prints the counts, and returns the number of failures."""
    kinds = collections.Counter(kind for result in results for kind in result.kinds)
    if skipped := kinds.pop(KILLS_SLURM, 0):
        print(f"{skipped} cases were {KILLS_SLURM}.")
    if only_xce := kinds.pop(ONLY_XCE_RUNS, 0):
        print(f"In {only_xce} of the failed cases, {ONLY_XCE_RUNS}.")
    identical = sum(not result.outcome and not result.kinds for result in results)
    print(f"{identical} cases are identical to Slurm. Cases with documented differences:")
    for rule, count in kinds.most_common():
        print(f"{count:6} {rule}")
    outcomes = [result.outcome for result in results if result.outcome]
    print(f"Cases with other differences:\n{known_gaps.summary(outcomes)}")
    failed = outcomes.count(Outcome.FAILED)
    print(f"{len(results) - failed - skipped} passed, {failed} failed")
    return failed


def main() -> int:
    arguments = parse_arguments()
    seeds = list(range(arguments.seed, arguments.seed + arguments.seeds))
    if subprocess.run([HERE / "fetch_slurm.sh"], check=False).returncode:
        return 2
    slurm = Reference(arguments.clusters)
    pool = concurrent.futures.ThreadPoolExecutor(arguments.clusters)
    try:
        if arguments.record:
            cases = map(generate, sorted({*seeds, *recorded.REGRESSION_SEEDS}))
            record(dict(pool.map(lambda case: (case, slurm.ask(case)), cases)), slurm)
            return 0
        results = compare_seeds(seeds, slurm, pool, arguments)
    except OSError as error:
        print(f"compare slurm: {error}", file=sys.stderr)
        return 2
    finally:
        pool.shutdown(cancel_futures=True)
        slurm.close()
    return 1 if summarize(results) else 0


if __name__ == "__main__":
    sys.exit(main())
