"""The differences in sizes that docs/slurm/differences.md lists.

A rule says where the value that model.py computes replaces Slurm's. No rule sees XCE's answer.
"""

import dataclasses
from collections.abc import Callable

import options
from case import Case
from model_job import HOST_CPUS
from observe import Answer
from options import GPU_OPTIONS, by_name, counts

GPU_VALUES = ("CUDA_VISIBLE_DEVICES", "SLURM_GPUS_ON_NODE", "SLURM_STEP_GPUS", "SLURM_JOB_GPUS")
# What cannot differ merely because a job or step has other sizes, unless only one of them runs.
INDEPENDENT = """
    SLURM_CPUS_PER_TASK SLURM_MEM_PER_NODE SLURM_MEM_PER_CPU SLURM_MEM_PER_GPU SLURM_GPUS_PER_NODE
    SLURM_GPUS_PER_TASK SLURM_CPUS_PER_GPU SLURM_OVERCOMMIT SLURM_JOB_NAME SLURM_JOB_PARTITION
    SLURM_EXPORT_ENV FOO BAR stack files umask states
""".split()


@dataclasses.dataclass
class Difference:
    """One value that differs, with what the rules need to know about it."""

    case: Case
    part: str  # "job", "step0" and so on; "" for the submission as a whole
    name: str
    slurm: Answer
    model: Answer

    @property
    def job(self) -> dict[str, str]:
        return options.of_job(self.case)

    @property
    def step(self) -> dict[str, str]:
        """The options of the srun that the value belongs to."""
        if self.part.startswith("step"):
            return by_name(self.case.steps[int(self.part[4:])])
        return self.job if self.case.tool == "srun" else {}

    def values(self, name: str) -> tuple[str, str]:
        """Slurm's and the model's value of a name in the same part."""
        key = f"{self.part}.{name}" if self.part else name
        return self.slurm.get(key, ""), self.model.get(key, "")

    @property
    def follows_from_sizes(self) -> bool:
        """Whether other numbers of tasks or CPUs can explain the difference."""
        ran = (answer.get(f"{self.part or 'job'}.tasks") for answer in (self.slurm, self.model))
        return self.name not in INDEPENDENT or not all(ran)


def _steps_see_exclusive_gpus(d: Difference) -> bool:
    asks = any(name in GPU_OPTIONS for name in d.job)
    missing = d.name in GPU_VALUES and not d.values(d.name)[0] and all(d.values("tasks"))
    return missing and "exclusive" in d.job and not asks


