// Commands: what may change the replicated state, with who asks. PURE.
#ifndef XCE_LIBXCE_MODEL_COMMAND_H_
#define XCE_LIBXCE_MODEL_COMMAND_H_

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "libxce/model/host.h"
#include "libxce/model/job.h"
#include "libxce/model/ledger.h"
#include "libxce/model/out_of_line.h"
#include "libxce/model/policy.h"
#include "libxce/model/types.h"

namespace xce {

struct Identity {  // established by the connection, never by the request
  Role role = Role::kNone;
  std::string user;  // of role kUser, and of whom the apiserver acts for
  uint32_t uid = 0, gid = 0;
  std::string name;                 // host name of a worker, name of a daemon
  std::vector<std::string> groups;  // of the user, where a queue's access depends on them
  std::string address;              // where the request came from
  Role voucher = Role::kNone;       // of the daemon `name`, if the user is known only by its word
  std::string instance_key = {}, host_key = {};  // of a pool's host, or a user it vouches for
};
// As the log has them. But `gid`, `voucher` and the keys, which the service needs alone.
#define XCE_IDENTITY_FIELDS(F) \
  F(role, Role) F(user, User) F(uid, Uid) F(name, Name) F(groups, Groups) F(address, From)

struct JobFilter {
  std::vector<JobId> ids;
  uint32_t states = 0;  // bit mask of 1 << JobState; 0: all
  std::string user, queue, host, name;
  JobId array_id = 0, after_id = 0;
  uint32_t limit = 0;
  bool descending = false, full = false;
  int64_t since_ms = 0, until_ms = 0;  // ended within [since, until); 0: no bound
  Steps steps = Steps::kAll;
  std::vector<JobId> steps_of;  // the steps of these jobs alone
  std::string account;
  bool to_notify = false;  // ended jobs whose mail or webhook is still to be sent
  std::string name_contains;  // in any case
  int64_t submitted_since_ms = 0, submitted_until_ms = 0;  // within [since, until); 0: no bound

