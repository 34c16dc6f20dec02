#include "bench/year_of_usage.h"

#include <functional>
#include <queue>
#include <random>
#include <string>
#include <utility>
#include <vector>

namespace xce::bench {

uint64_t charge_year(uint64_t jobs, state::LedgerSpan year, state::Ledger* ledger) {
  using state::LedgerLine;
  using state::LedgerTime;
  constexpr uint32_t kYearUsers = 500, kYearAccounts = 50, kMaxRunS = 4 * 3600, kMaxArrayTasks = 79;
  std::mt19937 random(jobs);
  const auto below = [&random](uint32_t end) { return static_cast<uint32_t>(random() % end); };
  using End = std::pair<LedgerTime, JobId>;
  std::priority_queue<End, std::vector<End>, std::greater<>> ends;
  const auto end_jobs_until = [&](LedgerTime now) {
    for (; !ends.empty() && ends.top().first <= now; ends.pop()) {
      const auto [time, id] = ends.top();
      const LedgerLine::Use use = below(20) == 0   ? LedgerLine::kFailed
                                  : below(50) == 0 ? LedgerLine::kPreempted
                                                   : LedgerLine::kUsed;
      ledger->release(id, {}, {ledger->meters().at(id).seconds_until(time), use});
    }
    ledger->compact(now);
  };
  uint64_t cpu_s = 0;
  for (JobId id = 1; id <= jobs;) {
    const auto now =
        static_cast<LedgerTime>(year.from + (year.to - year.from - 2 * kMaxRunS) * id / jobs);
    end_jobs_until(now);
    const uint32_t user = below(kYearUsers), usual_run_s = 1 + below(kMaxRunS);
    const bool gpu = below(4) == 0;
    const state::LedgerKey key{"account" + std::to_string(user % kYearAccounts),
                               "user" + std::to_string(user), gpu ? "gpu" : "default"};
    std::vector<Alloc> allocs = {{"node", 1 + below(16), 4096, {}}};
    if (gpu) allocs[0].gres = std::vector<Gres>{{"gpu:a100", 1}};
    for (uint32_t tasks = 1 + below(kMaxArrayTasks); tasks > 0 && id <= jobs; --tasks, ++id) {
      const uint32_t run_s = usual_run_s + below(2);
      ledger->start(id, key, "", allocs, now);
      ledger->count_placement(id, true, below(3600));
      ends.emplace(now + run_s, id);
      cpu_s += uint64_t{allocs[0].cpus} * run_s;
    }
  }
  end_jobs_until(year.to);
  return cpu_s;
}

}  // namespace xce::bench
