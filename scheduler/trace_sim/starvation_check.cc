#include "scheduler/trace_sim/starvation_check.h"

#include <algorithm>
#include <utility>

#include "scheduler/policy/order/ranking.h"
#include "scheduler/policy/placement/selector.h"

namespace xce::sched {
namespace {

constexpr size_t kMostWatched = 16;

// When the jobs that run on these hosts have ended at the latest.
int64_t idle_ms(const std::vector<const HostSlot*>& hosts, int64_t now_ms) {
  int64_t last_ms = now_ms;
  for (const HostSlot* const host : hosts)
    for (const auto& [id, hold] : host->holds)
      last_ms = std::max(last_ms, hold.ends_ms == 0 ? kNever : hold.ends_ms);
  return last_ms;
}

}  // namespace

StarvationCheck::Watched StarvationCheck::watch(const ClassKey& key) const {
  Watched job;
  const Where where = view_.where(key);
  if (select_if_idle(view_.hosts(), key, where).empty()) return job;
  for (const auto& [name, host] : view_.hosts().hosts())
    if (host.usable() && where.allows(host) && key.tasks_in(host.total, host.total, true) > 0)
      job.hosts.push_back(&host);
  return job;
}

void StarvationCheck::observe(const absl::btree_set<JobId>& waiting, int64_t now_ms) {
  std::map<JobId, Watched> before = std::exchange(watched_, {});
  std::vector<bool> wanted(view_.hosts().numbers());  // by an older job
  size_t wanted_hosts = 0;
  const Ranking ranking(view_, now_ms);
  for (const JobId id : waiting) {
    if (watched_.size() == kMostWatched || wanted_hosts == view_.hosts().usable_hosts()) return;
    if (ranking.is_ranked_by_size(view_.find(id)->eligible_ms)) return;
    const auto known = before.find(id);
    Watched& job = watched_[id] =
        known != before.end() ? std::move(known->second) : watch(view_.find(id)->key);
    size_t own = 0;
    for (const HostSlot* const host : job.hosts) {
      own += wanted[host->number] ? 0 : 1;
      wanted[host->number] = true;
    }
    wanted_hosts += own;
    if (own == job.hosts.size() && job.due_ms == kNever) job.due_ms = idle_ms(job.hosts, now_ms);
  }
}

void StarvationCheck::note_start(const Dispatch& dispatch, int64_t now_ms) {
  for (const auto& [id, job] : watched_) {
    if (id >= dispatch.job) return;
    if (now_ms < job.due_ms || view_.find(id)->place != Place::kReady) continue;
    if (Ranking(view_, now_ms).is_ranked_by_size(view_.find(id)->eligible_ms)) continue;
    for (const Alloc& alloc : dispatch.allocs) {
      const auto is_it = [&alloc](const HostSlot* host) { return host->name == alloc.host; };
      if (std::any_of(job.hosts.begin(), job.hosts.end(), is_it)) starved_.insert(id);
    }
  }
}

}  // namespace xce::sched
