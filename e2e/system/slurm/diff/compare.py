"""Computes the one answer that XCE must give: Slurm's, with the documented differences. No I/O."""

import dataclasses
from collections.abc import Callable, Iterable, Iterator

import accepted
import equivalent
import heterogeneous
import options
from case import Case
from observe import Answer

import model

# A rule's name, a key, and its new value.
Change = tuple[str, str, str]
JOB_MEMORY = tuple(f"job.SLURM_MEM_PER_{unit}" for unit in model.MEMORY.values())
SUBMITTED_LIMITS = {"stack": ("8192000", "4194304"), "files": ("900", "700")}


def differences(first: Answer, second: Answer) -> dict[str, tuple[str, str]]:
    pairs = {key: (first.get(key, ""), second.get(key, "")) for key in sorted(first | second)}
    return {key: pair for key, pair in pairs.items() if pair[0] != pair[1]}


def runs_more(first: Answer, second: Answer) -> bool:
    """Whether a job or step ran in `second`, but was refused or never started in `first`."""
    return any(key.endswith(".tasks") and key not in first for key in second)


def _of_environment(case: Case, slurm: Answer, host_limits: Answer) -> Iterator[Change]:
    given = [options.of_job(case), *map(options.by_name, case.steps)]
    for key, value in slurm.items():
        part, _, name = key.rpartition(".")
        if name == "TMPDIR":  # Slurm sets it only for the first task of each host
            yield "TMPDIR is set", key, value.split()[0]
        elif part and name in host_limits and value not in SUBMITTED_LIMITS[name]:
            yield "limits that are not propagated are the host's", key, host_limits[name]
        elif name == "FOO" and given[0 if part == "job" else -1].get("export") == "ALL,FOO=given":
            yield "a value in --export overrides the shell's", key, "given"


def _of_sizes(case: Case, slurm: Answer) -> Iterator[Change]:
    if not model.covers(case):
        return
    predicted = model.predict(case)
    for key, (_, value) in differences(slurm, predicted).items():
        part, _, name = key.rpartition(".")
        difference = accepted.Difference(case, part, name, slurm, predicted)
        for rule, applies in accepted.RULES.items():
            if applies(difference):
                yield rule, key, value
                break


def _apply(changes: Iterable[Change], answer: Answer, rules: set[str]) -> Answer:
    """Returns the changed answer, and adds the rules that changed it to `rules`."""
    changed = dict(answer)
    for rule, key, value in changes:
        if changed.get(key, "") != value:
            changed[key] = value
            rules.add(rule)
    return {key: value for key, value in changed.items() if value}


def _of_heterogeneous(
    case: Case, ask_slurm: Callable[[Case], Answer], host_limits: Answer
) -> tuple[Answer, set[str]]:
    """In XCE, the job's script also has the usual variables of its first part."""
    slurm = ask_slurm(case)
    changes = list(_of_environment(case, slurm, host_limits))
    if case.tool != "srun" and "job.tasks" in slurm:
        alone = expected(heterogeneous.first_part(case), ask_slurm, host_limits)[0]
        if any(
            key in slurm for key in JOB_MEMORY
        ):  # which the first part may have from a later one
            alone = {key: value for key, value in alone.items() if key not in JOB_MEMORY}
        changes += (
            ("a heterogeneous job has the variables of its first part", key, value)
            for key, value in alone.items()
            if key.startswith("job.") and key not in (*slurm, "job.SLURM_CPUS_PER_TASK")
        )
    rules: set[str] = set()
    return _apply(changes, slurm, rules), rules


def _of_hooks(slurm: Answer) -> Answer:
    return {key: value for key, value in slurm.items() if key.startswith(("prolog.", "epilog."))}


def expected(
    case: Case, ask_slurm: Callable[[Case], Answer], host_limits: Answer
) -> tuple[Answer, set[str]]:
    """Returns XCE's answer, and the rules by which it differs from Slurm's."""
    if case.hooks:  # the job must be as without them, and no rule applies to their variables
        answer, rules = expected(dataclasses.replace(case, hooks=False), ask_slurm, host_limits)
        return answer | _of_hooks(ask_slurm(case)), rules
    if heterogeneous.covers(case):
        return _of_heterogeneous(case, ask_slurm, host_limits)
    slurm = ask_slurm(case)
    if found := equivalent.rewrite(case, slurm):
        answer, rules = expected(found[1], ask_slurm, host_limits)
        return answer, rules | {found[0]} if differences(answer, slurm) else set()
    rules = set()
    changes = (*_of_environment(case, slurm, host_limits), *_of_sizes(case, slurm))
    return _apply(changes, slurm, rules), rules
