"""Computes the answers that XCE must give from Slurm's. No rule sees XCE's answer. No I/O.

Each rule corrects a value on which Slurm contradicts itself. docs/slurm/differences.md lists them.
"""

from answer import EXACT, Answer, Timeline, jobs_in

# The reasons of the job at the front of a queue.
FRONT = ("Resources", "Nodes required for job")


def _exact_bill(slurm: Answer) -> Answer:
    """Slurm's sreport loses some jobs, and its sshare charges for suspensions, unlike its sacct."""
    return {key: EXACT for key in slurm if key.startswith(("sreport ", "sshare RawUsage "))}


def _current_reasons(slurm: Answer, reserved: bool) -> Answer:
    """Behind the front of a queue, Slurm keeps showing a reason that no longer applies."""
    reasons = {job: slurm.get(f"squeue Reason {job}", "") for job in jobs_in(slurm, "PENDING")}
    front = {job[0] for job, reason in reasons.items() if reason.startswith(FRONT)}
    started = {job[0] for job in jobs_in(slurm, "RUNNING") + jobs_in(slurm, "SUSPENDED")}

    def is_stale(job: str) -> bool:
        if reasons[job] == "JobArrayTaskLimit":
            return job[0] not in started
        return reasons[job].startswith("ReqNodeNotAvail") and not reserved

    behind = (job for job in reasons if front and job[0] not in front)
    return {f"squeue Reason {job}": "Priority" for job in behind if is_stale(job)}


def _kept_tasks(slurm: Answer, never_started: set[str]) -> Answer:
    """Slurm's sacct loses a pending array task that is updated or cancelled on its own."""
    found = {}
    for job in never_started:
        if "_" in job and f"sacct State {job}" not in slurm:
            found[f"sacct State {job}"] = slurm.get(f"squeue State {job}", "CANCELLED by 0")
            found[f"sacct ExitCode {job}"] = "0:0"
    return found


def expected(timeline: Timeline) -> Timeline:
    corrected = []
    reserved = False
    waited: set[str] = set()
    started: set[str] = set()
    for event, slurm in timeline:
        reserved = event.startswith("reserve ") or (reserved and "unreserve" not in event)
        waited.update(jobs_in(slurm, "PENDING"))
        started.update(jobs_in(slurm, "RUNNING"))
        changes = _exact_bill(slurm) | _current_reasons(slurm, reserved)
        corrected.append((event, slurm | changes | _kept_tasks(slurm, waited - started)))
    return corrected
