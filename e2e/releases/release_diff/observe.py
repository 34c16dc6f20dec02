"""Turns output into values that are the same in every run of one release. Pure."""

import datetime
import json
import re
from typing import Any

# JSON keys, columns, pairs and variables of which only the presence is compared.
_MEASURED = """cpu_ms peak_memory_kb wall_ms lost_time_ms useful_share uptime_ms seconds
    user_cpu_ms system_cpu_ms peak_task_memory_kb CPULoad FreeMem BootTime cpu_load free_memory
    boot_time estimated_start_time TIME SUBMITTED RunTime SuspendTime SecsPreSuspend LastSchedEval
    Elapsed load"""
_UNIQUE = """modify_index revision request_id next_page_token cluster_id commit applied last_index
    match_index term sessions XCE_JOB_MARK XCE_WORKER_TAG SLURM_TASK_PID SLURM_SRUN_COMM_PORT"""
_RELEASE = "version release Version slurmd_version"
_PROSE = "reason explanation detail title message notices errors"
_MASKED = frozenset(f"{_MEASURED} {_UNIQUE} {_RELEASE} {_PROSE}".split()) | {"WHERE OR WHY"}
_TIME = re.compile(r"(20[0-8]\d-\d\d-\d\d)[T ](\d\d:\d\d(?::\d\d)?)(?:\.\d+)?Z?")
_UNIX_TIME = re.compile(r"\b(?:1[7-9]|2\d)\d{8}\b")
_TIME_OF_DAY = re.compile(r"(\d\d):(\d\d) UTC")  # in the arguments of a reason
_RANDOM_KEY = re.compile(r"\bxce-[0-9a-f]{32}-\d+|\bslurm(-\d+){4}|\b[0-9a-f]{16,32}\b")
_PYTHON_RUNNER = "#!/usr/bin/python3"  # the script of a Python job is the package's own code
_CELL = re.compile(r"\S+(?: \S+)*")
_PAIR = re.compile(r"(?:^|\s)([A-Za-z][\w/:]*)=")


def _relative(text: str, now_s: float) -> str:
    """Replaces times before 2090 with whole hours from now. The sandbox's zone is UTC."""

    def hours(time_s: float) -> str:
        return f"now{round((time_s - now_s) / 3600):+}h"

    def of_date(match: re.Match[str]) -> str:
        return hours(datetime.datetime.fromisoformat(f"{match[1]}T{match[2]}+00:00").timestamp())

    if match := _TIME_OF_DAY.fullmatch(text):
        ahead_s = int(match[1]) * 3600 + int(match[2]) * 60 - now_s
        return f"now+{round(ahead_s / 3600) % 24}h"
    return _UNIX_TIME.sub(lambda match: hours(int(match[0])), _TIME.sub(of_date, text))


def stable(value: Any, now_s: float) -> Any:
    """Masks what varies between runs."""
    if isinstance(value, dict):
        # A step that ends together with its job may or may not be killed first.
        masked = _MASKED | {"desired", "kill_signal"} if value.get("step_of") else _MASKED
        return {k: "*" if k in masked else stable(v, now_s) for k, v in value.items()}
    if isinstance(value, int) and _UNIX_TIME.fullmatch(str(value)):
        return _relative(str(value), now_s)
    if isinstance(value, str) and _PYTHON_RUNNER in value:
        return "*"
    if isinstance(value, list):
        return [stable(item, now_s) for item in value]
    return _relative(_RANDOM_KEY.sub("*", value), now_s) if isinstance(value, str) else value


def table(text: str) -> dict[str, Any]:
    """Reads columns that are separated by "|", or aligned and at least two spaces apart."""
    header, *lines = text.split("\n\n")[0].splitlines() or [""]
    if "|" in header:
        names = header.split("|")
        cells = [line.split("|") for line in lines]
    else:
        spans = [match.span() for match in _CELL.finditer(header)]
        names = [header[start:end] for start, end in spans]
        cells = [_aligned(line, spans) for line in lines]
    return {"columns": names, "rows": [dict(zip(names, row, strict=False)) for row in cells]}


def _aligned(line: str, spans: list[tuple[int, int]]) -> list[str]:
    """Gives each cell to the heading that it overlaps most, as cells can be aligned either way."""
    cells = [""] * len(spans)
    for match in _CELL.finditer(line):
        overlaps = [min(end, match.end()) - max(start, match.start()) for start, end in spans]
        column = overlaps.index(max(overlaps))
        cells[column] = f"{cells[column]} {match[0]}".strip()
    return cells


def pairs(text: str) -> list[dict[str, str]]:
    """Reads records of KEY=VALUE pairs. An empty line ends a record."""
    records = []
    for record in filter(str.strip, text.split("\n\n")):
        _, *parts = _PAIR.split(record)
        records.append({k: v.strip() for k, v in zip(parts[::2], parts[1::2], strict=True)})
    return records


def output(text: str, view: str) -> Any:
    """Reads a command's standard output. scenario.py describes the views."""
    if view == "quiet":
        return None
    if view:
        return table(text) if view == "table" else pairs(text)
    return (
        [_json_or_text(line) for line in text.splitlines()] if _is_lines(text) else json.loads(text)
    )


def _is_lines(text: str) -> bool:
    return isinstance(_json_or_text(text), str)


def _json_or_text(text: str) -> Any:
    try:
        return json.loads(text) if text.startswith(("{", "[")) else text
    except ValueError:
        return text
