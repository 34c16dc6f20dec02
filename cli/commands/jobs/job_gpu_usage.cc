#include "cli/commands/jobs/job_gpu_usage.h"

#include <algorithm>
#include <cmath>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/commands.h"
#include "model/text/words.h"
#include "model/types/gpu_series.h"

namespace xce::cli {
namespace {

constexpr size_t kShownIntervals = 12;

// Only GPUs that did nothing at all show as 0.
std::string percent_words(const GpuTime& time) {
  const auto percent = time.percent();
  if (!percent) return "?";
  return time.busy_ms != 0 && *percent < 1 ? "<1%" : absl::StrCat(std::lround(*percent), "%");
}

bool shares_gpu(const Job& job) {
  return std::any_of(job.allocs.begin(), job.allocs.end(), [](const Alloc& alloc) {
    return std::any_of(alloc.gres.begin(), alloc.gres.end(),
                       [](const Gres& gres) { return gres.fraction_ppm != 0; });
  });
}

std::string mean_words(const Job& job) {
  const GpuUsage& usage = job.attempts->gpu_usage;
  std::string words = percent_words(total_of(usage)) + " busy on average";
  if (shares_gpu(job)) words += ", including other jobs on the same GPU";
  if (usage.peak_memory_mb != 0)
    absl::StrAppend(&words, ", ", memory_words(usage.peak_memory_mb), " peak memory per GPU");
  return words;
}

std::string series_words(GpuUsage usage) {
  coarsen(kShownIntervals, &usage);
  std::vector<std::string> words;
  for (const GpuTime& each : intervals_of(usage)) words.push_back(percent_words(each));
  if (words.size() < 2) return "";
  return absl::StrCat(absl::StrJoin(words, " "), " (",
                      long_duration(int64_t{usage.interval_s} * 1000), " each)");
}

}  // namespace

void add_gpu_usage(const Job& job, Sheet* sheet) {
  std::set<uint32_t> channels;
  for (const Alloc& alloc : job.allocs)
    if (alloc.imex_channel != 0) channels.insert(alloc.imex_channel);
  sheet->line("IMEX channel", absl::StrJoin(channels, ", "));
  const GpuUsage& usage = job.attempts->gpu_usage;
  if (usage.measured_ms.empty()) return;
  sheet->line("GPU use", mean_words(job));
  sheet->line("Over time", series_words(usage));
  if (usage.warned_ms == 0) return;
  sheet->line(
      "Idle GPUs",
      absl::StrCat("for at least ", long_duration(int64_t{usage.idle_s} * 1000),
                   usage.last_busy_ms == 0 ? "; never seen busy"
                                           : "; last busy at " + local_time(usage.last_busy_ms)));
}

}  // namespace xce::cli
