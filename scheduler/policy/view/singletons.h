// Which job of the same name and user a singleton job waits for. The tasks of an array count as one
// job. PURE.
#ifndef XCE_SCHEDULER_POLICY_VIEW_SINGLETONS_H_
#define XCE_SCHEDULER_POLICY_VIEW_SINGLETONS_H_

#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "scheduler/policy/view/job_record.h"

namespace xce::sched {

class Singletons {
 public:
  // Every record that is alive is added, whether or not it is a singleton.
  void add(const JobRecord& record) { by_name_.insert({record.name_key, record.id}); }
  void remove(const JobRecord& record) { by_name_.erase({record.name_key, record.id}); }
  // The record has entered, or is about to leave, its place.
  void enter(const JobRecord& record);
  void leave(const JobRecord& record);

  // The job that this one waits for, or 0.
  JobId first_of_name(const JobRecord& record) const;
  // The records to judge again after a job of this name has changed.
  std::vector<JobId> affected(uint64_t name_key);

 private:
  using Key = std::pair<uint64_t, JobId>;  // the name, and the ID of the job or its array
  struct Waiting {
    std::set<JobId> records;
    bool blocked = false;  // when they were last judged together
  };
  static Key key_of(const JobRecord& record) {
    return {record.name_key, record.array_id != 0 ? record.array_id : record.id};
  }
  JobId blocker_of(const Key& key) const;

  absl::btree_set<std::pair<uint64_t, JobId>> by_name_;
  std::set<std::pair<Key, JobId>> placed_singletons_;  // those that hold hosts
  std::map<Key, Waiting> waiting_;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_VIEW_SINGLETONS_H_
