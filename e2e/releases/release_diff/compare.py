"""Compares two runs of a scenario. New keys, and new columns at the end, do not count. Pure."""

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

import turning_points
from scenario import Command, Scenario, Step
from turning_points import ENDED

# What each step showed. A run that could not continue is shorter than its scenario.
Run = list[dict[str, Any]]
_Value = tuple[str, str, str]  # a path, and its old and new text

_ABSENT = "(absent)"
# Objects whose keys are data. A new key in them is a difference.
_MAPS = frozenset(
    """jobs hosts queues reservations processes files commands
    gres used_gres task_gres gres_indices licenses states exit_codes counts""".split()
)
_CHOICE = "choice among equal hosts"
# The last is JSON within a line of text.
_EMPTY = ('""', '"(null)"', '"none"', '"None"', json.dumps('""'))
_UNKNOWN_CODES = (2, 3)  # of xce: an invalid option or value, or no such job, host or queue
# Such commands have no exit code for what they do not support.
_UNSUPPORTED = re.compile(
    r"XDG_CONFIG_HOME=| NodeCnt=|^SBATCH_(BURST_BUFFER|CONTAINER(_ID)?|GPUS_PER_SOCKET)="
)
_DECISIVE = re.compile(r"failure|jobs\[[^]]*\](\.state|\.hosts\b.*)?|reservations\[[^]]*\]")
# The reasons of a job that waits for something that an earlier job in line can take.
_WAITS_IN_LINE = (
    "resources priority license array_limit queue_limit account_limit qos_limit".split()
)
_KEYED_CALL = re.compile(r"""(cd \S+;)?.*Executor\(key="k".* as e: show\((.*)\)'""")
_HOOK = re.compile(r"processes\[(\d+\.hook\.\w*)\]")  # see tools/record
_PRINTED_PRIVATE = re.compile(r"output.*\.(checkpoint|command_line|[cC]ommand)")
_PRINTED_MAX_NODES = re.compile(r"output(\[\d+\])?(\.jobs\[\d+\])?\.max_nodes")


@dataclass(frozen=True)
class Difference:
    """One value that differs."""

    index: int  # of the step
    step: Step
    path: str  # such as jobs[3].state
    old: str
    new: str
    was_unknown: bool = False  # the earlier release refused the step as invalid or unknown

    @property
    def lacked(self) -> bool:
        """Whether this can be an addition. A refusal for rights or limits is none."""
        return self.was_unknown or self.old in _EMPTY

    @property
    def is_choice(self) -> bool:
        """No release promises which hosts a job gets, among those that meet its constraints."""
        return self.path == _CHOICE

    @property
    def field(self) -> str:
        """The path without IDs and indices."""
        return re.sub(r"\[[^]]*\]", "[]", self.path)

    @property
    def where(self) -> str:
        """The step, as accepted_differences.toml names it."""
        return self.step.line if isinstance(self.step, Command) else str(self.step)

    @property
    def what(self) -> str:
        """The difference, as accepted_differences.toml names it."""
        return f"{self.field}: {self.old} -> {self.new}"

    @property
    def kind(self) -> str:
        """The same for differences that probably have the same cause."""
        if self.path.startswith(("output", "exit_code")):
            command = re.search(r"(?<!\S)[a-z]+( [A-Za-z]+)?(?!\S)", self.where)
            return f"{command[0] if command else ''}: {self.field}"
        return self.field


def _values(old: Any, new: Any, path: str) -> Iterator[tuple[str, Any, Any]]:
    name = path.rpartition(".")[2]
    if isinstance(old, dict) and isinstance(new, dict):
        is_map = name in _MAPS
        for key in (old | new) if is_map else old:
            inner = f"{path}[{key}]" if is_map else f"{path}.{key}".lstrip(".")
            yield from _values(old.get(key, _ABSENT), new.get(key, _ABSENT), inner)
    elif name == "columns":
        if new[: len(old)] != old:
            yield path, old, new
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for index, (old_item, new_item) in enumerate(zip(old, new, strict=True)):
            yield from _values(old_item, new_item, f"{path}[{index}]")
    elif old != new or isinstance(old, bool) != isinstance(new, bool):
        yield path, old, new


