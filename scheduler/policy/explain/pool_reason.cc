#include "scheduler/policy/explain/pool_reason.h"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>

#include "model/codes/pools.h"
#include "model/codes/scheduler.h"
#include "model/configuration/pool_rules.h"
#include "model/configuration/pool_spending.h"
#include "scheduler/policy/explain/limit_reason.h"
#include "scheduler/policy/limits/pool_money.h"
#include "scheduler/policy/view/part_queues.h"

namespace xce::sched {
namespace {

// Judges the names of pools by the terms of a job or a queue, which may be null.
class TermsJudge {
 public:
  explicit TermsJudge(const Terms* terms) : terms_(terms) {
    if (terms != nullptr && terms->choice) judge_.emplace(*terms->choice);
  }

  bool allows(const HostAttrs& host) {
    if (!judge_) return true;
    const HostNames& wanted = terms_->choice->wanted();
    return (terms_->shape || wanted.empty() || wanted.contains(host.name)) &&
           judge_->ways_of(host).any();
  }
  size_t take_work() { return judge_ ? judge_->take_work() : 0; }

 private:
  const Terms* terms_;
  std::optional<HostJudge> judge_;
};

// How many hosts of the pool could take a share of the job, or of only one part, counted up to
// `most`. `*reserved` receives the first host that would suit without its reservations.
size_t suitable_hosts(const View& view, const Pool& pool, const ClassKey& key, const Part* only,
                      size_t most, std::optional<HostSlot>* reserved, size_t* looks) {
  HostAttrs host = shape_of(pool, "");
  const Amounts total = Amounts::of(host);
  if (key.tasks_in(total, total, true) == 0) return 0;
  const auto suits = [&](const Part& part) {
    return (only == nullptr || only == &part) && has_room(part.need, total, total, true) &&
           part.choice.allows(host);
  };
  const NameId of_part = only == nullptr ? 0 : queue_id_of(view.rules(), only->queue);
  const auto queue = view.queues().find(key.spans_queues() ? of_part : key.queue);
  TermsJudge of_job(key.terms.get());
  TermsJudge of_queue(queue == view.queues().end() ? nullptr : queue->second.hosts.get());
  const int64_t until_ms = later(view.now_ms(), view.duration_ms(key));
  HostSlot slot;
  slot.total = total;
  size_t count = 0;
  for (const std::string& name : view.rules().hosts_of_pool(pool.name)) {
    if (count == most) break;
    host.name = name;
    const bool allowed =
        of_job.allows(host) && of_queue.allows(host) &&
        (key.parts() == 0 || std::any_of(key.terms->parts.begin(), key.terms->parts.end(), suits));
    if (looks != nullptr) *looks += 1 + of_job.take_work() + of_queue.take_work();
    if (!allowed) continue;
    slot.kept = view.hosts().reservations_of(name);
    if (slot.excludes(key.need, view.now_ms(), until_ms) == nullptr) {
      ++count;
    } else if (!*reserved) {
      reserved->emplace(slot).name = name;
    }
  }
  return count;
}

// Whether the job's tasks would fit on as many hosts as it may have, if the pools started theirs.
bool could_fit_tasks(const View& view, const ClassKey& key, const Where& where,
                     std::optional<HostSlot>* reserved, size_t* looks) {
  const Shape* const shape = key.shape();
  if (shape == nullptr || shape->tasks == 0) return true;
  uint32_t hosts_left = where.most_hosts_of(*shape);
  std::map<uint32_t, uint32_t, std::greater<>> hosts_by_tasks;
  for (const Pool* const pool : view.rules().pools()) {
    const Amounts total = Amounts::of(shape_of(*pool, ""));
    hosts_by_tasks[key.tasks_in(total, total, true)] += suitable_hosts(
        view, *pool, key, nullptr, std::min(pool->max_hosts, hosts_left), reserved, looks);
  }
  if (looks != nullptr) *looks += view.hosts().hosts().size();
  for (const auto& [name, host] : view.hosts().hosts())
    if (host.usable() && where.allows(host) && view.pool_hosts().find(name) == nullptr)
      ++hosts_by_tasks[key.tasks_in(host.total, host.total, true)];
  uint64_t room = 0;
  for (const auto& [tasks, hosts] : hosts_by_tasks) {
    const uint32_t taken = std::min(hosts, hosts_left);
    room += uint64_t{taken} * tasks;
    hosts_left -= taken;
  }
  return room >= shape->tasks;
}

// Whether the job, and each of its parts, would have enough hosts if the pools started all theirs.
bool could_have_enough_hosts(const View& view, const ClassKey& key,
                             std::optional<HostSlot>* reserved, size_t* looks) {
  const auto has_enough = [&](const Demand& asks, const Where& where, const Part* only) {
    size_t hosts = 0;
    std::optional<HostSlot> ignored;
    for (const Pool* const pool : view.rules().pools())
      hosts += suitable_hosts(view, *pool, key, only, std::min(pool->max_hosts, asks.nodes),
                              &ignored, looks);
    for (const auto& [name, host] : view.hosts().hosts()) {
      if (hosts >= asks.nodes) break;
      if (looks != nullptr) ++*looks;
      if (host.usable() && where.allows(host) && host.could_fit(asks.need) &&
          view.pool_hosts().find(name) == nullptr)
        ++hosts;
    }
    return hosts >= asks.nodes;
  };
  const Where where = view.where(key);
  for (uint32_t i = 0; i < key.parts(); ++i)
    if (!has_enough(key.part(i), where.of_part(i), &key.terms->parts[i])) return false;
  return has_enough(key, where, nullptr) &&
         could_fit_tasks(view, key, where.with_most_hosts(0), reserved, looks);
}

// Adds to the reason that the hosts give why the pools do not help either.
CodedText without_pools(const View& view, const ClassKey& key, const CodedText& of_hosts) {
  CodedText words = code::kNoPoolSuits();
  for (const Pool* const pool : view.rules().pools()) {
    const Amounts total = Amounts::of(shape_of(*pool, ""));
    if (pool->max_hosts == 0 && key.tasks_in(total, total, true) != 0)
      words = words.with_text(words.text() + "; " + code::kPoolIsSwitchedOff(pool->name).text());
    if (pool->memory_mb == 0 && key.need.memory_mb != 0)
      words = words.with_text(words.text() + "; pool " + pool->name + " has no memory setting");
  }
  if (of_hosts.is(code::kNoHostJoined)) return words;
  return of_hosts.with_text(of_hosts.text() + "; " + words.text());
}

}  // namespace

Reason with_pools(const View& view, const ClassKey& key, const Reason& reason, size_t* looks) {
  if (reason.why != Why::kNoHost && reason.why != Why::kResources) return reason;
  if (const Shape* const shape = key.shape(); shape != nullptr && shape->wanted > shape->max_nodes)
    return {Why::kNoHost, code::kRequiredHostsExceedMaximum(shape->max_nodes)};
  const Pool* backing_off = nullptr;
  const Pool* crowded = nullptr;
  const Pool* without_money = nullptr;
  const Pool* committed = nullptr;
  std::optional<HostSlot> reserved;
  size_t hosts = 0, suitable_there = 0;
  for (const Pool* const pool : view.rules().pools()) {
    const size_t most = std::min(pool->max_hosts, key.nodes);
    const size_t suitable = suitable_hosts(view, *pool, key, nullptr, most, &reserved, looks);
    if (suitable == 0) continue;
    hosts += suitable;
    const uint32_t paid = allowance_to_start(*pool, view.now_ms()).hosts;
    if (paid < std::min<size_t>(pool->max_hosts, pool->status.hosts + suitable)) {
      without_money = pool;
      suitable_there = suitable;
    } else if (!pays_for_new_hosts(view, *pool, key)) {
      committed = pool;
    } else if (is_backing_off(pool->status, view.now_ms())) {
      backing_off = pool;
    } else if (pool->status.hosts != 0 && pool->status.hosts + key.nodes > pool->max_hosts) {
      crowded = pool;
    }
  }
  if (hosts == 0 ||
      (reason.why == Why::kNoHost && !could_have_enough_hosts(view, key, &reserved, looks))) {
    if (reason.why == Why::kResources) return reason;
    if (reserved) return {Why::kReservation, kept_words(view, key, *reserved)};
    return {reason.why, without_pools(view, key, reason.words)};
  }
  if (backing_off != nullptr) {
    const PoolStatus& status = backing_off->status;
    return {Why::kResources,
            code::kWaitingForPoolRetry(backing_off->name, utc_words(status.retry_ms, view.now_ms()),
                                       status.error)};
  }
  if (without_money != nullptr) {
    Pool renewed = *without_money;
    renewed.status = {};
    if (reason.why == Why::kNoHost && hosts == suitable_there &&
        allowance_to_start(renewed, 0).hosts < hosts)
      return {Why::kResources, code::kPoolLimitBelowJob(renewed.name)};
    const int64_t renewal_ms = allowance_to_start(*without_money, view.now_ms()).renewal_ms;
    return {Why::kResources,
            code::kWaitingForPoolLimit(without_money->name, utc_words(renewal_ms, view.now_ms()))};
  }
  if (committed != nullptr)
    return {Why::kResources, view.time_limit_s(key) == 0
                                 ? code::kPoolNeedsTimeLimit(committed->name)
                                 : code::kWaitingForPoolMoney(committed->name)};
  if (reason.why == Why::kResources) return reason;
  JobUse on_new_host = view.usage().least_use(key);
  on_new_host.host_names = {""};
  if (const Limit limit = limit_for(view, key, on_new_host))
    return {limit.why, limit_reason(view, limit)};
  if (const Where where = view.where(key);
      where.most_hosts() != 0 && !could_fit_tasks(view, key, where, &reserved, looks)) {
    const CodedText words = code::kNoPoolSuits();
    return {Why::kResources, words.with_text(words.text() + " within its limit on hosts")};
  }
  if (crowded != nullptr)
    return {Why::kResources, code::kWaitingForPoolRoom(crowded->name, crowded->max_hosts)};
  return {Why::kResources,
          key.racks.any() ? code::kWaitingForPoolRacks() : code::kWaitingForPoolHost()};
}

Reason with_starting_hosts(const View& view, JobId job, const Reason& reason) {
  const uint32_t hosts = view.starting_hosts(job);
  if (hosts == 0) return reason;
  return {Why::kResources, code::kStartingHosts(hosts, plural_suffix(hosts))};
}

bool is_about_pools(const Reason& reason) {
  return reason.words.is(code::kStartingHosts, code::kWaitingForPoolRetry,
                         code::kWaitingForPoolRoom, code::kWaitingForPoolHost,
                         code::kWaitingForPoolRacks, code::kWaitingForPoolLimit,
                         code::kPoolLimitBelowJob, code::kPoolNeedsTimeLimit,
                         code::kWaitingForPoolMoney, code::kNoPoolSuits);
}

}  // namespace xce::sched
