// The job table: the record of every job that is kept, and the indexes that make listing and
// counting quick. PURE. A record may stand for several tasks of an array (Job::tasks): indexes hold
// the first id of each record, counters count tasks. Only this class changes a job's state, queue
// and allocations, so that indexes and counters cannot drift. Indexes are B-trees of ids (about 9
// bytes a record each), the records are kept by one of pointers: a million pending jobs are to cost
// at most 1 KiB each.
#ifndef XCE_CONTROLLER_STATE_TABLES_JOB_TABLE_H_
#define XCE_CONTROLLER_STATE_TABLES_JOB_TABLE_H_

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "controller/state/tables/job_pool.h"
#include "controller/state/tables/limit_table.h"
#include "controller/state/tables/step_record.h"
#include "model/types/host.h"
#include "model/types/job.h"

namespace xce::state {

using IdSet = absl::btree_set<JobId>;
// Beyond so many users, one whose last job departs is forgotten, with what he has ever used.
inline constexpr size_t kMaxUsers = 100'000;

// The last moment at which a job with a deadline can start and still finish in time.
inline int64_t latest_start_ms(const JobSpec& spec) {
  const uint32_t min_time_s = spec.options->min_time_s;
  const int64_t time_s = min_time_s != 0 ? min_time_s : spec.time_limit_s;
  return spec.options->deadline_ms - time_s * 1000;
}

class PolicyTable;

class JobTable {
 public:
  // queues: whose pending and running counters this table keeps; must outlive it.
  explicit JobTable(std::map<std::string, Queue>* queues) : queues_(queues) {}

  // The record that stands for this id, or null.
  const Job* find(JobId id) const;
  // The heterogeneous job that has reserved this id for one of its later parts, or null.
  const Job* find_by_part(JobId id) const;
  // The record that begins with this id, to be changed as a whole. There must be one.
  Job& at(JobId id);
  // By their first ids; read them with row(). A record stays in its place in memory until it is
  // removed, but a row of a step only until close_steps().
  using Records = absl::btree_map<JobId, Job*>;
  const Job& row(const Records::value_type& entry) const {
    return entry.second != nullptr ? *entry.second : open_row(entry.first);
  }
  // The step that holds the status of this row, or null.
  const StepRecord* step_with(JobId id) const;
  // What a row of a step holds, and where. Much cheaper than making the whole row.
  struct StepPlace {
    const Step* step;
    JobId array_id;
    uint32_t array_index;
    Alloc held;  // without a host while the step waits
  };
  StepPlace place_of_row(JobId id) const;
  // Puts the rows of steps that were added, read or changed back into their records.
  void close_steps(const std::function<void()>& on_row = {});
  const Records& all() const { return jobs_; }
  // Ids below this one have been given away, whether or not their jobs are still kept.
  JobId next_id() const { return next_id_; }

  // Adds a record without allocations; its tasks or parts are given the next ids.
  Job& add(Job&& job);
  // Adds a finished record that remove() once returned. No record may have one of its IDs.
  Job& put_back(Job&& job);
  // Gives some tasks of one record, `count` of them from the id `first` on, a record of their own.
  // What is left on either side stays as it was.
  Job& take_out(JobId first, uint32_t count);
  // Removes a record of what has ended, and returns it.
  Job remove(JobId id);

  void set_state(Job& job, JobState state);
  // What one that has not ended asks for now; its user, tags and step stay.
  void set_spec(Job& job, JobSpec spec);
  void set_avoided(Job& job, AvoidedHosts avoided);
  void set_allocs(Job& job, std::vector<Alloc> allocs);
  // 0: not ended. With the modify_index of its end, which is its place among ended().
  void set_end(Job& job, int64_t end_ms);
  void add_cpu(const Job& job, uint64_t cpu_ms);

  // From a snapshot: the record as it was saved, with its id. They come by rising id, after their
  // queues' definitions; false: this one does not, or overlaps with the last one.
  bool restore(Job job);
  void restore_user(const User& user);
  void restore_counts(JobId next_id, uint64_t finished);

  struct UserRecord {
    User user;
    IdSet jobs;
  };
  const IdSet& of_state(JobState state) const { return by_state_[static_cast<size_t>(state)]; }
  // Includes the waiting jobs that name the queue as one of several, and all with a part in it.
  const IdSet& of_queue(const std::string& queue) const { return lookup(by_queue_, queue); }
  const IdSet& of_host(const std::string& host) const { return lookup(by_host_, host); }
  const IdSet& of_user(const std::string& user) const;
  const IdSet& of_account(const std::string& name) const { return lookup(by_account_, name); }
  // `term` is KEY=VALUE, or KEY for any value.
  const IdSet& of_tag(const std::string& term) const { return lookup(by_tag_, term); }
  const IdSet& of_array(JobId array) const { return lookup(by_array_, array); }
  // Commands that run or wait inside that job (JobSpec::step); or all of it that are kept.
  const IdSet& steps_of(JobId job) const { return lookup(steps_, job); }
  const IdSet& waiting_steps_of(JobId job) const { return lookup(waiting_steps_, job); }
  // Those that run and may have processors for themselves (Step::share).
  const IdSet& sharing_steps_of(JobId job) const { return lookup(sharing_steps_, job); }
  const IdSet& all_steps_of(JobId job) const { return lookup(all_steps_, job); }
  // See State::monitored_jobs().
  const IdSet& monitored() const { return monitored_; }
  const std::map<std::string, UserRecord>& users() const { return users_; }
  // Ended jobs by the entry that ended them, oldest first, and id. (Not by the time of their end: a
  // worker that was cut off tells it late, and subscribers must hear of an end before it departs.)
  const absl::btree_set<std::pair<Index, JobId>>& ended() const { return ended_; }
  // What ended() would take if no two of them shared a script or an environment: the sum of
  // bytes_of(), which does not change once a job has ended.
  // A sample sheet counts once for all ended tasks of its array.
  size_t ended_bytes() const { return ended_bytes_; }
  const std::map<std::string, uint64_t>& ended_bytes_by_user() const { return ended_by_user_; }
  static size_t bytes_of(const Job& job);
  static size_t sheet_bytes_of(const Job& job);

