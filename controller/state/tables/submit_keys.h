// Submit keys: two submissions of one user with one key are one submission. PURE.
// A key lives as long as a job that it made is kept in the state, and then for another kKeyKeepMs,
// unless more than kMaxOrphans such keys are kept: then the oldest go of the users with the most.
//
// Of a key only a hash is kept, beside its user's name: there is one for every waiting job. Two keys
// of one user do not meet by chance, and a user who finds two that do harms nobody else.
#ifndef XCE_CONTROLLER_STATE_TABLES_SUBMIT_KEYS_H_
#define XCE_CONTROLLER_STATE_TABLES_SUBMIT_KEYS_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>

#include "controller/state/tables/hash_ordered_map.h"
#include "common/base/hash.h"
#include "model/types/job.h"

namespace xce::state {

inline constexpr int64_t kKeyKeepMs = 3600 * 1000;
inline constexpr size_t kMaxOrphans = 1000000;

class SubmitKeys {
 public:
  struct Made {
    JobId job = 0;       // the first one
    uint32_t count = 0;  // tasks
    uint32_t kept = 0;   // of those, still in the job table
    uint64_t body_hash = 0;
  };
  struct Orphan {  // no job of it is in the job table any more
    int64_t removed_ms = 0;
    std::string user;
    Hash128 key;
  };
  const Made* find(const std::string& user, const std::string& key) const;
  void add(const JobSpec& spec, JobId job, uint32_t count);
  void job_removed(const JobSpec& spec, uint32_t tasks, int64_t now_ms);
  void expire(int64_t now_ms);

  using Keys = HashOrderedMap<Made>;
  const std::map<std::string, Keys>& all() const { return made_; }                       // by user
  const std::map<std::string, std::deque<Orphan>>& orphans() const { return orphans_; }  // by user

  // From a snapshot, in the order of all() and of orphans().
  void restore(const std::string& user, const Hash128& key, const Made& made);
  void restore_orphan(Orphan orphan);
  // New keys get the hash of release 0.1, and the orphans of all users share one queue, as there.
  void use_rules_of_0_1() { is_0_1_ = may_have_0_1_ = true; }

 private:
  // Leaves each user at most so many; the sum.
  size_t expire(int64_t now_ms, size_t most_of_one);

  std::map<std::string, Keys> made_;
  std::map<std::string, std::deque<Orphan>> orphans_;  // oldest first
  bool is_0_1_ = false;
  bool may_have_0_1_ = false;  // keys with the hash of release 0.1
};

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_TABLES_SUBMIT_KEYS_H_
