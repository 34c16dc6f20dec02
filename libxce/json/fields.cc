// What JSON has otherwise than the lists of fields say.
#include <cmath>
#include <cstdlib>
#include <string_view>
#include <unordered_map>

#include "absl/strings/match.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "libxce/configuration/pool_rules.h"
#include "libxce/json/forms.h"
#include "xce/config.h"

namespace xce {
namespace {

constexpr uint64_t kPath = 4095;  // bytes

struct Rule {
  const char* member;
  const char* words;  // for readers of the schema
  unsigned special = 0;
  const char* name = "";  // where it is another one
  uint64_t most = 0;
};

// A field that has no row here is in JSON under its own name, as its type says.
constexpr Rule kRules[] = {
    {"Job.array_id", "ID of the array's first task; null if the job is not in an array", kNone},
    {"Job.array_index", "", kMayBeNull},
    {"Job.desired", "requested state: run, suspend or kill"},
    {"Job.admin_hold",
     "whether an administrator has held the job, so that its owner cannot release it"},
    {"Job.user_hold", "whether the job is held until its owner releases it"},
    {"Job.admin_suspend", "whether an administrator has suspended the job"},
    {"Job.admin_kill",
     "whether an administrator has killed the job, so that its owner cannot requeue it"},
    {"Job.awaits_earlier_run",
     "whether the job waits until an earlier run is known to have stopped"},
    {"Job.placed_ms", "time at which the current attempt was given its hosts"},
    {"Job.version", "", kHidden},
    {"Job.compatibility", "", kHidden},
    {"Job.slurm_rules", "", kHidden},
    {"Job.behind_others", "", kHidden},
    {"Job.kill_signal", "signal used to kill the job; 0 means SIGTERM followed by SIGKILL"},
    {"Job.allocs", "resources allocated on each host", 0, "allocations"},
    {"Job.reason", "explanation of the job's state"},
    {"Job.exit_code",
     "exit code, or 128 plus the signal number if a signal killed the job; null if the job has not "
     "ended or never ran",
     kMayBeNull},
    {"Job.exit_signal", "", kMayBeNull},
    {"Job.estimated_start_ms", "estimated start time of a pending job; null if unknown"},
    {"Job.modify_index", "number that increases when the job changes (a Raft log index)"},
    {"Job.why", "category of reason; reason_code is more specific"},
    {"Job.ended_by",
     "UID of the user who killed the job, plus 1 (so root is 1); null if the job was not killed",
     kNone},
    {"Job.signals", "number of signals sent to the job since it started"},
    {"Job.signal", "last signal sent to the job"},
    {"Job.steps", "number of steps started so far"},
    {"JobSpec.name", "", 0, "", 1024},
    {"JobSpec.user",
     "user to run as; default: the caller. Only administrators can specify another user", 0, "",
     63},
    {"JobSpec.queue",
     "queue to submit to, or several separated by commas; default: the cluster's default queue", 0,
     "", 255},
    {"JobSpec.work_dir",
     "working directory, as an absolute path; default: HOME in env, or else /tmp", 0, "", kPath},
    {"JobSpec.stdin_path", "", 0, "", kPath},
    {"JobSpec.stdout_path",
     "file for standard output; may contain %j (job ID), %A (array ID), %a (array index), %x (job "
     "name) and %u (user); default xce-%j.out",
     0, "", kPath},
    {"JobSpec.stderr_path", "file for standard error; default: same as stdout_path", 0, "", kPath},
    {"JobSpec.cpus", "CPUs per task, or per host if ntasks is not set; default 1", kFromOne},
    {"JobSpec.memory_mb", "memory per host, in MiB", 0, "", uint64_t{1} << 60},
    {"JobSpec.gres", "generic resources per host, such as {\"gpu\": 2}"},
    {"JobSpec.nodes", "number of hosts; default 1", kFromOne},
    {"JobSpec.exclusive", "do not share the job's hosts with other jobs"},
    {"JobSpec.hold", "do not start the job until it is released"},
    {"JobSpec.requeue", "restart the job if its host is lost"},
    {"JobSpec.time_limit_s", "time limit in seconds; null or 0: the queue's default", kNone},
    {"JobSpec.warn_signal", "signal to send warn_before_s seconds before the time limit", 0, "",
     64},
    {"JobSpec.array_limit", "maximum number of array tasks running at once; 0: no limit"},
    {"JobSpec.submit_key", "idempotency key: submissions with the same key create one job"},
    {"JobSpec.comment", "", 0, "", 4096},
    {"JobSpec.umask", "umask of the job's processes; default 022", kUmask},
    {"JobSpec.body_hash", "", kHidden},
    {"JobOptions.tasks", "total number of parallel tasks; 0: one per host", 0, "ntasks", 1'000'000},
    {"JobOptions.tasks_per_host", "maximum number of tasks per host; 0: no limit"},
    {"JobOptions.max_nodes",
     "maximum number of hosts. 0 means no maximum if ntasks is set. If ntasks is not set, 0 means "
     "the same value as the nodes field"},
    {"JobOptions.memory_per_cpu_mb", "memory per CPU in MiB, instead of memory_mb"},
    {"JobOptions.all_memory", "request all memory of each host, instead of memory_mb"},
    {"JobOptions.task_gres", "generic resources per task"},
    {"JobOptions.features", "required host features, such as \"intel&(ib|opa)\"", 0, "", 4096},
    {"JobOptions.wanted_hosts", "hosts that must be included, such as \"n[1-3,7]\"", 0, "", 4096},
    {"JobOptions.refused_hosts", "hosts to exclude", 0, "", 4096},
    {"JobOptions.licenses", "licenses that the job needs, such as {\"matlab\": 1}"},
    {"JobOptions.reservation", "reservation to run in"},
    {"JobOptions.begin_ms", "earliest start time; null: immediately", kNone},
    {"JobOptions.spread", "spread the tasks over as many hosts as possible"},
    {"JobOptions.launch",
     "how to launch the job: \"program\" runs it once on the first host, \"tasks\" runs it once "
     "per task, and \"hold\" only allocates resources"},
    {"JobOptions.warn_to", "which processes receive warn_signal"},
    {"JobOptions.append", "append to the output files instead of truncating them", 0,
     "append_output"},
    {"JobOptions.any_dependency",
     "start the job when any dependency is met, instead of waiting for all of them"},
    {"JobOptions.dead_dependency", "what to do when a dependency can never be met"},
    {"JobOptions.never_again", "forbid requeueing"},
    {"JobOptions.must_fit",
     "reject the job at submission if the cluster's hosts could never run it"},
    {"JobOptions.slurm", "also set the SLURM_* environment variables", 0, "slurm_variables"},
    {"JobOptions.command", "command line that submitted the job", 0, "command_line", 4096},
    {"JobOptions.container_image",
     "container image to run in: a path on the host, or [REGISTRY#]IMAGE[:TAG]", 0, "", kPath},
    {"JobOptions.container_name",
     "name under which the container is kept on the host; an existing container with this name is "
     "reused"},
    {"JobOptions.container_mounts", "bind mounts, each SOURCE[:TARGET[:ro]]"},
    {"JobOptions.container_workdir", "working directory inside the container", 0, "", kPath},
    {"JobOptions.container_env",
     "names of environment variables to take from the job even if the container image also sets "
     "them"},
    {"JobOptions.container_mount_home", "mount the user's home directory in the container"},
    {"JobOptions.container_readonly", "make the container's file system read-only"},
    {"JobOptions.container_remap_root", "make the user appear as root inside the container"},
    {"JobOptions.mail", "email addresses to notify when the job ends, separated by commas", 0, "",
     1024},
    {"JobOptions.webhook", "URL or name of a webhook to call when the job ends", 0, "", 1024},
    {"JobOptions.notify_failure_only", "send mail and call the webhook only if the job fails"},
    {"JobOptions.calendar", "cron schedule on which the job repeats, such as \"0 3 * * 1-5\"", 0,
     "", 256},
    {"JobOptions.sheet_columns",
     "variables that the job's sample sheet sets; derived from the sheet field of the submission"},
    {"JobOptions.output_columns",
     "%{NAME} in the names of the output files is replaced by the task's cell in that column of "
     "the sample sheet; derived from the submission"},
    {"JobOptions.rank_variables",
     "also set RANK, LOCAL_RANK, WORLD_SIZE, LOCAL_WORLD_SIZE, MASTER_ADDR and MASTER_PORT"},
    {"Recovery.expedite",
     "restart the job within seconds if one of its hosts is lost; implies requeue"},
    {"Recovery.no_kill",
     "keep the job running if one of its hosts is lost, unless that is the job's first host"},
    {"Recovery.retries", "maximum number of times to restart the job after it fails"},
    {"Recovery.retry_on", "exit codes that cause a retry; if empty, any failure causes a retry"},
    {"Recovery.retry_delay_s", "delay before the first retry, in seconds; doubles with each retry"},
    {"Recovery.retry_memory_percent",
     "percentage of memory to add when the job is retried after running out of memory"},
    {"Recovery.grace_s",
     "seconds between SIGTERM and SIGKILL; null or 0: the queue's setting, or 5 if the queue has "
     "none",
     kNone},
    {"Recovery.progress_timeout_s",
     "restart the job after this many seconds without a checkpoint or progress report; null or 0: "
     "never",
     kNone},
    {"AttemptLog.retried", "number of retries used so far"},
    {"AttemptLog.checkpoint", "path most recently recorded with xce checkpoint"},
    {"AttemptLog.progress_ms", "time of the current attempt's last checkpoint or progress report"},
    {"AttemptLog.suspended_ms",
     "length of the current attempt's finished suspensions by an administrator"},
    {"AttemptLog.paused_at_ms", "time at which an administrator's current suspension began", 0,
     "suspend_ms"},
    {"AttemptLog.resumed_at_ms", "", kHidden},
    {"AttemptLog.lent_at_ms", "", kHidden},
    {"AttemptLog.lent_cpus", "", kHidden},
    {"AttemptLog.stop", "why the controllers stopped, or are stopping, the current attempt"},
    {"AttemptLog.lost_host", "first host that was lost during the current attempt"},
    {"AttemptLog.first_failure", "task that failed first in the current attempt", kNone},
    {"AttemptLog.avoided", "hosts that a waiting retry avoids because attempts failed there",
     kNone},
    {"AttemptLog.earlier_output",
     "first host and output files of the last attempt that started before the job returned to the "
     "queue",
     kNone},
    {"AttemptLog.output_start", "", kHidden},
    {"AttemptLog.earlier", "", kHidden},
    {"AttemptLog.first_start_ms", "", kHidden},
    {"AttemptLog.useful_ms", "", kHidden},
    {"AttemptLog.earlier_cpu_ms", "", kHidden},
    {"AttemptLog.checkpoint_attempt", "", kHidden},
    {"AttemptLog.kept_hosts", "", kHidden},
    {"AttemptLog.expedited_ms", "", kHidden},
    {"AttemptLog.behind_job", "", kHidden},
    {"AttemptLog.admin_time_limit", "", kHidden},
    {"AttemptLog.predecessor", "", kHidden},
    {"AttemptLog.restored_ms", "", kHidden},
    {"AttemptLog.restored_signals", "", kHidden},
    {"Recovery.retry_memory_limit_mb", "", kHidden},
    {"AttemptLog.lease_ms", "", kHidden},
    {"AttemptLog.unfenced", "", kHidden},
    {"AttemptLog.outcome", "", kHidden},
    {"AttemptLog.outcome_why", "", kHidden},
    {"AttemptLog.outcome_reason", "", kHidden},
    {"AttemptLog.outcome_ms", "", kHidden},
    {"AttemptLog.completing_ms", "", kHidden},
    {"AttemptLog.unconfirmed", "", kHidden},
    {"AttemptLog.usage_has_steps", "", kHidden},
    {"AttemptLog.script_usage", "", kHidden},
    {"Attempt.hosts",
     "hosts of the attempt, such as \"n[1-3,7]\"; ends with ... if the list was truncated"},
    {"Attempt.cpus",
     "total number of CPUs on all of the attempt's hosts; the gpus and memory_mb fields are also "
     "totals"},
    {"Attempt.first_failure", "task that failed first", kNone},
    {"Attempt.output_start",
     "sizes of the output files when the attempt started; null if it truncated them, or if they "
     "are unknown",
     kNone},
    {"TaskFailure.step", "number of the task's step within the job"},
    {"Attempt.placed_ms", "", kHidden},
    {"OutputStart.known", "", kHidden},
    {"AvoidedHosts.until_ms", "time after which the job may start on these hosts again"},
    {"Attempt.usage", "resource usage of the script and all steps"},
    {"JobBody.script", "a script that begins with #!", kText, "", XCE_MAX_SCRIPT_BYTES},
    {"JobBody.args", "arguments of the script"},
    {"JobBody.env", "environment: {\"KEY\": \"VALUE\"} or [\"KEY=VALUE\"]", kPairs},
    {"Step.job", "run as a step of this running job, sharing its resources; null: not a step",
     kNone, "step_of"},
    {"Step.hosts",
     "hosts to run the step on. They must be allocated to the parent job (step_of). Use \"*\" for "
     "all of that job's hosts. By default, the step runs on that job's first host",
     0, "step_hosts"},
    {"Step.attempt", "", kHidden},
    {"Step.array_id", "", kHidden},
    {"Step.array_index", "", kHidden},
    {"Step.packed_hosts", "", kHidden},
    {"Step.packed_counts", "", kHidden},
    {"Step.number", "number of the step within its job", 0, "step_number"},
    {"Step.tasks", "number of tasks on each of step_hosts; default: one each", 0, "step_tasks"},
    {"Step.share",
     "which of the job's CPUs the step reserves. With \"none\", the step shares CPUs with other "
     "steps. With \"exact\", it waits for and reserves the CPUs that it needs. With \"whole\", it "
     "waits for and reserves all of the job's CPUs",
     0, "step_share"},
    {"Step.cyclic", "assign ranks to hosts round-robin", 0, "step_cyclic"},
    {"JobOptions.deadline_ms",
     "deadline for the job to finish; the job is cancelled as soon as it cannot meet the deadline. "
     "Null means no deadline",
     kNone},
    {"JobOptions.min_time_s",
     "shortest acceptable time limit, in seconds; the job's time limit may be lowered this far to "
     "meet its deadline or the queue's maximum"},
    {"JobOptions.min_cpus", "minimum number of CPUs per host"},
    {"JobOptions.tasks_per_socket", "maximum number of tasks per socket; 0: no limit"},
    {"JobOptions.min_tmp_mb", "minimum size of /tmp on each host, in MiB"},
    {"JobOptions.min_sockets", "minimum number of sockets per host"},
    {"JobOptions.min_cores", "minimum number of cores per socket"},
    {"JobOptions.min_threads", "minimum number of threads per core"},
    {"JobOptions.preferred_features",
     "preferred host features. If hosts with these features are available, the job uses those "
     "hosts and the features field is ignored",
     0, "", 4096},
    {"JobOptions.contiguous", "use only hosts whose names are numbered consecutively"},
    {"JobOptions.fill_hosts",
     "fill each host with tasks before using the next, instead of spreading tasks evenly"},
    {"JobOptions.whole_hosts",
     "if exclusive is set, also allocate all of each host's generic resources; memory_per_cpu_mb "
     "then applies to every CPU of the host"},
    {"JobOptions.resource_limits",
     "soft resource limits of the job's processes, such as STACK=8388608,CORE=unlimited", 0, "",
     4096},
    {"JobOptions.login_environment",
     "add the variables that the user's login shell sets on the host"},
    {"JobOptions.create_output_dirs",
     "create missing directories of the output files; default: true if their paths have any"},
    {"Step.gpus",
     "number of GPUs on each host, in the same order as step_tasks; if empty, the step shares all "
     "of the job's GPUs",
     0, "step_gpus"},
    {"Step.gpu_type", "type of the step's GPUs, such as h100; empty: any", 0, "step_gpu_type"},
    {"Step.memory_mb",
     "memory in MiB that the step reserves on each host, listed in the same order as step_tasks; "
     "if empty, no memory is reserved",
     0, "step_memory_mb"},
    {"JobOptions.admin_comment", "comment set by an administrator or the site's submit filter", 0,
     "", 4096},
    {"Dependency.one_task",
     "if job_id refers to a job array, wait only for the array's first task"},
    {"Step.movable",
     "allow a waiting step to move to other hosts of the job that have free resources", 0,
     "step_movable"},
    {"Step.own_environment",
     "if true, the step gets only the variables in env; otherwise they are added to the job's "
     "environment",
     0, "step_own_environment"},
    {"Dependency.kind", "condition under which the dependency is met"},
    {"Dependency.job", "job to wait for; null for singleton", kNone, "job_id"},

    {"JobOptions.max_racks", "maximum number of racks that the job's hosts may be in; 0: no limit"},
    {"JobOptions.max_racks_wait_s",
     "max_racks no longer applies after the job has waited this many seconds; 0: it always applies"},
    {"JobOptions.segment", "divide the hosts into groups of this size, each within one rack"},
    {"JobOptions.spread_segments", "put each segment into a rack of its own"},
    {"JobOptions.consolidate_segments", "keep all segments within the smallest group of racks"},
    {"JobOptions.exclusive_racks", "do not share the job's racks with other jobs"},
    {"JobOptions.queues", "queues in which the job may start; it starts in whichever has room"},
    {"AttemptLog.gpu_usage", "use of the current attempt's GPUs on all its hosts", kNone},
    {"Attempt.gpu_usage", "use of the attempt's GPUs on all its hosts", kNone},
    {"Attempt.devices", "the attempt's GPUs; has fewer entries than gpus if it was truncated"},
    {"GpuUsage.busy_ms", "per interval: the GPUs' time multiplied by their utilization"},
    {"GpuUsage.measured_ms", "per interval: the GPUs' time for which the utilization is known"},
    {"GpuUsage.peak_memory_mb", "most memory in use on any one GPU"},
    {"GpuUsage.last_busy_ms", "time at which any of the GPUs was last seen working"},
    {"GpuUsage.warned_ms", "time of the warning about idle GPUs; null if the job has none"},
    {"GpuUsage.idle_s", "with such a warning: for how long all the GPUs have been idle, at least"},
    {"Alloc.imex_channel", "the job's IMEX channel; null if it has none", kNone},
    {"HostAttrs.hardware", "the host's devices; null if its worker does not report them", kNone},
    {"HostAttrs.own_location", "", kHidden},
    {"Host.location", "place in the network, such as spine1/rack7; empty if unknown"},
    {"GpuDevice.numa_node", "NUMA node; -1 if unknown"},
    {"GpuDevice.peers", "numbers of the host's GPUs that this one is directly linked to"},
    {"GpuDevice.fault", "why the GPU has failed, which stops its jobs; empty if it has not"},
    {"GpuDevice.warning", "why the GPU gets no new jobs, while its jobs continue; usually empty"},
    {"NetworkCard.numa_node", "NUMA node; -1 if unknown"},
    {"Configuration.topology", "", kNone},
    {"Configuration.compatibility", "see Cluster; empty: unchanged"},
    {"Queue.idle_gpu_warn_s",
     "warn a job whose GPUs have all been idle for this many seconds; null or 0: never", kNone},
    {"Queue.idle_gpu_end_s",
     "end a job whose GPUs have all been idle for this many seconds; null or 0: never", kNone},
    {"Queue.min_run_s", "seconds that a job runs before it can be preempted"},
    {"Queue.priority_factor", "the queue's part in weighted priorities"},

    {"Host.drained", "whether an administrator has stopped new jobs from starting on this host"},
    {"Host.lease_ms",
     "if this host loses contact with the primary controller, requeueable jobs keep running for "
     "this many milliseconds; 0: no limit"},
    {"Host.short_lease_ms",
     "if this host loses contact with the primary controller, jobs with the expedite option keep "
     "running for this many milliseconds; 0: the host does not support expedite"},
    {"Host.drain_after", "the host is drained after this many outages within 24 hours; 0: never"},
    {"Host.losses", "recent outages of this host that interrupted a job"},
    {"HostLoss.job", "", 0, "job_id"},
    {"Host.unfenced", "", kHidden},
    {"Host.completing", "", kHidden},
    {"Host.drained_by", "user who took the host out of service; empty for an automatic drain"},
    {"Host.drained_ms", "when the host was taken out of service; null if unknown or in service"},
    {"Host.reboot", "planned reboot of this host; null if there is none", kNone},
    {"HostReboot.order", "", kHidden},
    {"HostReboot.at_once", "the host waits while this many hosts are rebooting or have failed to"},
    {"HostReboot.timeout_s", "seconds after issued_time by which the host must be healthy again"},
    {"HostReboot.keep_scheduling", "whether jobs may start on the host while it waits"},
    {"HostReboot.after", "whether the reboot keeps an earlier drain, ends it, or drains the host"},
    {"HostAttrs.can_reboot", "whether the host's worker has a reboot program"},
    {"Host.load",
     "what the whole machine is using, measured by its worker every few seconds; null in events, "
     "and if the worker is unreachable or does not report it",
     kNone},
    {"HostLoad.cpu_percent", "busy share of all the machine's CPUs, from 0 to 100"},
    {"HostLoad.used_memory_mb", "memory in use, in MiB, without caches that the kernel can drop"},
    {"HostLoad.total_memory_mb", "the machine's memory in MiB, including what jobs cannot request"},
    {"Host.instance", "", kHidden},
    {"Host.outbox_applied", "", kHidden},
    {"HostAttrs.fault",
     "problem that prevents the host from starting jobs; empty if there is none"},
    {"HostAttrs.enforces",
     "methods that this host uses to enforce job limits; an empty value means that the worker did "
     "not report the method"},
    {"Enforcement.memory", "how memory limits are enforced: cgroup, polling or off"},
    {"Enforcement.processes", "how process limits are enforced: cgroup, polling or off"},
    {"Enforcement.cpus",
     "how CPU limits are enforced: cpuset, quota+affinity, quota, affinity or off"},
    {"Enforcement.gpus", "how access to GPUs is restricted: cgroup or environment"},
    {"Enforcement.tmp", "whether a job's /tmp is private or shared"},
    {"HostAttrs.has_prolog", "", kHidden},
    {"HostAttrs.has_epilog", "", kHidden},
    {"HostAttrs.boot_id", "", kHidden},
    {"HostAttrs.worker_id", "", kHidden},  // proves whose name it is
    {"HostAttrs.data_dir_id", "", kHidden},

    {"Host.instance_of_pool",
     "null unless a pool has started or adopted this host. While the phase is starting or "
     "stopping, the host's state is GONE, which is then not an outage",
     kNone},
    {"Instance.phase", "starting, running, draining (stops when its jobs have ended) or stopping"},
    {"Instance.pool", "name of the pool"},
    {"Instance.key", "identifies this start of the host; it is never used again"},
    {"Instance.provider_id", "the provider's name for the instance; empty if it is unknown"},
    {"Instance.requested_ms", "when the pool decided to start the host"},
    {"Instance.started_ms", "when the start was confirmed and the cost began; null until then"},
    {"Instance.idle_ms", "since when the host has had no job; null if it has one or has not joined"},
    {"Instance.for_job", "multi-host job for which the host was started; null if none", kNone},
    {"Instance.host_key", "", kHidden},
    {"Instance.noticed", "whether the host has a spot or maintenance notice"},
    {"Instance.reason", "why the host is draining or stopping"},
    {"InstanceChange.key", "", kHidden},  // only the scheduler sends these
    {"InstanceChange.provider_id", "", kHidden},
    {"InstanceChange.for_job", "", kHidden},
    {"InstanceChange.provider_hash", "", kHidden},
    {"InstanceChange.reason", "", 0, "", 1024},

    {"Pool.provider", "name of an installed provider, or the absolute path of a program"},
    {"Pool.settings", "settings for the provider, such as {\"region\": \"eu-west-1\"}",
     kPairs | kObject},
    {"Pool.hosts", "names of its hosts, such as \"gpu[1-8]\"; empty: NAME-1 to NAME-max_hosts"},
    {"Pool.cpus", "CPUs per host"},
    {"Pool.memory_mb", "memory per host, in MiB"},
    {"Pool.gres", "generic resources per host, such as {\"gpu\": 8}"},
    {"Pool.features", "features of each host"},
    {"Pool.min_hosts", "number of hosts that run even without work"},
    {"Pool.max_hosts", "maximum number of hosts, including those that are starting or stopping"},
    {"Pool.spares", "number of idle hosts that are kept ready"},
    {"Pool.idle_s", "stop a host that has been idle for this many seconds; null or 0: 600", kNone},
    {"Pool.join_timeout_s",
     "stop a host that has not joined, or is unreachable, for this many seconds; null or 0: 600",
     kNone},
    {"Pool.provider_timeout_s", "seconds for one call of the provider; null or 0: 60", kNone},
    {"Pool.list_delay_s",
     "seconds for which the provider's list may omit a new instance; null or 0: 60", kNone},
    {"Pool.price_micros", "price per host and hour, with at most six decimal places", kMicros,
     "price"},
    {"Pool.status", "maintained by the controllers; ignored in a request", kReadOnly},
    {"PoolStatus.id", "ID of the pool: a 64-bit number, written as a decimal string", kDigits},
    {"PoolStatus.hosts", "number of hosts in any phase"},
    {"PoolStatus.billed_hosts", "number of hosts whose start is confirmed; these cost money"},
    {"PoolStatus.counted_ms", "time up to which host_ms and cost are counted"},
    {"PoolStatus.host_ms", "total time of all hosts since the pool was added, in milliseconds"},
    {"PoolStatus.cost_micros", "total cost since the pool was added", kMicros, "cost"},
    {"PoolStatus.started", "number of hosts started or adopted since the pool was added"},
    {"PoolStatus.failures", "rounds of failed starts since a host last joined"},
    {"PoolStatus.retry_ms", "end of the latest back-off; no host is started before this time"},
    {"PoolStatus.error", "latest failure; empty if there was none since the last success"},
    {"PoolStatus.failed_hosts", "hosts whose last start failed, oldest first; they are tried last"},

    {"Queue.open", "whether the queue accepts submissions"},
    {"Queue.active", "whether the queue starts jobs"},
    {"Queue.is_default", "whether this is the default queue", 0, "default"},
    {"Queue.default_time_s", "default time limit of a job, in seconds; null or 0: none", kNone},
    {"Queue.max_time_s", "maximum time limit of a job, in seconds; null or 0: no limit", kNone},
    {"Queue.max_running", "maximum number of running jobs; null or 0: no limit", kNone},
    {"Queue.max_running_per_user", "maximum number of running jobs per user; null or 0: no limit",
     kNone},
    {"Queue.max_pending_per_user", "maximum number of pending jobs per user; null or 0: no limit",
     kNone},
    {"Queue.max_cpus_per_user", "maximum number of CPUs in use per user; null or 0: no limit",
     kNone},
    {"Queue.allowed_users",
     "users who may submit, in addition to allowed_groups; if both are empty, everyone may"},
    {"Queue.hosts", "hosts on which the queue's jobs run, such as \"n[1-3,7]\"; empty: all hosts"},
    {"Queue.default_memory_per_cpu_mb", "default memory per CPU, in MiB; null or 0: none", kNone},
    {"Queue.max_nodes", "maximum number of hosts per job; null or 0: no limit", kNone},
    {"Queue.allowed_accounts", "accounts that may submit to the queue; empty: all"},
    {"Queue.allowed_qos", "QOS names that the queue's jobs may use; empty: all"},
    {"Queue.denied_accounts", "these accounts and their sub-accounts may not submit to the queue"},
    {"Queue.allow_sub_accounts",
     "whether allowed_accounts also includes the sub-accounts of the listed accounts"},
    {"Queue.billing_weights",
     "weight of each resource for billing, such as \"cpu=1,mem=0.25G,gres/gpu=8\"; if empty, only "
     "CPUs are billed"},
    {"Queue.limits_qos", "QOS whose limits and budgets apply to all jobs in the queue"},
    {"Queue.requeue",
     "make the queue's batch jobs requeueable, unless a job forbids requeueing with never_again"},
    {"Queue.grace_s",
     "default time between SIGTERM and SIGKILL for the queue's jobs, in seconds; null or 0 means 5",
     kNone},
    {"Queue.preemptible",
     "whether jobs in higher-priority queues can preempt this queue's running jobs"},

    {"Reservation.cpus", "CPUs reserved per host; null: whole hosts", kNone},
    {"Reservation.users",
     "users who may use the reservation, in addition to the listed queues and accounts"},
    {"Reservation.accounts", "accounts that may use the reservation"},
    {"Reservation.compatibility", "", kHidden},
    {"Reservation.denied_users", "users who may not use the reservation"},
    {"Reservation.denied_accounts", "accounts that may not use it, with their sub-accounts"},
    {"Reservation.all_hosts",
     "reserve all hosts, also those that join later; a request must then leave hosts empty"},
    {"Reservation.maintenance",
     "may overlap other reservations, and admits only jobs that name it"},
    {"Reservation.overlap", "may overlap other reservations"},
    {"Reservation.repeat", "how it repeats; start_time and end_time describe the first occurrence"},
    {"Reservation.utc_offset_s",
     "offset from UTC that decides which days are weekdays, in seconds"},
    {"ReservationControl.mask", "", kHidden},  // follows from what is given

    {"Association.user", "user name; empty if this entry describes the account itself"},
    {"Association.parent", "parent account"},
    {"Association.shares", "fair-share weight relative to other accounts with the same parent"},
    {"Association.is_default", "whether this is the user's default account", 0, "default"},
    {"Association.qos",
     "QOS names that jobs of this account or user may use, with the default listed first; if "
     "empty, any QOS is allowed"},
    {"Quota.max_running", "maximum number of running jobs; null or 0: no limit", kNone},
    {"Quota.max_pending", "maximum number of pending jobs; null or 0: no limit", kNone},
    {"Quota.max_cpus", "maximum number of CPUs for all running jobs together; null or 0: no limit",
     kNone},
    {"Quota.max_gpus", "maximum number of GPUs for all running jobs together; null or 0: no limit",
     kNone},
    {"Quota.max_nodes", "maximum number of hosts per job; null or 0: no limit", kNone},
    {"Quota.max_time_s", "maximum time limit per job, in seconds; null or 0: no limit", kNone},
    {"Quota.max_submitted", "maximum number of pending and running jobs; null or 0: no limit",
     kNone},
    {"Quota.max_hosts",
     "maximum number of hosts for all running jobs together; null or 0: no limit", kNone},
    {"Quota.max_memory_mb",
     "maximum memory for all running jobs together, in MiB; null or 0: no limit", kNone},
    {"Quota.max_job_cpus", "maximum number of CPUs per job; null or 0: no limit", kNone},
    {"Quota.max_job_gpus", "maximum number of GPUs per job; null or 0: no limit", kNone},
    {"Quota.max_job_memory_mb", "maximum memory per job, in MiB; null or 0: no limit", kNone},
    {"Quota.zero_limits",
     "bit mask with one bit per limit. If a limit's bit is set, a value of 0 means \"none "
     "allowed\" instead of \"no limit\". The bits are in field order, starting with max_running as "
     "bit 0"},
    {"Association.default_qos",
     "default QOS; if unset, the first entry of the qos list is used. Sub-accounts and users "
     "inherit this setting"},
    {"Association.user_defaults", "for an account: default limits for each of its users"},
    {"Association.queues",
     "queues in which this user may use the account; empty: all queues. Applies only to user "
     "entries"},
    {"Association.guaranteed_cpus",
     "for an account: its jobs may preempt other accounts' jobs to get this many CPUs"},
    {"Association.guaranteed_gpus",
     "for an account: its jobs may preempt other accounts' jobs to get this many GPUs"},
    {"Association.parent_shares", "use the parent account's fair share instead of own shares"},
    {"Qos.preempts", "names of the QOS whose jobs the jobs of this QOS may preempt"},
    {"Qos.min_run_s", "seconds that a job of this QOS runs before it can be preempted"},
    {"Association.used",
     "resource usage, such as CPU time, accumulated by finished job attempts; read-only"},
    {"Qos.used",
     "resource usage, such as CPU time, accumulated by finished job attempts; read-only"},
    {"TimeBudget.resource",
     "resource that the budget limits: cpu, mem, node, billing, gres/gpu or wall"},
    {"License.elsewhere", "number of these licenses in use outside this cluster"},

    {"Limits.jobs",
     "number of pending and running jobs; all pending tasks of an array count as one job"},
    {"Limits.bytes",
     "total size in bytes of the pending and running job records, including scripts and "
     "environments"},
    {"Limits.sessions",
     "number of client sessions and idempotency keys that the controllers remember in order to "
     "answer retried requests"},
    {"Limits.watches", "number of watched jobs"},

    {"ClusterStatus.node_id", "", 0, "answered_by"},
    {"ClusterStatus.leader_id", "ID of the primary controller; null if there is no primary", kNone},
    {"ClusterStatus.cluster_id", "ID of the cluster: a 64-bit number, written as a decimal string",
     kDigits},
    {"ClusterStatus.founder_id", "", kHidden},
    {"ClusterStatus.restored_ms", "", kHidden},
    {"ClusterStatus.uptime_ms", "", kDuration},
    {"ClusterStatus.last_election_took_ms", "", kDuration},
    {"ClusterStatus.version",
     "cluster version; every controller must run this release or a newer one"},
    {"ClusterStatus.compatibility", "release whose meanings apply where 0.4 and 0.5 differ"},
    {"ClusterStatus.alarms", "conditions that need an administrator"},
    {"Alarm.message", "what is wrong"},
    {"Alarm.remedy", "what to do"},
    {"Alarm.controller", "ID of the controller that raised the alarm"},
    {"Alarm.more", "number of further alarms of this code and controller that are not listed"},
    {"NodeStatus.release", "release that this controller runs"},
    {"NodeStatus.role",
     "Raft role of the controller: leader, follower, candidate, joining or unknown"},
    {"NodeStatus.last_contact_ms",
     "milliseconds since the last contact with this controller; null if there was none", kDuration},

    {"JobFilter.states", "", kStates},
    {"JobFilter.name_contains", "part of the job's name, in any case", 0, "", 1024},
    {"JobControl.failure", "", kHidden},
    {"JobControl.lend_cpus", "", kHidden},
    {"JobControl.modify_mask", "", kHidden},  // follows from what is given
    {"MemberControl.node_id", "", 0, "id"},
    {"OutputRequest.job", "", 0, "id"},
    {"OutputChunk.data", "", kBytes},
};

int64_t read_time(const JsonField& field, const JsonRequest& from) {
  absl::Time time;
  std::string error;
  if (!from.is_string() ||
      !absl::ParseTime(absl::RFC3339_full, from.get<std::string>(), &time, &error))
    refuse(field, "must be a time such as \"2026-01-31T08:00:00Z\"");
  return absl::ToUnixMillis(time);
}

uint64_t read_states(const JsonField& field, const JsonRequest& from) {
  constexpr uint64_t kAll = (1 << kJobStates) - 1;
  constexpr uint64_t kActive = (1 << static_cast<int>(JobState::kCompleted)) - 1;
  std::vector<std::string> words;
  JsonForm<std::vector<std::string>>::read({field.name}, from, &words);
  uint64_t states = 0;
  for (const std::string& word : words) {
    JobState state;
    if (absl::EqualsIgnoreCase(word, "active"))
      states |= kActive;
    else if (absl::EqualsIgnoreCase(word, "ended"))
      states |= kAll & ~kActive;
    else if (parse_job_state(word, &state))
      states |= 1 << static_cast<int>(state);
    else
      throw BadRequest(
          code::kUnknownStateName(word, absl::StrJoin(JsonForm<JobState>::words(), ", ")));
  }
  return states;
}

uint64_t read_umask(const JsonField& field, const JsonRequest& from) {
  const std::string text = from.is_string() ? from.get<std::string>() : "";
  if (text.empty() || text.size() > 4 || text.find_first_not_of("01234567") != text.npos ||
      std::strtoul(text.c_str(), nullptr, 8) > 0777)
    refuse(field, "must be a mask in octal digits, such as \"022\"");
  return kUmaskGiven | std::strtoul(text.c_str(), nullptr, 8);
}

uint64_t read_micros(const JsonField& field, const JsonRequest& from) {
  constexpr double kMost = 1e9;  // up to here, a double holds every millionth
  const double value = from.is_number() ? from.get<double>() : -1;
  const double micros = std::round(value * kMicrosPerUnit);
  if (value < 0 || value > kMost || micros / kMicrosPerUnit != value)
    refuse(field, "must be a number from 0 to 1000000000 with at most six decimal places");
  return static_cast<uint64_t>(micros);
}

}  // namespace

Json object_of(std::vector<std::pair<std::string, Json>> members) {
  Json out = Json::object();
  auto& unique = out.get_ref<Json::object_t&>();
  unique.reserve(members.size());
  std::map<std::string_view, Json*> by_key;
  for (auto& [key, value] : members) {
    Json*& place = by_key[key];
    if (place == nullptr) place = &unique.emplace_back(key, Json()).second;
    *place = std::move(value);
  }
  return out;
}

Json write_pairs(const std::vector<std::string>& pairs) {
  std::vector<std::pair<std::string, Json>> members;
  for (const std::string& pair : pairs) {
    const size_t equals = pair.find('=');
    members.emplace_back(pair.substr(0, equals),
                         equals == std::string::npos ? "" : pair.substr(equals + 1));
  }
  return object_of(std::move(members));
}

JsonField json_field(const char* type, const char* member, bool is_int64) {
  static const auto* const rules = [] {
    auto* const by_member = new std::unordered_map<std::string_view, const Rule*>;
    for (const Rule& rule : kRules) by_member->emplace(rule.member, &rule);
    return by_member;
  }();
  JsonField field{member};
  const std::string key = absl::StrCat(type, ".", member);
  if (const auto it = rules->find(key); it != rules->end()) {
    const Rule& rule = *it->second;
    if (*rule.name != '\0') field.name = rule.name;
    field.special = rule.special;
    field.most = rule.most;
    field.words = rule.words;
  }
  if (is_int64 && !field.is(kDuration) && absl::EndsWith(field.name, "_ms")) {
    field.special |= kMoment;
    field.name = absl::StrCat(absl::StripSuffix(field.name, "_ms"), "_time");
  }
  return field;
}

Json write_number(const JsonField& field, uint64_t value, bool negative) {
  if ((field.is(kNone | kMoment | kUmask) && value == 0) || (field.is(kDuration) && negative))
    return nullptr;
  if (field.is(kMoment))
    return absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ",
                            absl::FromUnixMillis(static_cast<int64_t>(value)), absl::UTCTimeZone());
  if (field.is(kMicros)) return static_cast<double>(value) / kMicrosPerUnit;
  if (field.is(kDigits)) return std::to_string(value);
  if (field.is(kUmask)) return absl::StrFormat("%03o", value & 0777);
  return negative ? Json(static_cast<int64_t>(value)) : Json(value);
}

