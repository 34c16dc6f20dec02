// What each event does to the ledger:
// - An attempt releases hosts: Its usage is added to the budgets.
// - A `--no-kill` job loses a host: That host's share is released, and never counts as lost work.
// - There is no primary, or the first host is silent: That time is charged only if the run time
//   that a worker measured covers it.
// - An attempt fails, times out, is lost or is preempted: The time since its last checkpoint also
//   counts as lost work, for at most its last 64 periods of running.
// - Usage is reset with `RawUsage=0`: Fair share omits the line's earlier usage.
// - The clocks jump: Meters and resets move with the clocks. Finished usage stays, and a report up
//   to the present includes any that now lies in the future.
// - Correction: A credit takes nothing from meters, so no rate becomes negative.
// - A damaged snapshot is salvaged: Usage without a job or meter ends, and a job without a meter
//   gets one.
#include "controller/state/operations/site/charges.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "controller/state/compat/default_grace.h"
#include "controller/state/operations/site/attempt_tallies.h"
#include "controller/state/operations/site/footprints.h"
#include "controller/state/operations/site/ledger_keys.h"
#include "controller/state/tables/tables.h"
#include "model/accounting/budget.h"
#include "model/accounting/inheritance.h"

namespace xce::state {
namespace {

// Before 0.5, from the start report to the end of the script.
int64_t charged_seconds_of_04(const Job& job, bool lost, int64_t end_ms) {
  if (job.start_ms == 0) return 0;
  const int64_t seconds = end_ms / 1000 - job.start_ms / 1000;
  const int64_t limit_s = job.spec.time_limit_s;
  return lost && limit_s != 0 ? std::min(seconds, limit_s) : seconds;
}

// When the last process of the attempt is known to have ended. A step can outlive the script.
int64_t last_known_end_ms(const Tables& tables, const Job& job, int64_t script_end_ms) {
  const JobTable& jobs = tables.jobs;
  int64_t end_ms = script_end_ms;
  for (const JobId id : jobs.all_steps_of(job.id)) {
    const Job& step = *jobs.find(id);
    // The steps of an earlier attempt may have their times from a clock that was ahead.
    const bool has_run = step.starts != 0 && step.spec.step->attempt == job.attempt;
    // A step that is lost after a cancel ends as KILLED, at a time that nobody has measured.
    const bool is_given_up = step.state == JobState::kKilled && step.usage->wall_ms == 0;
    if ((!has_run || is_given_up) && tables.follows(rule::kChargeKnownTime)) continue;
    if (step.state != JobState::kLost) end_ms = std::max(end_ms, step.end_ms);
  }
  return end_ms;
}

// From placement to release, in whole seconds, rounded as the elapsed time in job listings is. Past
// the time limit and the grace period, only the time that the job is known to have run counts.
int64_t held_seconds(const ApplyContext& context, const Job& job, bool lost, int64_t end_ms) {
  const LedgerMeter& meter = context.tables.ledger.meters().at(job.id);
  const int64_t held_s = meter.seconds_until(ledger_time(context.now_ms));
  if (job.spec.time_limit_s == 0) return held_s;
  const uint32_t own_s = job.spec.recovery->grace_s;
  const int64_t grace_s = own_s != 0 ? own_s : default_grace_s(context.tables.version);
  const int64_t allowed_s = std::max<int64_t>(job.spec.time_limit_s + grace_s,
                                              meter.seconds_until(meter.spans.back().from));
  if (lost || held_s <= allowed_s) return std::min(held_s, allowed_s);
  const int64_t ran_s =
      meter.seconds_until(ledger_time(last_known_end_ms(context.tables, job, end_ms)));
  return std::clamp(ran_s, allowed_s, held_s);
}

// Since when the controllers have had no news of the attempt from this host, or `now`.
LedgerTime silent_since(const Tables& tables, const LedgerMeter& meter, const std::string& name,
                        LedgerTime now) {
  const Host* const host = tables.hosts.find(name);
  if (host == nullptr) return now;
  if (meter.unseen_until > ledger_time(host->joined_ms)) now = std::min(now, meter.unseen_until);
  return host->unreachable_ms == 0 ? now : std::min(now, ledger_time(host->unreachable_ms));
}

// Of the held time, only that in which the attempt is known to have run on `host`. Without a time that
// a worker has measured, that excludes all time in which the controllers could not see it.
int64_t charged_seconds(const ApplyContext& context, const Job& job, const std::string& host,
                        bool lost, int64_t end_ms) {
  const Tables& tables = context.tables;
  const int64_t held_s = held_seconds(context, job, lost, end_ms);
  if (!tables.follows(rule::kChargeKnownTime)) return held_s;
  const LedgerMeter& meter = tables.ledger.meters().at(job.id);
  const bool measured = job.usage->wall_ms != 0 && host == job.allocs.front().host;
  const LedgerTime end = ledger_time(last_known_end_ms(tables, job, end_ms));
  const int64_t ran_s =
      measured ? meter.seconds_until(end) - job.attempts->lease_paused_s
               : meter.seconds_until(silent_since(tables, meter, host, end)) - meter.unseen_s;
  return std::min(held_s, std::max<int64_t>(ran_s - meter.waived_s, meter.earlier_s));
}

std::string billing_weights_of(const Tables& tables, const JobSpec& spec) {
  const auto queue = tables.queues.find(spec.queue);
  return queue == tables.queues.end() ? "" : queue->second.billing_weights;
}

Resources rates_of_04(const Tables& tables, const JobSpec& spec, const std::vector<Alloc>& allocs) {
  return BillingWeights::parse(billing_weights_of(tables, spec))
      .value_or(BillingWeights())
      .of(allocs);
}

void charge_budgets(ApplyContext& context, const JobSpec& spec, const Resources& rates,
                    int64_t seconds) {
  PolicyTable& policies = context.tables.policies;
  if (!context.tables.follows(rule::kBudgets) || seconds <= 0 || policies.all().empty()) return;
  for (const std::string& key : policy_keys_of(context.tables, spec)) {
    Policy* const policy = policies.find(key);
    if (policy == nullptr) continue;
    add_used(rates, static_cast<uint64_t>(seconds), &used_of(*policy));
    // The modify index stays, or changes to a busy account would always conflict.
    if (!budgets_of(*policy).empty()) context.policies.insert(key);
  }
  const int64_t reserved_s = int64_t{spec.time_limit_s} + spec.recovery->grace_s;
  if (seconds > reserved_s) outdate_budget_decisions(context, spec);
}

bool is_metered(const Tables& tables, const Job& job) {
  return tables.ledger.meters().count(job.id) != 0;
}

void set_placed_weights(Job& job, std::string weights) {
  AttemptLog log = job.attempts;
  log.placed_weights = std::move(weights);
  job.attempts = std::move(log);
}

void start_meter(Tables& tables, const Job& job, int64_t from_ms) {
  tables.ledger.start(
      job.id, ledger_key_of(tables, job.spec), billing_weights_of(tables, job.spec),
      billed_allocs(tables, job, job.allocs), ledger_time(from_ms),
      tables.follows(rule::kFootprints) && !tables.keeps(job, KeptMeaning::kPaysForAllocation));
}

void meter_attempt(Tables& tables, const Job& job, int64_t from_ms) {
  start_meter(tables, job, from_ms);
  const bool first = job.attempt % kRestoreAttempts == 1 && job.attempts->earlier.empty();
  const LedgerTime from = ledger_time(from_ms);
  tables.ledger.count_placement(job.id, first,
                                from - std::min(from, ledger_time(waiting_since_ms(job))));
}

template <typename Visit>
void each_unmetered_attempt(const Tables& tables, const Visit& visit) {
  for (const JobState state : {JobState::kStarting, JobState::kRunning, JobState::kSuspended}) {
    for (const JobId id : tables.jobs.of_state(state)) {
      const Job* const job = tables.jobs.all().at(id);  // null for most steps
      if (job != nullptr && !job->spec.step && !is_metered(tables, *job)) visit(*job);
    }
  }
}

LedgerLine::Use use_of_attempt(const Job& job, JobState outcome) {
  if (outcome == JobState::kCompleted) return LedgerLine::kUsed;
  if (job.attempts->stop == StopCause::kPreempted) return LedgerLine::kPreempted;
  return outcome == JobState::kKilled ? LedgerLine::kUsed : LedgerLine::kFailed;
}

}  // namespace

std::vector<std::string> policy_keys_of(const Tables& tables, const JobSpec& spec) {
  std::vector<std::string> keys;
  for (const Association* const link :
       account_chain(tables.policies.all(), spec.account, spec.user))
    keys.push_back(association_key(link->account, link->user));
  keys.push_back("qos " + spec.options->qos);
  const auto queue = tables.queues.find(spec.queue);
  if (queue != tables.queues.end() && queue->second.limits_qos != spec.options->qos)
    keys.push_back("qos " + queue->second.limits_qos);
  return keys;
}

void begin_ledger(ApplyContext& context) {
  Tables& tables = context.tables;
  LedgerHead head = tables.ledger.head();
  if (tables.jobs.finished() != 0) head.began_ms = context.now_ms;
  tables.ledger.restore(head);
  each_unmetered_attempt(tables, [&](const Job& job) {
    meter_attempt(tables, job, job.start_ms != 0 ? job.start_ms : context.now_ms);
    context.count_progress();
  });
}

void repair_charges(Tables& tables) {
  if (!tables.follows(rule::kLedger)) return;
  Ledger& ledger = tables.ledger;
  const LedgerTime now = ledger_time(tables.now_ms);
  ledger.repair(now);
  for (auto it = ledger.meters().begin(); it != ledger.meters().end();) {
    const JobId id = (it++)->first;
    if (id < kFirstHostMeter && tables.jobs.all().count(id) == 0) ledger.end(id, now);
  }
  each_unmetered_attempt(tables, [&](const Job& job) {
    start_meter(tables, job, tables.now_ms);
    if (!job.attempts->placed_weights.empty()) set_placed_weights(tables.jobs.at(job.id), "");
    if (job.attempts->paused_at_ms != 0 || is_completing(job)) ledger.pause(job.id, now);
  });
}

void start_charge(ApplyContext& context, const Job& job) {
  context.tables.books.take_assumed_loss(job.id);  // the earlier attempt's loss is final now
  if (context.tables.follows(rule::kLedger)) meter_attempt(context.tables, job, context.now_ms);
}

void cancel_charge(ApplyContext& context, const Job& job) {
  if (!is_metered(context.tables, job)) return;
  context.tables.ledger.release(job.id, {}, {0});
  start_meter(context.tables, job, context.now_ms);
}

void charge_dropped_host(ApplyContext& context, const Job& job, const Alloc& dropped) {
  Tables& tables = context.tables;
  if (!is_metered(tables, job)) {
    Resources rates = rates_of_04(tables, job.spec, {dropped});
    rates[Resources::kWall] = 0;  // charged once, when the attempt ends
    return charge_budgets(context, job.spec, rates,
                          charged_seconds_of_04(job, true, context.now_ms));
  }
  std::vector<Alloc> kept;
  for (const Alloc& alloc : job.allocs)
    if (alloc.host != dropped.host) kept.push_back(alloc);
  const int64_t seconds = charged_seconds(context, job, dropped.host, true, context.now_ms);
  kept = billed_allocs(tables, job, kept);
  charge_budgets(context, job.spec, tables.ledger.release(job.id, kept, {seconds}), seconds);
}

void charge_attempt(ApplyContext& context, const Job& job, JobState outcome, int64_t end_ms,
                    bool restarts) {
  Tables& tables = context.tables;
  if (job.spec.step) return;
  const bool lost = outcome == JobState::kLost;
  if (!is_metered(tables, job))
    return charge_budgets(context, job.spec, rates_of_04(tables, job.spec, job.allocs),
                          charged_seconds_of_04(job, lost, end_ms));
  Ledger::Release how{charged_seconds(context, job, job.allocs.front().host, lost, end_ms),
                      use_of_attempt(job, outcome)};
  if (job.attempts->checkpoint_attempt == job.attempt)
    how.checkpoint = ledger_time(job.attempts->checkpoint_ms);
  const int64_t saved_s = tables.ledger.meters().at(job.id).seconds_until(how.checkpoint);
  LedgerWaste waste;
  const Resources rates = tables.ledger.release(job.id, {}, how, &waste);
  charge_budgets(context, job.spec, rates, how.seconds);
  tally_efficiency(tables, job, end_ms);
  const auto lost_s = static_cast<uint64_t>(std::max<int64_t>(how.seconds - saved_s, 0));
  tally_loss(tables, job, {outcome, restarts, rates, lost_s, std::move(waste)});
}

void charge_span(ApplyContext& context, const JobSpec& spec, const std::vector<Alloc>& allocs,
                 int64_t from_ms, int64_t until_ms) {
  Tables& tables = context.tables;
  const LedgerSpan span{ledger_time(from_ms), ledger_time(until_ms)};
  if (span.to <= span.from) return;
  const Resources rates = tables.ledger.charge(ledger_key_of(tables, spec),
                                               billing_weights_of(tables, spec), allocs, span);
  charge_budgets(context, spec, rates, span.to - span.from);
}

void note_outage(ApplyContext& context, int64_t from_ms, int64_t until_ms) {
  Tables& tables = context.tables;
  for (const auto& [id, meter] : tables.ledger.meters()) {
    if (id >= kFirstHostMeter) break;
    const std::string& host = tables.jobs.find(id)->allocs.front().host;
    tables.ledger.miss(
        id, {silent_since(tables, meter, host, ledger_time(from_ms)), ledger_time(until_ms)});
    context.count_progress();
  }
}

void note_return(ApplyContext& context, const Host& host) {
  Tables& tables = context.tables;
  if (!tables.follows(rule::kChargeKnownTime)) return;
  const std::string& name = host.attrs.name;
  const LedgerTime now = ledger_time(context.now_ms);
  for (const JobId id : tables.jobs.of_host(name)) {
    const auto meter = tables.ledger.meters().find(id);
    if (meter == tables.ledger.meters().end() || tables.jobs.find(id)->allocs.front().host != name)
      continue;
    tables.ledger.miss(id, {silent_since(tables, meter->second, name, now), now});
  }
}

void note_start(ApplyContext& context, const Job& job) {
  if (is_metered(context.tables, job))
    context.tables.ledger.waive_until(job.id, ledger_time(job.start_ms));
}

uint32_t unseen_seconds(const Tables& tables, const Job& job) {
  return is_metered(tables, job) ? tables.ledger.meters().at(job.id).unseen_s : 0;
}

void pause_charge(ApplyContext& context, const Job& job) {
  if (is_metered(context.tables, job))
    context.tables.ledger.pause(job.id, ledger_time(context.now_ms));
}

void resume_charge(ApplyContext& context, const Job& job) {
  if (is_metered(context.tables, job))
    context.tables.ledger.resume(job.id, ledger_time(context.now_ms));
}

void keep_charge_so_far(ApplyContext& context, const Job& job) {
  if (!is_metered(context.tables, job)) return;
  const LedgerMeter& meter = context.tables.ledger.meters().at(job.id);
  const bool paused = meter.paused();
  const int64_t limit_s = job.spec.time_limit_s;
  if (limit_s != 0 && meter.seconds_until(ledger_time(context.now_ms)) > limit_s) return;
  pause_charge(context, job);  // held_seconds() shortens only the last span
  resume_charge(context, job);
  if (paused) pause_charge(context, job);
}

void record_placed_weights(ApplyContext& context, const Queue& queue) {
  Tables& tables = context.tables;
  for (const JobId id : tables.jobs.of_queue(queue.name)) {
    context.count_progress();
    const auto meter = tables.ledger.meters().find(id);
    if (meter == tables.ledger.meters().end()) continue;
    Job& job = tables.jobs.at(id);
    std::string weights;
    if (const std::string& paid = meter->second.weights; paid != queue.billing_weights)
      weights = paid.empty() ? "cpu=1" : paid;
    if (job.spec.queue != queue.name || job.attempts->placed_weights.get() == weights) continue;
    set_placed_weights(job, std::move(weights));
    context.touch(job);
  }
}

void outdate_budget_decisions(ApplyContext& context, const JobSpec& spec) {
  PolicyTable& policies = context.tables.policies;
  if (!context.tables.follows(rule::kCheckDecisions) || spec.step || policies.all().empty()) return;
  for (const std::string& key : policy_keys_of(context.tables, spec)) {
    Policy* const policy = policies.find(key);
    if (policy != nullptr && !budgets_of(*policy).empty()) context.touch(*policy);
  }
}

void reset_used(ApplyContext& context, const std::string& key) {
  PolicyTable& policies = context.tables.policies;
  Policy& reset = *policies.find(key);
  const std::vector<TimeUsed> used = std::exchange(used_of(reset), {});
  if (reset.kind != PolicyKind::kAssociation) return;
  const Association* const top = &reset.association;
  for (const Association* const link : account_chain(policies.all(), top->account, top->user)) {
    Policy& above = *policies.find(association_key(link->account, link->user));
    for (TimeUsed& sum : used_of(above))
      sum.seconds -= std::min(sum.seconds, used_seconds(used, sum.resource));
    context.touch(above);
  }
  Ledger& ledger = context.tables.ledger;
  ledger.reset(top->account, top->user, ledger_time(context.now_ms));
  if (!top->user.empty()) return;
  for (const auto& [other, policy] : policies.all()) {
    const bool is_account =
        policy.kind == PolicyKind::kAssociation && policy.association.user.empty();
    if (policy.association.used.empty() && !is_account) continue;
    const AccountChain chain = account_chain(policies.all(), policy.association.account, "");
    if (std::find(chain.begin(), chain.end(), top) == chain.end()) continue;
    if (is_account) ledger.reset(policy.association.account, "", ledger_time(context.now_ms));
    if (policy.association.used.empty()) continue;
    Policy& below = *policies.find(other);
    below.association.used.clear();
    context.touch(below);
  }
}

}  // namespace xce::state
