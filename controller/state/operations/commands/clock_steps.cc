#include "controller/state/operations/commands/clock_steps.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/calendar/calendar.h"
#include "controller/state/operations/jobs/attempts/attempt_log.h"
#include "controller/state/operations/jobs/attempts/recovery.h"
#include "controller/state/operations/site/charges.h"
#include "controller/state/operations/site/pools.h"
#include "controller/state/operations/site/tokens.h"
#include "model/codes/gpu_usage.h"
#include "model/configuration/pool_spending.h"

namespace xce::state {
namespace {

class ClockStep {
 public:
  // context.now_ms is the time of the entry, after the step.
  ClockStep(ApplyContext* context, int64_t step_ms)
      : context_(*context), tables_(context->tables), step_ms_(step_ms) {}

  void move_jobs() {
    JobTable& jobs = tables_.jobs;
    std::set<JobId> awaited;  // by a dependency with a delay
    for (const auto& [id, record] : jobs.all()) {
      Job& job = jobs.at(id);
      if (is_ended(job.state)) continue;
      for (const Dependency& dependency : job.spec.dependencies) {
        if (dependency.delay_s != 0) awaited.insert(dependency.job);
      }
      move_job(job);
      move_begin(job);
      if (!job.attempts->avoided.empty()) {
        AvoidedHosts avoided = job.attempts->avoided;
        move(avoided.until_ms);
        jobs.set_avoided(job, std::move(avoided));
      }
      context_.touch(job);
    }
    // Other finished jobs keep their times, because the clock may be wrong now. These are not touched:
    // their modify index is their place among the ended ones.
    for (const auto& [index, id] : jobs.ended()) {
      Job& job = jobs.at(id);
      const Job* const owner = job.spec.step ? jobs.find(job.spec.step->job) : nullptr;
      const auto first = awaited.lower_bound(id);
      if ((owner != nullptr && !is_ended(owner->state)) || awaited.count(job.array_id) != 0 ||
          (first != awaited.end() && job.stands_for(*first))) {
        move_job(job);
      }
      context_.count_progress();
    }
  }

  void move_hosts() {
    for (const auto& [name, stored] : tables_.hosts.all()) {
      Host& host = *tables_.hosts.find(name);
      move(host.joined_ms, host.unreachable_ms, host.drained_ms, host.launch_drain_end_ms);
      for (HostLoss& loss : host.losses) move(loss.time_ms);
      if (!host.reboot.empty()) {
        HostReboot reboot = host.reboot;
        move(reboot.requested_ms, reboot.issued_ms);
        host.reboot = std::move(reboot);
      }
      if (!host.instance_of_pool.empty()) {
        Instance instance = host.instance_of_pool;
        move(instance.requested_ms, instance.started_ms, instance.idle_ms);
        host.instance_of_pool = std::move(instance);
      }
      context_.touch(host);
    }
  }

  void move_pools() {
    for (const auto& [key, stored] : tables_.policies.all()) {
      if (stored.kind != PolicyKind::kPool) continue;
      Policy& policy = *tables_.policies.find(key);
      Pool pool = policy.pool;
      move(pool.status.counted_ms, pool.status.retry_ms);
      if (step_ms_ < 0) pool.status.exhausted_ms = end_of_rest_ms(pool);
      policy.pool = std::move(pool);
      context_.touch(policy);
    }
  }

  void move_services() {
    for (auto& [label, service] : tables_.services) {
      ServiceRecord& record = service.record;
      move(record.retry_ms, record.due_ms);
      for (ServiceReplica& replica : record.replicas) move(replica.since_ms, replica.busy_ms);
    }
  }

 private:
  // 0 means that there is no such time.
  template <typename... Times>
  void move(Times&... times_ms) const {
    ((times_ms = times_ms == 0 ? 0 : std::max<int64_t>(times_ms + step_ms_, 1)), ...);
  }

  // After a step back. What the pool has spent now counts for the new day and month.
  int64_t end_of_rest_ms(const Pool& pool) const {
    if (pool.status.exhausted_ms <= context_.now_ms - step_ms_) return 0;
    return std::min(pool.status.exhausted_ms,
                    allowance_to_run(pool, context_.now_ms, UINT32_MAX).renewal_ms);
  }

  void move_gpu_usage(Rare<GpuUsage>* stored) const {
    if (stored->empty()) return;
    GpuUsage usage = *stored;
    move(usage.start_ms, usage.last_busy_ms, usage.warned_ms);
    *stored = std::move(usage);
  }

