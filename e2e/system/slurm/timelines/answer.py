"""Turns a timeline's log and the commands' output into answers, and compares them. No I/O."""

import collections
import re

# Keys are "SOURCE FIELD SUBJECT", as in "squeue State a_1". Empty values are left out.
Answer = dict[str, str]
# Each event with the answer after it.
Timeline = list[tuple[str, Answer]]

BILL = "bill"  # the last event, after which usage is compared
EXACT = "as in sacct"
CAUSES = ("event", "process", "signal", "squeue State", "squeue Reason")
JOB_FIELDS = ("JobState", "Restarts", "ExitCode", "Requeue", "Comment")


def jobs_in(answer: Answer, state: str) -> list[str]:
    found = (key for key in answer if key.startswith("squeue State ") and answer[key] == state)
    return sorted(key.split()[2] for key in found)


def _subjects(text: str, names: dict[str, str]) -> list[str]:
    """Replaces a job's ID with its name, and expands a range of array tasks."""
    text = re.sub(r"^\d+", lambda id_: names.get(id_[0], id_[0]), text)
    if not (array := re.fullmatch(r"(\w+_)\[([\d,-]+)(%\d+)?\]", text)):
        return [text]
    ranges = (part.split("-") for part in array[2].split(","))
    return [f"{array[1]}{i}" for ends in ranges for i in range(int(ends[0]), int(ends[-1]) + 1)]


def from_table(source: str, fields: list[str], text: str, names: dict[str, str]) -> Answer:
    """Reads rows of "subject|field|...". A subject with several rows gets a list of values."""
    values = collections.defaultdict(list)
    for line in text.splitlines():
        first, *cells = (cell.strip() for cell in line.split("|"))
        for subject in _subjects(first, names):
            for field, cell in zip(fields, cells, strict=False):
                cell = re.sub(r"(?<=job )\d+", lambda id_: names.get(id_[0], "ID"), cell)
                values[f"{source} {field} {subject}"].append(cell)
    return {key: ", ".join(cells) for key, cells in values.items() if any(cells)}


def from_scontrol(text: str, names: dict[str, str]) -> Answer:
    """Reads "scontrol -o show job", and skips the jobs of other timelines."""
    rows = []
    for line in text.splitlines():
        job = dict(re.findall(r"(\S+?)=(\S*)", line))
        if "ArrayTaskId" in job and job["JobState"] == "CANCELLED":
            continue  # Slurm forgets the indices of those that were pending. sacct has them.
        if (id_ := job.get("ArrayJobId", job.get("JobId", ""))) in names:
            tasks = f"_[{job['ArrayTaskId']}]" if "ArrayTaskId" in job else ""
            rows.append("|".join([id_ + tasks, *(job.get(field, "") for field in JOB_FIELDS)]))
    return from_table("scontrol", list(JOB_FIELDS), "\n".join(rows), names)


def from_log(text: str) -> tuple[Answer, dict[str, int]]:
    """Returns what happened since the last event began, and each process's latest ID."""
    seen: dict[str, list[str]] = collections.defaultdict(list)
    pids = {}
    for kind, subject, *words in map(str.split, text.splitlines()):
        if kind == "event":
            seen.clear()
        elif kind == "start":
            pids[subject] = int(words[0])
            for name, _, value in (word.partition("=") for word in words[1:]):
                seen[f"variable {name} {subject}"].append(value)
        elif kind == "signal":  # not counted, because the kernel merges pending signals
            seen[f"signal {words[0]} {subject}"] = ["received"]
        else:
            seen[f"hook {subject} Tn1"].append(words[0])
    for process in pids:
        if f"signal SIGTERM {process}" in seen:  # the SIGCONT beside it races with the exit
            seen.pop(f"signal SIGCONT {process}", None)
    return {key: " ".join(sorted(values)) for key, values in seen.items()}, pids


def usage_verdict(reported: str, attempts: list[tuple[int, int]]) -> str:
    """Checks CPU seconds against sacct's (CPUs, CPU seconds), because run times vary.

    Each attempt may be rounded by a second.
    """
    excess = int(reported or 0) - sum(used for _, used in attempts)
    if abs(excess) <= sum(cpus for cpus, _ in attempts):
        return EXACT
    return "more than in sacct" if excess > 0 else "less than in sacct"


def is_passing(answer: Answer) -> bool:
    """Whether the answer shows a state that should change without another event."""
    hooks = " ".join(value for key, value in answer.items() if key.startswith("hook "))
    if hooks.count("began") > hooks.count("ended"):
        return False
    reasons = {answer.get(f"squeue Reason {job}") for job in jobs_in(answer, "PENDING")}
    processes = {
        (f"process state {job}.batch", process)
        for state, process in (("RUNNING", "runs"), ("SUSPENDED", "stopped"))
        for job in jobs_in(answer, state)
    }
    return bool(
        jobs_in(answer, "COMPLETING")
        or jobs_in(answer, "CONFIGURING")
        or reasons & {"None", "BeginTime"}
        or processes - answer.items()
        or any(answer[key].endswith("*") for key in answer if key.startswith("sinfo State"))
    )


def differing(expected: Answer, got: Answer) -> set[str]:
    return {key for key, _ in expected.items() ^ got.items()}


def diverged(expected: Answer, got: Answer) -> bool:
    """Whether other jobs run than expected, so that later events make no sense."""
    return any(re.fullmatch(r"process state .*batch", key) for key in expected.keys() ^ got.keys())


def kind_of(key: str) -> str:
    return key.rpartition(" ")[0]


def first_differences(expected: Timeline, got: Timeline) -> list[list[str]]:
    """For each event, the keys that differ for the first time."""
    known: set[str] = set()
    found = []
    for (_, theirs), (_, ours) in zip(expected, got, strict=False):
        keys = differing(theirs, ours) - known
        if diverged(theirs, ours):  # the other values follow from these
            keys = {key for key in keys if key.startswith(CAUSES)}
        found.append(sorted(keys))
        known.update(found[-1])
    return found