  // Ended jobs whose notification no scheduler has taken yet.
  IdSet& to_notify() { return to_notify_; }
  const IdSet& to_notify() const { return to_notify_; }
  // Whether an array that has asked for a notification has tasks that have not ended.
  bool notifies_later(JobId array) const { return notifying_.count(array) != 0; }

  // Waiting records that have a deadline or avoid hosts, by the earlier of latest_start_ms() and
  // the end of that, and by ID.
  const absl::btree_set<std::pair<int64_t, JobId>>& by_latest_start() const {
    return by_latest_start_;
  }

  // What the records take that have not ended.
  const JobUse& live() const { return live_; }
  uint64_t waiting() const { return waiting_; }
  // Of a holder, "queue night", "account lab" or "qos high", and there of one user; "": of all.
  // Steps do not count. Of a queue's users only each for himself.
  uint64_t waiting(const std::string& holder, const std::string& user) const;
  uint64_t unfinished(const std::string& holder, const std::string& user) const;  // the same
  // The unfinished jobs of an account and of all accounts below it.
  uint64_t unfinished_below(const std::string& account, const PolicyTable& policies) const;
  // Calls each(holder, jobs) for the waiting and for the started jobs of all accounts or QOS whose
  // names begin with `prefix`. It does not visit their users.
  template <typename Each>
  void each_total(const std::string& prefix, const Each& each) const {
    for (const auto* const counts : {&waiting_of_, &holding_of_})
      for (auto it = counts->lower_bound({prefix, ""});
           it != counts->end() && it->first.first.compare(0, prefix.size(), prefix) == 0;
           it = counts->lower_bound({it->first.first + '\0', ""}))
        each(it->first.first, it->second);
  }
  uint64_t holding() const { return holding_; }  // an allocation
  const std::array<uint64_t, kJobStates>& tasks_of_states() const { return tasks_; }
  uint64_t finished() const { return finished_; }  // ends ever

 private:
  static const IdSet& none();
  template <typename Key>
  static const IdSet& lookup(const std::map<Key, IdSet>& index, const Key& key) {
    const auto it = index.find(key);
    return it == index.end() ? none() : it->second;
  }
  template <typename Key>
  static void drop(std::map<Key, IdSet>& index, const Key& key, JobId id) {
    const auto it = index.find(key);
    if (it == index.end()) return;
    it->second.erase(id);
    if (it->second.empty()) index.erase(it);
  }
  Job& open_row(JobId id) const;
  Job& append(Job&& job);      // one that has a higher id than all others
  void enter(const Job& job);  // into all indexes
  void leave(const Job& job);
  void count_ended(const Job& job, bool add);
  void index_deadline(const Job& job, bool add);
  void index_other_queues(const Job& job, bool add);
  void count(const Job& job, JobState state, int sign);  // its tasks, in that state
  void index_step(const Job& step, JobState state, int sign);

  std::map<std::string, Queue>* queues_;
  // Reading a row of a step makes a Job of it, so these change in const functions.
  mutable JobPool pool_;
  mutable Records jobs_;  // null: the row is only in its step's record
  mutable IdSet open_rows_;
  std::map<JobId, StepRecord> step_records_;  // by the ID of the first row
  JobId next_id_ = 1;
  std::array<IdSet, kJobStates> by_state_;
  std::array<uint64_t, kJobStates> tasks_{};  // by state
  std::map<std::string, IdSet> by_queue_, by_host_, by_account_, by_tag_;
  std::map<std::string, UserRecord> users_;
  std::map<JobId, IdSet> by_array_;
  std::map<JobId, IdSet> steps_, waiting_steps_, sharing_steps_, all_steps_;  // by their job
  absl::btree_set<std::pair<Index, JobId>> ended_;
  absl::btree_set<std::pair<int64_t, JobId>> by_latest_start_;
  size_t ended_bytes_ = 0;
  std::map<std::string, uint64_t> ended_by_user_;  // the same bytes
  std::map<JobId, size_t> ended_with_sheet_;  // number of records, by array
  IdSet to_notify_, monitored_;
  std::map<JobId, int64_t> notifying_;  // tasks by array: see notifies_later()
  std::map<std::pair<std::string, std::string>, uint64_t> waiting_of_, holding_of_;  // holder, user
  uint64_t waiting_ = 0, holding_ = 0, finished_ = 0;
  JobUse live_;
  // unfinished_below() brings the totals up to date. Both maps are by account.
  mutable std::map<std::string, int64_t> account_totals_, unapplied_changes_;
  mutable uint64_t totals_tree_ = 0;  // their PolicyTable::account_tree(); 0: they are not kept
};

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_TABLES_JOB_TABLE_H_
