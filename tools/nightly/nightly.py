"""Runs the long checks, with seeds from the date. The last line is "N passed, N failed".

Without arguments, it runs the HA soak (--job ha), which takes an hour after the build. A job fails
if one of its parts cannot run. Options without a job or a part apply to all parts.

If the budget is too small, the searches are shortened, and the parts that still do not fit are
skipped. Each day has another order.
"""

import argparse
import collections
import datetime
import json
import math
import os
import re
import shutil
import signal
import subprocess
import sys
import time
from dataclasses import dataclass, field
from pathlib import Path

import process
from builds import cold_minutes
from jobs import HA_SOAK, JOBS
from parts import EVERYTHING, NAMES, Command, Part, Settings, day_number, select

_VARIABLES = """variables:
  XCE_SOAK_BUDGET    the default of --minutes
  XCE_SOAK_MINUTES   how long the parts soak and soak-hosts run (default: up to 10)
  XCE_SOAK_CLUSTERS  number of clusters that soak runs side by side (default: 2)
  XCE_SOAK_SEED      seed of the first cluster, and of soak-hosts (default: from the date)
  XCE_SOAK_TLS       which clusters use TLS: none, all or some (default: some, the even seeds)
  XCE_SOAK_EVIDENCE  folder for the logs and failing inputs (default: soak-evidence)
  XCE_SOAK_HOST      "no" leaves out the virtual machines: test-host, debian-* and kubernetes
"""
_DEFAULT_BUDGET_MINUTES = 420
_MAX_BUDGET_MINUTES = 7 * 24 * 60
_SHORTEST_SHARE = 0.25  # of a search's usual time
_HUNG_FACTOR, _HUNG_EXTRA_MINUTES = 3, 60  # beyond the estimates of a part and its builds
_COUNTS = re.compile(r"(\d+) passed, (\d+) failed")
_KEPT_FOLDER = re.compile(r"(?:soak|upgrade): logs, .* are kept in (.+)")
_LINES_SHOWN = 30


@dataclass
class Report:
    """The results so far."""

    passed: int = 0
    failed: int = 0
    skipped: list[str] = field(default_factory=list)
    again: list[str] = field(default_factory=list)


def _say(text: str) -> None:
    print(f"soak: {text}", flush=True)


def _number(text: str, what: str, low: float, high: float) -> float:
    try:
        if low <= (value := float(text)) <= high:
            return value
    except ValueError:
        pass
    raise ValueError(f"{what} must be a number from {low:g} to {high:g}, not '{text}'")


def _integer(variable: str, default: int, low: int, high: int) -> int:
    text = os.environ.get(variable) or str(default)
    if not (text.isascii() and text.isdigit() and low <= int(text) <= high):
        raise ValueError(f"{variable} must be an integer from {low} to {high}, not '{text}'")
    return int(text)


def _read_settings(date: datetime.date) -> Settings:
    """Raises ValueError for an invalid variable."""
    minutes = os.environ.get("XCE_SOAK_MINUTES")
    tls = os.environ.get("XCE_SOAK_TLS") or "some"
    if tls not in ("none", "some", "all"):
        raise ValueError(f"XCE_SOAK_TLS must be none, some or all, not '{tls}'")
    return Settings(
        date=date,
        evidence=Path(os.environ.get("XCE_SOAK_EVIDENCE") or "soak-evidence"),
        soak_seed=_integer("XCE_SOAK_SEED", day_number(date) * 100, 0, 2**63),
        soak_minutes=_number(minutes, "XCE_SOAK_MINUTES", 0.1, 600) if minutes else None,
        soak_clusters=_integer("XCE_SOAK_CLUSTERS", 2, 1, 100),
        soak_tls=tls,
        fuzzers=subprocess.check_output(["tools/fuzz/run.sh"], text=True).split(),
        mutants=sorted(path.stem for path in Path("tools/mutants").glob("*.patch")),
    )


def _missing(part: Part) -> str:
    """Returns what this machine lacks for the part, or ""."""
    for need in part.needs:
        if os.geteuid() != 0 if need == "root" else shutil.which(need) is None:
            return need
    return ""