  XCE_DECLARE_OUT_OF_LINE(JobFilter);
};
#define XCE_JOB_FILTER_FIELDS(F)          \
  F(ids, Ids)                             \
  F(states, States)                       \
  F(user, User)                           \
  F(queue, Queue)                         \
  F(host, Host)                           \
  F(name, Name)                           \
  F(array_id, ArrayId)                    \
  F(after_id, AfterId)                    \
  F(limit, Limit)                         \
  F(descending, Descending)               \
  F(full, Full)                           \
  F(since_ms, SinceMs)                    \
  F(until_ms, UntilMs)                    \
  F(steps, Steps)                         \
  F(steps_of, StepsOf)                    \
  F(account, Account)                     \
  F(to_notify, ToNotify)                  \
  F(name_contains, NameContains)          \
  F(submitted_since_ms, SubmittedSinceMs) \
  F(submitted_until_ms, SubmittedUntilMs)

// Whether the job is one of those that the filter's criteria describe; ids, pages and order aside.
bool matches(const Job& job, const JobFilter& filter);

struct Join {
  Role role = Role::kNone;
  HostAttrs host;
  uint64_t instance = 0;
  uint32_t lease_ms = 0;  // set by the primary
  bool short_leases = false;                     // the worker enforces AttemptLog::lease_ms
  uint32_t short_lease_ms = 0, drain_after = 0;  // set by the primary: see Host
  Index failed_reboot = 0;  // the HostReboot::order for which the reboot program failed
  std::string reboot_error = {};
  std::string instance_key = {}, host_key = {};  // set by the primary, from the Identity
  uint64_t cluster_id = 0;                       // the only cluster that may accept it; 0: any
  Index seen_index = 0;                          // that cluster has applied at least this
};
#define XCE_JOIN_FIELDS(F)        \
  F(role, Role)                   \
  F(host, Host)                   \
  F(instance, Instance)           \
  F(lease_ms, LeaseMs)            \
  F(short_leases, ShortLeases)    \
  F(short_lease_ms, ShortLeaseMs) \
  F(drain_after, DrainAfter)      \
  F(failed_reboot, FailedReboot)  \
  F(reboot_error, RebootError)    \
  F(cluster_id, ClusterId)        \
  F(seen_index, SeenIndex)        \
  F(instance_key, InstanceKey)    \
  F(host_key, HostKey)

// What can be changed of a job and of a queue. A mask has a bit for each field, in this order. F:
// fields of JobSpec, O: of its options.
// clang-format off
#define XCE_JOB_CHANGES(F, O)                                                              \
  F(priority) F(time_limit_s) F(name) F(queue) F(cpus) F(nodes) O(tasks) F(memory_mb)      \
  O(memory_per_cpu_mb) F(gres) O(features) O(wanted_hosts) O(refused_hosts) F(account)     \
  O(qos) F(comment) F(dependencies) O(begin_ms) O(reservation) O(licenses) F(requeue)      \
  O(max_nodes) F(array_limit) F(stdout_path) F(stderr_path) F(work_dir) O(admin_comment)
// clang-format on
#define XCE_QUEUE_CHANGES(F)   \
  F(priority)                  \
  F(default_time_s)            \
  F(max_time_s)                \
  F(max_running)               \
  F(max_running_per_user)      \
  F(is_default)                \
  F(allowed_users)             \
  F(allowed_groups)            \
  F(max_pending_per_user)      \
  F(max_cpus_per_user)         \
  F(preemptible)               \
  F(hosts)                     \
  F(default_memory_per_cpu_mb) \
  F(max_nodes)                 \
  F(allowed_accounts)          \
  F(allowed_qos)               \
  F(denied_accounts)           \
  F(denied_qos)                \
  F(allow_sub_accounts)        \
  F(limits_qos)                \
  F(billing_weights)           \
  F(requeue)                   \
  F(grace_s)                   \
  F(idle_gpu_warn_s)           \
  F(idle_gpu_end_s)            \
  F(min_run_s)                 \
  F(priority_factor)
#define XCE_RESERVATION_CHANGES(F) \
  F(hosts)                         \
  F(cpus)                          \
  F(start_ms)                      \
  F(end_ms)                        \
  F(users)                         \
  F(queues)                        \
  F(comment)                       \
  F(accounts)                      \
  F(denied_users)                  \
  F(denied_accounts)               \
  F(all_hosts)                     \
  F(maintenance)                   \
  F(overlap)                       \
  F(repeat)                        \
  F(utc_offset_s)

#define XCE_NAME_CHANGE(member) member,
enum class JobChange { XCE_JOB_CHANGES(XCE_NAME_CHANGE, XCE_NAME_CHANGE) kEnd };
enum class QueueChange { XCE_QUEUE_CHANGES(XCE_NAME_CHANGE) kEnd };
enum class ReservationChange { XCE_RESERVATION_CHANGES(XCE_NAME_CHANGE) kEnd };
#undef XCE_NAME_CHANGE
template <typename Change>
constexpr uint32_t bit_of(Change change) {
  return 1u << static_cast<unsigned>(change);
}
template <typename Change>
inline constexpr uint32_t kAllChanges = bit_of(Change::kEnd) - 1;

struct JobControl {
  std::vector<JobId> ids;
  JobAction action = JobAction::kKill;
  uint32_t signal = 0;
  bool whole_array = false;
  JobSpec modify;
  uint32_t modify_mask = 0;  // of JobChange
  SignalTo signal_to = SignalTo::kAll;
  uint32_t attempt = 0;  // of kCheckpoint, kProgress, kConfirmHosts, kHung and kTaskFailed
  std::string checkpoint;
  Rare<TaskFailure> failure;  // of kTaskFailed
  bool lend_cpus = false;     // of kSuspend
};
// But `modify`, which is there when the mask is not 0.
#define XCE_JOB_CONTROL_FIELDS(F) \
  F(ids, Ids)                     \
  F(action, Action)               \
  F(signal, Signal)               \
  F(whole_array, WholeArray)      \
  F(modify_mask, ModifyMask)      \
  F(signal_to, SignalTo)          \
  F(attempt, Attempt)             \
  F(checkpoint, Checkpoint)       \
  F(failure, Failure)             \
  F(lend_cpus, LendCpus)

struct QueueControl {
  QueueAction action = QueueAction::kCreate;
  Queue queue;
  uint32_t mask = 0;  // of QueueChange, for kUpdate
};
#define XCE_QUEUE_CONTROL_FIELDS(F) F(action, Action) F(queue, Queue) F(mask, Mask)

struct HostControl {
  HostAction action = HostAction::kDrain;
  std::string name, reason;
  // Only for reboots; see client.capnp.
  std::vector<std::string> hosts = {};
  bool all = false;
  uint32_t at_once = 0, timeout_s = 0;
  bool keep_scheduling = false;
  AfterReboot after = AfterReboot::kKeep;
};
#define XCE_HOST_CONTROL_FIELDS(F)   \
  F(action, Action)                  \
  F(name, Name)                      \
  F(reason, Reason)                  \
  F(hosts, Hosts)                    \
  F(all, All)                        \
  F(at_once, AtOnce)                 \
  F(timeout_s, TimeoutS)             \
  F(keep_scheduling, KeepScheduling) \
  F(after, After)

struct ReservationControl {
  ReservationAction action = ReservationAction::kCreate;
  Reservation reservation;  // of kRemove: its name
  uint32_t mask = 0;        // of kUpdate: bits of ReservationChange
};
#define XCE_RESERVATION_CONTROL_FIELDS(F) \
  F(action, Action) F(reservation, Reservation) F(mask, Mask)

// What one user may have at a time; client.capnp documents the fields. 0: no limit.
struct Limits {
  uint64_t jobs = 0, bytes = 0, sessions = 0, connections = 0, watches = 0, requests_per_s = 0;
};
#define XCE_LIMITS_FIELDS(F)  \
  F(jobs, Jobs)               \
  F(bytes, Bytes)             \
  F(sessions, Sessions)       \
  F(connections, Connections) \
  F(watches, Watches)         \
  F(requests_per_s, RequestsPerS)

struct LimitUse {
  std::string user;  // "*": all together
  Limits limits, used;
};
#define XCE_LIMIT_USE_FIELDS(F) F(user, User) F(limits, Limits) F(used, Used)

struct LimitControl {
  std::string user;  // "": every user without limits of their own; "*": all users together
  Limits limits;
  uint32_t mask = 0;  // of the fields of Limits; 0: this user has no limits of their own any more
};
#define XCE_LIMIT_CONTROL_FIELDS(F) F(user, User) F(limits, Limits) F(mask, Mask)

struct PolicyControl {
  bool remove = false;
  Policy policy;  // of a removal: its kind and names
  bool complete = false;  // false: the record keeps the fields that are new in 0.4
  bool reset_used = false;
  bool with_preemption = false;  // false: the record keeps the fields that are new in 0.5
};
#define XCE_POLICY_CONTROL_FIELDS(F) \
  F(remove, Remove)                  \
  F(policy, Policy)                  \
  F(complete, Complete)              \
  F(reset_used, ResetUsed)           \
  F(with_preemption, WithPreemption)

// What administrators have defined; client.capnp documents this struct and the next two.
struct Configuration {
  std::vector<Queue> queues;
  std::vector<Association> associations;
  std::vector<Qos> qos;
  std::vector<License> licenses;
  std::vector<LimitControl> limits;
  std::vector<Reservation> reservations;
  Rare<Topology> topology;
  std::vector<Pool> pools;
  Compatibility compatibility = Compatibility::kUnset;

