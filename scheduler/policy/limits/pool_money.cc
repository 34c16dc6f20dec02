#include "scheduler/policy/limits/pool_money.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "model/configuration/pool_rules.h"
#include "scheduler/policy/hosts/host_profile.h"

namespace xce::sched {
namespace {

// A host that the pool has, or that a plan assumes.
struct PaidHost {
  const HostSlot* slot = nullptr;
  int64_t boot_ms = 0;   // how long a job may have to wait for it
  int64_t until_ms = 0;  // when its jobs have ended; 0: it does not exist, and has none
};

int64_t longest_boot_ms(const Pool& pool) {
  return int64_t{with_defaults(pool).join_timeout_s} * 1000;
}

int64_t end_after_boot_ms(const View& view, const ClassKey& key, int64_t now_ms, int64_t boot_ms) {
  const int64_t end_ms = view.latest_end_ms(key, now_ms + boot_ms);
  return end_ms != 0 ? end_ms : kNever;
}

std::vector<PaidHost> paid_hosts_of(const View& view, const Pool& pool, int64_t now_ms) {
  std::vector<PaidHost> hosts;
  const int64_t boot_ms = longest_boot_ms(pool);
  for (const std::string& name : view.rules().hosts_of_pool(pool.name)) {
    const Host* const record = view.pool_hosts().find(name);
    const auto slot = view.hosts().hosts().find(name);
    const bool has_slot = slot != view.hosts().hosts().end();
    // Otherwise the name is unused, or a machine of the site has it.
    const bool is_assumed = has_slot && slot->second.joined && slot->second.modify_index == 0;
    if (record == nullptr && !is_assumed) continue;
    PaidHost& host = hosts.emplace_back();
    if (record == nullptr || record->instance_of_pool->starting()) host.boot_ms = boot_ms;
    if (record != nullptr) host.until_ms = now_ms + host.boot_ms;
    if (!has_slot) continue;
    host.slot = &slot->second;
    for (const auto& [id, hold] : slot->second.holds) {
      if (hold.fence || hold.job == nullptr) continue;
      // A job that has yet to start, or is paused, has no end so far.
      const bool has_end = hold.ends_ms != 0 && host.boot_ms == 0;
      host.until_ms = std::max(
          host.until_ms,
          has_end ? hold.ends_ms : end_after_boot_ms(view, hold.job->key, now_ms, host.boot_ms));
    }
  }
  return hosts;
}

Commitments commitments_for(const std::vector<PaidHost>& hosts, const Pool& pool, int64_t now_ms,
                            uint32_t least_s) {
  Commitments commitments(pool, now_ms);
  for (const PaidHost& host : hosts)
    if (host.until_ms != 0)
      commitments.add(std::max(host.until_ms, now_ms + int64_t{least_s} * 1000));
  return commitments;
}

// The job's other hosts are not known yet, so they are taken to be the pool's, too.
uint32_t hosts_taken_of(const Pool& pool, const ClassKey& key) {
  uint32_t hosts = key.nodes;
  if (const Shape* const shape = key.shape(); shape != nullptr) {
    const Amounts total = Amounts::of(shape_of(pool, ""));
    const uint32_t tasks_each = shape->spread ? 1 : std::max(key.tasks_in(total, total, true), 1U);
    const uint32_t wanted = shape->tasks == 0 ? UINT32_MAX : (shape->tasks - 1) / tasks_each + 1;
    hosts = std::max(hosts, std::min(wanted, shape->max_nodes));
  }
  return std::min(hosts, std::max(pool.max_hosts, 1U));
}

}  // namespace

Commitments commitments_of(const View& view, const Pool& pool, int64_t now_ms, uint32_t least_s) {
  return commitments_for(paid_hosts_of(view, pool, now_ms), pool, now_ms, least_s);
}

bool pays_for_new_hosts(const View& view, const Pool& pool, const ClassKey& key) {
  const int64_t now_ms = view.now_ms();
  return !has_spending_limit(pool) ||
         commitments_of(view, pool, now_ms, 0)
             .covers(hosts_taken_of(pool, key), 0,
                     end_after_boot_ms(view, key, now_ms, longest_boot_ms(pool)));
}

Where within_pool_money(const View& view, const ClassKey& key, const Where& where, size_t* work) {
  if (!view.rules().has_pools()) return where;
  const int64_t now_ms = view.now_ms();
  std::set<const HostSlot*> unpaid;
  for (const Pool* const pool : view.rules().pools()) {
    if (!has_spending_limit(*pool)) continue;
    if (work != nullptr) *work += view.rules().hosts_of_pool(pool->name).size();
    const std::vector<PaidHost> hosts = paid_hosts_of(view, *pool, now_ms);
    const Commitments commitments = commitments_for(hosts, *pool, now_ms, 0);
    const uint32_t count = hosts_taken_of(*pool, key);
    for (const PaidHost& host : hosts)
      if (host.slot != nullptr &&
          !commitments.covers(count, host.until_ms,
                              end_after_boot_ms(view, key, now_ms, host.boot_ms)))
        unpaid.insert(host.slot);
  }
  if (unpaid.empty()) return where;
  return where.only(
      [unpaid = std::move(unpaid)](const HostSlot& host) { return unpaid.count(&host) == 0; });
}

}  // namespace xce::sched
