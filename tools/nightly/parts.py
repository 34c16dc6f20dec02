"""The parts of .ci/soak, and the commands of each. Pure."""

import datetime
import shlex
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from pathlib import Path

_SIM_SEEDS_PER_DAY = 1_000_000
_DIFF_SEEDS_PER_DAY = 100_000
_TIMELINE_SEEDS_PER_DAY = 100
_FIRST_LAYOUT_SEEDS = range(1_000_000, 5_000_000, 2000)  # with heterogeneous jobs and hooks
_DIFF_SEEDS_PER_MINUTE = 20
_QUERIES_PER_MINUTE = 500
_TIMELINES_PER_MINUTE = 2
_SEQUENCES_PER_MINUTE = 6
_PLANNING_SEEDS_PER_MINUTE = 250
_MINUTES_PER_MUTANT = 2
_LAST_RELEASE = "0.7"
_BUILD_SEEDS_PER_MINUTE = 40
_TIERS = "unit cluster system nightly"  # the tier platform has parts of its own
_UNIT_TESTS = "//... -//e2e/..."
_SIMULATOR_TESTS = "//e2e/sim/..."
_CLUSTER_TESTS = f"//e2e/... -{_SIMULATOR_TESTS}"
_ROOT = ("root",)
_ROOT_AND_MAMBA = ("root", "micromamba")
_PYTHON_VERSIONS = ("3.9", "3.15")  # the oldest and the newest that the package supports
_UPGRADE_SEEDS_PER_DAY = 100
_HISTORY_SEEDS_PER_DAY = 100  # XCE_CHECK_SEED must fit into 31 bits
_HISTORY_SECONDS = 30  # a history has at most 12,000 calls, so more seeds find more than more time
_HISTORIES_PER_MINUTE = 1.5


@dataclass(frozen=True)
class Settings:
    """What the commands depend on."""

    date: datetime.date
    evidence: Path  # the folder for logs and failing inputs
    soak_seed: int
    soak_minutes: float | None  # None: as the budget allows
    soak_clusters: int
    soak_tls: str  # none, some or all
    fuzzers: list[str]
    mutants: list[str]


@dataclass(frozen=True)
class Command:
    """A command line, run from the root of the tree."""

    name: str  # of its log
    line: str
    # The command that repeats it, if that is not `line`.
    again: str = ""
    # A pattern for an output line that names one failure, and the command that repeats that one.
    each_failure: tuple[str, str] | None = None
    # It only builds what the next stages need, and does not count unless it fails.
    prepares: bool = False


# Stages run in order, and the commands of one stage at the same time.
Stages = list[list[Command]]


@dataclass(frozen=True)
class Part:
    """One kind of check. Times are estimates for two cores."""

    name: str
    fixed_minutes: float  # for work that cannot be shortened, with warm caches
    flexible_minutes: float  # for searching; shortened if the budget is small
    stages: Callable[[Settings, float], Stages]  # takes the flexible minutes
    builds: tuple[str, ...]  # see builds.py
    needs: tuple[str, ...] = ()  # "root", or a program
    leads: bool = False  # runs first on every day, unless it needs most of the time


def day_number(date: datetime.date) -> int:
    """Returns 20270131 for 31 January 2027."""
    return int(date.strftime("%Y%m%d"))


def _soak(settings: Settings, minutes: float) -> Stages:
    clusters = []
    for seed in range(settings.soak_seed, settings.soak_seed + settings.soak_clusters):
        tls = settings.soak_tls == "all" or (settings.soak_tls == "some" and seed % 2 == 0)
        flags = f"--minutes {minutes:g} --seed {seed}{' --tls' if tls else ''}"
        line = f"bazel-bin/e2e/soak/soak {flags}"
        clusters.append(Command(f"seed-{seed}", line, again=f"./dev stress soak {flags}"))
    build = Command("soak-build", "./dev build --config=release //e2e/soak", prepares=True)
    return [[build], clusters]


def _soak_hosts(settings: Settings, minutes: float) -> Stages:
    line = f"./dev stress soak --hosts --minutes {minutes:g} --seed {settings.soak_seed}"
    return [[Command("soak-hosts", line)]]


