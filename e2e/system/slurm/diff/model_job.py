"""Computes what XCE allocates to a generated job in the idle test site (docs/slurm/tasks.md)."""

import dataclasses
from math import ceil

import options
from options import Named, number

HOST_CPUS = 16
HOST_MEMORY_MB = 64000
HOST_GPUS = {1: 0, 2: 0, 3: 2, 4: 2}
FEATURES = {"small": [1, 2, 3], "big": [4]}
MANY = 1000


class Refused(Exception):
    """XCE refuses the job or step."""


@dataclasses.dataclass
class Sizes:
    """A job's options and what they imply. 0 means that a value is not set."""

    min_nodes: int
    max_nodes: int
    tasks: int
    tasks_per_node: int
    gpus_per_node: int
    gpus_per_task: int


@dataclasses.dataclass
class Allocation:
    tasks: int  # 0 if no option implies a number
    slots: list[int]  # tasks per host
    cpus: list[int]
    gpus: list[int]
    next_host: int = 0  # the first that a step tries


def require(condition: object) -> None:
    if not condition:
        raise Refused


def deal(room: list[int], tasks: int, each: int = 1) -> list[int]:
    """Gives each host one task, then up to `each` per round, and finally exceeds the room."""
    dealt = [0] * len(room)
    for limits, size in (([1] * len(room), 1), (room, each), ([MANY] * len(room), 1)):
        for _ in range(tasks):
            for i, limit in enumerate(limits):
                dealt[i] += max(
                    min(size - dealt[i] % size, limit - dealt[i], tasks - sum(dealt)), 0
                )
    return dealt


def _sizes(job: Named, named: list[int]) -> Sizes:
    nodes = job.get("nodes", "0").split("-")
    low, high = int(nodes[0]), int(nodes[-1])
    tasks, per_node = number(job, "ntasks"), number(job, "ntasks-per-node")
    low = max(low, len(named[: high or MANY]))
    if 0 < tasks < low:
        low = high = tasks
    if "contiguous" in job and len(named[:low]) > 1:
        low = max(low, named[-1] - named[0] + 1)
        require(low <= min(high or MANY, tasks or MANY))
    gpus = options.gpus_per_host(job), number(job, "gpus-per-task")
    return Sizes(max(low, 1), high, tasks, per_node, *gpus)


def _apply_gpus(job: Named, s: Sizes, of_srun: bool) -> None:
    total, per_gpu = number(job, "gpus"), number(job, "ntasks-per-gpu")
    require(not job.keys() >= {"cpus-per-gpu", "cpus-per-task"})
    require(not per_gpu or not job.keys() & {"gpus-per-task", "ntasks-per-node"})
    require(s.gpus_per_task <= (s.gpus_per_node or MANY) and s.min_nodes <= (total or MANY))
    if total and s.gpus_per_node:
        nodes, rest = divmod(total, s.gpus_per_node)
        require(not rest and s.min_nodes <= nodes <= min(s.max_nodes or MANY, s.tasks or MANY))
        s.min_nodes = s.max_nodes = nodes
    elif total and s.tasks_per_node and not (s.tasks or s.max_nodes or s.gpus_per_task):
        s.min_nodes = ceil(total / 2)
    if s.gpus_per_task and not s.tasks:
        require(of_srun or job.keys() & {"gpus", "nodes"})
        if "nodes" in job and not s.tasks_per_node:  # one task per host
            require(s.gpus_per_node in (0, s.gpus_per_task))
            require(total <= s.max_nodes * s.gpus_per_task)
    s.tasks = s.tasks or s.min_nodes * s.tasks_per_node
    s.tasks = s.tasks or per_gpu * (total or s.min_nodes * s.gpus_per_node)
    if s.gpus_per_task:
        require(total or s.tasks or ("nodes" in job and "cpus-per-task" not in job))
        fit = s.gpus_per_node // s.gpus_per_task
        s.tasks = s.tasks or total // s.gpus_per_task or s.min_nodes * (fit or 1)
        require(total in (0, s.tasks * s.gpus_per_task) and s.tasks >= s.min_nodes)
        if fit:
            require(s.tasks_per_node in (0, fit) and s.tasks >= fit)
            s.tasks_per_node, s.gpus_per_task = fit, 0
    elif total and not s.gpus_per_node:
        if not s.max_nodes and total in (s.tasks, 2 * s.tasks):
            s.gpus_per_task = total // s.tasks
        else:
            nodes = max(s.min_nodes, ceil(total / 2), ceil(s.tasks / (s.tasks_per_node or MANY)))
            require(nodes <= min(s.max_nodes or MANY, s.tasks or MANY, total))
            s.min_nodes = s.max_nodes = nodes
            s.gpus_per_node = ceil(total / nodes)
    s.tasks_per_node = s.gpus_per_node * per_gpu or s.tasks_per_node


