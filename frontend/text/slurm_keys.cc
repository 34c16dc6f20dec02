#include "frontend/text/slurm_keys.h"

#include <map>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"

namespace xce::cli {
namespace {

constexpr SlurmKeys::Effect kConverted = SlurmKeys::kConverted, kByHand = SlurmKeys::kByHand,
                            kNoEquivalent = SlurmKeys::kNoEquivalent,
                            kNoEffect = SlurmKeys::kNoEffect, kOptions = SlurmKeys::kOptions;

constexpr char kOfDaemons[] = "concerns only Slurm's own daemons";
constexpr char kAlways[] = "XCE always behaves like this";
constexpr char kOfAccounting[] = "the controllers keep the accounting records";
constexpr char kOfRounds[] = "the scheduler runs after every change, and needs no tuning";
constexpr char kFilterDefault[] = "use a submit filter to set this default";
constexpr char kEventStream[] = "watch the event stream at /api/v1/events instead";
constexpr char kNoBurstBuffers[] = "XCE has no burst buffers; make the job script copy its files";
constexpr char kOneCluster[] = "XCE has only one cluster";
constexpr char kNeighboringCpus[] =
    "each task gets neighboring CPUs; use srun --cpu-bind for others";

// Keys that Slurm accepts only for old files are included.
constexpr SlurmKeys kSlurmKeys[] = {
    // ---- The cluster
    {"",
     "SerializerParameters SerializerPlugins SlurmrestdHttpAuthParameters SlurmrestdParameters "
     "SlurmstepdParameters",
     kNoEffect, kOfDaemons},
    {"", "DefRuntimePlugin", kNoEquivalent, "jobs choose a container with --container-image"},
    {"", "DefSegmentSize", kNoEquivalent, kFilterDefault},
    {"", "RelayIODefaultEnabled RelayIOParameters RelayIOPlugin", kNoEquivalent,
     "a job's output goes only to its files", "NO"},
    {"",
     "DefMemPerCPU DefMemPerNode JobRequeue KillOnBadExit KillWait Licenses MaxMemPerCPU NodeName "
     "NodeSet PartitionName "
     "PreemptExemptTime PreemptMode PreemptType PriorityDecayHalfLife PriorityFavorSmall "
     "PriorityMaxAge PriorityType PriorityWeightAge PriorityWeightAssoc PriorityWeightFairshare "
     "PriorityWeightJobSize PriorityWeightPartition PriorityWeightQOS PriorityWeightTRES "
     "PrivateData SchedulerType "
     "ResumeFailProgram ResumeProgram ResumeTimeout SuspendExcNodes SuspendExcParts SuspendProgram "
     "SuspendTime SuspendTimeout TopologyPlugin WaitTime",
     kConverted},
    {"",
     "AccountingStorageEnforce DependencyParameters JobAcctGatherParams LaunchParameters "
     "PreemptParameters PriorityFlags PrologFlags SchedulerParameters "
     "ScronParameters SelectType SelectTypeParameters SlurmctldParameters SlurmdParameters "
     "SwitchType TaskPluginParam TopologyParam",
     kOptions},

    {"", "AuthAltParameters AuthAltTypes", kByHand,
     "for tokens, set up the API server: see docs/admin/api-server.md"},
    {"", "CliFilterParameters CliFilterPlugins JobSubmitPlugins", kByHand,
     "port the plugin's rules to a script for xce_controller --submit-filter"},
    {"", "DisableRootJobs", kByHand, "xcecd --allow-root-jobs", "YES 1"},
    {"", "DownNodes", kByHand, "once these hosts have joined, run: xce drain %"},
    {"", "Epilog", kByHand, "xcecd --epilog %"},
    {"", "EpilogTimeout HealthCheckTimeout PrologEpilogTimeout PrologTimeout", kByHand,
     "xcecd --site-timeout-s %, for the prolog, epilog and health check alike"},
    {"", "HealthCheckProgram", kByHand, "xcecd --health-check %"},
    {"", "JobContainerType NamespaceType", kByHand,
     "for a private /tmp and /dev/shm: xcecd --private-tmp DIR"},
    {"", "MaxJobCount", kByHand, "xce limits set --all jobs=%"},
    {"", "MetricsAuthUsers MetricsParameters MetricsType", kByHand,
     "for metrics, which every user can read: xce_controller --metrics-listen ADDRESS"},
    {"", "MpiDefault", kByHand, "mpi = \"%\" in xce.toml (none, pmi or pmix)"},
    {"", "Prolog", kByHand, "xcecd --prolog %"},
    {"", "RebootProgram", kByHand, "xcecd --reboot-program '%'"},
    {"", "SlurmdTimeout", kByHand, "xce_controller --host-timeout-s %", "300"},
    {"", "SrunPortRange", kByHand, "step_ports = \"%\" in xce.toml", "0-0"},
    {"", "UsePAM", kByHand, "xcecd --pam slurm", "0 NO"},

    {"", "AccountingStorageTRES", kNoEquivalent,
     "XCE chooses the resources that it records; see 'sacctmgr show tres'"},
    {"",
     "AcctGatherEnergyType AcctGatherFilesystemType AcctGatherInfinibandType "
     "AcctGatherInterconnectType AcctGatherProfileType ExtSensorsType",
     kNoEquivalent, "XCE records no energy, network or file system use, and no profiles"},
    {"", "AllowSpecResourcesUsage CoreSpecPlugin", kNoEquivalent,
     "jobs cannot use the CPUs that a worker does not offer", "0 NO"},
    {"", "BcastExclude BcastParameters SbcastParameters", kNoEquivalent,
     "sbcast copies only the named file, uncompressed, to the path that it is given"},
    {"", "BurstBufferParameters BurstBufferType", kNoEquivalent, kNoBurstBuffers},
    {"", "ClusterName", kNoEquivalent, "choose a simpler name with 'xce cluster name'"},
    {"", "CpuFreqDef CpuFreqGovernors GpuFreqDef PowerParameters PowerPlugin", kNoEquivalent,
     "XCE does not change frequencies or cap power"},
    {"", "DefCpuPerGPU JobDefaults", kNoEquivalent, kFilterDefault, "0"},
    {"", "DefMemPerGPU", kNoEquivalent, "use DefMemPerCPU", "0 UNLIMITED"},
    {"", "EnforcePartLimits", kNoEquivalent, "a job is refused if none of its queues allows it",
     "ANY YES"},
    {"", "EpilogSlurmctld PrologSlurmctld", kNoEquivalent, kEventStream},
    {"", "FairShareDampeningFactor", kNoEquivalent, "fair share ranks the users", "1"},
    {"", "FederationParameters", kNoEquivalent, kOneCluster},
    {"", "FirstJobId MaxJobId", kNoEquivalent, "job IDs begin with 1, and never wrap around", "1"},
    {"", "FrontendName", kNoEquivalent, "each host runs its own worker"},
    {"", "HealthCheckInterval HealthCheckNodeState", kNoEquivalent,
     "the health check runs once a minute on every host", "60 ANY"},
    {"", "InactiveLimit", kNoEquivalent, "a job that starts no steps keeps running", "0"},
    {"", "InteractiveStepOptions SallocDefaultCommand", kNoEquivalent,
     "salloc starts its shell on your machine; use srun --pty for one on the job's host"},
    {"", "JobCompType", kNoEquivalent, "use 'xce history --json', or the REST event stream"},
    {"", "JobFileAppend", kNoEquivalent, "use --open-mode=append", "0"},
    {"", "LicenseParameters", kNoEquivalent, "a job must give a license's whole name"},
    {"", "MailDomain", kNoEquivalent, "let the mail system add the domain to user names"},
    {"", "MailProg", kNoEquivalent,
     "XCE uses sendmail; set its path with xce_scheduler --sendmail"},
    {"", "MaxArraySize", kNoEquivalent,
     "an array may have 100,000 tasks; use a submit filter for a lower limit", "100001"},
    {"", "MaxBatchRequeue", kNoEquivalent, "XCE has no setting for the number of requeues"},
    {"", "MaxMemPerNode", kNoEquivalent,
     "XCE cannot enforce this restriction; see the rows of the partitions", "0 UNLIMITED"},
    {"", "MaxStepCount MaxTasksPerNode", kNoEquivalent, "XCE has no setting for this limit"},
    {"", "MCSParameters MCSPlugin", kNoEquivalent,
     "XCE has no security labels; use --exclusive to avoid sharing hosts"},
    {"", "NodeFeaturesPlugins", kNoEquivalent, "a host's features are fixed by xcecd --features"},
    {"", "OverTimeLimit", kNoEquivalent, "increase the queues' MaxTime instead", "0"},
    {"", "PlugStackConfig PrEpParameters", kNoEquivalent, "XCE has no SPANK or PrEp plugins"},
    {"", "PrEpPlugins", kNoEquivalent, "XCE has no PrEp plugins", "prep/script"},
    {"", "PowerAction", kNoEquivalent, "name the programs in ResumeProgram and SuspendProgram"},
    {"", "PriorityParameters PrioritySiteFactorParameters PrioritySiteFactorPlugin", kNoEquivalent,
     "use a submit filter to set a job's priority"},
    {"", "PriorityUsageResetPeriod", kNoEquivalent,
     "budgets are not renewed automatically; run 'xce account modify NAME --reset-usage' from cron",
     "NONE"},
    {"", "PropagatePrioProcess", kNoEquivalent, "jobs do not inherit your nice value", "0"},
    {"", "PropagateResourceLimits", kNoEquivalent,
     "jobs inherit all limits unless they have --propagate", "ALL"},
    {"", "PropagateResourceLimitsExcept", kNoEquivalent,
     "jobs inherit all limits unless they have --propagate", "NONE"},
    {"", "RequeueExit RequeueExitHold", kNoEquivalent, "use sbatch --retries and --retry-on"},
    {"", "ResumeRate", kNoEquivalent, "a pool does not limit how many hosts it starts per minute",
     "0"},
    {"", "ResvEpilog ResvProlog", kNoEquivalent, kEventStream},
    {"", "ResvOverRun", kNoEquivalent, "XCE has no setting for jobs that outlast a reservation",
     "0"},
    {"", "ReturnToService", kNoEquivalent, "a lost host returns to service when its worker joins",
     "2"},
    {"", "SchedulerTimeSlice", kNoEquivalent, "XCE has no gang scheduling"},
    {"", "SlurmctldPrimaryOffProg SlurmctldPrimaryOnProg", kNoEquivalent,
     "clients find the primary automatically; to watch it, use /leader on the metrics port"},
    {"", "SrunEpilog", kNoEquivalent, "use srun --epilog"},
    {"", "SrunProlog", kNoEquivalent, "use srun --prolog"},
    {"", "SuspendExcStates", kNoEquivalent, "a pool keeps a host running only if you drain it"},
    {"", "SuspendRate", kNoEquivalent, "a pool does not limit how many hosts it stops per minute",
     "0"},
    {"", "SwitchParameters", kNoEquivalent, "XCE has no settings for the network"},
    {"", "TaskEpilog", kNoEquivalent, "use srun --task-epilog"},
    {"", "TaskProlog", kNoEquivalent, "use srun --task-prolog"},
    {"", "TmpFS", kNoEquivalent, "--tmp measures /tmp, or the directory of xcecd --private-tmp",
     "/tmp"},
    {"", "TrackWCKey", kNoEquivalent, "XCE does not record workload keys", "NO 0"},
    {"", "UnkillableStepProgram UnkillableStepTimeout", kNoEquivalent,
     "XCE has no setting for processes that cannot be killed"},
    {"", "VSizeFactor", kNoEquivalent, "XCE does not limit virtual memory", "0"},
    {"", "X11Parameters", kNoEquivalent, "XCE has no X11 forwarding"},

    {"",
     "AccountingStorageBackupHost AccountingStorageExternalHost AccountingStorageHost "
     "AccountingStorageLoc AccountingStorageParameters AccountingStoragePass AccountingStoragePort "
     "AccountingStorageType AccountingStorageUser AccountingStoreFlags AccountingStoreJobComment "
     "AcctGatherNodeFreq ExtSensorsFreq JobAcctGatherFrequency JobAcctGatherType JobCompHost "
     "JobCompLoc JobCompParams JobCompPass JobCompPassScript JobCompPort JobCompUser MaxDBDMsgs "
     "MinJobAge PriorityCalcPeriod",
     kNoEffect, kOfAccounting},
    {"",
     "AuthInfo AuthType CertgenParameters CertgenType CertmgrParameters CertmgrType CredType "
     "CryptoType HashPlugin JobCredentialPrivateKey JobCredentialPublicCertificate "
     "SlurmctldHttpAuthParameters SlurmdHttpAuthParameters TLSParameters TLSType",
     kNoEffect, "XCE has its own certificates"},
    {"",
     "BackupAddr BackupController BatchStartTimeout CommunicationParameters CompleteWait "
     "ControlAddr ControlMachine DataParserParameters DebugFlags EioTimeout EpilogMsgTime "
     "FastSchedule GetEnvTimeout GroupUpdateForce GroupUpdateTime HttpParserType LaunchType "
     "LogTimeFormat MaxNodeCount MessageTimeout PluginDir ReconfigFlags RoutePlugin SlurmctldAddr "
     "SlurmctldDebug SlurmctldHost SlurmctldLogFile SlurmctldPidFile SlurmctldPlugstack "
     "SlurmctldPort SlurmctldSyslogDebug SlurmctldTimeout SlurmdDebug SlurmdLogFile SlurmdPidFile "
     "SlurmdPort SlurmdSpoolDir SlurmdSyslogDebug SlurmdUser SlurmSchedLogFile SlurmSchedLogLevel "
     "SlurmUser StateSaveLocation TCPTimeout TreeWidth UrlParserType",
     kNoEffect, kOfDaemons},
    {"", "GresTypes", kNoEffect, "the workers report their kinds of resources"},
    {"", "MpiParams", kNoEffect, "MPI chooses its own ports"},
    {"", "ProctrackType TaskPlugin", kNoEffect,
     "the workers track and confine jobs with cgroups, where those are available"},

    // ---- Options of the cluster's keys
    {"AccountingStorageEnforce", "all associations limits qos safe", kNoEffect, kAlways},
    {"AccountingStorageEnforce", "none 0", kNoEquivalent, "limits are always enforced"},
    {"AccountingStorageEnforce", "nojobs nosteps", kNoEquivalent, "all jobs are recorded"},
    {"AccountingStorageEnforce", "wckeys", kNoEquivalent, "XCE does not record workload keys"},

    {"DependencyParameters", "kill_invalid_depend", kNoEquivalent,
     "use sbatch --kill-on-invalid-dep=yes"},
    {"DependencyParameters", "disable_remote_singleton max_depend_depth", kNoEffect, kOfDaemons},

    {"JobAcctGatherParams", "OverMemoryKill", kNoEffect, kAlways},
    {"JobAcctGatherParams", "DisableGPUAcct no_file_cache NoShared UsePss", kNoEquivalent,
     "XCE has no settings for how usage is measured"},

    {"LaunchParameters", "use_interactive_step", kNoEquivalent,
     "salloc starts its shell on your machine; use srun --pty for one on the job's host"},
    {"LaunchParameters", "test_exec", kByHand, "set SLURM_TEST_EXEC=1 for all users"},
    {"LaunchParameters", "enable_nss_slurm", kNoEquivalent, "every host must know the users"},
    {"LaunchParameters",
     "batch_step_set_cpu_freq cray_net_exclusive interactive_step_set_cpu_freq mem_sort "
     "mpir_use_nodeaddr srun_exclusive_allocation ulimit_pam_adopt",
     kNoEquivalent, "XCE has no such setting for starting tasks"},
    {"LaunchParameters",
     "disable_send_gids lustre_no_flush slurmstepd_memlock slurmstepd_memlock_all", kNoEffect,
     kOfDaemons},

    {"PreemptParameters",
     "min_exempt_priority reclaim_licenses reorder_count send_user_signal strict_order "
     "suspend_grace_time youngest_first",
     kNoEquivalent, "XCE has no such setting for preemption"},

    {"PriorityFlags", "MAX_TRES MAX_TRES_GRES", kNoEquivalent,
     "a job is billed the sum of its weighted resources, not the largest"},
    {"PriorityFlags",
     "ACCRUE_ALWAYS CALCULATE_RUNNING DEPTH_OBLIVIOUS FAIR_TREE INCR_ONLY NO_FAIR_TREE "
     "NO_NORMAL_ALL NO_NORMAL_ASSOC NO_NORMAL_PART NO_NORMAL_QOS NO_NORMAL_TRES "
     "SMALL_RELATIVE_TO_TIME",
     kNoEquivalent, "the factors of a priority are fixed: see docs/admin/scheduling.md"},

    {"PrologFlags", "Alloc Contain", kByHand, "xcecd --prolog-at-placement, if there is a prolog"},
    {"PrologFlags", "DeferBatch ForceRequeueOnFail NoHold RunInJob Serial", kNoEquivalent,
     "the only setting for how the prolog runs is xcecd --prolog-at-placement"},
    {"PrologFlags", "X11", kNoEquivalent, "XCE has no X11 forwarding"},

    {"SchedulerParameters",
     "batch_sched_delay bf_continue bf_hetjob_immediate bf_interval bf_max_job_array_resv "
     "bf_max_job_start bf_max_job_test bf_max_time bf_node_space_size bf_one_resv_per_job "
     "bf_resolution bf_running_job_reserve bf_topopt_enable bf_topopt_iterations bf_window "
     "bf_window_linear bf_yield_interval bf_yield_rpc_cnt bf_yield_sleep build_queue_timeout "
     "correspond_after_task_cnt default_queue_depth defer defer_batch enable_job_state_cache "
     "max_rpc_cnt max_sched_time no_backup_scheduling no_env_cache partition_job_depth "
     "reduce_completing_frag sched_interval sched_max_job_start sched_min_interval "
     "step_retry_count step_retry_time",
     kNoEffect, kOfRounds},
    {"SchedulerParameters",
     "bf_licenses disable_job_shrink enable_hetjob_steps salloc_wait_nodes sbatch_wait_nodes",
     kNoEffect, kAlways},
    {"SchedulerParameters",
     "assoc_limit_stop bf_allow_magnetic_slot bf_busy_nodes bf_hetjob_prio "
     "bf_job_part_count_reserve bf_max_job_assoc bf_max_job_part bf_max_job_user "
     "bf_max_job_user_part bf_min_age_reserve bf_min_prio_reserve pack_serial_at_end "
     "time_min_as_soft_limit",
     kNoEquivalent, "backfill has only a policy: see backfill in [scheduling]"},
    {"SchedulerParameters", "preempt_reorder_count preempt_strict_order preempt_youngest_first",
     kNoEquivalent, "XCE has no such setting for preemption"},
    {"SchedulerParameters", "max_switch_wait", kNoEquivalent,
     "a job with --switches waits for at most 5 minutes", "300"},
    {"SchedulerParameters", "kill_invalid_depend", kNoEquivalent,
     "use sbatch --kill-on-invalid-dep=yes"},
    {"SchedulerParameters", "nohold_on_prolog_fail", kNoEquivalent,
     "a job whose prolog fails is held"},
    {"SchedulerParameters", "bb_array_stage_cnt", kNoEquivalent, kNoBurstBuffers},
    {"SchedulerParameters", "max_array_tasks max_script_size max_submit_line_size", kNoEquivalent,
     "XCE's limit is fixed; use a submit filter for a lower one"},
    {"SchedulerParameters",
     "allow_zero_lic delay_boot disable_hetjob_steps enable_user_top extra_constraints "
     "ignore_constraint_validation Ignore_NUMA ignore_prefer_validation requeue_delay "
     "requeue_on_resume_failure requeue_setup_env_fail spec_cores_first whole_hetjob",
     kNoEquivalent, "XCE has no such setting"},

    {"ScronParameters", "enable", kNoEffect, "scrontab is always available"},
    {"ScronParameters", "explicit_scancel", kNoEquivalent, "scancel needs no extra option"},

    {"SelectType", "select/cons_res select/cons_tres", kNoEffect, kAlways},
    {"SelectType", "select/linear", kConverted},
    {"SelectType", "select/cray_aries", kNoEquivalent,
     "jobs share hosts unless they or their queue are exclusive"},

    {"SelectTypeParameters", "CR_CPU_Memory", kNoEffect, kAlways},
    {"SelectTypeParameters",
     "CR_Core CR_Core_Memory CR_ONE_TASK_PER_CORE CR_Socket CR_Socket_Memory", kNoEquivalent,
     "XCE allocates single CPUs; jobs get whole cores with --hint=nomultithread"},
    {"SelectTypeParameters", "CR_CPU", kNoEffect,
     "XCE allocates CPUs, and the queues ignore memory"},
    {"SelectTypeParameters", "CR_Memory", kNoEquivalent, "XCE always allocates CPUs too"},
    {"SelectTypeParameters", "CR_LLN", kNoEquivalent,
     "submit jobs with --spread-job to spread them over hosts"},
    {"SelectTypeParameters",
     "CR_CORE_DEFAULT_DIST_BLOCK CR_NO_DIST_TOPO_BLOCK CR_Pack_Nodes ENFORCE_BINDING_GRES "
     "LL_SHARED_GRES MULTIPLE_SHARING_GRES_PJ ONE_TASK_PER_SHARING_GRES OTHER_CONS_RES "
     "OTHER_CONS_TRES",
     kNoEquivalent, "XCE has no such setting for placing tasks"},

    {"SlurmctldParameters",
     "cloud_dns cloud_reg_addrs conmgr_connect_timeout conmgr_max_connections "
     "conmgr_quiesce_timeout conmgr_read_timeout conmgr_threads conmgr_use_poll "
     "conmgr_wait_write_delay conmgr_write_timeout disable_triggers enable_async_reply "
     "enable_configless enable_stepmgr max_dbd_msg_action no_quick_restart node_reg_mem_percent "
     "power_save_interval power_save_min_interval reconfig_on_restart rl_bucket_size rl_enable "
     "rl_log_freq rl_refill_period rl_refill_rate rl_table_size validate_nodeaddr_threads",
     kNoEffect, kOfDaemons},
    {"SlurmctldParameters", "enable_expedited_requeue", kNoEffect, kAlways},
    {"SlurmctldParameters", "max_powered_nodes", kByHand,
     "for each pool: xce pool modify POOL --max N"},
    {"SlurmctldParameters",
     "allow_user_triggers idle_on_node_suspend preempt_send_user_signal reboot_from_controller "
     "user_resv_delete",
     kNoEquivalent, "XCE has no such setting"},

    {"SlurmdParameters",
     "conmgr_connect_timeout conmgr_max_connections conmgr_quiesce_timeout conmgr_read_timeout "
     "conmgr_threads conmgr_use_poll conmgr_wait_write_delay conmgr_write_timeout contain_spank "
     "shutdown_on_reboot",
     kNoEffect, kOfDaemons},
    {"SlurmdParameters", "config_overrides", kByHand, "xcecd --cpus N --memory-mb N"},
    {"SlurmdParameters", "allow_ecores l3cache_as_socket numa_node_as_socket", kNoEquivalent,
     "a worker reports the sockets and CPUs that it detects"},

    {"SwitchType", "switch/none", kNoEffect, kAlways},
    {"SwitchType", "switch/nvidia_imex", kNoEffect, "XCE assigns IMEX channels automatically"},
    {"SwitchType", "switch/cray_aries switch/hpe_slingshot", kNoEquivalent,
     "XCE does not configure the network"},

    {"TaskPluginParam", "Autobind Cores None Sockets Threads Verbose", kNoEquivalent,
     kNeighboringCpus},
    {"TaskPluginParam", "OOMKillStep", kNoEffect, "a job that runs out of memory is always killed"},
    {"TaskPluginParam", "SlurmdOffSpec SlurmdSpecOverride", kNoEffect, kOfDaemons},

    {"TopologyParam", "RoutePart RouteTree TopoMaxSizeUnroll", kNoEffect, kOfDaemons},
    {"TopologyParam", "BlockAsNodeRank SwitchAsNodeRank", kNoEffect,
     "ranks always follow the network"},
    {"TopologyParam", "Dragonfly TopoOptional", kNoEquivalent,
     "XCE has no such setting for racks: see docs/admin/topology.md"},

    // ---- Nodes
    {"NodeName",
     "Boards CoresPerSocket CoreSpecCount CPUs Feature Features Gres MemSpecLimit NodeName Procs "
     "RealMemory Sockets SocketsPerBoard SuspendTime ThreadsPerCore TmpDisk Topology",
     kConverted},
    {"NodeName", "State", kOptions},
    {"NodeName", "CpuSpecList", kByHand, "offer fewer CPUs with xcecd --cpus N"},
    {"NodeName", "NodeHostname", kByHand, "give each worker its NodeName with xcecd --name"},
    {"NodeName", "Reason", kByHand, "give it to 'xce drain'"},
    {"NodeName", "CpuBind", kNoEquivalent, "use srun --cpu-bind"},
    {"NodeName", "HRES MaxDrainedTres Parameters RestrictedCoresPerGPU", kNoEquivalent,
     "XCE has no such setting"},
    {"NodeName", "Weight", kConverted},
    {"NodeName", "BcastAddr NodeAddr Port", kNoEffect, "the workers connect to the controllers"},
    {"State", "CLOUD FUTURE IDLE UNKNOWN", kNoEffect,
     "a host is used once its worker joins, or as a part of a pool"},
    {"State", "DOWN DRAIN FAIL FAILING", kByHand, "once these hosts have joined, run 'xce drain'"},
    {"NodeSet", "Feature Nodes NodeSet", kConverted},

    // ---- Partitions. take_setting() converts them, or refuses a restriction that XCE lacks.
    {"PartitionName",
     "AllocNodes AllowAccounts AllowGroups AllowQos Default DefaultTime DefMemPerCPU DenyAccounts "
     "DefMemPerNode DenyQos GraceTime MaxCPUsPerNode MaxCPUsPerSocket MaxMemPerCPU MaxMemPerNode "
     "MaxNodes "
     "MaxTime MinNodes Nodes PreemptMode Priority PriorityJobFactor PriorityTier QOS ReqResv "
     "RootOnly State TRESBillingWeights",
     kConverted},
    {"PartitionName", "Alternate", kNoEquivalent,
     "XCE has no alternate queues; a closed queue refuses new jobs"},
    {"PartitionName", "CpuBind", kNoEquivalent, "use srun --cpu-bind"},
    {"PartitionName", "DefCpuPerGPU DefSegmentSize", kNoEquivalent, kFilterDefault},
    {"PartitionName", "DefMemPerGPU", kNoEquivalent, "use DefMemPerCPU", "0 UNLIMITED"},
    {"PartitionName", "DisableRootJobs", kNoEquivalent,
     "each worker decides whether root may run jobs; see xcecd --allow-root-jobs"},
    {"PartitionName", "Exclusive ExclusiveUser", kNoEquivalent,
     "jobs can request whole hosts with --exclusive, or a queue with OverSubscribe=EXCLUSIVE",
     "NO"},
    {"PartitionName", "ExclusiveTopo", kNoEquivalent,
     "jobs can request whole racks with --exclusive=topo", "NO"},
    {"PartitionName", "Hidden", kNoEquivalent, "XCE has no hidden queues", "NO"},
    {"PartitionName", "JobDefaults", kNoEquivalent, "use a submit filter to set these defaults"},
    {"PartitionName", "LLN", kNoEquivalent,
     "submit jobs with --spread-job to spread them over hosts", "NO"},
    {"PartitionName", "OverSubscribe Shared", kConverted},
    {"PartitionName", "OverTimeLimit", kNoEquivalent, "increase the queue's MaxTime instead",
     "0 NONE"},
    {"PartitionName", "PowerDownOnIdle", kNoEquivalent, "use 'xce pool modify POOL --idle 1s'"},
    {"PartitionName", "SelectTypeParameters", kNoEquivalent,
     "XCE allocates single CPUs; only whether memory counts is imported", "NONE"},
    {"PartitionName", "Topology", kNoEquivalent, "all queues have the cluster's topology"},
    // The import gives these three to the pools. The advice is for scontrol.
    {"PartitionName", "ResumeTimeout", kNoEquivalent, "use 'xce pool modify POOL --join-timeout'"},
    {"PartitionName", "SuspendTime", kNoEquivalent, "use 'xce pool modify POOL --idle'"},
    {"PartitionName", "SuspendTimeout", kNoEquivalent,
     "use 'xce pool modify POOL --set suspend_timeout=N'"},
};

std::string index_key(std::string_view scope, std::string_view name) {
  return absl::AsciiStrToLower(std::string(scope) + " " + std::string(name));
}

}  // namespace

std::vector<std::string> SlurmKeys::each_name() const { return absl::StrSplit(names, ' '); }

bool SlurmKeys::is_neutral(const std::string& value) const {
  for (const absl::string_view word : absl::StrSplit(neutral, ' '))
    if (absl::EqualsIgnoreCase(word, value)) return true;
  return value.empty() || value == "(null)" ||
         (value[0] != '/' && absl::EndsWithIgnoreCase(value, "/none"));
}

absl::Span<const SlurmKeys> all_slurm_keys() { return kSlurmKeys; }

const SlurmKeys* find_slurm_key(std::string_view scope, std::string_view name) {
  static const auto* const by_name = [] {
    auto* const all = new std::map<std::string, const SlurmKeys*>;
    for (const SlurmKeys& row : kSlurmKeys)
      for (const std::string& one : row.each_name()) all->emplace(index_key(row.scope, one), &row);
    return all;
  }();
  const auto found = by_name->find(index_key(scope, name));
  return found == by_name->end() ? nullptr : found->second;
}

}  // namespace xce::cli
