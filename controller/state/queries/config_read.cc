#include "controller/state/queries/config_read.h"

#include <algorithm>
#include <iterator>
#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_format.h"
#include "libxce/configuration/records.h"
#include "libxce/model/size.h"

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

template <typename Visit>
void each_stored_record(const Tables& tables, const Visit& visit) {
  for (const auto& [name, queue] : tables.queues) visit(queue);
  for (const auto& [key, policy] : tables.policies.all()) {
    if (policy.kind == PolicyKind::kAssociation) visit(policy.association);
    if (policy.kind == PolicyKind::kQos) visit(policy.qos);
    if (policy.kind == PolicyKind::kLicense) visit(policy.license);
    if (policy.kind == PolicyKind::kPool) visit(policy.pool.get());
  }
  visit(shared_limits("", tables.limits.each(), kFirstLimits));
  visit(shared_limits(kAllUsers, tables.limits.all(), kFirstLimitsOfAll));
  for (const auto& [user, own] : tables.limits.own())
    visit(LimitControl{user, own.limits, own.mask});
  for (const auto& [name, reservation] : tables.reservations) visit(reservation);
  if (!tables.policies.topology().empty()) visit(tables.policies.topology());
}

}  // namespace

uint64_t config_digest(const Tables& tables) {
  Hash128 hash;
  each_stored_record(tables, [&](const auto& record) {
    tables.count_progress();
    hash.add(record_key(record));
    hash.add(settings_hash(record));
  });
  return std::max<uint64_t>(hash.a, 1);
}

// `after` is a number of records. The reader starts again if the digest changes between pages.
ConfigPage read_configuration(const Tables& tables, const std::string& after,
                              std::string* next_after) {
  size_t skipped = 0;
  if (!absl::SimpleAtoi(after, &skipped)) skipped = 0;
  ConfigPage page;
  page.digest = config_digest(tables);
  page.configuration.compatibility = tables.meanings.current;
  next_after->clear();
  size_t position = 0, bytes = 0;
  each_stored_record(tables, [&](const auto& record) {
    if (position++ < skipped || !next_after->empty()) return;
    if (bytes > kMaxConfigPageBytes) {
      *next_after = absl::StrFormat("%020d", position - 1);
      return;
    }
    Configuration alone;
    add_record(record, &alone);
    bytes += encoded_bytes(alone);
    add_record(record, &page.configuration);
  });
  return page;
}

}  // namespace xce::state
