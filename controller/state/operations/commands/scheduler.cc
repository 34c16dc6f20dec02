#include "controller/state/operations/commands/scheduler.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "controller/state/operations/jobs/admission/admission.h"
#include "controller/state/operations/jobs/admission/deadlines.h"
#include "controller/state/operations/jobs/admission/fitting.h"
#include "controller/state/operations/jobs/admission/gpu_fractions.h"
#include "controller/state/operations/jobs/admission/holds.h"
#include "controller/state/operations/jobs/admission/part_queues.h"
#include "controller/state/operations/jobs/admission/personal_hosts.h"
#include "controller/state/operations/jobs/admission/queue_time.h"
#include "controller/state/operations/jobs/admission/racks.h"
#include "controller/state/operations/jobs/admission/several_queues.h"
#include "controller/state/operations/jobs/admission/start_rules.h"
#include "controller/state/operations/jobs/attempts/attempts.h"
#include "controller/state/operations/jobs/attempts/early_mail.h"
#include "controller/state/operations/jobs/attempts/imex_channels.h"
#include "controller/state/operations/jobs/attempts/moves.h"
#include "controller/state/operations/jobs/attempts/reasons.h"
#include "controller/state/operations/jobs/attempts/unfenced.h"
#include "controller/state/operations/site/charges.h"
#include "controller/state/operations/site/preemption_rights.h"
#include "controller/state/operations/site/reservations.h"
#include "controller/state/tables/roles.h"
#include "model/codes/jobs.h"
#include "model/fit/parts.h"
#include "model/types/daemon_release.h"
#include "model/types/job_queues.h"
#include "xce/errnox.h"