def _text(value: Any) -> str:
    return _ABSENT if value == _ABSENT else json.dumps(value, ensure_ascii=False)


def _names(hosts: str) -> set[str]:
    """Expands a list of the sandbox's hosts, such as n[1-2] or n1,n3."""
    ranges = re.findall(r"(\d)(?:-(\d))?", hosts)
    return {f"n{n}" for first, last in ranges for n in range(int(first), int(last or first) + 1)}


def _is_choice(old: dict[str, Any], new: dict[str, Any]) -> bool:
    """Returns whether each job has hosts that meet the same constraints in both runs."""

    def traits(job: dict[str, Any], name: str) -> list[bool]:
        host = old["hosts"][name]
        queue = old["queues"].get(job["queue"], {})
        lists = (job["wanted_hosts"], job["refused_hosts"], queue.get("hosts", ""))
        features = re.findall(r"\w+", f"{job['features']} {job['preferred_features']}")
        return [
            host["drained"],
            *(name in _names(hosts) for hosts in lists),
            *(feature in host["features"] for feature in features),
        ]

    def is_equal(job: dict[str, Any], hosts: list[str]) -> bool:
        for name, reservation in old["reservations"].items():
            before, after = (
                len({*each} & {*reservation["hosts"]}) for each in (job["hosts"], hosts)
            )
            # A job may leave the hosts of a reservation that it does not name.
            if after > before or (after < before and job["reservation"] == name):
                return False
        return sorted(traits(job, h) for h in job["hosts"]) == sorted(traits(job, h) for h in hosts)

    return all(is_equal(job, new["jobs"][key]["hosts"]) for key, job in old["jobs"].items())


def _job_at(path: str, seen: dict[str, Any]) -> dict[str, Any]:
    """Returns the job to which a path leads, or {}."""
    match = re.match(r"jobs\[([^]]*)\]", path)
    return dict(seen["jobs"].get(match[1], {})) if match else {}


def _slurm_reservation(job: dict[str, Any]) -> str:
    """Returns the reservation that a job from Slurm's commands names, or ""."""
    return str(job.get("reservation", "")) if job.get("slurm_variables") else ""


def _waits_unexplained(job: dict[str, Any], seen: dict[str, Any]) -> bool:
    """A job with dependencies has that reason from its submission until a scheduler looks at it."""
    if job.get("state") != "PENDING" or job.get("why") not in ("none", "dependency"):
        return False

    def awaits(need: dict[str, Any], other: dict[str, Any]) -> bool:
        if need["kind"] == "singleton":
            return all(other[key] == job[key] for key in ("user", "name"))
        return need["job_id"] in (other["id"], other["array_id"])

    others = [j for j in seen["jobs"].values() if j != job and j.get("state") not in ENDED]
    return not any(awaits(need, j) for need in job.get("dependencies", ()) for j in others)


def _has_other_victims(decisive: list[_Value], old: dict[str, Any], new: dict[str, Any]) -> bool:
    """Whether both runs have preempted jobs of one queue, and only those jobs' states differ."""

    def is_victim(job: dict[str, Any]) -> bool:
        stops = [attempt["stop"] for attempt in job.get("attempts", ())]
        return job.get("state") == "PENDING" and stops[-1:] == ["preempted"]

    paths = [path for path, _, _ in decisive if ".hosts" not in path]
    pairs = [(_job_at(path, old), _job_at(path, new)) for path in paths]
    sides = {(is_victim(a), is_victim(b)) for a, b in pairs}
    return sides == {(True, False), (False, True)} and len({a.get("queue") for a, _ in pairs}) == 1


