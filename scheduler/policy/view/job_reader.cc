#include "scheduler/policy/view/job_reader.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/base/hash.h"
#include "model/accounting/queue_access.h"
#include "model/types/pauses.h"
#include "model/types/precedence.h"
#include "scheduler/policy/view/restart_delay.h"

namespace xce::sched {
namespace {

// The job's request, with the hosts that its retry avoids among those that it refuses.
JobSpec without_avoided_hosts(const Job& job) {
  JobSpec spec = job.spec;
  JobOptions options = spec.options;
  if (!options.refused_hosts.empty()) options.refused_hosts += ",";
  options.refused_hosts += job.attempts->avoided->hosts;
  spec.options = std::move(options);
  return spec;
}

// Jobs that are preempted together stay in the order of their IDs, whichever of them ends first.
Requeued requeued_of(const AttemptLog& log) {
  if (log.behind_job == 0) return {};
  const bool on_request = !log.earlier.empty() && log.earlier.back().stop == StopCause::kRequeued;
  return {log.behind_job, on_request ? log.earlier.back().end_ms / 1000 : 0};
}

// When the job lost its place in the queue, or 0.
int64_t requeued_ms(const AttemptLog& log) {
  return log.behind_job == 0 || log.earlier.empty() ? 0 : log.earlier.back().end_ms;
}

uint32_t held_seconds(const Job& job, int64_t now_ms) {
  const int64_t since_ms = job.placed_ms != 0 ? job.placed_ms : job.start_ms;
  if (!has_hosts(job.state) || since_ms == 0) return 0;
  const int64_t held_s = (now_ms - since_ms) / 1000 - paused_s(job, now_ms);
  return static_cast<uint32_t>(std::clamp<int64_t>(held_s, 0, UINT32_MAX));
}

// Only a new time limit can begin a grace period after the old limit has passed.
uint32_t held_before_grace_s(const JobRecord& before, const Job& job, int64_t now_ms) {
  const uint32_t held_s = held_seconds(job, now_ms);
  if (!has_hosts(before.state) || !has_hosts(job.state) || before.attempt != job.attempt ||
      before.key.time_limit_s != job.spec.time_limit_s)
    return held_s;
  return std::max(before.held_s, held_s - std::min<uint32_t>(held_s, job.spec.recovery->grace_s));
}

Wording wording_of(const JobSpec& spec) {
  const JobOptions& options = spec.options;
  const uint32_t warned_s = spec.warn_signal != 0 ? spec.warn_before_s + 1 : 0;
  return {options.memory_per_cpu_mb,
          std::max<uint32_t>(options.min_time_s, warned_s),
          spec.memory_mb != 0 || options.all_memory ||
              (options.memory_per_cpu_mb | options.memory_per_gpu_mb) != 0,
          options.tasks != 0,
          options.max_nodes != 0,
          options.min_cpus > 1,
          !options.task_gres.empty()};
}

}  // namespace

ClassKey JobReader::class_of(const JobSpec& spec, bool heard) {
  std::optional<Shape> shape;
  ClassKey key;
  static_cast<Demand&>(key) = demand_of(spec, &shape);
  if (!spec.options.empty() || !spec.recovery.empty())
    key.terms = terms_.terms_of(spec, std::move(shape));
  key.queue = heard ? names_.intern(spec.queue) : names_.known(spec.queue);
  key.user = heard ? names_.intern(spec.user) : names_.known(spec.user);
  key.account = names_.known(spec.account);  // others matter to nobody
  key.qos = names_.known(spec.options->qos);
  key.need.owner = {key.user, key.queue, key.account};
  if (key.terms && !key.terms->queues.empty()) {
    auto queues = std::make_shared<std::vector<NameId>>();
    for (const std::string& queue : key.terms->queues)
      queues->push_back(heard ? names_.intern(queue) : names_.known(queue));
    key.need.owner.part_queues = std::move(queues);
  }
  if (const std::string& named = spec.options->reservation; !named.empty())
    key.need.owner.reservation = heard ? names_.intern(named) : names_.known(named);
  key.negated_priority = -static_cast<int64_t>(spec.priority);
  key.time_limit_s = spec.time_limit_s;
  // A job with a deadline and no time limit has a minimum that its user has not chosen.
  if (spec.options->min_time_s != 0 && (spec.time_limit_s != 0 || spec.options->deadline_ms == 0)) {
    key.min_time_s = wording_of(spec).least_time_s;
  }
  key.grace_s = spec.recovery->grace_s;
  key.any_access = needs_no_access(spec);
  return key;
}

void JobReader::fill(JobRecord* record, const Job& job, int64_t now_ms) {
  const JobSpec& spec = job.spec;
  record->held_s = held_before_grace_s(*record, job, now_ms);
  record->array_id = job.array_id;
  record->key = job.attempts->avoided.empty() ? class_of(spec, true)
                                              : class_of(without_avoided_hosts(job), true);
  record->key.limited_array = spec.array_limit > 0 ? job.array_id : 0;
  record->key.array_limit = record->key.limited_array != 0 ? spec.array_limit : 0;
  // Rounded up to a second, so that jobs that were submitted together form one class.
  record->key.racks.max_racks_until_ms = (max_racks_expiry_ms(job).value_or(0) + 999) / 1000 * 1000;
  record->key.default_time = fit::default_time_of(job);
  record->key.admin_time_limit = job.attempts->admin_time_limit;
  record->wording = wording_of(spec);
  record->key.requeued = requeued_of(job.attempts);
  record->dead_dependency = spec.options->dead_dependency;
  record->state = job.state;
  record->attempt = job.attempt;
  record->starts = job.starts;
  record->submit_ms = job.submit_ms;
  // A begin time may have been withdrawn.
  const std::vector<Attempt>& earlier = job.attempts->earlier;
  const int64_t released_ms = earlier.empty() ? job.eligible_ms : 0;  // a restart keeps its age
  record->eligible_ms = std::max({std::min(record->eligible_ms, now_ms), job.submit_ms, released_ms,
                                  spec.options->begin_ms, requeued_ms(job.attempts)});
  if (has_hosts(job.state)) record->placed_ms = job.placed_ms != 0 ? job.placed_ms : job.start_ms;
  record->running_ms = job.start_ms;
  record->checkpoint_ms = job.attempts->checkpoint_ms;
  record->stopping = job.desired == Desired::kKill;
  record->preempted = record->stopping && job.why == Why::kPreempted;
  if (record->stopping && !is_evicted(*record) && record->preempted_ms < record->placed_ms)
    record->preempted_ms = now_ms;
  const bool is_lost = job.attempts->stop == StopCause::kHostLost && spec.requeue;
  record->restarts =
      !spec.options->never_again && (!record->stopping || record->preempted || is_lost);
  record->loses_place = spec.options->slurm && !spec.recovery->expedite;
  const auto is_preempted = [](const Attempt& each) { return each.stop == StopCause::kPreempted; };
  record->preemptions = static_cast<uint8_t>(std::min<ptrdiff_t>(
      std::count_if(earlier.begin(), earlier.end(), is_preempted), kManyPreemptions));
  record->vain_preemptions = vain_preemptions(earlier);
  if (job.start_ms != 0 || !has_hosts(job.state)) record->start_ms = job.start_ms;
  record->suspended_s = finished_pauses_s(job);
  record->paused = is_paused(job);
  record->in_epilog = is_completing(job);
  record->lent_cpus = job.attempts->lent_cpus;
  record->placed_weights = job.attempts->placed_weights;
  record->step = spec.step != nullptr;
  record->name_key =
      fnv1a(record->step ? "step\n" + std::to_string(job.id) : spec.user + '\n' + spec.name);
  record->singleton =
      std::any_of(spec.dependencies.begin(), spec.dependencies.end(),
                  [](const Dependency& d) { return d.kind == DependencyKind::kSingleton; });
  record->modify_index = job.modify_index;
  record->retry_ms = spec.options->begin_ms > now_ms ? spec.options->begin_ms : 0;
  // The controllers delay a retry by setting its begin time.
  const bool delays_retry = job.attempts->retried != 0 && spec.recovery->retry_delay_s != 0;
  record->delay_cause = delays_retry ? DelayCause::kRetry : DelayCause::kBeginTime;
  const int64_t restart_ms =
      is_waiting(job.state) && !earlier.empty()
          ? restart_time_ms(record->vain_preemptions, earlier.back().end_ms, now_ms)
          : 0;
  if (restart_ms > record->retry_ms) {
    record->retry_ms = restart_ms;
    record->delay_cause = DelayCause::kPreemption;
  }
  // The controllers may have ignored a reason that was meant for an earlier version.
  if (std::exchange(record->version, job.version) != job.version) record->reason_hash = 0;
  const uint64_t hash = job.reason.empty() ? 0 : fnv1a(job.reason.text());
  if (hash != 0 && hash != record->reason_hash) {
    record->reason_hash = hash;
    record->why = job.why;
  }
  record->allocs = has_hosts(job.state) ? job.allocs.get() : std::vector<Alloc>();
  if (record->planned && record->attempt >= record->planned->attempt) {
    record->planned.reset();
    record->refusals = 0;
  }
  fill_queues(record, job);
}

void JobReader::fill_queues(JobRecord* record, const Job& job) {
  record->queue_keys.reset();
  if (job.spec.options->queues.empty()) return;
  const std::string& own = is_waiting(job.state) ? job.spec.queue : job.spec.options->queues[0];
  auto keys = std::make_shared<std::vector<ClassKey>>(1, record->key);
  keys->front().queue = keys->front().need.owner.queue = names_.intern(own);
  for (const std::string& queue : job.spec.options->queues) {
    if (queue == own) continue;
    ClassKey key = keys->front();
    key.queue = key.need.owner.queue = names_.intern(queue);
    key.other_queue = true;
    if (record->planned && record->planned->queue == queue) record->key = key;
    keys->push_back(std::move(key));
  }
  record->queue_keys = std::move(keys);
}

std::optional<Expedited> expedited_of(const Job& job) {
  const std::vector<Attempt>& earlier = job.attempts->earlier;
  if (!job.spec.recovery->expedite || !is_waiting(job.state) || earlier.empty()) return {};
  const Attempt& last = earlier.back();
  if (last.stop != StopCause::kHostLost && last.stop != StopCause::kHung) return {};
  if (has_used_up_precedence(job)) return {};
  return Expedited{HostNames::parse(job.attempts->kept_hosts).value_or(HostNames()),
                   last.host_count, last.end_ms, last.hosts};
}

}  // namespace xce::sched
