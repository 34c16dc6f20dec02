#include "worker/agent/group_directory.h"

#include <grp.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <fstream>
#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"

namespace xce::worker {
namespace {

constexpr size_t kMaxProbeGroups = 16;

std::set<uint32_t> groups_in_etc() {
  std::set<uint32_t> gids;
  std::ifstream file("/etc/group");
  for (std::string line; std::getline(file, line);) {
    const std::vector<std::string> fields = absl::StrSplit(line, absl::MaxSplits(':', 3));
    uint32_t gid = 0;
    if (fields.size() == 4 && absl::SimpleAtoi(fields[2], &gid)) gids.insert(gid);
  }
  return gids;
}

bool group_exists(uint32_t gid) {
  constexpr size_t kMaxEntryBytes = size_t{64} << 20;
  group entry{};
  group* found = nullptr;
  for (std::string buffer(4096, '\0'); buffer.size() < kMaxEntryBytes;
       buffer.resize(4 * buffer.size()))
    if (getgrgid_r(gid, &entry, buffer.data(), buffer.size(), &found) != ERANGE) break;
  return found != nullptr;
}

}  // namespace

GroupDirectory::Sources GroupDirectory::system_sources() { return {groups_in_etc, group_exists}; }

void GroupDirectory::remember(uint32_t gid) {
  const std::lock_guard<std::mutex> lock(mutex_);
  probes_.erase(std::remove(probes_.begin(), probes_.end(), gid), probes_.end());
  probes_.push_front(gid);
  if (probes_.size() > kMaxProbeGroups) probes_.pop_back();
}

// getgrouplist() returns the primary group without asking any source. A group without an entry,
// which only lists members, is no probe.
bool GroupDirectory::has_answered(uint32_t primary_gid, const std::vector<uint32_t>& groups) {
  const std::set<uint32_t> local = sources_.local_groups();
  bool has_listed_any = false;
  size_t lookups = 0;
  for (const uint32_t gid : groups) {
    if (local.count(gid) != 0) continue;
    has_listed_any = has_listed_any || gid != primary_gid;
    if (++lookups <= kMaxProbeGroups && sources_.exists(gid)) remember(gid);
  }
  if (has_listed_any) return true;
  std::unique_lock<std::mutex> lock(mutex_);
  const std::deque<uint32_t> probes = probes_;
  lock.unlock();
  return probes.empty() || std::any_of(probes.begin(), probes.end(), sources_.exists);
}

}  // namespace xce::worker
