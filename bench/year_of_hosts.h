// A generated year of hosts, recorded in the ledger's books as the state machine records them.
#ifndef XCE_BENCH_YEAR_OF_HOSTS_H_
#define XCE_BENCH_YEAR_OF_HOSTS_H_

#include <cstdint>

#include "controller/state/ledger/books.h"
#include "controller/state/ledger/host_history.h"

namespace xce::bench {

// The hosts are in 20 queues, in each of which the load and the outages change every hour. Returns
// their CPU seconds.
uint64_t record_year(uint32_t hosts, state::LedgerSpan year, state::Books* books,
                     state::HostHistory* history);

}  // namespace xce::bench

#endif  // XCE_BENCH_YEAR_OF_HOSTS_H_