uint64_t read_number(const JsonField& field, const JsonRequest& from, int64_t least,
                     uint64_t most) {
  if (field.is(kMoment)) return static_cast<uint64_t>(read_time(field, from));
  if (field.is(kStates)) return read_states(field, from);
  if (field.is(kUmask)) return read_umask(field, from);
  if (field.is(kMicros)) return read_micros(field, from);
  if (field.is(kFromOne)) least = 1;
  if (field.most != 0) most = field.most;
  const bool fits = from.is_number_unsigned()
                        ? from.get<uint64_t>() <= most &&
                              (least <= 0 || from.get<uint64_t>() >= static_cast<uint64_t>(least))
                        : from.is_number_integer() && from.get<int64_t>() >= least;
  if (!fits) refuse(field, absl::StrCat("must be a whole number from ", least, " to ", most));
  return from.get<uint64_t>();
}

Json describe_number(const JsonField& field, int64_t least, uint64_t most) {
  if (field.is(kMoment)) return {{"type", "string"}, {"format", "date-time"}, {"nullable", true}};
  if (field.is(kDigits | kUmask)) return {{"type", "string"}, {"nullable", field.is(kUmask)}};
  if (field.is(kMicros)) return {{"type", "number"}, {"minimum", 0}};
  Json out = {{"type", "integer"}};
  if (least == 0 || field.is(kFromOne)) out["minimum"] = field.is(kFromOne) ? 1 : 0;
  if (field.most != 0 || most <= UINT32_MAX) out["maximum"] = field.most != 0 ? field.most : most;
  if (field.is(kNone | kMayBeNull | kDuration)) out["nullable"] = true;
  return out;
}

}  // namespace xce
