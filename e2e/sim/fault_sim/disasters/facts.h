// What really happened in a disaster run, in true time. Unlike a log, it survives every restore.
#ifndef XCE_E2E_SIM_FAULT_SIM_DISASTERS_FACTS_H_
#define XCE_E2E_SIM_FAULT_SIM_DISASTERS_FACTS_H_

#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "model/types/command.h"
#include "model/types/job.h"

namespace xce::sim::disasters {

inline constexpr uint64_t kNever = UINT64_MAX;

// The processes of a script or a step on one host.
struct Execution {
  JobId record = 0;  // the job, or the step
  std::string host;
  bool is_step = false;
  uint64_t started = 0, ended = kNever;
  bool completed = false;      // it exited with 0 without having been told to stop
  std::set<std::string> gpus;  // UUIDs
  // About SIGUSR1:
  size_t signals = 0;
  uint64_t signalled = 0;    // when the last one arrived
  bool owed_signal = false;  // one was acknowledged, and has not arrived
  // For an expired lease:
  uint64_t paused_at = kNever, paused_for = 0;  // the current pause, and the finished ones

  bool alive() const { return ended == kNever; }
  bool running() const { return alive() && paused_at == kNever; }
};

// One attempt. Its number alone does not identify it, because two clusters may use the same one.
struct Placement {
  JobId job = 0;
  uint32_t number = 0;  // its ID
  uint32_t count = 0;   // its XCE_ATTEMPT
  uint64_t cluster_id = 0;
  JobSpec spec;
  std::vector<std::string> hosts;
  uint64_t placed = 0, released = kNever;
  std::deque<Execution> executions;
  // A cluster has taken over in which this attempt does not run, so its worker may kill it.
  bool disowned = false;
  bool of_empty_cluster = false;
  uint64_t forgotten = kNever;  // when a backup was restored that is older than this attempt
  bool lost_host = false;       // one of its hosts was cut off, or has changed its data directory

  std::string name() const;
  const Execution* script() const;  // null if it has not started
  bool alive() const;
};

// One job. Names are unique, except that the runs of a recurring job share theirs.
struct JobFacts {
  uint64_t created = 0;
  std::deque<Placement> placements;
  uint64_t asked_to_run = 0;  // when a user last sent a release or a requeue
  bool asked_to_stop = false;
  size_t signals_sent = 0;

  bool alive() const;
};

// A request about a job that has no answer yet.
struct OpenRequest {
  JobId job = 0;
  JobAction action = JobAction::kKill;
  uint32_t signal = 0;

  // Notes what the request may do to a job with its ID.
  void count_for(JobFacts* facts, uint64_t now) const;
};

// Whether a restore has suspended the job or step until a user resumes it.
inline bool awaits_resume(const Job& record) {
  return record.attempts->may_be_replaced && record.desired == Desired::kSuspend &&
         has_hosts(record.state);
}

struct Facts {
  using Key = std::pair<std::string, JobId>;  // the name and the ID

  // Steps count as part of their job.
  JobFacts& of(const Job& job) { return jobs[{job.spec.name, job.id}]; }
  // The newest placement of the attempt that this job or step belongs to, or null.
  Placement* placement_of(const Job& record);
  std::vector<Placement*> placements();

  std::map<Key, JobFacts> jobs;
  std::map<std::string, JobSpec> submitted;  // by name
  std::vector<JobId> acknowledged;           // the IDs that users were given
  std::set<JobId> ids;                       // of all jobs and steps that ever existed
  std::list<OpenRequest> open_requests;
};

}  // namespace xce::sim::disasters

#endif  // XCE_E2E_SIM_FAULT_SIM_DISASTERS_FACTS_H_
