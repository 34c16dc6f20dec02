#include "worker/shepherd/old_jobs.h"

#include <sched.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <fstream>
#include <iostream>
#include <map>
#include <sstream>
#include <vector>

#include "common/base/clock.h"
#include "worker/shepherd/job_cgroup.h"
#include "worker/shepherd/process_tree.h"

namespace xce::worker {
namespace {

constexpr char kOldShepherds[] = "/old-shepherds";
constexpr int kMaxMoveRounds = 100;  // a job may fork while it is being moved
constexpr int64_t kOldKillWaitMs = 5000;
constexpr useconds_t kOldPollUs = 50'000;

// Moves every process of the cgroup `from` and removes it. Each thread keeps its CPU affinity.
void move_processes(const std::string& from, const std::string& to) {
  using Affinity = std::array<cpu_set_t, 16>;  // 16,384 CPUs
  std::map<pid_t, Affinity> affinities;
  std::istringstream threads(read_small_file(from + "/cgroup.threads"));
  for (pid_t thread = 0; threads >> thread;)
    sched_getaffinity(thread, sizeof(Affinity), affinities[thread].data());
  for (int round = 0; rmdir(from.c_str()) != 0 && errno != ENOENT; ++round) {
    if (round == kMaxMoveRounds) {
      std::cerr << "<3>cannot move the processes of " << from << " to " << to << ": "
                << std::strerror(errno) << "\n";
      break;
    }
    const std::vector<pid_t> members = cgroup_members(from);
    if (members.empty()) usleep(kOldPollUs);  // a process is exiting
    for (const pid_t pid : members) enter_cgroups({to + "/cgroup.procs"}, pid);
  }
  for (const auto& [thread, affinity] : affinities)
    sched_setaffinity(thread, sizeof(Affinity), affinity.data());
}

std::vector<std::string> old_job_cgroups(const std::string& unit) {
  return child_cgroups(unit + "/jobs", "old.");
}

void signal_members(const std::string& cgroup, int signal) {
  for (const pid_t pid : cgroup_members(cgroup)) kill(pid, signal);
}

}  // namespace

void adopt_old_jobs(const std::string& unit) {
  const std::string worker = unit.substr(0, unit.rfind('/')) + "/xce-worker.service";
  if (!is_cgroup_v2(worker + "/xcecd")) return;
  mkdir((unit + kOldShepherds).c_str(), 0755);
  move_processes(worker + "/xcecd", unit + kOldShepherds);
  for (const std::string& from : child_cgroups(worker, "job.")) {
    const std::string to = unit + "/jobs/old." + from.substr(worker.size() + 1);
    mkdir(to.c_str(), 0755);
    for (const char* limit :
         {"/memory.max", "/memory.swap.max", "/memory.oom.group", "/pids.max", "/cpu.max"})
      std::ofstream(to + limit) << read_small_file(from + limit);
    for (const std::string& step : child_cgroups(from, "step.")) move_processes(step, to);
    move_processes(from, to);
  }
  std::ofstream(worker + "/cgroup.subtree_control") << "-memory -pids -cpu";
}

void remove_ended_old_jobs(const std::string& unit) {
  for (const std::string& job : old_job_cgroups(unit)) rmdir(job.c_str());  // unless it is in use
}

void stop_old_jobs(const std::string& unit) {
  const std::vector<std::string> jobs = old_job_cgroups(unit);
  signal_members(unit + kOldShepherds, SIGSTOP);
  for (const std::string& job : jobs) signal_members(job, SIGTERM);
  const auto runs = [](const std::string& job) { return !cgroup_members(job).empty(); };
  const int64_t deadline_ms = monotonic_ms() + kOldKillWaitMs;
  while (std::any_of(jobs.begin(), jobs.end(), runs) && monotonic_ms() < deadline_ms)
    usleep(kOldPollUs);
  signal_members(unit + kOldShepherds, SIGKILL);
  for (const std::string& job : jobs) kill_cgroup(job);
}

}  // namespace xce::worker
