// Measures how one request affects the controllers and their other clients. I/O; one thread, and
// another for the other client.
#ifndef XCE_BENCH_TURN_WATCH_H_
#define XCE_BENCH_TURN_WATCH_H_

#include <functional>
#include <string>

#include "absl/status/status.h"
#include "bench/growth_site.h"

namespace xce::bench::growth {

// Runs `request`, which returns when its effect is complete, and adds a row with the longest turn
// of any controller's consensus thread, the elections, and the longest wait of another client.
// The site needs Shape::is_watched.
absl::Status watch_turns(Run* run, Site& site, const std::string& what,
                         const std::function<absl::Status()>& request);

}  // namespace xce::bench::growth

#endif  // XCE_BENCH_TURN_WATCH_H_
