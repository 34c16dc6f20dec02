// Hosts, queues and reservations. PURE.
#ifndef XCE_LIBXCE_MODEL_HOST_H_
#define XCE_LIBXCE_MODEL_HOST_H_

#include <cstdint>
#include <string>
#include <vector>

#include "libxce/model/hardware.h"
#include "libxce/model/job.h"
#include "libxce/model/out_of_line.h"
#include "libxce/model/pool.h"
#include "libxce/model/types.h"

namespace xce {

// How a host enforces each limit on its jobs. client.capnp lists the values.
struct Enforcement {
  std::string memory, processes, cpus, gpus, tmp;
  bool empty() const {
    return memory.empty() && processes.empty() && cpus.empty() && gpus.empty() && tmp.empty();
  }
};
#define XCE_ENFORCEMENT_FIELDS(F) \
  F(memory, Memory) F(processes, Processes) F(cpus, Cpus) F(gpus, Gpus) F(tmp, Tmp)

struct HostAttrs {
  std::string name, version, address, boot_id;
  uint64_t worker_id = 0;  // of its worker's data directory
  std::string fault;       // why it can start no jobs now; "": it can
  uint32_t cpus = 0;
  uint64_t memory_mb = 0;
  std::vector<Gres> gres;
  std::vector<std::string> features;
  uint32_t sockets = 0, cores = 0, threads = 0;  // of the machine, a socket, a core; 0: not known
  Rare<Enforcement> enforces;                    // empty: not reported
  uint32_t tmp_mb = 0;                           // size of /tmp; 0: unknown
  uint64_t data_dir_id = 0;  // changes when the worker's data directory is lost; 0: unknown
  bool has_prolog = false, has_epilog = false;
  bool can_reboot = false;  // its worker has a reboot program
  Rare<Hardware> hardware;
  std::string own_location;  // from its worker's settings

  XCE_DECLARE_OUT_OF_LINE(HostAttrs);
};
#define XCE_HOST_ATTRS_FIELDS(F) \
  F(name, Name)                  \
  F(cpus, Cpus)                  \
  F(memory_mb, MemoryMb)         \
  F(gres, Gres)                  \
  F(version, Version)            \
  F(address, Address)            \
  F(boot_id, BootId)             \
  F(worker_id, WorkerId)         \
  F(fault, Fault)                \
  F(features, Features)          \
  F(enforces, Enforces)          \
  F(sockets, Sockets)            \
  F(cores, Cores)                \
  F(threads, Threads)            \
  F(tmp_mb, TmpMb)               \
  F(has_prolog, HasProlog)       \
  F(has_epilog, HasEpilog)       \
  F(data_dir_id, DataDirId)      \
  F(can_reboot, CanReboot)       \
  F(hardware, Hardware)          \
  F(own_location, OwnLocation)

struct HostLoss {  // an outage of a host, and the first attempt that it ended
  int64_t time_ms = 0;
  JobId job = 0;
  uint32_t attempt = 0;
};
#define XCE_HOST_LOSS_FIELDS(F) F(time_ms, TimeMs) F(job, JobId) F(attempt, Attempt)

// A script or step that was ended without proof that its processes have stopped.
struct UnfencedRun {
  JobId job = 0;
  uint32_t attempt = 0;
  JobId step = 0;          // 0: the job's script
  uint64_t name_hash = 0;  // of the job's user and name
};
#define XCE_UNFENCED_RUN_FIELDS(F) \
  F(job, JobId) F(attempt, Attempt) F(step, StepId) F(name_hash, NameHash)

// A job that keeps its share of a host only until its epilogs have ended.
struct CompletingJob {
  JobId job = 0;
  uint32_t cpus = 0;
  bool awaited = false;  // it waits for this host's epilog
};
#define XCE_COMPLETING_JOB_FIELDS(F) F(job, JobId) F(cpus, Cpus) F(awaited, Awaited)

inline constexpr uint32_t kMaxHostsPerRequest = 100'000;
inline constexpr uint32_t kDefaultRebootTimeoutS = 900, kMaxRebootTimeoutS = 24 * 3600;

struct HostReboot {  // a planned reboot; see client.capnp
  RebootPhase phase = RebootPhase::kNone;
  std::string reason, user;
  uint32_t uid = 0;
  int64_t requested_ms = 0, issued_ms = 0;
  Index order = 0;
  uint32_t at_once = 0, timeout_s = 0;
  bool keep_scheduling = false;
  AfterReboot after = AfterReboot::kKeep;
  CodedText failure;

