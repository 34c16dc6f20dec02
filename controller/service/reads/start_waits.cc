#include "controller/service/reads/start_waits.h"

#include <algorithm>
#include <iterator>
#include <variant>

namespace xce::service {
namespace {

constexpr uint32_t kWaitBoundsS[] = {1, 10, 60, 300, 900, 3600, 14'400, 43'200, 86'400, 259'200};

}  // namespace

void StartWaitTable::observe(uint64_t term, const Entry& entry, const std::vector<Result>& results,
                             const state::State& state) {
  if (std::exchange(term_, term) != term) waits_.clear();
  for (size_t i = 0; i < entry.commands.size(); ++i) {
    const auto* const dispatches = std::get_if<Dispatches>(&entry.commands[i].op);
    if (dispatches == nullptr || results[i].item_status.size() != dispatches->items.size())
      continue;
    for (size_t item = 0; item < dispatches->items.size(); ++item) {
      const Job* const job = state.job(dispatches->items[item].job);
      // A repeated dispatch succeeds too, but does not change the job.
      if (results[i].item_status[item] == 0 && job != nullptr &&
          job->state == JobState::kStarting && job->modify_index == state.applied())
        count(*job, state.now_ms());
    }
  }
}

void StartWaitTable::count(const Job& job, int64_t now_ms) {
  std::pair<std::string, std::string> key(
      job.spec.queue, std::string(job.spec.account).substr(0, state::kMaxWorkloadAccountBytes));
  if (waits_.size() >= kMaxPairs && waits_.count(key) == 0) key.second = kOther;
  if (waits_.size() >= 2 * kMaxPairs && waits_.count(key) == 0) key.first = kOther;
  StartWaits& waits = waits_[key];
  if (waits.counts.empty())
    waits = {key.first, key.second, std::vector<uint64_t>(std::size(kWaitBoundsS) + 1), 0};
  const int64_t wait_ms = std::max<int64_t>(now_ms - state::waiting_since_ms(job), 0);
  const auto* const bound =
      std::lower_bound(std::begin(kWaitBoundsS), std::end(kWaitBoundsS), (wait_ms + 999) / 1000);
  ++waits.counts[bound - std::begin(kWaitBoundsS)];
  waits.sum_ms += static_cast<uint64_t>(wait_ms);
}

void StartWaitTable::report(uint64_t term, WorkloadPage* page) const {
  page->epoch = term;
  page->wait_bounds_s.assign(std::begin(kWaitBoundsS), std::end(kWaitBoundsS));
  if (term != term_) return;
  for (const auto& [key, waits] : waits_) page->start_waits.push_back(waits);
}

}  // namespace xce::service