def _yields_to_jobs_behind_reservation(decisive: list[_Value], new: dict[str, Any]) -> bool:
    """Whether jobs without a time limit wait behind several jobs that a reservation delays."""
    delayed = [job for job in new["jobs"].values() if job.get("why") == "reservation"]
    jobs = [_job_at(path, new) for path, _, _ in decisive]
    return len(delayed) > 1 and all(
        job.get("why") == "priority" and not job.get("time_limit_s") for job in jobs
    )


def _case_of(decisive: list[_Value], old: dict[str, Any], new: dict[str, Any]) -> str | None:
    """Names a case that an accepted difference must distinguish by the jobs, not the command."""
    jobs = [_job_at(path, old) for path, _, _ in decisive]
    if all(".hosts" in path for path, _, _ in decisive) and _is_choice(old, new):
        return _CHOICE
    if _has_other_victims(decisive, old, new):
        return "choice among the preemptible jobs of a queue"
    if all(job.get("state") == "KILLED" and job.get("slurm_variables") for job in jobs):
        return "state of a killed Slurm job"
    if all(_slurm_reservation(job) not in ("", *old.get("reservations", ())) for job in jobs):
        return "state of a Slurm job whose reservation is gone"
    named = {f"reservations[{_slurm_reservation(job)}]" for job in old.get("jobs", {}).values()}
    if all(path in named for path, _, _ in decisive):
        return "reservation that a Slurm job names"
    if all(_waits_unexplained(job, old) for job in jobs) and any(
        job.get("why") == "reservation" and job.get("reservation") for job in old["jobs"].values()
    ):
        return "unexplained wait behind a job for a reservation"
    if "jobs" in new and _yields_to_jobs_behind_reservation(decisive, new):
        return "unlimited job after several that a reservation delays"
    return None


def _repeats_call_elsewhere(steps: Scenario) -> bool:
    """Whether the last step repeats a keyed Python call, for the first time in its directory."""

    def call(step: Step) -> tuple[str, str] | None:
        match = _KEYED_CALL.fullmatch(step.line) if isinstance(step, Command) else None
        return (match[1] or "", match[2]) if match else None

    *earlier, last = map(call, steps)
    return bool(last and last not in earlier and any(c and c[1] == last[1] for c in earlier))


def _order_case(values: list[_Value], new: Run) -> tuple[str, str, str] | None:
    """Names a job that a requeue has moved back in line. `new` ends at this step."""
    for path, old_text, new_text in values:
        job = _job_at(path, new[-1]) if path.endswith(("].state", "].why")) else {}
        if job.get("state") != "PENDING" or job.get("why") not in _WAITS_IN_LINE:
            continue
        if job["slurm_variables"] and job["starts"]:
            return "place of a requeued Slurm job", old_text, new_text
        if any(_job_at(path, seen).get("state") in ENDED for seen in new if "jobs" in seen):
            return "place of a job that was requeued after its end", old_text, new_text
    return None


def _mark_queue_limits(values: list[_Value], old: dict[str, Any]) -> list[_Value]:
    """Marks a job's max_nodes that was its queue's limit, and the same difference in output."""

    def is_limit(path: str) -> bool:
        job = _job_at(path, old) if path.endswith("].max_nodes") else {}
        return bool(job) and job["max_nodes"] == old["queues"].get(job["queue"], {}).get(
            "max_nodes"
        )

    limits = {(a, b) for path, a, b in values if is_limit(path)}

    def is_marked(path: str, a: str, b: str) -> bool:
        return is_limit(path) or bool(_PRINTED_MAX_NODES.fullmatch(path)) and (a, b) in limits

    return [(f"{p} from the queue" if is_marked(p, a, b) else p, a, b) for p, a, b in values]


