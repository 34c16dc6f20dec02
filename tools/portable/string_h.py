"""Prints a <string.h> that adds three functions of glibc 2.32 to an older glibc."""

import errno
import json
import os
import signal
from collections.abc import Mapping


def tables() -> dict[str, dict[int, str]]:
    """Returns the results of each function. Where a number has several names, glibc's is used."""
    signals = {int(each): each.name[3:] for each in signal.Signals if each < signal.SIGRTMIN}
    signals[signal.SIGPOLL] = "POLL"
    errors = {0: "0", **errno.errorcode, errno.EDEADLK: "EDEADLK", errno.EOPNOTSUPP: "EOPNOTSUPP"}
    errors[133] = "EHWPOISON"  # unknown to Python 3.11
    return {
        "sigabbrev_np": signals,
        "strerrordesc_np": {number: os.strerror(number) for number in errors},
        "strerrorname_np": errors,
    }


def function(name: str, results: Mapping[int, str]) -> str:
    """Returns a C function that looks up a number."""
    cases = [f"    case {key}: return {json.dumps(results[key])};" for key in sorted(results)]
    start = f"static __inline__ const char* {name}(int number) {{\n  switch (number) {{"
    return "\n".join([start, *cases, "  }\n  return NULL;\n}"])


if __name__ == "__main__":
    print("#pragma once\n#include_next <string.h>")
    print("\n".join(function(*entry) for entry in tables().items()))
