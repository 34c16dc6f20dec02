// Which records wait for which jobs, the fates of those jobs and of arrays, and which fates the
// controllers must be asked for. PURE.
#ifndef XCE_SCHEDULER_POLICY_VIEW_DEPENDENCY_TRACKER_H_
#define XCE_SCHEDULER_POLICY_VIEW_DEPENDENCY_TRACKER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "absl/container/btree_set.h"
#include "scheduler/policy/view/array_indices.h"
#include "scheduler/policy/view/dependencies.h"
#include "scheduler/policy/view/job_record.h"

namespace xce::sched {

class DependencyTracker {
 public:
  // The owner of the records.
  class Listener {
   public:
    virtual ~Listener() = default;
    // The verdict on the record's dependencies may have changed.
    virtual void reconsider(JobRecord* record) = 0;
    // A record that reaches over this ID must become two, of which the second begins with it.
    virtual void split_at(JobId id) = 0;
  };

  // Both must outlive it.
  DependencyTracker(JobRecords* records, Listener* listener)
      : jobs_(*records), listener_(*listener) {}

  void wait_for(JobRecord* record, const Job& job);
  void wait_for(JobRecord* record, std::vector<Dependency> dependencies,
                std::vector<JobId> partners, bool any);
  void wait_no_more(JobRecord* record);
  // Splits a new record where the tasks that it waits for one by one differ.
  void follow_partners(JobRecord* record);
  // Adds (1) or subtracts (-1) the record's tasks in its array.
  void count_tasks(const JobRecord& record, int by);
  void put_ended(JobId first, JobId end, const JobFate& fate, Index modify_index);
  // These jobs are alive, and some of them were not.
  void put_revived(JobId first, JobId end, JobId array_id);
  // Tasks of the array have vanished, and how they ended is not known.
  void lose_tasks(JobId array_id) {
    if (array_id != 0) arrays_[array_id].whole = false;
  }
  void note_own_id(JobId array_id) { arrays_[array_id].own_id = true; }
  // The first task of the array with this ID, or else the job with it.
  JobId first_task(JobId id) const;
  void fates_changed(JobId first, JobId end);
  void fate_changed(JobId id);
  void set_retaking(bool retaking) {
    retaking_ = retaking;
    ended_.set_frozen(retaking);
  }

  // Jobs that waiting jobs depend on and of which nothing is known. Each is returned once: ask for
  // them, then put each or mark it as unknown, or call ask_again() if the request failed. For an
  // array, put a task that ended without completing, if there is one, and then call
  // set_array_told().
  std::vector<JobId> take_unasked();
  void set_array_told(JobId array_id);
  void ask_again(const std::vector<JobId>& ids) { unasked_.insert(ids.begin(), ids.end()); }
  // The same for the indices of the arrays whose tasks are paired. Each needs put_indices(), with
  // empty ones if there is no such array, or ask_for_indices() if the request failed.
  std::vector<JobId> take_unasked_indices();
  void put_indices(JobId array_id, ArrayIndices indices);
  void ask_for_indices(JobId array_id) { unasked_indices_.insert(array_id); }
  bool has_unasked() const { return !retaking_ && !(unasked_.empty() && unasked_indices_.empty()); }

  // What is known of ended jobs and of arrays, for a copy of the view.
  struct History {
    std::map<JobId, EndedJobs::Entry> ended;
    std::map<JobId, ArrayFate> arrays;
    std::map<JobId, std::shared_ptr<const ArrayIndices>> indices;
  };
  History history() const { return {ended_.entries(), arrays_, indices_}; }
  void set_history(History history);

  bool is_blocked(const JobRecord& record) const;
  // Also fills `which` and `fate` with the dependency that decides.
  DependencyVerdict verdict(const JobRecord& job, Dependency* which, JobFate* fate) const;
  int64_t due_ms(const JobRecord& record) const;
  bool knows(JobId id) const { return find(id) != nullptr || ended_.find(id) != nullptr; }
  const EndedJobs& ended() const { return ended_; }
  uint64_t steps() const { return steps_; }  // how often a dependency was judged

 private:
  const JobRecord* find(JobId id) const {
    const auto it = place_of(jobs_, id);
    return it == jobs_.end() ? nullptr : &it->second;
  }
  JobFate fate_of(JobId id) const;
  JobFate fate_of_task(JobId id) const;
  void judge_again(Waits* waits, uint32_t place, const JobFate& fate);
  DependencyVerdict correspond(const JobRecord& record, JobId task, Dependency* which,
                               JobFate* fate) const;
  const ArrayIndices* indices_of(JobId array_id) const;  // null: not asked for yet
  std::optional<Pairing> pairing(const JobRecord& record, JobId task, JobId array_id) const;
  JobId follow_stretch(const JobRecord& record, JobId first, JobId end, JobId array_id);
  void judge_followers(JobId array_id);
  void judge_followers_if_changed(JobId array_id);
  void partners_changed(JobId first, JobId end);
  void split_by_partners(JobId first, JobId end);
  void ask_for_ends_again(JobId array_id);
  void sweep_arrays();

  JobRecords& jobs_;
  Listener& listener_;
  EndedJobs ended_;
  std::map<JobId, ArrayFate> arrays_;
  std::map<JobId, std::shared_ptr<const ArrayIndices>> indices_;  // of some of arrays_; not empty
  absl::btree_set<JobId> unasked_, unasked_indices_;
  size_t sweep_at_ = 4096;   // arrays
  uint64_t last_waits_ = 0;  // number
  uint64_t steps_ = 0;
  bool retaking_ = false;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_VIEW_DEPENDENCY_TRACKER_H_
