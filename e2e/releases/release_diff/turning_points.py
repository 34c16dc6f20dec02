"""Names the changes of 0.5 after which two runs have little in common. Pure.

Each is recognized by a job's situation, because many commands lead to it. A name accepts nothing:
it still needs an entry in accepted_differences.toml.
"""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

ENDED = ("COMPLETED", "FAILED", "KILLED", "TIMEOUT", "LOST")
_Record = dict[str, Any]


@dataclass(frozen=True)
class _Job:
    """One job in both runs, and what the earlier release showed at that step."""

    old: _Record
    new: _Record
    site: _Record

    @property
    def is_from_slurm(self) -> bool:
        return bool(self.old.get("slurm_variables"))

    @property
    def is_kept_back(self) -> bool:
        """Only the earlier release has started, released or requeued it."""
        before, after = self.old.get("state"), self.new.get("state")
        if after in ENDED:
            is_requeued = self.new.get("attempt", 0) < self.old.get("attempt", 0)
            return bool(is_requeued or before in ("PENDING", "HELD"))
        return after in ("PENDING", "HELD") and before not in (after, "HELD")

    def limit(self, name: str) -> Any:
        return self.site.get("queues", {}).get(self.old.get("queue"), {}).get(name)

    def exceeds(self, key: str, limit: str) -> bool:
        return bool(self.limit(limit) and (self.old.get(key) or 0) > self.limit(limit))


def _has_too_many_hosts(job: _Job) -> bool:
    return job.is_kept_back and job.exceeds("nodes", "max_nodes")


def _has_too_much_time(job: _Job) -> bool:
    is_checked = job.is_from_slurm or job.new.get("state") in ENDED
    return is_checked and job.is_kept_back and job.exceeds("time_limit_s", "max_time_s")


def _gets_default_time(job: _Job) -> bool:
    default = job.limit("default_time_s") or job.limit("max_time_s")
    times = (job.old.get("time_limit_s"), job.new.get("time_limit_s"))
    return bool(job.is_from_slurm and default and times == (None, default))


def _is_requeued_without_reservation(job: _Job) -> bool:
    is_gone = job.old.get("reservation", "") not in ("", *job.site.get("reservations", ()))
    return is_gone and job.is_kept_back and job.new.get("state") in ENDED


def _gets_card_for_shards(job: _Job) -> bool:
    def has_card(record: _Record) -> bool:
        return any(n.startswith("gpu") for a in record.get("allocations", ()) for n in a["gres"])

    has_shards = "shard" in job.old.get("gres", ())
    return bool(has_shards and job.old["hosts"] and has_card(job.new) and not has_card(job.old))


def _gets_lent_cpus(job: _Job) -> bool:
    hosts = set(job.new.get("hosts", ())) - set(job.old.get("hosts", ()))
    return any(hosts & set(other["hosts"]) for other in _suspended_slurm_jobs(job.site))


def _suspended_slurm_jobs(site: _Record) -> list[_Record]:
    jobs = site.get("jobs", {}).values()
    return [job for job in jobs if job.get("state") == "SUSPENDED" and job.get("slurm_variables")]


_LENT_CPUS = "CPUs of a suspended Slurm job"
_OF_JOBS: dict[str, Callable[[_Job], bool]] = {
    "job with more hosts than its queue allows": _has_too_many_hosts,
    "job with more time than its queue allows": _has_too_much_time,
    "Slurm job that gets its queue's default time": _gets_default_time,
    "requeue without the reservation": _is_requeued_without_reservation,
    "card of a job with shards": _gets_card_for_shards,
    _LENT_CPUS: _gets_lent_cpus,
}


def find(old: _Record, new: _Record) -> str | None:
    """Returns the name of the turning point that both runs have reached at this step, if any."""
    for key, job in old.get("jobs", {}).items():
        other = new.get("jobs", {}).get(key, job)
        for name, applies in _OF_JOBS.items():
            if other != job and applies(_Job(job, other, old)):
                return name
    for host in (host for job in _suspended_slurm_jobs(old) for host in job["hosts"]):
        if new["hosts"][host]["used_cpus"] < old["hosts"][host]["used_cpus"]:
            return _LENT_CPUS
    for key, reservation in new.get("reservations", {}).items():
        before = old.get("reservations", {}).get(key, reservation)
        if reservation.get("maintenance") and not before.get("maintenance"):
            return "reservation for maintenance"
    return None
