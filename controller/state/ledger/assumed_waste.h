// Stores a LedgerWaste in a tally of kAssumedLosses, so that a late result can take it back. PURE.
#ifndef XCE_CONTROLLER_STATE_LEDGER_ASSUMED_WASTE_H_
#define XCE_CONTROLLER_STATE_LEDGER_ASSUMED_WASTE_H_

#include <string>
#include <vector>

#include "controller/state/ledger/books.h"

namespace xce::state {

// Appends the amounts for Books::count().
void append_waste(const LedgerWaste& waste, std::vector<TimeUsed>* amounts);
LedgerWaste waste_in(const Tally& tally);
bool is_waste_column(const std::string& name);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_LEDGER_ASSUMED_WASTE_H_
