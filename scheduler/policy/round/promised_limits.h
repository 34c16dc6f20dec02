// The parts of limits that jobs with a promise need at the time of that promise. PURE.
#ifndef XCE_SCHEDULER_POLICY_ROUND_PROMISED_LIMITS_H_
#define XCE_SCHEDULER_POLICY_ROUND_PROMISED_LIMITS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "scheduler/policy/placement/selector.h"
#include "scheduler/policy/round/candidate.h"

namespace xce::sched {

// In all methods, an `ends_ms` of 0 means that the end is not known.
class PromisedLimits {
 public:
  // Adds its work to `looks`. Both must outlive it.
  PromisedLimits(const View& view, int64_t now_ms, size_t* looks)
      : view_(view), now_ms_(now_ms), looks_(*looks) {}

  // Only the first such job of each limit counts, and none that only reserved hosts could run.
  void add(const Candidate& job, const Where& where, const Selection& hosts, int64_t starts_ms);
  // Whether a job that gets these hosts would leave too little of a limit to an earlier one.
  // Refusal::time_ms is then that job's end, if it is known.
  Refusal refusal_of(const Candidate& job, const std::vector<Share>& hosts, int64_t from_ms,
                     int64_t ends_ms);
  // The permitted job does get them.
  void use(const ClassKey& key, const std::vector<Share>& hosts, int64_t ends_ms);
  // The same for a job that gets them once its victims have left.
  void claim(const ClassKey& key, const std::vector<Share>& hosts, int64_t ends_ms);

 private:
  struct Promised {
    Candidate job;
    JobUse use;
    int64_t starts_ms = 0;
    // By limited holder: what other jobs use at that time. It takes a look at all running jobs, so
    // it is filled only when the present use would be too much.
    std::map<Holder, Use> used;
    bool is_counted = false;
  };
  struct Claimed {
    JobUse use;
    int64_t ends_ms = 0;
  };

  std::vector<Share> fewest_of(const ClassKey& key, const Where& where,
                               const std::vector<Share>& hosts) const;
  void count_staying_jobs(Promised* promised);
  // The promises whose limits a job of this class shares, and that it would outlast.
  std::set<size_t> met_by(const ClassKey& key, int64_t ends_ms) const;
  // Adds the job to those of the sums that it counts against.
  void add_use(const ClassKey& key, const JobUse& use, std::map<Holder, Use>* sums) const;
  Limit limit_beside(const Promised& promised, const std::map<Holder, Use>& sums) const;

  const View& view_;
  const int64_t now_ms_;
  size_t& looks_;
  std::vector<Promised> promised_;
  std::map<Holder, size_t> first_of_;  // in promised_
  std::map<Holder, std::vector<Claimed>> claimed_;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_ROUND_PROMISED_LIMITS_H_
