"""Turns keyword arguments such as memory="2G" into the fields of a submission."""

from __future__ import annotations

import datetime
import difflib
import os
from collections.abc import Iterable, Mapping, Sequence
from typing import Any, Union

from xce import _libxce, _login
from xce._errors import Error
from xce._future import Job
from xce._inputs import DEPENDENCY_KINDS

Command = Sequence[Union[str, "os.PathLike[str]"]]

_DEFAULT_PREFIX = "XCE_DEFAULT_OF_"  # see submission/inheritance/default_variables.h

# Settings that libxce reads as it does the options of `xce submit`, and the fields they replace.
_SHORTHANDS = {
    "memory": ("memory_mb", "all_memory"),
    "memory_per_cpu": ("memory_per_cpu_mb",),
    "memory_per_gpu": ("memory_per_gpu_mb",),
    "time": ("time_limit_s",),
    "within": ("max_racks",),
    "max_racks_wait": ("max_racks_wait_s",),
}
# Options of `xce submit` whose settings have quite different names.
_OPTIONS = {
    "output": "stdout_path",
    "error": "stderr_path",
    "input": "stdin_path",
    "append": "append_output",
    "hosts": "wanted_hosts",
    "not_hosts": "refused_hosts",
}


def merge(base: Mapping[str, Any], settings: Mapping[str, Any]) -> dict[str, Any]:
    """Returns the fields `base`, overridden by `settings`. None removes a field.

    Raises ValueError for a value that cannot be read.
    """
    fields = dict(base)
    for name, value in settings.items():
        if name in _SHORTHANDS:
            if (field := _SHORTHANDS[name][0]) in settings:
                raise ValueError(f"set either {name} or {field}, not both")
            fields.update(dict.fromkeys(each for each in _SHORTHANDS[name] if each not in settings))
            fields.update({} if value is None else _parse(name, value))
        elif name in DEPENDENCY_KINDS and value is not None:
            fields[name] = _jobs(name, value)
        elif name == "work_dir" and value is not None:
            fields[name] = _work_dir(os.fspath(value))
        elif name == "gres" and not isinstance(value, (Mapping, type(None))):
            raise TypeError(f'gres takes a dictionary such as {{"gpu": 1}}, not {value!r}')
        elif name == "total_gpus" and isinstance(value, (int, str)):
            fields.update(_parse(name, value))
        elif name == "sheet" and value is not None and _names_file(value):
            raise ValueError(f"sheet takes the text of a sheet, as in open({str(value)!r}).read()")
        elif name != "gpus":
            fields[name] = os.fspath(value) if isinstance(value, os.PathLike) else value
    if "gpus" in settings:
        if any(map(_is_gpu, settings.get("gres") or {})):
            raise ValueError("request GPUs with either gpus or gres, not both")
        others = {name: n for name, n in (fields.get("gres") or {}).items() if not _is_gpu(name)}
        gpus = _parse("gpus", settings["gpus"] or 0)
        fields["gres"] = {**others, **gpus.get("gres", {})}
        fields["gpu_fraction"] = gpus.get("gpu_fraction", settings.get("gpu_fraction"))
    elif "gres" in settings:
        fields["gpu_fraction"] = settings.get("gpu_fraction")
    return {name: value for name, value in fields.items() if value is not None}


def _work_dir(path: str) -> str:
    if (home := _login.cluster_home()) is None:
        return os.path.abspath(os.path.expanduser(path))
    return os.path.normpath(os.path.join(home, "" if path == "~" else path.removeprefix("~/")))


def _parse(name: str, value: object) -> dict[str, Any]:
    text = str(value.total_seconds() if isinstance(value, datetime.timedelta) else value)
    if name == "time" and not isinstance(value, str):
        text += "s"
    try:
        return dict(_libxce.validate("parse_submission", options={name: text})["fields"])
    except Error as error:
        if error.name != "EINVAL":
            raise
        raise ValueError(str(error)) from None


def _jobs(name: str, value: Any) -> list[Job[Any] | int]:
    jobs = list(value) if isinstance(value, Iterable) and not isinstance(value, str) else [value]
    for job in jobs:
        if not isinstance(job, Job) and type(job) is not int:
            raise TypeError(f"{name} takes job IDs and the futures of an xce.Executor, not {job!r}")
    return jobs


def _names_file(sheet: object) -> bool:
    """The text of a sheet has at least two lines."""
    return isinstance(sheet, os.PathLike) or (
        isinstance(sheet, str) and len(sheet.splitlines()) == 1 and os.path.isfile(sheet)
    )


def _is_gpu(resource: str) -> bool:
    return resource.partition(":")[0] == "gpu"


def submission(fields: Mapping[str, Any]) -> dict[str, Any]:
    """Adds what a job inherits from the caller. Raises Error if a field is invalid."""
    plain = {name: value for name, value in fields.items() if name not in DEPENDENCY_KINDS}
    try:
        _libxce.validate("jobsub", **{"command": ["true"], **plain})
    except Error:
        known = [*_SHORTHANDS, "gpus", *DEPENDENCY_KINDS]
        known += _libxce.validate("schemas")["Submission"]["properties"]
        for name in sorted(plain.keys() - known):
            raise Error(_unknown_setting(name, known)) from None
        raise
    return {**_libxce.validate("inheritance"), "env": environment(), **fields}


def command_words(command: Command) -> list[str]:
    if isinstance(command, (str, bytes)):
        raise TypeError(f'the command must be a list, such as ["sh", "-c", {command!r}]')
    return [os.fspath(word) for word in command]


def _unknown_setting(name: str, known: list[str]) -> str:
    close = [_OPTIONS[name]] if name in _OPTIONS else difflib.get_close_matches(name, known, n=1)
    advice = f"did you mean '{close[0]}'?" if close else "see the Python guide for the settings"
    return f"there is no '{name}' setting; {advice}"


def environment() -> dict[str, str]:
    if _login.is_outside():  # libxce knows which variables describe only this machine
        return dict(entry.split("=", 1) for entry in _libxce.validate("inheritance")["env"])
    try:
        env = {name.decode(): value.decode() for name, value in os.environb.items()}
    except UnicodeDecodeError:
        _libxce.validate("inheritance")  # its error names the variable
        raise
    # The defaults of the job that this program runs in, such as TMPDIR, differ in each attempt.
    for marker in [name for name in env if name.startswith(_DEFAULT_PREFIX)]:
        default, variable = env.pop(marker), marker.removeprefix(_DEFAULT_PREFIX)
        if env.get(variable) == default:
            del env[variable]
    return env
