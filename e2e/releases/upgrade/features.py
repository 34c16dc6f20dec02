"""Options that need several daemons. Each must be honoured or refused, but never ignored."""

from dataclasses import dataclass
from pathlib import Path

from cluster import Cluster
from releases import XCE, Release


@dataclass(frozen=True)
class Feature:
    """A job that shows whether an option took effect."""

    options: tuple[str, ...]
    script: str  # appends words to the file $1
    honoured: tuple[str, ...]  # the words if the option took effect


FEATURES = [
    # The job cancels itself, and then needs longer than the default grace period of 0.7.
    Feature(
        ("--grace", "60"),
        "trap 'sleep 7; echo saved >>$1; exit' TERM; (xce kill $XCE_JOB_ID; sleep 60) & wait",
        ("saved",),
    ),
    # The image does not exist, so the command can only run if the option is dropped.
    Feature(("--container-image", "/nonexistent/image.sif"), "echo ran-on-the-host >>$1", ()),
    Feature(("--retries", "1", "--retry-delay", "1"), "echo ran >>$1; exit 1", ("ran", "ran")),
    Feature(("--rank-variables",), "echo size=$WORLD_SIZE >>$1", ("size=1",)),
]


@dataclass(frozen=True)
class Probe:
    """One submission with a feature."""

    feature: Feature
    stage: str
    refusal: str | None
    evidence: Path

    def fault(self) -> str:
        """Returns what went wrong, or "". Call it after the job has ended."""
        seen = tuple(self.evidence.read_text().split()) if self.evidence.exists() else ()
        expected = self.feature.honoured if self.refusal is None else ()
        if seen == expected:
            return ""
        answer = "accepted" if self.refusal is None else "refused"
        return f"{self.stage}: {answer}, but the job wrote {list(seen)}, not {list(expected)}"


def submit_probes(cluster: Cluster, new: Release, stage: str, host: str) -> list[Probe]:
    """Submits one job per feature to the host, with the new release's xce."""
    probes = []
    for feature in FEATURES:
        evidence = cluster.folder / f"{stage.replace(' ', '-')}{feature.options[0]}"
        done = cluster.attempt(
            *(str(new.folder / XCE), "submit", "--hosts", host, "-o", f"{evidence}.out"),
            *(*feature.options, "--", "sh", "-c", feature.script, "sh", evidence.name),
        )
        refusal = done.stderr.strip() if done.returncode != 0 else None
        probes.append(Probe(feature, stage, refusal, evidence))
    return probes
