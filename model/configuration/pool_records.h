// Conversions of the records of pools and their instances. PURE.
#ifndef XCE_MODEL_CONFIGURATION_POOL_RECORDS_H_
#define XCE_MODEL_CONFIGURATION_POOL_RECORDS_H_

#include <utility>

#include "model/types/job.h"
#include "model/types/pool.h"

namespace xce {

// A job with the same limits, budgets and line in the ledger as the instance's owner.
inline JobSpec owner_spec_of(const Instance& instance) {
  JobSpec spec;
  spec.user = instance.owner_user;
  spec.account = instance.owner_account;
  spec.queue = instance.owner_queue;
  JobOptions options;
  options.qos = instance.owner_qos;
  spec.options = std::move(options);
  return spec;
}

// For a definition from a program that does not know these settings.
inline void keep_spending_limits(const Pool& old, Pool* pool) {
  pool->daily_limit_micros = old.daily_limit_micros;
  pool->monthly_limit_micros = old.monthly_limit_micros;
}

}  // namespace xce

#endif  // XCE_MODEL_CONFIGURATION_POOL_RECORDS_H_
