// Whether what a job waits for has happened. PURE.
#ifndef XCE_SCHEDULER_POLICY_VIEW_DEPENDENCIES_H_
#define XCE_SCHEDULER_POLICY_VIEW_DEPENDENCIES_H_

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "model/types/job.h"
#include "scheduler/policy/view/ranges.h"

namespace xce::sched {

// What is known of a job that others depend on.
struct JobFate {
  bool known = false;  // false: there is no such job (any more)
  bool alive = false;
  bool started = false;                 // at least once
  bool unasked = false;                 // the controllers are yet to be asked
  JobState state = JobState::kPending;  // its end
  JobId array_id = 0;                   // of its array
  int64_t start_ms = 0, end_ms = 0;  // 0: not yet, or not known
  friend bool operator==(const JobFate& a, const JobFate& b) {
    return std::tie(a.known, a.alive, a.started, a.unasked, a.state, a.array_id) ==
           std::tie(b.known, b.alive, b.started, b.unasked, b.state, b.array_id);
  }
};

enum class DependencyVerdict : uint8_t { kMet, kWaits, kNever, kUnasked };

// How one dependency stands, given the fate of its job.
DependencyVerdict judge(const Dependency& dependency, const JobFate& fate);
// When a dependency that is met is over, with its delay.
int64_t due_ms(const Dependency& dependency, const JobFate& fate);
// The words for a dependency that is not met.
CodedText dependency_words(const Dependency& dependency, DependencyVerdict verdict,
                           const JobFate& fate);

// What is known of an array as a whole, beyond its tasks that are alive. A dependency on its ID
// means all of them: it has started when all have, ended when all have, and
// succeeded when all did.
struct ArrayFate {
  uint32_t alive = 0, unstarted = 0;      // tasks; those that never started are alive, too
  JobState worst = JobState::kCompleted;  // the end of a task that did not complete
  int64_t start_ms = 0, end_ms = 0;       // the latest that were heard of
  std::optional<JobFate> followed;        // by which its followers were last judged
  bool has_no_indices = false;            // the ID is not an array's, or its tasks are not known
  bool own_id = false;                    // Job::own_array_id
  bool asked = false;                     // since when no end has been forgotten
  bool whole = false;  // also what ended before this scheduler came is in `worst`
};
JobFate fate_of_array(JobId id, const ArrayFate& array);

// What a submission's waiting tasks wait for, and how each of these dependencies stands now. The
// records of the tasks share it.
class Waits {
 public:
  // `partners`: arrays for whose tasks those with the same indices wait, one by one. any: one of the
  // dependencies is enough.
  Waits(uint64_t number, std::vector<Dependency> dependencies, std::vector<JobId> partners,
        bool any);

  uint64_t number() const { return number_; }  // tells it from others
  const std::vector<Dependency>& dependencies() const { return dependencies_; }
  const std::vector<JobId>& partners() const { return partners_; }
  bool any() const { return any_; }
  bool delayed() const { return delayed_; }  // some have a delay
  // Each new reason sends the job's whole record to all subscribers. So the reason of a job with a
  // long list does not follow the progress of its dependencies.
  bool is_long() const { return dependencies_.size() > kLongList; }
  // How the dependency at this place stands now. True when that changed what told() says.
  bool set(uint32_t place, DependencyVerdict verdict);
  // The one that decides, and that people are told of: the first that can never be met, else the
  // first that is not met yet. Null: all are met. In a long list, one that can never be met is not
  // replaced by another.
  const Dependency* told() const;
  DependencyVerdict verdict() const;

  absl::btree_set<JobId> records;  // first ids of those that wait with it

 private:
  static constexpr uint32_t kNone = UINT32_MAX;
  static constexpr size_t kLongList = 100;
  uint32_t told_place() const;

  const uint64_t number_;
  const std::vector<Dependency> dependencies_;
  const std::vector<JobId> partners_;
  const bool any_;
  bool delayed_ = false;
  std::vector<DependencyVerdict> verdicts_;
  absl::btree_set<uint32_t> unmet_, never_;  // places
  uint32_t told_never_ = kNone;              // one of never_
};

// One dependency of a list. It is small because a million of them may exist.
struct WaitsPlace {
  Waits* waits = nullptr;
  uint32_t place = 0;

  friend bool operator<(const WaitsPlace& a, const WaitsPlace& b) {
    return a.waits != b.waits ? a.waits->number() < b.waits->number() : a.place < b.place;
  }
};

// A job that others wait for.
struct Target {
  const JobFate& fate_for(const Dependency& dependency) const {
    return dependency.one_task ? task_fate : fate;
  }

  JobFate fate;       // by which they were judged
  JobFate task_fate;  // the same, but of the first task if the ID is an array's
  absl::btree_set<WaitsPlace> waits;
};

// Ended jobs whose fate may still matter: those that waiting jobs refer to, and the newest few
// thousand. An entry stands for all tasks of a record.
class EndedJobs {
 public:
  struct Entry {
    uint32_t tasks = 1;
    JobFate fate;
    Index modify_index = 0;
    bool in_ring = false;
  };
  static constexpr size_t kRing = 4096;

  // Replaces what was known of these ids.
  void put(JobId first, uint32_t tasks, const JobFate& fate, Index modify_index);
  // The entry that stands for this id, or null.
  const Entry* find(JobId id) const;
  // The first id after this one from which on something else is known; at most `limit`.
  JobId next_edge(JobId id, JobId limit) const { return sched::next_edge(entries_, id, limit); }
  void erase(JobId first, JobId end);
  const std::map<JobId, Entry>& entries() const { return entries_; }
  // While frozen nothing is forgotten (state is being taken, and stale rows of ended jobs may still
  // come).
  void set_frozen(bool frozen);

  // The target that this dependency refers to from now on; made with no fate when it is new.
  Target* refer(Waits* waits, uint32_t place);
  void unrefer(Waits& waits);
  // The same for its partners.
  void follow(Waits* waits);
  using Followers = std::map<JobId, absl::btree_map<uint64_t, Waits*>>;  // by array, then number
  const Followers& followers() const { return followers_; }
  // Jobs that others wait for.
  std::map<JobId, Target>& targets() { return targets_; }
  const std::map<JobId, Target>& targets() const { return targets_; }

 private:
  using Entries = std::map<JobId, Entry>;  // by first id
  void split_at(JobId id);
  void trim();
  void let_go(Entries::iterator entry);

  Entries entries_;
  std::deque<JobId> ring_;
  std::map<JobId, Target> targets_;
  Followers followers_;
  bool frozen_ = false;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_VIEW_DEPENDENCIES_H_
