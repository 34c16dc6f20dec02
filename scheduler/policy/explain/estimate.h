// When each waiting job may start, for people to read. PURE.
//
// In two steps, so that the view need not be locked for long: gather_outlook copies what matters,
// estimate_starts works on the copy. The first jobs in line are planned host by host, as
// conservative backfill would; those behind them are put in their order into one pool of cpus,
// which takes little time a job however many wait (Smith, Taylor and Foster, "Using run-time
// predictions to estimate queue wait times", 1999). Waiting tasks of an array that are one record
// have one estimate, of their first; in the pool they take as many lanes as can run at once, at
// most 64, each for its share of them.
//
// A job runs as long as its time limit allows; without one as long as its user's jobs usually do;
// when nothing is known, an hour.
#ifndef XCE_SCHEDULER_POLICY_EXPLAIN_ESTIMATE_H_
#define XCE_SCHEDULER_POLICY_EXPLAIN_ESTIMATE_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "libxce/model/request.h"
#include "scheduler/policy/round/ranking.h"
#include "scheduler/policy/view/view.h"

namespace xce::sched {

struct EstimateLimits {
  size_t exact_jobs = 500;       // planned host by host, at most
  size_t host_budget = 300'000;  // exact jobs times hosts, at most; and looks at hosts
  int64_t unknown_run_ms = 3'600'000;
};

// What bounds the jobs that run at once, beyond hosts: the quota of one holder (accounts.h).
struct RunLimit {
  uint32_t most = 0;
  std::vector<int64_t> ends_ms;  // of the jobs that count against it now
};

// What the estimates are made of.
struct Outlook {
  int64_t now_ms = 0;
  std::vector<HostSlot> hosts;  // usable; a job without a known end has a likely one
  HostSlot licenses;
  struct Class {  // jobs that are alike
    Standing standing;
    Requeued requeued;
    Demand asks;
    Where where;
    int64_t run_ms = 0;
    int64_t from_ms = 0;         // when its reservation begins
    std::vector<size_t> limits;  // places in `limits`
    JobId array_id = 0;
    bool possible = true;  // hosts can run it, and its queue starts jobs
  };
  std::vector<Class> classes;
  std::vector<RunLimit> limits;
  struct Waiting {
    JobId job = 0;
    uint32_t tasks = 1;
    uint32_t cls = 0;
  };
  std::vector<Waiting> ready;
  struct Blocked {
    Waiting job;
    JobId array_id = 0;
    JobId waits_for = 0;
    bool whole_array = false;  // waits_for stands for an array
    bool for_its_start = false;
    int64_t from_ms = 0;  // of a job that waits for a time instead
  };
  std::vector<Blocked> blocked;  // those that wait for a time, then by id
  struct Time {
    uint32_t tasks = 1;
    int64_t ms = 0;
  };
  std::map<JobId, JobId> arrays;           // of ready jobs that belong to one, when somebody waits
  std::map<JobId, Time> ends;              // of running jobs, when somebody waits
  std::map<JobId, int64_t> array_ends_ms;  // the latest of its running tasks
};

// With a further job, kFurtherJob, of the class `further` if that is not null: the last to come.
Outlook gather_outlook(const View& view, int64_t now_ms, const EstimateLimits& limits,
                       const ClassKey* further = nullptr);
inline constexpr JobId kFurtherJob = UINT64_MAX - 1;

// Where and when a waiting job, or one task of an array, is expected to run.
struct PlannedStart {
  JobId job = 0;
  int64_t start_ms = 0, end_ms = 0;
  std::vector<std::string> hosts;
};

// Jobs of which a time is known, in no order; the others can never start as things are, or wait for
// such a job. `planned`, unless null, receives the starts that were planned host by host.
std::vector<Estimate> estimate_starts(Outlook outlook, const EstimateLimits& limits,
                                      std::vector<PlannedStart>* planned = nullptr);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_EXPLAIN_ESTIMATE_H_
