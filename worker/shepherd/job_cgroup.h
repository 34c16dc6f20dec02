// Limits by control groups: memory, processors and number of processes of a whole job. Version 2
// where a group was delegated to the worker, version 1 where it may make groups there; where
// neither, the shepherd measures and ends the job itself (usage_of in process_tree.h). Standard
// library only. Not thread safe.
#ifndef XCE_WORKER_SHEPHERD_JOB_CGROUP_H_
#define XCE_WORKER_SHEPHERD_JOB_CGROUP_H_

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/base/unique_fd.h"

namespace xce::worker {

// Directories below which job groups can be made: one of version 2, or one for each hierarchy of
// version 1 that can be written. `given` (an operator's choice, for example a group that systemd
// delegated) is tried first; then the group that this process is in. For version 2 this process
// may be moved to the group `leaf` below, as the kernel wants no processes beside groups.
std::vector<std::string> find_job_cgroups(const std::string& given,
                                          const std::string& leaf = "xcecd");

bool is_cgroup_v2(const std::string& dir);

// The processes in the cgroup `dir`, without those in cgroups below it.
std::vector<pid_t> cgroup_members(const std::string& dir);

// Moves a single-threaded process (0: the caller) into the cgroups with these cgroup.procs files,
// and keeps its CPU affinity. Returns false and sets errno on failure.
bool enter_cgroups(const std::vector<std::string>& procs_files, pid_t pid = 0);

// Sends SIGKILL to the processes in the cgroup `dir`. Returns true if there were any; otherwise
// removes the cgroup.
bool kill_cgroup(const std::string& dir);

// Kills the processes of every job and step below `parent` whose JobCgroup no longer exists because
// its shepherd died, and returns those cgroups. Requires cgroup.kill (cgroup v2, Linux 5.14).
std::vector<std::string> kill_abandoned_cgroups(const std::string& parent);

// Limits the memory of all jobs below `parent` together; 0 removes the limit. cgroup v2 only.
bool limit_total_memory(const std::string& parent, uint64_t memory_mb);

struct CgroupLimits {
  uint64_t memory_mb = 0;  // 0: none, for each
  uint32_t cpus = 0;
  uint32_t max_processes = 0;
  std::vector<std::string> closed_devices = {};  // rules: see device_filter.h
  std::string cpuset = {};                       // "0,8,1,9" (version 2 only)
};

// One job's groups, or those of a step: groups below its job's, so that the limits are for all of
// them together.
class JobCgroup {
 public:
  // Makes the group `name` below each parent, and `inner` in it unless that is "". What cannot be
  // made or limited is left out; the limits_* say what is enforced. The last one of a job to go
  // takes the job's group away.
  JobCgroup(const std::vector<std::string>& parents, const std::string& name,
            const std::string& inner, const CgroupLimits& limits);
  ~JobCgroup();
  JobCgroup(const JobCgroup&) = delete;
  JobCgroup& operator=(const JobCgroup&) = delete;

  // Whether these are the cgroups of a job, and of version 1. Version 2 cannot rename a cgroup.
  bool can_be_renamed() const { return outer_.empty() && !owner_lock_; }
  // Gives these empty cgroups to the job `name`, if it has the same parents and limits.
  bool rename_for(const std::vector<std::string>& parents, const std::string& name,
                  const CgroupLimits& limits);
  // Like fork(). In the child, `*entered` reports whether it is in the cgroups already. That avoids
  // the machine-wide lock that moving a process takes, and for version 2 needs Linux 5.7.
  pid_t fork_into(bool* entered) const;

  // Why a cgroup could not be created or a limit that it supports could not be set, or "".
  const std::string& error() const { return error_; }
  bool limits_cpu_time() const { return limits_cpu_time_; }
  bool has_cpuset() const { return has_cpuset_; }
  bool limits_memory() const { return limits_memory_; }
  bool limits_processes() const { return limits_processes_; }
  bool rules_devices() const { return rules_devices_; }
  // Files to which the job's process writes "0" to enter the groups. Safe to use between fork and
  // exec.
  const std::vector<std::string>& procs_files() const { return procs_files_; }
  // Every process in the groups, also those that left the job's process tree.
  std::vector<pid_t> members() const;
  // Kills every process in the groups at once, those of groups below too, where the kernel can
  // (version 2).
  void kill_all() const;
  // Whether the kernel killed a process of the job for want of memory, or refused it a new process.
  // Of a step: one of it, or of its job.
  bool killed_for_memory() const;
  bool refused_a_process() const;
  // Whether such a kill happened although the job was within its own limit (version 2 only).
  bool host_ran_out_of_memory() const;
  // The most that was charged to the whole job at once, with cached files; 0: not known.
  uint64_t peak_charge_kb() const;
  // What the whole job has now, without cached files.
  std::optional<uint64_t> resident_memory_kb() const;

 private:
  bool set_limits(const std::string& dir, const CgroupLimits& limits);
  void claim(const std::string& own, const CgroupLimits& limits);
  void set_error(const std::string& what);
  bool counts(const char* file, const char* word) const;
  int descriptor(const std::string& dir, const char* file, int flags) const;
  std::string read(const std::string& dir, const char* file) const;

  const std::vector<std::string> parents_;
  const CgroupLimits limits_;
  std::vector<std::string> dirs_, procs_files_;
  std::vector<std::string> outer_;  // of a step: the groups that its own are in
  bool limits_memory_ = false, limits_processes_ = false, rules_devices_ = false;
  bool limits_cpu_time_ = false, has_cpuset_ = false;
  std::string error_;
  // By parent cgroup and name. They stay valid when the cgroups are renamed.
  mutable std::map<std::string, UniqueFd> open_files_;
  UniqueFd owner_lock_;  // on cgroup.kill, which only the cgroup's owner can open
};

}  // namespace xce::worker

#endif  // XCE_WORKER_SHEPHERD_JOB_CGROUP_H_