  bool empty() const { return phase == RebootPhase::kNone; }
  bool waiting() const { return phase == RebootPhase::kWaiting; }
  bool issued() const { return phase == RebootPhase::kIssued; }
  bool failed() const { return phase == RebootPhase::kFailed; }
  bool stops_jobs() const { return waiting() ? !keep_scheduling : !empty(); }
  bool is_overdue(int64_t now_ms) const {
    return (issued() || phase == RebootPhase::kChecking) &&
           now_ms - int64_t{timeout_s} * 1000 >= issued_ms;
  }
};
#define XCE_HOST_REBOOT_FIELDS(F)    \
  F(phase, Phase)                    \
  F(reason, Reason)                  \
  F(user, User)                      \
  F(uid, Uid)                        \
  F(requested_ms, RequestedMs)       \
  F(issued_ms, IssuedMs)             \
  F(order, Order)                    \
  F(at_once, AtOnce)                 \
  F(timeout_s, TimeoutS)             \
  F(keep_scheduling, KeepScheduling) \
  F(after, After)                    \
  F(failure, Failure)

struct HostLoad {  // measured by a worker; see client.capnp
  uint32_t cpu_percent = 0;
  uint64_t used_memory_mb = 0, total_memory_mb = 0;

  bool empty() const { return total_memory_mb == 0; }
};
#define XCE_HOST_LOAD_FIELDS(F) \
  F(cpu_percent, CpuPercent) F(used_memory_mb, UsedMemoryMb) F(total_memory_mb, TotalMemoryMb)

struct Host {
  HostAttrs attrs;
  HostState state = HostState::kUp;
  bool drained = false;  // wish of an operator; the state says kDrained while it is also reachable
  CodedText drain_reason;
  uint32_t used_cpus = 0;
  uint64_t used_memory_mb = 0;
  std::vector<Gres> used_gres;
  uint32_t running_jobs = 0;  // jobs that hold an allocation here
  int64_t joined_ms = 0;
  uint64_t instance = 0;        // random per start of its worker daemon
  uint64_t outbox_applied = 0;  // reports up to here are applied
  uint32_t lease_ms = 0;        // of its jobs with requeue, from a hello on; 0: none
  Index modify_index = 0;
  uint32_t short_lease_ms = 0;  // lease of expedited attempts; 0: not supported
  uint32_t drain_after = 0;     // number of losses in 24 hours that drains it; 0: never
  int64_t unreachable_ms = 0;   // when it became unreachable; 0: it is reachable
  std::vector<HostLoss> losses;
  std::vector<CompletingJob> completing;
  std::vector<UnfencedRun> unfenced;
  std::string drained_by;  // who caused drain_reason; "": it is automatic
  uint32_t drained_by_uid = 0;
  int64_t drained_ms = 0;  // 0: in service, or drained before 0.5
  Rare<HostReboot> reboot;
  std::string location;  // "spine1/rack7"; "": unknown
  Rare<Instance> instance_of_pool;
  Rare<HostLoad> load;  // in answers only: the state does not hold it

  // A pool is starting or stopping it. Its state is then kGone, but it is not an outage.
  bool is_changing_power() const {
    return instance_of_pool->starting() || instance_of_pool->stopping();
  }

  XCE_DECLARE_OUT_OF_LINE(Host);
};
#define XCE_HOST_FIELDS(F)         \
  F(attrs, Attrs)                  \
  F(state, State)                  \
  F(drained, Drained)              \
  F(drain_reason, DrainReason)     \
  F(used_cpus, UsedCpus)           \
  F(used_memory_mb, UsedMemoryMb)  \
  F(used_gres, UsedGres)           \
  F(running_jobs, RunningJobs)     \
  F(joined_ms, JoinedMs)           \
  F(instance, Instance)            \
  F(outbox_applied, OutboxApplied) \
  F(lease_ms, LeaseMs)             \
  F(modify_index, ModifyIndex)     \
  F(short_lease_ms, ShortLeaseMs)  \
  F(drain_after, DrainAfter)       \
  F(unreachable_ms, UnreachableMs) \
  F(losses, Losses)                \
  F(completing, Completing)        \
  F(unfenced, Unfenced)            \
  F(drained_by, DrainedBy)         \
  F(drained_by_uid, DrainedByUid)  \
  F(drained_ms, DrainedMs)         \
  F(reboot, Reboot)                \
  F(location, Location)            \
  F(instance_of_pool, InstanceOfPool) \
  F(load, Load)

struct Queue {
  std::string name;
  int32_t priority = 0;
  uint32_t default_time_s = 0, max_time_s = 0;  // 0: none
  uint32_t max_running = 0, max_running_per_user = 0;
  bool open = true, active = true, is_default = false;
  uint64_t pending = 0;  // tasks of arrays count each
  uint32_t running = 0;
  Index modify_index = 0;
  std::vector<std::string> allowed_users, allowed_groups;  // both empty: everybody
  uint32_t max_pending_per_user = 0, max_cpus_per_user = 0;
  bool preemptible = false;  // its running jobs give way to queues of higher priority
  std::string hosts;         // "n[1-3,7]"; "": all
  uint32_t default_memory_per_cpu_mb = 0, max_nodes = 0;
  std::vector<std::string> allowed_accounts, allowed_qos;  // empty: all
  std::vector<std::string> denied_accounts, denied_qos;
  bool allow_sub_accounts = false;  // of allowed_accounts
  std::string billing_weights;      // "cpu=1,mem=0.25G,gres/gpu=8"
  std::string limits_qos;
  bool requeue = false;             // its batch jobs get JobSpec::requeue by default
  uint32_t grace_s = 0;             // default of Recovery::grace_s
  uint32_t idle_gpu_warn_s = 0, idle_gpu_end_s = 0;  // 0: never
  uint32_t min_run_s = 0;                            // before its jobs can be preempted
  uint32_t priority_factor = 0;                      // for weighted priorities

