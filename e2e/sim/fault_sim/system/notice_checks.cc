#include "e2e/sim/fault_sim/system/notice_checks.h"

#include <algorithm>
#include <variant>

#include "model/codes/pools.h"

namespace xce::sim {
namespace {

constexpr uint64_t kWarnedWithin = 2 * kSecond;

}  // namespace

void NoticeChecks::applied(const Entry& entry, const state::Applied& applied) {
  for (size_t i = 0; i < entry.commands.size(); ++i)
    if (applied.results[i].status == 0 &&
        std::count(applied.repeated.begin(), applied.repeated.end(), i) == 0)
      accepted(entry.commands[i].op, applied.results[i]);
  for (const Event& event : applied.events) {
    if (const auto* const removed = std::get_if<HostRemoved>(&event)) noticed_.erase(removed->name);
    const auto* const host = std::get_if<Host>(&event);
    if (host != nullptr && host->reboot->after == AfterReboot::kResume)
      noticed_.erase(host->attrs.name);
    const auto* const job = std::get_if<Job>(&event);
    if (job != nullptr && !job->spec.step && job->reason.is(code::kPreemptedByNotice))
      check_preemption(*job);
  }
}

void NoticeChecks::accepted(const Op& op, const Result& result) {
  const auto succeeded = [&](size_t i) {
    return result.item_status.empty() || result.item_status[i] == 0;
  };
  if (const auto* const host = std::get_if<HostControl>(&op)) {
    if (host->action == HostAction::kResume) withdraw(host->name);
  } else if (const auto* const control = std::get_if<PoolControl>(&op)) {
    for (size_t i = 0; i < control->items.size(); ++i) {
      const InstanceChange& change = control->items[i];
      if (change.action == InstanceAction::kStart && succeeded(i)) noticed_.erase(change.host);
      if (change.action != InstanceAction::kNotice || !succeeded(i)) continue;
      last_notice_[change.host] = scene_.world.now();
      if (noticed_.insert(change.host).second) check_jobs_on(change.host);
    }
  } else if (const auto* const dispatches = std::get_if<Dispatches>(&op)) {
    for (size_t i = 0; i < dispatches->items.size(); ++i) {
      const Dispatch& dispatch = dispatches->items[i];
      const bool is_new =
          scene_.history.jobs.at(dispatch.job).attempts.count(dispatch.attempt) == 0;
      for (const Alloc& alloc : dispatch.allocs)
        if (succeeded(i) && is_new && noticed_.count(alloc.host) != 0)
          scene_.findings.broken(Rule::kNotice, "job ", dispatch.job, " is placed on ", alloc.host,
                                 " after its notice");
    }
  }
}

// A warning that is still under way now counts as any signal from an administrator.
void NoticeChecks::withdraw(const std::string& host) {
  if (noticed_.erase(host) == 0) return;
  for (auto& [id, job] : scene_.history.jobs) {
    AttemptFacts* const attempt = job.open_attempt();
    if (attempt != nullptr && attempt->spec.warn_signal != 0 &&
        std::count(attempt->hosts.begin(), attempt->hosts.end(), host) != 0)
      attempt->signalled = true;
  }
}

void NoticeChecks::check_jobs_on(const std::string& host) {
  for (const Job* const job : scene_.state.work_on(host)) {
    if (job->spec.step || job->desired == Desired::kKill) continue;
    JobFacts& facts = scene_.history.jobs.at(job->id);
    const AttemptFacts* const attempt = facts.open_attempt();
    const Execution* const script = attempt == nullptr ? nullptr : attempt->script();
    if (script == nullptr || !script->running() || facts.record.state != JobState::kRunning)
      continue;
    const bool continues = job->spec.recovery->no_kill && job->allocs.front().host != host;
    if (job->spec.warn_signal != 0)
      expect_warning(attempt);
    else if (job->spec.requeue && !job->spec.options->never_again && !continues)
      scene_.findings.broken(Rule::kNotice, attempt->name(), " stays on ", host,
                             " after its notice");
  }
}

void NoticeChecks::expect_warning(const AttemptFacts* attempt) {
  scene_.report.coverage.count(Situation::kNoticeWarning);
  const uint64_t since = earlier(scene_.world.now(), 2 * kWarnedWithin);
  scene_.world.after(kWarnedWithin, [this, attempt, since] {
    const Execution& script = *attempt->script();
    if (script.running() && !script.was_stopped && script.signalled == 0 &&
        !scene_.troubles.any(Trouble::kControllers, "", since) &&
        !scene_.troubles.any_on(script.host, std::min(since, script.started)))
      scene_.findings.broken(Rule::kNotice, attempt->name(), " gets no warning signal");
  });
}

void NoticeChecks::check_preemption(const Job& job) {
  const AttemptFacts* const attempt = scene_.history.jobs.at(job.id).open_attempt();
  if (attempt == nullptr || !preempted_.insert(attempt).second) return;
  scene_.report.coverage.count(Situation::kNoticePreemption);
  const bool had_notice =
      std::any_of(attempt->hosts.begin(), attempt->hosts.end(),
                  [&](const std::string& host) { return last_notice_[host] >= attempt->placed; });
  if (!had_notice || !job.spec.requeue || job.spec.options->never_again)
    scene_.findings.broken(Rule::kNotice, attempt->name(), " is preempted, but ",
                           had_notice ? "may not restart" : "its hosts had no notice");
}

}  // namespace xce::sim
