#!/usr/bin/python3 -B
"""Runs the tests of earlier releases against this build.

A failure must be listed in accepted_differences.toml. The last line is "N passed, N failed".
"""

import argparse
import contextlib
import getpass
import os
import signal
import subprocess
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

import history
import outcome
import overlay
import suites
from accepted_differences import Accepted

_SOURCE = Path(__file__).absolute().parents[3]
_SUITE_TIMEOUT_S = 1800
_STOP_TIMEOUT_S = 60
_COUNTED = ("ran", "passed", "accepted", "failed", "skipped")


@contextlib.contextmanager
def _unpacked(release: str) -> Iterator[Path]:
    """Yields the release's tree, which all users can read."""
    # Sockets need a short path, and some tests mount their own /tmp.
    with tempfile.TemporaryDirectory(prefix="xce-", dir="/var/tmp") as scratch:
        os.chmod(scratch, 0o755)
        yield history.unpack(release, Path(scratch, "tree"))


def _stop(process: subprocess.Popen[bytes]) -> None:
    """Ends a suite's process group, first with the signal that lets it clean up."""
    for number in (signal.SIGINT, signal.SIGKILL):
        with contextlib.suppress(ProcessLookupError, subprocess.TimeoutExpired):
            os.killpg(process.pid, number)
            process.wait(_STOP_TIMEOUT_S)


def _run(release: str, suite: suites.Suite, built: Path) -> outcome.Outcome:
    """Runs a suite in a new tree, with the environment that Bazel gives a test."""
    with _unpacked(release) as tree, tempfile.TemporaryFile() as log:
        overlay.apply(release, tree, _SOURCE, built, old_package=suite.old_package)
        (temporary := tree.with_name("tmp")).mkdir()
        env = {
            "HOME": str(temporary),
            "LANG": "C.UTF-8",
            "PATH": "/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin",
            "TEST_TMPDIR": str(temporary),
            "TZ": "UTC",
            "USER": getpass.getuser(),
        }
        process = subprocess.Popen(
            suite.command,
            cwd=tree,
            env=env,
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            start_new_session=True,
        )
        try:
            process.wait(_SUITE_TIMEOUT_S)
        except subprocess.TimeoutExpired:
            print(f"{release} {suite.name} did not end within {_SUITE_TIMEOUT_S} s")
        finally:
            _stop(process)
        log.seek(0)
        return outcome.parse(log.read().decode(errors="replace"), process.returncode)


def _describe(counts: Counter[str]) -> str:
    return ", ".join(f"{counts[word]} {word}" for word in _COUNTED)


def judge(suite: str, found: outcome.Outcome, accepted: Accepted, *, root: bool) -> Counter[str]:
    """Prints the failures that are not accepted, and returns the number of tests of each kind.

    Most suites skip all their tests for users other than root. For root, that is a failure.
    """
    failed = set()
    for failure in found.failures:
        if not accepted.accepts(f"{suite}: {failure.test}", failure.text):
            print(f"{suite}: {failure.test}\n{failure.text}\n")
            failed.add(failure.test)
    if root and found.ran == 0 and not found.failures:
        print(f"{suite} ran no test")
        failed.add(outcome.WHOLE_SUITE)
    counts = Counter(failed=len(failed), skipped=found.skipped)
    counts["accepted"] = len({failure.test for failure in found.failures} - failed)
    counts["passed"] = max(found.ran - counts["failed"] - counts["accepted"], 0)
    counts["ran"] = counts["passed"] + counts["accepted"] + counts["failed"]
    return counts


def _check_release(
    release: str, chosen: list[suites.Suite], built: Path, every: bool
) -> Counter[str]:
    accepted, total = Accepted("tests", release), Counter[str]()
    root, completed = os.geteuid() == 0, set()
    for suite in chosen:
        began = time.monotonic()
        counts = judge(suite.name, _run(release, suite, built), accepted, root=root)
        verdict = "FAILED" if counts["failed"] else "ok"
        seconds = time.monotonic() - began
        print(
            f"{verdict} {release} {suite.name} ({seconds:.0f} s): {_describe(counts)}", flush=True
        )
        total += counts
        if root or not counts["skipped"]:
            completed.add(suite.name)
    for entry in accepted.unused():
        # An entry's pattern starts with the name of its suite.
        if (every and root) or entry.where.pattern.split(": ")[0].replace("\\", "") in completed:
            print(f"{release}: this accepted difference no longer occurs: {entry}")
            total["failed"] += 1
    return total


def _parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev test-releases", description=__doc__)
    parser.add_argument("release", nargs="?", choices=list(history.COMMITS), help="default: all")
    parser.add_argument("suites", nargs="*", metavar="SUITE", help="default: all; needs root")
    parser.add_argument("--list", action="store_true", help="only print the names of the suites")
    parser.add_argument("--built", type=Path, default=_SOURCE / "bazel-bin", metavar="DIR")
    return parser.parse_args()


def main() -> int:
    arguments = _parse_arguments()
    if not (arguments.suites or arguments.list or os.geteuid() == 0):
        sys.exit("most of these tests need root; run this as root, or name the suites")
    signal.signal(signal.SIGTERM, lambda number, _frame: sys.exit(128 + number))
    # A background job ignores SIGINT, and the tests of Ctrl-C must not inherit that.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    totals = {}
    for release in [arguments.release] if arguments.release else history.COMMITS:
        with _unpacked(release) as tree:
            known = {suite.name: suite for suite in suites.find(tree)}
        if unknown := [name for name in arguments.suites if name not in known]:
            sys.exit(f"release {release} has no suite {unknown[0]}; --list prints its suites")
        chosen = [known[name] for name in arguments.suites or known]
        if arguments.list:
            print(*(f"{release} {suite.name}" for suite in chosen), sep="\n")
        else:
            totals[release] = _check_release(release, chosen, arguments.built, not arguments.suites)
    for release, counts in totals.items():
        print(f"release {release}: {_describe(counts)}")
    total = sum(totals.values(), Counter[str]())
    if totals:
        print(f"{total['passed'] + total['accepted']} passed, {total['failed']} failed")
    return 1 if total["failed"] else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except history.Unavailable as error:
        sys.exit(str(error))
