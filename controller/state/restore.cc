#include "controller/state/restore.h"

#include <algorithm>
#include <utility>

#include "controller/state/compat/rules.h"
#include "controller/state/snapshot.h"
#include "libxce/codes/site.h"

namespace xce::state {
namespace {

class Restorer final : public StateBuilder {
 public:
  explicit Restorer(const RestoreOptions& how) : how_(how) {}

  void totals(const SavedTotals& from) override {
    SavedTotals totals = from;
    now_ms_ = from.now_ms;
    has_hold_flags_ = rule::kHoldFlags.holds_at(from.version);
    totals.applied = how_.index;
    totals.next_job += kRestoreJobIds;
    totals.session_floor = how_.index;
    totals.scheduler.epoch += kRestoreEpochs;
    totals.scheduler.client = ClientId();
    totals_ = totals;
    StateBuilder::totals(totals);
  }
  void job(const Job& from, bool) override {
    Job job = from;
    if (has_hosts(job.state)) {
      // One that was about to start may have started: no worker may take this for an order to.
      if (job.state == JobState::kStarting) {
        job.state = JobState::kRunning;
        if (job.start_ms == 0) job.start_ms = std::max(now_ms_, job.submit_ms);
        job.starts = std::max<uint16_t>(job.starts, 1);
      }
      job.spec.requeue = false;
      job.reason = code::kRestoredRunning(how_.when);
      job.modify_index = how_.index;
    } else if (job.spec.step && is_waiting(job.state) && how_.hold_waiting) {
      job.state = JobState::kLost;
      job.why = Why::kNone;
      job.end_ms = std::max(now_ms_, job.submit_ms);
      job.attempt += kRestoreAttempts;
      job.reason = code::kRestoredRunning(how_.when);
      job.modify_index = how_.index;
      ++totals_.finished;
    } else {
      job.attempt += kRestoreAttempts;
      if (is_waiting(job.state)) {
        const bool may_start =
            job.state == JobState::kPending || (job.awaits_earlier_run && !job.user_hold);
        if (how_.hold_waiting && may_start) {
          job.user_hold = has_hold_flags_;
          job.state = JobState::kHeld;
          job.eligible_ms = 0;
          job.reason = code::kRestoredHeld(how_.when);
        }
        job.modify_index = how_.index;
      }
    }
    take_job(std::move(job), false);
  }
  void session(const SavedSession&) override {}
  // Stores the totals again, with the steps that the restore has ended.
  void update_totals() { StateBuilder::totals(totals_); }

 private:
  const RestoreOptions& how_;
  SavedTotals totals_;
  int64_t now_ms_ = 0;
  bool has_hold_flags_ = false;
};

}  // namespace

absl::StatusOr<std::unique_ptr<State>> restore(const State& old, const RestoreOptions& how) {
  Restorer restorer(how);
  old.save(restorer);
  restorer.update_totals();
  return restorer.finish();
}

}  // namespace xce::state
