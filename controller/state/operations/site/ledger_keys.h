// The line of the ledger to which a job belongs. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_SITE_LEDGER_KEYS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_SITE_LEDGER_KEYS_H_

#include "controller/state/tables/tables.h"

namespace xce::state {

inline LedgerKey ledger_key_of(const Tables& tables, const JobSpec& spec) {
  LedgerKey key{spec.account, spec.user, spec.queue};
  // Without accounts, users can invent names. Those must not use up the lines of other users.
  const auto& lines = tables.ledger.lines();
  if (lines.size() >= kMaxLedgerLines / 2 && !key.account.empty() && lines.count(key) == 0 &&
      tables.policies.account(key.account) == nullptr)
    key.account = kLedgerOther;
  return key;
}

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_SITE_LEDGER_KEYS_H_
