// Jobs: what a person asks for, and what becomes of it. PURE.
//
// Under each struct stands the list of its fields, once. Encoding and decoding, the C structs, JSON,
// sizes, hashes, the log, snapshots and the history follow from it; see fields.h.
#ifndef XCE_LIBXCE_MODEL_JOB_H_
#define XCE_LIBXCE_MODEL_JOB_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "libxce/model/allocation.h"
#include "libxce/model/coded_text.h"
#include "libxce/model/gpu_usage.h"
#include "libxce/model/out_of_line.h"
#include "libxce/model/rare.h"
#include "libxce/model/shared_texts.h"
#include "libxce/model/task_indices.h"
#include "libxce/model/types.h"

namespace xce {

struct Dependency {
  DependencyKind kind = DependencyKind::kAfterAny;
  JobId job = 0;  // 0 for kSingleton
  uint32_t delay_s = 0;
  bool one_task = false;  // the ID of an array means only its first task
};
#define XCE_DEPENDENCY_FIELDS(F) F(kind, Kind) F(job, JobId) F(delay_s, DelayS) F(one_task, OneTask)

// What is large and never changes after submission: shared between copies of a job and the tasks of
// an array.
struct JobBody {
  std::string script;             // with a #! line; empty when args is the command
  std::vector<std::string> args;  // arguments of the script, or the command and its arguments
  SharedTexts env;                // KEY=VALUE
};
// Large, and left out of summaries. In the schema they are fields of JobSpec.
#define XCE_JOB_BODY_FIELDS(F) F(script, Script) F(args, Args) F(env, Env)

// Which job's allocation a command runs in, and where: client.capnp's Step documents the fields.
struct Step {
  JobId job = 0;
  std::vector<std::string> hosts;
  uint32_t attempt = 0;
  JobId array_id = 0;
  uint32_t array_index = 0;
  uint32_t number = 0;
  std::vector<uint32_t> tasks = {};
  StepShare share = StepShare::kNone;
  bool cyclic = false;
  std::vector<uint32_t> gpus = {}, memory_mb = {};
  std::string gpu_type = {};
  bool movable = false, own_environment = false;
  Rare<std::string> packed_hosts = {}, packed_counts = {};  // instead of the lists: packed_step.h
};
#define XCE_STEP_FIELDS(F)           \
  F(job, JobId)                      \
  F(hosts, Hosts)                    \
  F(attempt, Attempt)                \
  F(array_id, ArrayId)               \
  F(array_index, ArrayIndex)         \
  F(number, Number)                  \
  F(tasks, Tasks)                    \
  F(share, Share)                    \
  F(cyclic, Cyclic)                  \
  F(gpus, Gpus)                      \
  F(gpu_type, GpuType)               \
  F(memory_mb, MemoryMb)             \
  F(movable, Movable)                \
  F(own_environment, OwnEnvironment) \
  F(packed_hosts, PackedHosts)       \
  F(packed_counts, PackedCounts)

// What few jobs ask for: one field a property of client.capnp's JobOptions, which documents them.
struct JobOptions {
  std::string features, wanted_hosts, refused_hosts, qos, reservation, command;
  std::string mail, webhook, calendar, admin_comment;
  std::vector<Gres> task_gres, licenses;
  int64_t begin_ms = 0;
  uint32_t tasks = 0, tasks_per_host = 0, max_nodes = 0, memory_per_cpu_mb = 0;
  Launch launch = Launch::kProgram;
  SignalTo warn_to = SignalTo::kAll;
  DeadDependency dead_dependency = DeadDependency::kCluster;
  bool all_memory = false, spread = false, append = false, any_dependency = false;
  bool never_again = false, must_fit = false, slurm = false, notify_failure_only = false;
  std::string preferred_features, resource_limits;
  int64_t deadline_ms = 0;
  uint32_t min_time_s = 0, min_cpus = 0, tasks_per_socket = 0;
  uint32_t min_tmp_mb = 0, min_sockets = 0, min_cores = 0, min_threads = 0;
  bool contiguous = false, fill_hosts = false, whole_hosts = false;
  bool login_environment = false, create_output_dirs = false;
  std::string container_image, container_name, container_workdir;
  std::vector<std::string> container_mounts, container_env;
  bool container_mount_home = false, container_readonly = false, container_remap_root = false;
  std::vector<std::string> sheet_columns;
  bool rank_variables = false;
  bool spread_segments = false, consolidate_segments = false, exclusive_racks = false;
  uint32_t max_racks = 0, max_racks_wait_s = 0, segment = 0;
  std::vector<std::string> queues;
  bool output_columns = false;