def _mark_step_hooks(values: list[_Value], old: dict[str, Any]) -> list[_Value]:
    """Marks a prolog or epilog that the earlier release ran for a step, or not at all."""

    def marked(path: str) -> str:
        match = _HOOK.match(path)
        record = old["processes"].get(match[1]) if match else {}
        return f"{path} without the script" if record is None or "XCE_STEP_ID" in record else path

    return [(marked(path), a, b) for path, a, b in values]


def _mark_other_users(values: list[_Value], step: Step, old: dict[str, Any]) -> list[_Value]:
    """Marks a private value in output that belongs to no job of the step's user, unless root."""
    if not isinstance(step, Command) or step.user == "root":
        return values
    jobs = old.get("jobs", {}).values()
    keys = ("checkpoint", "command_line")
    own = {_text(job.get(key)) for job in jobs if job.get("user") == step.user for key in keys}

    def is_marked(path: str, text: str) -> bool:
        return bool(_PRINTED_PRIVATE.fullmatch(path)) and text not in own and text not in _EMPTY

    return [(f"{p} of another user" if is_marked(p, a) else p, a, b) for p, a, b in values]


def _mark_unfinished_array(values: list[_Value], step: Step) -> list[_Value]:
    """Replaces the differences of records that have moved down behind an unfinished task's."""
    changes = {path: (a, b) for path, a, b in values}
    is_query = isinstance(step, Command) and re.match(r"scontrol (-d )?show job \S", step.line)
    if not is_query or not {"output[0].ArrayTaskId", "output[0].JobState"} <= changes.keys():
        return values
    others = [value for value in values if not value[0].startswith("output")]
    return [("output: first record of an array", *changes["output[0].JobState"]), *others]


def _was_unknown(step: Step, old: dict[str, Any]) -> bool:
    line = step.line if isinstance(step, Command) else ""
    if line.startswith("starts "):  # see tools/starts
        return old.get("output") == ["refused"]
    if _UNSUPPORTED.search(line):
        return bool(old.get("exit_code"))
    return line.startswith("xce ") and old.get("exit_code") in _UNKNOWN_CODES


def differences(scenario: Scenario, old: Run, new: Run) -> list[Difference]:
    """Returns each difference once, at the step where it appears.

    It ends where a job's state, hosts or place differ, or which reservations exist, and at a
    turning point, because the rest would be consequences.
    """
    found = []
    earlier: set[_Value] = set()
    for index, (step, old_seen, new_seen) in enumerate(zip(scenario, old, new, strict=False)):
        values = [(path, _text(a), _text(b)) for path, a, b in _values(old_seen, new_seen, "")]
        values = _mark_step_hooks(_mark_queue_limits(values, old_seen), old_seen)
        values = _mark_other_users(values, step, old_seen)
        values = _mark_unfinished_array(values, step)
        unknown = _was_unknown(step, old_seen)
        own = [value for value in values if value[0].startswith(("output", "exit_code"))]
        command = step if isinstance(step, Command) else Command("root", "")
        if "jobs" in new_seen and (point := turning_points.find(old_seen, new_seen, command)):
            return found + [Difference(index, step, "turning point", _ABSENT, _text(point))]
        if moved := _order_case(values, new[: index + 1]):
            return found + [Difference(index, step, *moved)]
        if decisive := [value for value in values if _DECISIVE.fullmatch(value[0])]:
            failures = [value for value in decisive if value[0] == "failure"]
            codes = [value for value in own if value[0] == "exit_code"]
            if case := _case_of(decisive, old_seen, new_seen):
                decisive = [(case, *decisive[0][1:])]
            elif _repeats_call_elsewhere(scenario[: index + 1]):
                decisive = [(f"{path} from another directory", a, b) for path, a, b in decisive]
            return found + [
                Difference(index, step, *value, unknown) for value in failures or codes + decisive
            ]
        if any(value[0] == "exit_code" for value in own):  # the output follows from it
            values = [value for value in values if not value[0].startswith("output")]
        found += [Difference(index, step, *v, unknown) for v in values if v not in earlier]
        earlier.update(value for value in values if value not in own)
    return found
