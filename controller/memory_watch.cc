#include "controller/memory_watch.h"

#include <sys/resource.h>
#include <unistd.h>

#include <fstream>

#include "absl/strings/str_cat.h"

namespace xce::service {
namespace {

constexpr uint64_t kMostPercent = 85;  // a snapshot under way takes some as well

// The number in a file; 0: there is none ("max").
uint64_t number_in(const std::string& path) {
  std::ifstream file(path);
  uint64_t value = 0;
  return file >> value ? value : 0;
}

// The least limit of the control groups that this process is in.
uint64_t group_limit(const std::string& root) {
  std::ifstream groups(root + "/proc/self/cgroup");
  uint64_t least = 0;
  for (std::string line; std::getline(groups, line);) {
    const size_t first = line.find(':'), second = line.find(':', first + 1);
    if (second == std::string::npos) continue;
    const std::string controllers = line.substr(first + 1, second - first - 1);
    const bool v1 = controllers == "memory";
    if (!v1 && !controllers.empty()) continue;
    const std::string top = root + (v1 ? "/sys/fs/cgroup/memory" : "/sys/fs/cgroup");
    const char* const name = v1 ? "/memory.limit_in_bytes" : "/memory.max";
    std::string group = line.substr(second + 1);
    for (;;) {
      const uint64_t limit = number_in(top + group + name);
      if (limit != 0 && (least == 0 || limit < least)) least = limit;
      if (group.empty()) break;
      group.resize(group.rfind('/') == std::string::npos ? 0 : group.rfind('/'));
    }
  }
  return least;
}

}  // namespace

MemoryUse memory_use(const std::string& root) {
  const auto page = static_cast<uint64_t>(::sysconf(_SC_PAGESIZE));
  std::ifstream statm(root + "/proc/self/statm");
  uint64_t all = 0, resident = 0;
  if (!(statm >> all >> resident)) return {};
  MemoryUse use = {resident * page, static_cast<uint64_t>(::sysconf(_SC_PHYS_PAGES)) * page,
                   "the machine"};
  const uint64_t group = group_limit(root);
  if (group != 0 && group < use.limit) {
    use.limit = group;
    use.limit_by = "its cgroup";
  }
  rlimit space;
  if (::getrlimit(RLIMIT_AS, &space) == 0 && space.rlim_cur != RLIM_INFINITY &&
      all * page * (use.limit / 4096) > use.used * (space.rlim_cur / 4096))
    use = {all * page, space.rlim_cur, "ulimit -v"};
  return use;
}

std::string memory_shortage(const MemoryUse& use) {
  if (use.limit == 0 || use.used / kMostPercent < use.limit / 100) return "";
  constexpr uint64_t kMb = uint64_t{1} << 20;
  return absl::StrCat("the controller is using ", use.used / kMb, " of the ", use.limit / kMb,
                      " MB of memory that ", use.limit_by, " allows");
}

}  // namespace xce::service
