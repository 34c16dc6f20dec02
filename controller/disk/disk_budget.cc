#include "controller/disk/disk_budget.h"

#include <algorithm>

namespace xce::disk {
namespace {

constexpr uint64_t kMiB = uint64_t{1} << 20;
constexpr uint64_t kLeastHistoryBytes = 16 * kMiB;

// For the log, the audit log, and the files that the history rewrites.
uint64_t margin_bytes(const Space& space) {
  return std::clamp(space.total_bytes / 5, 32 * kMiB, 256 * kMiB);
}

}  // namespace

uint64_t needed_bytes(const Space& space, uint64_t job_bytes) {
  return 2 * job_bytes + margin_bytes(space);  // the previous snapshot stays beside a new one
}

uint64_t history_room_bytes(const Space& space, uint64_t needed, uint64_t history_bytes,
                            uint64_t peak_bytes) {
  const uint64_t there = history_bytes + space.free_bytes, wanted = needed + margin_bytes(space);
  return std::max({there - std::min(there, wanted), peak_bytes / 2, kLeastHistoryBytes});
}

std::set<std::string> refused_users(uint64_t free, uint64_t needed,
                                    const std::map<std::string, uint64_t>& job_bytes_by_user) {
  if (free >= needed) return {};
  uint64_t most_bytes = 0;
  for (const auto& [user, bytes] : job_bytes_by_user) most_bytes = std::max(most_bytes, bytes);
  const double share = std::max(0.0, static_cast<double>(free) / static_cast<double>(needed) - 0.5);
  const uint64_t heavy_bytes =
      std::max(kMiB, static_cast<uint64_t>(share * static_cast<double>(most_bytes)));
  std::set<std::string> users;
  for (const auto& [user, bytes] : job_bytes_by_user)
    if (bytes >= heavy_bytes) users.insert(user);
  return users;
}

}  // namespace xce::disk
