// Decides which waiting jobs get a promise: a claim at a later time (claims.h). PURE.
//
// With conservative backfill, the first jobs all get one. Otherwise only the first job on each set
// of hosts does (open_hosts.h).
//
// If a job can preempt others once some running jobs have ended, that time and those hosts are its
// promise. Where guarantees can take that right away again, it also keeps the one without victims.
//
// A promise is distant if it waits for a reservation to end. Its hosts can be promised again, to a
// job that will have left them by then.
#ifndef XCE_SCHEDULER_POLICY_ROUND_PROMISES_H_
#define XCE_SCHEDULER_POLICY_ROUND_PROMISES_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "scheduler/policy/round/candidate.h"
#include "scheduler/policy/round/claims.h"
#include "scheduler/policy/round/open_hosts.h"
#include "scheduler/policy/round/sweep_part.h"

namespace xce::sched {

class Schedule;

// The first way to make room for a job before a time. Adds its work to `looks`.
using FindLaterVictims = std::function<std::optional<Proposal>(
    const Candidate& job, const Where& where, int64_t before_ms, size_t* looks)>;

class Promises {
 public:
  // All must outlive it.
  Promises(const View& view, int64_t now_ms, Schedule* schedule, SweepPart* sweep,
           FindLaterVictims find_victims)
      : view_(view),
        now_ms_(now_ms),
        schedule_(*schedule),
        sweep_(*sweep),
        find_victims_(std::move(find_victims)),
        open_hosts_(view) {}

  // The job has found no room. Call it in the order of the jobs.
  void add(const Candidate& job, Where where) { waiting_.push_back({job, std::move(where)}); }
  // Makes the promises for the jobs added so far. A promise costs a look at the future of each host,
  // so call it only when a later job has found room. False: the round is paused.
  bool settle();
  // Makes one at once, for conservative backfill. True: its time is known.
  bool plan(const Candidate& job, const Where& where);

  // The jobs that have one.
  const std::vector<Candidate>& jobs() const { return jobs_; }
  JobId first() const { return first_; }
  size_t size() const { return latest_starts_ms_.size(); }
  // 0: the job has no promise, its time is unknown, or a host has not joined the primary.
  int64_t latest_start_ms(JobId id) const;
  // Whether the job cannot run without hosts on which an earlier job is first.
  bool is_behind(const ClassKey& key, const Where& where);
  // See OpenHosts::sizes().
  std::vector<HostSize> open_sizes(const ClassKey& key, size_t* looks) {
    return open_hosts_.sizes(key, looks);
  }

  // The job is about to start, so its licenses must stay free.
  void book_licenses(const Candidate& job);
  // The earlier job for which the free licenses are kept, or 0.
  JobId keeper_of_licenses(const Candidate& job) const;

 private:
  struct Waiting {
    Candidate job;
    Where where;
  };

  bool waits(const Candidate& job) const;
  void settle_one(const Waiting& waiting);
  bool renew(const Waiting& waiting, const KeptClaims& kept);
  Where open_to(const Candidate& job, const Where& where);
  bool make(const Waiting& waiting, const Where& among);
  bool make_with_victims(const Waiting& waiting, const Where& among, int64_t before_ms);
  void record(const Waiting& waiting, const Proposal& way);
  void remember(const Candidate& job, const Selection& hosts);
  void keep_licenses(const Candidate& job, const Where& where);

  const View& view_;
  const int64_t now_ms_;
  Schedule& schedule_;
  SweepPart& sweep_;
  const FindLaterVictims find_victims_;
  std::deque<Waiting> waiting_;
  bool is_settling_ = false, has_searched_ = false;
  bool plans_all_ = false;
  OpenHosts open_hosts_;
  JobId first_ = 0;
  std::map<JobInQueue, int64_t> latest_starts_ms_;
  std::vector<Candidate> jobs_, kept_licenses_;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_ROUND_PROMISES_H_
