// What became of each job: what its hosts really ran, and which requests about it were accepted.
// The programs and LogObserver write it, and the checks read it.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_HISTORY_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_HISTORY_H_

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "model/stream/stop_kind.h"
#include "model/types/job.h"

namespace xce::sim {

// The exit code of a script that fails because another of its hosts lost power.
inline constexpr int kPeerDiedExitCode = 99;
// That of a script that fails because one of its GPUs has.
inline constexpr int kGpuFailedExitCode = 98;

// The processes of a script or a step on one host. Times are true times; 0: not yet.
struct Execution {
  JobId record = 0;  // the job, or the step
  std::string host;
  uint64_t started = 0, ended = 0;
  uint64_t stopped_for = 0;  // until it last continued
  uint64_t stopped_at = 0;
  uint64_t signalled = 0;  // when it first got a signal
  std::optional<int> exit_code;
  stream::StopKind stop = stream::StopKind::kNone;  // see Program::stop_begins()
  bool noticed = false;                             // see Program::notice_begins()
  bool got_sigterm = false, was_killed = false;
  bool is_step = false, stopped = false, was_stopped = false, hangs = false;
  std::map<std::string, uint32_t> gpus;  // the cards that it opened, and its part of each in ppm
  std::function<void()> crash;           // set while a script runs that fails with its GPUs

  bool alive() const { return ended == 0; }
  bool running() const { return alive() && !stopped; }
};

struct AttemptFacts {
  JobId job = 0;
  uint32_t number = 0;  // its ID
  uint32_t count = 0;   // its XCE_ATTEMPT
  JobSpec spec;
  std::vector<std::string> hosts;
  std::map<std::string, std::string> gpus;  // the host of each card, by UUID
  uint64_t cpus = 0;
  uint64_t uncharged = 0;  // the length of an administrator's pauses
  std::deque<Execution> executions;
  std::set<std::string> epilogs_owed;             // by these hosts
  std::set<std::string> epilogs_ended;            // on these
  std::map<std::string, uint64_t> prologs_ended;  // when each host's last one did
  bool prolog_failed = false;
  bool skipped_step = false;  // its script went on after a stop had ended or refused its step
  // From the log.
  uint64_t placed = 0, stop_ordered = 0, cancelled = 0, released = 0;
  uint64_t decided = 0;  // when it began to wait for epilogs, or else was released
  uint32_t shortest_limit_s = 0, longest_limit_s = 0;
  // How often and how long an administrator has stopped its clock, and since when it is stopped.
  uint64_t clock_stops = 0, clock_stopped_for = 0, clock_stopped_at = 0;
  bool requeued = false, signalled = false, suspended = false;
  std::vector<int> signals_sent;  // by users, in the order of the log
  size_t signals_received = 0;    // by its script
  uint64_t signal_owed_since = 0;
  bool notice_ended = false;       // by the controllers, while its script may have been running
  bool reservation_ended = false;  // or was removed
  bool host_set_down = false;      // by an administrator

  const Execution* script() const {
    const auto found = std::find_if(executions.begin(), executions.end(),
                                    [](const Execution& each) { return !each.is_step; });
    return found == executions.end() ? nullptr : &*found;
  }
  const Execution* any_alive() const {
    const auto found = std::find_if(executions.begin(), executions.end(),
                                    [](const Execution& each) { return each.alive(); });
    return found == executions.end() ? nullptr : &*found;
  }
  std::string name() const { return absl::StrCat("attempt ", number, " of job ", job); }
};

struct JobFacts {
  Job record;  // as the log last had it
  std::map<uint32_t, AttemptFacts> attempts;
  uint64_t changed = 0;  // when it last became pending, or a request changed it
  // Orders that were accepted and have not been lifted.
  bool user_hold = false, admin_hold = false, admin_suspension = false, admin_kill = false;
  uint32_t given_back = 0;        // placements whose launch failed
  std::vector<int> signals_owed;  // those that the last one got
  bool has_steps = false;         // in any attempt so far
  bool released_early = false;    // by a user, while it waited for its previous run
  bool touched_by_admin = false;  // who is exempt from most rules of admission

  AttemptFacts* open_attempt() {
    return attempts.empty() || attempts.rbegin()->second.released != 0 ? nullptr
                                                                       : &attempts.rbegin()->second;
  }
};

// What the simulated provider knows about one key.
struct InstanceFacts {
  std::string key_prefix, host;
  std::vector<std::string> settings;  // of its pool; calls with other settings do not find it
  uint64_t created = 0, listed_from = 0, ended = 0;
  bool start_called = false, stopping = false;
  bool has_machine = false;  // the ComputeHost of its name is this instance
  std::string notice;        // for `list`
  uint64_t stray_since = 0;  // when a restore or an administrator took its record away

  bool exists() const { return created != 0 && ended == 0; }
};

struct History {
  std::map<std::string, InstanceFacts> instances;  // by key
  uint64_t stop_delayed = 0;  // when a fault of the provider last kept an instance on record
  // The most CPU seconds that the newest entry has charged kAccount for the boots of hosts.
  uint64_t boot_cpu_s = 0;
  std::map<JobId, JobFacts> jobs;  // each task of an array; no steps
  // The job and attempt inside which a client runs, by Clients::client_of_write().
  std::map<uint64_t, std::pair<JobId, uint32_t>> clients_in_jobs;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_HISTORY_H_