def _task_counts_disagree(d: Difference) -> bool:
    job = d.job
    if not d.follows_from_sizes or d.model["result"] == "refused":
        return False
    if "ntasks-per-gpu" in job and "ntasks" in d.step and "ntasks" not in job:
        slurm, model = d.values("tasks")
        return model == d.step["ntasks"] and slurm == d.slurm.get("job.SLURM_NTASKS") != model
    if d.model.get("job.SLURM_NTASKS") not in (job.get("ntasks"), None):
        return False
    if job.keys() >= {"ntasks", "ntasks-per-gpu"}:
        gpus = job.get("gpus", "0")
        return int(job["ntasks"]) != int(gpus) * int(job["ntasks-per-gpu"])
    if not job.keys() >= {"ntasks", "ntasks-per-node"}:
        return False
    tasks, per_node = int(job["ntasks"]), int(job["ntasks-per-node"])
    named = len(options.hosts(job.get("nodelist", "")))
    nodes = job.get("nodes", "").split("-")[-1] or str(max(tasks // per_node, named))
    return tasks != int(nodes) * per_node


def _overloads_no_host(d: Difference) -> bool:
    if not d.part.startswith("step") or "overcommit" in d.job | d.step or not d.follows_from_sizes:
        return False
    cpus = counts(d.slurm.get("job.SLURM_JOB_CPUS_PER_NODE", ""))
    tasks = counts(d.values("SLURM_STEP_TASKS_PER_NODE")[0])
    each = int(d.step.get("cpus-per-task", 1))
    pairs = zip(sorted(tasks, reverse=True), sorted(cpus, reverse=True), strict=False)
    return any(count * each > there for count, there in pairs)


def _keeps_mincpus(d: Difference) -> bool:
    cpus = counts(d.model.get("job.SLURM_JOB_CPUS_PER_NODE", ""))
    if {str(count) for count in cpus} != {d.job.get("mincpus")}:
        return False
    if "ntasks-per-socket" in d.job and d.name in ("SLURM_CPUS_ON_NODE", "SLURM_JOB_CPUS_PER_NODE"):
        return set(counts(d.values(d.name)[1])) == set(cpus)
    return "overcommit" in d.job and d.follows_from_sizes


def _binds_a_lone_task(d: Difference) -> bool:
    tasks = d.values("SLURM_STEP_TASKS_PER_NODE")[0].split(",")
    lone = any(count.partition("(")[0] == "1" for count in tasks)
    return d.name in GPU_VALUES and "gpu-bind" in d.step and (lone or d.step["gpu-bind"] == "none")


def _runs_despite_inherited_sizes(d: Difference) -> bool:
    """Slurm refuses the step only because of a value that it has from the job."""
    job, step = d.job, d.step
    if d.values("result") != ("refused", "ok"):
        return False
    nodes = len(counts(d.values("SLURM_STEP_TASKS_PER_NODE")[1]))
    on_fewer_nodes = nodes < int(d.model["job.SLURM_JOB_NUM_NODES"])
    counts_tasks = (job | step).keys() & {"ntasks", "ntasks-per-node"}
    causes = (
        # All the job's nodes, its total GPUs, or as many tasks as all its CPUs hold.
        on_fewer_nodes and "nodes" not in step and step.keys() & {"relative", "exclude"},
        on_fewer_nodes and "gpus" in job and "gpus" not in step,
        on_fewer_nodes and "cpus-per-task" in step and not counts_tasks,
        # The job's --gpus-per-node, which its --gres may have overridden, or --ntasks-per-gpu.
        "gpus-per-node" in job and step.get("gres") == "none",
        "gres" in job and int(job.get("gpus-per-node", 0)) > options.gpus_per_host(job),
        "ntasks-per-gpu" in job and step.keys() & {"ntasks-per-node", "gpus-per-task"},
    )
    return any(causes)


def _gets_the_gpus_it_asks_for(d: Difference) -> bool:
    """In Slurm, an inherited GPU option overrides the step's own."""
    step, job = d.step, d.job
    if d.name not in GPU_VALUES or d.values("result") != ("ok", "ok"):
        return False
    slurm, model = d.values("SLURM_GPUS_ON_NODE")
    if step.get("gres") == "none":
        return not model and bool(job.keys() & {"mem-per-gpu", "ntasks-per-gpu"})
    tasks = counts(d.values("SLURM_STEP_TASKS_PER_NODE")[1])
    asked = int(step.get("gpus", 0)) or int(step.get("gpus-per-task", 0)) * sum(tasks)
    inherits = bool(job.keys() & {"gpus-per-node", "gpus-per-task"})
    return inherits and slurm != model and model.isdigit() and int(model) * len(tasks) == asked


def _shares_all_cpus(d: Difference) -> bool:
    given = d.job | d.step
    shares = bool(d.step) and bool(given.keys() & {"overlap", "overcommit"})
    exact = bool(d.step.keys() & {"exact", "exclusive"})
    lenient = "overcommit" in given and exact and d.values("result") == ("refused", "ok")
    has = {str(count) for count in counts(d.model.get("job.SLURM_JOB_CPUS_PER_NODE", ""))}
    sees_all = d.name == "SLURM_CPUS_ON_NODE" and set(d.values(d.name)[1].split()) <= has
    return shares and ((sees_all and all(d.values("tasks"))) or lenient)


def _accepts_more_jobs(d: Difference) -> bool:
    job = d.job
    return d.slurm["result"] == "refused" and (
        ("exclusive" in job and job.get("mem-per-cpu") == "8000M")
        or (
            "overcommit" in job
            and int(job.get("ntasks-per-node", 1)) * int(job.get("cpus-per-task", 1)) > HOST_CPUS
        )
    )


def _splits_cpus_differently(d: Difference) -> bool:
    slurm, model = (answer.get("job.SLURM_JOB_CPUS_PER_NODE") for answer in (d.slurm, d.model))
    same_size = all(
        d.slurm.get(key) == d.model.get(key)
        for key in ("job.SLURM_NTASKS", "job.SLURM_JOB_NUM_NODES")
    )
    cyclic = d.job.get("distribution", "").startswith("cyclic")
    uneven = cyclic or bool(d.job.keys() & {"nodelist", "mincpus"})
    moved = slurm != model and sum(counts(slurm or "")) == sum(counts(model or ""))
    return uneven and same_size and moved and d.follows_from_sizes


def _sets_distribution(d: Difference) -> bool:
    return d.name == "SLURM_DISTRIBUTION" and not d.values(d.name)[0] and all(d.values("tasks"))


RULES: dict[str, Callable[[Difference], bool]] = {
    "steps see the GPUs of --exclusive": _steps_see_exclusive_gpus,
    "--ntasks wins over other task counts": _task_counts_disagree,
    "uneven CPU counts go to other hosts": _splits_cpus_differently,
    "--gpu-bind always applies": _binds_a_lone_task,
    "a step's options override inherited ones": lambda d: (
        _runs_despite_inherited_sizes(d) or _gets_the_gpus_it_asks_for(d)
    ),
    "more jobs are accepted": _accepts_more_jobs,
    "an impossible step is refused": lambda d: d.values("result") == ("waits", "refused"),
    "a step that shares CPUs shares all": _shares_all_cpus,
    "a step overloads no host": _overloads_no_host,
    "--mincpus always holds": _keeps_mincpus,
    "SLURM_DISTRIBUTION is set": _sets_distribution,
}
