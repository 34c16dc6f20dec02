#include "controller/state/operations/jobs/admission/queue_admission.h"

#include <algorithm>
#include <string>
#include <tuple>
#include <utility>

#include "controller/state/operations/jobs/admission/base_release_0_4.h"
#include "controller/state/operations/jobs/admission/fitting.h"
#include "controller/state/operations/jobs/admission/job_shape.h"
#include "controller/state/operations/jobs/admission/memory_per_cpu.h"
#include "controller/state/operations/jobs/admission/mistakes.h"
#include "controller/state/operations/jobs/admission/queue_memory.h"
#include "controller/state/operations/jobs/admission/shards.h"
#include "controller/state/operations/jobs/attempts/recovery.h"
#include "controller/state/operations/site/account_rules.h"
#include "controller/state/operations/site/minimum_sizes.h"
#include "controller/state/operations/site/queues.h"
#include "controller/state/operations/site/reservations.h"
#include "controller/state/tables/tables.h"
#include "model/codes/jobs.h"
#include "model/codes/reasons.h"
#include "model/fit/parts.h"
#include "model/fit/time_limit.h"
#include "submission/layout/early_warning.h"

namespace xce::state {
namespace {

constexpr uint32_t kShortestLimitS = 60;

// Call at submission, before the queue's default time limit is filled in. Lowers a flexible limit
// to the queue's maximum, and refuses a job that cannot meet its deadline.
Result settle_deadline(const Queue& queue, int64_t now_ms, JobSpec& spec) {
  if (spec.options->deadline_ms == 0 && spec.options->min_time_s == 0) return {};
  JobOptions options = spec.options;
  const uint32_t limit_s = spec.time_limit_s != 0 ? spec.time_limit_s : queue.max_time_s;
  if (limit_s != 0 && options.min_time_s > limit_s) {
    return refuse(code::kMinTimeOverTimeLimit(options.min_time_s, limit_s));
  }
  if (options.min_time_s != 0 && options.min_time_s <= queue.max_time_s) {
    spec.time_limit_s = std::min(spec.time_limit_s, queue.max_time_s);
  }
  if (options.deadline_ms == 0) return {};
  // A job that names no time takes what is left.
  if (spec.time_limit_s == 0 && options.min_time_s == 0) options.min_time_s = kShortestLimitS;
  spec.options = std::move(options);
  if (spec.options->deadline_ms > 0 &&
      std::max(now_ms, spec.options->begin_ms) <= latest_start_ms(spec)) {
    return {};
  }
  return refuse(code::kDeadlineTooEarly());
}

// Whether the jobs add to those that wait in their queue.
bool is_new_to_queue(const Admission& admission, const JobSpec& spec) {
  if (admission.route == Route::kModify) return spec.queue != admission.before->queue;
  return admission.route == Route::kSubmit || admission.route == Route::kRequeue;
}

// Such a change may be one of a running job, whose CPUs must stay as they are.
bool keeps_memory_and_queue(const Admission& admission, const JobSpec& spec) {
  return admission.route == Route::kModify && !is_new_to_queue(admission, spec) &&
         have_same_memory_per_cpu(*admission.before, spec);
}

bool keeps_terms_of_04(const Tables& tables, const Admission& admission) {
  return admission.job != nullptr && admission.route != Route::kRequeue &&
         !tables.follows_slurm(*admission.job);
}

// Release 0.4 had no jobs with several queues, whose admission also chooses among them.
bool stays_admitted(const Tables& tables, const Admission& admission, const JobSpec& spec) {
  if (!jobs_stay_admitted(tables)) return false;
  const bool is_modified = admission.route == Route::kModify;
  if (!is_modified && admission.job == nullptr) return false;
  const JobSpec& before = is_modified ? *admission.before : admission.job->spec;
  return !is_new_to_queue(admission, spec) && before.options->queues.empty() &&
         !fit::has_part_queues(before);
}

// A change of the job is still checked against the present limits, as in release 0.4.
bool skips_limits(const Tables& tables, const Admission& admission, const JobSpec& spec) {
  return admission.route != Route::kModify && stays_admitted(tables, admission, spec);
}

bool needs_open_queue(const Tables& tables, const Admission& admission, const JobSpec& spec) {
  if (admission.job != nullptr && tables.follows_04(*admission.job)) return false;
  const bool is_retry = admission.route == Route::kRepeat && admission.job != nullptr;
  if (is_retry && admission.automatic && tables.follows(rule::kOneBehavior)) return false;
  return is_new_to_queue(admission, spec) || admission.route == Route::kRepeat ||
         (admission.route == Route::kRelease && !is_privileged(admission.who));
}

// A coordinator's groups say nothing about the owner's, so the job keeps the queue that it has, and
// can move only to one that admits its owner by name or admits everyone.
Result check_entry_rights(const Tables& tables, const Admission& admission, const Queue& queue,
                          const JobSpec& spec) {
  if (admission.who.site_role != SiteRole::kCoordinator || admission.who.user == spec.user)
    return check_access(queue, admission.who, spec.user);
  Identity owner = owner_identity(tables, spec);
  if (admission.route == Route::kModify && is_new_to_queue(admission, spec)) owner.groups.clear();
  return check_access(queue, owner, spec.user);
}

Result check_entry(const Tables& tables, const Admission& admission, const Queue& queue,
                   const JobSpec& spec) {
  if (!queue.open && needs_open_queue(tables, admission, spec))
    return refuse(code::kQueueClosed(spec.queue));
  if (stays_admitted(tables, admission, spec)) return {};
  if (Result r = check_entry_rights(tables, admission, queue, spec); r.status) return r;
  if (!is_new_to_queue(admission, spec)) return {};
  return check_pending(tables, queue, spec.user, admission.tasks);
}

Result refuse_time(const Queue& queue, const JobSpec& spec) {
  if (spec.time_limit_s == 0) return refuse(code::kTimeUnlimited(spec.queue, queue.max_time_s));
  return refuse(code::kTimeOverQueueLimit(spec.queue, queue.max_time_s, spec.time_limit_s));
}

Result settle_new_job(const Tables& tables, const Queue& queue, JobSpec& spec) {
  if (Result r = settle_deadline(queue, tables.now_ms, spec); r.status) return r;
  if (spec.time_limit_s == 0) spec.time_limit_s = fit::default_time_s(queue);
  if (queue.max_time_s && spec.time_limit_s > queue.max_time_s) return refuse_time(queue, spec);
  if (Result r = settle_warning(tables, spec); r.status) return r;
  return settle_recovery(tables, queue, spec);
}

// A job cannot change its grace period, so the old queue's default must not keep it from moving.
Result settle_moved_job(const Tables& tables, const JobSpec& before, const Queue& queue,
                        JobSpec& spec) {
  const auto old = tables.queues.find(before.queue);
  if (old != tables.queues.end() && spec.recovery->grace_s == old->second.grace_s &&
      spec.recovery->grace_s > max_grace_s(queue)) {
    Recovery recovery = spec.recovery;
    recovery.grace_s = max_grace_s(queue);
    spec.recovery = std::move(recovery);
  }
  return settle_recovery(tables, queue, spec);
}

// A job that has no time limit gets its queue's maximum, as a new one would.
Result settle_existing_job(const Tables& tables, const Admission& admission, const Queue& queue,
                           JobSpec& spec) {
  const Route route = admission.route;
  if (route == Route::kModify) {
    if (!is_new_to_queue(admission, spec)) return {};
    return settle_moved_job(tables, *admission.before, queue, spec);
  }
  const bool requested = route == Route::kRequeue || route == Route::kRelease;
  if (requested && is_privileged(admission.who)) return {};
  if (keeps_terms_of_04(tables, admission) && admission.job->spec.options->queues.empty())
    return {};
  if (queue.max_time_s != 0 && (spec.time_limit_s == 0 || spec.time_limit_s > queue.max_time_s)) {
    if (requested && spec.time_limit_s != 0) return refuse_time(queue, spec);
    spec.time_limit_s = queue.max_time_s;
  }
  // The grace period cannot be modified, so only a job that can be submitted again is refused.
  if (route == Route::kRequeue) return check_grace(queue, spec);
  if (const uint32_t most_s = max_grace_s(queue); spec.recovery->grace_s > most_s) {
    Recovery recovery = spec.recovery;
    recovery.grace_s = most_s;
    spec.recovery = std::move(recovery);
  }
  return {};
}

// What the queue gives to jobs that ask for nothing of it, and whether it takes this one.
Result settle_size(const Tables& tables, const Queue& queue, JobSpec& spec) {
  add_default_memory(queue, spec);
  cap_memory_of_hosts(tables, spec);
  if (spec.options.empty() && queue.max_nodes == 0) return {};  // as with most jobs
  JobOptions options = spec.options;
  if (options.tasks == 0 && options.tasks_per_host != 0)
    options.tasks = std::min(options.tasks_per_host, kMaxTasks / std::max(1U, spec.nodes)) *
                    std::max(1U, spec.nodes);
  if (queue.max_nodes != 0 && spec.nodes > queue.max_nodes)
    return refuse(code::kHostsOverQueueLimit(queue.name, queue.max_nodes, spec.nodes));
  spec.options = std::move(options);
  if (tables.follows(rule::kHostLimitAtPlacement)) return {};
  if (queue.max_nodes != 0 && most_hosts(spec) > queue.max_nodes) {
    options = spec.options.get();
    options.max_nodes = queue.max_nodes;
    spec.options = std::move(options);
  }
  return {};
}

Result check_licenses(const PolicyTable& policies, const JobSpec& spec) {
  for (const Gres& wanted : spec.options->licenses) {
    const License* const has = policies.license(wanted.name);
    if (has == nullptr || wanted.count > has->total)
      return refuse(
          code::kNotEnoughLicenses(has == nullptr ? 0 : has->total, wanted.name, wanted.count));
  }
  return {};
}

Result settle_limits(const Tables& tables, const Admission& admission, const Queue& queue,
                     JobSpec& spec, bool default_time) {
  if (skips_limits(tables, admission, spec)) return {};
  const Route route = admission.route;
  const bool counts =
      route == Route::kSubmit || route == Route::kRequeue || route == Route::kModify;
  if (Result r =
          settle_account(tables, admission.who, counts ? admission.tasks : 0, spec, default_time,
                         tables.follows(rule::kAdmitOnEveryRoute) ? admission.before : nullptr);
      r.status)
    return r;
  if (Result r = check_minimum_sizes(tables, queue, spec); r.status) return r;
  return check_licenses(tables.policies, spec);
}

// The checks that depend on the job's final size.
Result admit_sized(const Tables& tables, const Admission& admission, const Queue& queue,
                   JobSpec& spec, bool default_time) {
  const Route route = admission.route;
  const bool is_new = route == Route::kSubmit;
  if (Result r = settle_limits(tables, admission, queue, spec, default_time); r.status) return r;
  const bool awaits_reservation =
      keeps_terms_of_04(tables, admission) && named_reservation(tables, spec) == nullptr;
  if (Result r = check_reservation(tables, spec); r.status && !awaits_reservation) return r;
  if (is_new ||
      (route == Route::kModify && shards_on_one_gpu(spec) > shards_on_one_gpu(*admission.before)))
    if (Result r = check_shards(tables, spec); r.status) return r;
  // The other routes may take many jobs at once, and searching the hosts for each is too slow.
  if (!is_new && route != Route::kModify) return {};
  const bool refuses_mistakes = tables.follows(rule::kRefusedMistakes);
  Result valid = is_new ? check_hosts(tables, spec, spec.options->must_fit && !refuses_mistakes)
                        : check_changed_hosts(tables, *admission.before, spec);
  if (valid.status != 0 || !refuses_mistakes) return valid;
  return check_against_hosts(tables, is_new ? nullptr : admission.before, spec);
}

Result admit_to(const Tables& tables, const Admission& admission, const Queue& queue,
                JobSpec& spec) {
  tables.count_progress();
  const bool is_new = admission.route == Route::kSubmit;
  const bool default_time = is_new && spec.time_limit_s == 0;
  // Before 0.5, control.cc checked the queue of a modified job.
  if (is_new || tables.follows(rule::kAdmitOnEveryRoute)) {
    if (Result r = check_entry(tables, admission, queue, spec); r.status) return r;
    if (Result r = is_new ? settle_new_job(tables, queue, spec)
                          : settle_existing_job(tables, admission, queue, spec);
        r.status)
      return r;
  }
  if (!skips_limits(tables, admission, spec))
    if (Result r = settle_size(tables, queue, spec); r.status) return r;
  const auto cpus = [&spec] {
    return std::tuple(spec.cpus, spec.options->min_cpus, spec.options->cpus_per_gpu);
  };
  const auto asked_cpus = cpus();
  if (!keeps_memory_and_queue(admission, spec))
    if (Result r = raise_cpus_for_memory(tables, queue, spec); r.status) return r;
  Result result = admit_sized(tables, admission, queue, spec, default_time);
  if (result.status != 0 && asked_cpus != cpus())
    result.message = with_raised_cpus(result.message, queue);
  return result;
}

}  // namespace

Result settle_warning(const Tables& tables, JobSpec& spec) {
  // sbatch does the same with a limit that it knows.
  if (spec.options->slurm && spec.time_limit_s != 0 && tables.follows(rule::kDelayedEarlyWarnings))
    spec.warn_before_s = layout::slurm_warning_s(spec.warn_before_s, spec.time_limit_s);
  if (spec.options->slurm && spec.time_limit_s != 0 && tables.follows(rule::kEarlySlurmWarnings))
    spec.warn_before_s = std::min(spec.warn_before_s, spec.time_limit_s - 1);
  if (spec.warn_signal && spec.time_limit_s && spec.warn_before_s >= spec.time_limit_s)
    return refuse(code::kWarningSignalTooEarly(spec.warn_before_s, spec.time_limit_s));
  return {};
}

Result admit_to_queue(const Tables& tables, const Admission& admission, JobSpec& spec) {
  if (spec.queue.empty() && admission.route == Route::kSubmit) {
    for (const auto& [name, queue] : tables.queues)
      if (queue.is_default) spec.queue = name;
    if (spec.queue.empty()) return refuse(code::kNoDefaultQueue());
  }
  const auto queue = tables.queues.find(spec.queue);
  if (queue == tables.queues.end()) return refuse(code::kNoSuchQueue(spec.queue));
  if (admission.automatic) {
    const Identity owner = owner_identity(tables, spec);
    return admit_to(tables, {admission.route, owner, 1, nullptr, admission.job, /*automatic=*/true},
                    queue->second, spec);
  }
  // API servers, operators and administrators submit with the rights of the job's user, but control
  // jobs with those of root.
  if (!has_right(admission.who, authz::Right::kExceedLimits) || is_exempt(admission.who) ||
      admission.route == Route::kSubmit || !tables.follows(rule::kAdmitOnEveryRoute))
    return admit_to(tables, admission, queue->second, spec);
  Identity administrator;
  administrator.role = Role::kController;
  return admit_to(
      tables, {admission.route, administrator, admission.tasks, admission.before, admission.job},
      queue->second, spec);
}

Identity owner_identity(const Tables& tables, const JobSpec& spec) {
  Identity owner;
  owner.role = Role::kUser;
  owner.user = spec.user;
  owner.uid = spec.uid;
  if (const auto queue = tables.queues.find(spec.queue); queue != tables.queues.end())
    owner.groups = queue->second.allowed_groups;
  return owner;
}

}  // namespace xce::state
