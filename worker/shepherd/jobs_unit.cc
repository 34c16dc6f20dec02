#include "worker/shepherd/jobs_unit.h"

#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <iostream>
#include <set>
#include <sstream>
#include <utility>

#include "worker/common/process_tree.h"
#include "worker/common/record.h"
#include "worker/shepherd/job_cgroup.h"

namespace xce::worker {
namespace {

constexpr char kCgroupsFile[] = "/cgroups";
constexpr char kKeeperPidFile[] = "/keeper.pid";
constexpr unsigned kSweepIntervalS = 1;
constexpr useconds_t kStopPollUs = 50'000;

// Fills in the cgroups of this process. Lines of /proc/self/cgroup are ID:CONTROLLERS:PATH.
void add_own_cgroups(JobsUnit* unit) {
  const bool unified = access("/sys/fs/cgroup/cgroup.controllers", F_OK) == 0;
  std::istringstream in(read_small_file("/proc/self/cgroup"));
  for (std::string id, controllers, path;
       std::getline(in, id, ':') && std::getline(in, controllers, ':') && std::getline(in, path);) {
    std::string dir = "/sys/fs/cgroup";
    if (controllers == "name=systemd") {
      dir += "/systemd";
    } else if (!controllers.empty()) {
      dir += "/" + controllers;
    } else if (!unified) {
      dir += "/unified";
    }
    dir += path;
    if (path == "/" || access(dir.c_str(), F_OK) != 0) continue;
    unit->launcher_cgroups.push_back(dir);
    if (unified ? controllers.empty() : controllers == "name=systemd") unit->shepherds = dir;
  }
}

JobsUnit prepare_cgroups() {
  JobsUnit unit;
  unit.job_parents = find_job_cgroups("", "shepherds");
  if (unit.job_parents.size() == 1 && is_cgroup_v2(unit.job_parents.front())) {
    const std::string jobs = unit.job_parents.front() + "/jobs";
    mkdir(jobs.c_str(), 0755);
    unit.job_parents = find_job_cgroups(jobs);
  }
  add_own_cgroups(&unit);
  return unit;
}

bool write_file(const std::string& path, const std::string& bytes) {
  std::ofstream out(path, std::ios::binary);
  if (out << bytes << std::flush) return true;
  std::cerr << "xce_shepherd: cannot write " << path << ": " << std::strerror(errno) << "\n";
  return false;
}

[[noreturn]] void keep(const JobsUnit& unit) {
  setsid();
  prctl(PR_SET_NAME, "xce-keeper");
  for (;;) {
    sleep(kSweepIntervalS);
    for (const std::string& parent : unit.job_parents) {
      for (const std::string& cgroup : kill_abandoned_cgroups(parent))
        std::cerr << "<4>killing the processes in " << cgroup
                  << ": their supervising process (xce_shepherd) has exited\n";
    }
  }
}

bool is_shepherd(pid_t pid) {
  return read_small_file("/proc/" + std::to_string(pid) + "/comm").rfind("xce-job-", 0) == 0;
}

std::set<pid_t> shepherds_in(const std::string& cgroup) {
  std::set<pid_t> shepherds;
  for (const pid_t pid : cgroup_members(cgroup))
    if (is_shepherd(pid)) shepherds.insert(pid);
  return shepherds;
}

}  // namespace

std::optional<JobsUnit> read_jobs_unit(const std::string& runtime_dir) {
  std::vector<Record> records;
  decode_records(read_small_file(runtime_dir + kCgroupsFile), &records);
  if (records.empty()) return std::nullopt;
  const Record& record = records.front();
  return JobsUnit{record.list("job_parents"), record.list("launcher_cgroups"),
                  std::string(record.text("shepherds"))};
}

int start_jobs_unit(const std::string& runtime_dir) {
  const JobsUnit unit = prepare_cgroups();
  Record record;
  record.add("job_parents", unit.job_parents);
  record.add("launcher_cgroups", unit.launcher_cgroups);
  record.add("shepherds", unit.shepherds);
  if (!write_file(runtime_dir + kCgroupsFile, record.encode())) return 1;
  const pid_t keeper = fork();
  if (keeper == 0) keep(unit);
  if (keeper < 0) {
    std::perror("xce_shepherd: cannot start the main process of xce-jobs.service");
    return 1;
  }
  return write_file(runtime_dir + kKeeperPidFile, std::to_string(keeper) + "\n") ? 0 : 1;
}

int stop_jobs_unit(const std::string& runtime_dir) {
  const std::optional<JobsUnit> unit = read_jobs_unit(runtime_dir);
  if (!unit) {
    std::cerr << "xce_shepherd: cannot read " << runtime_dir << kCgroupsFile << "\n";
    return 1;
  }
  for (std::set<pid_t> asked;; usleep(kStopPollUs)) {
    std::set<pid_t> running = shepherds_in(unit->shepherds);
    if (running.empty()) return 0;
    // All shepherds get SIGTERM before any of them acts on it. Otherwise a script could fail on its
    // stopped step first, and its job would be reported as failed instead of lost.
    for (const int signal : {SIGSTOP, SIGTERM, SIGCONT}) {
      for (const pid_t pid : running)
        if (asked.count(pid) == 0) signal_process(pid, signal, [pid] { return is_shepherd(pid); });
    }
    asked = std::move(running);
  }
}

}  // namespace xce::worker
