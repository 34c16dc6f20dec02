#include "scheduler/pools/trial.h"

#include <iterator>
#include <utility>

#include "model/configuration/pool_rules.h"
#include "model/configuration/topology_check.h"
#include "model/types/host_names.h"

namespace xce::sched {

Trial::Trial(View* view, int64_t now_ms, const PlanOptions& options)
    : view_(*view), now_ms_(now_ms), options_(options) {
  options_.round.starts_preemptors = true;
  view_.set_now(now_ms);
  view_.release_parked(now_ms);
  view_.set_trial(true);
  std::swap(real_sweep_, view_.sweep());
}

Trial::~Trial() {
  undo_to(0);
  while (!imagined_.empty()) forget(std::string(*imagined_.begin()));
  std::swap(real_sweep_, view_.sweep());
  view_.set_trial(false);
}

void Trial::imagine(const Host& starting) {
  imagined_.insert(starting.attrs.name);
  view_.imagine_host(starting);
}

void Trial::imagine(const Pool& pool, const std::string& name) {
  Host host;
  host.attrs = shape_of(pool, name);
  host.location = location_of(name);
  imagine(host);
}

void Trial::forget(const std::string& name) {
  if (imagined_.erase(name) != 0) view_.forget_imagined_host(name);
}

void Trial::run() {
  view_.sweep() = {};  // it was made on other hosts
  // The jobs are in the same order as in the rest of the real sweep.
  view_.sweep().charges = real_sweep_.charges;
  view_.sweep().charged_ms = real_sweep_.charged_ms;
  for (bool more = true; more && !is_full();) {
    options_.round.max_dispatches = options_.max_jobs - placed_.size();
    RoundResult round = run_round(&view_, now_ms_, options_.round);
    for (Eviction& eviction : round.evictions)
      evicted_.emplace_back(placed_.size(), std::move(eviction));
    more = view_.sweep().is_open || (round.more && !round.dispatches.empty());
    round.keepers.merge(keepers_);
    keepers_ = std::move(round.keepers);
    std::move(round.dispatches.begin(), round.dispatches.end(), std::back_inserter(placed_));
  }
}

void Trial::undo_to(size_t count) {
  for (; placed_.size() > count; placed_.pop_back()) view_.undo_trial_start();
  for (; !evicted_.empty() && evicted_.back().first >= count; evicted_.pop_back())
    view_.undo_eviction(evicted_.back().second.job, evicted_.back().second.attempt);
}

const std::string& Trial::location_of(const std::string& host) {
  const Policy* const policy = locations_.empty() ? view_.rules().policy("topology") : nullptr;
  for (size_t i = 0; policy != nullptr && i < policy->topology->racks.size(); ++i) {
    const Rack& rack = policy->topology->racks[i];
    const absl::StatusOr<HostNames> names = HostNames::parse(rack.hosts);
    if (!names.ok()) continue;
    for (std::string& name : names->expand(kMaxTopologyHosts))
      locations_.emplace(std::move(name), rack.location);
  }
  return locations_[host];
}

}  // namespace xce::sched
