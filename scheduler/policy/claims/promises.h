// Decides which waiting jobs get a promise, which other schedulers call a backfill reservation.
// PURE.
//
// With conservative backfill, the first jobs all get one. Otherwise only the first job on each set
// of hosts does (open_hosts.h). A job with several queues keeps only its earliest.
//
// If a job can preempt others once some running jobs have ended, that time and those hosts are its
// promise. Where guarantees can take that right away again, it also keeps the one without victims.
//
// A promise is distant if it waits for a reservation to end. Its hosts can be promised again, to a
// job that will have left them by then.
#ifndef XCE_SCHEDULER_POLICY_CLAIMS_PROMISES_H_
#define XCE_SCHEDULER_POLICY_CLAIMS_PROMISES_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <vector>

#include "scheduler/policy/claims/claim_table.h"
#include "scheduler/policy/claims/open_hosts.h"

namespace xce::sched {

class Schedule;

// The first way to make room for a job before a time.
using FindLaterVictims = std::function<std::optional<Proposal>(
    const Candidate& job, const Where& where, int64_t before_ms)>;

class Promises {
 public:
  // Both must outlive it. Once searches have cost `most_work` units, later jobs get no promise.
  Promises(View* view, Schedule* schedule, bool plans_all, size_t most_work,
           FindLaterVictims find_victims)
      : view_(*view),
        schedule_(*schedule),
        plans_all_(plans_all),
        most_work_(most_work),
        find_victims_(std::move(find_victims)),
        open_hosts_(*view) {}

  // The job has found no room. Call it in the order of the jobs.
  void add(const Candidate& job, Where where) { waiting_.push_back({job, std::move(where)}); }
  // Makes the promises for the jobs added so far. Each costs work on every host, so call it only
  // when a later job has found room.
  void settle();
  // Makes one at once, for conservative backfill. True: its time is known.
  bool plan(const Candidate& job, const Where& where);
  // The same for a job that a limit refuses. It gets a promise only if that limit is free again when
  // it has hosts, or by the time of its last promise. A job that backfills could otherwise end the
  // very promise that it has obeyed.
  void add_limited(const Candidate& job);

  // The first job that has one, or 0.
  JobId first() const;
  // 0: the job has no promise in its own queue, its time is unknown, or it may lose a host.
  int64_t latest_start_ms(JobId id) const;
  // Whether the job cannot run without hosts on which an earlier job is first.
  bool is_behind(const ClassKey& key, const Where& where);
  // See OpenHosts::sizes().
  std::vector<HostSize> open_sizes(const ClassKey& key) { return open_hosts_.sizes(key, &work_); }
  void count_work(size_t work) { work_ += work; }
  size_t work() const { return work_ + work_of_limited_; }

 private:
  struct Waiting {
    Candidate job;
    Where where;
    bool is_limited = false;
  };

  void settle_one(const Waiting& waiting);
  // `earlier_ms` is the time of the job's promise in the last pass, or 0.
  void settle_limited(const Waiting& waiting, int64_t earlier_ms);
  int64_t hosts_free_ms(const Waiting& waiting);
  Where open_to(const Candidate& job, const Where& where);
  void make(const Waiting& waiting, const Where& among, int64_t earlier_ms);
  void record(const Waiting& waiting, const Proposal& way);
  bool has_licenses_to_spare(const Candidate& job) const;
  void keep_licenses(const Waiting& waiting);

  View& view_;
  Schedule& schedule_;
  const bool plans_all_;
  const size_t most_work_;
  const FindLaterVictims find_victims_;
  std::deque<Waiting> waiting_;
  bool is_settling_ = false, has_searched_ = false;
  size_t work_ = 0, work_of_limited_ = 0;
  OpenHosts open_hosts_;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_CLAIMS_PROMISES_H_
