// Processes of jobs that nobody watches any more: part of supervisor.h.
//
// A job's processes are found by the mark in their environment, whatever else was lost: the data
// directory, or the shepherd. Those that cleared their environment are found by their cgroup.
#include <signal.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include <set>

#include "worker/agent/clock.h"
#include "worker/agent/supervisor.h"
#include "worker/shepherd/job_cgroup.h"
#include "worker/shepherd/process_tree.h"
#include "worker/shepherd/shepherd.h"

namespace xce::worker {
namespace {

constexpr int64_t kOrderlyMs = 7000;  // more than a shepherd takes from TERM to KILL
constexpr int64_t kKillMs = 2000;
constexpr useconds_t kPauseUs = 10000;

}  // namespace

// At start, before anything is launched or told: ends the jobs of this data directory that it knows
// nothing of (it was removed while they ran). They were given up, or will be: two of one job must
// not run.
void Supervisor::end_orphans() {
  std::set<std::string> told;
  std::set<pid_t> asked;
  const int64_t begin_ms = monotonic_ms();
  for (;;) {
    const int64_t passed_ms = monotonic_ms() - begin_ms;
    bool any = false;
    for (const MarkedProcess& process : marked_processes(options_.data_dir)) {
      Key key;
      if (parse_dir_name(process.job_dir_name, &key.job, &key.attempt)) {
        absl::MutexLock lock(&lifecycle_mutex_);
        const LocalJob* job = lifecycle_.find(key);
        if (job != nullptr && job->phase != Phase::kEnded) continue;
      }
      any = true;
      if (told.insert(process.job_dir_name).second)
        spdlog::warn(
            "killing orphaned job {} (process {}): this worker's data directory has no record of "
            "it",
            process.job_dir_name, process.pid);
      const pid_t shepherd = shepherd_above(process.pid, options_.data_dir);
      if (shepherd == 0 || passed_ms > kOrderlyMs) {
        kill_process(process);
      } else if (asked.insert(shepherd).second) {
        // It takes the whole job along.
        signal_process(shepherd, SIGTERM,
                       [&] { return shepherd_above(process.pid, options_.data_dir) == shepherd; });
      }
    }
    if (!any) break;
    if (passed_ms > kOrderlyMs + kKillMs) {
      spdlog::error("some orphaned job processes could not be killed; find them with ps");
      break;
    }
    usleep(kPauseUs);
  }
}

void Supervisor::kill_process(const MarkedProcess& process) const {
  signal_process(process.pid, SIGKILL,
                 [&] { return mark_of(process.pid, options_.data_dir) == process.job_dir_name; });
}

std::vector<std::string> Supervisor::cgroups_of(Key key) const {
  const ShepherdSpec spec = store_.read_spec(key).value_or(ShepherdSpec());
  const CgroupName name = cgroup_name(options_.data_dir, dir_name(key.job, key.attempt), spec);
  const bool spec_is_gone = spec.job.id == 0;
  std::vector<std::string> cgroups = spec_is_gone ? options_.jobs.cgroups : spec.cgroups;
  for (std::string& dir : cgroups)
    dir += "/" + name.job + (name.step.empty() ? "" : "/" + name.step);
  return cgroups;
}

// At start, after the jobs have been adopted: removes the directories of jobs that have ended.
void Supervisor::adopt_private_tmp() {
  for (const PrivateTmp::Entry& entry : private_tmp_.scan()) {
    bool runs = false;
    {
      absl::MutexLock lock(&lifecycle_mutex_);
      const LocalJob* const job = lifecycle_.find(entry.job);
      runs = job != nullptr && job->phase != Phase::kEnded;
    }
    if (runs) continue;
    if (entry.script_is_elsewhere) {
      step(Found{entry.job, Phase::kElsewhere});  // the next join shows whether it still runs
    } else {
      private_tmp_.remove(entry.job);
    }
  }
}

// Jobs whose shepherds are dead go too, also those of their processes that left their sessions. A
// process that waits for a file server may take long to end: called each turn, this waits for none.
void Supervisor::end_vanishing() {
  if (vanishing_.empty() || monotonic_ms() < next_kill_ms_) return;
  next_kill_ms_ = monotonic_ms() + kPauseUs / 1000;
  std::set<std::string> left;
  for (const MarkedProcess& process : marked_processes(options_.data_dir)) {
    Key key;
    if (!parse_dir_name(process.job_dir_name, &key.job, &key.attempt) || vanishing_.count(key) == 0)
      continue;
    left.insert(process.job_dir_name);
    kill_process(process);
  }
  for (const auto& [key, vanishing] : vanishing_) {
    for (const std::string& cgroup : vanishing.cgroups)
      if (kill_cgroup(cgroup)) left.insert(dir_name(key.job, key.attempt));
  }
  const int64_t now_ms = monotonic_ms();
  std::vector<Event> gone;
  for (auto it = vanishing_.begin(); it != vanishing_.end();) {
    const auto& [key, vanishing] = *it;
    if (now_ms < vanishing.until_ms && left.count(dir_name(key.job, key.attempt)) != 0) {
      ++it;
      continue;
    }
    gone.push_back(Vanished{key, wall_ms(), JobState::kLost, vanishing.why});
    it = vanishing_.erase(it);
  }
  for (const Event& event : gone) step(event);
}

}  // namespace xce::worker
