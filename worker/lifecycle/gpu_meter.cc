#include "worker/lifecycle/gpu_meter.h"

#include <algorithm>
#include <set>

#include "model/types/host_choice.h"

namespace xce::worker {
namespace {

constexpr int64_t kSamplePeriodMs = 5000, kMinSamplesPerReport = 4;
constexpr int64_t kNewJobPeriodMs = 1000, kNewJobMs = 10'000;
// A sample that is later than this says nothing about the time since the previous one.
constexpr int64_t kMaxLatenessMs = 10'000;

}  // namespace

void GpuMeter::observe(const Job& job) {
  if (job.spec.step != nullptr) return;
  const Key key{job.id, job.attempt};
  const bool running = job.state == JobState::kRunning && job.desired != Desired::kSuspend;
  const int64_t now_ms = clocks_->monotonic_ms();
  auto it = meters_.find(key);
  if (it == meters_.end()) {
    if (!running) return;
    Meter meter;
    for (const Alloc& alloc : job.allocs) {
      if (alloc.host != host_) continue;
      for (const Gres& gres : alloc.gres) {
        if (!is_kind_of(gres.name, "gpu")) continue;
        meter.gpus.insert(meter.gpus.end(), gres.indices.begin(), gres.indices.end());
        meter.shares_gpu = meter.shares_gpu || gres.fraction_ppm != 0;
      }
    }
    if (meter.gpus.empty()) return;
    meter.short_lease_ms = job.attempts->lease_ms;
    meter.reported_ms = newest_job_ms_ = now_ms;
    if (meters_.empty()) next_report_ms_ = now_ms + report_interval_ms_;
    it = meters_.emplace(key, std::move(meter)).first;
  }
  Meter& meter = it->second;
  if (std::exchange(meter.running, running) == running) return;
  meter.sampled_ms = now_ms;
  meter.idle_since_ms.reset();
}

int64_t GpuMeter::usual_period_ms() const {
  return std::min(kSamplePeriodMs, report_interval_ms_ / kMinSamplesPerReport);
}

int64_t GpuMeter::sample_period_ms() const {
  if (meters_.empty()) return 0;
  const bool has_new_job = clocks_->monotonic_ms() - newest_job_ms_ < kNewJobMs;
  return has_new_job ? std::min(kNewJobPeriodMs, usual_period_ms()) : usual_period_ms();
}

void GpuMeter::add_sample(const std::vector<GpuLoad>& loads, int64_t now_ms, Meter* meter) const {
  const int64_t elapsed_ms = now_ms - std::exchange(meter->sampled_ms, now_ms);
  const int64_t lateness_ms = elapsed_ms - usual_period_ms();
  if (!meter->running || lateness_ms > std::min(kMaxLatenessMs, report_interval_ms_))
    return meter->idle_since_ms.reset();
  // The shepherds pause a job whose short lease has expired.
  bool idle = meter->short_lease_ms == 0 || now_ms - contact_ms_ < meter->short_lease_ms;
  for (const uint32_t number : meter->gpus) {
    const GpuLoad load = number < loads.size() ? loads[number] : GpuLoad();
    idle = idle && load.percent == 0;
    if (load.percent < 0) continue;
    meter->measured_ms += elapsed_ms;
    meter->busy_ms += (elapsed_ms * std::min(load.percent, 100) + 99) / 100;
    if (!meter->shares_gpu) meter->peak_memory_mb = std::max(meter->peak_memory_mb, load.memory_mb);
  }
  if (!idle)
    meter->idle_since_ms.reset();
  else if (!meter->idle_since_ms)
    meter->idle_since_ms = now_ms;
}

void GpuMeter::add(const GpusSampled& sample) {
  const int64_t now_ms = clocks_->monotonic_ms();
  for (auto& [key, meter] : meters_) add_sample(sample.loads, now_ms, &meter);
  if (now_ms < next_report_ms_) return;
  next_report_ms_ = now_ms + report_interval_ms_;
  const std::set<Key> unconfirmed = journal_->unconfirmed_gpu_usage();
  for (auto& [key, meter] : meters_) {
    if (unconfirmed.count(key) == 0)
      report(key, &meter);
    else
      meter.idle_since_ms.reset();  // it may be waiting for the controllers, too
  }
}

void GpuMeter::end(Key key) {
  const auto it = meters_.find(key);
  if (it == meters_.end()) return;
  if (it->second.measured_ms != 0) report(key, &it->second);
  meters_.erase(it);
}

void GpuMeter::report(Key key, Meter* meter) {
  const int64_t now_ms = clocks_->monotonic_ms();
  const int64_t elapsed_ms = now_ms - std::exchange(meter->reported_ms, now_ms);
  // Without measurements, a report is needed only to end an idle period.
  if (meter->measured_ms == 0 && meter->reported_idle_s == 0) return;
  GpuUsage usage;
  usage.interval_s = static_cast<uint32_t>(std::max<int64_t>((elapsed_ms + 500) / 1000, 1));
  usage.busy_ms = {std::exchange(meter->busy_ms, 0)};
  usage.measured_ms = {std::exchange(meter->measured_ms, 0)};
  usage.peak_memory_mb = std::exchange(meter->peak_memory_mb, 0);
  usage.idle_s = meter->reported_idle_s = static_cast<uint32_t>(
      (meter->sampled_ms - meter->idle_since_ms.value_or(meter->sampled_ms)) / 1000);
  Report report;
  report.kind = NotifyKind::kChkpt;  // without a job, like every SiteEvent
  report.site_event = SiteEvent::kGpuUsage;
  report.site_job = key.job;
  report.attempt = key.attempt;
  report.time_ms = clocks_->wall_ms();
  report.gpu_usage = std::move(usage);
  journal_->add_report(std::move(report));
}

}  // namespace xce::worker