  bool empty() const;  // nothing is asked for
  bool notifies() const { return !mail.empty() || !webhook.empty(); }

  XCE_DECLARE_OUT_OF_LINE(JobOptions);
};
#define XCE_JOB_OPTIONS_FIELDS(F)              \
  F(tasks, Tasks)                              \
  F(tasks_per_host, TasksPerHost)              \
  F(max_nodes, MaxNodes)                       \
  F(memory_per_cpu_mb, MemoryPerCpuMb)         \
  F(all_memory, AllMemory)                     \
  F(task_gres, TaskGres)                       \
  F(features, Features)                        \
  F(wanted_hosts, WantedHosts)                 \
  F(refused_hosts, RefusedHosts)               \
  F(licenses, Licenses)                        \
  F(qos, Qos)                                  \
  F(reservation, Reservation)                  \
  F(begin_ms, BeginMs)                         \
  F(spread, Spread)                            \
  F(launch, Launch)                            \
  F(warn_to, WarnTo)                           \
  F(append, Append)                            \
  F(any_dependency, AnyDependency)             \
  F(dead_dependency, DeadDependency)           \
  F(never_again, NeverAgain)                   \
  F(must_fit, MustFit)                         \
  F(slurm, Slurm)                              \
  F(command, Command)                          \
  F(mail, Mail)                                \
  F(webhook, Webhook)                          \
  F(notify_failure_only, NotifyFailureOnly)    \
  F(calendar, Calendar)                        \
  F(admin_comment, AdminComment)               \
  F(deadline_ms, DeadlineMs)                   \
  F(min_time_s, MinTimeS)                      \
  F(min_cpus, MinCpus)                         \
  F(tasks_per_socket, TasksPerSocket)          \
  F(min_tmp_mb, MinTmpMb)                      \
  F(min_sockets, MinSockets)                   \
  F(min_cores, MinCores)                       \
  F(min_threads, MinThreads)                   \
  F(preferred_features, PreferredFeatures)     \
  F(contiguous, Contiguous)                    \
  F(fill_hosts, FillHosts)                     \
  F(whole_hosts, WholeHosts)                   \
  F(resource_limits, ResourceLimits)           \
  F(login_environment, LoginEnvironment)       \
  F(create_output_dirs, CreateOutputDirs)      \
  F(container_image, ContainerImage)           \
  F(container_name, ContainerName)             \
  F(container_mounts, ContainerMounts)         \
  F(container_workdir, ContainerWorkdir)       \
  F(container_env, ContainerEnv)               \
  F(container_mount_home, ContainerMountHome)  \
  F(container_readonly, ContainerReadonly)     \
  F(container_remap_root, ContainerRemapRoot)  \
  F(sheet_columns, SheetColumns)               \
  F(rank_variables, RankVariables)             \
  F(max_racks, MaxRacks)                       \
  F(max_racks_wait_s, MaxRacksWaitS)           \
  F(segment, Segment)                          \
  F(spread_segments, SpreadSegments)           \
  F(consolidate_segments, ConsolidateSegments) \
  F(exclusive_racks, ExclusiveRacks)           \
  F(queues, Queues)                            \
  F(output_columns, OutputColumns)

// How a job is stopped and restarted. client.capnp documents the fields.
struct Recovery {
  bool expedite = false, no_kill = false;
  uint32_t retries = 0;
  std::vector<uint32_t> retry_on;
  uint32_t retry_delay_s = 0, retry_memory_percent = 0, grace_s = 0, progress_timeout_s = 0;
  uint64_t retry_memory_limit_mb = 0;

