"""Computes XCE's answer to a case about sizes, from its options alone.

The model does not decide what is right. Its values count only where a rule in accepted.py applies.
"""

from collections.abc import Iterable

import generate
import heterogeneous
import model_step
import options
from case import Case
from model_job import HOST_MEMORY_MB, Allocation, Refused, allocate, require
from observe import Answer
from options import Named, fold, number

KNOWN = {*generate.JOB, *generate.JOB_GPUS, *generate.PER_GPU, "gpu-bind"}
JOB_NAMES = {"sbatch": "job.sh", "salloc": "interactive", "srun": "probe"}
# Options that set the variable of the same name.
OF_STEPS = ("cpus-per-task", "ntasks-per-socket", "overcommit")
OF_JOBS = (
    "ntasks-per-node",
    "ntasks-per-gpu",
    "gpus",
    "gpus-per-node",
    "cpus-per-gpu",
    "distribution",
)
MEMORY = {"mem": "NODE", "mem-per-cpu": "CPU", "mem-per-gpu": "GPU"}


def covers(case: Case) -> bool:
    job = options.of_job(case)
    steps = {name for step in case.steps for name in options.by_name(step)}
    return (
        not (case.setup or case.exit_code or steps & generate.ENVIRONMENT.keys())
        and not (case.hooks or heterogeneous.covers(case))
        and not set(case.directives) & set(generate.DIRECTIVES)
        and job.keys() <= KNOWN
        and job.get("mem", "0") in generate.JOB["mem"][1]
    )


def _per_task(values: Iterable[object]) -> str:
    texts = [str(value) for value in values]
    return texts[0] if len(set(texts)) == 1 else " ".join(text or "-" for text in texts)


def _echo(given: Named, names: tuple[str, ...]) -> Answer:
    return {
        "SLURM_" + name.upper().replace("-", "_"): given[name].replace("*", "block") or "1"
        for name in given.keys() & names
    }


def _memory(given: Named) -> Answer:
    return {
        f"SLURM_MEM_PER_{MEMORY[name]}": str(options.megabytes(given[name]) or "")
        for name in given.keys() & MEMORY
    }


def _variables_of_srun(typed: Named, own_job: bool) -> Answer:
    """The variables that srun's options set."""
    found = _echo(typed, ("gpus", "gpus-per-node", "cpus-per-gpu", "ntasks-per-node"))
    return found | _memory(typed) if own_job else found


def _sizes(tasks: int, per_host: list[int]) -> Answer:
    return {
        "SLURM_NTASKS": str(tasks or ""),
        "SLURM_NPROCS": str(tasks or ""),
        "SLURM_NNODES": str(len(per_host)),
        "SLURM_TASKS_PER_NODE": fold(per_host),
    }


