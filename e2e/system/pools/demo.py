#!/usr/bin/env python3
"""./dev demo --elastic: a pool grows, loses a spot host with the primary, and shrinks."""

import collections
import contextlib
import signal
import sys
import time

from cluster import FINAL_STATES, Cluster, wait_for
from local_pool import LocalPool

BEGIN = time.monotonic()
MAXIMUM, PRICE, SHORT_JOBS = 6, 98.32, 16
SHORT_JOB = 'sleep 4; echo "short-$SLURM_ARRAY_TASK_ID" >>finished'
# The first attempt stops short of the end, so that its host dies in time on any machine.
TRAINING_JOB = """
step=$(cat "${XCE_CHECKPOINT:-/dev/null}")
trap 'echo $step >saved; xce checkpoint saved; echo "warned: saved step $step"' USR1
echo "attempt $XCE_ATTEMPT on $SLURMD_NODENAME begins at step $((step += 0))"
while ((step < 60)); do
  sleep 0.1
  ((XCE_ATTEMPT == 1 && step == 50 || ++step % 20)) || echo "step $step"
done
echo train >>finished
"""


def say(text: str) -> None:
    print(f"{time.monotonic() - BEGIN:6.1f} s  {text}", flush=True)


class Demo:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        say(f"xce pool add spot --provider local --max {MAXIMUM} --idle 3 --price {PRICE}")
        self.pool = LocalPool(cluster, "spot", MAXIMUM, boot_s=2, idle=3, price=PRICE)
        self.training = 0
        self._lines: list[str] = []
        self._events = 0

    def show(self, *command: object) -> None:
        print(f"\n$ {' '.join(map(str, command))}\n{self.cluster.run(*command)}\n", flush=True)

    def follow(self) -> list[str]:
        """Prints the news of the provider and of the training job. Returns the job's output."""
        for event in self.pool.events()[self._events :]:
            say(f"  provider: {event.action} {event.host}")
            self._events += 1
        for line in self.cluster.lines(f"slurm-{self.training}.out")[len(self._lines) :]:
            say(f"  job {self.training}: {line}")
            self._lines.append(line)
        return self._lines

    def follow_until(self, beginning: str) -> str:
        return wait_for(
            f"a line '{beginning}'",
            lambda: next((line for line in self.follow() if line.startswith(beginning)), ""),
        )

    def grow(self) -> None:
        say(f"sbatch --array=1-{SHORT_JOBS}%4 short.sh")
        self.pool.set_fault("start", "hang")  # until the reason has been shown
        self.cluster.sbatch(SHORT_JOB, f"--array=1-{SHORT_JOBS}%4", "--job-name=short", "--requeue")
        wait_for("the reason", lambda: "starting 4 hosts" in self.cluster.run("xce", "jobs"))
        self.show("xce", "jobs")
        self.pool.clear_faults()
        say("sbatch --requeue --signal=B:USR1@60 train.sh")
        options = ["--requeue", "--signal=B:USR1@60", "--time=10", "--job-name=train"]
        self.training = self.cluster.sbatch(TRAINING_JOB, *options)
        self.follow_until("step 20")
        wait_for("the job runs", lambda: self.cluster.job(self.training)["state"] == "RUNNING")
        self.show("xce", "pools")

    def lose_host(self) -> bool:
        """Returns whether the job has resumed from its checkpoint on another host."""
        (victim,) = self.cluster.job(self.training)["hosts"]
        say(f"{victim} gets a spot notice.")
        self.pool.send_notice(victim, "spot interruption")
        saved = self.follow_until("warned").split()[-1]
        wait_for("the replacement", lambda: self.follow() and self.has_replacement())
        self.show("xce", "hosts")
        primary = f"c{self.cluster.status()['leader_id']}"
        say(f"{victim} and controller {primary[1:]}, the primary, die together.")
        self.cluster.kill(primary)
        self.pool.reclaim(victim)
        words = self.follow_until("attempt 2").split()
        return words[3] != victim and words[-1] == saved

    def has_replacement(self) -> bool:
        """No new host is needed if, on a slow machine, the short jobs have already ended."""
        hosts = self.cluster.query("hosts")["hosts"]
        up = [host for host in hosts if host["state"] == "UP"]
        return len(up) == MAXIMUM - 1 or len(self.cluster.lines("finished")) == SHORT_JOBS

    def job_states(self) -> set[str]:
        return {job["state"] for job in self.cluster.query("jobs")["jobs"]}

    def shrink(self) -> None:
        wait_for("the jobs' end", lambda: self.follow() and self.job_states() <= FINAL_STATES)
        say("The queue is empty, so idle hosts stop.")
        wait_for("an empty pool", lambda: self.follow() and not self.pool.phases())
        self.follow()
        self.show("xce", "jobs")
        self.show("xce", "pools")

    def problems(self) -> list[str]:
        finished = collections.Counter(self.cluster.lines("finished"))
        names = ["train", *(f"short-{number + 1}" for number in range(SHORT_JOBS))]
        problems = [
            f"{name} finished {finished[name]} times" for name in names if finished[name] != 1
        ]
        problems += [f"a job is {state}" for state in self.job_states() - {"COMPLETED"}]
        if self.pool.status()["started"] != len(self.pool.hosts("start")):
            problems.append("XCE and the provider have counted different numbers of starts")
        return problems + self.pool.broken_promises()

    def summarize(self) -> None:
        status = self.pool.status()
        actual_s = sum(e.time_s if e.action == "stop" else -e.time_s for e in self.pool.events())
        print(f"The job resumed from its checkpoint, and all {SHORT_JOBS + 1} jobs finished once.")
        print(
            f"The provider's own records show {status['started']} instances. None was started "
            f"twice, none is left,\nand at most {self.pool.peak()} existed at a time, "
            f"with a maximum of {MAXIMUM}."
        )
        print(
            f"Cost: {status['cost']:.2f} for {status['host_ms'] / 1000:.0f} host-seconds "
            f"at {PRICE} per hour. The provider counted {actual_s:.0f} host-seconds."
        )


def play(cluster: Cluster) -> int:
    cluster.start()
    cluster.start_scheduler("scheduler")
    say("Three controllers and a scheduler are up, with TLS. There are no hosts.")
    demo = Demo(cluster)
    demo.grow()
    resumed = demo.lose_host()
    demo.shrink()
    problems = demo.problems() + ([] if resumed else ["the job did not resume on another host"])
    if problems:
        raise AssertionError("; ".join(problems))
    demo.summarize()
    return 0


def main() -> int:
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda received, _: sys.exit(128 + received))
    with contextlib.closing(Cluster(controllers=3)) as cluster:
        try:
            return play(cluster)
        except AssertionError as error:
            print(f"{cluster.log_tails()}\nFAILED: {error}")
            return 1


if __name__ == "__main__":
    sys.exit(main())
