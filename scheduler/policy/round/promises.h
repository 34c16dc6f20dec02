// The hosts and licenses that one round sets aside for waiting jobs (placement/backfill.h). PURE.
//
// Jobs are of one kind if they need the same sorts of generic resources and licenses. A job with a
// promise is first, for its kind, on all hosts that could run it. A later job gets a promise of its
// own if it can run on the remaining hosts. Otherwise it is behind an earlier job, and moves up when
// that job starts. So every job comes to have a promise, and a uniform cluster has one per kind.
//
// If a job can preempt others once some running jobs have ended, that time and those hosts are its
// promise. Where guarantees can take that right away again, it also keeps the one without victims.
//
// A promise is distant if it waits for a reservation to end. Its hosts can be promised again, to a
// job that will have left them by then.
#ifndef XCE_SCHEDULER_POLICY_ROUND_PROMISES_H_
#define XCE_SCHEDULER_POLICY_ROUND_PROMISES_H_

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "scheduler/policy/placement/backfill.h"
#include "scheduler/policy/round/candidate.h"
#include "scheduler/policy/round/claims.h"
#include "scheduler/policy/round/promised_limits.h"

namespace xce::sched {

// The first way to make room for a job before a time. Adds its work to `looks`.
using FindLaterRoom = std::function<std::optional<Preemption>(
    const Candidate& job, const Where& where, int64_t before_ms, size_t* looks)>;

class Promises {
 public:
  // Promises after the first are made until they have cost max_looks looks at hosts. Searches
  // for victims get as many of their own. After that, promises count on no victims.
  Promises(const View& view, int64_t now_ms, size_t max_looks, PromisedLimits* limits,
           FindLaterRoom find_later_room)
      : view_(view),
        now_ms_(now_ms),
        looks_left_(max_looks),
        victim_looks_left_(max_looks),
        limits_(*limits),
        find_later_room_(std::move(find_later_room)) {}

  // The job has found no room. Call it in the order of the jobs.
  void add(const Candidate& job, Where where) { waiting_.push_back({job, std::move(where)}); }
  // The same for a job whose start without victims is planned elsewhere.
  void add_preemptor(const Candidate& job, Where where) {
    waiting_.push_back({job, std::move(where), true});
  }
  // Makes the promises for the jobs added so far. A promise costs a look at the future of each host,
  // so call it only when a later job has found room. The first promise is charged to `looks`. False:
  // max_looks was reached before it, so nothing may start.
  bool settle(size_t* looks, size_t max_looks);
  // Sets the job's licenses aside until an unknown time, if it could use them now.
  void keep_licenses(const Candidate& job, const Where& where);
  // The same for a job that is about to start.
  void book_licenses(const Candidate& job);

  JobId first() const { return promises_.empty() ? 0 : promises_.front().job.id; }
  // Whether the job cannot run without hosts on which an earlier job is first.
  bool is_behind(const ClassKey& key, const Where& where);
  // The earlier job that a start now would delay if it ends at ends_ms (0: unknown), or 0.
  JobId blocker_on(const HostSlot& host, const Need& need, int64_t ends_ms, Turn turn,
                   const std::vector<const JobRecord*>& victims = {}) const;
  JobId blocker_of_licenses(const Candidate& job, int64_t ends_ms) const;  // the job must have some
  // The permitted job does start.
  void use(const ClassKey& key, const std::vector<Share>& hosts, int64_t ends_ms);

 private:
  struct Waiting {
    Candidate job;
    Where where;
    bool only_with_victims = false;
  };
  struct Made {
    Candidate job;
    Promise promise;
    bool has_licenses = false;  // false: it has none, or they are in kept_licenses_
    bool is_distant = false;
  };
  using Kind = std::string;

  static Kind kind_of(const ClassKey& key);
  bool waits(const Candidate& job) const;
  JobId keeper_of_licenses(const Candidate& job) const;
  bool is_open(const std::vector<bool>& taken, const HostSlot& host) const;
  const std::vector<const HostSlot*>& open_hosts(const ClassKey& key, const Where& where);
  void make(const Waiting& waiting);
  bool make_with_victims(const Waiting& waiting, const Where& where, int64_t before_ms);
  void take_hosts(const Where& where, Made* made);
  void spend(size_t looks) { looks_left_ -= std::min(looks, looks_left_); }

  const View& view_;
  const int64_t now_ms_;
  size_t looks_left_;
  size_t victim_looks_left_;
  PromisedLimits& limits_;
  const FindLaterRoom find_later_room_;
  std::vector<Waiting> waiting_;
  std::deque<Made> promises_;
  std::vector<std::vector<Made*>> promised_;  // by HostSlot::number
  std::map<Kind, std::vector<bool>> taken_;   // the hosts on which a job is first, likewise
  std::map<std::pair<NameId, Kind>, std::vector<const HostSlot*>> open_;  // the others, by queue
  std::vector<Candidate> kept_licenses_;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_ROUND_PROMISES_H_
