"""The deliberate breaks since the last release. Any other difference fails a test."""

import re
from dataclasses import dataclass
from pathlib import Path


@dataclass(frozen=True)
class Difference:
    """Recorded facts that no longer hold. The patterns may match anywhere."""

    line: str  # a pattern for lines of commands.txt
    fact: str  # a pattern for their facts in recorded.json
    changelog: str  # words from the line in CHANGELOG.md that has the upgrade step

    def covers(self, line: str, fact: str) -> bool:
        """Returns whether this fact of this command line may be lost."""
        return bool(re.search(self.line, line) and re.search(self.fact, fact))


DIFFERENCES = [
    Difference("^xce_scheduler --help", "^--(preempt|guarantees)-", "`preempt_for_limits`"),
    Difference("^xce import --help", "^--scheduler-config", "`xce import --scheduler-config`"),
    Difference("^xcecd --help", "^--max-launch-failures", "`--max-launch-failures` is gone"),
    Difference("^xce requeue --help", "^--resubmit", "`--resubmit` is gone"),
    Difference("openapi.json", r"^GET /hosts/\{name\}/changes", "`GET /hosts/{name}/changes`"),
    Difference("^xce cluster compatibility", "", "`xce cluster compatibility` are gone"),
    Difference("^xce_controller --help", "^--initial-(base|compat)", "`--initial-base-release`"),
    Difference("", r"\.(compatibility|base_release)\b", "no `base_release` and `compatibility`"),
    Difference("", r"\.exact_limits\b", "no `exact_limits` in JSON"),
    Difference("^xce cluster slurm-release", "^prints 22.05", "behave like Slurm 24.11"),
    Difference("xce submit .*--json", r"^\.(job_id|array)\b", "no longer prints `job_id`"),
    Difference(
        r"xce job \$array --json", r"^\.(array_id|task_count|counts)\b", "`task_count` and `counts`"
    ),
    Difference(
        "", r"\.(allocations|attempts)\[\]\.memory_mb=0$", "without a memory request reserves"
    ),
]


@dataclass(frozen=True)
class Edit:
    """A change to the last release's scripts and examples, without which they fail today."""

    old: str  # a pattern
    new: str
    changelog: str  # as in Difference

    def apply(self, text: str) -> str:
        """Returns the text with every match replaced."""
        return re.sub(self.old, self.new, text)


TIME_UNIT = Edit(r"--time 1\n", "--time 1s\n", "refuse a `--time` without a unit")
# The test's cluster has one host, and each part needs its own.
WAIT_FOR_HOSTS = Edit("--hold --part", "--hold --wait-for-hosts --part", "Add `--wait-for-hosts`")
# Only for the release's own package: Python's map replaces the arrays.
NO_MAPS = Edit(r"executor\.map(_futures)?\(", "map(", "the maps of earlier packages fail")
EDITS = [TIME_UNIT, WAIT_FOR_HOSTS, NO_MAPS]


def apply_to_headers(include_dir: Path) -> None:
    """Removes the member `job_id` from the last release's headers, as the changelog says."""
    for header in include_dir.glob("xce/*.h"):
        text = re.sub(r"/\* A job id member:.*?\n#endif\n", "", header.read_text(), flags=re.DOTALL)
        header.write_text(text.replace("XCE_JOB_MEMBER", "uint64_t job"))
