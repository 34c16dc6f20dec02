// Finds the entries of all hosts' Host::unfenced by job and by name. It is derived from the hosts,
// and not part of a snapshot. PURE.
#ifndef XCE_CONTROLLER_STATE_TABLES_UNFENCED_INDEX_H_
#define XCE_CONTROLLER_STATE_TABLES_UNFENCED_INDEX_H_

#include <cstddef>
#include <cstdint>
#include <set>
#include <utility>

#include "model/types/host.h"

namespace xce::state {

class UnfencedIndex {
 public:
  void add(const UnfencedRun& run) {
    attempts_.insert({run.job, run.attempt});
    names_.insert({run.name_hash, run.job});
  }
  // The run must have been added.
  void remove(const UnfencedRun& run) {
    attempts_.erase(attempts_.find({run.job, run.attempt}));
    names_.erase(names_.find({run.name_hash, run.job}));
  }

  size_t size() const { return attempts_.size(); }
  bool has(JobId job, uint32_t attempt) const {
    return attempts_.find({job, attempt}) != attempts_.end();
  }
  bool has(JobId job) const { return job != 0 && first_from(job) == job; }
  // The job with the lowest ID from this one on, or 0.
  JobId first_from(JobId job) const {
    const auto first = attempts_.lower_bound({job, 0});
    return first == attempts_.end() ? 0 : first->first;
  }
  // The job with the highest ID below `below` that has this name hash, or 0.
  JobId newest_named(uint64_t name_hash, JobId below) const {
    auto after = names_.lower_bound({name_hash, below});
    if (after == names_.begin()) return 0;
    --after;
    return after->first == name_hash ? after->second : 0;
  }

 private:
  std::multiset<std::pair<JobId, uint32_t>> attempts_;
  std::multiset<std::pair<uint64_t, JobId>> names_;
};

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_TABLES_UNFENCED_INDEX_H_
