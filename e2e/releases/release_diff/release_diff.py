"""Plays generated scenarios on an earlier release and on this build, and compares the results.

Each scenario runs three times: on the earlier release, on this build, and with an upgrade in the
middle. A difference fails unless ../compat/accepted_differences.toml lists it. Needs root.
The last line is "N passed, N failed".
"""

import argparse
import collections
import json
import os
import random
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE.parent / "upgrade"), str(HERE.parent / "compat")]

import generate  # noqa: E402
import releases  # noqa: E402
import scenario  # noqa: E402
from accepted_differences import Accepted  # noqa: E402
from compare import Difference, Run, differences  # noqa: E402
from scenario import Scenario  # noqa: E402
from shrink import shrink  # noqa: E402

_RELEASES = tuple(releases.COMMITS)[tuple(releases.COMMITS).index("0.4") :]
_MODES = ("new", "upgraded")
_VALUE_CHARS = 300


@dataclass(frozen=True)
class Build:
    """A release's programs and Python package."""

    version: str
    programs: Path
    package: Path


def _founding(old: str, new: str) -> Scenario:
    """Gives a new cluster the earlier release's meanings. An upgraded one must keep them itself."""
    if old not in ("0.4", "0.5") or new in ("0.4", "0.5"):
        return []
    key = "initial_compatibility" if new == "0.6" else "initial_base_release"
    return [scenario.Setting("controller", f'{key} = "{old}"')]


class Comparison:
    """Plays scenarios on two builds. Thread-safe."""

    def __init__(self, old: Build, new: Build, verbose: bool) -> None:
        self.accepted = Accepted("scenarios", old.version)
        self._builds = {"old": (old, old), "new": (new, new), "upgraded": (old, new)}
        self._verbose = verbose
        self._founding = _founding(old.version, new.version)
        self._confirmed: set[str] = set()  # kinds of difference

    def play(self, steps: Scenario, mode: str) -> Run:
        """Returns what each step showed."""
        paths = [path for build in self._builds[mode] for path in (build.programs, build.package)]
        founding = self._founding if mode == "new" else []
        done = subprocess.run(
            [HERE / "sandbox.sh", sys.executable, "-B", HERE / "play.py", *paths],
            input=scenario.text_of(founding + steps),
            env=os.environ | {"PYTHONPATH": f"{HERE.parent}/upgrade:{HERE.parents[1]}/framework"},
            capture_output=True,
            text=True,
            errors="replace",
            check=False,
        )
        if done.returncode != 0:
            raise OSError(f"cannot play the scenario:\n{scenario.text_of(steps)}{done.stderr}")
        if self._verbose:
            print(f"=== {mode}\n{done.stderr}", flush=True)
        return list(json.loads(done.stdout))[len(founding) :]

    def unaccepted(self, steps: Scenario, old: Run, mode: str) -> list[Difference]:
        """Plays the scenario, and compares it with the earlier release's run."""
        found = differences(steps, old, self.play(steps, mode))
        accepts = self.accepted.accepts
        return [d for d in found if not (d.is_choice or accepts(d.where, d.what, d.lacked))]

    def check(self, steps: Scenario) -> "Result":
        """Plays the scenario in every mode."""
        old = self.play(steps, "old")
        found: dict[str, list[Difference]] = {}
        races = []
        for mode in _MODES:
            seen = [d for earlier in found.values() for d in earlier]
            first = [d for d in self.unaccepted(steps, old, mode) if d not in seen]
            found[mode] = self._repeatable(steps, mode, first)
            races += [d for d in first if d not in found[mode]]
        return Result(steps, found, races, old[-1]["failure"])

    def _repeatable(self, steps: Scenario, mode: str, found: list[Difference]) -> list[Difference]:
        """Jobs that end together can race, so a new kind of difference must appear twice."""
        if doubtful := [d for d in found if d.kind not in self._confirmed]:
            needed = steps[: doubtful[-1].index + 1]
            again = self.unaccepted(needed, self.play(needed, "old"), mode)
            found = [d for d in found if d not in doubtful or d in again]
            self._confirmed.update(d.kind for d in found)
        return found

    def shrink(self, steps: Scenario, mode: str, kind: str) -> Scenario:
        """Returns a short scenario with a difference of this kind."""

        def differs(shorter: Scenario) -> bool:
            found = self.unaccepted(shorter, self.play(shorter, "old"), mode)
            return any(difference.kind == kind for difference in found)

        return shrink(steps, differs)


@dataclass(frozen=True)
class Result:
    """The outcome of one scenario."""

    steps: Scenario
    found: dict[str, list[Difference]]  # by mode
    races: list[Difference]  # these did not appear again
    failure: str | None  # why the earlier release could not play it to the end


