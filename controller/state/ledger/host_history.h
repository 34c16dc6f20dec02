// The conditions that each host has been in, also after its removal. PURE.
#ifndef XCE_CONTROLLER_STATE_LEDGER_HOST_HISTORY_H_
#define XCE_CONTROLLER_STATE_LEDGER_HOST_HISTORY_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "model/types/host.h"
#include "model/types/ledger.h"

namespace xce::state {

// Of those that have ended, the oldest are deleted.
inline constexpr size_t kMaxPeriodsPerHost = 500, kMaxHostPeriods = 250'000;

HostCondition condition_of(const Host& host);

class HostHistory {
 public:
  // Each host's periods, oldest first. Only the last one can be open.
  const std::map<std::string, std::vector<HostPeriod>>& all() const { return periods_; }
  size_t size() const { return size_; }
  // The latest end of a period that was deleted for the bound on all hosts, or 0.
  int64_t deleted_until_ms() const { return deleted_until_ms_; }

  // Begins a period, unless the host's open one still describes it.
  void record(const Host& host, int64_t now_ms, size_t max_periods = kMaxHostPeriods);
  // Ends the host's open period, if it has one.
  void end(const std::string& host, int64_t now_ms);

  // From a snapshot. False: the periods are malformed.
  void restore(int64_t deleted_until_ms) { deleted_until_ms_ = deleted_until_ms; }
  bool restore(std::vector<HostPeriod> periods);

 private:
  void delete_oldest(const std::string& host);

  std::map<std::string, std::vector<HostPeriod>> periods_;
  int64_t deleted_until_ms_ = 0;
  size_t size_ = 0;                                        // derived, like the next one
  std::set<std::pair<int64_t, std::string>> oldest_ends_;  // of each host that has an ended period
};

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_LEDGER_HOST_HISTORY_H_
