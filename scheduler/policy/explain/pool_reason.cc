#include "scheduler/policy/explain/pool_reason.h"

#include <algorithm>

#include "libxce/codes/pools.h"
#include "libxce/configuration/pool_rules.h"
#include "scheduler/policy/explain/limit_reason.h"

namespace xce::sched {
namespace {

bool terms_allow(const Terms* terms, const HostAttrs& host) {
  if (terms == nullptr || !terms->choice) return true;
  const HostNames& wanted = terms->choice->wanted();
  return terms->choice->allows(host) &&
         (terms->shape || wanted.empty() || wanted.contains(host.name));
}

// `*in_the_way` receives a reservation that keeps the job off a host that would otherwise suit.
bool pool_suits(const View& view, const Pool& pool, const ClassKey& key,
                const HostReservation** in_the_way) {
  HostAttrs host = shape_of(pool, "");
  const Amounts total = Amounts::of(host);
  if (pool.max_hosts == 0 || key.tasks_in(total, total, true) == 0) return false;
  const auto queue = view.queues().find(key.queue);
  const Terms* const of_queue = queue == view.queues().end() ? nullptr : queue->second.hosts.get();
  const std::vector<std::string>& names = view.rules().hosts_of_pool(pool.name);
  const int64_t until_ms = later(view.now_ms(), view.duration_ms(key));
  HostSlot slot;
  slot.total = total;
  return std::any_of(names.begin(), names.end(), [&](const std::string& name) {
    host.name = name;
    if (!terms_allow(key.terms.get(), host) || !terms_allow(of_queue, host)) return false;
    slot.kept = view.hosts().reservations_of(name);
    const HostReservation* const kept = slot.excludes(key.need, view.now_ms(), until_ms);
    if (kept != nullptr) *in_the_way = kept;
    return kept == nullptr;
  });
}

}  // namespace

Reason with_pools(const View& view, const ClassKey& key, const Reason& reason) {
  if (reason.why != Why::kNoHost && reason.why != Why::kResources) return reason;
  const Pool* backing_off = nullptr;
  const Pool* crowded = nullptr;
  const HostReservation* in_the_way = nullptr;
  uint64_t hosts = 0;
  for (const Pool* const pool : view.rules().pools()) {
    if (!pool_suits(view, *pool, key, &in_the_way)) continue;
    hosts += pool->max_hosts;
    if (is_backing_off(pool->status, view.now_ms()))
      backing_off = pool;
    else if (pool->status.hosts != 0 && pool->status.hosts + key.nodes > pool->max_hosts)
      crowded = pool;
  }
  if (hosts == 0 && in_the_way != nullptr && reason.why == Why::kNoHost)
    return {Why::kReservation, kept_words(*in_the_way, view.now_ms())};
  if (hosts == 0 || hosts + view.hosts().usable_hosts() < key.nodes) return reason;
  if (backing_off != nullptr) {
    const PoolStatus& status = backing_off->status;
    return {Why::kResources,
            code::kWaitingForPoolRetry(backing_off->name, utc_words(status.retry_ms, view.now_ms()),
                                       status.error)};
  }
  if (reason.why == Why::kResources) return reason;
  if (crowded != nullptr)
    return {Why::kResources, code::kWaitingForPoolRoom(crowded->name, crowded->max_hosts)};
  return {Why::kResources, code::kWaitingForPoolHost()};
}

Reason with_starting_hosts(const View& view, JobId job, const Reason& reason) {
  const uint32_t hosts = view.starting_hosts(job);
  if (hosts == 0) return reason;
  return {Why::kResources, code::kStartingHosts(hosts, plural_suffix(hosts))};
}

bool is_about_pools(const Reason& reason) {
  return reason.words.is(code::kStartingHosts, code::kWaitingForPoolRetry,
                         code::kWaitingForPoolRoom, code::kWaitingForPoolHost);
}

}  // namespace xce::sched
