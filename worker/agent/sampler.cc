#include "worker/agent/sampler.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "worker/agent/clock.h"
#include "worker/gpu/gpu_loads.h"

namespace xce::worker {
namespace {

int mean_of(const std::vector<uint32_t>& gpus, const std::vector<int>& percent) {
  int sum = 0;
  for (const uint32_t gpu : gpus) {
    if (gpu >= percent.size() || percent[gpu] < 0) return -1;
    sum += percent[gpu];
  }
  return gpus.empty() ? -1 : sum / static_cast<int>(gpus.size());
}

}  // namespace

Sampler::~Sampler() {
  stop_.Notify();
  for (std::thread& thread : threads_) thread.join();
}

void Sampler::start(Supervisor* supervisor, const GpuInventory* inventory) {
  threads_.emplace_back([this, supervisor] { sample_processes(*supervisor); });
  if (inventory != nullptr)
    threads_.emplace_back([this, supervisor, inventory] { sample_gpus(supervisor, *inventory); });
}

void Sampler::sample_processes(const Supervisor& supervisor) {
  constexpr int kRestFactor = 200;  // looking takes at most this part of one processor
  absl::Duration took;
  while (!stop_.WaitForNotificationWithTimeout(
      std::max(absl::Milliseconds(kFirstStepMs), kRestFactor * took))) {
    const absl::Time now = absl::Now();
    const std::vector<Supervisor::Use> uses = supervisor.uses();
    took = std::min(absl::Now() - now, absl::Seconds(1));
    add(absl::ToUnixMillis(now), uses, gpu_percent());
  }
}

void Sampler::sample_gpus(Supervisor* supervisor, const GpuInventory& inventory) {
  constexpr int64_t kTickMs = 250, kRestFactor = 5;  // a slow nvidia-smi runs less often
  constexpr int kNvidiaSmiLimitS = 5;
  int64_t sampled_ms = 0, rest_ms = 0;
  while (!stop_.WaitForNotificationWithTimeout(absl::Milliseconds(kTickMs))) {
    const int64_t period_ms = supervisor->gpu_sample_period_ms(), now_ms = monotonic_ms();
    if (period_ms == 0) sampled_ms = now_ms;
    if (period_ms == 0 || now_ms - sampled_ms < std::max(period_ms, rest_ms)) continue;
    GpusSampled sample{read_gpu_loads(inventory.gpus(), real_nvidia_smi(kNvidiaSmiLimitS))};
    sampled_ms = now_ms;
    rest_ms = std::min(kRestFactor * (monotonic_ms() - now_ms), 2 * period_ms);
    {
      const absl::MutexLock lock(&mutex_);
      gpu_percent_.clear();
      for (const GpuLoad& load : sample.loads) gpu_percent_.push_back(load.percent);
    }
    supervisor->post(std::move(sample));
  }
}

std::vector<int> Sampler::gpu_percent() const {
  const absl::MutexLock lock(&mutex_);
  return gpu_percent_;
}

void Sampler::Series::add(Sample sample) {
  const size_t n = samples.size();
  if (n != 0) sample.cpu_ms += samples.back().cpu_ms;
  if (n >= 2 &&
      samples[n - 1].time_ms - samples[n - 2].time_ms < step_ms) {  // the last one moves on
    sample.memory_kb = std::max(sample.memory_kb, samples.back().memory_kb);
    samples.pop_back();
  }
  samples.push_back(sample);
  if (samples.size() < kMaxSamples) return;
  for (size_t i = 0; i < kMaxSamples; i += 2) {
    samples[i + 1].memory_kb = std::max(samples[i].memory_kb, samples[i + 1].memory_kb);
    samples[i / 2] = samples[i + 1];
  }
  samples.resize(kMaxSamples / 2);
  step_ms *= 2;
}

void Sampler::add(int64_t now_ms, const std::vector<Supervisor::Use>& uses,
                  const std::vector<int>& gpu_percent) {
  absl::MutexLock lock(&mutex_);
  std::map<JobId, Sample> sums;
  std::map<JobId, uint64_t> before = std::exchange(cpu_ms_, {});
  for (const Supervisor::Use& use : uses) {
    Sample& sum = sums[use.job];
    cpu_ms_[use.id] = std::max(use.cpu_ms, before[use.id]);
    sum.time_ms = now_ms;
    sum.cpu_ms += cpu_ms_[use.id] - before[use.id];
    sum.memory_kb += use.memory_kb;
    if (use.id == use.job) sum.gpu_percent = mean_of(use.gpus, gpu_percent);
  }
  std::map<JobId, Series> gone = std::exchange(running_, {});
  for (const auto& [job, sum] : sums) {
    running_.insert(gone.extract(job));
    running_[job].add(sum);
  }
  for (auto& [job, series] : gone) ended_.emplace_front(job, std::move(series));
  ended_.resize(std::min(ended_.size(), kMaxEndedJobs));
}

std::string Sampler::lines(JobId job) const {
  absl::MutexLock lock(&mutex_);
  const auto runs = running_.find(job);
  const auto ran = std::find_if(ended_.begin(), ended_.end(),
                                [job](const auto& one) { return one.first == job; });
  if (runs == running_.end() && ran == ended_.end()) return "";
  std::string out;
  for (const Sample& s : (runs != running_.end() ? runs->second : ran->second).samples)
    absl::StrAppend(&out, s.time_ms, " ", s.cpu_ms, " ", s.memory_kb, " ", s.gpu_percent, "\n");
  return out;
}

}  // namespace xce::worker
