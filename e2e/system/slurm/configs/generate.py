"""Generates a slurm.conf from a seed. Seed 0 has only what Slurm requires."""

import random

REQUIRED = "ClusterName=xce\nSlurmctldHost=login\nStateSaveLocation=/run/cluster/state\n"
TIMES = ("30", "90:00", "2:00:00", "1-12", "3-00:00:00")
# Each group has alternatives, of which a file has at most one.
CLUSTER = (
    ("JobRequeue=0", "JobRequeue=1"),
    ("KillWait=10", "KillWait=120"),
    ("KillOnBadExit=1",),
    ("WaitTime=60",),
    ("DefMemPerCPU=1000", "DefMemPerCPU=500", "DefMemPerNode=4000", "DefMemPerGPU=2000"),
    ("MaxMemPerCPU=2000", "MaxMemPerNode=8000"),
    (
        "SelectType=select/linear",
        "SelectType=select/cons_tres",
        "SelectType=select/cons_tres\nSelectTypeParameters=CR_Core",
        "SelectType=select/cons_tres\nSelectTypeParameters=CR_CPU_Memory",
    ),
    (
        "PreemptType=preempt/partition_prio\nPreemptMode=REQUEUE",
        "PreemptType=preempt/partition_prio\nPreemptMode=CANCEL",
    ),
    ("PreemptExemptTime=5",),
    ("PriorityType=priority/basic", "PriorityType=priority/multifactor"),
    ("PriorityWeightAge=1000", "PriorityWeightAge=10\nPriorityMaxAge=2-0"),
    ("PriorityWeightPartition=500",),
    ("PriorityWeightJobSize=100", "PriorityWeightJobSize=100\nPriorityFavorSmall=YES"),
    ("EnforcePartLimits=ALL", "EnforcePartLimits=ANY", "EnforcePartLimits=YES"),
    ("MaxArraySize=5000",),
    ("MaxJobCount=50000",),
    ("OverTimeLimit=10",),
    ("InactiveLimit=600",),
    ("PrivateData=jobs", "PrivateData=jobs,usage,users"),
    ("Licenses=matlab:4",),
    ("DisableRootJobs=YES",),
    ("SchedulerType=sched/builtin",),
    ("TaskPlugin=task/affinity", "TaskPlugin=task/cgroup"),
    ("PropagateResourceLimitsExcept=MEMLOCK",),
    ("ReturnToService=1", "ReturnToService=2"),
    ("TmpFS=/scratch",),
)
PARTITION = (
    tuple(f"MaxTime={time}" for time in (*TIMES, "INFINITE")),
    tuple(f"DefaultTime={time}" for time in ("10", "0:30", "15:00")),
    ("MaxNodes=2", "MaxNodes=UNLIMITED"),
    ("MinNodes=1", "MinNodes=2"),
    ("State=UP", "State=DOWN", "State=DRAIN", "State=INACTIVE"),
    ("PriorityTier=5", "Priority=7", "PriorityJobFactor=20"),
    ("OverSubscribe=EXCLUSIVE", "OverSubscribe=NO", "OverSubscribe=FORCE:2", "Shared=EXCLUSIVE"),
    ("Hidden=YES", "LLN=YES", "ExclusiveUser=YES", "OverTimeLimit=5"),
    ("RootOnly=YES", "AllowGroups=daemon"),
    ("AllowAccounts=lab,bio", "DenyAccounts=guests"),
    ("GraceTime=60",),
    ("PreemptMode=OFF", "PreemptMode=REQUEUE"),
    ("DefMemPerCPU=800", "DefMemPerNode=2000"),
    ("MaxMemPerCPU=4000", "MaxMemPerNode=6000"),
    ("TRESBillingWeights=CPU=2.0",),
)
NODE = (
    ("Feature=big", "Features=fast,new"),
    ("Weight=10", "Weight=500"),
    ("Gres=gpu:a100:2", "Gres=fpga:1"),
)


def generate(seed: int) -> dict[str, str]:
    """Returns slurm.conf and the files beside it, by name."""
    rng = random.Random(seed)

    def some(groups: tuple[tuple[str, ...], ...], chance: float) -> list[str]:
        return [rng.choice(group) for group in groups if seed != 0 and rng.random() < chance]

    lines = ["GresTypes=gpu,fpga"] if seed != 0 else []
    lines += some(CLUSTER, 0.25)
    lines.append(" ".join(["NodeName=DEFAULT CPUs=4 RealMemory=8000", *some(NODE, 0.15)]))
    lines += [" ".join([f"NodeName={name}", *some(NODE, 0.4)]) for name in ("n[1-2]", "n3")]
    # Slurm ignores ExclusiveUser on this line, while the import names it as a difference.
    if defaults := [one for one in some(PARTITION, 0.08) if one != "ExclusiveUser=YES"]:
        lines.append(" ".join(["PartitionName=DEFAULT", *defaults]))
    for start in ("a Default=YES Nodes=ALL", "b Nodes=n[2-3]"):
        lines.append(" ".join([f"PartitionName={start}", *some(PARTITION, 0.2)]))
    files = {"slurm.conf": REQUIRED + "\n".join(lines) + "\n"}
    if some((("",),), 0.5):
        files["cgroup.conf"] = f"ConstrainRAMSpace={rng.choice(('yes', 'no'))}\n"
    return files
