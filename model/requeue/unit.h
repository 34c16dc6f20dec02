// Finds the jobs that a requeue repeats as a unit: the selected ones and all that depend on them,
// but none whose dependencies could not be met, or that the job which submitted them replaces.
// See docs/internals/requeues.md. PURE.
#ifndef XCE_MODEL_REQUEUE_UNIT_H_
#define XCE_MODEL_REQUEUE_UNIT_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "model/requeue/ancestry.h"
#include "model/types/command.h"

namespace xce::requeue {

struct Unit {
  std::vector<JobId> selected;
  // The dependents that run again, and one task of each record that already waits for the unit.
  std::vector<JobId> downstream;
  std::vector<JobEffect> left_out;
  uint64_t finished = 0;             // how many jobs of the unit have ended
  uint64_t without_environment = 0;  // and how many have lost their environment in the history
};

class UnitFinder {
 public:
  // `dependents`: the records among which to look for downstream jobs.
  UnitFinder(const std::vector<Job>& selected, const std::vector<Job>& dependents, ReadJobs read);

  // Leaves out jobs that the controllers would refuse.
  void exclude(const JobEffect& refusal);
  // `by_filter`: the caller has not named the jobs. One that never started and depends on the unit
  // then counts as downstream, because the changes for the jobs that failed are not meant for it.
  absl::StatusOr<Unit> find(bool by_filter = false);
  // Of a job in the unit.
  const Job& record_of(JobId id) const { return *tasks_.at(id).record; }

 private:
  struct Task {
    const Job* record;
    uint32_t index;
  };
  struct Array {
    std::map<uint32_t, JobId> tasks;  // by index
    std::vector<JobId> unsuccessful;
    bool is_alive = false;
  };
  // What one dependency of one task refers to: a job, or all tasks of an array, or nothing known.
  struct Input {
    JobId job = 0;
    JobId array = 0;
  };

  void learn(const std::vector<Job>& records, std::vector<JobId>* ids);
  absl::Status read_inputs(const Job& record);
  Input input_of(const Dependency& dependency, const Task& task) const;
  void include(JobId id);
  bool may_follow_unit(const Job& record) const;
  bool follows_unit(const Task& task) const;
  absl::Status add_downstream();
  // Why the dependency could never be met; empty if it can.
  CodedText obstacle(const Dependency& dependency, JobId id) const;
  JobId failure_outside_unit(JobId array) const;
  // These return whether they have found one.
  bool leave_out_hopeless();
  absl::StatusOr<bool> leave_out_replaced(bool by_filter);
  void leave_out(JobId id, Effect effect, CodedText why);
  std::string label_of(JobId id) const;

  const ReadJobs read_;
  std::map<JobId, Job> records_;  // by first ID
  std::map<JobId, Task> tasks_;
  std::map<JobId, JobId> first_tasks_;  // by array
  std::map<JobId, Array> arrays_;       // those that have been read whole
  std::set<const Job*> with_inputs_;    // whose inputs have been read
  Ancestry ancestry_;
  std::set<JobId> selected_;
  std::vector<JobId> dependents_;
  std::vector<JobEffect> refusals_;

  // Of the current search:
  std::set<JobId> excluded_;
  std::vector<JobEffect> left_out_;
  std::set<JobId> unit_, unit_arrays_;
  std::map<const Job*, JobId> waiting_;
  mutable std::map<JobId, JobId> failures_;  // failure_outside_unit(), by array
};

}  // namespace xce::requeue

#endif  // XCE_MODEL_REQUEUE_UNIT_H_
