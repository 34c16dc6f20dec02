#include "controller/service/monitors/idle_gpu_monitor.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "model/types/host_choice.h"

namespace xce::service {
namespace {

// A host's last two reports are outdated after this many of its intervals, plus the slack.
constexpr int64_t kFreshIntervals = 3, kFreshSlackMs = 2000;
constexpr uint32_t kNever = UINT32_MAX;

bool has_gpus(const Alloc& alloc) {
  return std::any_of(alloc.gres.begin(), alloc.gres.end(),
                     [](const Gres& gres) { return is_kind_of(gres.name, "gpu"); });
}

// The idle time from which the job's queue acts.
uint32_t first_limit_s(const state::State& state, const Job& job) {
  const auto named = state.queues().find(job.spec.queue);
  if (named == state.queues().end()) return kNever;
  const auto or_never = [](uint32_t limit_s) { return limit_s == 0 ? kNever : limit_s; };
  return std::min(or_never(named->second.idle_gpu_warn_s), or_never(named->second.idle_gpu_end_s));
}

}  // namespace

void IdleGpuMonitor::restart() {
  watches_.clear();
  findings_.clear();
}

void IdleGpuMonitor::on_applied(const Entry& entry, const state::Applied& applied,
                                uint64_t now_ms) {
  for (size_t i = 0; i < entry.commands.size() && i < applied.results.size(); ++i) {
    const auto* const notify = std::get_if<Notify>(&entry.commands[i].op);
    if (notify == nullptr || entry.commands[i].who.role != Role::kWorker) continue;
    for (const Report& report : notify->items)
      if (report.site_event == SiteEvent::kGpuUsage &&
          report.outbox_seq <= applied.results[i].outbox_applied)
        on_report(notify->host, report, static_cast<int64_t>(now_ms));
  }
  if (watches_.empty()) return;
  for (const Event& event : applied.events) {
    const auto* const job = std::get_if<Job>(&event);
    if (job != nullptr && job->state != JobState::kRunning) watches_.erase(job->id);
  }
}

void IdleGpuMonitor::on_report(const std::string& host, const Report& report, int64_t now_ms) {
  const Job* const job = state_->job(report.site_job);
  if (job == nullptr || job->attempt != report.attempt || job->state != JobState::kRunning) return;
  const GpuUsage& usage = job->attempts->gpu_usage;
  const uint32_t limit_s = first_limit_s(*state_, *job);
  if (limit_s == kNever && usage.warned_ms == 0) return;
  Watch& watch = watches_[job->id];
  if (watch.attempt != job->attempt) {
    watch = {job->attempt};
    for (const Alloc& alloc : job->allocs)
      if (has_gpus(alloc)) watch.hosts[alloc.host];
  }
  const auto known = watch.hosts.find(host);
  if (known == watch.hosts.end() || known->second.seq == report.outbox_seq) return;
  HostReports& reports = known->second;
  if (reports.round != watch.round) ++watch.reported;
  reports = {report.outbox_seq,
             reports.newest_ms,
             now_ms,
             report.gpu_usage->idle_s,
             report.gpu_usage->interval_s,
             watch.round};
  if (watch.reported < watch.hosts.size()) return;
  ++watch.round;
  watch.reported = 0;

  GpuUsage found;
  found.idle_s = common_idle_s(watch, now_ms);
  found.last_busy_ms = usage.last_busy_ms;
  if (found.idle_s == 0 || (found.idle_s < limit_s && usage.warned_ms == 0)) return;
  Report& finding = findings_.emplace_back();
  finding.kind = NotifyKind::kChkpt;
  finding.site_event = SiteEvent::kGpuUsage;
  finding.site_job = job->id;
  finding.attempt = job->attempt;
  finding.gpu_usage = std::move(found);
}

uint32_t IdleGpuMonitor::common_idle_s(const Watch& watch, int64_t now_ms) {
  int64_t from_ms = INT64_MIN, to_ms = now_ms;
  for (const auto& [name, host] : watch.hosts) {
    const int64_t fresh_ms = kFreshIntervals * host.interval_s * 1000 + kFreshSlackMs;
    if (host.previous_ms == 0 || now_ms - host.previous_ms > fresh_ms) return 0;
    from_ms = std::max(from_ms, host.newest_ms - int64_t{host.idle_s} * 1000);
    to_ms = std::min(to_ms, host.previous_ms);
  }
  return static_cast<uint32_t>(std::max<int64_t>(to_ms - from_ms, 0) / 1000);
}

void IdleGpuMonitor::take_findings(std::vector<Op>* ops) {
  for (Report& finding : std::exchange(findings_, {}))
    ops->emplace_back(Notify{"", 0, {std::move(finding)}});
}

}  // namespace xce::service