def _linearizability(settings: Settings, minutes: float) -> Stages:
    folder, program = "e2e/failover/checker", "linearizability_test"
    build = f"./dev build --config=release //{folder}:{program}"
    stages = [[Command("linearizability-build", build, prepares=True)]]
    keep = f"TEST_UNDECLARED_OUTPUTS_DIR={shlex.quote(str(settings.evidence))}"
    first = day_number(settings.date) * _HISTORY_SEEDS_PER_DAY
    for seed in range(first, first + max(1, round(minutes * _HISTORIES_PER_MINUTE))):
        variables = (f"XCE_CHECK_SECONDS={_HISTORY_SECONDS}", f"XCE_CHECK_SEED={seed}")
        run = f"{' '.join(variables)} bazel-bin/{folder}/{program}"
        line = f"env ABORT_ON_FAILED_XCE_CHECK=1 {keep} {run}"
        flags = " ".join(f"--test_env={variable}" for variable in variables)
        again = f"./dev test --config=release {flags} //{folder}:{program}"
        stages.append([Command(f"linearizability-{seed}", line, again=again)])
    return stages


def _sim(settings: Settings, minutes: float) -> Stages:
    seed = day_number(settings.date) * _SIM_SEEDS_PER_DAY
    line = f"./dev stress sim --seeds {_SIM_SEEDS_PER_DAY} --seed {seed} --minutes {minutes:g}"
    # Leaves out the line with the same seed, once shrunk.
    each = (r"\s*again: (\./dev stress sim (?!.*--events).*)", "{}")
    return [[Command("sim", line, each_failure=each)]]


def _planning(settings: Settings, minutes: float) -> Stages:
    seed = day_number(settings.date) * _SIM_SEEDS_PER_DAY
    run = "./dev stress planning"
    line = f"{run} {seed} {round(minutes * _PLANNING_SEEDS_PER_MINUTE)}"
    each = (r"# seed (\d+) site \d+ FAILS: .*", run + " {} 1 --trace")
    return [[Command("planning", line, each_failure=each)]]


def _slurm_diff(settings: Settings, minutes: float) -> Stages:
    seed = _FIRST_LAYOUT_SEEDS[day_number(settings.date) % len(_FIRST_LAYOUT_SEEDS)]
    line = f"./dev compare slurm --seeds {round(minutes * _DIFF_SEEDS_PER_MINUTE)} --seed {seed}"
    each = (r"FAILED seed (\d+): .*", "./dev compare slurm --seeds 1 --seed {}")
    return [[Command("slurm-diff", line, each_failure=each)]]


def _slurm_queries(settings: Settings, minutes: float) -> Stages:
    seed = day_number(settings.date) * _DIFF_SEEDS_PER_DAY
    run = "./dev compare slurm --queries"
    line = f"{run} {max(1, round(minutes * _QUERIES_PER_MINUTE))} --seed {seed}"
    each = (r"FAILED seed (\d+): .*", run + " 1 --seed {}")
    return [[Command("slurm-queries", line, each_failure=each)]]


def _slurm_sequences(settings: Settings, minutes: float) -> Stages:
    seed = day_number(settings.date) * _DIFF_SEEDS_PER_DAY
    run = "./dev compare slurm --sequences"
    line = f"{run} {min(1000, max(1, round(minutes * _SEQUENCES_PER_MINUTE)))} --seed {seed}"
    each = (r"FAILED seed (\d+): .*", run + " 1 --seed {}")
    return [[Command("slurm-sequences", line, each_failure=each)]]


def _slurm_timelines(settings: Settings, minutes: float) -> Stages:
    seed = day_number(settings.date) * _TIMELINE_SEEDS_PER_DAY
    run = "./dev compare slurm --timelines"
    line = f"{run} {max(1, round(minutes * _TIMELINES_PER_MINUTE))} --seed {seed}"
    each = (r"FAILED seed (\d+): .*", run + " 1 --seed {}")
    return [[Command("slurm-timelines", line, each_failure=each)]]