  bool empty() const;
};
#define XCE_RECOVERY_FIELDS(F)                \
  F(expedite, Expedite)                       \
  F(no_kill, NoKill)                          \
  F(retries, Retries)                         \
  F(retry_on, RetryOn)                        \
  F(retry_delay_s, RetryDelayS)               \
  F(retry_memory_percent, RetryMemoryPercent) \
  F(grace_s, GraceS)                          \
  F(progress_timeout_s, ProgressTimeoutS)     \
  F(retry_memory_limit_mb, RetryMemoryLimitMb)

inline bool Recovery::empty() const {
#define XCE_IS_DEFAULT(member, Name) &&member == decltype(member)()
  return true XCE_RECOVERY_FIELDS(XCE_IS_DEFAULT);
#undef XCE_IS_DEFAULT
}

inline constexpr uint16_t kUmaskGiven = 01000;

// One field a property of client.capnp's JobSpec, which documents them.
struct JobSpec {
  std::string name, user, queue, work_dir, submit_key;
  Rare<std::string> stdin_path, stdout_path, stderr_path, comment, account;
  uint32_t uid = 0, gid = 0;
  std::shared_ptr<const JobBody> body;  // never null in the replicated state; null in summaries
  uint32_t cpus = 1, nodes = 1;         // cpus: of each task
  uint64_t memory_mb = 0;               // a host
  Rare<std::vector<Gres>> gres;         // a host
  bool exclusive = false, hold = false, requeue = false;
  uint8_t warn_signal = 0;
  uint16_t umask = 0;  // kUmaskGiven and the mask; 0: 022
  uint32_t time_limit_s = 0, warn_before_s = 0;
  int32_t priority = 0;
  uint32_t array_limit = 0;
  Rare<std::vector<uint32_t>> array;
  Rare<std::vector<Dependency>> dependencies;
  uint64_t body_hash = 0;
  std::shared_ptr<const Step> step;  // null: a job that the scheduler starts
  Rare<JobOptions> options;          // options->tasks; to change them, assign a changed copy
  Rare<Recovery> recovery;

