"""Compares two answers, allowing for the differences listed in docs/slurm/differences.md."""

import dataclasses
import re
import shlex
from collections.abc import Callable

from case import Case, Options
from generate import LETTERS
from observe import Answer

NAMES = {letter: name for name, letter in LETTERS.items()} | {
    "tasks": "ntasks-per-node",
    "tasks-per-node": "ntasks-per-node",
    "cpus-per-t": "cpus-per-task",
}
HOST_CPUS = 16
GPU_OPTIONS = ("gres", "gpus", "gpus-per-node", "gpus-per-task")
GPU_VALUES = ("CUDA_VISIBLE_DEVICES", "SLURM_GPUS_ON_NODE", "SLURM_STEP_GPUS", "SLURM_JOB_GPUS")
# What cannot differ merely because a job or step has other sizes, unless only one of them runs.
INDEPENDENT = """
    SLURM_CPUS_PER_TASK SLURM_MEM_PER_NODE SLURM_MEM_PER_CPU SLURM_MEM_PER_GPU SLURM_GPUS_PER_NODE
    SLURM_GPUS_PER_TASK SLURM_CPUS_PER_GPU SLURM_OVERCOMMIT SLURM_JOB_NAME SLURM_JOB_PARTITION
    SLURM_EXPORT_ENV FOO BAR stack files umask states
""".split()


def by_name(options: Options) -> dict[str, str]:
    """The options by their long names."""
    found = {}
    for first, *rest in options:
        name, _, value = (
            first[2:].partition("=") if first[1:2] == "-" else (first[1:2], "", first[2:])
        )
        found[NAMES.get(name, name)] = value or "".join(rest[:1])
    return found


@dataclasses.dataclass
class Difference:
    """One value that differs, with what the rules need to know about it."""

    case: Case
    part: str  # "job", "step0" and so on; "" for the submission as a whole
    name: str
    slurm: Answer
    xce: Answer

    @property
    def job(self) -> dict[str, str]:
        lines = (
            shlex.split(line)[1:] for line in self.case.directives if line.startswith("#SBATCH ")
        )
        return by_name((*(tuple(words) for words in lines), *self.case.options))

    @property
    def step(self) -> dict[str, str]:
        """The options of the srun that the value belongs to."""
        if self.part.startswith("step"):
            return by_name(self.case.steps[int(self.part[4:])])
        return self.job if self.case.tool == "srun" else {}

    def values(self, name: str) -> tuple[str, str]:
        """Slurm's and XCE's value of a name in the same part."""
        key = f"{self.part}.{name}" if self.part else name
        return self.slurm.get(key, ""), self.xce.get(key, "")

    @property
    def follows_from_sizes(self) -> bool:
        """Whether other numbers of tasks or CPUs can explain the difference."""
        ran = (answer.get(f"{self.part or 'job'}.tasks") for answer in (self.slurm, self.xce))
        return self.name not in INDEPENDENT or not all(ran)


def _sets_more_variables(d: Difference) -> bool:
    slurm, xce = d.values(d.name)
    if d.name == "TMPDIR":  # Slurm sets it only for the first task of each host
        return set(slurm.split()) == {"-", xce}
    return d.name == "SLURM_DISTRIBUTION" and not slurm


def _keeps_limits_of_host(d: Difference) -> bool:
    ours = {"stack": ("8192000", "4194304"), "files": ("900", "700")}  # that the cases set
    return d.name in ours and not any(value in ours[d.name] for value in d.values(d.name))


def _steps_see_exclusive_gpus(d: Difference) -> bool:
    asks = any(name in GPU_OPTIONS for name in d.job)
    return d.name in GPU_VALUES and "exclusive" in d.job and not asks and not d.values(d.name)[0]


