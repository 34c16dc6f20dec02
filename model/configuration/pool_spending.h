// What a pool has cost, and what its spending limits still allow. Days and months are in UTC. PURE.
#ifndef XCE_MODEL_CONFIGURATION_POOL_SPENDING_H_
#define XCE_MODEL_CONFIGURATION_POOL_SPENDING_H_

#include <cstdint>
#include <vector>

#include "absl/numeric/int128.h"
#include "model/types/coded_text.h"
#include "model/types/pool.h"

namespace xce {

// The pool's status with its host time and costs brought up to that time.
PoolStatus status_at(const Pool& pool, int64_t now_ms);

inline bool has_spending_limit(const Pool& pool) {
  return pool.daily_limit_micros != 0 || pool.monthly_limit_micros != 0;
}
// Why the limits are invalid, or nothing.
CodedText check_spending_limits(const Pool& pool);

// Whether the pool has given up its hosts until the end of the day or month.
bool is_exhausted(const PoolStatus& status, int64_t now_ms);

struct Allowance {
  uint32_t hosts = UINT32_MAX;  // including those that the pool has
  int64_t renewal_ms = 0;  // the end of the day or month that decides this; 0: there is no limit
};
// How many hosts the limits cover from now until they have joined and been stopped again.
Allowance allowance_to_start(const Pool& pool, int64_t now_ms);
// How many they cover while their jobs have `grace_s` to end, and the hosts are then stopped. The
// pool's join timeout bounds that grace period.
Allowance allowance_to_run(const Pool& pool, int64_t now_ms, uint32_t grace_s);

// The money that a pool's hosts will need, in this and the next day and month. A host that runs
// "until" a time is then stopped, which costs the reserve. INT64_MAX: it runs for ever.
class Commitments {
 public:
  Commitments(const Pool& pool, int64_t now_ms);

  void add(int64_t until_ms);
  // Whether the limits cover all hosts that were added.
  bool are_covered() const;
  // Whether `count` hosts can run until `until_ms` instead of `added_ms`, which is 0 for new ones.
  bool covers(uint32_t count, int64_t added_ms, int64_t until_ms) const;

 private:
  struct Period {
    int64_t from_ms, until_ms;
    absl::int128 left_host_ms;
  };
  int64_t host_ms_in(const Period& period, int64_t until_ms) const;

  int64_t stop_ms_;
  std::vector<Period> periods_;
};

}  // namespace xce

#endif  // XCE_MODEL_CONFIGURATION_POOL_SPENDING_H_
