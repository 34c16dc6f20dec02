"""Chooses how many calls of a `map` share one job."""

from __future__ import annotations

import math
from collections.abc import Iterator
from typing import Any

from xce._connection import Connection

MAX_JOBS = 100_000  # the size limit of an array
# A small map gets one job per call, since its calls are probably long. A large one gets several
# jobs per slot, so that a slow job does not leave the cluster idle at the end.
_MIN_JOBS = 64
_JOBS_PER_SLOT = 4
_MAX_AUTOMATIC_JOBS = 4096


def automatic_size(connection: Connection, calls: int, request: dict[str, Any]) -> int:
    """Returns a chunk size for which the job may have the time limit of all its calls together."""
    if calls <= _MIN_JOBS:
        return 1
    jobs = max(_MIN_JOBS, _JOBS_PER_SLOT * slots(connection, request))
    size = math.ceil(calls / min(jobs, _MAX_AUTOMATIC_JOBS))
    if time_limit_s := request.get("time_limit_s"):
        size = min(size, _longest_job_s(connection, request) // time_limit_s)
    return max(size, math.ceil(calls / MAX_JOBS))


def slots(connection: Connection, request: dict[str, Any]) -> int:
    """Estimates how many such jobs the cluster can run at once, with its pools at their maximum."""
    hosts = connection.call("workerlist")["hosts"]
    cpus = sum(host["cpus"] for host in hosts if not host.get("instance_of_pool"))
    pools = connection.call("poollist")["pools"]
    cpus += sum(pool["cpus"] * pool["max_hosts"] for pool in pools)
    return int(cpus // max(1, request.get("cpus", 1) * request.get("nodes", 1)))


def _longest_job_s(connection: Connection, request: dict[str, Any]) -> int:
    """Returns a time limit that the job's queues, and every account and QOS, allows."""
    names = request.get("queues") or [n for n in (request.get("queue") or "").split(",") if n]
    queues = connection.call("queuelist")["queues"]
    chosen = [one for one in queues if (one["name"] in names if names else one["default"])]
    return min(_time_limits([chosen, connection.call("policylist")]), default=2**32 - 1)


def _time_limits(value: Any) -> Iterator[int]:
    if isinstance(value, dict):
        if value.get("max_time_s"):
            yield value["max_time_s"]
        value = list(value.values())
    if isinstance(value, list):
        for item in value:
            yield from _time_limits(item)