def _plan(parts: list[Part], settings: Settings, budget: float) -> list[tuple[Part, float]]:
    """Returns the parts in today's order, each with its flexible minutes."""
    spare = budget - sum(part.fixed_minutes for part in parts)
    share = spare / (sum(part.flexible_minutes for part in parts) or 1)
    plan = []
    for part in parts:
        minutes = part.flexible_minutes * min(max(share, _SHORTEST_SHARE), 1)
        minutes = min(minutes, max(1, budget - part.fixed_minutes))
        if settings.soak_minutes and part.name in ("soak", "soak-hosts"):
            plan.append((part, settings.soak_minutes))
        else:
            plan.append((part, math.floor(minutes)))
    first = settings.date.toordinal() % len(plan) if plan else 0
    plan = plan[first:] + plan[:first]
    return sorted(plan, key=lambda step: not step[0].leads or 2 * step[0].fixed_minutes > budget)


def _judge(command: Command, log: Path, code: int | None, report: Report) -> bool:
    """Counts a command that has ended, or has hung (code None). Returns whether it passed."""
    last: collections.deque[str] = collections.deque([""], _LINES_SHOWN)
    again: dict[str, None] = {}
    with log.open(errors="replace") as lines:
        for line in (text.rstrip() for text in lines):
            last.append(line)
            if command.each_failure and (found := re.fullmatch(command.each_failure[0], line)):
                again[command.each_failure[1].format(found[1])] = None
            if (kept := _KEPT_FOLDER.fullmatch(line)) and Path(kept[1]).is_dir():
                shutil.rmtree(log.with_suffix(""), ignore_errors=True)
                shutil.move(kept[1], log.with_suffix(""))
    counts = _COUNTS.fullmatch(last[-1])
    passed, failed = (int(counts[1]), int(counts[2])) if counts else (int(code == 0), 0)
    if code != 0 or passed == 0:
        failed = max(failed, 1 if counts else len(again), 1)
    report.passed += 0 if command.prepares else passed
    report.failed += failed
    if failed:
        _say(f"{command.name} {'hung' if code is None else 'failed'}; the end of {log}:")
        print(*(f"  {line}" for line in last if line), sep="\n", flush=True)
        report.again += again or [command.again or command.line]
    return not failed


class Run:
    """Runs parts until the budget is used up."""

    def __init__(self, settings: Settings, budget_minutes: float, evidence: Path) -> None:
        self.report = Report()
        self._settings = settings
        self._evidence = evidence
        self._grace_s = min(30, budget_minutes * 3)
        self._end = time.monotonic() + budget_minutes * 60 - self._grace_s
        self._started = False

    def part(self, part: Part, flexible_minutes: float) -> None:
        """Runs the part if it should fit. The first part always starts, so each gets its turn."""
        estimate = part.fixed_minutes + flexible_minutes
        left = (self._end + self._grace_s - time.monotonic()) / 60
        if self._started and estimate > left:
            why = f"it needs about {estimate:g} minutes, and {max(left, 0):.0f} were left"
            self.report.skipped.append(f"{part.name}: {why}")
            return
        self._started = True
        limit = estimate * _HUNG_FACTOR + cold_minutes(part.builds) + _HUNG_EXTRA_MINUTES
        hung_at = time.monotonic() + limit * 60
        for stage in part.stages(self._settings, flexible_minutes):
            if not self._stage(part, stage, hung_at):
                return

    def _stage(self, part: Part, stage: list[Command], hung_at: float) -> bool:
        """Returns whether the part can continue."""
        logs = {self._evidence / f"{command.name}.log": command for command in stage}
        for command in stage:
            _say(f"{time.strftime('%X')} {command.line}")
        codes = process.run_all(
            {log: command.line for log, command in logs.items()},
            min(hung_at, self._end) - time.monotonic(),
            self._grace_s,
        )
        proceed = None not in codes.values()
        for log, command in logs.items():
            if codes[log] is None and self._end < hung_at:
                why = f"the budget ended during {command.line}"
                self.report.skipped.append(f"the rest of {part.name}: {why}")
            elif not _judge(command, log, codes[log], self.report) and command.prepares:
                proceed = False
        return proceed


def _describe_jobs() -> str:
    lines = ["jobs, with their minutes on two cores from empty caches:"]
    for name, job in JOBS.items():
        lines.append(f"  {name:16}{job.schedule:8}{job.minutes:4g}  {' '.join(job.part_names)}")
    return "\n".join(lines)


