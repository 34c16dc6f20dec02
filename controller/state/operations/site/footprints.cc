#include "controller/state/operations/site/footprints.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "controller/state/tables/tables.h"
#include "model/accounting/footprint.h"

namespace xce::state {
namespace {

class StoredHosts : public HostInventory {
 public:
  explicit StoredHosts(const Tables& tables) : tables_(tables) {}

  std::optional<Alloc> whole_host(const std::string& name) const override {
    tables_.count_progress();
    const Host* const host = tables_.hosts.find(name);
    if (host == nullptr) return std::nullopt;
    return all_of(*host);
  }

  std::vector<Alloc> whole_racks(const std::vector<Alloc>& allocs) const override {
    std::set<std::string_view> racks;
    for (const Alloc& alloc : allocs)
      if (const Host* const host = tables_.hosts.find(alloc.host)) racks.insert(host->location);
    std::vector<Alloc> hosts;
    for (const auto& [name, host] : tables_.hosts.all()) {
      tables_.count_progress();
      if (host.state != HostState::kGone && racks.count(host.location) != 0)
        hosts.push_back(all_of(host));
    }
    return hosts;
  }

 private:
  static Alloc all_of(const Host& host) {
    return {host.attrs.name, host.attrs.cpus, host.attrs.memory_mb, host.attrs.gres};
  }

  const Tables& tables_;
};

}  // namespace

std::vector<Alloc> billed_allocs(const Tables& tables, const Job& job,
                                 const std::vector<Alloc>& allocs) {
  if (!tables.follows(rule::kFootprints)) return allocs;
  Exclusivity paid = exclusivity_of(job.spec);
  if (paid == Exclusivity::kHosts && tables.keeps(job, KeptMeaning::kPaysForAllocation))
    paid = Exclusivity::kNone;
  std::vector<Alloc> billed = footprint_of(allocs, paid, StoredHosts(tables));
  if (billed.size() == allocs.size()) return billed;
  std::set<std::string_view> lost;
  for (const Alloc& alloc : job.attempts->dropped_allocs) lost.insert(alloc.host);
  for (const Alloc& alloc : job.allocs) lost.insert(alloc.host);
  for (const Alloc& alloc : allocs) lost.erase(alloc.host);
  const auto is_lost = [&lost](const Alloc& alloc) { return lost.count(alloc.host) != 0; };
  billed.erase(std::remove_if(billed.begin(), billed.end(), is_lost), billed.end());
  return billed;
}

Alloc billed_share(const Tables& tables, const JobSpec& spec, const Alloc& alloc) {
  const Exclusivity on_host = std::min(exclusivity_of(spec), Exclusivity::kHosts);
  return footprint_of({alloc}, on_host, StoredHosts(tables)).front();
}

}  // namespace xce::state
