#include "scheduler/policy/claims/open_hosts.h"

#include <algorithm>
#include <string_view>

namespace xce::sched {
namespace {

bool chooses_hosts(const ClassKey& key) {
  const Terms* const terms = key.terms.get();
  return terms != nullptr && (terms->choice || !terms->reservation.empty() || terms->container ||
                              terms->worker.version != 0 || !terms->parts.empty());
}

// A rack with fewer suitable hosts is of no use to the job.
uint32_t least_hosts_in_rack(const ClassKey& key) {
  if (key.racks.max_racks == 1 && key.racks.max_racks_until_ms == 0) return key.nodes;
  return std::clamp<uint32_t>(key.racks.segment, 1, key.nodes);
}

}  // namespace

OpenHosts::Kind OpenHosts::kind_of(const ClassKey& key) {
  Kind kind;
  std::vector<std::string_view> names;
  key.each_part([&names](const fit::HostNeed& need, uint32_t /*hosts*/) {
    for (const Gres& gres : need.gres) names.push_back(gres.name);
  });
  std::sort(names.begin(), names.end());
  names.erase(std::unique(names.begin(), names.end()), names.end());
  for (const std::string_view name : names) kind.append(name).push_back(',');
  if (const Need* const licenses = key.licenses()) {
    for (const Gres& license : licenses->gres) kind.append(license.name).push_back(';');
  }
  return kind;
}

void OpenHosts::close(const Selection& hosts) {
  closed_.resize(view_.hosts().numbers());
  for (const HostSlot* const host : hosts.all_hosts()) closed_[host->number] = true;
  open_.clear();
}

void OpenHosts::take(const ClassKey& key, const Where& where, int64_t from_ms, int64_t until_ms) {
  std::vector<bool>& taken = taken_[kind_of(key)];
  taken.resize(view_.hosts().numbers());
  const uint32_t least = where.binds_racks(key) ? least_hosts_in_rack(key) : 1;
  std::map<uint32_t, std::vector<uint32_t>> by_rack;
  for (const auto& [name, host] : view_.hosts().hosts()) {
    if (!where.allows(host) || !host.could_fit(key.need) ||
        (!host.kept.empty() && host.excludes(key.need, from_ms, until_ms) != nullptr)) {
      continue;
    }
    if (least == 1) {
      taken[host.number] = true;
    } else if (host.usable()) {
      by_rack[host.rack].push_back(host.number);
    }
  }
  for (const auto& [rack, numbers] : by_rack) {
    if (numbers.size() < least) continue;
    for (const uint32_t number : numbers) taken[number] = true;
  }
  open_.clear();
}

bool OpenHosts::is_open(const std::vector<bool>& taken, const HostSlot& host) const {
  return (closed_.empty() || !closed_[host.number]) && (taken.empty() || !taken[host.number]);
}

Where OpenHosts::narrow(const ClassKey& key, const Where& where) {
  return where.only(
      [this, &taken = taken_[kind_of(key)]](const HostSlot& host) { return is_open(taken, host); });
}

const OpenHosts::BySize& OpenHosts::hosts_in_queue(const ClassKey& key, const Kind& kind,
                                                   size_t* work) {
  const auto [of_queue, is_new] = open_.try_emplace({key.spans_queues() ? 0 : key.queue, kind, 0});
  if (is_new) {
    const Where where = view_.where(key);
    const std::vector<bool>& taken = taken_[kind];
    for (const auto& [name, host] : view_.hosts().hosts()) {
      if (is_open(taken, host) && host.usable() && where.is_in_queue(host)) {
        of_queue->second[host.kind].push_back(&host);
      }
    }
    *work += view_.hosts().hosts().size();
  }
  return of_queue->second;
}

std::vector<HostSize> OpenHosts::sizes(const ClassKey& key, size_t* work) {
  std::vector<HostSize> sizes;
  for (const auto& [size, hosts] : hosts_in_queue(key, kind_of(key), work)) {
    sizes.push_back({hosts.front()->total.cpus, hosts.front()->total.memory_mb});
  }
  return sizes;
}

const OpenHosts::BySize& OpenHosts::hosts_for(const ClassKey& key, size_t* work) {
  const Kind kind = kind_of(key);
  const BySize& of_queue = hosts_in_queue(key, kind, work);
  if (!chooses_hosts(key) || of_queue.empty()) return of_queue;
  const auto [chosen, is_first] = open_.try_emplace({key.queue, kind, key.terms->number});
  if (!is_first) return chosen->second;
  const Where where = view_.where(key);
  for (const auto& [size, hosts] : of_queue) {
    *work += hosts.size();
    for (const HostSlot* const host : hosts) {
      if (where.allows(*host)) chosen->second[size].push_back(host);
    }
  }
  return chosen->second;
}

bool OpenHosts::are_too_few(const ClassKey& key, const Where& where, size_t* work) {
  const uint64_t tasks = key.shape() == nullptr ? 0 : key.shape()->tasks;
  uint64_t count = 0, room = 0;
  for (const auto& [size, hosts] : hosts_for(key, work)) {
    const Amounts& total = hosts.front()->total;
    const uint64_t each = key.tasks_in(total, total, true);
    ++*work;
    if (each == 0) continue;
    const auto is_allowed = [&where](const HostSlot* host) { return where.allows(*host); };
    const uint64_t allowed =
        where.is_filtered() ? std::count_if(hosts.begin(), hosts.end(), is_allowed) : hosts.size();
    *work += where.is_filtered() ? hosts.size() : 0;
    count += allowed;
    room += allowed * each;
    if (count >= key.nodes && room >= tasks) return false;
  }
  return true;
}

}  // namespace xce::sched