def _make_parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog=".ci/soak",
        description=__doc__,
        epilog=f"{_describe_jobs()}\n\n{_VARIABLES}",
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("parts", nargs="*", metavar="PART", help=f"only these: {', '.join(NAMES)}")
    parser.add_argument("--job", choices=list(JOBS), metavar="JOB", help="run this job's parts")
    parser.add_argument(
        "--minutes",
        help=f"the time budget (default: {_DEFAULT_BUDGET_MINUTES}; none for a job or for 'all')",
    )
    parser.add_argument(
        "--date",
        type=datetime.date.fromisoformat,
        metavar="YYYY-MM-DD",
        help="use the seeds and the order of this day (default: today, in UTC)",
    )
    parser.add_argument("--list", action="store_true", help="only print the commands, in order")
    parser.add_argument(
        "--print-jobs",
        choices=("nightly", "weekly", EVERYTHING),
        help="only print the names of these jobs, as JSON",
    )
    return parser


def _check_combination(arguments: argparse.Namespace) -> None:
    """Raises ValueError if one argument would be ignored."""
    if arguments.job and arguments.parts:
        raise ValueError("give either --job or parts")
    given = [value for value in vars(arguments).values() if value not in (None, False, [])]
    if arguments.print_jobs and len(given) > 1:
        raise ValueError("--print-jobs takes no other arguments")


def _read_budget(arguments: argparse.Namespace) -> float:
    """Returns minutes. Raises ValueError for an invalid budget."""
    text = arguments.minutes
    if text is None:
        text = os.environ.get("XCE_SOAK_BUDGET") or None
    if text is not None:
        return _number(text, "the budget", 0.01, _MAX_BUDGET_MINUTES)
    is_unlimited = arguments.job or EVERYTHING in arguments.parts
    return _MAX_BUDGET_MINUTES if is_unlimited else _DEFAULT_BUDGET_MINUTES


def main() -> int:
    """Returns 0 if something passed and nothing failed."""
    parser = _make_parser()
    arguments = parser.parse_args(sys.argv[1:] or ["--job", HA_SOAK])
    try:
        _check_combination(arguments)
        if schedule := arguments.print_jobs:
            names = [name for name, job in JOBS.items() if schedule in (job.schedule, EVERYTHING)]
            print(json.dumps(names))
            return 0
        job = JOBS.get(arguments.job)
        selected = job.parts if job else select(arguments.parts or [EVERYTHING])
        budget = _read_budget(arguments)
        settings = _read_settings(arguments.date or datetime.datetime.now(datetime.UTC).date())
    except ValueError as error:
        parser.error(str(error))
    evidence = settings.evidence.absolute()
    run = Run(settings, budget, evidence)
    report = run.report
    parts = []
    for part in selected:
        boots = part.name.startswith(("test-host", "debian-", "kubernetes"))
        if boots and os.environ.get("XCE_SOAK_HOST") == "no":
            report.skipped.append(f"{part.name}: XCE_SOAK_HOST is no")
        elif need := _missing(part):
            report.skipped.append(f"{part.name}: it needs {need}")
            report.failed += bool(arguments.parts)  # a part that was asked for must run
        else:
            parts.append(part)
    plan = _plan(parts, settings, budget)
    if arguments.list:
        for part, minutes in plan:
            print(f"{part.name}, about {part.fixed_minutes + minutes:g} minutes:")
            print(*(f"  {c.line}" for s in part.stages(settings, minutes) for c in s), sep="\n")
    else:
        evidence.mkdir(parents=True, exist_ok=True)
        for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
            signal.signal(number, lambda *_: sys.exit(130))  # stops the running commands
        for part, minutes in plan:
            run.part(part, minutes)
    for line in report.skipped:
        _say(f"skipped {line}")
    if arguments.list:
        return 0
    if job:  # no other job runs what this one skipped
        report.failed += len(report.skipped)
    for line in report.again:
        _say(f"repeat a failure with: {line}")
    _say(f"the logs are in {evidence}")
    print(f"{report.passed} passed, {report.failed} failed")
    return 0 if report.passed and not report.failed else 1


if __name__ == "__main__":
    sys.exit(main())
