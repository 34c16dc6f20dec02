// Answers a LedgerQuery for any book but usage, one page at a time. PURE.
#ifndef XCE_CONTROLLER_STATE_LEDGER_READ_BOOKS_H_
#define XCE_CONTROLLER_STATE_LEDGER_READ_BOOKS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "controller/state/ledger/books.h"
#include "controller/state/ledger/host_history.h"
#include "model/types/access.h"
#include "model/types/host_names.h"

namespace xce::state {

inline constexpr size_t kMaxLedgerIntervals = 400;

struct BookQuery {
  const LedgerQuery& query;  // its lists are sorted
  const HostNames& hosts;    // query.hosts
  int64_t now_ms;
};

// `position` has the names of the page's first key, or is empty for the first page. Afterwards it
// is that of the next page, or empty after the last one. Neither it nor the page names anything
// that is hidden from the viewer.
LedgerPage read_tallies(const Books& books, const BookQuery& asked, const Viewer& viewer,
                        std::vector<std::string>* position);
// The periods that overlap the query's, whole. They are public, like the hosts.
LedgerPage read_host_periods(const Books& books, const HostHistory& history, const BookQuery& asked,
                             std::vector<std::string>* position);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_LEDGER_READ_BOOKS_H_