  XCE_DECLARE_OUT_OF_LINE(JobSpec);
};
// But `array`, which only submissions have, and `body`.
#define XCE_JOB_SPEC_FIELDS(F)  \
  F(name, Name)                 \
  F(user, User)                 \
  F(uid, Uid)                   \
  F(gid, Gid)                   \
  F(queue, Queue)               \
  F(work_dir, WorkDir)          \
  F(stdin_path, StdinPath)      \
  F(stdout_path, StdoutPath)    \
  F(stderr_path, StderrPath)    \
  F(cpus, Cpus)                 \
  F(memory_mb, MemoryMb)        \
  F(gres, Gres)                 \
  F(nodes, Nodes)               \
  F(exclusive, Exclusive)       \
  F(hold, Hold)                 \
  F(requeue, Requeue)           \
  F(time_limit_s, TimeLimitS)   \
  F(warn_signal, WarnSignal)    \
  F(warn_before_s, WarnBeforeS) \
  F(priority, Priority)         \
  F(submit_key, SubmitKey)      \
  F(comment, Comment)           \
  F(account, Account)           \
  F(array_limit, ArrayLimit)    \
  F(body_hash, BodyHash)        \
  F(umask, Umask)               \
  F(dependencies, Dependencies) \
  F(step, Step)                 \
  F(options, Options)           \
  F(recovery, Recovery)

struct Usage {
  uint64_t cpu_ms = 0, peak_memory_kb = 0, wall_ms = 0;
  bool empty() const { return cpu_ms == 0 && peak_memory_kb == 0 && wall_ms == 0; }
};
#define XCE_USAGE_FIELDS(F) F(cpu_ms, CpuMs) F(peak_memory_kb, PeakMemoryKb) F(wall_ms, WallMs)

// The parallel task that failed first in an attempt.
struct TaskFailure {
  std::string host;
  uint32_t rank = 0;
  uint32_t step = 0;  // its number within the job
  int32_t exit_code = 0;
  uint32_t exit_signal = 0;
  bool empty() const { return host.empty() && (rank | step | exit_signal) == 0 && exit_code == 0; }
};
#define XCE_TASK_FAILURE_FIELDS(F) \
  F(host, Host) F(rank, Rank) F(step, Step) F(exit_code, ExitCode) F(exit_signal, ExitSignal)

// The sizes of the output files when an attempt started to append to them.
struct OutputStart {
  bool known = false;
  uint64_t stdout_bytes = 0, stderr_bytes = 0;
  bool empty() const { return !known && stdout_bytes == 0 && stderr_bytes == 0; }
};
#define XCE_OUTPUT_START_FIELDS(F) \
  F(known, Known) F(stdout_bytes, StdoutBytes) F(stderr_bytes, StderrBytes)

// Hosts on which earlier attempts failed. A retry does not start on them before `until_ms`.
struct AvoidedHosts {
  std::string hosts;  // "n[1-3,7]"
  int64_t until_ms = 0;
  bool empty() const { return hosts.empty() && until_ms == 0; }
};
#define XCE_AVOIDED_HOSTS_FIELDS(F) F(hosts, Hosts) F(until_ms, UntilMs)

// Where a job's output was when the job last returned to the queue.
struct EarlierOutput {
  std::string host, stdout_file, stderr_file;
  bool empty() const { return host.empty() && stdout_file.empty() && stderr_file.empty(); }
};
#define XCE_EARLIER_OUTPUT_FIELDS(F) \
  F(host, Host) F(stdout_file, StdoutFile) F(stderr_file, StderrFile)

// One run of a job. client.capnp documents the fields; attempts.h lists the attempts of a job.
struct Attempt {
  uint32_t number = 0;
  std::string hosts;
  uint32_t host_count = 0, cpus = 0, gpus = 0;
  uint64_t memory_mb = 0;
  int64_t start_ms = 0, end_ms = 0;
  JobState state = JobState::kPending;
  Why why = Why::kNone;
  StopCause stop = StopCause::kNone;
  CodedText reason;
  std::string lost_host;
  int32_t exit_code = 0;
  uint32_t exit_signal = 0, steps = 0;
  Usage usage;
  int64_t checkpoint_ms = 0;
  Rare<TaskFailure> first_failure;
  Rare<OutputStart> output_start;
  uint64_t suspended_ms = 0;
  int64_t placed_ms = 0;
  Rare<std::vector<DeviceId>> devices;
  Rare<GpuUsage> gpu_usage;
};
#define XCE_ATTEMPT_FIELDS(F)    \
  F(number, Number)              \
  F(hosts, Hosts)                \
  F(host_count, HostCount)       \
  F(cpus, Cpus)                  \
  F(gpus, Gpus)                  \
  F(memory_mb, MemoryMb)         \
  F(start_ms, StartMs)           \
  F(end_ms, EndMs)               \
  F(state, State)                \
  F(why, Why)                    \
  F(stop, Stop)                  \
  F(reason, Reason)              \
  F(lost_host, LostHost)         \
  F(exit_code, ExitCode)         \
  F(exit_signal, ExitSignal)     \
  F(steps, Steps)                \
  F(usage, Usage)                \
  F(checkpoint_ms, CheckpointMs) \
  F(first_failure, FirstFailure) \
  F(output_start, OutputStart)   \
  F(placed_ms, PlacedMs)         \
  F(suspended_ms, SuspendedMs)   \
  F(devices, Devices)            \
  F(gpu_usage, GpuUsage)

// A job's earlier attempts, and the details of its current one. client.capnp documents the fields.
struct AttemptLog {
  std::vector<Attempt> earlier;
  int64_t first_start_ms = 0;
  uint64_t useful_ms = 0, earlier_cpu_ms = 0;
  uint32_t retried = 0;
  std::string checkpoint;
  uint32_t checkpoint_attempt = 0;
  int64_t checkpoint_ms = 0;
  std::string kept_hosts;
  uint64_t expedited_ms = 0;
  JobId behind_job = 0;
  bool admin_time_limit = false;
  JobId predecessor = 0;
  Rare<EarlierOutput> earlier_output;
  // The current attempt:
  int64_t progress_ms = 0;
  uint64_t suspended_ms = 0;
  int64_t paused_at_ms = 0, resumed_at_ms = 0, lent_at_ms = 0;
  std::vector<uint32_t> lent_cpus;
  uint32_t lease_ms = 0;
  StopCause stop = StopCause::kNone;
  std::string lost_host;
  bool unfenced = false;
  JobState outcome = JobState::kPending;
  Why outcome_why = Why::kNone;
  CodedText outcome_reason;
  int64_t outcome_ms = 0;
  int64_t completing_ms = 0;
  bool unconfirmed = false;
  bool usage_has_steps = false;
  Usage script_usage;
  Rare<TaskFailure> first_failure;
  Rare<OutputStart> output_start;
  Rare<GpuUsage> gpu_usage;
  Rare<AvoidedHosts> avoided;  // of a job that waits for a retry
  int64_t restored_ms = 0;
  uint16_t restored_signals = 0;