  XCE_DECLARE_OUT_OF_LINE(Configuration);
};
#define XCE_CONFIGURATION_FIELDS(F) \
  F(queues, Queues)                 \
  F(associations, Associations)     \
  F(qos, Qos)                       \
  F(licenses, Licenses)             \
  F(limits, Limits)                 \
  F(reservations, Reservations)     \
  F(topology, Topology)             \
  F(pools, Pools)                   \
  F(compatibility, Compatibility)

struct ConfigPage {
  Configuration configuration;
  uint64_t digest = 0;
};
#define XCE_CONFIG_PAGE_FIELDS(F) F(configuration, Configuration) F(digest, Digest)

struct ConfigChange {  // changes everything or nothing
  uint64_t base_digest = 0;
  Configuration put, remove;
  bool check_only = false;
};
#define XCE_CONFIG_CHANGE_FIELDS(F) \
  F(base_digest, BaseDigest) F(put, Put) F(remove, Remove) F(check_only, CheckOnly)

struct Dispatch {
  JobId job = 0;
  uint32_t attempt = 0;  // the job's attempt + 1, or the same again
  std::vector<Alloc> allocs;
  uint32_t job_version = 0;  // Job::version as the scheduler judged it, plus 1; 0: not checked
  Index rules_index = 0;     // the highest modify_index of the queues and policies that it knew
  std::string queue = {};    // one of JobOptions::queues; "": the job's queue
};
#define XCE_DISPATCH_FIELDS(F) \
  F(job, JobId)                \
  F(attempt, Attempt)          \
  F(allocs, Allocs)            \
  F(job_version, JobVersion)   \
  F(rules_index, RulesIndex)   \
  F(queue, Queue)

struct Eviction {
  JobId job = 0;
  uint32_t attempt = 0;
  CodedText reason;
  JobId for_job = 0;  // the waiting job that needs the room; 0: not named
};
#define XCE_EVICTION_FIELDS(F) \
  F(job, JobId)                \
  F(attempt, Attempt)          \
  F(reason, Reason)            \
  F(for_job, ForJob)

struct Dispatches {
  uint64_t epoch = 0;
  std::vector<Dispatch> items;
  std::vector<Eviction> evictions;  // before the items
};
#define XCE_DISPATCHES_FIELDS(F) F(epoch, Epoch) F(items, Items) F(evictions, Evictions)

struct PendReason {
  JobId job = 0;
  CodedText reason;
  bool hopeless = false;  // the job is ended for this reason
  Why why = Why::kNone;
  uint32_t tasks = 0;  // of its record, from `job` on; 0: all
  uint32_t job_version = 0;  // with `hopeless`: as in Dispatch
  bool behind_others = false;
};
#define XCE_PEND_REASON_FIELDS(F) \
  F(job, JobId)                   \
  F(reason, Reason)               \
  F(hopeless, Hopeless)           \
  F(why, Why)                     \
  F(tasks, Tasks)                 \
  F(job_version, JobVersion)      \
  F(behind_others, BehindOthers)

struct PendReasons {
  uint64_t epoch = 0;
  std::vector<PendReason> items;
};
#define XCE_PEND_REASONS_FIELDS(F) F(epoch, Epoch) F(items, Items)

struct Report {  // of a worker: see client.capnp
  uint64_t outbox_seq = 0;
  NotifyKind kind = NotifyKind::kStart;
  JobId job = 0;
  uint32_t attempt = 0;
  int32_t exit_code = 0;
  uint32_t exit_signal = 0;
  JobState outcome = JobState::kCompleted;
  Usage usage;
  CodedText message;
  int64_t time_ms = 0;
  std::string stdout_file, stderr_file;
  Why why = Why::kNone;
  Rare<OutputStart> output_start;  // of kStart
  SiteEvent site_event = SiteEvent::kNone;
  JobId site_job = 0;
  Rare<GpuUsage> gpu_usage = {};  // of SiteEvent::kGpuUsage
  bool inherited = false;         // the attempt was launched before a restore
};
#define XCE_REPORT_FIELDS(F)   \
  F(outbox_seq, OutboxSeq)     \
  F(kind, Kind)                \
  F(job, JobId)                \
  F(attempt, Attempt)          \
  F(exit_code, ExitCode)       \
  F(exit_signal, ExitSignal)   \
  F(outcome, Outcome)          \
  F(usage, Usage)              \
  F(message, Message)          \
  F(time_ms, TimeMs)           \
  F(stdout_file, StdoutFile)   \
  F(stderr_file, StderrFile)   \
  F(why, Why)                  \
  F(site_event, SiteEvent)     \
  F(site_job, SiteJob)         \
  F(inherited, Inherited)      \
  F(output_start, OutputStart) \
  F(gpu_usage, GpuUsage)

struct Notify {
  std::string host;
  uint64_t instance = 0;
  std::vector<Report> items;
};
#define XCE_NOTIFY_FIELDS(F) F(host, Host) F(instance, Instance) F(items, Items)

struct UpdateResvals {
  std::vector<Gres> gres;
};
struct Tick {};
struct HostLost {
  std::string name;
};

using Op = std::variant<std::monostate, Join, JobSpec, JobControl, QueueControl, HostControl,
                        Dispatches, PendReasons, Notify, UpdateResvals, Tick, HostLost,
                        ReservationControl, LimitControl, PolicyControl, ConfigChange, PoolControl,
                        LedgerCorrection>;

struct Command {
  ClientId client;
  uint64_t op_seq = 0;  // 0: not deduplicated (made by the primary, or idempotent by nature)
  uint64_t lowest_unanswered = 0;
  Index session_start_index = 0;
  uint64_t op_hash = 0;  // of what is asked, when its caller chose the op id; else 0
  bool resent = false;
  Identity who;
  Op op;
  std::string filter_message = {};  // from the site's submit filter
  bool filter_rejected = false;
  JobId origin_job = 0;  // the job from inside which it was sent; 0: none
  uint32_t origin_attempt = 0;

