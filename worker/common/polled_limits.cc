// In a container, the details of protected processes such as ssh-agent cannot be read, and only the
// largest of them counts.
//
// XCE does not limit memory with `RLIMIT_AS` or `RLIMIT_DATA`, because Java, Go and the sanitizers
// map much memory that they never use. `RLIMIT_NPROC` counts all of a user's threads, so XCE uses
// it only to contain a fork bomb until the next poll.
#include "worker/common/polled_limits.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <set>
#include <string>

#include "worker/common/proc_field.h"
#include "worker/common/process_tree.h"

namespace xce::worker {
namespace {

std::string read_proc_file(pid_t pid, const std::string& name) {
  return read_small_file("/proc/" + std::to_string(pid) + "/" + name);
}

struct MemorySample {
  uint64_t share_kb = 0;      // shared pages are divided among their users; 0 if unreadable
  uint64_t anonymous_kb = 0;  // including the pages that it shares with relatives
};

MemorySample sample_memory(pid_t pid) {
  const std::string status = read_proc_file(pid, "status");
  // After vfork or posix_spawn, both processes report the same address space in full.
  const auto parent = static_cast<pid_t>(proc_field(status, "PPid:").value_or(0));
  if (read_proc_file(pid, "statm") == read_proc_file(parent, "statm")) return {};

  const uint64_t anonymous_kb = proc_field(status, "RssAnon:").value_or(0);
  const std::string rollup = read_private_file(pid, "smaps_rollup");
  const uint64_t pss_kb = proc_field(rollup, "Pss:").value_or(0);
  // Linux before 5.3 lacks Pss_File, which cannot exceed RssFile.
  const uint64_t files_kb =
      proc_field(rollup, "Pss_File:").value_or(proc_field(status, "RssFile:").value_or(0));
  return {pss_kb - std::min(pss_kb, files_kb), anonymous_kb};
}

}  // namespace

// The processes are read one after another. If one ends meanwhile, the later ones inherit its share,
// which then counts twice. The smaller of two readings is what each had between the two passes.
uint64_t certain_memory_kb(const std::vector<pid_t>& pids) {
  std::map<pid_t, MemorySample> first_pass;
  for (const pid_t pid : pids) first_pass[pid] = sample_memory(pid);
  uint64_t shares_kb = 0;
  uint64_t largest_kb = 0;  // is known even for a process whose share is unreadable
  for (const auto& [pid, first] : first_pass) {
    const MemorySample second = sample_memory(pid);
    shares_kb += std::min(first.share_kb, second.share_kb);
    largest_kb = std::max(largest_kb, second.anonymous_kb);
  }
  return std::max(shares_kb, largest_kb);
}

uint64_t count_threads(const std::vector<pid_t>& pids) {
  uint64_t threads = 0;
  // A process that got a new parent during the listing can appear twice.
  for (const pid_t pid : std::set<pid_t>(pids.begin(), pids.end()))
    threads += proc_field(read_proc_file(pid, "status"), "Threads:").value_or(0);
  return threads;
}

rlim_t user_thread_limit(uint32_t job_limit) {
  rlimit inherited{RLIM_INFINITY, RLIM_INFINITY};
  getrlimit(RLIMIT_NPROC, &inherited);
  rlim_t limit = inherited.rlim_max;
  for (const char* path : {"/proc/sys/kernel/pid_max", "/proc/sys/kernel/threads-max"}) {
    const rlim_t capacity = std::strtoull(read_small_file(path).c_str(), nullptr, 10);
    if (capacity != 0) limit = std::min(limit, capacity / 2);
  }
  return std::max<rlim_t>(limit, job_limit);
}

}  // namespace xce::worker
