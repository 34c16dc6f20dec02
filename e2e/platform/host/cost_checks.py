"""Measures the CPU time of a short job on cgroup v2 and on cgroup v1.

The machine's clock counts instructions, so the results do not depend on the physical machine's
load. They are not the times of real hardware, and only their ratios are meaningful.
"""

import statistics

from deploy import INSTALL_TIMEOUT_S, as_user
from host import Host
from machine import CheckError

MAX_RATIO = 1.2
TASKS = 128
ROUNDS = 3
# The worker's `cpus`. With one, which is what the machine has, v2 also gives each job a cpuset.
# With few, nearly every job is brief enough for v1 to reuse its cgroups.
SLOTS = (1, 4, 64)
# Prints the machine's busy time in units of 10 ms. The pause includes the kernel's deferred work.
TIMED = """
busy() {{ read -r up idle < /proc/uptime; now=$((10#${{up/./}} - 10#${{idle/./}})); }}
busy; before=$now; {command} > /dev/null; sleep 1; busy; echo $((now - before))
"""


def _busy_ms(host: Host, command: str) -> int:
    script = TIMED.format(command=as_user("ann", command))
    return 10 * int(host.sh(script, INSTALL_TIMEOUT_S).split()[-1])


def _array_ms(host: Host, tasks: int) -> int:
    submit = f"xce submit --quiet --memory 16 --array 1-{tasks} -o /dev/null -- /bin/true"
    return _busy_ms(host, f"xce wait --quiet $({submit})")


def _costs_per_task_ms(host: Host) -> dict[int, float]:
    """Returns the median cost for each number of slots, without that of the two commands."""
    host.until(as_user("ann", "xce run --quiet -- true"))  # the machine has only just booted
    costs = {}
    for slots in SLOTS:
        host.configure(cpus=slots)
        _array_ms(host, 2)  # fills the caches
        fixed_ms = _array_ms(host, 2)
        rounds_ms = [_array_ms(host, TASKS + 2) for _ in range(ROUNDS)]
        costs[slots] = (statistics.median(rounds_ms) - fixed_ms) / TASKS
    return costs


def short_job_cost(host: Host) -> None:
    """A short job costs at most 20% more CPU time on cgroup v2 than on v1. Prints the ratios."""
    with host.on_cgroup_v1():
        v1 = _costs_per_task_ms(host)
    v2 = _costs_per_task_ms(host)
    xargs_ms = _busy_ms(host, f"seq {TASKS} | xargs -n 1 -P 64 /bin/true") / TASKS
    print(f"  xargs: {xargs_ms:.1f} ms per task")
    for slots in SLOTS:
        ratio = v2[slots] / v1[slots]
        print(f"  {slots:2} slots: v1 {v1[slots]:.1f} ms, v2 {v2[slots]:.1f} ms, ratio {ratio:.2f}")
    if any(v2[slots] > MAX_RATIO * v1[slots] for slots in SLOTS):
        raise CheckError(f"a job costs more than {MAX_RATIO} times as much on cgroup v2 as on v1")
