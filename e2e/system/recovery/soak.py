#!/usr/bin/env python3
"""./dev stress soak --hosts: multi-host jobs run while hosts fail, often during a failover.

It checks that two attempts of a job never run at once, that a stale attempt never publishes a
checkpoint, that every job reaches a final state, and that every requeued job completes.
"""

import argparse
import collections
import os
import pathlib
import random
import sys
import tempfile
import time

from faults import FINAL_STATES, HOSTS, Faults, host_states, job, run, wait_for

JOBS_AT_ONCE = 4
# A frozen host runs its processes for a moment when it wakes, until its shepherds read the clock.
WAKING_S = 1.0
KINDS = [
    "--requeue=expedite",
    "--requeue=expedite",
    "--requeue",
    "--no-requeue",
    "--no-kill --no-requeue",
]
# Each rank logs that it is alive. Rank 0 also logs when each successful checkpoint was requested.
RANK = r"""#!/bin/bash
log() { echo "$1 $XCE_JOB_ID $XCE_ATTEMPT $XCE_HOST $2" >> ledger; }
step=${XCE_CHECKPOINT:-/0}
for ((step = ${step##*/} + 1; step <= 60; step++)); do
  log alive "$EPOCHREALTIME"
  sleep 0.2
  began=$EPOCHREALTIME
  if ((SLURM_PROCID == 0 && step % 10 == 0)) && xce checkpoint "/$XCE_ATTEMPT/$step"; then
    log checkpoint "$began"
  fi
done
"""


class Soak:
    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.faults = Faults()
        self.kinds: dict[int, str] = {}
        self.alive: set[int] = set()
        self.thawed: list[tuple[str, float]] = []
        self.struck: collections.Counter[str] = collections.Counter()

    def update_jobs(self) -> bool:
        """Returns whether all jobs have ended."""
        self.alive = {i for i in self.alive if job(i)["state"] not in FINAL_STATES}
        return not self.alive

    def submit_jobs(self) -> None:
        self.update_jobs()
        while len(self.alive) < JOBS_AT_ONCE:
            kind, nodes = self.random.choice(KINDS), self.random.randint(2, 3)
            options = ["--parsable", f"-N{nodes}", *kind.split()]
            job_id = int(run("sbatch", *options, "--wrap", "srun ./rank"))
            self.kinds[job_id] = kind
            self.alive.add(job_id)

    def strike(self) -> None:
        host = self.random.choice(HOSTS)
        harm = self.random.choice([self.faults.power_off, self.faults.freeze, self.faults.unplug])
        lasts_s = self.random.choice([0.5, 2.5, 5, 10, 30])
        failover = self.random.random() < 0.5
        name = harm.__name__ + (" with failover" if failover else "")
        print(f"{time.strftime('%X')} {host}: {name}, for {lasts_s} s", flush=True)
        self.struck[name] += 1
        primary = self.faults.primary()
        harm(host)
        before_failover_s = self.random.uniform(0, min(lasts_s, 4))
        time.sleep(before_failover_s)
        if failover:
            self.faults.power_off_controller(primary)
        time.sleep(lasts_s - before_failover_s)
        if harm == self.faults.freeze:
            self.thawed.append((host, time.time()))
        self.faults.repair()
        time.sleep(self.random.uniform(2, 8))
        wait_for("all hosts are up", lambda: set(host_states().values()) == {"UP"})

    def findings(self) -> list[str]:
        entries = [line.split() for line in pathlib.Path("ledger").read_text().splitlines()]
        first_seen: dict[str, dict[int, float]] = collections.defaultdict(dict)
        for _, job_id, attempt, _, when in entries:
            seen = first_seen[job_id]
            seen[int(attempt)] = min(float(when), seen.get(int(attempt), float("inf")))
        wrong = set()
        for kind, job_id, attempt, host, when in entries:
            at = float(when)
            if not any(n > int(attempt) and t < at for n, t in first_seen[job_id].items()):
                continue
            if kind == "checkpoint":
                wrong.add(f"job {job_id}: stale attempt {attempt} published a checkpoint")
            elif not any(h == host and t <= at <= t + WAKING_S for h, t in self.thawed):
                wrong.add(f"job {job_id}: attempt {attempt} ran on {host} beside a later one")
        outcomes: collections.Counter[str] = collections.Counter()
        for number, kind in self.kinds.items():
            state, starts = job(number)["state"], len(first_seen[str(number)])
            outcomes[f"{kind} {state}"] += 1
            outcomes["restarts"] += max(starts - 1, 0)
            requeued = kind.startswith("--requeue")
            if (requeued and state != "COMPLETED") or (not requeued and starts > 1):
                wrong.add(f"job {number} ({kind}) is wrong:\n{run('xce', 'job', number)}")
        for name, count in [*sorted(self.struck.items()), *sorted(outcomes.items())]:
            print(f"  {count:5} {name}")
        return sorted(wrong)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--minutes", type=float, default=5)
    parser.add_argument("--seed", type=int, default=1)
    settings = parser.parse_args()
    pathlib.Path("rank").write_text(RANK)
    os.chmod("rank", 0o755)
    soak, end = Soak(settings.seed), time.monotonic() + settings.minutes * 60
    while time.monotonic() < end:
        soak.submit_jobs()
        soak.strike()
    wait_for("every job reaches a final state", soak.update_jobs, 300)
    wrong = soak.findings()
    print("\n".join(wrong) or "No attempts overlapped, and every job ended as it should.")
    return 1 if wrong else 0


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="xce-soak.") as folder:
        os.chdir(folder)
        sys.exit(main())
