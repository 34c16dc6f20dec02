"""The fields that the manuals of Slurm 24.11 list for each command.

"Name/j" also has the letter j. A star marks a value whose length varies between runs, so that no
format may cut it.
"""

from typing import NamedTuple


class Field(NamedTuple):
    name: str
    letter: str
    varies: bool


def _fields(text: str) -> list[Field]:
    parts = ((word.rstrip("*").partition("/"), word.endswith("*")) for word in text.split())
    return [Field(name, letter, varies) for (name, _, letter), varies in parts]


JOBS = _fields("""
    Account/a AccrueTime* admin_comment AllocNodes* AllocSID* ArrayJobID/F ArrayTaskID/K AssocID*
    BatchFlag BatchHost/B BoardsPerNode BurstBuffer BurstBufferState Cluster ClusterFeature
    Command/o Comment/k Contiguous/O Container ContainerID Cores/I CoreSpec/X cpus-per-task
    cpus-per-tres Deadline DelayBoot Dependency/E DerivedEC EligibleTime* EndTime/e* ExcNodes/x
    exit_code Feature/f GroupID/G GroupName/g HetJobID HetJobIDSet HetJobOffset JobArrayID/i
    JobID/A* LastSchedEval* Licenses/W MaxCPUs MaxNodes MCSLabel mem-per-tres MinCpus/c MinMemory/m
    MinTime MinTmpDisk/d Name/j Network Nice/y NodeList/N NTPerBoard NTPerCore NTPerNode NTPerSocket
    NumCPUs/C NumNodes/D NumTasks* Origin OriginRaw OverSubscribe/h Partition/P PendingTime*
    PreemptTime Prefer Priority/p PriorityLong/Q Profile QOS/q Reason/r ReasonList/R Reboot
    ReqNodes/n ReqSwitch Requeue Reservation/v ResizeTime RestartCnt SchedNodes/Y* SCT/z
    SiblingsActive SiblingsActiveRaw SiblingsViable SiblingsViableRaw Sockets/H SPerBoard
    StartTime/S* State/T StateCompact/t STDERR STDIN STDOUT SubmitTime/V* system_comment Threads/J
    TimeLeft/L* TimeLimit/l TimeUsed/M* tres-alloc tres-bind tres-freq tres-per-job tres-per-node
    tres-per-socket tres-per-task UserID/U UserName/u Wait4Switch WCKey/w WorkDir/Z
""")
STEPS = _fields("""
    ArrayJobID ArrayTaskID Cluster Container ContainerID CPUFreq cpus-per-tres mem-per-tres Network
    Nodes/N NumCPUs NumTasks/A Partition/P StartTime/S* StepID/i StepName/j StepState TimeLimit/l
    TimeUsed/M* tres-bind tres-freq tres-per-node tres-per-socket tres-per-step tres-per-task
    UserID/U UserName/u
""")
HOSTS = _fields("""
    AllocMem AllocNodes/S Available/a Cluster/V Comment Cores/Y CPUs/c CPUsLoad/O* CPUsState/C
    DefaultTime/L Disk/d* Extra Features/f features_act/b FreeMem/e* Gres/G GresUsed Groups/g
    MaxCPUsPerNode/B Memory/m NodeAddr/o* NodeAI/A NodeAIOT/F NodeHost/n NodeList/N Nodes/D
    OverSubscribe/h Partition/P PartitionName/R Port* PreemptMode/M PriorityJobFactor/I
    PriorityTier/p Reason/E /i Root/r Size/s SocketCoreThread/z Sockets/X StateCompact/t StateLong/T
    StateComplete Threads/Z Time/l TimeStamp/H* User/u UserLong/U Version/v* Weight/w
""")
USAGE = _fields("""
    AveCPU* AveCPUFreq* AveDiskRead* AveDiskWrite* AvePages* AveRSS* AveVMSize* ConsumedEnergy
    MaxDiskRead* MaxDiskReadNode MaxDiskReadTask MaxDiskWrite* MaxDiskWriteNode MaxDiskWriteTask
    MaxPages* MaxPagesNode MaxPagesTask MaxRSS* MaxRSSNode MaxRSSTask MaxVMSize* MaxVMSizeNode
    MaxVMSizeTask MinCPU* MinCPUNode MinCPUTask NTasks ReqCPUFreq ReqCPUFreqGov ReqCPUFreqMax
    ReqCPUFreqMin TRESUsageInAve* TRESUsageInMax* TRESUsageInMaxNode* TRESUsageInMaxTask*
    TRESUsageInMin* TRESUsageInMinNode* TRESUsageInMinTask* TRESUsageInTot* TRESUsageOutAve*
    TRESUsageOutMax* TRESUsageOutMaxNode* TRESUsageOutMaxTask* TRESUsageOutMin* TRESUsageOutMinNode*
    TRESUsageOutMinTask* TRESUsageOutTot* JobID
""")
ACCOUNTING = USAGE + _fields("""
    Account AdminComment AllocCPUS AllocNodes AllocTRES AssocID* BlockID Cluster Comment Constraints
    ConsumedEnergyRaw Container CPUTime* CPUTimeRAW* DBIndex* DerivedExitCode Elapsed* ElapsedRaw*
    Eligible* End* ExitCode Extra FailedNode Flags GID Group JobIDRaw* JobName Layout Licenses
    McsLabel NCPUS NNodes NodeList Partition Planned* PlannedCPU* PlannedCPURAW* Priority QOS
    QOSRAW* QOSREQ Reason* ReqCPUS ReqMem ReqNodes ReqTRES Reservation ReservationId* Restarts
    SLUID* Start* State StdErr StdIn StdOut Submit* SubmitLine Suspended SystemComment SystemCPU*
    Timelimit TimelimitRaw TotalCPU* UID User UserCPU* WCKey WCKeyID WorkDir
""")
SHARES = _fields("""
    Account Cluster EffectvUsage* FairShare* GrpTRESMins GrpTRESRaw* ID* LevelFS* NormShares
    NormUsage* Partition RawShares RawUsage* TRESRunMins* User
""")
PRIORITIES = _fields("""
    NormAge/a Age/A NormAssoc/b Assoc/B Cluster/c NormFairShare/f* FairShare/F* JobID/i NormSize/j
    Size/J QOSName/n Nice/N Account/o NormPartition/p PartitionPoints/P NormQOS/q QOS/Q Partition/r
    Site/S NormTRES/t TRES/T User/u Priority/Y NormPriority/y*
""")