def _fuzz(settings: Settings, minutes: float) -> Stages:
    seconds = max(1, int(minutes * 60 / len(settings.fuzzers)))
    flags = f"--seconds {seconds} --seed {day_number(settings.date)}"
    keep = f"--keep {shlex.quote(str(settings.evidence))}"
    each = (r"again: (\./dev stress fuzz .*)", "{}")
    return [
        [Command(f"fuzz-{name}", f"./dev stress fuzz {name} {flags} {keep}", each_failure=each)]
        for name in settings.fuzzers
    ]


def _mutants(settings: Settings, minutes: float) -> Stages:
    every = settings.mutants
    count = min(len(every), max(1, int(minutes / _MINUTES_PER_MUTANT)))
    first = settings.date.toordinal() * count
    names = [every[(first + i) % len(every)] for i in range(count)]
    each = (r"(\S+) +(?:SURVIVED|BROKEN) .*", "./dev stress mutants {}")
    return [[Command("mutants", f"./dev stress mutants {' '.join(names)}", each_failure=each)]]


def _tests(config: str, kind: str, targets: str, minutes: float, *more_builds: str) -> Part:
    name, test = f"{config}-{kind}", f"./dev test --config={config}"
    line = f"{test} --nocache_test_results {_TIERS} -- {targets}"
    command = Command(name, line, each_failure=(r"(//\S+): [A-Z][A-Z_ ]+", test + " {}"))
    builds = (config, f"{name}-tests", *more_builds)
    return Part(name, minutes, 0, lambda _settings, _minutes: [[command]], builds, _ROOT)


def _builds(settings: Settings, minutes: float) -> Stages:
    seed = day_number(settings.date) * _SIM_SEEDS_PER_DAY
    run = "./dev compare builds"
    line = f"{run} --seeds {max(1, round(minutes * _BUILD_SEEDS_PER_MINUTE))} --seed {seed}"
    each = (r"FAILED seed (\d+): .*", run + " --seeds 1 --seed {}")
    return [[Command("builds", line, each_failure=each)]]


def _test_host(_settings: Settings, _minutes: float) -> Stages:
    each = (r"FAILED (?!deployment )(\S+) \(.*", "./dev test host {}")
    return [[Command("host", "./dev test host", each_failure=each)]]


def _test_kubernetes(_settings: Settings, _minutes: float) -> Stages:
    each = (r"FAILED (?!node |install )(\S+) \(.*", "./dev test kubernetes {}")
    return [[Command("kubernetes", "./dev test kubernetes", each_failure=each)]]


def _test_debian(release: int) -> Callable[[Settings, float], Stages]:
    test = f"./dev test host --debian {release}"
    each = (r"FAILED (?!deployment )(\S+) \(.*", test + " {}")
    return lambda _settings, _minutes: [
        [Command(f"debian-{release}", f"{test} --short", each_failure=each)]
    ]


def _upgrade(settings: Settings, minutes: float) -> Stages:
    first = day_number(settings.date) * _UPGRADE_SEEDS_PER_DAY
    seeds = range(first, first + max(1, int(minutes)))  # a run takes about a minute
    return [[Command(f"upgrade-{seed}", f"./dev test upgrade --seed {seed}")] for seed in seeds]


def _fixed_seeds(_settings: Settings, _minutes: float) -> Stages:
    test = "./dev test --config=release --test_env=XCE_ALL_SEEDS=1"
    line = f"{test} //e2e/sim/fault_sim:simulation_test.nightly"
    return [[Command("fixed-seeds", line)]]


def _portable(_settings: Settings, _minutes: float) -> Stages:
    return [[Command("portable", "./dev test portable")]]


def _test_python(_settings: Settings, _minutes: float) -> Stages:
    each = (r"FAILED (\S+ \S+)", "./dev test python {}")
    return [
        [Command(f"python-{version}", f"./dev test python {version}", each_failure=each)]
        for version in _PYTHON_VERSIONS
    ]


def _command(name: str, arguments: str) -> Callable[[Settings, float], Stages]:
    return lambda _settings, _minutes: [[Command(name, f"./dev {arguments}")]]


_SIMULATOR = ("release", "release-simulator")
_BOTH_SIMULATORS = (*_SIMULATOR, "development", "development-simulator")
_BOTH_RELEASES = ("release", _LAST_RELEASE)
_SLURM = ("development", _LAST_RELEASE)  # a seed that differs runs on the last release

