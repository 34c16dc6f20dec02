#include "controller/state/upgrade_0_1.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "common/base/check.h"
#include "controller/state/compat/release_0_1.h"
#include "controller/state/snapshot.h"

namespace xce::state {
namespace {

bool can_share_a_record(const Job& job) {
  return job.array_id != 0 && is_waiting(job.state) && job.starts == 0;
}

// Everything in which 0.1 let two waiting tasks of an array differ, except id and modify_index.
auto properties_of(const Job& job) {
  return std::tie(job.array_id, job.state, job.attempt, job.reason.text(), job.eligible_ms,
                  job.spec.name, job.spec.queue, job.spec.priority, job.spec.time_limit_s);
}

class Upgrader final : public StateBuilder {
 public:
  void totals(const SavedTotals& from) override {
    SavedTotals totals = from;
    totals.version = kFirstVersion;
    // Sessions have other ids from now on. A write that 0.1 may have applied must not pass for new.
    totals.session_floor = std::max(from.session_floor, from.applied);
    StateBuilder::totals(totals);
  }

  void job(const Job& job, bool requeue_wanted) override {
    if (record_ && can_share_a_record(job) && job.id == record_->id + indices_.size() &&
        properties_of(job) == properties_of(*record_)) {
      record_->modify_index = std::max(record_->modify_index, job.modify_index);
      indices_.push_back(job.array_index);
      return;
    }
    close_record();
    if (!can_share_a_record(job)) return take_job(job, requeue_wanted);
    record_ = job;
    indices_ = {job.array_index};
  }

  // A message is worded by the release that computed it, so it depends on the snapshot point.
  void session(const SavedSession& from) override {
    std::map<uint64_t, Result> results = *from.results;
    for (auto& [seq, result] : results)
      result.message = result.status == 0 ? "" : "refused before the upgrade from release 0.1";
    SavedSession session = from;
    session.results = &results;
    StateBuilder::session(session);
  }

  // Adds the record that is being collected, if there is one.
  void close_record() {
    if (!record_) return;
    if (indices_.size() > 1) {
      record_->tasks = static_cast<uint32_t>(indices_.size());
      record_->indices = TaskIndices(indices_);
    }
    take_job(*std::exchange(record_, std::nullopt), false);
  }

 private:
  std::optional<Job> record_;
  std::vector<uint32_t> indices_;  // of record_'s tasks
};

}  // namespace

void upgrade_from_0_1(State* state) {
  if (state->version() != kVersion01) return;
  Upgrader upgrader;
  state->save(upgrader);
  upgrader.close_record();
  const auto upgraded = upgrader.finish();
  if (!upgraded.ok()) abort_because(upgraded.status().ToString().c_str());
  state->swap(**upgraded);
}

}  // namespace xce::state
