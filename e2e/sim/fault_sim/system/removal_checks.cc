#include "e2e/sim/fault_sim/system/removal_checks.h"

#include <utility>
#include <variant>

namespace xce::sim {

// Events show only the sum of an entry's commands, so an entry with several is not checked.
void RemovalChecks::applied(const Entry& entry, const state::Applied& applied) {
  const bool is_checked = entry.commands.size() == 1;
  for (const Event& event : applied.events) {
    if (const auto* const removed = std::get_if<HostRemoved>(&event)) {
      auto worker = present_.extract(removed->name);
      if (worker && is_checked) removed_.insert(std::move(worker));
    }
    const auto* const host = std::get_if<Host>(&event);
    if (host == nullptr) continue;
    const std::string& name = host->attrs.name;
    const auto worker = removed_.extract(name);
    if (worker && is_checked && worker.mapped() == host->instance && host->state == HostState::kUp)
      scene_.findings.broken(Rule::kRemovedHost, name, " takes jobs again after its removal");
    if (host->instance_of_pool.empty() && (host->drained || host->state < HostState::kUnreachable))
      present_[name] = host->instance;
    else
      present_.erase(name);
  }
}

}  // namespace xce::sim
