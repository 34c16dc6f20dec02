// Which task of an array has which index, to pair the tasks of two arrays. PURE.
#ifndef XCE_SCHEDULER_POLICY_VIEW_ARRAY_INDICES_H_
#define XCE_SCHEDULER_POLICY_VIEW_ARRAY_INDICES_H_

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "model/types/job.h"

namespace xce::sched {

// Consecutive tasks of one array, and the tasks of another that have the same indices.
struct Pairing {
  JobId tasks = 1;
  JobId partner = 0;  // of the first of them; 0: none of them has one
  JobId stride = 1;   // between the IDs of the partners
};

class ArrayIndices {
 public:
  struct Run {  // tasks with consecutive IDs
    uint32_t tasks = 1, first_index = 0, step = 1;
  };
  using Runs = std::map<JobId, Run>;  // by first ID; they may overlap

  // Adds the tasks of a record. False if the record lacks some of its indices, as a summary may.
  static bool add_record(const Job& record, Runs* runs);

  ArrayIndices() = default;  // of a job that is not an array
  explicit ArrayIndices(const Runs& runs);

  bool empty() const { return runs_.empty(); }
  // From this task on. It covers at least one task.
  Pairing pair_with(const ArrayIndices& other, JobId task) const;

 private:
  Runs runs_;                                      // they do not overlap
  std::vector<std::pair<uint32_t, JobId>> tasks_;  // sorted by index
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_VIEW_ARRAY_INDICES_H_
