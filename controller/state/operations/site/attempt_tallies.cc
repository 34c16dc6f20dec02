#include "controller/state/operations/site/attempt_tallies.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "absl/numeric/int128.h"
#include "absl/strings/str_cat.h"
#include "controller/state/ledger/assumed_waste.h"
#include "controller/state/operations/site/ledger_keys.h"
#include "model/types/gpu_series.h"

namespace xce::state {
namespace {

TallyKey tally_key_of(const Tables& tables, LedgerBook book, const JobSpec& spec) {
  const LedgerKey key = ledger_key_of(tables, spec);
  return {book, {key.account, key.user, key.queue}};
}

// The time for which the attempt ran, or 0 if it has no measurements.
uint64_t measured_ms(int64_t start_ms, int64_t end_ms, uint64_t suspended_ms, const Usage& usage) {
  if (usage.wall_ms == 0 || start_ms == 0 || end_ms <= start_ms) return 0;
  const auto elapsed_ms = static_cast<uint64_t>(end_ms - start_ms);
  return elapsed_ms - std::min(elapsed_ms, suspended_ms);
}

uint64_t mib_seconds(uint64_t kb, uint64_t ms) {
  const absl::uint128 product = absl::uint128(kb) * ms / (1024 * 1000);
  return absl::Uint128Low64(std::min<absl::uint128>(product, UINT64_MAX));
}

std::optional<report::LossCause> cause_of_loss(const Job& job, const LostWork& work) {
  const StopCause stop = job.attempts->stop;
  if (work.outcome == JobState::kCompleted || job.start_ms == 0) return std::nullopt;
  if (stop == StopCause::kPreempted) return report::kPreemption;
  if (work.outcome == JobState::kLost) return report::kHostLoss;
  if (work.restarts) return report::kRestart;
  if (work.outcome == JobState::kKilled) return std::nullopt;
  return report::kFailure;
}

std::vector<TimeUsed> amounts_of_loss(report::LossCause cause, const LostWork& work) {
  const char* const name = report::kLossCauseNames[cause];
  std::vector<TimeUsed> amounts = {{report::tally_name(name, report::kAttempts), 1}};
  for (const char* const resource : report::kTalliedResources) {
    amounts.push_back({report::tally_name(name, resource),
                       work.rates.during(*Resources::kind_named(resource), work.seconds)});
  }
  return amounts;
}

}  // namespace

void tally_efficiency(Tables& tables, const Job& job, int64_t end_ms) {
  using report::kAllocatedTime, report::kUsedTime, report::tally_name;
  const uint64_t ms = measured_ms(job.start_ms, end_ms, job.attempts->suspended_ms, job.usage);
  if (!tables.follows(rule::kBooks) || ms == 0) return;
  const uint64_t memory_kb = saturating_multiply(job.allocs.memory_mb(), 1024);
  const uint64_t peak_kb = memory_kb == 0 ? 0 : job.usage->peak_memory_kb;
  const GpuTime gpus = total_of(job.attempts->gpu_usage);
  tables.books.count(
      tally_key_of(tables, LedgerBook::kEfficiency, job.spec),
      {{report::kAttempts, 1},
       {tally_name(kAllocatedTime, "cpu"), saturating_multiply(job.allocs.cpus(), ms)},
       {tally_name(kUsedTime, "cpu"), job.usage->cpu_ms},
       {tally_name(kAllocatedTime, "mem"), mib_seconds(memory_kb, ms)},
       {tally_name(kUsedTime, "mem"), mib_seconds(peak_kb, ms)},
       {tally_name(kAllocatedTime, "gres/gpu"), gpus.measured_ms},
       {tally_name(kUsedTime, "gres/gpu"), gpus.busy_ms}});
}

void tally_late_step(Tables& tables, const Job& job, const Usage& sum) {
  if (!tables.follows(rule::kBooks) || has_hosts(job.state)) return;
  const Attempt* const earlier = job.allocs.empty() ? &job.attempts->earlier.back() : nullptr;
  const Usage& before = earlier != nullptr ? earlier->usage : job.usage.get();
  const uint64_t ms =
      earlier != nullptr
          ? measured_ms(earlier->start_ms, earlier->end_ms, earlier->suspended_ms, before)
          : measured_ms(job.start_ms, job.end_ms, job.attempts->suspended_ms, before);
  if (ms == 0) return;
  const bool has_memory = (earlier != nullptr ? earlier->memory_mb : job.allocs[0].memory_mb) != 0;
  const uint64_t more_kb = has_memory ? sum.peak_memory_kb - before.peak_memory_kb : 0;
  tables.books.count(tally_key_of(tables, LedgerBook::kEfficiency, job.spec),
                     {{report::tally_name(report::kUsedTime, "cpu"), sum.cpu_ms - before.cpu_ms},
                      {report::tally_name(report::kUsedTime, "mem"), mib_seconds(more_kb, ms)}});
}

void tally_loss(Tables& tables, const Job& job, const LostWork& work) {
  const std::optional<report::LossCause> cause = cause_of_loss(job, work);
  const bool is_assumed = job.attempts->assumed_ms != 0;
  if (!tables.follows(rule::kBooks) || (!cause && !is_assumed)) return;
  std::vector<TimeUsed> amounts = cause ? amounts_of_loss(*cause, work) : std::vector<TimeUsed>();
  const TallyKey key = tally_key_of(tables, LedgerBook::kLosses, job.spec);
  if (cause) tables.books.count(key, amounts);
  const std::string& lost = job.attempts->lost_host;
  const std::string& host = lost.empty() ? job.allocs.front().host : lost;
  if (cause == report::kHostLoss) tables.books.count({LedgerBook::kHostLosses, {host}}, amounts);
  if (!is_assumed) return;
  append_waste(work.waste, &amounts);
  if (amounts.empty()) return;
  tables.books.count({kAssumedLosses,
                      {absl::StrCat(job.id), key.names[0], key.names[1], key.names[2],
                       cause == report::kHostLoss ? host : ""}},
                     amounts);
}

void correct_loss(Tables& tables, const Job& job) {
  const auto [assumed, tally] = tables.books.take_assumed_loss(job.id);
  if (tally.empty()) return;
  const std::vector<std::string>& names = assumed.names;
  const bool has_failed = job.state != JobState::kCompleted, of_host = !names[kLossHost].empty();
  if (has_failed && !of_host) return;
  const TallyKey key{LedgerBook::kLosses,
                     {names[kLossAccount], names[kLossUser], names[kLossQueue]}};
  if (!has_failed) {
    tables.ledger.take_back({names[kLossAccount], names[kLossUser], names[kLossQueue]},
                            waste_in(tally));
  }
  for (const auto& [name, column] : tally) {
    if (is_waste_column(name)) continue;
    const std::string as_failure = report::tally_name(report::kLossCauseNames[report::kFailure],
                                                      name.substr(name.find(' ') + 1));
    for (const LedgerPoint& point : column.series) {
      const TimeUsed amount{name, point.amount};
      tables.books.recount(key, point.first, amount, has_failed ? as_failure : "");
      if (of_host)
        tables.books.recount({LedgerBook::kHostLosses, {names[kLossHost]}}, point.first, amount,
                             "");
    }
  }
}

}  // namespace xce::state
