"""Groups the parts into the parallel jobs of .github/workflows/ci.yml. Pure."""

from dataclasses import dataclass

from builds import cold_minutes
from parts import Part, select


@dataclass(frozen=True)
class Job:
    """Parts that run on one machine, and share their builds."""

    schedule: str  # nightly or weekly
    part_names: tuple[str, ...]

    @property
    def parts(self) -> list[Part]:
        """The parts that the names select."""
        return select(self.part_names)

    @property
    def minutes(self) -> float:
        """The estimate for two cores and empty caches."""
        building = cold_minutes(build for part in self.parts for build in part.builds)
        return building + sum(part.fixed_minutes + part.flexible_minutes for part in self.parts)


HA_SOAK = "ha"
JOBS = {
    HA_SOAK: Job("nightly", ("soak", "soak-hosts", "linearizability", "sim")),
    "release-e2e": Job("nightly", ("release-e2e",)),
    "release-unit": Job("nightly", ("release-unit",)),
    "simulators": Job("nightly", ("builds", "fixed-seeds", "planning")),
    "asan-clusters": Job("nightly", ("asan-clusters",)),
    "asan-simulators": Job("nightly", ("asan-simulators",)),
    "asan-unit": Job("nightly", ("asan-unit",)),
    "tsan-e2e": Job("nightly", ("tsan-e2e",)),
    "tsan-unit": Job("nightly", ("tsan-unit",)),
    "fuzz": Job("nightly", ("fuzz",)),
    "includes": Job("nightly", ("includes",)),
    "mutants": Job("nightly", ("mutants",)),
    "slurm": Job("nightly", ("slurm-diff", "slurm-queries", "slurm-sequences", "slurm-timelines")),
    "upgrade": Job("nightly", ("upgrade",)),
    "bench": Job("nightly", ("bench",)),
    "python": Job("nightly", ("python",)),
    "mpi": Job("nightly", ("mpi",)),
    "test-host": Job("weekly", ("test-host",)),
    "debian-11": Job("weekly", ("portable", "debian-11")),
    "debian-13": Job("weekly", ("debian-13",)),
    "kubernetes": Job("weekly", ("kubernetes",)),
    "arm64": Job("weekly", ("arm64",)),
}
