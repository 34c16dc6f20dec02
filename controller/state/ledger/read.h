// Answers a LedgerQuery, one page at a time. PURE.
#ifndef XCE_CONTROLLER_STATE_LEDGER_READ_H_
#define XCE_CONTROLLER_STATE_LEDGER_READ_H_

#include <cstdint>
#include <optional>

#include "controller/state/ledger/ledger.h"
#include "model/types/access.h"
#include "model/types/ledger.h"

namespace xce::state {

// The rows of a bounded number of lines, from the key in `position` on, or from the first line if
// it is empty. Afterwards `position` is that of the next page, or empty after the last one.
// Neither the rows nor the position name anything that is hidden from the viewer.
LedgerPage read_ledger(const Ledger& ledger, const LedgerQuery& query, int64_t now_ms,
                       std::optional<LedgerKey>* position, const Viewer& viewer);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_LEDGER_READ_H_
