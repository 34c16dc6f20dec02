#include "worker/shepherd/job_cgroup.h"

#include <dirent.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <sstream>
#include <string_view>
#include <tuple>

#include "worker/shepherd/device_filter.h"
#include "worker/common/process_tree.h"

namespace xce::worker {
namespace {

constexpr char kRoot[] = "/sys/fs/cgroup";
constexpr const char* kHierarchies[] = {"memory", "pids", "cpu", "cpu,cpuacct", "devices"};
constexpr uint32_t kPeriodUs = 100000;  // of a job's processor time; the kernel's default

bool write_file(const std::string& path, const std::string& text) {
  const UniqueFd fd(open(path.c_str(), O_WRONLY | O_CLOEXEC));
  return fd && write(fd.get(), text.data(), text.size()) == static_cast<ssize_t>(text.size());
}

// Whether the group may have the files of a controller. Version 1 has a hierarchy for each, and
// looking for a file that is not there costs as much as writing one.
bool may_have(const std::string& dir, const std::string& controller) {
  static const bool unified = access("/sys/fs/cgroup/cgroup.controllers", F_OK) == 0;
  if (unified || dir.rfind(kRoot, 0) != 0 || dir.size() < sizeof kRoot) return true;
  const size_t end = dir.find('/', sizeof kRoot);
  const std::string_view hierarchy = std::string_view(dir).substr(sizeof kRoot, end - sizeof kRoot);
  const bool known = std::count(std::begin(kHierarchies), std::end(kHierarchies), hierarchy) != 0;
  return !known || hierarchy.rfind(controller, 0) == 0;
}

// Those of the limits that a group below `parent` may be able to keep.
CgroupLimits limits_below(const std::string& parent, CgroupLimits limits) {
  if (!may_have(parent + "/", "memory")) limits.memory_mb = 0;
  if (!may_have(parent + "/", "pids")) limits.max_processes = 0;
  if (!may_have(parent + "/", "cpu")) limits.cpus = 0;
  if (!may_have(parent + "/", "devices")) limits.closed_devices.clear();
  if (!may_have(parent + "/", "cpuset")) limits.cpuset.clear();
  return limits;
}

// A directory serves when a group made in it has a limit to set.
bool usable(const std::string& parent) {
  const std::string probe = parent + "/probe." + std::to_string(getpid());
  if (mkdir(probe.c_str(), 0755) != 0) return false;
  bool ok = false;
  for (const char* file : {"/memory.max", "/memory.limit_in_bytes", "/pids.max", "/cpu.max",
                           "/cpu.cfs_quota_us", "/devices.deny"})
    ok = ok || access((probe + file).c_str(), W_OK) == 0;
  rmdir(probe.c_str());
  return ok;
}

// Enables what a version 2 group can limit below it. Fails while processes are in it.
void enable_controllers(const std::string& dir) {
  for (const char* controller : {"+memory", "+pids", "+cpu", "+cpuset"})
    write_file(dir + "/cgroup.subtree_control", controller);
}

// The version 2 group of this process, made ready for groups below, or "".
std::string own_unified(const std::string& path, const std::string& leaf_name) {
  for (const std::string& root : {std::string(kRoot), std::string(kRoot) + "/unified"}) {
    std::string dir = root + (path == "/" ? "" : path);
    if (access((dir + "/cgroup.controllers").c_str(), F_OK) != 0) continue;
    if (read_small_file(dir + "/cgroup.controllers").find_first_not_of(" \n") == std::string::npos)
      continue;  // version 1 has them all
    const std::string leaf = dir + "/" + leaf_name;
    if (mkdir(leaf.c_str(), 0755) != 0 && errno != EEXIST) continue;
    if (!write_file(leaf + "/cgroup.procs", "0")) continue;
    enable_controllers(dir);
    if (usable(dir)) return dir;
    write_file(dir + "/cgroup.procs", "0");
    rmdir(leaf.c_str());
  }
  return "";
}

// The number behind a word in a text of "word number" lines.
uint64_t count_in(const std::string& text, const std::string& word) {
  const size_t at = ("\n" + text).find("\n" + word + " ");
  return at == std::string::npos ? 0 : std::strtoull(&text[at + word.size()], nullptr, 10);
}

// clone3() with CLONE_INTO_CGROUP; -1 if that is not possible. The C library has no wrapper, and so
// does not release the locks of other threads in the child.
pid_t clone_into(const std::string& dir) {
  constexpr int kClone3 = 435;  // on every architecture
  constexpr uint64_t kIntoCgroup = uint64_t{1} << 33;
  struct stat threads = {};
  if (stat("/proc/self/task", &threads) != 0 || threads.st_nlink != 3) return -1;
  const UniqueFd cgroup(open(dir.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!cgroup) return -1;
  struct {
    uint64_t flags, pidfd, child_tid, parent_tid, exit_signal, stack, stack_size, tls, set_tid,
        set_tid_size, cgroup;
  } args = {};
  args.flags = kIntoCgroup;
  args.exit_signal = SIGCHLD;
  args.cgroup = static_cast<uint64_t>(cgroup.get());
  return static_cast<pid_t>(syscall(kClone3, &args, sizeof args));
}

// A shepherd locks its cgroup before any process enters it, and the kernel releases the lock when
// the shepherd dies. Processes in an unlocked cgroup therefore have no shepherd.
bool kill_if_abandoned(const std::string& dir) {
  if (cgroup_members(dir).empty()) return false;
  const UniqueFd kill(open((dir + "/cgroup.kill").c_str(), O_WRONLY | O_CLOEXEC));
  return kill && flock(kill.get(), LOCK_EX | LOCK_NB) == 0 && write(kill.get(), "1", 1) == 1;
}

// The paths of the cgroups directly below `parent` whose names start with `prefix`.
std::vector<std::string> child_cgroups(const std::string& parent, const std::string& prefix) {
  std::vector<std::string> children;
  DIR* const dir = opendir(parent.c_str());
  if (dir == nullptr) return children;
  while (const dirent* entry = readdir(dir)) {
    if (std::string(entry->d_name).rfind(prefix, 0) == 0)
      children.push_back(parent + "/" + entry->d_name);
  }
  closedir(dir);
  return children;
}

}  // namespace

bool is_cgroup_v2(const std::string& dir) {
  return access((dir + "/cgroup.controllers").c_str(), F_OK) == 0;
}

std::vector<pid_t> cgroup_members(const std::string& dir) {
  std::vector<pid_t> pids;
  std::istringstream in(read_small_file(dir + "/cgroup.procs"));
  for (pid_t pid = 0; in >> pid;) pids.push_back(pid);
  return pids;
}

bool enter_cgroups(const std::vector<std::string>& procs_files, pid_t pid) {
  if (procs_files.empty()) return true;
  // Before Linux 6.2, entering a cpuset resets the affinity to all of its CPUs.
  cpu_set_t affinity[16];  // 16,384 CPUs
  const bool known = sched_getaffinity(pid, sizeof affinity, affinity) == 0;
  const std::string text = std::to_string(pid);
  for (const std::string& procs : procs_files) {
    // Version 1 moves a single thread without the machine-wide lock that moving a process takes.
    if (!write_file(procs.substr(0, procs.rfind('/')) + "/tasks", text) && !write_file(procs, text))
      return false;
  }
  if (known) sched_setaffinity(pid, sizeof affinity, affinity);
  return true;
}

bool kill_cgroup(const std::string& dir) {
  const std::vector<pid_t> members = cgroup_members(dir);
  if (members.empty()) {
    rmdir(dir.c_str());
    return false;
  }
  if (write_file(dir + "/cgroup.kill", "1")) return true;
  for (const pid_t pid : members) {
    signal_process(pid, SIGKILL, [&] {
      const std::vector<pid_t> now = cgroup_members(dir);
      return std::find(now.begin(), now.end(), pid) != now.end();
    });
  }
  return true;
}

std::vector<std::string> kill_abandoned_cgroups(const std::string& parent) {
  std::vector<std::string> killed;
  if (access((parent + "/cgroup.kill").c_str(), W_OK) != 0) return killed;
  for (const std::string& job : child_cgroups(parent, "job.")) {
    if (kill_if_abandoned(job)) killed.push_back(job);
    for (const std::string& step : child_cgroups(job, "step."))
      if (kill_if_abandoned(step)) killed.push_back(step);
  }
  return killed;
}

bool limit_total_memory(const std::string& parent, uint64_t memory_mb) {
  return write_file(parent + "/memory.max",
                    memory_mb == 0 ? "max" : std::to_string(memory_mb * 1024 * 1024));
}

std::vector<std::string> find_job_cgroups(const std::string& given, const std::string& leaf) {
  if (!given.empty()) {
    enable_controllers(given);
    return usable(given) ? std::vector<std::string>{given} : std::vector<std::string>();
  }
  std::vector<std::string> parents;
  std::istringstream in(read_small_file("/proc/self/cgroup"));
  for (std::string line; std::getline(in, line);) {
    if (line.compare(0, 3, "0::") == 0) {
      const std::string unified = own_unified(line.substr(3), leaf);
      if (!unified.empty()) return {unified};
    }
    for (const std::string hierarchy : kHierarchies) {
      const size_t at = line.find(":" + hierarchy + ":");
      if (at == std::string::npos) continue;
      const std::string own =
          std::string(kRoot) + "/" + hierarchy + line.substr(at + hierarchy.size() + 2);
      const std::string parent = own + (own.back() == '/' ? "" : "/") + "xce";
      mkdir(parent.c_str(), 0755);
      if (usable(parent)) parents.push_back(parent);
    }
  }
  return parents;
}

// Sets the limits of the group `dir`; false: it can keep none of them.
bool JobCgroup::set_limits(const std::string& dir, const CgroupLimits& limits) {
  bool serves = false;
  if (limits.memory_mb != 0) {
    const std::string bytes = std::to_string(limits.memory_mb * 1024 * 1024);
    const bool v2 = write_file(dir + "/memory.max", bytes);
    const bool memory = v2 || write_file(dir + "/memory.limit_in_bytes", bytes);
    limits_memory_ = limits_memory_ || memory;
    serves = serves || memory;
    // No swapping past the limit, where the kernel counts swap; the whole job ends, not a part.
    write_file(dir + (v2 ? "/memory.swap.max" : "/memory.memsw.limit_in_bytes"), v2 ? "0" : bytes);
    if (v2) write_file(dir + "/memory.oom.group", "1");
  }
  if (limits.max_processes != 0 &&
      write_file(dir + "/pids.max", std::to_string(limits.max_processes)))
    serves = limits_processes_ = true;
  if (limits.cpus != 0) {
    const std::string period = std::to_string(kPeriodUs),
                      quota = std::to_string(uint64_t{limits.cpus} * kPeriodUs);
    std::string quota_and_period = quota;
    quota_and_period.append(" ").append(period);
    if (write_file(dir + "/cpu.max", quota_and_period) ||
        write_file(dir + "/cpu.cfs_quota_us", quota))
      serves = limits_cpu_time_ = true;
  }
  if (!limits.cpuset.empty()) {
    if (write_file(dir + "/cpuset.cpus", limits.cpuset)) {
      serves = has_cpuset_ = true;
    } else if (errno != ENOENT && errno != ENODEV) {  // no such controller; the cgroup is gone
      set_error("cannot write " + dir + "/cpuset.cpus");
    }
  }
  if (!limits.closed_devices.empty() && access((dir + "/devices.deny").c_str(), W_OK) == 0)
    serves = true;  // claim() writes the rules
  // A group that limits nothing still finds and kills the whole job.
  return serves || access((dir + "/cgroup.kill").c_str(), W_OK) == 0;
}

// Applies what belongs to this object's own cgroup, which for a step is not the one with the limits.
void JobCgroup::claim(const std::string& own, const CgroupLimits& limits) {
  const std::vector<std::string>& rules = limits.closed_devices;
  if (!rules.empty() && (deny_devices_v1(own, rules) || deny_devices(own, rules)))
    rules_devices_ = true;
  if (!may_have(own, "cgroup.kill")) return;  // version 1
  owner_lock_.reset(open((own + "/cgroup.kill").c_str(), O_WRONLY | O_CLOEXEC));
  if (owner_lock_ ? flock(owner_lock_.get(), LOCK_SH) != 0 : errno != ENOENT)
    set_error("cannot lock " + own + "/cgroup.kill");
}

void JobCgroup::set_error(const std::string& what) { error_ = what + ": " + std::strerror(errno); }

JobCgroup::JobCgroup(const std::vector<std::string>& parents, const std::string& name,
                     const std::string& inner, const CgroupLimits& limits)
    : parents_(parents), limits_(limits) {
  for (const std::string& parent : parents) {
    const CgroupLimits here = limits_below(parent, limits);
    if (here.memory_mb == 0 && here.max_processes == 0 && here.cpus == 0 &&
        here.closed_devices.empty() &&
        !(may_have(parent + "/", "cgroup.kill") && is_cgroup_v2(parent)))
      continue;
    std::string dir = parent;
    dir.append("/").append(name);
    // Somebody else's destructor may take the group away while it is still empty.
    for (int tries = 0; tries < 10; ++tries) {
      if (mkdir(dir.c_str(), 0755) != 0 && errno != EEXIST) {
        set_error("cannot create the cgroup " + dir);
        break;
      }
      if (!set_limits(dir, here)) {
        if (rmdir(dir.c_str()) != 0 && errno == ENOENT) continue;
        break;
      }
      std::string own = dir;
      if (!inner.empty()) {
        own.append("/").append(inner);
        if (mkdir(own.c_str(), 0755) != 0 && errno != EEXIST) {
          if (errno == ENOENT || errno == ENODEV) continue;
          set_error("cannot create the cgroup " + own);
        }
        outer_.push_back(dir);
      }
      claim(own, here);
      dirs_.push_back(own);
      procs_files_.push_back(own + "/cgroup.procs");
      break;
    }
  }
}

JobCgroup::~JobCgroup() {
  for (const std::string& dir : dirs_) rmdir(dir.c_str());
  for (const std::string& dir : outer_) rmdir(dir.c_str());  // not while others are in it
}

bool JobCgroup::rename_for(const std::vector<std::string>& parents, const std::string& name,
                           const CgroupLimits& limits) {
  const auto fields = [](const CgroupLimits& l) {
    return std::tie(l.memory_mb, l.cpus, l.max_processes, l.closed_devices, l.cpuset);
  };
  if (parents != parents_ || fields(limits) != fields(limits_)) return false;
  // A step of the last job may still be there. Each subdirectory adds a link.
  struct stat first {};
  if (!dirs_.empty() && (stat(dirs_.front().c_str(), &first) != 0 || first.st_nlink > 2))
    return false;
  for (size_t i = 0; i < dirs_.size(); ++i) {
    const std::string dir = dirs_[i].substr(0, dirs_[i].rfind('/') + 1) + name;
    if (rename(dirs_[i].c_str(), dir.c_str()) != 0) return false;
    dirs_[i] = dir;
    procs_files_[i] = dir + "/cgroup.procs";
  }
  return true;
}

pid_t JobCgroup::fork_into(bool* entered) const {
  *entered = true;
  if (dirs_.size() == 1 && is_cgroup_v2(dirs_[0]))
    if (const pid_t pid = clone_into(dirs_[0]); pid >= 0) return pid;
  std::vector<int> tasks;  // version 1 moves a single thread through these
  tasks.reserve(dirs_.size());
  for (const std::string& dir : dirs_) tasks.push_back(descriptor(dir, "/tasks", O_WRONLY));
  const pid_t pid = fork();
  const auto enter = [](int fd) { return write(fd, "0", 1) == 1; };
  if (pid == 0) *entered = std::all_of(tasks.begin(), tasks.end(), enter);
  return pid;
}

// Returns -1 if there is no such file.
int JobCgroup::descriptor(const std::string& dir, const char* file, int flags) const {
  const auto [it, added] = open_files_.try_emplace(dir.substr(0, dir.rfind('/')) + file);
  if (added) it->second.reset(open((dir + file).c_str(), flags | O_CLOEXEC));
  return it->second.get();
}

// For the short files of counters; "" if there is no such file.
std::string JobCgroup::read(const std::string& dir, const char* file) const {
  if (!may_have(dir, std::string(file + 1, std::strchr(file, '.')))) return "";
  if (may_have(dir, "cgroup.kill")) return read_small_file(dir + file);  // not version 1
  char text[512];
  const int fd = descriptor(dir, file, O_RDONLY);
  const ssize_t size = fd < 0 ? 0 : pread(fd, text, sizeof text, 0);
  return {text, static_cast<size_t>(std::max<ssize_t>(size, 0))};
}

std::vector<pid_t> JobCgroup::members() const {
  std::vector<pid_t> pids;
  for (const std::string& dir : dirs_) {
    for (const pid_t pid : cgroup_members(dir)) {
      if (std::find(pids.begin(), pids.end(), pid) == pids.end()) pids.push_back(pid);
    }
  }
  return pids;
}

void JobCgroup::kill_all() const {
  for (const std::string& dir : dirs_) write_file(dir + "/cgroup.kill", "1");
}

bool JobCgroup::counts(const char* file, const char* word) const {
  const auto counted = [&](const std::string& dir) { return count_in(read(dir, file), word) > 0; };
  return std::any_of(dirs_.begin(), dirs_.end(), counted) ||
         std::any_of(outer_.begin(), outer_.end(), counted);
}

bool JobCgroup::killed_for_memory() const {
  return counts("/memory.events", "oom_kill") || counts("/memory.oom_control", "oom_kill");
}

bool JobCgroup::host_ran_out_of_memory() const {
  // "oom" counts how often the cgroup's own limit was the cause.
  return counts("/memory.events", "oom_kill") && !counts("/memory.events", "oom");
}

bool JobCgroup::refused_a_process() const { return counts("/pids.events", "max"); }

std::optional<uint64_t> JobCgroup::resident_memory_kb() const {
  for (const std::string& dir : dirs_) {
    const std::string stat = may_have(dir, "memory") ? read_small_file(dir + "/memory.stat") : "";
    if (stat.empty()) continue;
    const uint64_t version_2 = count_in(stat, "anon") + count_in(stat, "shmem");
    const uint64_t version_1 = count_in(stat, "total_rss") + count_in(stat, "total_shmem");
    return std::max(version_1, version_2) / 1024;
  }
  return std::nullopt;
}

uint64_t JobCgroup::peak_charge_kb() const {
  uint64_t bytes = 0;
  for (const std::string& dir : dirs_) {
    for (const char* file : {"/memory.peak", "/memory.max_usage_in_bytes"})
      bytes = std::max<uint64_t>(bytes, std::strtoull(read(dir, file).c_str(), nullptr, 10));
  }
  return bytes / 1024;
}

}  // namespace xce::worker
