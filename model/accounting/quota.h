// Reads and sets the limits of a Quota, in which 0 means "no limit" unless zero_limits says
// otherwise. PURE.
#ifndef XCE_MODEL_ACCOUNTING_QUOTA_H_
#define XCE_MODEL_ACCOUNTING_QUOTA_H_

#include <cstdint>
#include <iterator>
#include <optional>

#include "model/types/policy.h"

namespace xce {

using QuotaField = uint32_t Quota::*;

// In the order of the schema, which gives each field its bit in zero_limits.
#define XCE_QUOTA_MEMBER(member, Name) &Quota::member,
inline constexpr QuotaField kQuotaFields[] = {XCE_QUOTA_FIELDS(XCE_QUOTA_MEMBER)};
#undef XCE_QUOTA_MEMBER

// The limits on the sum of the running jobs.
inline constexpr QuotaField kRunningQuotaFields[] = {&Quota::max_running, &Quota::max_cpus,
                                                     &Quota::max_gpus, &Quota::max_hosts,
                                                     &Quota::max_memory_mb};

// False for the bit masks.
inline bool is_limit_field(QuotaField field) {
  return field != &Quota::zero_limits && field != &Quota::exact_limits;
}

inline uint32_t zero_bit(QuotaField field) {
  uint32_t place = 0;
  while (place + 1 < std::size(kQuotaFields) && kQuotaFields[place] != field) ++place;
  return 1U << place;
}

// For the replay of logs before 0.8: whether the limit counts footprints (footprint.h), fractions of
// GPUs, and each host once. Since then, every limit does.
inline bool is_exact(const Quota& quota, QuotaField field) {
  return quota.exact_limits != 0 && (quota.exact_limits & zero_bit(field)) != 0;
}

// Empty if there is no limit.
inline std::optional<uint32_t> quota_limit(const Quota& quota, QuotaField field) {
  if (quota.*field != 0 || (quota.zero_limits != 0 && (quota.zero_limits & zero_bit(field)) != 0))
    return quota.*field;
  return std::nullopt;
}

inline void set_quota_limit(Quota* quota, QuotaField field, std::optional<uint32_t> limit) {
  quota->*field = limit.value_or(0);
  quota->zero_limits &= ~zero_bit(field);
  if (!limit) quota->exact_limits &= ~zero_bit(field);
  if (limit == 0U) quota->zero_limits |= zero_bit(field);
}

// Whether `amount` is more than the quota allows.
inline bool exceeds(const Quota& quota, QuotaField field, uint64_t amount) {
  const std::optional<uint32_t> limit = quota_limit(quota, field);
  return limit.has_value() && amount > *limit;
}

inline bool has_limits(const Quota& quota) {
#define XCE_QUOTA_OR(member, Name) | quota.member
  return (0U XCE_QUOTA_FIELDS(XCE_QUOTA_OR)) != 0;
#undef XCE_QUOTA_OR
}

// Gives `own` those limits of `defaults` that it does not set itself.
inline void inherit_limits(const Quota& defaults, Quota* own) {
  if (!has_limits(defaults)) return;
  for (const QuotaField field : kQuotaFields) {
    if (!is_limit_field(field) || quota_limit(*own, field)) continue;
    set_quota_limit(own, field, quota_limit(defaults, field));
    if (is_exact(defaults, field)) own->exact_limits |= zero_bit(field);
  }
}

}  // namespace xce

#endif  // XCE_MODEL_ACCOUNTING_QUOTA_H_