def _of_job(tool: str, job: Named, allocation: Allocation) -> Answer:
    found = {"tasks": "1", "stack": "8192000", "files": "900", "umask": "0022"}
    found |= _sizes(allocation.tasks, allocation.slots)
    found |= {
        "SLURM_JOB_NAME": JOB_NAMES[tool],
        "SLURM_JOB_PARTITION": "normal",
        "SLURM_JOB_NUM_NODES": str(len(allocation.cpus)),
        "SLURM_JOB_CPUS_PER_NODE": fold(allocation.cpus),
    }
    if tool != "srun":
        found |= _echo(job, OF_STEPS + OF_JOBS) | _memory(job)
        per_host = options.gpus_per_host(job)
        if tool == "salloc" and "gpus-per-task" in job and per_host:
            found["SLURM_NTASKS_PER_NODE"] = str(per_host // number(job, "gpus-per-task"))
    if tool == "sbatch":
        gpus = ",".join(map(str, range(allocation.gpus[0])))
        found |= {
            "HOSTNAME": "own",
            "TMPDIR": "/tmp",
            "SLURM_LOCALID": "0",
            "SLURM_NODEID": "0",
            "SLURM_CPUS_ON_NODE": str(allocation.cpus[0]),
            "SLURM_GPUS_ON_NODE": str(allocation.gpus[0] or ""),
            "SLURM_JOB_GPUS": gpus,
            "CUDA_VISIBLE_DEVICES": gpus,
        }
        if not job.keys() & MEMORY:
            found["SLURM_MEM_PER_CPU"] = "100"
    return found


def _of_tasks(step: Named, placed: model_step.Step, outer: Answer, added: Answer) -> Answer:
    ranks = model_step.ranks(step, placed.tasks)
    gpus = _per_task(
        ",".join(map(str, model_step.visible_gpus(step, local, placed.gpus[host])))
        for host, local in ranks
    )
    counted = number(step, "ntasks") or "ntasks-per-node" in step
    by_cpus = "cpus-per-task" in step and not counted
    default = "cyclic" if len(ranks) == len(placed.hosts) and not by_cpus else "block"
    distribution = step.get("distribution", default).replace("*", "block").partition("=")[0]
    found = outer | _echo(step, OF_STEPS)
    found |= {
        "tasks": str(len(ranks)),
        "TMPDIR": "/tmp",
        "SLURM_DISTRIBUTION": distribution,
        "SLURM_STEP_NUM_TASKS": str(len(ranks)),
        "SLURM_STEP_TASKS_PER_NODE": fold(placed.tasks),
        "SLURM_NODEID": _per_task(host for host, _ in ranks),
        "SLURM_LOCALID": _per_task(local for _, local in ranks),
        "SLURM_CPUS_ON_NODE": _per_task(placed.cpus[host] for host, _ in ranks),
        "SLURM_GPUS_ON_NODE": _per_task(placed.gpus[host] or "" for host, _ in ranks),
        "SLURM_STEP_GPUS": gpus,
        "CUDA_VISIBLE_DEVICES": gpus,
    }
    if "HOSTNAME" in outer:
        found["HOSTNAME"] = _per_task("other" if placed.hosts[host] else "own" for host, _ in ranks)
    per_node, nodes = number(step, "ntasks-per-node"), len(placed.hosts)
    holds = len(ranks) <= per_node * nodes
    if model_step.packs_freely(step):
        holds = number(step, "ntasks") <= per_node
    found |= {name: added[name] for name in added if holds or name != "SLURM_NTASKS_PER_NODE"}
    return found if "preserve-env" in step else found | _sizes(len(ranks), placed.tasks)


def _of_step(job: Named, typed: Named, allocation: Allocation, outer: Answer) -> Answer:
    """Advances `allocation.next_host`."""
    if per_node := outer.get("SLURM_NTASKS_PER_NODE"):
        job = job | {"ntasks-per-node": per_node}
    try:
        step = model_step.inherit(job, typed, allocation)
    except Refused:
        return {"result": "refused"}
    # These limit the step's CPUs even if it inherits them.
    typed = {name: step[name] for name in step if name.startswith("cpus-per-")} | typed
    each = number(job, "gpus-per-task")
    try:
        placed = model_step.lay_out(step, typed, allocation, each)
        cpus = min(allocation.cpus[host] for host in placed.hosts)
        memory_mb = options.megabytes(job.get("mem-per-cpu", "100")) * cpus
        if "mem" in job:
            memory_mb = options.megabytes(job["mem"]) or HOST_MEMORY_MB
        require(options.megabytes(typed.get("mem", "0")) <= memory_mb)
    except Refused:
        return {"result": "refused"}
    if each and placed.gpus == [tasks * each for tasks in placed.tasks]:
        step = {"gpus-per-task": str(each)} | step
    per_gpu = number(job, "ntasks-per-gpu")
    if placed.tasks == [gpus * per_gpu for gpus in placed.gpus]:
        step = step if "gpus-per-task" in step else {"ntasks-per-gpu": str(per_gpu)} | step
    allocation.next_host = placed.hosts[-1] + 1
    added = _variables_of_srun(typed, False)
    return _of_tasks(step, placed, outer, added) | {"result": "ok"}


def _of_own_step(job: Named, allocation: Allocation, outer: Answer) -> Answer:
    """The step of an srun that makes its own job."""
    settled = {"nodes", "nodelist", "exclude"}
    if "exclusive" not in job:
        settled |= {"gres", "gpus", "gpus-per-node"}
    step = {name: job[name] for name in job.keys() - settled} | {"ntasks": str(allocation.tasks)}
    sizes = {"ntasks", "ntasks-per-node", "cpus-per-task"}
    exact = "exclusive" in job and job.keys() & sizes
    exact = exact or job.keys() >= {"exclusive", "cpus-per-gpu"}
    placed = model_step.lay_out(step, {"exact": ""} if exact else {}, allocation)
    if "exclusive" not in job:
        placed.gpus = allocation.gpus
    found = _of_tasks(step, placed, outer, _variables_of_srun(job, True))
    if not job.keys() & {"distribution", "mem", "mem-per-cpu"}:
        del found["SLURM_DISTRIBUTION"]
    if not job.keys() & {"nodes", "nodelist"}:
        found |= _echo(job, ("ntasks-per-node",))
    return found


def predict(case: Case) -> Answer:
    job = options.of_job(case)
    try:
        require(len(job.keys() & MEMORY) < 2)
        allocation = allocate(job, case.tool == "srun")
        outer = _of_job(case.tool, job, allocation)
        parts = {"job": _of_own_step(job, allocation, outer) if case.tool == "srun" else outer}
    except Refused:
        return {"result": "refused"}
    for i, step in enumerate(case.steps):
        parts[f"step{i}"] = _of_step(job, options.by_name(step), allocation, outer)
    answer = {"result": "exit 0"}
    if case.tool == "sbatch":
        answer |= {"states": "COMPLETED/1:00:00", "files": "slurm-ID.out"}
    for part, values in parts.items():
        answer |= {f"{part}.{name}": value for name, value in values.items() if value}
    return answer