def _parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./dev release-diff", description=__doc__)
    add = parser.add_argument
    add("--from", dest="old", choices=_RELEASES, required=True, help="the earlier release")
    add("--to", dest="new", choices=_RELEASES, help="compare with this release, not this build")
    add("--old-bin", type=Path, metavar="DIR", help="a bazel-bin folder of the earlier release")
    add("--new-bin", type=Path, metavar="DIR", help="the same for the other side")
    add("--seed", type=int, metavar="S", help="the first seed (default: random)")
    add("--seeds", type=int, metavar="N", help="number of scenarios (default: 20)")
    add("--theme", action="append", help="draw only from this file of grammar/; repeatable")
    add("--replay", type=Path, nargs="+", metavar="FILE", help="play these scenarios instead")
    add("--kept", action="store_true", help="play kept/, which shows each accepted difference")
    add(
        "--shrink", action="store_true", help="shorten the first scenario of each kind that differs"
    )
    add("--at-once", type=int, default=4, metavar="N", help="parallel scenarios (default: 4)")
    add("--verbose", action="store_true", help="print the commands' error output")
    arguments = parser.parse_args()
    if arguments.kept:
        if arguments.replay:
            parser.error("--kept takes no --replay")
        arguments.replay = sorted((HERE / "kept" / arguments.old).glob("*.txt"))
        if not arguments.replay:
            parser.error(f"kept/{arguments.old} has no scenario")
    if arguments.replay and (arguments.theme or {arguments.seed, arguments.seeds} != {None}):
        parser.error("--replay and --kept take no --seed, --seeds or --theme")
    arguments.seeds = 20 if arguments.seeds is None else arguments.seeds
    if not 1 <= arguments.seeds <= 100_000 or not 1 <= arguments.at_once <= 64:
        parser.error("--seeds must be 1 to 100,000, and --at-once 1 to 64")
    known = generate.themes_of(arguments.old).keys() - {"base"}
    if not known.issuperset(arguments.theme or ()):
        parser.error(f"the themes of {arguments.old} are {', '.join(sorted(known))}")
    if os.geteuid() != 0:
        parser.error("it needs root")
    return arguments


def _build(version: str | None, folder: Path | None, scratch: Path) -> Build:
    """Finds or builds a release, or this tree if `version` is None."""
    if version is None:
        version = releases.current_version()
        found = releases.in_folder(version, folder) if folder else releases.build_current()
        return Build(version, found.folder, releases.ROOT / "python/xce")
    found = releases.in_folder(version, folder) if folder else releases.build_earlier(version)
    source = releases.unpack(version, scratch / version, "python/xce", "VERSION")
    return Build(version, found.folder, source / "python/xce")


def _scenarios(arguments: argparse.Namespace) -> dict[str, Scenario]:
    if arguments.replay:
        return {str(path): scenario.parse(path.read_text()) for path in arguments.replay}
    themes = generate.themes_of(arguments.old)
    themes = {name: themes[name] for name in ("base", *(arguments.theme or themes))}
    first = random.randrange(1_000_000) if arguments.seed is None else arguments.seed
    seeds = range(first, first + arguments.seeds)
    return {f"seed {seed}": generate.generate(seed, themes) for seed in seeds}


def _describe(by_mode: dict[str, list[Difference]]) -> str:
    lines = []
    for mode, found in by_mode.items():
        kinds = [difference.kind for difference in found]
        for difference in (found[kinds.index(kind)] for kind in dict.fromkeys(kinds)):
            old, new = (
                value if len(value) <= _VALUE_CHARS else f"{value[:_VALUE_CHARS]}..."
                for value in (difference.old, difference.new)
            )
            lines += [f"  {mode}: {difference.step}", f"      {difference.path}: {old} -> {new}"]
    return "\n".join(lines)


def _compare(comparison: Comparison, arguments: argparse.Namespace) -> int:
    scenarios = _scenarios(arguments)
    kinds: dict[tuple[str, str], list[str]] = collections.defaultdict(list)
    failed = raced = 0
    folder = None
    with ThreadPoolExecutor(arguments.at_once) as pool:
        results = pool.map(comparison.check, scenarios.values())
        for name, result in zip(scenarios, results, strict=True):
            if result.races:
                raced += 1
                print(
                    f"{name}: differed only once\n{_describe({'race': result.races})}", flush=True
                )
            if not result.failure and not any(result.found.values()):
                continue
            failed += 1
            folder = folder or Path(tempfile.mkdtemp(prefix="xce-release-diff-"))
            path = folder / f"{Path(name).stem.replace(' ', '-')}.txt"
            path.write_text(scenario.text_of(result.steps))
            print(f"FAILED {name}: {result.failure or 'differs'}; --replay {path}")
            print(_describe(result.found), flush=True)
            for mode, found in result.found.items():
                for kind in {difference.kind for difference in found}:
                    kinds[mode, kind].append(name)
    for (mode, kind), names in sorted(kinds.items()):
        print(f"{len(names):6} differ in {kind} ({mode}), first {names[0]}")
        if arguments.shrink:
            print(scenario.text_of(comparison.shrink(scenarios[names[0]], mode, kind)), flush=True)
    print(f"{raced:6} differed once, but not when repeated")
    passed = len(scenarios) - failed
    for entry in comparison.accepted.unused() if arguments.kept else ():
        print(f"accepted, but no kept scenario shows it: {entry}")
        failed += 1
    print(f"{passed} passed, {failed} failed")
    return 1 if failed else 0


def main() -> int:
    """Returns 0 if nothing differs, 1 if something does, and 2 if the scenarios cannot run."""
    arguments = _parse_arguments()
    try:
        with tempfile.TemporaryDirectory() as scratch:
            old = _build(arguments.old, arguments.old_bin, Path(scratch))
            new = _build(arguments.new, arguments.new_bin, Path(scratch))
            return _compare(Comparison(old, new, arguments.verbose), arguments)
    except (releases.Unavailable, OSError, ValueError, subprocess.CalledProcessError) as error:
        print(f"release-diff: {error}", file=sys.stderr)
        return 2


if __name__ == "__main__":
    sys.exit(main())
