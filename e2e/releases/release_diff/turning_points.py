"""Names the corrections after which two runs have little in common. Pure.

Each is recognized by a job's situation, because many commands lead to it. A name accepts nothing:
it still needs an entry in accepted_differences.toml.
"""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from scenario import Command

ENDED = ("COMPLETED", "FAILED", "KILLED", "TIMEOUT", "LOST")
_TERMINATED = 143  # the exit code after SIGTERM
_Record = dict[str, Any]


@dataclass(frozen=True)
class _Job:
    """One job in both runs, and what the earlier release showed at that step."""

    old: _Record
    new: _Record
    site: _Record
    command: Command

    @property
    def is_from_slurm(self) -> bool:
        return bool(self.old.get("slurm_variables"))

    @property
    def is_by_root(self) -> bool:
        return self.command.user == "root"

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

    def differs(self, key: str) -> bool:
        return bool(self.old.get(key) != self.new.get(key))

    def gains(self, *keys: str) -> bool:
        """Only this build has a value for one of the keys."""
        return any(self.new.get(key) and not self.old.get(key, True) for key in keys)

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


def _gets_recovery_of_queue(job: _Job) -> bool:
    has_grace = job.gains("grace_s") and job.new["grace_s"] == job.limit("grace_s")
    return has_grace or bool(job.gains("requeue") and job.limit("requeue"))


def _gets_defaults_again(job: _Job) -> bool:
    has_account = bool(job.new.get("account") or job.new.get("qos"))
    return "requeue" in job.command.line and (
        (job.gains("time_limit_s") and bool(job.limit("max_time_s") or has_account))
        or (job.gains("memory_per_cpu_mb") and bool(job.limit("default_memory_per_cpu_mb")))
        or job.gains("account", "qos")
    )


def _is_not_admitted_again(job: _Job) -> bool:
    """The limits of accounts, QOS and licenses are not observed, so any of those counts."""
    of_queue = ("allowed_users", "allowed_groups", "max_pending_per_user")
    has_rules = any(map(job.limit, of_queue)) or any(
        map(job.old.get, ("account", "qos", "licenses"))
    )
    return has_rules and job.is_kept_back and job.new.get("state") in ENDED


def _escapes_administrator(job: _Job) -> bool:
    """The owner has undone a hold or suspension, or got a grace period despite one."""
    if job.is_by_root or not (job.new.get("admin_hold") or job.new.get("admin_suspend")):
        return False
    is_held = job.differs("why") and job.new.get("why") == "held_by_admin"
    has_run_again = job.new.get("attempt", 0) < job.old.get("attempt", 0)
    is_requeued = job.old.get("state") in ("PENDING", "HELD") and job.differs("state")
    return is_held or has_run_again or is_requeued or job.is_kept_back or job.gains("kill_signal")


def _has_lost_hold_of_administrator(job: _Job) -> bool:
    return job.old.get("why") == "held_by_admin" and job.differs("why") and job.is_by_root


def _stays_unlimited(job: _Job) -> bool:
    return job.differs("time_limit_s") and job.new.get("time_limit_s") is None


def _has_tasks_of_its_hosts(job: _Job) -> bool:
    implied = job.new.get("tasks_per_host", 0) * job.new.get("nodes", 0)
    return bool(implied and job.differs("ntasks") and job.new["ntasks"] == implied)


def _waits_for_itself(job: _Job) -> bool:
    if not job.differs("dependencies"):
        return False
    jobs = job.site["jobs"].values()
    awaited: set[int] = set()
    waiting = [job.old]
    while waiting:
        ids = {need["job_id"] for need in waiting.pop().get("dependencies", ())} - awaited - {None}
        awaited |= ids
        waiting += [other for other in jobs if ids & {other["id"], other["array_id"]}]
    return bool(awaited & {job.old["id"], job.old["array_id"]})


def _loses_raised_priority(job: _Job) -> bool:
    return bool(job.old.get("priority", 0) > 0 and job.new["priority"] == 0)


def _is_stopped_step(job: _Job) -> bool:
    ends = (job.old.get("state"), job.new.get("state"), job.old.get("exit_code"))
    return bool(job.old.get("step_of")) and ends == ("FAILED", "KILLED", _TERMINATED)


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
    "job that gets its queue's recovery options": _gets_recovery_of_queue,
    "job that gets the present defaults": _gets_defaults_again,
    "owner's order against an administrator's": _escapes_administrator,
    "finished job that is not admitted again": _is_not_admitted_again,
    "job without an administrator's hold": _has_lost_hold_of_administrator,
    "job that stays unlimited": _stays_unlimited,
    "job whose tasks follow its hosts": _has_tasks_of_its_hosts,
    "job that waits for itself": _waits_for_itself,
    "job that loses a raised priority": _loses_raised_priority,
    "step that is stopped with its job": _is_stopped_step,
}


def find(old: _Record, new: _Record, command: Command) -> str | None:
    """Returns the name of the turning point that both runs have reached at this step, if any."""
    for key, job in old.get("jobs", {}).items():
        other = new.get("jobs", {}).get(key, job)
        for name, applies in _OF_JOBS.items():
            if other != job and applies(_Job(job, other, old, command)):
                return name
    for host in (host for job in _suspended_slurm_jobs(old) for host in job["hosts"]):
        if new["hosts"][host]["used_cpus"] < old["hosts"][host]["used_cpus"]:
            return _LENT_CPUS
    for key, reservation in new.get("reservations", {}).items():
        before = old.get("reservations", {}).get(key, reservation)
        if reservation.get("maintenance") and not before.get("maintenance"):
            return "reservation for maintenance"
    return None
