// Commands: what may change the replicated state, with who asks. PURE.
#ifndef XCE_MODEL_TYPES_COMMAND_H_
#define XCE_MODEL_TYPES_COMMAND_H_

#include <cstdint>
#include <memory>
#include <string>
#include <type_traits>
#include <variant>
#include <vector>

#include "model/types/access.h"
#include "model/types/host.h"
#include "model/types/job.h"
#include "model/types/ledger.h"
#include "model/types/members.h"
#include "model/types/out_of_line.h"
#include "model/types/policy.h"
#include "model/types/service.h"
#include "model/types/types.h"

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
  bool with_roles = false;  // the user has a role, and the way in which they authenticated counts
  SiteRole site_role = SiteRole::kUser;  // follows from `with_roles`, the groups and the state
  std::string serial = {};  // of the authority's certificate behind this identity; not in the log
  bool is_owner = false;     // of a private cluster; has the role kApiserver for this request
  Rare<Bearer> bearer = {};  // of a request through an apiserver
};
// As the log has them. But `gid`, `voucher` and the keys, which the service needs alone.
#define XCE_IDENTITY_FIELDS(F) \
  F(role, Role)                \
  F(user, User)                \
  F(uid, Uid)                  \
  F(name, Name)                \
  F(groups, Groups)            \
  F(address, From) F(with_roles, WithRoles) F(bearer, Bearer) F(is_owner, IsOwner)

struct JobFilter {
  XCE_MEMBERS(JobFilter);

  // Set only by a controller: only the jobs that this caller may see. Null: all.
  std::shared_ptr<const Viewer> viewer;
};

// Whether the job is one of those that the filter's criteria describe; ids, pages and order aside.
bool matches(const Job& job, const JobFilter& filter);

struct Report {  // of a worker: see client.capnp
  XCE_MEMBERS(Report);
};

struct Join {
  XCE_MEMBERS(Join);
};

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
  F(priority_factor)           \
  F(kill_on_bad_exit)          \
  F(wait_time_s)               \
  F(preempt_notice_s)          \
  F(max_memory_per_cpu_mb)     \
  F(exclusive)                 \
  F(soft_memory)               \
  F(ignore_memory)             \
  F(default_memory_mb)         \
  F(all_memory)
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
  F(utc_offset_s)                  \
  F(host_count)                    \
  F(hosts_from)                    \
  F(user_and_account)              \
  F(time_zone)

#define XCE_NAME_CHANGE(member) member,
enum class JobChange { XCE_JOB_CHANGES(XCE_NAME_CHANGE, XCE_NAME_CHANGE) kEnd };
enum class QueueChange { XCE_QUEUE_CHANGES(XCE_NAME_CHANGE) kEnd };
enum class ReservationChange { XCE_RESERVATION_CHANGES(XCE_NAME_CHANGE) kEnd };
#undef XCE_NAME_CHANGE
template <typename Change>
using MaskOf = std::conditional_t<std::is_same_v<Change, QueueChange>, uint64_t, uint32_t>;
template <typename Change>
constexpr MaskOf<Change> bit_of(Change change) {
  return MaskOf<Change>{1} << static_cast<unsigned>(change);
}
template <typename Change>
inline constexpr MaskOf<Change> kAllChanges = bit_of(Change::kEnd) - 1;

struct JobControl {
  XCE_MEMBERS(JobControl);
};

struct JobEffect {
  XCE_MEMBERS(JobEffect);
};

struct ChangePreview {  // what a JobControl would do
  XCE_MEMBERS(ChangePreview);
};

struct QueueControl {
  XCE_MEMBERS(QueueControl);
};
// The whole mask of QueueChange, which the schema stores in two halves.
inline uint64_t changes_of(const QueueControl& control) {
  return uint64_t{control.high_mask} << 32 | control.mask;
}
inline void set_changes(uint64_t mask, QueueControl* control) {
  control->mask = static_cast<uint32_t>(mask);
  control->high_mask = static_cast<uint32_t>(mask >> 32);
}

struct HostControl {
  XCE_MEMBERS(HostControl);
};

struct ReservationControl {
  XCE_MEMBERS(ReservationControl);
};

// What one user may have at a time; client.capnp documents the fields. 0: no limit.
struct Limits {
  XCE_MEMBERS(Limits);
};

struct LimitUse {
  XCE_MEMBERS(LimitUse);
};

struct LimitControl {
  XCE_MEMBERS(LimitControl);
};

struct PolicyControl {
  XCE_MEMBERS(PolicyControl);
};

// What administrators have defined; client.capnp documents this struct and the next two.
struct Configuration {
  XCE_MEMBERS(Configuration);
};

struct ConfigPage {
  XCE_MEMBERS(ConfigPage);
};

struct ConfigChange {  // changes everything or nothing
  XCE_MEMBERS(ConfigChange);
};

struct Dispatch {
  XCE_MEMBERS(Dispatch);
};

struct Eviction {
  XCE_MEMBERS(Eviction);
};

struct Dispatches {
  XCE_MEMBERS(Dispatches);
};

struct PendReason {
  XCE_MEMBERS(PendReason);
};

struct PendReasons {
  XCE_MEMBERS(PendReasons);
};

struct Notify {
  XCE_MEMBERS(Notify);
};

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
                        LedgerCorrection, TokenControl, CertificateControl, ServiceControl>;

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
  bool own_array_id = false;  // for Job::own_array_id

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
  F(own_array_id, OwnArrayId)            \
  F(origin_job, OriginJob)               \
  F(origin_attempt, OriginAttempt)

struct Entry {
  uint16_t version = 0;  // see log.capnp
  int64_t time_ms = 0;
  std::vector<Command> commands;
  int64_t clock_offset_ms = 0, serving_since_ms = 0;
  uint64_t cluster_id = 0;  // the cluster's ID from this entry on; 0: unchanged
  Compatibility initial_compatibility = Compatibility::kUnset;  // see log.capnp
  BaseRelease initial_base_release = BaseRelease::kUnset;
  bool backup_taken = false;  // see log.capnp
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
  uint64_t term = 0;                 // Joined::term; only in clients, so it is not listed below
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

#endif  // XCE_MODEL_TYPES_COMMAND_H_