namespace xce::state {
namespace {

constexpr int64_t kSlackMs = 10'000;  // so much may the scheduler's clock be ahead

// In release 0.1 "gpu:h100" was not a kind of "gpu".
bool has_exact_resources(const Alloc& alloc, const JobSpec& spec) {
  return std::all_of(spec.gres.begin(), spec.gres.end(), [&alloc](const Gres& gres) {
    return count_of(alloc.gres, gres.name) >= gres.count;
  });
}

// Whether the job has changed since the scheduler judged it. Older schedulers name no version.
bool has_changed(const Tables& tables, const Job& job, uint32_t judged_version) {
  return tables.follows(rule::kCheckDecisions) && judged_version != 0 &&
         judged_version != job.version + 1;
}

// Whether the job's queue, accounts or QOS have changed since the scheduler judged it.
bool has_newer_rules(const Tables& tables, const Job& job, const Dispatch& item) {
  if (!tables.follows(rule::kCheckDecisions) || item.job_version == 0) return false;
  const auto is_newer = [&](const std::string& name) {
    const auto queue = tables.queues.find(name);
    return queue != tables.queues.end() && queue->second.modify_index > item.rules_index;
  };
  const std::vector<std::string> of_parts = fit::queues_of_parts(job.spec);
  if (is_newer(job.spec.queue) || std::any_of(of_parts.begin(), of_parts.end(), is_newer))
    return true;
  if (tables.policies.all().empty()) return false;
  const std::vector<std::string> keys = policy_keys_of(tables, job.spec);
  return std::any_of(keys.begin(), keys.end(), [&](const std::string& key) {
    const Policy* const policy = tables.policies.find(key);
    return policy != nullptr && policy->modify_index > item.rules_index;
  });
}

// Whether the queues of a waiting job's parts let it start now. If their settings have changed so
// that it counts in the wrong one, it is admitted again, or else held.
bool part_queues_permit_start(ApplyContext& context, JobId id) {
  Tables& tables = context.tables;
  const Job& waiting = *tables.jobs.find(id);
  if (counts_in_right_queue(tables, waiting.spec)) {
    const std::vector<std::string> all = fit::queues_of_parts(waiting.spec);
    return std::all_of(all.begin(), all.end(), [&tables](const std::string& name) {
      return tables.queues.at(name).active;
    });
  }
  Job& job = tables.jobs.at(waiting.id);
  admit_or_hold(context, job, Route::kRestart);
  ++job.version;
  context.touch(job);
  return false;
}

// Any other host may have died with an earlier primary, and would lose a job that it never received.
bool has_joined_primary(const Host& host, uint64_t term) {
  return term == 0 || host.joined_term == term;
}

bool accepts_time_limit(const JobSpec& spec, uint32_t limit_s) {
  return spec.options->min_time_s != 0 && limit_s >= spec.options->min_time_s &&
         (spec.time_limit_s == 0 || limit_s <= spec.time_limit_s);
}

int place_one(ApplyContext& context, const Dispatch& item, uint64_t term) {
  const Job* job = context.tables.jobs.find(item.job);
  if (!job) return E_XCE_NOENT;
  if (item.attempt == job->attempt && !is_waiting(job->state) && item.allocs == job->allocs)
    return 0;
  if (job->state != JobState::kPending || item.attempt != job->attempt + 1) return E_XCE_STALE;
  const std::string chosen = item.queue.empty() ? job->spec.queue : item.queue;
  if (!names_queue(job->spec, chosen)) return E_XCE_STALE;
  std::optional<Job> moved;
  if (waits_in_queues(*job)) job = &moved.emplace(moved_to_queue(context.tables, *job, chosen));
  if (has_changed(context.tables, *job, item.job_version) ||
      has_newer_rules(context.tables, *job, item))
    return E_XCE_STALE;
  if (moved && leave_unless_admitted(context, item.job, chosen)) return E_XCE_STALE;
  if (job->spec.step || !has_shape(item.allocs, job->spec)) return E_XCE_INVALID;
  if (withhold_without_access(context, item.job, chosen)) return E_XCE_STALE;
  if (item.time_limit_s != 0) {
    if (!accepts_time_limit(job->spec, item.time_limit_s)) return E_XCE_INVALID;
    if (!moved) job = &moved.emplace(*job);
    moved->spec.time_limit_s = item.time_limit_s;
  }
  const auto queue = context.tables.queues.find(job->spec.queue);
  if (queue != context.tables.queues.end() && !queue->second.active) return E_XCE_STALE;
  if (fit::has_part_queues(job->spec) && !part_queues_permit_start(context, item.job))
    return E_XCE_STALE;
  std::set<std::string> names;
  const std::vector<JobSpec> parts = fit::parts_of(job->spec);
  for (const Alloc& alloc : item.allocs) {
    context.count_progress();
    const JobSpec& asked =
        parts.empty() ? job->spec : parts[fit::part_of_rank(job->spec.options->parts, names.size())];
    if (!names.insert(alloc.host).second || !covers(context.tables, alloc, asked))
      return E_XCE_INVALID;
    if (!context.tables.follows(rule::kTypedResources) && !has_exact_resources(alloc, job->spec))
      return E_XCE_INVALID;
    if (!context.tables.hosts.fits(alloc, job->spec.exclusive, context.tables.version) ||
        !covers_gpu_fraction(alloc, asked, context.tables.hosts.find(alloc.host)->attrs.gres))
      return E_XCE_STALE;
    if (!has_joined_primary(*context.tables.hosts.find(alloc.host), term)) return E_XCE_STALE;
    if (context.tables.follows(rule::kWorkerReleases) &&
        !worker_release_for(job->spec).is_met_by(context.tables.hosts.find(alloc.host)->attrs))
      return E_XCE_STALE;
  }
  if (!reservations_permit(context.tables, *job, item.allocs) ||
      !may_run_on(context.tables, job->spec, item.allocs) ||
      !context.tables.policies.licenses_free(job->spec) ||
      job->spec.options->begin_ms > context.now_ms + kSlackMs)
    return E_XCE_STALE;
  if (!racks_permit(context.tables, *job, item.allocs, context.now_ms + kSlackMs))
    return E_XCE_STALE;
  if (end_if_overdue(context, item.job)) return E_XCE_STALE;
  if (avoid_personal_hosts(context, item.job, item.allocs)) return E_XCE_STALE;
  if (const AwaitedRun run = unfenced_dependency(context.tables, item.job); run.job != 0) {
    const Job& record = *context.tables.jobs.find(item.job);
    await_predecessor(context,
                      run.by_all_tasks ? take_out(context, record.id, record.tasks)
                                       : take_out(context, item.job, 1),
                      run.job);
    return E_XCE_STALE;
  }
  Job& placed = take_out(context, item.job, 1);
  if (const JobId namesake = unfenced_namesake(context.tables, placed); namesake != 0) {
    await_predecessor(context, placed, namesake);
    return E_XCE_STALE;
  }
  std::vector<Alloc> allocs = item.allocs;
  if (!choose_imex_channels(context.tables, placed, &allocs)) {
    await_imex_channel(context, placed);
    return E_XCE_STALE;
  }
  if (moved) context.tables.jobs.set_spec(placed, std::move(moved->spec));
  default_time_limit(context, placed);
  place(context, placed, std::move(allocs));
  limit_to_deadline(context, placed);
  return 0;
}

// Stops a running job so that it waits again. One that has moved on meanwhile is left alone.
void evict(ApplyContext& context, const Eviction& eviction) {
  const Job* runs = context.tables.jobs.find(eviction.job);
  if (!runs || runs->attempt != eviction.attempt || !has_hosts(runs->state) || runs->spec.step)
    return;
  if (runs->desired == Desired::kKill) return;
  if (!may_preempt(context.tables, *runs, eviction.for_job, context.now_ms + kSlackMs)) return;
  const auto queue = context.tables.queues.find(runs->spec.queue);
  preempt_attempt(context, context.tables.jobs.at(eviction.job),
                  bounded_reason(context.tables, reason_for_owner(context.tables, eviction.reason)),
                  queue == context.tables.queues.end() ? 0 : queue->second.preempt_notice_s);
}

// No job is stopped for one whose start would then be refused for its access or its parts' queues.
// Returns the status of each eviction, or nothing if none was refused for that reason.
std::vector<int> evict_all(ApplyContext& context, const std::vector<Eviction>& evictions) {
  std::map<JobId, bool> may_start;  // asked once, because a refusal can change the job's queue
  std::vector<int> statuses;
  for (const Eviction& eviction : evictions) {
    const auto [answer, is_new] = may_start.emplace(eviction.for_job, true);
    const Job* const waiting = is_new ? context.tables.jobs.find(eviction.for_job) : nullptr;
    if (waiting != nullptr && waiting->state == JobState::kPending && !waiting->spec.step &&
        withhold_without_access(context, eviction.for_job, std::string(waiting->spec.queue))) {
      answer->second = false;
    } else if (waiting != nullptr && fit::has_part_queues(waiting->spec)) {
      answer->second = waiting->state == JobState::kPending &&
                       part_queues_permit_start(context, eviction.for_job);
    }
    if (answer->second) evict(context, eviction);
    statuses.push_back(answer->second ? 0 : E_XCE_STALE);
  }
  if (std::count(statuses.begin(), statuses.end(), E_XCE_STALE) == 0) statuses.clear();
  return statuses;
}

}  // namespace

Result check_epoch(const Tables& tables, const Command& command, uint64_t epoch) {
  if (command.who.role != Role::kScheduler && command.who.role != Role::kController)
    return refuse(code::kDispatchNeedsScheduler(name_of(command.who.role)));
  if (epoch != tables.scheduler.epoch || epoch == 0)
    return refuse(code::kSchedulerEpochStale(epoch, tables.scheduler.name, tables.scheduler.epoch));
  return {};
}

Result join_scheduler(ApplyContext& context, const Command& command) {
  ActiveScheduler& active = context.tables.scheduler;
  if (active.epoch == 0 || active.client != command.client || active.name != command.who.name) {
    if (active.epoch == 0 || active.client != command.client) ++active.epoch;
    active.client = command.client;
    active.name = command.who.name;
    context.scheduler_changed = true;
  }
  Result result;
  result.revision = context.index;
  result.epoch = active.epoch;
  result.active = true;
  return result;
}

Result dispatch(ApplyContext& context, const Command& command, const Dispatches& dispatches) {
  Result result = check_epoch(context.tables, command, dispatches.epoch);
  if (result.status) return result;
  std::vector<int> of_evictions = evict_all(context, dispatches.evictions);
  if (dispatches.items.empty()) result.item_status = std::move(of_evictions);
  for (const Dispatch& item : dispatches.items) {
    result.item_status.push_back(place_one(context, item, dispatches.term));
    if (result.item_status.back() == 0) ++result.count;
  }
  return result;
}

Result set_pend_reasons(ApplyContext& context, const Command& command, const PendReasons& reasons) {
  Result result = check_epoch(context.tables, command, reasons.epoch);
  if (result.status) return result;
  for (const PendReason& item : reasons.items) {
    const Job* waits = context.tables.jobs.find(item.job);
    if (!waits || waits->state != JobState::kPending || waits->spec.step)
      continue;  // a held job's reason tells who held it
    if (has_changed(context.tables, *waits, item.job_version)) continue;
    if (hides_wait_for_imex_channel(*waits, item)) continue;
    CodedText reason =
        bounded_reason(context.tables, reason_for_owner(context.tables, item.reason));
    const bool ends = item.hopeless && !waits->spec.dependencies.empty();
    const bool same_why = waits->why == item.why || !context.tables.follows(rule::kPendingCodes);
    if (!ends && waits->reason.text() == reason.text() && same_why &&
        waits->behind_others == item.behind_others)
      continue;
    const uint32_t behind = waits->tasks - static_cast<uint32_t>(item.job - waits->id);
    Job& record = item.tasks == 0 ? context.tables.jobs.at(waits->id)
                                  : take_out(context, item.job, std::min(item.tasks, behind));
    result.count += record.tasks;
    if (ends || (item.why == Why::kNeverDependency && record.why != item.why))
      note_mail_event(context.tables.jobs, record, kMailAtDeadDependency);
    record.why = item.why;
    record.behind_others = item.behind_others;
    if (ends) {
      end_job(context, record, JobState::kKilled, context.now_ms, std::move(reason));
      continue;
    }
    record.reason = context.tables.interner.share(std::move(reason));
    context.touch(record);
  }
  return result;
}

}  // namespace xce::state
