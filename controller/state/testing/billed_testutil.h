// A cluster in which alice's jobs are charged to the account lab.
#ifndef XCE_CONTROLLER_STATE_TESTING_BILLED_TESTUTIL_H_
#define XCE_CONTROLLER_STATE_TESTING_BILLED_TESTUTIL_H_

#include <cstdint>
#include <optional>
#include <string>

#include "controller/state/testing/attempts_testutil.h"

namespace xce::state {

class BilledCluster : public AttemptCluster {
 public:
  static constexpr int64_t kHourMs = 3'600'000, kDayMs = 24 * kHourMs;

  BilledCluster() : AttemptCluster(2, since(kVersion06)) {
    time_ms = 20'000 * kDayMs;
    boot("n1");
    boot("n2");
    put_account("lab");
    put_account("lab", "alice");
  }

  // A job of one CPU runs on n1.
  JobId start_one(uint32_t time_limit_s = 0, const Recovery& recovery = {}) {
    JobSpec spec = job_with(false, recovery);
    spec.time_limit_s = time_limit_s;
    return start(spec, {"n1"});
  }
  void finish(JobId id, uint64_t wall_ms, JobState outcome = JobState::kCompleted) {
    end(id, outcome, outcome == JobState::kFailed ? 1 : 0, {0, 0, wall_ms});
  }

  void step_clock(int64_t by_ms) {
    Entry entry;
    entry.time_ms = time_ms += by_ms;
    entry.clock_offset_ms = state.ledger().head().clock_offset_ms + by_ms;
    applied = state.apply(++index, entry);
  }
  // No primary serves for this long. The hosts have not joined the new one yet.
  void outage(int64_t ms) {
    Entry entry;
    entry.time_ms = time_ms += ms;
    entry.clock_offset_ms = state.ledger().head().clock_offset_ms;
    entry.serving_since_ms = time_ms - entry.clock_offset_ms;
    applied = state.apply(++index, entry);
  }

  uint64_t budget_s(const std::string& resource = "cpu") const {
    return used_seconds(used_of(state.policies().at("account lab")), resource);
  }
  LedgerRow ledger_row(const LedgerQuery& query = {}) const {
    std::optional<LedgerKey> position;
    const LedgerPage page = read_ledger(state.ledger(), query, time_ms, &position, Viewer());
    return page.rows.empty() ? LedgerRow() : page.rows[0];
  }
  uint64_t ledger_s(const LedgerQuery& query = {}) const {
    return used_seconds(ledger_row(query).used, "cpu");
  }
};

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_TESTING_BILLED_TESTUTIL_H_
