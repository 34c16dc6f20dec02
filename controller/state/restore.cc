#include "controller/state/restore.h"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <utility>

#include "controller/state/compat/rules.h"
#include "controller/state/operations/jobs/attempts/attempt_log.h"
#include "controller/state/operations/jobs/attempts/restored_attempts.h"
#include "controller/state/snapshot.h"
#include "controller/state/tables/token_table.h"
#include "model/codes/site.h"

namespace xce::state {
namespace {

// No cluster uses numbers faster than this. A later restore therefore skips the numbers of an
// earlier one, although it knows nothing about that one.
constexpr uint64_t kMaxJobIdsPerMs = 100, kMaxIndexesPerMs = 100, kMaxEpochsPerMs = 1;
// Most clusters stay far below this rate. It keeps the IDs within 31 bits for a backup of 13 days.
constexpr uint64_t kUsualJobIdsPerMs = 1;
constexpr int64_t kMinRatePeriodMs = 60'000;  // so that a moderate array is not a high rate
// Keeps the numbers below 2^53, so that they stay exact in JSON, even with a wrong clock.
constexpr int64_t kMaxAgeMs = int64_t{20} * 365 * 86'400'000;
constexpr int64_t kMaxTimeMs = int64_t{1} << 42;

// Whether the cluster exceeded the usual rate between the submission of this job and the backup.
bool shows_fast_job_ids(const Job& job, const SavedTotals& backup) {
  const uint64_t issued = backup.next_job - job.id;
  const int64_t period_ms = std::max(backup.now_ms - job.submit_ms, kMinRatePeriodMs);
  return issued < kRestoreJobIds &&  // otherwise an earlier restore has skipped them
         issued > kUsualJobIdsPerMs * static_cast<uint64_t>(period_ms);
}

class Restorer final : public StateBuilder {
 public:
  explicit Restorer(const RestoreOptions& how) : how_(how) {}

  void totals(const SavedTotals& from) override {
    SavedTotals totals = from;
    now_ms_ = from.now_ms;
    has_hold_flags_ = rule::kHoldFlags.holds_at(from.version);
    totals.applied = how_.index;
    marks_attempts_ = rule::kAttempts.holds_at(from.version);
    skips_at_placement_ = rule::kSkipAtPlacement.holds_at(from.version);
    restored_ms_ = std::max<int64_t>(how_.now_ms != 0 ? how_.now_ms : now_ms_, 1);
    age_ms_ = static_cast<uint64_t>(std::min(std::abs(restored_ms_ - now_ms_), kMaxAgeMs));
    totals.session_floor = how_.index;
    totals.scheduler.epoch += kRestoreEpochs + kMaxEpochsPerMs * age_ms_;
    Lineage& lineage = totals.lineage;
    const uint64_t old_id = std::exchange(lineage.cluster_id, 0);  // its data directory has the new
    if (lineage.restored_ms == 0 && from.applied >= kRestoreIndexes)
      lineage.former_ids.push_back(0);
    lineage.former_ids.push_back(old_id != 0 ? old_id : how_.backup_cluster_id);
    if (lineage.founder_id == 0) lineage.founder_id = lineage.former_ids.back();
    // A restore comes after its backup and after every earlier restore, whatever the clock says.
    lineage.restored_ms = std::max({restored_ms_, now_ms_, lineage.restored_ms + 1});
    totals.scheduler.client = ClientId();
    totals_ = totals;
    StateBuilder::totals(totals);
  }
  void job(const Job& from, bool requeue_wanted) override {
    has_fast_job_ids_ = has_fast_job_ids_ || shows_fast_job_ids(from, totals_);
    Job job = from;
    if (skips_at_placement_ && !job.spec.step && job.restores < UINT8_MAX) ++job.restores;
    if (!skips_at_placement_ && !has_hosts(job.state)) job.attempt += kRestoreAttempts;
    if (has_hosts(job.state)) {
      // One that was about to start may have started: no worker may take this for an order to.
      if (job.state == JobState::kStarting) {
        job.state = JobState::kRunning;
        // Its end is this time plus the measured run time, so a late guess would be billed.
        if (job.start_ms == 0)
          job.start_ms = std::max(job.placed_ms != 0 ? job.placed_ms : now_ms_, job.submit_ms);
        job.starts = std::max<uint16_t>(job.starts, 1);
      }
      if (!marks_attempts_) job.spec.requeue = false;
      edit_attempts(job, [this, &from](AttemptLog& log) {
        // An attempt that has its outcome ended before the restore, whatever the clocks say.
        // A clock that is behind the backup appears as a step back, which moves this time too.
        log.restored_ms = log.outcome == JobState::kPending ? std::max(restored_ms_, now_ms_)
                                                            : kEndedBeforeRestoreMs;
        log.restored_signals = from.signals;
        if (how_.hold_waiting && from.spec.requeue && !from.spec.step &&
            rule::kPausingLeases.holds_at(totals_.version))
          log.may_be_replaced = true;
      });
      job.reason = code::kRestoredRunning(how_.when);
      job.modify_index = how_.index;
    } else if (job.spec.step && is_waiting(job.state) && how_.hold_waiting) {
      job.state = JobState::kLost;
      job.why = Why::kNone;
      job.end_ms = std::max(now_ms_, job.submit_ms);
      job.reason = code::kRestoredRunning(how_.when);
      job.modify_index = how_.index;
      ++totals_.finished;
    } else if (is_waiting(job.state)) {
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
    take_job(std::move(job), requeue_wanted && marks_attempts_);
  }
  void session(const SavedSession&) override {}
  void token(const ApiToken& token) override { tokens_[{token.user, token.id}] = token; }
  void add_tokens() {
    if (rule::kRestoreRevokesTokens.holds_at(totals_.version))
      revoke_tokens_until(totals_.lineage.restored_ms, &tokens_);
    for (const auto& [key, token] : tokens_) StateBuilder::token(token);
  }
  // Stores the totals again, with the skipped job IDs and the steps that the restore has ended.
  void update_totals() {
    const uint64_t ids_per_ms = has_fast_job_ids_ ? kMaxJobIdsPerMs : kUsualJobIdsPerMs;
    totals_.lineage.skipped_ids.push_back(totals_.next_job);
    totals_.next_job += kRestoreJobIds + (how_.small_job_ids ? 0 : ids_per_ms * age_ms_);
    totals_.lineage.skipped_ids.push_back(totals_.next_job);
    StateBuilder::totals(totals_);
  }

 private:
  const RestoreOptions& how_;
  SavedTotals totals_;
  TokenTable tokens_;
  int64_t now_ms_ = 0, restored_ms_ = 0;
  uint64_t age_ms_ = 0;
  bool has_hold_flags_ = false, marks_attempts_ = false, has_fast_job_ids_ = false;
  bool skips_at_placement_ = false;
};

}  // namespace

// The second case needs a clock that is wrong now, or was wrong in an earlier restore.
Index restored_index(Index backup_index, int64_t now_ms) {
  const auto time_ms = static_cast<uint64_t>(std::clamp<int64_t>(now_ms, 0, kMaxTimeMs));
  const Index by_time = kRestoreIndexes + kMaxIndexesPerMs * time_ms;
  return time_ms != 0 && by_time > backup_index ? by_time : backup_index + kRestoreIndexes;
}

absl::StatusOr<std::unique_ptr<State>> restore(const State& old, const RestoreOptions& how) {
  Restorer restorer(how);
  old.save(restorer);
  restorer.add_tokens();
  restorer.update_totals();
  return restorer.finish();
}

}  // namespace xce::state
