// After many hosts were silent at once, the host timeout starts again from zero. If no host
// answered at all, the wait for the leases starts again too, except for a host whose worker is
// waiting to join with a new data directory.
//
// The progress timer of a job is reset:
// - After a failover, after the job was suspended, and after one of its hosts was unreachable.
// - When the controllers' writes have stalled for 5 s, or for a quarter of the job's progress
//   timeout. This happens only once between two reports, so that repeated stalls cannot keep a hung
//   job alive.
#include "controller/service/monitors/attempt_monitor.h"

#include <algorithm>
#include <cstdlib>
#include <iterator>
#include <utility>

#include "libxce/failover/worker_search.h"
#include "model/types/gpu_devices.h"
#include "spdlog/spdlog.h"

namespace xce::service {
namespace {

constexpr uint64_t kRepeatProposalMs = 2000;
constexpr uint64_t kStalledScanMs = 1000;    // scans are at most 700 ms apart
constexpr uint64_t kLateHeartbeatMs = 1500;  // idle workers send one per second
constexpr uint64_t kGpuEvidenceMs = 1000;    // for a worker to notice and report a failed GPU
constexpr uint64_t kWriteOutageMs = 5000;    // shorter stalls are normal with very large requests
constexpr uint64_t kSlowWriteMs = 500;
// A script may have ended within its time limit, so its result is awaited for longer than the
// default host timeout.
constexpr uint64_t kOverdueSilenceMs = 600'000;

JobControl about_attempt(JobAction action, const Job& job) {
  JobControl control;
  control.ids = {job.id};
  control.action = action;
  control.attempt = job.attempt;
  return control;
}

// The time that a worker may need to find a primary that has begun to serve.
uint64_t find_primary_ms(uint64_t spread_ms) {
  return client::worker_search_ms(static_cast<int64_t>(spread_ms));
}

// Whether a host of an expedited job has missed its heartbeats. Once the job's processes there have
// ended, the worker sends them only at the idle rate.
bool is_late(const state::State& state, const std::string& host, uint64_t silent_ms,
             uint64_t lease_ms) {
  if (silent_ms < lease_ms / 2) return false;
  if (silent_ms >= kLateHeartbeatMs) return true;
  const std::vector<const Job*> work = state.work_on(host);
  return std::any_of(work.begin(), work.end(), [](const Job* job) {
    return job->attempts->lease_ms != 0 && job->desired != Desired::kKill;
  });
}

}  // namespace

void AttemptMonitor::restart() {
  jobs_.clear();
  outages_.clear();
}

AttemptMonitor::JobTimers& AttemptMonitor::timers_of(const Job& job, uint64_t now_ms) {
  JobTimers& timers = jobs_[job.id];
  if (timers.attempt != job.attempt) timers = {job.attempt, now_ms, 0, now_ms, 0, 0};
  if (job.attempts->unconfirmed && timers.failed_ms == 0) timers.failed_ms = now_ms;
  return timers;
}

void AttemptMonitor::on_job(const Job& job, uint64_t now_ms) {
  if (job.attempts->unconfirmed) timers_of(job, now_ms);
}

void AttemptMonitor::scan(uint64_t now_ms, int64_t time_ms, uint64_t write_stall_ms,
                          std::vector<Op>* ops) {
  if (now_ms - now_ms_ > kStalledScanMs) resumed_ms_ = now_ms;
  now_ms_ = now_ms;
  time_ms_ = time_ms;
  write_stall_ms_ = write_stall_ms;
  spread_ms_ = reconnect_spread_ms(*options_, state_->hosts().size());
  ops_ = ops;
  short_leases_.clear();
  silence_.reset();
  auto stale = jobs_.begin();
  for (const Job* const job : state_->monitored_jobs()) {
    jobs_.erase(stale, jobs_.lower_bound(job->id));
    scan_job(*job);
    stale = jobs_.upper_bound(job->id);
  }
  jobs_.erase(stale, jobs_.end());
  for (auto it = outages_.begin(); it != outages_.end();) {
    const bool over = state_->hosts().count(it->first) == 0 ||
                      liveness_->last_heard(it->first) != it->second.heard_ms;
    it = over ? outages_.erase(it) : std::next(it);
  }
  for (const auto& [name, host] : state_->hosts())
    if ((host.state >= HostState::kUnreachable &&
         (!host.is_changing_power() || host.running_jobs != 0)) ||
        short_leases_.count(name) != 0)
      scan_host(host);
  take_fenced();
}

// ---- jobs ---------------------------------------------------------------------------------------

void AttemptMonitor::scan_job(const Job& job) {
  JobTimers& timers = timers_of(job, now_ms_);
  const AttemptLog& log = job.attempts;
  if (log.lease_ms != 0 && !is_completing(job)) {
    for (const Alloc& alloc : job.allocs) {
      ShortLease& lease = short_leases_[alloc.host];
      lease.length_ms = std::max(lease.length_ms, log.lease_ms);
      lease.placed_ms = std::max(lease.placed_ms, timers.placed_ms);
    }
  }
  if (log.unconfirmed && is_own_failure(job, timers.failed_ms) && is_due(&timers.proposed_ms))
    ops_->emplace_back(about_attempt(JobAction::kConfirmHosts, job));

  const uint64_t timeout_ms = uint64_t{job.spec.recovery->progress_timeout_s} * 1000;
  if (timeout_ms == 0) return;
  const bool can_report =
      job.state == JobState::kRunning && job.desired == Desired::kRun &&
      std::all_of(job.allocs.begin(), job.allocs.end(), [this](const Alloc& alloc) {
        return state_->hosts().at(alloc.host).state < HostState::kUnreachable;
      });
  // Reports are writes. Only the first outage since a report restarts the timer, or recurring ones
  // would keep a hung job alive.
  const bool has_reported = timers.progress_ms != log.progress_ms;
  const bool in_outage = write_stall_ms_ >= std::min(timeout_ms / 4, kWriteOutageMs);
  if (std::exchange(timers.in_outage, in_outage) && !in_outage) timers.had_outage = true;
  if (has_reported) timers.had_outage = false;
  if (!can_report || has_reported || (in_outage && !timers.had_outage)) timers.active_ms = now_ms_;
  timers.active_ms = std::max(timers.active_ms, liveness_->since_ms());
  timers.progress_ms = log.progress_ms;
  // A silent host explains the lack of progress, and has its own rules. A slow write may be a report.
  if (now_ms_ - timers.active_ms < timeout_ms || write_stall_ms_ >= kSlowWriteMs ||
      !hosts_heard_since(job, timers.active_ms + timeout_ms) || !is_due(&timers.proposed_ms))
    return;
  spdlog::warn("job {} has reported no progress for {} ms", job.id, now_ms_ - timers.active_ms);
  ops_->emplace_back(about_attempt(JobAction::kHung, job));
}

// A worker reports a failed GPU in a join, which precedes its next heartbeat. A first host that has
// gone silent after reporting the script's end will add nothing.
bool AttemptMonitor::is_own_failure(const Job& job, uint64_t failed_ms) const {
  if (!has_known_gpus(job.allocs)) return hosts_heard_since(job, failed_ms);
  const uint64_t since_ms = failed_ms + kGpuEvidenceMs;
  const std::string& first = job.allocs.front().host;
  return (liveness_->heard_since(first, since_ms) ||
          state_->hosts().at(first).state >= HostState::kUnreachable) &&
         (job.spec.recovery->no_kill || hosts_heard_since(job, since_ms));
}

// The first host of a failed script has just reported it.
bool AttemptMonitor::hosts_heard_since(const Job& job, uint64_t since_ms) const {
  return std::all_of(job.allocs.begin() + (job.attempts->unconfirmed ? 1 : 0), job.allocs.end(),
                     [&](const Alloc& on) { return liveness_->heard_since(on.host, since_ms); });
}

// ---- hosts --------------------------------------------------------------------------------------

uint64_t AttemptMonitor::silence_ms(const Host& host, uint64_t not_before_ms) const {
  const uint64_t from_ms = std::max(liveness_->last_heard(host.attrs.name), not_before_ms);
  return now_ms_ - std::min(now_ms_, from_ms);
}

uint64_t AttemptMonitor::short_silence_ms(const Host& host, const ShortLease& lease) const {
  uint64_t not_before_ms = std::max(lease.placed_ms, resumed_ms_);
  // A stall of this process is an outage too, after which the worker may be backing off.
  const uint64_t serving_ms = std::max(liveness_->since_ms(), resumed_ms_);
  if (!liveness_->heard_since(host.attrs.name, serving_ms))
    not_before_ms = std::max(not_before_ms, serving_ms + find_primary_ms(spread_ms_));
  return silence_ms(host, not_before_ms);
}

void AttemptMonitor::scan_host(const Host& host) {
  const std::string& name = host.attrs.name;
  const auto lease = short_leases_.find(name);
  const bool unreachable = host.state >= HostState::kUnreachable;
  if (!unreachable && short_silence_ms(host, lease->second) < lease->second.length_ms) return;
  Outage& outage = outages_[name];
  outage.heard_ms = liveness_->last_heard(name);
  if (unreachable && outage.idle == host.unreachable_ms) return;
  const bool guarded =
      silence_ms(host, 0) < options_->mass_silence_timeout_ms && is_mass_silence(host);
  if (guarded && std::exchange(outage.guarded_ms, now_ms_) == 0)
    spdlog::warn(
        "host {} stopped responding at the same time as many other hosts; keeping its jobs", name);
  if (guarded && silence_->answering == 0) isolated_ms_ = now_ms_;
  if (lease != short_leases_.end()) {
    if (guarded && !is_confined_to_rack(host))
      outage.lease_guarded_ms = now_ms_;
    else
      scan_short_lease(host, lease->second, outage);
  }
  if (unreachable && !guarded) scan_unreachable(host, outage);
}

// The host must be unreachable in the log first: it then gets no lease until it joins again.
void AttemptMonitor::scan_short_lease(const Host& host, const ShortLease& lease, Outage& outage) {
  const uint64_t silent_ms =
      std::min(short_silence_ms(host, lease), silence_ms(host, outage.lease_guarded_ms));
  if (silent_ms >= lease.length_ms) report_quiet_neighbours(host);
  if (host.state < HostState::kUnreachable) {
    if (silent_ms < lease.length_ms || !is_due(&outage.reported_ms)) return;
    spdlog::warn("host {} runs an expedited job and has not responded for {} ms", host.attrs.name,
                 silent_ms);
    ops_->emplace_back(HostLost{host.attrs.name});
  } else if (host.short_lease_ms != 0 &&
             silent_ms >= lease.length_ms + lease.length_ms / 10 + kPauseMarginMs) {
    propose(HostAction::kExpire, host, outage,
            "is still not responding; the leases of its expedited jobs have expired");
  }
}

// The scheduler prefers replacements from the same rack, which may have failed as a whole. Its other
// hosts would look reachable for longer, and each would cost the job an attempt.
void AttemptMonitor::report_quiet_neighbours(const Host& host) {
  if (host.location.empty()) return;
  if (!silence_) silence_ = survey();
  const uint64_t serving_ms = std::max(liveness_->since_ms(), resumed_ms_);
  for (const Host* const other : silence_->quiet) {
    const std::string& name = other->attrs.name;
    if (other->location != host.location || short_leases_.count(name) != 0) continue;
    if (!liveness_->heard_since(name, serving_ms) &&
        now_ms_ < serving_ms + find_primary_ms(spread_ms_) + kLateHeartbeatMs)
      continue;
    Outage& outage = outages_[name];
    outage.heard_ms = liveness_->last_heard(name);
    if (!is_due(&outage.reported_ms)) continue;
    spdlog::warn("host {} has stopped responding together with {} in its rack", name,
                 host.attrs.name);
    ops_->emplace_back(HostLost{name});
  }
}

void AttemptMonitor::scan_unreachable(const Host& host, Outage& outage) {
  const std::string& name = host.attrs.name;
  const std::vector<const Job*> work = state_->work_on(name);
  if (work.empty()) outage.idle = host.unreachable_ms;
  const auto any = [&work](const auto& is) { return std::any_of(work.begin(), work.end(), is); };
  const uint64_t silent_ms = silence_ms(host, outage.guarded_ms);
  if (work.empty() || silent_ms < options_->host_grace_ms) return;
  if (options_->fencer != nullptr && !std::exchange(outage.fencing, true))
    options_->fencer->start({name, now_ms_});
  if (silent_ms >= kOverdueSilenceMs && any([&](const Job* job) {
        return !state::has_lease(*job, host) && state::is_overdue(*job, name, time_ms_);
      }))
    propose(HostAction::kOverdue, host, outage,
            "is not responding and has jobs that are past their time limits");
  if (options_->host_timeout_ms != 0 && silent_ms >= options_->host_timeout_ms &&
      any([&host](const Job* job) { return !state::has_lease(*job, host); }))
    propose(HostAction::kTimeOut, host, outage,
            "has not responded for too long; marking its jobs as lost");
}

// A host that sent a heartbeat after the request may have received new jobs since its power-off.
void AttemptMonitor::take_fenced() {
  if (options_->fencer == nullptr) return;
  for (const FenceRequest& done : options_->fencer->take_confirmed()) {
    const auto outage = outages_.find(done.host);
    if (outage != outages_.end() && outage->second.heard_ms < done.started_ms)
      propose(HostAction::kFenced, state_->hosts().at(done.host), outage->second, "was fenced");
  }
}

AttemptMonitor::Silence AttemptMonitor::survey() const {
  Silence silence;
  for (const auto& [name, host] : state_->hosts()) {
    if (host.reboot->issued() || host.is_changing_power()) continue;
    if (host.state >= HostState::kUnreachable) {
      silence.unreachable_ms.push_back(host.unreachable_ms);
      silence.unreachable.push_back(&host);
      continue;
    }
    if (silence_ms(host, 0) >= kLateHeartbeatMs)
      silence.quiet.push_back(&host);
    else
      ++silence.answering;
    const auto lease = short_leases_.find(name);
    silence.late +=
        lease != short_leases_.end()
            ? is_late(*state_, name, short_silence_ms(host, lease->second), lease->second.length_ms)
            : silence_ms(host, resumed_ms_) >= kLateHeartbeatMs + 2 * spread_ms_;
  }
  std::sort(silence.unreachable_ms.begin(), silence.unreachable_ms.end());
  return silence;
}

// Hosts that became unreachable within this time of each other went silent together.
int64_t AttemptMonitor::silence_window_ms() const {
  return static_cast<int64_t>(options_->host_grace_ms * 3 / 2 + 2 * spread_ms_);
}

int64_t AttemptMonitor::silent_at_ms(const Host& host) const {
  return host.state >= HostState::kUnreachable ? host.unreachable_ms : time_ms_;
}

// Call after is_mass_silence(). One silent host elsewhere is taken for a coincidence.
bool AttemptMonitor::is_confined_to_rack(const Host& host) const {
  if (host.location.empty()) return false;
  size_t elsewhere = 0;
  for (const auto* const silent : {&silence_->quiet, &silence_->unreachable}) {
    for (const Host* const other : *silent) {
      const bool together =
          std::abs(silent_at_ms(*other) - silent_at_ms(host)) <= silence_window_ms();
      if (together && other->location != host.location && ++elsewhere > 1) return false;
    }
  }
  return silence_->answering > elsewhere;
}

bool AttemptMonitor::is_mass_silence(const Host& host) {
  if (options_->mass_silence_hosts == 0) return false;
  if (!silence_) silence_ = survey();
  const int64_t window_ms = silence_window_ms(), at_ms = silent_at_ms(host);
  const std::vector<int64_t>& times = silence_->unreachable_ms;
  size_t group = std::upper_bound(times.begin(), times.end(), at_ms + window_ms) -
                 std::lower_bound(times.begin(), times.end(), at_ms - window_ms);
  if (time_ms_ - at_ms <= window_ms) group += silence_->late;
  if (group < 2 || group >= options_->mass_silence_hosts) return group >= 2;
  const auto& hosts = state_->hosts();
  const size_t powered = std::count_if(hosts.begin(), hosts.end(), [](const auto& each) {
    return !each.second.is_changing_power();
  });
  return 2 * group > powered;
}

bool AttemptMonitor::is_due(uint64_t* proposed_ms) const {
  if (*proposed_ms != 0 && now_ms_ - *proposed_ms < kRepeatProposalMs) return false;
  *proposed_ms = now_ms_;
  return true;
}

void AttemptMonitor::propose(HostAction action, const Host& host, Outage& outage,
                             const char* what) {
  if (!is_due(&outage.proposed_ms[action])) return;
  spdlog::warn("host {} {}", host.attrs.name, what);
  ops_->emplace_back(HostControl{action, host.attrs.name, ""});
}

}  // namespace xce::service
