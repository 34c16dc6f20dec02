#include "scheduler/policy/claims/later_hosts.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "model/configuration/pool_rules.h"

namespace xce::sched {
namespace {

// A job may not accept the first names of a pool, so this many more are tried than it needs.
constexpr size_t kSpareNames = 64;
constexpr size_t kWorkOfNewHost = 32;

bool has_room_for(const ClassKey& key, const HostAttrs& host) {
  const Amounts total = Amounts::of(host);
  return key.tasks_in(total, total, /*idle=*/true) != 0;
}

bool is_usable(const View& view, const std::string& name) {
  const auto slot = view.hosts().hosts().find(name);
  return slot != view.hosts().hosts().end() && slot->second.usable();
}

}  // namespace

LaterHosts::LaterHosts(View* view, const ClaimTable& claims, size_t* work)
    : view_(*view), claims_(claims), work_(*work), assumed_(view) {
  for (Host& host : booting_hosts(view_)) {
    if (is_usable(view_, host.attrs.name)) continue;  // in a plan for pools
    if (const JobId id = host.instance_of_pool->for_job; id != 0) awaiting_.insert(id);
    booting_.push_back(std::move(host));
  }
  for (const auto& [name, entry] : view_.pool_hosts().all()) {
    if (const JobId id = entry.host.instance_of_pool->for_job; id != 0) with_hosts_.insert(id);
  }
}

std::optional<Where> LaterHosts::own_hosts(JobId id, const Where& where) const {
  if (with_hosts_.count(id) == 0) return std::nullopt;
  return where.only([&view = view_, id](const HostSlot& slot) {
    const Host* const host = view.pool_hosts().find(slot.name);
    return host != nullptr && host->instance_of_pool->for_job == id;
  });
}

std::optional<Where> LaterHosts::without_hosts_of_others(JobId id, const Where& where) const {
  if (with_hosts_.size() < 2 || with_hosts_.count(id) == 0) return std::nullopt;
  return where.only([&view = view_, id](const HostSlot& slot) {
    const Host* const host = view.pool_hosts().find(slot.name);
    const JobId owner = host == nullptr ? 0 : host->instance_of_pool->for_job;
    const JobRecord* const other = owner == 0 || owner == id ? nullptr : view.find(owner);
    return other == nullptr || other->place != Place::kReady;
  });
}

bool LaterHosts::may_help(const ClassKey& key) {
  if (!view_.rules().has_pools() || !needs_several_hosts(key)) return false;
  if (!rooms_) rooms_ = rooms_of_pools(view_, view_.now_ms());
  size_t hosts = booting_.size();
  for (const PoolRoom& room : *rooms_) {
    if (room.hosts != 0 && has_room_for(key, shape_of(room.pool, ""))) hosts += room.hosts;
  }
  return hosts != 0 && hosts + view_.hosts().usable_hosts() >= key.nodes;
}

std::optional<LaterHosts::Found> LaterHosts::find(const Candidate& job, const Search& search) {
  std::optional<Found> found;
  if (awaiting_.count(job.id) != 0) found = find_with(job, /*only_own=*/true, search);
  if (!found) found = find_with(job, /*only_own=*/false, search);
  if (found && found->new_hosts.empty()) found.reset();
  return found;
}

std::optional<LaterHosts::Found> LaterHosts::find_with(const Candidate& job, bool only_own,
                                                       const Search& search) {
  const ClassKey& key = *job.key;
  std::set<std::string> claimed;
  for (const Claim* const claim : claims_.of_kind(Claim::kNewHosts)) {
    claimed.insert(claim->new_hosts.begin(), claim->new_hosts.end());
  }
  const auto is_claimed = [&claimed](const std::string& name) { return claimed.count(name) != 0; };

  const absl::Cleanup forget = [this] { assumed_.clear(); };
  for (const Host& host : booting_) {
    const bool is_own = host.instance_of_pool->for_job == job.id;
    if ((is_own || !only_own) && !is_claimed(host.attrs.name)) assumed_.add(host);
  }
  const size_t most_hosts = key.shape() == nullptr ? key.nodes : key.shape()->max_nodes;
  std::map<const PoolRoom*, std::vector<std::string>> names;
  for (const PoolRoom& room : *rooms_) {
    if (only_own || room.hosts == 0 || !has_room_for(key, shape_of(room.pool, ""))) continue;
    for (const std::string& name : room.names) {
      if (names[&room].size() == std::min(room.hosts, most_hosts) + kSpareNames) break;
      if (is_claimed(name)) continue;
      assumed_.add(room.pool, names[&room].emplace_back(name));
    }
  }
  work_ += kWorkOfNewHost * assumed_.size() + claimed.size();

  Where where = allowed_hosts(view_, key, &work_);
  if (only_own) where = without_hosts_of_others(job.id, where).value_or(where);
  std::set<const HostSlot*> beyond_room;
  for (const auto& [room, offered] : names) {
    size_t taken = std::count_if(room->names.begin(), room->names.end(), is_claimed);
    for (const std::string& name : offered) {
      const HostSlot& host = view_.hosts().hosts().at(name);
      if (where.allows(host) && ++taken > room->hosts) beyond_room.insert(&host);
    }
  }
  Found found{search(where.only([&](const HostSlot& host) { return !beyond_room.count(&host); }))};
  Selection& hosts = found.way.hosts;
  if (hosts.hosts.empty()) return std::nullopt;
  for (const Share& share : std::exchange(hosts.hosts, {})) {
    if (assumed_.has(share.host->name)) {
      found.new_hosts.push_back(share.host->name);
    } else {
      hosts.hosts.push_back(share);
    }
  }
  for (const HostSlot* const host : std::exchange(hosts.vacated, {})) {
    if (!assumed_.has(host->name)) hosts.vacated.push_back(host);
  }
  return found;
}

}  // namespace xce::sched