def _candidates(job: Named, named: list[int]) -> list[int]:
    """The hosts that the job may use, in the order in which it gets them."""
    found = set(FEATURES.get(job.get("constraint", ""), HOST_GPUS))
    found -= set(options.hosts(job.get("exclude", "")))
    if job.keys() & options.GPU_OPTIONS:
        found = {host for host in found if HOST_GPUS[host]}
    require(found >= set(named))
    return named + sorted(found - set(named))


def _spread(tasks: int, nodes: int, room: int, fills: bool) -> list[int]:
    """The tasks per host, on more than `nodes` hosts if they do not fit."""
    slots: list[int] = []
    while left := tasks - sum(slots):
        hosts_left = max(nodes - len(slots), 1)
        slots.append(min(room, left - hosts_left + 1 if fills else left // hosts_left))
    return slots


def _least_cpus(job: Named, s: Sizes, each: int) -> int:
    """What --mincpus gives each host."""
    least = number(job, "mincpus")
    if not least or job.keys() & {"overcommit", "exclusive"}:
        return least
    require(least <= (s.tasks_per_node or MANY) * each)
    return 0 if "ntasks" in job else least // each * each


def allocate(job: Named, of_srun: bool) -> Allocation:
    """Raises Refused."""
    named = options.hosts(job.get("nodelist", ""))
    s = _sizes(job, named)
    if job.keys() & options.GPU_OPTIONS:
        _apply_gpus(job, s, of_srun)
    hosts = _candidates(job, named[: s.min_nodes])
    if "contiguous" in job:
        require(any(set(range(first, first + s.min_nodes)) <= set(hosts) for first in hosts))
    nodes = max(s.min_nodes, min(s.max_nodes, len(hosts), s.tasks or MANY))
    if not s.tasks and s.tasks_per_node:
        s.max_nodes, s.tasks = nodes, nodes * s.tasks_per_node

    each = number(job, "cpus-per-gpu") * s.gpus_per_task or number(job, "cpus-per-task") or 1
    usable = min(HOST_CPUS, HOST_MEMORY_MB // options.megabytes(job.get("mem-per-cpu", "1")))
    cyclic = job.get("distribution", "").startswith("cyclic")
    fills = number(job, "mincpus") // each <= 1 and not cyclic
    if job.keys() >= {"ntasks", "gpus"} and s.tasks % number(job, "gpus") == 0:
        fills = False
    least = max(_least_cpus(job, s, each), number(job, "cpus-per-gpu") * s.gpus_per_node)
    room = s.tasks_per_node or MANY
    if "overcommit" in job:
        require(s.tasks_per_node <= (number(job, "ntasks-per-socket") or MANY))
        nodes = nodes if s.max_nodes else max(nodes, ceil(s.tasks / room))
        slots = [1] * nodes
    else:
        if s.tasks_per_node and s.tasks > 1 and (s.tasks % room or s.tasks < s.min_nodes * room):
            room = ceil(s.tasks / max(s.min_nodes, ceil(s.tasks / room)))
        room = min(room, usable // each, number(job, "ntasks-per-socket") or MANY)
        room = min(room, 2 // s.gpus_per_task) if s.gpus_per_task else room
        slots = _spread(s.tasks or nodes, nodes, room, fills)
        if fills and nodes > s.min_nodes and s.tasks:  # the further hosts of a range get one task
            needed = _spread(s.tasks, s.min_nodes, room, fills)
            slots = deal(needed + [1] * (nodes - len(needed)), s.tasks)
        elif nodes > s.min_nodes:  # in a range, the first hosts get the remainder
            slots.sort(reverse=True)
        nodes = len(slots)
    require(nodes <= min(len(hosts), s.max_nodes or MANY) and least <= usable)

    cpus = [max(tasks * each, least) for tasks in slots]
    gpus = [s.gpus_per_node or tasks * s.gpus_per_task for tasks in slots]
    if "exclusive" in job:
        cpus, gpus = [HOST_CPUS] * nodes, [HOST_GPUS[host] for host in sorted(hosts[:nodes])]
    if least or job.keys() & {"exclusive", "overcommit"}:
        slots = _slots(job, s.tasks, cpus)
    return Allocation(s.tasks, slots, cpus, gpus)


def _slots(job: Named, tasks: int, cpus: list[int]) -> list[int]:
    """The tasks per host of a job whose CPUs do not follow from its tasks."""
    per_node = number(job, "ntasks-per-node")
    if per_node and tasks <= per_node * len(cpus) and tasks % per_node == 0:
        return [per_node] * len(cpus)
    room = [min(here // (number(job, "cpus-per-task") or 1), per_node or MANY) for here in cpus]
    return deal(room, tasks) if tasks else room
