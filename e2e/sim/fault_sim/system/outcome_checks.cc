#include "e2e/sim/fault_sim/system/outcome_checks.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "e2e/sim/fault_sim/system/admission_checks.h"
#include "e2e/sim/fault_sim/system/gpu_checks.h"
#include "e2e/sim/fault_sim/system/signal_checks.h"
#include "model/fit/parts.h"
#include "model/types/attempt_numbers.h"
#include "model/types/attempts.h"
#include "model/types/host_names.h"

namespace xce::sim {
namespace {

// The figures of docs/start/guarantees.md.
constexpr uint64_t kShortLease = 2 * kSecond, kExpeditedWait = 2700 * kMs;
constexpr uint64_t kFenceMargin = 10 * kSecond, kDefaultGrace = 30 * kSecond;
constexpr uint64_t kFindNewPrimary = 2 * kSecond;
constexpr uint32_t kMostLostAttempts = 10;
// A simulated prolog that was under way, and the epilog after it.
constexpr uint64_t kLongestSitePrograms = 11 * kSecond;
// For scans, commits and reports.
constexpr uint64_t kDelay = 2 * kSecond;

// A host's clock may run 10% fast or slow.
uint64_t at_least(uint64_t duration) { return duration / 11 * 10; }
uint64_t at_most(uint64_t duration) { return duration / 9 * 10; }

uint64_t grace_of(const JobSpec& spec) {
  return spec.recovery->grace_s != 0 ? spec.recovery->grace_s * kSecond : kDefaultGrace;
}

bool script_failed(const AttemptFacts& attempt) {
  const Execution* const script = attempt.script();
  return script != nullptr && !script->alive() && script->exit_code != 0;
}

// Whether an exception of "Jobs survive daemon failures" lets the attempt lose this host.
bool may_lose(const Scene& scene, const AttemptFacts& attempt, const std::string& host) {
  const Setup& setup = scene.setup;
  if (scene.troubles.disk_hung(host, attempt.placed)) return true;
  const bool guarded = scene.troubles.in_mass_silence(host);
  const uint64_t timeout = (guarded ? setup.mass_silence_timeout_ms : setup.host_timeout_ms) * kMs;
  const std::vector<Silence> silences = scene.troubles.silences(host, attempt.placed);
  return std::any_of(silences.begin(), silences.end(), [&](const Silence& silence) {
    const uint64_t length = silence.length + kHeartbeat;
    if (silence.fatal) return true;
    if (!silence.by_host) return false;  // no outage of the controllers is an excuse
    if (attempt.spec.requeue && silence.may_outlast(setup.lease_ms * kMs)) return true;
    const bool short_lease_over = silence.length + kFastHeartbeat >= at_least(kShortLease);
    // Another job's short lease also makes the host count as unreachable.
    const bool unreachable =
        setup.has(Feature::kExpedite) ? short_lease_over : length >= setup.host_grace_ms * kMs;
    return (attempt.spec.recovery->expedite && short_lease_over) || length >= timeout ||
           (script_failed(attempt) && unreachable);
  });
}

bool may_lose_any(const Scene& scene, const AttemptFacts& attempt) {
  return std::any_of(attempt.hosts.begin(), attempt.hosts.end(),
                     [&](const std::string& host) { return may_lose(scene, attempt, host); });
}

bool undisturbed(const Scene& scene, const AttemptFacts& attempt, uint64_t since) {
  return !scene.troubles.any(Trouble::kControllers, "", since) &&
         std::none_of(attempt.hosts.begin(), attempt.hosts.end(),
                      [&](const std::string& host) { return scene.troubles.any_on(host, since); });
}

bool was_stopped(const Execution* script) {
  return script != nullptr && script->stop != stream::StopKind::kNone;
}

// The script's exit code if it ended before its shepherd began to stop it. A notice of preemption
// begins the stop only of a job that has steps, or whose notice the controllers end.
std::optional<int> own_exit_code(const Scene& scene, const AttemptFacts& attempt) {
  const Execution* const script = attempt.script();
  if (script == nullptr || was_stopped(script)) return std::nullopt;
  if (script->noticed && (scene.history.jobs.at(attempt.job).has_steps || attempt.notice_ended))
    return std::nullopt;
  return script->exit_code;
}

// After a failed prolog, the record names that failure even if the time limit ended the attempt.
bool timed_out(const AttemptFacts& attempt, const Attempt& recorded) {
  return recorded.state == JobState::kTimeout ||
         (attempt.prolog_failed && recorded.why == Why::kLaunch && attempt.shortest_limit_s != 0 &&
          attempt.decided - attempt.placed > attempt.shortest_limit_s * kSecond);
}

void check_result(Scene& scene, const AttemptFacts& attempt, const Attempt& recorded) {
  const Execution* const script = attempt.script();
  const int code = script == nullptr ? -1 : script->exit_code.value_or(-1);
  const bool exited = recorded.state == JobState::kCompleted ||
                      (recorded.state == JobState::kFailed && recorded.why == Why::kExitCode);
  if (exited && code != recorded.exit_code)
    scene.findings.broken(Rule::kResult, attempt.name(), " is ", name_of(recorded.state),
                          " with exit code ", recorded.exit_code, ", which its script never gave");
  if (recorded.state == JobState::kCompleted && (was_stopped(script) || attempt.skipped_step))
    scene.findings.broken(Rule::kResult, attempt.name(),
                          " is COMPLETED, but XCE stopped its script or its step");
  if (recorded.state == JobState::kFailed && code == kPeerDiedExitCode &&
      recorded.stop == StopCause::kNone && !attempt.spec.recovery->no_kill)
    scene.findings.broken(Rule::kResult, attempt.name(),
                          " is FAILED, but one of its hosts was lost");
}

// Whether the attempt's hosts learned of its pauses in time, and their lengths are right.
bool has_exact_pauses(const Scene& scene, const AttemptFacts& attempt) {
  return undisturbed(scene, attempt, attempt.placed) && !scene.troubles.any(Trouble::kClock, "", 0);
}

// Why nobody should have stopped the attempt in this way, or "".
std::string needless_stop(const Scene& scene, const AttemptFacts& attempt,
                          const Attempt& recorded) {
  const Execution* const script = attempt.script();
  const uint64_t now = scene.world.now();
  if (recorded.state == JobState::kLost)
    return attempt.host_set_down || may_lose_any(scene, attempt) || had_failed_gpu(scene, attempt)
               ? ""
               : "none of its hosts or GPUs was lost";
  if (recorded.state == JobState::kKilled) {
    const bool preempted = recorded.why == Why::kPreempted;  // see check_eviction()
    const bool asked = attempt.cancelled != 0 || attempt.requeued || attempt.signalled;
    return asked || preempted ? "" : "nobody asked for that";
  }
  if (recorded.why == Why::kHung) {
    const bool silent = script == nullptr || script->hangs || script->signalled != 0 ||
                        script->was_stopped || attempt.suspended;
    return silent || !undisturbed(scene, attempt, attempt.placed) ? "" : "it was making progress";
  }
  if (recorded.state == JobState::kTimeout && !attempt.reservation_ended &&
      (attempt.shortest_limit_s == 0 ||
       now - attempt.placed < at_least(attempt.shortest_limit_s * kSecond)))
    return "its time limit has not passed";
  if (recorded.state == JobState::kTimeout && !attempt.reservation_ended &&
      has_exact_pauses(scene, attempt) &&
      now - attempt.placed + attempt.clock_stops * (kSecond + kDelay) <
          at_least(attempt.shortest_limit_s * kSecond + attempt.clock_stopped_for))
    return "its pauses do not count towards its time limit";
  if (recorded.state == JobState::kTimeout && !attempt.reservation_ended && attempt.spec.requeue &&
      script != nullptr && !attempt.suspended &&
      !scene.troubles.any_on(script->host, attempt.placed) &&
      now - script->started - script->stopped_for < at_least(attempt.shortest_limit_s * kSecond))
    return "the pauses for its lease do not count towards its time limit";
  const JobFacts& job = scene.history.jobs.at(attempt.job);
  if (recorded.state == JobState::kTimeout && !attempt.reservation_ended &&
      job.changed + kDelay < attempt.stop_ordered &&
      now - attempt.placed < at_least(job.record.spec.time_limit_s * kSecond) &&
      !scene.troubles.any(Trouble::kControllers, "", job.changed) &&
      !scene.troubles.any_on(attempt.hosts[0], job.changed))
    return "its first host knows that its time limit was raised";
  if (recorded.state == JobState::kFailed && script == nullptr && !attempt.signalled &&
      undisturbed(scene, attempt, attempt.placed))
    return "it was never started";
  return "";
}

bool wants_restart(const AttemptFacts& attempt, const Attempt& recorded, uint32_t retried) {
  const JobSpec& spec = attempt.spec;
  if (spec.options->never_again || attempt.cancelled != 0) return false;
  return (recorded.state == JobState::kLost && spec.requeue) || recorded.why == Why::kHung ||
         (recorded.state == JobState::kFailed && retried < spec.recovery->retries);
}

// Since the job's last checkpoint.
size_t lost_attempts(const Job& job) {
  const std::vector<Attempt> all = attempts_of(job);
  return std::count_if(all.begin(), all.end(), [&job](const Attempt& each) {
    return attempt_id(each) > job.attempts->checkpoint_attempt &&
           (each.state == JobState::kLost || each.why == Why::kHung);
  });
}

void check_epilog_on_each_host(Scene& scene, const AttemptFacts& attempt) {
  if (!scene.setup.prolog || attempt.script() == nullptr ||
      !undisturbed(scene, attempt, earlier(attempt.placed, kDelay)))
    return;
  for (const std::string& host : attempt.hosts)
    if (attempt.epilogs_ended.count(host) == 0)
      scene.findings.broken(Rule::kEpilog, attempt.name(), " had no epilog on ", host);
}

void check_restart(Scene& scene, const AttemptFacts& attempt, const Attempt& recorded,
                   const Job& job) {
  if (attempt.requeued) return;
  const uint32_t retried = job.attempts->retried - std::min(job.attempts->retried, 1U);
  const bool preempted =
      recorded.stop == StopCause::kPreempted && !attempt.spec.options->never_again;
  if (!preempted && !wants_restart(attempt, recorded, retried))
    scene.findings.broken(Rule::kUnaskedRestart, attempt.name(), " is ", name_of(recorded.state),
                          ", and the job waits to run again although nobody asked for that");
  const size_t lost = lost_attempts(job);
  if (recorded.state == JobState::kLost && !preempted && lost >= kMostLostAttempts)
    scene.findings.broken(Rule::kUnaskedRestart, "job ", job.id, " restarts after ", lost,
                          " lost attempts without a checkpoint");
}

// Each preemption must let some job with more rights start, unless a fault or a request intervenes.
void check_preemptions(Scene& scene, const Job& job) {
  constexpr size_t kMostInVain = 12;
  const auto& queues = scene.state.queues();
  uint64_t last_start = 0;
  for (const auto& [id, other] : scene.history.jobs)
    if (!other.attempts.empty() &&
        (queues.at(other.record.spec.queue).priority > queues.at(job.spec.queue).priority ||
         (other.record.spec.options->qos == kQosName && job.spec.options->qos == kSlowQos) ||
         has_guarantee_over(scene, other.record.spec, job.spec)))
      last_start = std::max(last_start, other.attempts.rbegin()->second.placed);
  const std::vector<Attempt>& recorded = job.attempts->earlier;
  const auto& attempts = scene.history.jobs.at(job.id).attempts;
  const size_t in_vain = std::count_if(recorded.begin(), recorded.end(), [&](const Attempt& each) {
    return each.stop == StopCause::kPreempted && attempts.at(attempt_id(each)).placed > last_start;
  });
  if (in_vain > kMostInVain)
    scene.findings.broken(Rule::kPreemption, "job ", job.id, " was preempted ", in_vain,
                          " times, and no job with more rights has started meanwhile");
}

void check_final_end(Scene& scene, const AttemptFacts& attempt, const Attempt& recorded,
                     const Job& job) {
  const bool stopped = recorded.state == JobState::kFailed && recorded.stop != StopCause::kNone;
  if (stopped || lost_attempts(job) >= kMostLostAttempts ||
      !wants_restart(attempt, recorded, job.attempts->retried))
    return;
  // A job with a lease can always restart. Any other needs proof that its processes have stopped.
  const bool proven = undisturbed(scene, attempt, earlier(attempt.decided, 2 * kDelay));
  if (proven || attempt.spec.requeue)
    scene.findings.broken(Rule::kOwedRestart, attempt.name(), " is ", name_of(recorded.state),
                          ", and the job does not restart: ", job.reason.text());
}

void check_time_limit(Scene& scene, const AttemptFacts& attempt) {
  const Execution* const script = attempt.script();
  if (script == nullptr || !script->running() || script->was_stopped ||
      attempt.longest_limit_s == 0)
    return;
  if (scene.troubles.any(Trouble::kDamage, script->host, script->started)) return;
  // A shepherd enforces the limit alone, but it learns of a new limit from its worker.
  const bool limit_changed = attempt.shortest_limit_s != attempt.longest_limit_s;
  if (limit_changed && !undisturbed(scene, attempt, attempt.placed)) return;
  if (attempt.clock_stopped_at != 0) return;
  if (attempt.clock_stops != 0 && !has_exact_pauses(scene, attempt)) return;
  const uint64_t allowed = (attempt.longest_limit_s + attempt.clock_stops) * kSecond +
                           attempt.clock_stopped_for + grace_of(attempt.spec);
  if (scene.world.now() - script->started > at_most(allowed) + kDelay)
    scene.findings.broken(Rule::kTimeLimit, attempt.name(), " runs beyond its time limit of ",
                          attempt.longest_limit_s, " s");
}

// The table of "When a host is lost", for the simplest case: one host is off, and all else is well.
void check_recovery_time(Scene& scene, const AttemptFacts& attempt, const Job& job) {
  const uint64_t now = scene.world.now();
  const std::vector<const Trouble*> off = scene.troubles.find(Trouble::kPowerOff, "", now);
  if (off.size() != 1) return;
  const std::string& host = off[0]->host;
  const auto place = std::find(attempt.hosts.begin(), attempt.hosts.end(), host);
  if (place == attempt.hosts.end() ||
      (place != attempt.hosts.begin() && attempt.spec.recovery->no_kill))
    return;
  const uint64_t from =
      std::max({off[0]->from, attempt.placed, attempt.cancelled, attempt.decided});
  const uint64_t failover = scene.primary_since > from ? scene.primary_since + kFindNewPrimary : 0;
  const uint64_t calm_since = earlier(off[0]->from, 3 * scene.setup.host_grace_ms * kMs);
  if (scene.troubles.any(Trouble::kControllers, "", earlier(from, kDelay))) return;
  for (const auto& [name, other] : scene.hosts)
    if (name != host && scene.troubles.any_on(name, calm_since)) return;
  uint64_t wait = job.attempts->lease_ms != 0 ? kExpeditedWait
                  : attempt.spec.requeue      ? scene.setup.lease_ms * kMs / 10 * 11 + kFenceMargin
                                              : scene.setup.host_timeout_ms * kMs;
  if (attempt.cancelled != 0) wait = scene.setup.host_grace_ms * kMs;
  // A script that was already being stopped may use its grace period.
  if (job.attempts->stop != StopCause::kHostLost && job.desired == Desired::kKill)
    wait += at_most(grace_of(attempt.spec) + job.attempts->notice_s * kSecond);
  if (is_completing(job)) {
    wait = std::max<uint64_t>(at_most(kLongestSitePrograms), scene.setup.host_grace_ms * kMs);
    if (job.attempts->stop == StopCause::kNone)
      wait = std::max<uint64_t>(wait, scene.setup.lease_ms * kMs / 10 * 11 + kFenceMargin);
  }
  if (now > std::max(from, failover) + wait + kDelay)
    scene.findings.broken(Rule::kRecoveryTime, attempt.name(), " still holds its hosts ",
                          (now - off[0]->from) / kMs, " ms after ", host, " lost power");
}

}  // namespace

void check_outcome(Scene& scene, const AttemptFacts& attempt, const Job& job) {
  const std::vector<Attempt> all = attempts_of(job);
  if (all.empty() || attempt_id(all.back()) != attempt.number) {  // its host gave it back
    if (attempt.script() != nullptr)
      scene.findings.broken(Rule::kResult, attempt.name(), " ran, but has no record");
    return;
  }
  const Attempt& recorded = all.back();
  check_result(scene, attempt, recorded);
  if (recorded.hosts != fold(attempt.hosts))
    scene.findings.broken(Rule::kHosts, attempt.name(), " ran on ", fold(attempt.hosts),
                          ", but its record has ", recorded.hosts);
  check_gpu_blame(scene, attempt, recorded);
  if (!attempt.epilogs_owed.empty() && undisturbed(scene, attempt, earlier(attempt.placed, kDelay)))
    scene.findings.broken(Rule::kEpilog, attempt.name(), " is over before its epilog on ",
                          *attempt.epilogs_owed.begin());
  check_epilog_on_each_host(scene, attempt);
  const bool result_may_be_lost = may_lose(scene, attempt, attempt.hosts[0]) ||
                                  ((attempt.host_set_down || timed_out(attempt, recorded)) &&
                                   scene.troubles.any_on(attempt.hosts[0], attempt.placed));
  if (own_exit_code(scene, attempt) == 0 && !attempt.requeued && attempt.cancelled == 0 &&
      !result_may_be_lost && (recorded.state != JobState::kCompleted || !is_ended(job.state)))
    return scene.findings.broken(Rule::kCompletedJob, attempt.name(), " exited with 0, but it is ",
                                 "recorded as ", name_of(recorded.state), " and the job is ",
                                 name_of(job.state));
  if (attempt.prolog_failed && recorded.why == Why::kLaunch) {
    if (job.state == JobState::kPending && scene.history.jobs.at(job.id).changed < attempt.placed)
      scene.findings.broken(Rule::kEpilog, "job ", job.id, " is not held after a failed prolog");
    return;
  }
  if (const std::string why = needless_stop(scene, attempt, recorded); !why.empty())
    scene.findings.broken(Rule::kHealthyJob, attempt.name(), " is ", name_of(recorded.state), " (",
                          recorded.reason.text(), "), but ", why);
  if (recorded.stop == StopCause::kPreempted) check_preemptions(scene, job);
  if (is_ended(job.state))
    check_final_end(scene, attempt, recorded, job);
  else
    check_restart(scene, attempt, recorded, job);
}

void check_late_result(Scene& scene, const AttemptFacts& attempt, const Job& job) {
  if (job.attempt != attempt.number || job.allocs.hosts() != attempt.hosts)
    scene.findings.broken(Rule::kHosts, "job ", job.id, " has the result of ", attempt.name(),
                          " without its number or hosts");
  check_result(scene, attempt, current_attempt(job));
}

void check_hosts_of_parts(Scene& scene, const AttemptFacts& attempt, const Job& job) {
  const std::vector<std::string> held = job.allocs.hosts();
  const std::vector<std::vector<std::string>> listed = fit::hosts_of_parts(job);
  const std::vector<Job> views = fit::views_of_parts(job);
  auto next = attempt.hosts.begin();
  for (size_t part = 0; part < listed.size(); ++part) {
    const auto first = std::exchange(next, next + job.spec.options->parts[part].nodes);
    const std::vector<std::string> placed(first, next);
    std::vector<std::string> remaining;
    for (const std::string& host : placed)
      if (std::count(held.begin(), held.end(), host) != 0) remaining.push_back(host);
    if (listed[part] != remaining || (!views.empty() && views[part].allocs.hosts() != placed))
      scene.findings.broken(Rule::kHosts, "part ", part, " of ", attempt.name(),
                            " no longer has its hosts ", fold(placed));
  }
}

void check_deadlines(Scene& scene) {
  for (auto& [id, job] : scene.history.jobs) {
    AttemptFacts* const attempt = job.open_attempt();
    if (attempt == nullptr) continue;
    if (!attempt->signals_sent.empty())
      check_owed_signals(scene, *attempt, undisturbed(scene, *attempt, attempt->placed));
    check_time_limit(scene, *attempt);
    check_recovery_time(scene, *attempt, job.record);
  }
}

}  // namespace xce::sim