  bool empty() const;

  XCE_DECLARE_OUT_OF_LINE(AttemptLog);
};
#define XCE_ATTEMPT_LOG_FIELDS(F)          \
  F(earlier, Earlier)                      \
  F(first_start_ms, FirstStartMs)          \
  F(useful_ms, UsefulMs)                   \
  F(earlier_cpu_ms, EarlierCpuMs)          \
  F(retried, Retried)                      \
  F(checkpoint, Checkpoint)                \
  F(checkpoint_attempt, CheckpointAttempt) \
  F(checkpoint_ms, CheckpointMs)           \
  F(kept_hosts, KeptHosts)                 \
  F(progress_ms, ProgressMs)               \
  F(lease_ms, LeaseMs)                     \
  F(stop, Stop)                            \
  F(lost_host, LostHost)                   \
  F(unfenced, Unfenced)                    \
  F(outcome, Outcome)                      \
  F(outcome_why, OutcomeWhy)               \
  F(outcome_reason, OutcomeReason)         \
  F(outcome_ms, OutcomeMs)                 \
  F(unconfirmed, Unconfirmed)              \
  F(usage_has_steps, UsageHasSteps)        \
  F(script_usage, ScriptUsage)             \
  F(first_failure, FirstFailure)           \
  F(output_start, OutputStart)             \
  F(suspended_ms, SuspendedMs)             \
  F(paused_at_ms, PausedAtMs)              \
  F(resumed_at_ms, ResumedAtMs)            \
  F(lent_at_ms, LentAtMs)                  \
  F(lent_cpus, LentCpus)                   \
  F(completing_ms, CompletingMs)           \
  F(avoided, Avoided)                      \
  F(expedited_ms, ExpeditedMs)             \
  F(behind_job, BehindJob)                 \
  F(admin_time_limit, AdminTimeLimit)      \
  F(restored_ms, RestoredMs)               \
  F(restored_signals, RestoredSignals)     \
  F(predecessor, Predecessor)              \
  F(gpu_usage, GpuUsage)                   \
  F(earlier_output, EarlierOutput)

// A job; or, with more than one task, the record of an array's tasks with the ids from `id` on that
// are alike in all but id and index: they wait, or ended without having started.
struct Job {
  JobId id = 0;
  JobId array_id = 0;  // id of the array's first task; 0: no array
  uint32_t array_index = 0;
  uint32_t tasks = 1;
  uint32_t indices_at = 0;  // of the task `id` among the indices
  int32_t exit_code = 0;
  Rare<TaskIndices> indices;  // empty: one task
  JobSpec spec;
  uint32_t steps = 0;                   // made in it so far: the next one's number
  uint32_t ended_by = 0;                // uid of who killed it, and one more; 0: nobody did
  uint32_t attempt = 0;                 // number of its newest dispatch
  uint16_t starts = 0;                  // attempts of which a start was reported
  uint16_t signals = 0;                 // sent to this attempt so far, modulo 65536
  uint8_t signal = 0;                   // the last one
  SignalTo signal_to = SignalTo::kAll;  // who gets it
  uint8_t kill_signal = 0;              // with desired kKill: 0 for TERM then KILL
  uint8_t exit_signal = 0;
  JobState state = JobState::kPending;
  Desired desired = Desired::kRun;
  Why why = Why::kNone;       // it waits, or ended as it did
  bool admin_hold = false;    // held by an administrator: its owner cannot release it
  // From cluster version 0.5; controller/state/operations/jobs/holds.h has the rules.
  bool user_hold = false, admin_suspend = false, admin_kill = false, awaits_earlier_run = false;
  Compatibility compatibility = Compatibility::kUnset;  // with slurm_rules: see compatibility.h
  bool slurm_rules = false;
  bool behind_others = false;  // it waits for resources, but is not the first in its queue
  uint32_t version = 0;       // rises with each change that invalidates a scheduler's decision
  int64_t placed_ms = 0;      // when its newest attempt was given hosts; 0: not known
  Allocation allocs;          // while has_hosts(state); kept afterwards for the record
  CodedText reason;
  int64_t submit_ms = 0, eligible_ms = 0, start_ms = 0,
          end_ms = 0;  // primary's wall clock since the epoch
  Rare<Usage> usage;
  Rare<AttemptLog> attempts;
  Rare<std::string> stdout_file, stderr_file;  // as opened by the worker
  Index modify_index = 0;
  int64_t estimated_start_ms = 0;  // in answers only: the state does not hold it

