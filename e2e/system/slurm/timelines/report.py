"""Describes how two runs of a timeline differ. No I/O."""

import answer
from answer import Timeline


def describe(expected: Timeline, got: Timeline) -> str:
    """The events with each value's first difference, or nothing if the runs agree."""
    found = answer.first_differences(expected, got)
    if not any(found) and len(got) == len(expected):
        return ""
    lines = []
    for (event, theirs), (_, ours), keys in zip(expected, got, found, strict=False):
        lines.append(f"  $ {event}")
        lines += [
            f"      {key}: expected {theirs.get(key, '')!r}, got {ours.get(key, '')!r}"
            for key in keys
        ]
    if len(got) < len(expected):
        lines.append(f"  {len(expected) - len(got)} later events were skipped")
    return "\n".join(lines)


def kinds(expected: Timeline, got: Timeline) -> set[str]:
    return {answer.kind_of(key) for keys in answer.first_differences(expected, got) for key in keys}


def aligned_values(expected: Timeline, got: Timeline, last: Timeline) -> list[dict[str, str]]:
    """Returns each run's values where `got` first differs from `expected`, and its length."""
    differing = answer.first_differences(expected, got)
    return [
        {"events played": str(len(run))}
        | {
            f"{key} after event {i + 1}": run[i][1].get(key, "") if i < len(run) else "(not played)"
            for i, keys in enumerate(differing)
            for key in keys
        }
        for run in (expected, got, last)
    ]
