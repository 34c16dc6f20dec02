// A fixture for scenarios in which jobs are submitted one by one, with a round after each.
#ifndef XCE_SCHEDULER_POLICY_SCENARIO_TESTUTIL_H_
#define XCE_SCHEDULER_POLICY_SCENARIO_TESTUTIL_H_

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "scheduler/policy/policy_testutil.h"

namespace xce::sched {

class Scenario : public testing::Test {
 protected:
  static constexpr uint32_t kMinute = 60, kHour = 3600, kDay = 86'400;

  struct Ask {
    uint32_t cpus = 1, time_s = kHour;
    std::string queue = "default", account;
    std::vector<Gres> gres;
  };

  Scenario() {
    s.queue("default");
    s.queue("low").priority = -10;
    s.queue("low").preemptible = true;
    s.tell_queues();
  }

  // The scheduler learns of the job at the next settle().
  Job& submit(const Ask& ask) {
    Job& job = s.job(next_id_++, ask.cpus);
    job.spec.time_limit_s = ask.time_s;
    job.spec.queue = ask.queue;
    job.spec.account = ask.account;
    job.spec.gres = ask.gres;
    untold_.push_back(job.id);
    return job;
  }
  template <typename Change>
  JobId submit(const Ask& ask, Change change) {
    return s.options(submit(ask).id, ask.cpus, change).id;
  }
  JobId submit_array(const Ask& ask, uint32_t tasks) {
    Job& job = submit(ask);
    job.array_id = job.id;
    job.tasks = tasks;
    next_id_ += tasks - 1;
    return job.id;
  }
  // Submits a job that must start at once, on this host if one is named.
  JobId run(const Ask& ask, const std::string& host = "") {
    const JobId id = submit(ask, [&host](JobOptions& options) { options.wanted_hosts = host; });
    settle();
    EXPECT_TRUE(runs(id)) << "job " << id;
    return id;
  }
  bool runs(JobId id) { return s.jobs.at(id).state == JobState::kRunning; }

  // Runs rounds until they decide nothing. Victims keep running until release_victims().
  void settle() {
    for (const JobId id : std::exchange(untold_, {})) s.tell(id);
    for (bool goes_on = true; goes_on;) {
      const Plan round = run_pass(&s.view, s.now_ms, limits);
      for (const Dispatch& dispatch : round.dispatches) s.accept(dispatch);
      for (const Eviction& eviction : round.evictions) victims.push_back(eviction.job);
      goes_on = round.more || round.has_decisions();
    }
  }
  // Settles, and requeues victims until there are no more.
  void release_victims() {
    for (settle(); released_ < victims.size(); settle()) {
      for (; released_ < victims.size(); ++released_) {
        Job& job = s.jobs.at(victims[released_]);
        job.state = JobState::kPending;
        job.allocs.clear();
        job.start_ms = 0;
        s.tell(job.id);
      }
    }
  }

  template <typename Change>
  void account(const std::string& name, Change change) {
    Policy policy;
    policy.association.account = name;
    change(policy.association);
    s.put(policy);
  }

  Story s;
  PassOptions limits;
  std::vector<JobId> victims;

 private:
  JobId next_id_ = 1;
  std::vector<JobId> untold_;
  size_t released_ = 0;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_SCENARIO_TESTUTIL_H_
