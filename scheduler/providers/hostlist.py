"""Slurm's notation for sets of host names."""

from __future__ import annotations

import re
from collections.abc import Iterable


def fold(hosts: Iterable[str]) -> str:
    """Returns the names in a form such as "gpu[08-10,12],login"."""
    plain = []
    numbered: dict[str, list[str]] = {}
    for host in sorted(set(hosts)):
        # Slurm's numbers have 64 bits.
        if match := re.fullmatch(r"(.*[^0-9])([0-9]{1,18})", host):
            numbered.setdefault(match[1], []).append(match[2])
        else:
            plain.append(host)
    return ",".join(sorted(plain + [prefix + _ranges(n) for prefix, n in numbered.items()]))


def _ranges(numbers: list[str]) -> str:
    if len(numbers) == 1:
        return numbers[0]
    runs: list[list[str]] = []
    for number in sorted(numbers, key=lambda digits: (len(digits), digits)):
        if runs and number == str(int(runs[-1][-1]) + 1).zfill(len(runs[-1][0])):
            runs[-1].append(number)
        else:
            runs.append([number])
    return "[" + ",".join(f"{run[0]}-{run[-1]}" if run[1:] else run[0] for run in runs) + "]"
