"""Computes the one answer that XCE must give: Slurm's, with the documented differences. No I/O."""

from collections.abc import Callable, Iterator

import accepted
import equivalent
import model
import options
from case import Case
from observe import Answer

# A rule's name, a key, and its new value.
Change = tuple[str, str, str]
SUBMITTED_LIMITS = {"stack": ("8192000", "4194304"), "files": ("900", "700")}


def differences(first: Answer, second: Answer) -> dict[str, tuple[str, str]]:
    pairs = {key: (first.get(key, ""), second.get(key, "")) for key in sorted(first | second)}
    return {key: pair for key, pair in pairs.items() if pair[0] != pair[1]}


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


def expected(
    case: Case, ask_slurm: Callable[[Case], Answer], host_limits: Answer
) -> tuple[Answer, set[str]]:
    """Returns the answer, and the rules by which it differs from Slurm's."""
    slurm = ask_slurm(case)
    if found := equivalent.rewrite(case, slurm):
        answer, rules = expected(found[1], ask_slurm, host_limits)
        return answer, rules | {found[0]} if answer != slurm else set()
    answer, rules = dict(slurm), set()
    for rule, key, value in (*_of_environment(case, slurm, host_limits), *_of_sizes(case, slurm)):
        if answer.get(key, "") != value:
            answer[key] = value
            rules.add(rule)
    return answer, rules
