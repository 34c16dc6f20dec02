"""Checks that a report has the usage from before, across and after an upgrade exactly once."""

import json

from cluster import Cluster
from failure import wait_until

_QUEUES = ("before", "across", "after")  # each gets one job with one CPU
_SHORT_JOB = "sleep 3"
_ROUNDING_S = 1


def _accounted(cluster: Cluster, queue: str, field: str) -> str:
    return cluster.run("sacct", "-nPX", "-r", queue, "-o", field, "--starttime=now-1days")


def _submit(cluster: Cluster, queue: str, script: str) -> None:
    cluster.run("xce", "queue", "add", queue)
    cluster.run("sbatch", "-p", queue, "--output=/dev/null", "--wrap", script)


def begin(cluster: Cluster) -> None:
    """Runs one job to its end, and starts one that ends with the load."""
    _submit(cluster, "across", "until [ -e stop ]; do sleep 1; done")
    wait_until("a job runs", lambda: _accounted(cluster, "across", "State") == "RUNNING")
    _submit(cluster, "before", _SHORT_JOB)
    wait_until("a job ends", lambda: _accounted(cluster, "before", "State") == "COMPLETED")


def add_new(cluster: Cluster) -> None:
    """Call it after the upgrade."""
    _submit(cluster, "after", _SHORT_JOB)


def faults(cluster: Cluster) -> list[str]:
    """Compares xce report with sacct. Call it after all jobs have ended."""
    found = []
    for queue in _QUEUES:
        report = cluster.run("xce", "report", "--since", "yesterday", "--queue", queue, "--json")
        total = json.loads(report)["total"]
        jobs, used_s = total["jobs"], total["used_s"]["cpu"]
        ran_s = int(_accounted(cluster, queue, "CPUTimeRAW"))
        if jobs != 1 or abs(used_s - ran_s) > _ROUNDING_S:
            found.append(f"{queue}: {jobs} jobs and {used_s} CPU seconds, not 1 and {ran_s}")
    return found
