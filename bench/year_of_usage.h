// A generated year of jobs, charged to a ledger as the state machine charges them.
#ifndef XCE_BENCH_YEAR_OF_USAGE_H_
#define XCE_BENCH_YEAR_OF_USAGE_H_

#include <cstdint>

#include "controller/state/ledger/ledger.h"

namespace xce::bench {

// Charges the jobs of 500 users in 50 accounts and two queues, and returns their CPU seconds. All
// jobs start and end within `year`.
uint64_t charge_year(uint64_t jobs, state::LedgerSpan year, state::Ledger* ledger);

}  // namespace xce::bench

#endif  // XCE_BENCH_YEAR_OF_USAGE_H_