  void move_job(Job& job) const {
    move(job.submit_ms, job.eligible_ms, job.placed_ms, job.start_ms, job.end_ms);
    if (job.attempts.empty()) return;
    edit_attempts(job, [this](AttemptLog& log) {
      move(log.first_start_ms, log.checkpoint_ms, log.progress_ms, log.paused_at_ms,
           log.resumed_at_ms, log.lent_at_ms, log.outcome_ms, log.completing_ms, log.restored_ms,
           log.stopping_ms, log.assumed_ms);
      move_gpu_usage(&log.gpu_usage);
      for (Attempt& attempt : log.earlier) {
        move(attempt.placed_ms, attempt.start_ms, attempt.end_ms, attempt.checkpoint_ms);
        move_gpu_usage(&attempt.gpu_usage);
      }
    });
  }

  // As with cron, a small step back does not repeat a run at a fixed time of the day.
  bool restarts_calendar(const std::string& text) const {
    constexpr int64_t kLargeStepMs = int64_t{3} * 3'600'000;
    if (step_ms_ >= -kMaxStandstillMs) return false;
    const absl::StatusOr<Calendar> calendar = Calendar::parse(text);
    return step_ms_ <= -kLargeStepMs || (calendar.ok() && calendar->has_every_hour());
  }

  // A begin time is the controllers' own if it is no further ahead than they would have set it. A
  // recurring job's can get further ahead by a small step. It is then marked for later steps by
  // lying 1 ms before its minute, which selects the same run.
  void move_begin(Job& job) const {
    constexpr int64_t kMinuteMs = 60'000;
    int64_t begin_ms = job.spec.options->begin_ms;
    if (begin_ms == 0) return;
    const int64_t ahead_ms = begin_ms + step_ms_ - context_.now_ms;
    const int64_t delay_ms = last_retry_delay_ms(job);
    if ((delay_ms != 0 && ahead_ms <= delay_ms) || job.reason.is(code::kWaitingForImexChannel)) {
      move(begin_ms);
    } else if (const std::string& calendar = job.spec.options->calendar;
               !calendar.empty() && step_ms_ < 0 &&
               (ahead_ms <= kMinuteMs || (begin_ms + 1) % kMinuteMs == 0)) {
      if (restarts_calendar(calendar)) {
        begin_ms = std::min(begin_ms, (context_.now_ms / kMinuteMs + 1) * kMinuteMs);
      } else if (begin_ms % kMinuteMs == 0) {
        --begin_ms;
      }
    } else {
      return;
    }
    JobSpec spec = job.spec;
    JobOptions options = spec.options;
    options.begin_ms = begin_ms;
    spec.options = std::move(options);
    tables_.jobs.set_spec(job, std::move(spec));
  }

  ApplyContext& context_;
  Tables& tables_;
  const int64_t step_ms_;
};

// Without a primary, no API server could report the requests on a retiring replica.
void assume_busy_replicas(ApplyContext& context) {
  for (auto& [label, service] : context.tables.services) {
    for (ServiceReplica& replica : service.record.replicas)
      if (replica.phase == ReplicaPhase::kRetiring) replica.busy_ms = context.now_ms;
  }
}

}  // namespace

void follow_clock(ApplyContext& context, const Entry& entry) {
  Tables& tables = context.tables;
  const bool follows = tables.follows(rule::kClockSteps);
  // The entry that raises the cluster's version takes over the offset without moving anything.
  const int64_t step_ms =
      follows ? entry.clock_offset_ms - tables.ledger.head().clock_offset_ms : 0;
  tables.now_ms += step_ms;
  const int64_t before_ms = tables.now_ms;
  tell_time(tables, entry.time_ms);
  context.now_ms = tables.now_ms;
  if (!follows && !rule::kClockSteps.holds_at(entry.version)) return;
  tables.ledger.follow_clock(entry.clock_offset_ms, step_ms / 1000);
  if (tables.books.head().began != 0)
    tables.books.advance(ledger_time(context.now_ms), step_ms / 1000);
  if (step_ms != 0) {
    ClockStep step(&context, step_ms);
    step.move_jobs();
    step.move_hosts();
    step.move_pools();
    step.move_services();
    move_revocations(tables);
  }
  // Workers compute the age of a restore. A step back may precede it, so only this direction counts.
  if (step_ms > 0 && tables.lineage.restored_ms != 0) tables.lineage.restored_ms += step_ms;
  const int64_t serving_ms =
      std::min(entry.serving_since_ms + entry.clock_offset_ms, context.now_ms);
  if (entry.serving_since_ms != 0 && serving_ms > before_ms) {
    note_outage(context, before_ms, serving_ms);
    assume_busy_replicas(context);
    if (tables.lineage.restored_ms >= before_ms) skip_pool_time(context, before_ms, serving_ms);
  }
}

}  // namespace xce::state
