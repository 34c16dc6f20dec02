#include "controller/state/operations/site/queues.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "controller/state/compat/grace_time.h"
#include "controller/state/compat/queue_changes.h"
#include "controller/state/operations/site/charges.h"
#include "controller/state/operations/site/preemption_rights.h"
#include "model/accounting/budget.h"
#include "model/codes/job_limits.h"
#include "model/codes/oversized.h"
#include "model/codes/rights.h"
#include "model/codes/site.h"
#include "model/configuration/records.h"
#include "model/types/host_names.h"
#include "model/types/reservation.h"

namespace xce::state {
namespace {

// What a change without a mask sets: the fields before allowed_users.
constexpr uint32_t kFirstFields = bit_of(QueueChange::allowed_users) - 1;

constexpr uint32_t kMaxPriorityFactor = 65'533;  // as in Slurm

Result check_names(const std::vector<std::string>& names) {
  if (names.size() > kMaxAllowedNames) return refuse(code::kTooManyQueueUsers(kMaxAllowedNames));
  for (const std::string& name : names) {
    if (name.empty() || name.size() > 256) return refuse(code::kInvalidQueueUserName());
  }
  return {};
}

Result check_idle_gpu_times(const Queue& queue) {
  constexpr uint32_t kMaxIdleS = 365 * 86'400;
  if (std::max(queue.idle_gpu_warn_s, queue.idle_gpu_end_s) > kMaxIdleS)
    return refuse(code::kIdleGpuTimeTooLong(kMaxIdleS));
  if (queue.idle_gpu_end_s != 0 && queue.idle_gpu_warn_s > queue.idle_gpu_end_s)
    return refuse(code::kIdleGpuWarningAfterEnd(queue.idle_gpu_warn_s, queue.idle_gpu_end_s));
  return {};
}

int count_memory_defaults(const Queue& queue) {
  return (queue.default_memory_per_cpu_mb != 0 ? 1 : 0) + (queue.default_memory_mb != 0 ? 1 : 0) +
         (queue.all_memory ? 1 : 0);
}

// What the queue would be like after the change.
Result check(const Queue& queue) {
  if (queue.max_time_s && queue.default_time_s > queue.max_time_s)
    return refuse(code::kDefaultTimeOverMaximum(queue.default_time_s, queue.max_time_s));
  if (count_memory_defaults(queue) > 1) return refuse(code::kSeveralMemoryDefaults());
  if (const uint32_t most_mb = queue.max_memory_per_cpu_mb;
      most_mb != 0 && queue.default_memory_per_cpu_mb > most_mb)
    return refuse(code::kDefaultMemoryOverMaximum(queue.default_memory_per_cpu_mb, most_mb));
  if (queue.grace_s > kMaxGraceS) return refuse(code::kQueueGraceTooLong(kMaxGraceS));
  if (queue.preempt_notice_s > kMaxGraceS) return refuse(code::kQueueNoticeTooLong(kMaxGraceS));
  if (queue.min_run_s > kMaxMinRunS) return refuse(code::kMinRunTimeTooLong(kMaxMinRunS));
  if (queue.priority_factor > kMaxPriorityFactor)
    return refuse(code::kPriorityFactorTooLarge(kMaxPriorityFactor));
  if (Result r = check_idle_gpu_times(queue); r.status) return r;
  if (queue.hosts.size() > kMaxTextBytes) return refuse(code::kQueueHostListTooLong(kMaxTextBytes));
  if (const auto hosts = HostNames::parse(queue.hosts); !hosts.ok())
    return refuse(code::kInvalidQueueHosts(hosts.status().message()));
  if (const auto weights = BillingWeights::parse(queue.billing_weights); !weights.ok())
    return refuse(code::kInvalidBillingWeights(weights.status().message()));
  for (const auto* names : {&queue.allowed_users, &queue.allowed_accounts, &queue.allowed_qos,
                            &queue.denied_accounts, &queue.denied_qos})
    if (Result r = check_names(*names); r.status) return r;
  return check_names(queue.allowed_groups);
}

Result check_limits_qos(const Tables& tables, const Queue& queue) {
  if (queue.limits_qos.empty() || tables.policies.qos(queue.limits_qos) != nullptr) return {};
  return refuse(code::kLimitsQosNotFound(queue.limits_qos));
}

// The queue with what the mask names of `given`; is_default is settled by make_default.
Queue merged(const Queue& queue, const Queue& given, uint64_t mask) {
  Queue to = queue;
  // A queue has one default for memory, so a new one replaces the old one.
  if (((mask & bit_of(QueueChange::default_memory_per_cpu_mb)) != 0 &&
       given.default_memory_per_cpu_mb != 0) ||
      ((mask & bit_of(QueueChange::default_memory_mb)) != 0 && given.default_memory_mb != 0) ||
      ((mask & bit_of(QueueChange::all_memory)) != 0 && given.all_memory)) {
    to.default_memory_per_cpu_mb = to.default_memory_mb = 0;
    to.all_memory = false;
  }
#define XCE_TAKE(member) \
  if (mask & bit_of(QueueChange::member)) to.member = given.member;
  XCE_QUEUE_CHANGES(XCE_TAKE)
#undef XCE_TAKE
  if (mask & bit_of(QueueChange::requeue)) to.no_requeue = given.no_requeue && !given.requeue;
  to.is_default = queue.is_default;
  return to;
}

void make_default(ApplyContext& context, Queue& queue) {
  if (queue.is_default) return;
  for (auto& [name, other] : context.tables.queues) {
    if (!other.is_default) continue;
    other.is_default = false;
    context.touch(other);
  }
  queue.is_default = true;
}

Result update(ApplyContext& context, Queue& queue, const Queue& given, uint64_t mask) {
  if (mask & ~queue_changes_at(context.tables.version)) return refuse(code::kQueueSettingUnsupported());
  if (mask == 0) mask = kFirstFields;
  Queue to = merged(queue, given, mask);
  if (Result r = check(to); r.status) return r;
  if (Result r = check_limits_qos(context.tables, to); r.status) return r;
  if (!context.tables.follows(rule::kOneBehavior))
    to.grace_time_is_notice =
        given.grace_time_is_notice || grace_time_becomes_notice(queue, to, mask);
  if (to.billing_weights != queue.billing_weights && context.tables.follows(rule::kPlacedWeights))
    record_placed_weights(context, to);
  queue = std::move(to);
  if ((mask & bit_of(QueueChange::is_default)) && given.is_default) make_default(context, queue);
  context.touch(queue);
  return {};
}

Result create(ApplyContext& context, const Queue& given) {
  if (!is_good_name(given.name)) return refuse(code::kInvalidQueueName());
  if (context.tables.queues.count(given.name)) return refuse(code::kQueueExists(given.name));
  if (context.tables.queues.size() >= kMaxQueues) return refuse(code::kTooManyQueues(kMaxQueues));
  Queue queue;
  queue.name = given.name;
  const uint64_t all = queue_changes_at(context.tables.version);
  if (Result r = check(merged(queue, given, all)); r.status) return r;
  if (Result r = check_limits_qos(context.tables, merged(queue, given, all)); r.status) return r;
  return update(context, context.tables.queues[given.name] = queue, given, all);
}

Result remove(ApplyContext& context, const Queue& queue) {
  if (queue.is_default) return refuse(code::kCannotRemoveDefaultQueue(queue.name));
  if (Result r = check_queue_is_unused(context.tables, queue); r.status) return r;
  for (const auto& [name, reservation] : context.tables.reservations) {
    if (reservation.hosts_from == queue.name && !Timetable(reservation).is_over(context.tables.now_ms))
      return refuse(code::kRecordInUse(record_key(queue), record_key(reservation)));
  }
  context.queues_removed.insert(queue.name);
  context.tables.queues.erase(std::string(queue.name));
  return {};
}

}  // namespace

bool is_one_of(const std::vector<std::string>& names, const std::string& name) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

Queue first_queue() {
  Queue queue;
  queue.name = "default";
  queue.is_default = true;
  return queue;
}

Result check_access(const Queue& queue, const Identity& who, const std::string& user) {
  if (queue.allowed_users.empty() && queue.allowed_groups.empty()) return {};
  const bool administrator = is_exempt(who);
  if (administrator || is_one_of(queue.allowed_users, user)) return {};
  for (const std::string& group : who.groups)
    if (is_one_of(queue.allowed_groups, group)) return {};
  return refuse(code::kQueueAccessDenied(user, queue.name));
}

Result check_pending(const Tables& tables, const Queue& queue, const std::string& user,
                     size_t more) {
  const uint32_t most = queue.max_pending_per_user;
  if (most == 0) return {};
  const uint32_t waiting = tables.jobs.waiting("queue " + queue.name, user);
  if (waiting + more <= most) return {};
  if (more > most && tables.follows(rule::kWordingIsFree))
    return refuse(code::kRequestOverQueuePendingLimit(user, waiting, queue.name, most, more));
  return refuse(code::kQueuePendingLimit(user, waiting, queue.name, most));
}

Result check_queue_settings(const Queue& queue) { return check(queue); }

Result check_queue_is_unused(const Tables& tables, const Queue& queue) {
  // These count only the jobs whose first queue this is.
  uint64_t pending = queue.pending, running = queue.running;
  for (const JobId id : tables.jobs.of_queue(queue.name)) {
    tables.count_progress();
    const Job* const job = tables.jobs.all().at(id);
    if (job != nullptr && job->spec.queue != queue.name && !is_ended(job->state))
      (is_waiting(job->state) ? pending : running) += job->tasks;
  }
  if (pending || running) return refuse(code::kQueueHasJobs(queue.name, pending, running));
  for (const JobId id : tables.jobs.of_queue(queue.name))
    if (!is_ended(tables.jobs.find(id)->state)) return refuse(code::kQueueHasStep(queue.name, id));
  return {};
}

Result control_queue(ApplyContext& context, const Command& command, const QueueControl& control) {
  if (!has_right(command.who, authz::Right::kQueues)) return refuse(code::kQueueChangeDenied());
  if (control.action == QueueAction::kCreate) return create(context, control.queue);
  const auto it = context.tables.queues.find(control.queue.name);
  if (it == context.tables.queues.end()) return refuse(code::kQueueNotFound(control.queue.name));
  Queue& queue = it->second;
  switch (control.action) {
    case QueueAction::kUpdate: return update(context, queue, control.queue, changes_of(control));
    case QueueAction::kRemove: return remove(context, queue);
    case QueueAction::kOpen:
    case QueueAction::kClose: queue.open = control.action == QueueAction::kOpen; break;
    case QueueAction::kStart:
    case QueueAction::kStop: queue.active = control.action == QueueAction::kStart; break;
    default: return refuse(code::kUnknownQueueAction());
  }
  context.touch(queue);
  return {};
}

}  // namespace xce::state
