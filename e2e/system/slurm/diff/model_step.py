"""Computes where XCE runs the tasks of a generated step (docs/slurm/tasks.md)."""

import dataclasses
from math import ceil

import options
from model_job import MANY, Allocation, deal, require
from options import GPU_OPTIONS, Named, number


@dataclasses.dataclass
class Step:
    """The lists have an entry for each of the step's hosts."""

    hosts: list[int]  # positions in the job's allocation
    tasks: list[int]
    cpus: list[int]
    gpus: list[int]


def inherit(job: Named, typed: Named, allocation: Allocation) -> Named:
    """A step's own options, and those that it has from its job."""
    names = {"ntasks-per-node", "overcommit", "distribution", "cpus-per-gpu", "cpus-per-task"}
    if typed.get("gres") == "none" and "cpus-per-gpu" in job:
        require("gpus" not in job)
        typed = {name: typed[name] for name in typed.keys() - {"gres"}}
        names |= {"gpus-per-task", "ntasks-per-gpu"}
    elif not typed.keys() & GPU_OPTIONS:
        names |= GPU_OPTIONS | {"ntasks-per-gpu"}
    found = {name: job[name] for name in names & job.keys()}
    if "gpus-per-node" in found:  # which is in a variable, unlike --gres
        found.pop("gres", None)
    recounts = "ntasks-per-node" in found | typed and "nodes" in typed
    found |= {"ntasks": "0" if recounts else str(allocation.tasks)} | typed
    if recounts and "ntasks" not in typed and allocation.tasks:
        found["nodes"] = str(min(number(typed, "nodes"), allocation.tasks))
    if 0 < number(typed, "gpus") == number(found, "ntasks") * number(job, "gpus-per-task"):
        found["gpus-per-task"] = job["gpus-per-task"]
    return found


def _candidates(step: Named, count: int, first: int) -> list[int]:
    """The job's hosts that the step may use, beginning with the one that it names."""
    require("relative" not in step or not step.keys() & {"nodelist", "exclude"})
    hosts = list(range(1 if "exclude" in step else number(step, "relative"), count))
    named = {"$FIRST": [0], "$LAST": [count - 1]}.get(step.get("nodelist", ""), [])
    require(hosts and set(named) <= set(hosts))
    if "relative" not in step:
        hosts.sort(key=lambda host: host < first)
    return named + [host for host in hosts if host not in named]


def packs_freely(step: Named) -> bool:
    """Whether the step fills the hosts beyond --ntasks-per-node."""
    packs = step.get("distribution", "").endswith(",pack")
    return packs and not step.keys() & {"nodes", "overcommit"}


def _place(step: Named, job: Allocation) -> tuple[list[int], list[int]]:
    """The hosts, and the number of tasks on each."""
    hosts = _candidates(step, len(job.cpus), job.next_host)
    tasks, per_node = number(step, "ntasks"), number(step, "ntasks-per-node")
    each, gpus_each = number(step, "cpus-per-task"), number(step, "gpus-per-task")
    distribution = step.get("distribution", "")
    packs = distribution.endswith(",pack")
    nodes = min(number(step, "nodes") or len(hosts), tasks or MANY)
    least = nodes if "nodes" in step else 1
    require(nodes <= len(hosts))
    if tasks not in (0, nodes * per_node):
        per_node = 0
    tasks = tasks or nodes * per_node
    if packs_freely(step):
        per_node = 0
    if not tasks:
        require(all(job.cpus[host] >= each for host in hosts[:nodes]))
        tasks = sum(max(job.cpus[host] // each, 1) for host in hosts[:nodes]) if each else nodes
    room = [MANY if "overcommit" in step else cpus // (each or 1) for cpus in job.cpus]
    if gpus_each:
        room = [min(fit, gpus // gpus_each) for fit, gpus in zip(room, job.gpus, strict=True)]
    size = 2 if distribution == "plane=2" else 1
    if packs and "overcommit" not in step:
        size = MANY
        nodes = least if len(set(job.cpus)) == 1 else nodes
        while (
            nodes < len(hosts)
            and sum(min(room[h], per_node or MANY) for h in hosts[:nodes]) < tasks
        ):
            nodes += 1
    hosts = sorted(hosts[: min(nodes, tasks)])
    room = [room[host] for host in hosts]
    require(all(room) and sum(room) >= tasks)
    if sum(min(fit, per_node) for fit in room) >= tasks:
        room = [min(fit, per_node) for fit in room]
    elif "overcommit" in step and size == 1:
        room, size = [job.cpus[host] for host in hosts], MANY if packs else 1
    return hosts, deal(room, tasks, size)


def lay_out(step: Named, typed: Named, job: Allocation, job_gpus_per_task: int = 0) -> Step:
    """`step` includes the inherited options. Raises Refused."""
    require(not typed.keys() >= {"exclusive", "overlap"})
    hosts, tasks = _place(step, job)
    gpus = has = [job.gpus[host] for host in hosts]
    if step.keys() & {"gres", "gpus-per-node"}:
        gpus = [options.gpus_per_host(step)] * len(hosts)
    elif "gpus-per-task" in step:
        gpus = [count * number(step, "gpus-per-task") for count in tasks]
    elif "gpus" in step:
        gpus = deal(has, number(step, "gpus"))
        if job_gpus_per_task and not all(gpus):
            gpus = [count * job_gpus_per_task for count in tasks]
    gets = [min(pair) for pair in zip(gpus, has, strict=True)]
    require(gets == gpus or not typed.keys() & GPU_OPTIONS)
    cpus = [job.cpus[host] for host in hosts]
    exact = typed.keys() & {"exact", "exclusive", "cpus-per-task", "cpus-per-gpu"}
    if exact and not step.keys() & {"overlap", "overcommit"}:
        for_gpus = ceil(number(step, "cpus-per-gpu") * gets[-1] / tasks[-1])
        for_gpus = min(for_gpus, *(there // n for there, n in zip(cpus, tasks, strict=True)))
        cpus = [count * (number(step, "cpus-per-task") or for_gpus or 1) for count in tasks]
    return Step(hosts, tasks, cpus, gets)


def ranks(step: Named, tasks: list[int]) -> list[tuple[int, int]]:
    """Each task's host and its number on that host, in the order of the ranks."""
    size = {"cyclic": 1, "plane=2": 2}.get(step.get("distribution", "").split(":")[0], MANY)
    places = ((host, local) for host, count in enumerate(tasks) for local in range(count))
    return sorted(places, key=lambda place: place[1] // size)


def visible_gpus(step: Named, local: int, count: int) -> list[int]:
    """The GPUs of a task, out of the step's `count` on its host."""
    kind, _, value = step.get("gpu-bind", "").partition(":")
    for name, implied in (("ntasks-per-gpu", "single"), ("gpus-per-task", "per_task")):
        if not kind and name in step:
            kind, value = implied, step[name]
    if count < 2 or not value:
        return list(range(count))
    if kind == "single":
        return [local // int(value) % count]
    if kind == "per_task":
        return sorted({(local * int(value) + i) % count for i in range(int(value))})
    entries = value.split(",")
    entry = int(entries[local % len(entries)], 0)
    return [entry] if kind == "map_gpu" else [gpu for gpu in range(count) if entry >> gpu & 1]
