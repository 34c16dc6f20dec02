#include "controller/state/queries/config_read.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_format.h"
#include "model/configuration/records.h"
#include "model/configuration/scheduling.h"
#include "model/types/size.h"

namespace xce::state {
namespace {

constexpr size_t kMaxConfigPageBytes = size_t{1} << 20;  // exceeded by at most one record

// All values, with a mask of those that differ from the built-in ones.
LimitControl shared_limits(const std::string& user, const Limits& limits, const Limits& built_in) {
  LimitControl record{user, limits, 0};
  for (size_t i = 0; i < std::size(kLimitFields); ++i)
    if (limits.*kLimitFields[i].value != built_in.*kLimitFields[i].value) record.mask |= 1U << i;
  return record;
}

// The topology is left out, because it is the last record.
template <typename Visit>
void visit_policy(const Policy& policy, const Visit& visit) {
  if (policy.kind == PolicyKind::kAssociation) visit(policy.association);
  if (policy.kind == PolicyKind::kQos) visit(policy.qos);
  if (policy.kind == PolicyKind::kLicense) visit(policy.license);
  if (policy.kind == PolicyKind::kPool) visit(policy.pool.get());
}

// Calls at_policies() in place of visiting the policies.
template <typename Visit, typename AtPolicies>
void each_stored_record(const Tables& tables, const Visit& visit, const AtPolicies& at_policies) {
  for (const auto& [name, queue] : tables.queues) visit(queue);
  at_policies();
  visit(shared_limits("", tables.limits.each(), kFirstLimits));
  visit(shared_limits(kAllUsers, tables.limits.all(), kFirstLimitsOfAll));
  for (const auto& [user, own] : tables.limits.own())
    visit(LimitControl{user, own.limits, own.mask});
  for (const auto& [name, reservation] : tables.reservations) visit(reservation);
  if (!tables.policies.topology().empty()) visit(tables.policies.topology());
}

Rare<Scheduling> stored_scheduling(const Tables& tables) {
  const Policy* const policy = tables.policies.find(kSchedulingKey);
  return policy == nullptr ? Rare<Scheduling>() : policy->scheduling;
}

auto adding_to(Hash128* hash, const Tables& tables) {
  return [hash, &tables](const auto& record) {
    tables.count_progress();
    hash->add(record_key(record));
    hash->add(settings_hash(record));
  };
}

// From rule::kBoundedWork on, the policies count as a sum, in which one of them can be replaced.
uint64_t digest_with(const Tables& tables, uint64_t sum_of_policies) {
  Hash128 hash;
  const auto add = adding_to(&hash, tables);
  each_stored_record(tables, add, [&] {
    if (tables.follows(rule::kBoundedWork)) return;
    for (const auto& [key, policy] : tables.policies.all()) visit_policy(policy, add);
  });
  const uint64_t others = settings_hash(tables.access) +
                          settings_hash(tables.host_weights.lists()) +
                          settings_hash(stored_scheduling(tables));
  return std::max<uint64_t>(hash.a + sum_of_policies + others, 1);
}

}  // namespace

void PolicyHashes::update(const ApplyContext& context) {
  if (!is_filled_) return fill(context.tables);
  for (const std::string& key : context.policies) update(context.tables, key);
  for (const auto& [key, policy] : context.policies_removed) update(context.tables, key);
}

void PolicyHashes::fill(const Tables& tables) {
  if (!tables.follows(rule::kBoundedWork) || std::exchange(is_filled_, true)) return;
  for (const auto& [key, policy] : tables.policies.all()) update(tables, key);
}

void PolicyHashes::update(const Tables& tables, const std::string& key) {
  if (const auto old = hashes_.find(key); old != hashes_.end()) {
    tables.count_progress();
    sum_ -= old->second;
    hashes_.erase(old);
  }
  const Policy* const policy = tables.policies.find(key);
  if (policy == nullptr || policy->kind == PolicyKind::kTopology || key == kSchedulingKey) return;
  Hash128 hash;
  visit_policy(*policy, adding_to(&hash, tables));
  sum_ += hashes_[key] = hash.a;
}

uint64_t config_digest(const Tables& tables) {
  PolicyHashes hashes;
  hashes.fill(tables);
  return digest_with(tables, hashes.sum());
}

// `after` is a number of records. From rule::kBoundedWork on, it is followed by the key of the next
// record if that is a policy. The reader starts again if the digest changes between pages.
ConfigPage read_configuration(const Tables& tables, PolicyHashes* hashes, const std::string& after,
                              std::string* next_after) {
  constexpr size_t kDigits = 20;
  size_t skipped = 0;
  if (!absl::SimpleAtoi(after.substr(0, kDigits), &skipped)) skipped = 0;
  const std::string first_key = after.substr(std::min(after.size(), kDigits));
  hashes->fill(tables);
  ConfigPage page;
  page.digest = digest_with(tables, hashes->sum());
  page.configuration.slurm_release = tables.slurm_release;
  page.configuration.cluster_name = tables.cluster_name;
  if (after.empty()) page.configuration.access = tables.access;
  if (after.empty()) page.configuration.host_weights = tables.host_weights.lists();
  page.configuration.scheduling = stored_scheduling(tables);
  next_after->clear();
  size_t position = 0, bytes = 0;
  const auto add = [&](const auto& record) {
    if (position++ < skipped || !next_after->empty()) return;
    if (bytes > kMaxConfigPageBytes) {
      *next_after = absl::StrFormat("%020d", position - 1);
      return;
    }
    Configuration alone;
    add_record(record, &alone);
    bytes += encoded_bytes(alone);
    add_record(record, &page.configuration);
  };
  each_stored_record(tables, add, [&] {
    const bool has_keys = tables.follows(rule::kBoundedWork);
    if (has_keys && first_key.empty() && skipped >= position + hashes->records()) {
      position += hashes->records();
      return;
    }
    if (!first_key.empty()) position = std::max(position, skipped);
    const auto& all = tables.policies.all();
    for (auto it = all.lower_bound(first_key); it != all.end() && next_after->empty(); ++it) {
      visit_policy(it->second, add);
      if (has_keys && !next_after->empty()) next_after->append(it->first);
    }
  });
  return page;
}

}  // namespace xce::state
