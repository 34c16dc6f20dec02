"""Generates sequences of sacctmgr changes, submissions and queries. Each has its own names.

They avoid the differences that docs/slurm/administration.md lists: every QOS has DenyOnLimit and
limits other things than the associations do, every job names its time limit, and no list of QOS is
set below an account that gets QOS+= or QOS-=.
"""

import random

USER = "nobody"
STEPS = 14
PARTITIONS = ("normal", "short")
# The values that each limit takes, besides -1.
Limits = dict[str, tuple[str, ...]]
PARTITION_LIMITS: Limits = {
    "MaxJobs=": ("0", "1", "3"),
    "MaxSubmitJobs=": ("0", "2", "3", "5"),
    "MaxTRES=cpu=": ("2", "4"),
    "MaxWall=": ("3", "6"),
    "GrpTRES=cpu=": ("3", "6"),
}
ACCOUNT_LIMITS: Limits = PARTITION_LIMITS | {
    "MaxTRESMins=cpu=": ("8", "20"),
    "GrpSubmitJobs=": ("2", "4"),
}
QOS_LIMITS: Limits = {
    "MaxTRESPerUser=node=": ("1", "2"),
    "GrpTRES=mem=": ("300", "2G"),
    "MaxTRESMins=node=": ("4", "9"),
    "MaxJobsPerUser=": ("1", "2"),
}
ASSOCIATION_COLUMNS = (
    "account,user,partition,maxjobs,maxsubmit,maxtres,maxwall,maxtresmins,grptres,grpsubmit,qos"
)
QOS_COLUMNS = "name,flags,maxtrespu,grptres,maxtresmins,maxjobspu"


class Sequence:
    """The commands of one seed. USER submits only where it has an association."""

    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.top, self.account, self.qos = f"top{seed}", f"sub{seed}", f"qos{seed}"
        self.other_qos = f"alt{seed}"
        self.partitions: set[str] = set()  # of USER's associations; "" covers the others
        self.has_jobs = False
        self.has_relative_lists = seed % 2 == 0

    def typed(self, name: str) -> str:
        """Slurm ignores the case of accounts and QOS."""
        return name.upper() if self.random.random() < 0.25 else name

    def settings(self, limits: Limits, *, may_remove: bool = True) -> str:
        keys = self.random.sample(sorted(limits), self.random.randint(1, 2))
        removal = ("-1",) if may_remove else ()
        return " ".join(key + self.random.choice(limits[key] + removal) for key in keys)

    def add_member(self) -> str:
        missing = sorted({"", *PARTITIONS} - self.partitions)
        if not missing:
            return self.change_member()
        added = [self.random.choice(missing)]
        if added[0] and set(PARTITIONS) <= set(missing) and self.random.random() < 0.3:
            added = list(PARTITIONS)
        self.partitions.update(added)
        where = f" partition={','.join(added)}" if added[0] else ""
        limits = self.settings(PARTITION_LIMITS, may_remove=False)
        return f"sacctmgr -i add user {USER} account={self.account}{where} {limits}"

    def change_member(self) -> str:
        where = self.random.choice(["", *(f" partition={p}" for p in sorted(self.partitions))])
        limits = self.settings(PARTITION_LIMITS)
        return f"sacctmgr -i modify user {USER} where account={self.account}{where} set {limits}"

    def remove_member(self) -> str:
        named = sorted(self.partitions - {""})
        if len(self.partitions) < 2 or self.has_jobs:  # Slurm refuses, or keeps the association
            return self.change_member()
        partition = self.random.choice(named)
        self.partitions.remove(partition)
        return f"sacctmgr -i delete user {USER} account={self.account} partition={partition}"

    def change_account(self) -> str:
        account = self.random.choice([self.top, self.account])
        return (
            f"sacctmgr -i modify account {self.typed(account)} set {self.settings(ACCOUNT_LIMITS)}"
        )

    def change_qos_list(self) -> str:
        other = self.typed(self.other_qos)
        changes = [(self.top, f"={self.qos},{other}"), (self.top, f"={self.qos}")]
        if self.has_relative_lists:
            changes += [(self.top, f"+={other}"), (self.top, f"-={other}")] * 2
        else:
            changes += [(self.account, change) for _, change in changes]
        account, change = self.random.choice(changes)
        return f"sacctmgr -i modify account {self.typed(account)} set qos{change}"

    def change_qos(self) -> str:
        return f"sacctmgr -i modify qos {self.typed(self.qos)} set {self.settings(QOS_LIMITS)}"

    def submit(self) -> str:
        self.has_jobs = True
        pick = self.random.choice
        partition = pick(PARTITIONS if "" in self.partitions else sorted(self.partitions))
        qos = self.typed(pick([self.qos, self.qos, self.other_qos]))
        return (
            f"sbatch -H -o /dev/null -A {self.typed(self.account)} -q {qos} -p {partition} "
            f"-N{pick([1, 1, 2])} -c{pick([1, 1, 2, 4])} -t{pick([1, 2, 5, 8])} --wrap true"
        )

    def queries(self) -> list[str]:
        accounts = f"account={self.top},{self.account}"
        return [
            f"sacctmgr -nP show assoc {accounts} format={ASSOCIATION_COLUMNS}",
            f"sacctmgr -nP show qos {self.qos} format={QOS_COLUMNS}",
            f"squeue -h -A {self.typed(self.account)} -o %a|%q|%P|%l|%D|%C",
        ]


def generate(seed: int) -> list[str]:
    """Returns the commands, each of which is a list of words without quotes."""
    one = Sequence(seed)
    commands = [
        f"sacctmgr -i add qos {one.qos},{one.other_qos} Flags=DenyOnLimit",
        f"sacctmgr -i add account {one.top} qos={one.qos}",
        f"sacctmgr -i add account {one.account} parent={one.top}",
        one.add_member(),
    ]
    changes = [one.add_member, one.change_member, one.remove_member]
    changes += [one.change_account, one.change_qos, one.change_qos_list]
    for step in range(STEPS):
        submissions = [one.submit] * (5 if step >= STEPS // 3 else 0)
        commands.append(one.random.choice(changes + submissions)())
        if " qos+=" in commands[-1] or " qos-=" in commands[-1]:
            commands.append("scontrol reconfigure")  # until then, Slurm enforces the former list
    return commands + one.queries()