  XCE_DECLARE_OUT_OF_LINE(Command);
};
#define XCE_COMMAND_FIELDS(F)            \
  F(op_seq, OpSeq)                       \
  F(lowest_unanswered, LowestUnanswered) \
  F(session_start_index, Birth)          \
  F(op_hash, OpHash)                     \
  F(resent, Resent)                      \
  F(filter_message, FilterMessage)       \
  F(filter_rejected, FilterRejected)     \
  F(origin_job, OriginJob)               \
  F(origin_attempt, OriginAttempt)

struct Entry {
  uint16_t version = 0;  // see log.capnp
  int64_t time_ms = 0;
  std::vector<Command> commands;
  int64_t clock_offset_ms = 0, serving_since_ms = 0;
  uint64_t cluster_id = 0;  // the cluster's ID from this entry on; 0: unchanged
  Compatibility initial_compatibility = Compatibility::kUnset;  // see log.capnp
};

// What a command came to. Replicated, and kept for replays.
struct Result {
  int32_t status = 0;     // 0 or a positive E_XCE_ value of xce/errnox.h
  CodedText message;      // for people: what is wrong and what to do
  JobId job = 0;          // of a submission: the (first) job
  uint32_t count = 0;     // of a submission: tasks; of a control: jobs changed
  bool existing = false;  // of a submission: the job was there already (submit key)
  Index revision = 0;     // of a join: the index it was applied at
  uint64_t epoch = 0;     // of a scheduler's join; of a worker's: the reboot order, or 0
  bool active = false;
  uint64_t outbox_applied = 0;       // of a worker's join or notify
  std::vector<int32_t> item_status;  // of dispatches
  uint64_t op_hash = 0;              // of the command; sessions.cc sets it
  Why why = Why::kNone;              // of a refusal
};
#define XCE_RESULT_FIELDS(F)       \
  F(status, Status)                \
  F(message, Message)              \
  F(job, Job)                      \
  F(count, Count)                  \
  F(existing, Existing)            \
  F(revision, Revision)            \
  F(epoch, Epoch)                  \
  F(active, Active)                \
  F(outbox_applied, OutboxApplied) \
  F(item_status, ItemStatus)       \
  F(op_hash, OpHash)               \
  F(why, Why)

}  // namespace xce

#endif  // XCE_LIBXCE_MODEL_COMMAND_H_
