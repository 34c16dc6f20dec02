#include "worker/common/process_tree.h"

#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <ctime>
#include <map>
#include <optional>
#include <sstream>

#include "worker/common/private_files.h"
#include "worker/common/proc_field.h"

namespace xce::worker {
namespace {

constexpr size_t kMaxPrivateFileBytes = size_t{64} << 20;

struct Stat {
  pid_t parent = 0;
  pid_t session = 0;
  char state = '?';
  uint64_t cpu_ticks = 0;  // also of children that it has waited for
  uint64_t start_ticks = 0;
};

// /proc/<pid>/stat: "pid (comm) state ppid pgrp session ..."; comm may hold anything, so parse from
// the last ')'.
std::optional<Stat> read_stat(pid_t pid) {
  const std::string text = read_small_file("/proc/" + std::to_string(pid) + "/stat");
  const size_t close = text.rfind(')');
  if (close == std::string::npos) return std::nullopt;
  std::istringstream in(text.substr(close + 1));
  Stat stat;
  long group = 0;
  in >> stat.state >> stat.parent >> group >> stat.session;
  std::string skipped;
  for (int field = 7; field <= 13; ++field) in >> skipped;
  for (int field = 14; field <= 17; ++field) {
    uint64_t ticks = 0;
    in >> ticks;
    stat.cpu_ticks += ticks;
  }
  for (int field = 18; field <= 21; ++field) in >> skipped;
  in >> stat.start_ticks;
  return in ? std::optional<Stat>(stat) : std::nullopt;
}

// Direct children by the kernel's own list, over all threads; false when this kernel has none.
bool children(pid_t pid, std::vector<pid_t>* out) {
  const std::string tasks = "/proc/" + std::to_string(pid) + "/task";
  DIR* dir = opendir(tasks.c_str());
  if (dir == nullptr) return true;  // it is gone
  bool known = true;
  while (dirent* entry = readdir(dir)) {
    if (entry->d_name[0] == '.') continue;
    const std::string path = tasks + "/" + entry->d_name + "/children";
    const int fd = open(path.c_str(), O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
      known = known && access((tasks + "/" + entry->d_name).c_str(), F_OK) != 0;
      continue;
    }
    close(fd);
    std::istringstream in(read_small_file(path));
    for (pid_t child; in >> child;) out->push_back(child);
  }
  closedir(dir);
  return known;
}

std::vector<pid_t> descendants_by_scan(pid_t root) {
  std::multimap<pid_t, pid_t> by_parent;
  for (pid_t pid : all_pids()) {
    if (auto stat = read_stat(pid)) by_parent.emplace(stat->parent, pid);
  }
  std::vector<pid_t> found, queue{root};
  while (!queue.empty()) {
    auto [begin, end] = by_parent.equal_range(queue.back());
    queue.pop_back();
    for (auto it = begin; it != end; ++it) {
      found.push_back(it->second);
      queue.push_back(it->second);
    }
  }
  return found;
}

// The memory that these processes use now, or the peak of one of them if that is more.
uint64_t known_peak_kb(const std::vector<pid_t>& pids, uint64_t now_kb) {
  uint64_t peak_kb = now_kb;
  for (const pid_t pid : pids) {
    const std::string about = read_small_file("/proc/" + std::to_string(pid) + "/status");
    const uint64_t most_kb = proc_field(about, "VmHWM:").value_or(0);
    const uint64_t files_kb = proc_field(about, "RssFile:").value_or(0);
    peak_kb = std::max(peak_kb, most_kb - std::min(most_kb, files_kb));
  }
  return peak_kb;
}

std::string read_and_close(int fd, size_t limit) {
  if (fd < 0) return "";
  std::string text;
  char buffer[4096];
  for (ssize_t n; text.size() < limit &&
                  (n = read(fd, buffer, std::min(sizeof buffer, limit - text.size()))) > 0;)
    text.append(buffer, static_cast<size_t>(n));
  close(fd);
  return text;
}

}  // namespace

std::vector<pid_t> all_pids() {
  std::vector<pid_t> pids;
  DIR* dir = opendir("/proc");
  if (dir == nullptr) return pids;
  while (dirent* entry = readdir(dir)) {
    const pid_t pid = static_cast<pid_t>(std::strtol(entry->d_name, nullptr, 10));
    if (pid > 0) pids.push_back(pid);
  }
  closedir(dir);
  return pids;
}

std::string read_small_file(const std::string& path, size_t limit) {
  return read_and_close(open(path.c_str(), O_RDONLY | O_CLOEXEC), limit);
}

std::string read_private_file(pid_t pid, const std::string& name) {
  return read_and_close(open_private_file(pid, name), kMaxPrivateFileBytes);
}

std::vector<pid_t> descendants(pid_t root) {
  std::vector<pid_t> found, queue{root};
  while (!queue.empty()) {
    std::vector<pid_t> next;
    const pid_t pid = queue.back();
    queue.pop_back();
    if (!children(pid, &next)) return descendants_by_scan(root);
    found.insert(found.end(), next.begin(), next.end());
    queue.insert(queue.end(), next.begin(), next.end());
  }
  return found;
}

bool descends_from(pid_t pid, pid_t root) {
  for (auto stat = read_stat(pid); stat && stat->parent > 1; stat = read_stat(stat->parent)) {
    if (stat->parent == root) return true;
  }
  return false;
}

void signal_process(pid_t pid, int signal, const std::function<bool()>& is_it, int mark) {
  const bool marked = mark != 0 && signal < SIGRTMIN;
  siginfo_t info{};
  info.si_signo = signal;
  info.si_code = SI_QUEUE;
  info.si_pid = getpid();
  info.si_uid = getuid();
  info.si_value.sival_int = mark;
  // glibc 2.36 declares these for C only.
  const int fd = static_cast<int>(syscall(SYS_pidfd_open, pid, 0));
  if (fd < 0) {
    // No pidfd: a kernel before 5.3, a seccomp filter, or no free descriptor.
    if (errno != ESRCH && pid > 0 && is_it())
      marked ? sigqueue(pid, signal, info.si_value) : kill(pid, signal);
    return;
  }
  if (is_it()) syscall(SYS_pidfd_send_signal, fd, signal, marked ? &info : nullptr, 0);
  close(fd);
}

TreeUsage usage_of(const std::vector<pid_t>& pids) {
  TreeUsage usage;
  for (pid_t pid : pids) {
    const std::string about = read_small_file("/proc/" + std::to_string(pid) + "/status");
    if (about.empty()) continue;
    const auto kb = [&about](const char* label) { return proc_field(about, label).value_or(0); };
    usage.memory_kb += kb("RssAnon:") + kb("RssShmem:");
    if (about.rfind("Name:\txce_step\n", 0) != 0)  // its files are not the tasks'
      usage.mapped_files_kb = std::max(usage.mapped_files_kb, kb("RssFile:"));
    ++usage.processes;
  }
  return usage;
}

TaskPeak largest_task(const std::vector<pid_t>& step) {
  const auto launcher = std::find_if(step.begin(), step.end(), [](pid_t pid) {
    return read_small_file("/proc/" + std::to_string(pid) + "/comm") == "xce_step\n";
  });
  std::vector<pid_t> tasks;
  if (launcher == step.end() || !children(*launcher, &tasks)) return {};
  TaskPeak peak{tasks.size(), 0};
  for (const pid_t task : tasks) {
    std::vector<pid_t> tree = descendants(task);
    tree.push_back(task);
    peak.seen_kb = std::max(peak.seen_kb, known_peak_kb(tree, usage_of(tree).memory_kb));
  }
  return peak;
}

uint64_t TaskPeak::estimate_kb(uint64_t step_peak_kb) const {
  return tasks < 2 ? step_peak_kb : std::max(seen_kb, (step_peak_kb + tasks - 1) / tasks);
}

std::string usage_line(pid_t first_process, uint64_t earlier_cpu_ms) {
  const auto first = read_stat(first_process);
  if (!first || first->parent <= 1) return "";
  const std::vector<pid_t> job = descendants(first->parent);
  const TreeUsage now = usage_of(job);
  const auto shepherd = read_stat(first->parent);  // it has waited for what has ended
  uint64_t ticks = shepherd ? shepherd->cpu_ticks : 0;
  for (const pid_t pid : job) {
    if (const auto stat = read_stat(pid)) ticks += stat->cpu_ticks;
  }
  const uint64_t peak_kb = known_peak_kb(job, now.memory_kb);
  const auto ticks_per_s = static_cast<uint64_t>(sysconf(_SC_CLK_TCK));
  const uint64_t cpu_ms = std::max(ticks * 1000 / ticks_per_s, earlier_cpu_ms) - earlier_cpu_ms;
  return "cpu_ms " + std::to_string(cpu_ms) + " memory_kb " +
         std::to_string(now.memory_kb) + " peak_memory_kb " + std::to_string(peak_kb) +
         " processes " + std::to_string(now.processes) + " peak_task_memory_kb " +
         std::to_string(largest_task(job).estimate_kb(peak_kb)) + "\n";
}

std::string environment_of_process(pid_t pid) {
  return std::string(1, '\0') + read_private_file(pid, "environ");
}

std::string variable_in(const std::string& environment, const std::string& name) {
  const size_t at = environment.find(std::string(1, '\0') + name + "=");
  if (at == std::string::npos) return "";
  const size_t begin = at + name.size() + 2;
  return environment.substr(begin, environment.find('\0', begin) - begin);
}

std::string mark_of(pid_t pid, const std::string& data_dir) {
  const std::string jobs_dir = data_dir + "/jobs/";
  const std::string mark = variable_in(environment_of_process(pid), kMarkVariable);
  return mark.rfind(jobs_dir, 0) == 0 ? mark.substr(jobs_dir.size()) : "";
}

std::vector<MarkedProcess> marked_processes(const std::string& data_dir) {
  std::vector<MarkedProcess> found;
  for (pid_t pid : all_pids()) {
    if (pid == getpid()) continue;
    const std::string name = mark_of(pid, data_dir);
    if (!name.empty() && start_ticks(pid) != 0) found.push_back({pid, name});
  }
  return found;
}

pid_t shepherd_above(pid_t pid, const std::string& data_dir) {
  // Its command line is its launcher's: xce_shepherd launcher FD DATA.
  const std::string end = std::string(1, '\0') + data_dir + std::string(1, '\0');
  for (int depth = 0; depth < 1000; ++depth) {
    const auto stat = read_stat(pid);
    if (!stat || stat->parent <= 1) return 0;
    pid = stat->parent;
    const std::string line = read_small_file("/proc/" + std::to_string(pid) + "/cmdline");
    const size_t verb = line.find(std::string("\0launcher\0", 10));
    if (verb == std::string::npos || line.size() < end.size() ||
        line.compare(line.size() - end.size(), end.size(), end) != 0)
      continue;
    // A launcher itself has no job; a shepherd calls itself after its own.
    const std::string name = read_small_file("/proc/" + std::to_string(pid) + "/comm");
    return name.compare(0, 8, "xce-job-") == 0 ? pid : 0;
  }
  return 0;
}

std::vector<pid_t> session_members(pid_t session) {
  std::vector<pid_t> found;
  for (pid_t pid : all_pids()) {
    auto stat = read_stat(pid);
    if (stat && stat->session == session && stat->state != 'Z') found.push_back(pid);
  }
  return found;
}

uint64_t start_ticks(pid_t pid) {
  auto stat = read_stat(pid);
  return stat && stat->state != 'Z' && stat->state != 'X' ? stat->start_ticks : 0;
}

bool is_stopped(pid_t pid) {
  const std::optional<Stat> stat = read_stat(pid);
  return stat && stat->state == 'T';
}

std::string boot_id() {
  std::string id = read_small_file("/proc/sys/kernel/random/boot_id");
  while (!id.empty() && id.back() == '\n') id.pop_back();
  return id;
}

}  // namespace xce::worker