  XCE_DECLARE_OUT_OF_LINE(Queue);
};
#define XCE_QUEUE_FIELDS(F)                           \
  F(name, Name)                                       \
  F(priority, Priority)                               \
  F(default_time_s, DefaultTimeS)                     \
  F(max_time_s, MaxTimeS)                             \
  F(max_running, MaxRunning)                          \
  F(max_running_per_user, MaxRunningPerUser)          \
  F(open, Open)                                       \
  F(active, Active)                                   \
  F(is_default, IsDefault)                            \
  F(pending, Pending)                                 \
  F(running, Running)                                 \
  F(modify_index, ModifyIndex)                        \
  F(allowed_users, AllowedUsers)                      \
  F(allowed_groups, AllowedGroups)                    \
  F(max_pending_per_user, MaxPendingPerUser)          \
  F(max_cpus_per_user, MaxCpusPerUser)                \
  F(preemptible, Preemptible)                         \
  F(hosts, Hosts)                                     \
  F(default_memory_per_cpu_mb, DefaultMemoryPerCpuMb) \
  F(max_nodes, MaxNodes)                              \
  F(allowed_accounts, AllowedAccounts)                \
  F(allowed_qos, AllowedQos)                          \
  F(denied_accounts, DeniedAccounts)                  \
  F(denied_qos, DeniedQos)                            \
  F(allow_sub_accounts, AllowSubAccounts)             \
  F(limits_qos, LimitsQos)                            \
  F(billing_weights, BillingWeights)                  \
  F(requeue, Requeue)                                 \
  F(grace_s, GraceS)                                  \
  F(idle_gpu_warn_s, IdleGpuWarnS)                    \
  F(idle_gpu_end_s, IdleGpuEndS)                      \
  F(min_run_s, MinRunS)                               \
  F(priority_factor, PriorityFactor)

struct Reservation {  // see client.capnp
  std::string name;
  std::vector<std::string> hosts;
  uint32_t cpus = 0;  // of each host; 0: all of it
  int64_t start_ms = 0, end_ms = 0;
  std::vector<std::string> users, queues, accounts;
  std::string comment;
  Index modify_index = 0;
  std::vector<std::string> denied_users, denied_accounts;
  bool all_hosts = false, maintenance = false, overlap = false;
  Repetition repeat = Repetition::kNone;
  int32_t utc_offset_s = 0;
  Compatibility compatibility = Compatibility::kUnset;
};
#define XCE_RESERVATION_FIELDS(F)    \
  F(name, Name)                      \
  F(hosts, Hosts)                    \
  F(cpus, Cpus)                      \
  F(start_ms, StartMs)               \
  F(end_ms, EndMs)                   \
  F(users, Users)                    \
  F(queues, Queues)                  \
  F(comment, Comment)                \
  F(modify_index, ModifyIndex)       \
  F(accounts, Accounts)              \
  F(denied_users, DeniedUsers)       \
  F(denied_accounts, DeniedAccounts) \
  F(all_hosts, AllHosts)             \
  F(maintenance, Maintenance)        \
  F(overlap, Overlap)                \
  F(repeat, Repeat)                  \
  F(utc_offset_s, UtcOffsetS)        \
  F(compatibility, Compatibility)

struct User {
  std::string name;
  uint64_t pending = 0;
  uint32_t running = 0;
  uint64_t finished = 0, cpu_ms = 0;
};
#define XCE_USER_FIELDS(F) \
  F(name, Name)            \
  F(pending, Pending)      \
  F(running, Running)      \
  F(finished, Finished)    \
  F(cpu_ms, CpuMs)

}  // namespace xce

#endif  // XCE_LIBXCE_MODEL_HOST_H_
