#include "controller/state/tables/host_table.h"

#include <algorithm>

#include "common/base/check.h"
#include "controller/state/compat/rules.h"
#include "model/types/gpu_devices.h"
#include "model/types/gpu_fractions.h"

namespace xce::state {
namespace {

void change(std::vector<Gres>& gres, const std::vector<Gres>& by, int sign) {
  for (const Gres& item : by) {
    auto it =
        std::find_if(gres.begin(), gres.end(), [&](const Gres& g) { return g.name == item.name; });
    if (it == gres.end()) it = gres.insert(gres.end(), Gres{item.name, 0});
    // A count that wraps would block the resource for ever.
    XCE_CHECK(sign > 0 || it->count >= item.count);
    it->count += sign * item.count;
    if (it->count == 0) gres.erase(it);
  }
  std::sort(gres.begin(), gres.end(), [](const Gres& a, const Gres& b) { return a.name < b.name; });
}

// The host's resource of this name, if its devices are told apart.
const Gres* numbered(const Host& host, const std::string& name) {
  for (const Gres& each : host.attrs.gres)
    if (each.name == name) return each.count <= kMaxIndexed ? &each : nullptr;
  return nullptr;
}

HeldDevices::Numbers numbers_of(const Host& host, const Gres& offered, ClusterVersion version) {
  const bool per_host = rule::kCardsByNumber.holds_at(version) && is_gpu(offered.name) &&
                        has_unique_gpu_numbers(host.attrs.gres);
  return per_host ? HeldDevices::Numbers::kPerHost : HeldDevices::Numbers::kPerResource;
}

}  // namespace

uint32_t count_of(const std::vector<Gres>& gres, const std::string& name) {
  for (const Gres& item : gres) {
    if (item.name == name) return item.count;
  }
  return 0;
}

Host* HostTable::find(const std::string& name) {
  const auto it = hosts_.find(name);
  return it == hosts_.end() ? nullptr : &it->second;
}

const Host* HostTable::find(const std::string& name) const {
  const auto it = hosts_.find(name);
  return it == hosts_.end() ? nullptr : &it->second;
}

Host& HostTable::add(const HostAttrs& attrs) {
  Host& host = hosts_[attrs.name];
  host.attrs = attrs;
  const auto removed = removed_outboxes_.find(attrs.name);
  if (removed != removed_outboxes_.end()) {
    host.outbox_applied = removed->second;
    removed_outboxes_.erase(removed);
  }
  return host;
}

void HostTable::restore(const Host& host, bool shrunk, JobId holder) {
  hosts_[host.attrs.name] = host;
  if (shrunk) shrunk_.insert(host.attrs.name);
  if (holder != 0) exclusive_[host.attrs.name] = holder;
}

void HostTable::remove(const std::string& name) {
  const auto it = hosts_.find(name);
  if (it == hosts_.end()) return;
  if (it->second.outbox_applied) removed_outboxes_[name] = it->second.outbox_applied;
  shrunk_.erase(name);
  devices_.erase(name);
  hosts_.erase(it);
}

void HostTable::note_size(const Host& host) {
  const HostAttrs& has = host.attrs;
  const bool fits =
      host.used_cpus <= has.cpus && host.used_memory_mb <= has.memory_mb &&
      std::all_of(host.used_gres.begin(), host.used_gres.end(),
                  [&](const Gres& gres) { return gres.count <= count_of(has.gres, gres.name); });
  if (fits) {
    shrunk_.erase(has.name);
  } else {
    shrunk_.insert(has.name);
  }
}

bool HostTable::fits(const Alloc& alloc, bool exclusive, ClusterVersion version) const {
  const bool by_number = rule::kChosenDevices.holds_at(version);
  const Host* host = find(alloc.host);
  if (!host || host->state != HostState::kUp || host->drained) return false;
  if (exclusive_.count(alloc.host) || (exclusive && host->running_jobs != 0)) return false;
  // Sums in 64 bits: what is asked for comes from outside.
  if (uint64_t{host->used_cpus} + alloc.cpus > host->attrs.cpus) return false;
  const uint64_t memory_mb = host->attrs.memory_mb;
  if (host->used_memory_mb > memory_mb || alloc.memory_mb > memory_mb - host->used_memory_mb)
    return false;
  if (host->used_gres.size() + alloc.gres.size() > kMaxKindsInUse) return false;
  std::set<std::string> names;
  return std::all_of(alloc.gres.begin(), alloc.gres.end(), [&](const Gres& gres) {
    if (!names.insert(gres.name).second) return false;
    const uint32_t used = count_of(host->used_gres, gres.name);
    const Gres* const offered = by_number ? numbered(*host, gres.name) : nullptr;
    if (offered != nullptr)
      return devices_of(alloc.host)
          .has_room(gres, *offered, used, numbers_of(*host, *offered, version));
    return gres.fraction_ppm == 0 &&
           uint64_t{used} + gres.count <= count_of(host->attrs.gres, gres.name);
  });
}

void HostTable::choose_indices(Alloc* alloc, ClusterVersion version) const {
  const bool by_number = rule::kChosenDevices.holds_at(version);
  const Host* host = find(alloc->host);
  for (Gres& gres : alloc->gres) {
    const Gres* const offered = numbered(*host, gres.name);
    if (offered == nullptr)
      gres.indices.clear();
    else if (!by_number || gres.indices.empty())
      gres.indices = devices_of(alloc->host)
                         .lowest_free(*offered, gres.count, numbers_of(*host, *offered, version));
  }
}

const HeldDevices& HostTable::devices_of(const std::string& host) const {
  static const HeldDevices* const none = new HeldDevices;
  const auto found = devices_.find(host);
  return found == devices_.end() ? *none : found->second;
}

std::vector<Gres> HostTable::take_devices(const Alloc& alloc) {
  std::vector<Gres> taken;
  taken.reserve(alloc.gres.size());
  for (const Gres& gres : alloc.gres) taken.push_back({gres.name, devices_[alloc.host].take(gres)});
  return taken;
}

void HostTable::allocate(const Alloc& alloc, JobId job, bool exclusive) {
  Host* host = find(alloc.host);
  host->used_cpus += alloc.cpus;
  host->used_memory_mb += alloc.memory_mb;
  // No CPU or memory is given to two jobs.
  XCE_CHECK(host->used_cpus <= host->attrs.cpus && host->used_memory_mb <= host->attrs.memory_mb);
  change(host->used_gres, take_devices(alloc), 1);
  for (const Gres& gres : alloc.gres) {  // beside a held device that is no longer offered
    if (count_of(host->used_gres, gres.name) > count_of(host->attrs.gres, gres.name))
      shrunk_.insert(alloc.host);
  }
  ++host->running_jobs;
  // An exclusive job is alone on its host.
  XCE_CHECK(exclusive_.count(alloc.host) == 0 && (!exclusive || host->running_jobs == 1));
  if (exclusive) exclusive_[alloc.host] = job;
}

void HostTable::release(const Alloc& alloc, JobId job, uint32_t lent_cpus) {
  if (lent_cpus != 0) lenders_.erase({alloc.host, job});
  Host* host = find(alloc.host);
  if (!host) return;
  // A second release would free another job's share.
  XCE_CHECK(host->running_jobs > 0 && host->used_memory_mb >= alloc.memory_mb);
  // Lent CPUs have been subtracted already.
  XCE_CHECK(lent_cpus <= alloc.cpus && host->used_cpus >= alloc.cpus - lent_cpus);
  host->used_cpus -= alloc.cpus - lent_cpus;
  host->used_memory_mb -= alloc.memory_mb;
  std::vector<Gres> freed;
  freed.reserve(alloc.gres.size());
  for (const Gres& gres : alloc.gres)
    freed.push_back({gres.name, devices_[alloc.host].release(gres)});
  change(host->used_gres, freed, -1);
  --host->running_jobs;
  const auto completing = std::find_if(host->completing.begin(), host->completing.end(),
                                       [job](const auto& each) { return each.job == job; });
  if (completing != host->completing.end()) host->completing.erase(completing);
  if (has_shrunk(alloc.host)) note_size(*host);
  const auto it = exclusive_.find(alloc.host);
  if (it != exclusive_.end() && it->second == job) exclusive_.erase(it);
}

void HostTable::lend(Host& host, JobId job, uint32_t cpus) {
  XCE_CHECK(host.used_cpus >= cpus);  // a job lends only the CPUs that it holds
  host.used_cpus -= cpus;
  lenders_.emplace(host.attrs.name, job);
}

uint32_t HostTable::reclaim(const std::string& name, JobId job, uint32_t lent_cpus) {
  Host* const host = find(name);
  if (host == nullptr || host->used_cpus >= host->attrs.cpus) return lent_cpus;
  const uint32_t taken = std::min(lent_cpus, host->attrs.cpus - host->used_cpus);
  host->used_cpus += taken;
  if (taken == lent_cpus) lenders_.erase({name, job});
  return lent_cpus - taken;
}

std::vector<JobId> HostTable::lenders(const std::string& name) const {
  std::vector<JobId> ids;
  if (lenders_.empty()) return ids;
  for (auto it = lenders_.lower_bound({name, 0}); it != lenders_.end() && it->first == name; ++it)
    ids.push_back(it->second);
  return ids;
}

uint64_t HostTable::outbox_applied(const std::string& name) const {
  if (const Host* host = find(name)) return host->outbox_applied;
  const auto removed = removed_outboxes_.find(name);
  return removed == removed_outboxes_.end() ? 0 : removed->second;
}

JobId HostTable::exclusive_holder(const std::string& name) const {
  const auto it = exclusive_.find(name);
  return it == exclusive_.end() ? 0 : it->second;
}

}  // namespace xce::state