# Each of these belongs to one job of jobs.py.
PARTS = [
    Part("soak", 2, 10, _soak, ("release",)),
    Part("soak-hosts", 2, 10, _soak_hosts, ("release",), _ROOT),
    Part("linearizability", 2, 12, _linearizability, ("release",)),
    Part("sim", 2, 20, _sim, _SIMULATOR),
    Part("fixed-seeds", 10, 0, _fixed_seeds, _SIMULATOR, leads=True),  # the tiers run only some
    Part("planning", 2, 7, _planning, _SIMULATOR),
    Part("upgrade", 20, 8, _upgrade, _BOTH_RELEASES),
    Part("bench", 8, 0, _command("bench", f"bench --against {_LAST_RELEASE}"), _BOTH_RELEASES),
    Part("includes", 90, 0, _command("includes", "lint --includes --all"), ()),
    Part("builds", 15, 5, _builds, _BOTH_SIMULATORS),
    # Only these two run the nightly tier on the build that is released.
    _tests("release", "e2e", "//e2e/...", 60, "release-simulator"),
    _tests("release", "unit", _UNIT_TESTS, 40),
    _tests("asan", "clusters", _CLUSTER_TESTS, 35),
    _tests("asan", "simulators", _SIMULATOR_TESTS, 60),
    _tests("asan", "unit", _UNIT_TESTS, 35),
    Part("slurm-diff", 3, 15, _slurm_diff, _SLURM, _ROOT),
    Part("slurm-queries", 3, 4, _slurm_queries, _SLURM, _ROOT),
    Part("slurm-sequences", 2, 4, _slurm_sequences, _SLURM, _ROOT),
    Part("slurm-timelines", 10, 12, _slurm_timelines, _SLURM, _ROOT),
    Part("fuzz", 15, 20, _fuzz, ("fuzzers", "development")),
    _tests("tsan", "e2e", _CLUSTER_TESTS, 40),  # the simulators have only one real thread
    _tests("tsan", "unit", _UNIT_TESTS, 35),
    Part("mutants", 3, 40, _mutants, (*_SIMULATOR, "release-e2e-tests", "release-unit-tests")),
    Part("test-host", 60, 0, _test_host, ("release", "0.3", "machine-image")),
    Part("portable", 25, 0, _portable, ("portable",), _ROOT_AND_MAMBA),
    Part("debian-11", 30, 0, _test_debian(11), ("portable", "machine-image"), _ROOT_AND_MAMBA),
    Part("debian-13", 30, 0, _test_debian(13), ("portable", "machine-image"), _ROOT_AND_MAMBA),
    Part("kubernetes", 75, 0, _test_kubernetes, ("release", "machine-image"), _ROOT_AND_MAMBA),
    Part("mpi", 10, 0, _command("test-mpi", "test mpi"), ("release",), _ROOT_AND_MAMBA),
    Part("python", 15, 0, _test_python, ("development",), ("micromamba",)),
    Part("arm64", 35, 0, _command("test-arm64", "test arm64"), ("arm64", "development"), _ROOT),
]

_SCHEMA_TEST = "test //e2e/system/slurm:rest_schema_test"
_TOOL_TESTS = "test //e2e/system/slurm:all_tools_test //e2e/external/frameworks:frameworks_test"
# These run only by name, because release-e2e includes their tests.
_EXCERPTS = [
    Part("slurm-schema", 4, 0, _command("slurm-schema", _SCHEMA_TEST), ("release",), _ROOT),
    Part("slurm-tools", 15, 0, _command("slurm-tools", _TOOL_TESTS), ("release",), _ROOT),
]
EVERYTHING = "all"
NAMES = [*(part.name for part in PARTS + _EXCERPTS), EVERYTHING]


def select(names: Iterable[str]) -> list[Part]:
    """Returns the parts that these names stand for, each once. Raises ValueError for others."""
    wanted: set[str] = set()
    for name in names:
        if name not in NAMES:
            raise ValueError(f"there is no part '{name}'; the parts are: {', '.join(NAMES)}")
        wanted.update([part.name for part in PARTS] if name == EVERYTHING else [name])
    return [part for part in PARTS + _EXCERPTS if part.name in wanted]