def _task_counts_disagree(d: Difference) -> bool:
    job = d.job
    if not d.follows_from_sizes or d.xce["result"] == "refused":
        return False
    if "ntasks-per-gpu" in job and "ntasks" in d.step and "ntasks" not in job:
        slurm, xce = d.values("tasks")
        return xce == d.step["ntasks"] and slurm == d.slurm.get("job.SLURM_NTASKS") != xce
    if d.xce.get("job.SLURM_NTASKS") not in (job.get("ntasks"), None):
        return False
    if job.keys() >= {"ntasks", "ntasks-per-gpu"}:
        gpus = job.get("gpus", "0")
        return int(job["ntasks"]) != int(gpus) * int(job["ntasks-per-gpu"])
    if not job.keys() >= {"ntasks", "ntasks-per-node"}:
        return False
    tasks, per_node = int(job["ntasks"]), int(job["ntasks-per-node"])
    nodes = job.get("nodes", "").split("-")[-1] or str(max(tasks // per_node, _named_hosts(job)))
    return tasks != int(nodes) * per_node


def _runs_all_implied_tasks(d: Difference) -> bool:
    """Slurm's srun counts its tasks before it knows the nodes, and then runs too few."""
    job = d.job
    if d.case.tool != "srun" or "ntasks" in job or d.values("tasks")[0] == "":
        return False
    nodes = int(d.xce.get("job.SLURM_NNODES", 0))
    gpus = nodes * int(d.xce.get("job.SLURM_GPUS_ON_NODE", "0").split()[0])
    implied = (
        int(job.get("ntasks-per-node", 0)) * nodes
        or int(job.get("ntasks-per-gpu", 0)) * gpus
        or (gpus // int(job["gpus-per-task"]) if "gpus-per-task" in job else 0)
    )
    slurm, xce = (int(tasks or 0) for tasks in d.values("tasks"))
    return d.follows_from_sizes and nodes > 1 and slurm < xce == implied


def _overloads_no_host(d: Difference) -> bool:
    if d.job.keys() >= {"ntasks-per-gpu", "cpus-per-task"} and "CPUS_" in d.name:
        allocated = _counts(d.slurm.get("job.SLURM_JOB_CPUS_PER_NODE", ""))
        return set(allocated) == {int(d.job["cpus-per-task"])}
    if not d.part.startswith("step") or "overcommit" in d.job | d.step or not d.follows_from_sizes:
        return False
    cpus = _counts(d.slurm.get("job.SLURM_JOB_CPUS_PER_NODE", ""))
    tasks = _counts(d.values("SLURM_STEP_TASKS_PER_NODE")[0])
    each = int(d.step.get("cpus-per-task", 1))
    pairs = zip(sorted(tasks, reverse=True), sorted(cpus, reverse=True), strict=False)
    return any(count * each > there for count, there in pairs)


def _keeps_mincpus(d: Difference) -> bool:
    cpus = _counts(d.xce.get("job.SLURM_JOB_CPUS_PER_NODE", ""))
    if {str(count) for count in cpus} != {d.job.get("mincpus")}:
        return False
    if "ntasks-per-socket" in d.job and d.name == "SLURM_CPUS_ON_NODE":
        return d.values(d.name)[1] == d.job["mincpus"]
    return "overcommit" in d.job and d.follows_from_sizes


def _drops_inherited_sizes(d: Difference) -> bool:
    inherits = d.case.tool == "sbatch" and any("export SLURM_N" in line for line in d.case.setup)
    return inherits and d.follows_from_sizes


def _gets_the_time_left(d: Difference) -> bool:
    state = d.slurm.get("states", "")
    waits = "limit MaxWall=10" in d.case.setup and state.startswith("PENDING")
    lowered = "time-min" in d.job and d.name == "states"
    # Slurm lowers the limit to --time-min if its backfill pass happens to start the job.
    if lowered and f"/{d.job['time-min']}:00" in state:
        return re.sub(r"/\S+", "", state) == re.sub(r"/\S+", "", d.xce.get("states", ""))
    ran = "job.tasks" in d.xce
    return "time" not in d.job and ran and (lowered or waits or state.startswith("DEADLINE"))


def _counts(text: str) -> list[int]:
    """Expands "2(x3),1"."""
    parts = re.findall(r"(\d+)(?:\(x(\d+)\))?", text)
    return [int(count) for count, times in parts for _ in range(int(times or 1))]


def _binds_a_lone_task(d: Difference) -> bool:
    counts = d.values("SLURM_STEP_TASKS_PER_NODE")[0].split(",")
    lone = any(count.partition("(")[0] == "1" for count in counts)
    return d.name in GPU_VALUES and "gpu-bind" in d.step and (lone or d.step["gpu-bind"] == "none")


def _runs_despite_inherited_sizes(d: Difference) -> bool:
    """Slurm refuses the step only because of a value that it has from the job."""
    job, step = d.job, d.step
    if d.values("result") != ("refused", "ok"):
        return False
    nodes = len(_counts(d.values("SLURM_STEP_TASKS_PER_NODE")[1]))
    on_fewer_nodes = nodes < int(d.xce["job.SLURM_JOB_NUM_NODES"])
    counts_tasks = (job | step).keys() & {"ntasks", "ntasks-per-node"}
    causes = (
        # All the job's nodes, its total GPUs, or as many tasks as all its CPUs hold.
        on_fewer_nodes and "nodes" not in step and step.keys() & {"relative", "exclude"},
        on_fewer_nodes and "gpus" in job and "gpus" not in step,
        on_fewer_nodes and "cpus-per-task" in step and not counts_tasks,
        # The job's --gpus-per-node, which its --gres may have overridden, or --ntasks-per-gpu.
        "gpus-per-node" in job and step.get("gres") == "none",
        "gres" in job and int(job.get("gpus-per-node", 0)) > _gres_count(job["gres"]),
        "ntasks-per-gpu" in job and step.keys() & {"ntasks-per-node", "gpus-per-task"},
    )
    return any(causes)


def _gets_the_gpus_it_asks_for(d: Difference) -> bool:
    """In Slurm, an inherited GPU option overrides the step's own."""
    step, job = d.step, d.job
    if d.name not in GPU_VALUES or d.values("result") != ("ok", "ok"):
        return False
    slurm, xce = d.values("SLURM_GPUS_ON_NODE")
    if step.get("gres") == "none":
        return not xce and bool(job.keys() & {"mem-per-gpu", "ntasks-per-gpu"})
    tasks = _counts(d.values("SLURM_STEP_TASKS_PER_NODE")[1])
    asked = int(step.get("gpus", 0)) or int(step.get("gpus-per-task", 0)) * sum(tasks)
    inherits = bool(job.keys() & {"gpus-per-node", "gpus-per-task"})
    return inherits and slurm != xce and xce.isdigit() and int(xce) * len(tasks) == asked


def _gres_count(text: str) -> int:
    return int(text.partition(":")[2] or 1)


def _shares_all_cpus(d: Difference) -> bool:
    options = d.job | d.step
    shares = bool(d.step) and bool(options.keys() & {"overlap", "overcommit"})
    exact = bool(d.step.keys() & {"exact", "exclusive"})
    lenient = "overcommit" in options and exact and d.values("result") == ("refused", "ok")
    has = {str(count) for count in _counts(d.xce.get("job.SLURM_JOB_CPUS_PER_NODE", ""))}
    sees_all = d.name == "SLURM_CPUS_ON_NODE" and set(d.values(d.name)[1].split()) <= has
    return shares and (sees_all or lenient)


def _accepts_more_jobs(d: Difference) -> bool:
    job = d.job
    return d.slurm["result"] == "refused" and (
        job.get("mem") == "1.5G"
        or job.get("time") == "5m"
        or job.get("partition") == "normal,short"
        or ("exclusive" in job and job.get("mem-per-cpu") == "8000M")
        or (
            "overcommit" in job
            and int(job.get("ntasks-per-node", 1)) * int(job.get("cpus-per-task", 1)) > HOST_CPUS
        )
    )


def _splits_cpus_differently(d: Difference) -> bool:
    slurm, xce = (answer.get("job.SLURM_JOB_CPUS_PER_NODE") for answer in (d.slurm, d.xce))
    same_size = all(
        d.slurm.get(key) == d.xce.get(key)
        for key in ("job.SLURM_NTASKS", "job.SLURM_JOB_NUM_NODES")
    )
    cyclic = d.job.get("distribution", "").startswith("cyclic")
    uneven = cyclic or bool(d.job.keys() & {"nodelist", "mincpus"})
    moved = slurm != xce and sum(_counts(slurm or "")) == sum(_counts(xce or ""))
    return uneven and same_size and moved and d.follows_from_sizes


def _named_hosts(job: dict[str, str]) -> int:
    return {"": 0, "n2": 1}.get(job.get("nodelist", ""), 2)


RULES: dict[str, Callable[[Difference], bool]] = {
    "more variables are set": _sets_more_variables,
    "limits that are not propagated are the host's": _keeps_limits_of_host,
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
    "a job does not inherit the sizes of another": _drops_inherited_sizes,
    "a job gets the time that is left": _gets_the_time_left,
    "srun runs all the tasks that its options imply": _runs_all_implied_tasks,
    "a step overloads no host": _overloads_no_host,
    "--mincpus always holds": _keeps_mincpus,
    "a value in --export overrides the shell's": lambda d: d.values(d.name) == ("shell", "given"),
}


def differences(
    case: Case, slurm: Answer, xce: Answer
) -> tuple[dict[str, tuple[str, str]], set[str]]:
    """Returns Slurm's and XCE's values that no rule covers, and the rules that applied."""
    unexpected, applied = {}, set()
    for key in sorted(slurm.keys() | xce.keys()):
        if slurm.get(key, "") == xce.get(key, ""):
            continue
        part, _, name = key.rpartition(".")
        difference = Difference(case, part, name, slurm, xce)
        if rule := next((rule for rule, covers in RULES.items() if covers(difference)), None):
            applied.add(rule)
        else:
            unexpected[key] = slurm.get(key, ""), xce.get(key, "")
    return unexpected, applied