  bool stands_for(JobId task) const { return task >= id && task - id < tasks; }

  XCE_DECLARE_OUT_OF_LINE(Job);
};
// But `spec`, and the tasks of a record with their indices, of which a summary has the first few.
#define XCE_JOB_FIELDS(F)                 \
  F(id, Id)                               \
  F(array_id, ArrayId)                    \
  F(array_index, ArrayIndex)              \
  F(state, State)                         \
  F(desired, Desired)                     \
  F(admin_hold, AdminHold)                \
  F(kill_signal, KillSignal)              \
  F(attempt, Attempt)                     \
  F(starts, Starts)                       \
  F(allocs, Allocs)                       \
  F(reason, Reason)                       \
  F(submit_ms, SubmitMs)                  \
  F(eligible_ms, EligibleMs)              \
  F(start_ms, StartMs)                    \
  F(end_ms, EndMs)                        \
  F(exit_code, ExitCode)                  \
  F(exit_signal, ExitSignal)              \
  F(usage, Usage)                         \
  F(stdout_file, StdoutFile)              \
  F(stderr_file, StderrFile)              \
  F(modify_index, ModifyIndex)            \
  F(estimated_start_ms, EstimatedStartMs) \
  F(why, Why)                             \
  F(ended_by, EndedBy)                    \
  F(signals, Signals)                     \
  F(signal, Signal)                       \
  F(signal_to, SignalTo)                  \
  F(steps, Steps)                         \
  F(attempts, Attempts)                   \
  F(version, Version)                     \
  F(user_hold, UserHold)                  \
  F(admin_suspend, AdminSuspend)          \
  F(admin_kill, AdminKill)                \
  F(awaits_earlier_run, AwaitsEarlierRun) \
  F(placed_ms, PlacedMs)                  \
  F(compatibility, Compatibility)         \
  F(slurm_rules, SlurmRules)              \
  F(behind_others, BehindOthers)

static_assert(sizeof(Job) <= 544, "a million jobs wait in a cluster");

// Whether the job's attempt has its result, and keeps its hosts only until its epilogs have ended.
inline bool is_completing(const Job& job) { return job.attempts->completing_ms != 0; }

// The same record for fewer of its tasks: `count` of them from the id `first` on.
Job part_of(const Job& record, JobId first, uint32_t count);

}  // namespace xce

#endif  // XCE_LIBXCE_MODEL_JOB_H_
