#include "controller/state/operations/site/config_change.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "controller/state/compat/grace_time.h"
#include "controller/state/operations/site/charges.h"
#include "controller/state/operations/site/config_check.h"
#include "controller/state/operations/site/counted_reservations.h"
#include "controller/state/operations/site/locations.h"
#include "controller/state/operations/site/pools.h"
#include "controller/state/operations/site/resource_limits.h"
#include "controller/state/queries/config_read.h"
#include "model/accounting/budget.h"
#include "model/codes/access.h"
#include "model/codes/compatibility.h"
#include "model/codes/mistakes.h"
#include "model/codes/scheduling.h"
#include "model/codes/site.h"
#include "model/configuration/records.h"
#include "model/configuration/scheduling.h"
#include "model/types/cluster_name.h"

namespace xce::state {
namespace {

void store_record(ApplyContext& context, const Queue& given) {
  Queue& queue = context.tables.queues[given.name];
  Queue next = given;
  next.pending = queue.pending;
  next.running = queue.running;
  if (!context.tables.follows(rule::kOneBehavior))
    next.grace_time_is_notice = grace_time_becomes_notice(queue, next, /*mask=*/0);
  if (next.billing_weights != queue.billing_weights && context.tables.follows(rule::kPlacedWeights))
    record_placed_weights(context, next);
  context.touch(queue = std::move(next));
}

void store_record(ApplyContext& context, const Reservation& given) {
  const auto [at, is_new] = context.tables.reservations.try_emplace(given.name);
  const Compatibility rules = is_new ? context.tables.meanings.current : at->second.compatibility;
  Reservation& reservation = at->second = given;
  reservation.compatibility = rules;
  std::vector<std::string>& hosts = reservation.hosts;
  std::sort(hosts.begin(), hosts.end());
  hosts.erase(std::unique(hosts.begin(), hosts.end()), hosts.end());
  context.tables.count_progress(hosts.size());
  context.touch(reservation);
}

void erase_record(ApplyContext& context, const LimitControl& limits) {
  context.tables.limits.set({limits.user, {}, 0});
  context.limits_changed = true;
}

void store_record(ApplyContext& context, const LimitControl& given) {
  erase_record(context, given);
  context.tables.limits.set(given);
}

template <typename PolicyRecord>
void store_record(ApplyContext& context, const PolicyRecord& given) {
  PolicyTable& policies = context.tables.policies;
  Policy policy = policy_with(given);
  const Policy* const old = policies.find(record_key(given));
  used_of(policy) = old == nullptr ? std::vector<TimeUsed>() : used_of(*old);
  settle_counting(context.tables, old, &policy);
  take_over_status(context, &policy);
  context.touch(policies.put(std::move(policy), [&context] { context.count_progress(); }));
}

void erase_record(ApplyContext& context, const Queue& queue) {
  context.queues_removed.insert(queue.name);
  context.tables.queues.erase(queue.name);
}

void erase_record(ApplyContext& context, const Reservation& reservation) {
  context.reservations_removed.insert(reservation.name);
  context.tables.reservations.erase(reservation.name);
}

template <typename PolicyRecord>
void erase_record(ApplyContext& context, const PolicyRecord& record) {
  const std::string key = record_key(record);
  context.count_progress();
  context.policies_removed[key] = policy_with(record);
  context.tables.policies.remove(key);
}

// Leaves `weights` empty if the change has none.
Result change_weights(const Tables& tables, const ConfigChange& change,
                      std::optional<HostWeights>* weights) {
  if (change.put.host_weights.empty() && change.remove.host_weights.empty()) return {};
  const CodedText why = weights->emplace(tables.host_weights)
                            .change(change.put.host_weights, change.remove.host_weights,
                                    [&tables] { tables.count_progress(); });
  return why.empty() ? Result() : refuse(why);
}

// Clients know the releases, so that a new one needs no new cluster version.
bool has_form_of_slurm_release(const std::string& text) {
  return text.size() == 5 && text.find_first_not_of("0123456789") == 2 && text[2] == '.' &&
         text.find_last_not_of("0123456789") == 2;
}

}  // namespace

Result change_config(ApplyContext& context, const Command& command, const ConfigChange& change) {
  if (!has_right(command.who, authz::Right::kConfiguration))
    return refuse(code::kConfigChangeDenied());
  if (change.base_digest != 0 && change.base_digest != config_digest(context.tables))
    return refuse(code::kConfigChanged());
  if (change.remove.compatibility != Compatibility::kUnset ||
      change.remove.base_release != BaseRelease::kUnset)
    return refuse(code::kCompatibilityNotRemovable());
  if (context.tables.follows(rule::kOneBehavior) &&
      (change.put.compatibility != Compatibility::kUnset ||
       change.put.base_release != BaseRelease::kUnset))
    return refuse(code::kBaseReleaseRemoved());
  const std::string& slurm_release = change.put.slurm_release;
  if (!slurm_release.empty() && !has_form_of_slurm_release(slurm_release))
    return refuse(code::kInvalidSlurmRelease());
  const std::string& cluster_name = change.put.cluster_name;
  if (!cluster_name.empty() && !is_cluster_name(cluster_name))
    return refuse(code::kInvalidClusterName(kMaxClusterNameBytes));
  if (!change.remove.scheduling.empty()) return refuse(code::kSchedulingNotRemovable());
  const Rare<Scheduling>& scheduling = change.put.scheduling;
  if (CodedText why = check_scheduling(scheduling); !scheduling.empty() && !why.empty())
    return refuse(why);
  AccessPolicy access =
      authz::changed_policy(context.tables.access, change.put.access, change.remove.access);
  if (CodedText why = authz::check_policy(access); !why.empty()) return refuse(why);
  if (!refusal_if_blocked(access, command.who).empty()) return refuse(code::kCannotBlockSelf());
  std::optional<HostWeights> weights;
  if (Result r = change_weights(context.tables, change, &weights); r.status) return r;
  std::optional<ConfigChange> with_hosts;
  if (Result r = choose_reserved_hosts(context.tables, change, &with_hosts); r.status) return r;
  const Configuration& put = with_hosts ? with_hosts->put : change.put;
  Result result = check_config_change(context.tables, with_hosts ? *with_hosts : change);
  if (result.status != 0 || change.check_only) return result;
  const bool changes_weights = weights.has_value();
  if (changes_weights) context.tables.host_weights = *std::move(weights);
  context.tables.access = std::move(access);
  ++context.tables.access_changes;
  if (change.put.base_release != BaseRelease::kUnset &&
      context.tables.follows(rule::kBaseRelease)) {
    context.tables.meanings.base = change.put.base_release;
    context.tables.meanings.current = own_compatibility(change.put.base_release);
  }
  if (change.put.compatibility != Compatibility::kUnset &&
      context.tables.follows(rule::kCompatibility))
    context.tables.meanings.current = change.put.compatibility;
  if (!change.remove.slurm_release.empty()) context.tables.slurm_release.clear();
  if (!slurm_release.empty()) context.tables.slurm_release = slurm_release;
  if (!change.remove.cluster_name.empty()) context.tables.cluster_name.clear();
  if (!cluster_name.empty()) context.tables.cluster_name = cluster_name;
  if (!scheduling.empty())
    context.touch(context.tables.policies.put(xce::policy_with(scheduling.get())));
  each_record(change.remove, [&context](const auto& record) { erase_record(context, record); });
  each_record(put, [&context](const auto& record) { store_record(context, record); });
  if (changes_weights || !put.topology.empty() || !change.remove.topology.empty())
    locate_all_hosts(context);
  return result;
}

}  // namespace xce::state
