#include "scheduler/policy/explain/why.h"

#include <algorithm>
#include <map>
#include <utility>

#include "model/codes/pools.h"
#include "model/codes/scheduler.h"
#include "scheduler/policy/explain/guarantee_reason.h"
#include "scheduler/policy/explain/pool_reason.h"
#include "scheduler/policy/pass/pass.h"
#include "scheduler/policy/pass/trial.h"

namespace xce::sched {
namespace {

// What a round says to the job, by queue.
std::map<NameId, Refusal> refusals_of(Forecast* forecast, const JobRecord& job) {
  std::map<NameId, Refusal> refusals;
  if (job.place != Place::kReady) return refusals;
  View& view = forecast->view();
  const JobId id = job.id;
  const Refusals all = find_refusals(&view, view.now_ms(), forecast->limits().round, SIZE_MAX);
  for (const Plan::Refused& each : all.classes) {
    if (each.cls->waiting.contains(id)) refusals.emplace(each.cls->key->queue, each.refusal);
  }
  return refusals;
}

// A round stops at the first rule that refuses a job, so the other rules are asked as well.
std::vector<Reason> obstacles_of(Forecast* forecast, const JobRecord& job) {
  const View& view = forecast->view();
  std::vector<Reason> found;
  const auto add = [&](Reason reason) {
    // The hosts that are starting for the job are among those that use up the pool's limits.
    if (view.starting_hosts(job.id) != 0 &&
        reason.words.is(code::kWaitingForPoolRoom, code::kWaitingForPoolHost,
                        code::kWaitingForPoolLimit, code::kWaitingForPoolMoney,
                        code::kPoolNeedsTimeLimit))
      return;
    const auto is_same = [&](const Reason& other) {
      return other.words.text() == reason.words.text();
    };
    if (reason.why != Why::kNone && std::none_of(found.begin(), found.end(), is_same))
      found.push_back(std::move(reason));
  };
  if (job.place != Place::kReady) add(explain_unready(view, job));
  Dependency which;
  JobFate fate;
  if (job.place == Place::kBlocked &&
      view.dependencies(job, &which, &fate) == DependencyVerdict::kUnasked)
    add({Why::kDependency, code::kDependencyNotLookedUp(which.job)});
  add(with_starting_hosts(view, job.id, {}));
  std::map<NameId, Refusal> refusals = refusals_of(forecast, job);
  job.each_key([&](const ClassKey& key) {
    const Refusal& first = refusals[key.queue];
    const auto add_for_hosts = [&](const Refusal& refusal) {
      Reason reason = explain_refusal(view, key, refusal);
      if (reason.why == Why::kReservation) add(explain_unreserved_hosts(view, key));
      add(std::move(reason));
    };
    if (first.rule >= Refusal::kHosts)
      add_for_hosts(first);
    else
      add(explain_refusal(view, key, first));
    for (Limit& limit : limits_of(view, key))
      add(explain_refusal(view, key, {Refusal::kLimit, 0, std::move(limit)}));
    if (key.licenses() != nullptr && !view.hosts().licenses().fits_now(*key.licenses()))
      add(explain_refusal(view, key, {Refusal::kLicenses}));
    if (first.rule < Refusal::kHosts) add_for_hosts({Refusal::kHosts});
    if (first.rule == Refusal::kHosts || first.rule == Refusal::kKeptHosts)
      for (CodedText& words : guarantee_reasons(view, key)) add({Why::kPriority, std::move(words)});
  });
  return found;
}

}  // namespace

Explanation explain_job(Forecast* forecast, JobId id) {
  const View& view = forecast->view();
  const JobRecord& job = *view.find(id);
  Explanation answer;
  answer.queue = view.name(job.key.queue);
  if (job.place == Place::kHolding) {
    answer.start = {id, view.now_ms(), 0, {}, answer.queue};
    for (const Alloc& alloc : job.held()) answer.start->hosts.push_back(alloc.host);
    return answer;
  }
  answer.position = forecast->position_of(id);
  if (job.place != Place::kHeld) answer.start = forecast->start_of(id, {}, kNever);
  if (answer.start) answer.queue = answer.start->queue;
  if (answer.start && answer.start->start_ms == view.now_ms()) return answer;
  answer.obstacles = obstacles_of(forecast, job);
  if (job.place == Place::kHeld) return answer;
  answer.suggestions =
      suggest_changes(forecast, id, answer.start ? answer.start->start_ms : kNever);
  answer.is_complete = !forecast->is_exhausted();
  return answer;
}

}  // namespace xce::sched
