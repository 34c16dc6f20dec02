"""Turns keyword arguments such as memory="2G" into the fields of a submission."""

from __future__ import annotations

import datetime
import difflib
import functools
import math
import os
import re
from collections.abc import Callable, Mapping, Sequence
from fractions import Fraction
from typing import Any, Union

from xce import _libxce
from xce._errors import Error, log

Command = Sequence[Union[str, "os.PathLike[str]"]]

_MAX_VALUE_CHARS = 100
_MIB: dict[str, Fraction | int] = {"k": Fraction(1, 1024), "m": 1, "": 1, "g": 1024, "t": 1024**2}
_SECONDS = {"d": 86400, "h": 3600, "m": 60, "s": 1}


def memory_mb(value: object) -> int:
    """Reads MiB or a size such as "1.5G", and rounds up to MiB."""
    match = re.fullmatch(r"(\d+(?:\.\d+)?) ?(?:([kmgt])(?:i?b)?)?", _text(value))
    if not match:
        raise ValueError(f'invalid memory {value!r}: expected MiB, or a size such as "2G"')
    return math.ceil(Fraction(match[1]) * _MIB[match[2] or ""])


def duration_s(value: object) -> int:
    """Reads seconds, a timedelta, or a duration as the `xce` command does."""
    text = _text(value.total_seconds() if isinstance(value, datetime.timedelta) else value)
    seconds = 0
    if re.fullmatch(r"\d+(\.\d+)?", text):
        seconds = math.ceil(Fraction(text))
    elif re.fullmatch(r"(\d+(\.\d+)?[dhms])+", text):
        parts = re.findall(r"([\d.]+)(\w)", text)
        seconds = math.ceil(sum(Fraction(count) * _SECONDS[unit] for count, unit in parts))
    elif match := re.fullmatch(r"(\d+)-(\d+)(?::(\d+))?(?::(\d+))?", text):
        seconds = sum(int(n) * unit for n, unit in zip(match.groups("0"), _SECONDS.values()))
    elif re.fullmatch(r"\d+(:\d+){1,2}", text):
        seconds = sum(int(n) * 60**i for i, n in enumerate(reversed(text.split(":"))))
    if seconds < 1:
        raise ValueError(f'invalid time {value!r}: expected seconds, or a duration such as "1h30m"')
    return seconds


def _gpus(value: object) -> dict[str, int]:
    text = str(value) if len(str(value)) <= _MAX_VALUE_CHARS else ""
    match = re.fullmatch(r"(?:([\w.-]+):)?(\d+)", text, re.ASCII)
    if not match:
        raise ValueError(f'invalid gpus {value!r}: expected a count or "TYPE:COUNT"')
    return {f"gpu:{match[1]}" if match[1] else "gpu": int(match[2])} if int(match[2]) else {}


def _text(value: object) -> str:
    text = str(value).lower()
    return text if len(text) <= _MAX_VALUE_CHARS and text.isascii() else ""


# Each of these settings replaces a field, and has a function that reads its value.
_SHORTHANDS: dict[str, tuple[str, Callable[[object], object]]] = {
    "memory": ("memory_mb", memory_mb),
    "memory_per_cpu": ("memory_per_cpu_mb", memory_mb),
    "time": ("time_limit_s", duration_s),
}


def merge(base: Mapping[str, Any], settings: Mapping[str, Any]) -> dict[str, Any]:
    """Returns the fields `base`, overridden by `settings`. None removes a field.

    Raises ValueError for a value that cannot be read.
    """
    fields = dict(base)
    for name, value in settings.items():
        if name in _SHORTHANDS:
            field, read = _SHORTHANDS[name]
            if field in settings:
                raise ValueError(f"set either {name} or {field}, not both")
            fields[field] = None if value is None else read(value)
        elif name == "work_dir" and value is not None:
            fields[name] = os.path.abspath(value)
        elif name != "gpus":
            fields[name] = os.fspath(value) if isinstance(value, os.PathLike) else value
    if "gpus" in settings:
        if any(map(_is_gpu, settings.get("gres") or {})):
            raise ValueError("request GPUs with either gpus or gres, not both")
        others = {name: n for name, n in (fields.get("gres") or {}).items() if not _is_gpu(name)}
        fields["gres"] = {**others, **_gpus(settings["gpus"] or 0)}
    return {name: value for name, value in fields.items() if value is not None}


def _is_gpu(resource: str) -> bool:
    return resource.partition(":")[0] == "gpu"


def submission(fields: Mapping[str, Any]) -> dict[str, Any]:
    """Adds the caller's directory and environment. Raises Error if a field is invalid."""
    try:
        _libxce.validate("jobsub", **{"command": ["true"], **fields})
    except Error as error:
        if unknown := re.match(r"there is no '(.*?)' here", str(error)):
            raise Error(_unknown_setting(unknown[1])) from None
        raise
    return {"work_dir": os.getcwd(), "env": _environment(), **fields}


def command_words(command: Command) -> list[str]:
    if isinstance(command, (str, bytes)):
        raise TypeError(f'the command must be a list, such as ["sh", "-c", {command!r}]')
    return [os.fspath(word) for word in command]


def _unknown_setting(name: str) -> str:
    known = [*_SHORTHANDS, "gpus", *_libxce.validate("schemas")["Submission"]["properties"]]
    close = difflib.get_close_matches(name, known, n=1)
    advice = f"did you mean '{close[0]}'?" if close else "see the Python guide for the settings"
    return f"there is no '{name}' setting; {advice}"


def _environment() -> dict[str, str]:
    env = {}
    for name, value in os.environb.items():
        try:
            env[name.decode()] = value.decode()
        except UnicodeDecodeError:
            _warn_left_out(name)
    return env


@functools.cache
def _warn_left_out(name: bytes) -> None:
    log.warning("xce: not passing non-UTF-8 environment variable %r to jobs", os.fsdecode(name))
