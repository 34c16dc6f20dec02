// Reads and corrections of the usage ledger. client.capnp documents the fields. PURE.
#ifndef XCE_MODEL_TYPES_LEDGER_H_
#define XCE_MODEL_TYPES_LEDGER_H_

#include <cstdint>
#include <string>
#include <vector>

#include "model/types/members.h"
#include "model/types/policy.h"

namespace xce {

struct LedgerQuery {
  XCE_MEMBERS(LedgerQuery);
};

struct UsageChange {
  XCE_MEMBERS(UsageChange);
};

struct LedgerCorrection {
  XCE_MEMBERS(LedgerCorrection);
};

struct LedgerRow {
  XCE_MEMBERS(LedgerRow);
};

struct TallyRow {
  XCE_MEMBERS(TallyRow);
};

struct TallyInterval {
  XCE_MEMBERS(TallyInterval);
};

struct HostPeriod {
  XCE_MEMBERS(HostPeriod);
};

struct LedgerPage {
  XCE_MEMBERS(LedgerPage);
};

}  // namespace xce

#endif  // XCE_MODEL_TYPES_LEDGER_H_
