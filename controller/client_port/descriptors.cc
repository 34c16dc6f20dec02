#include "controller/client_port/descriptors.h"

#include <poll.h>
#include <sys/resource.h>

#include <algorithm>
#include <array>
#include <climits>

#include "model/codes/service.h"

namespace xce::service {
namespace {

// 256 files of the history, connections of controllers, the log, backups being read.
constexpr size_t kForOthers = 400;
constexpr size_t kMostDaemons = 100'000;
constexpr size_t kRoomStep = 8;  // free descriptors from one Room to the next

size_t descriptor_limit() {
  rlimit limit;
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return INT_MAX;
  return std::min<rlim_t>(limit.rlim_cur, INT_MAX);
}

// Stops counting at `enough`. The system hands out the lowest free number, so the search begins at
// the highest. It opens nothing, which could take the last descriptor from another thread.
size_t count_free(size_t limit, size_t enough) {
  std::array<pollfd, 64> numbers{};
  size_t found = 0;
  for (size_t end = limit; end > 0 && found < enough;) {
    const size_t n = std::min(end, numbers.size());
    for (size_t i = 0; i < n; ++i) numbers[i] = {static_cast<int>(--end), 0, 0};
    if (::poll(numbers.data(), n, 0) < 0) return enough;
    for (size_t i = 0; i < n; ++i) found += (numbers[i].revents & POLLNVAL) != 0 ? 1 : 0;
  }
  return found;
}

}  // namespace

size_t raise_descriptor_limit() {
  rlimit limit;
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return 0;
  const rlim_t soft = limit.rlim_cur;
  limit.rlim_cur = limit.rlim_max;
  return ::setrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : soft;
}

Limits fit(Limits limits, size_t descriptors) {
  // With very few, half of them: the history seldom has that many files.
  const size_t others = std::min(kForOthers, descriptors / 2);
  if (descriptors == 0) return limits;
  if (limits.connections + others <= descriptors) {
    limits.more_daemons = std::min(descriptors - others - limits.connections, kMostDaemons);
    return limits;
  }
  limits.descriptors = descriptors;
  limits.connections = descriptors - others;
  limits.reserved_for_peers = std::min(limits.reserved_for_peers, limits.connections / 8);
  limits.reserved_for_daemons = std::min(limits.reserved_for_daemons, limits.connections / 4);
  return limits;
}

Room descriptor_room() {
  const size_t limit = descriptor_limit();
  const size_t step = std::clamp<size_t>(limit / 16, 1, kRoomStep);
  const size_t steps = count_free(limit, 4 * step) / step;
  if (steps < 2) return Room::kFilesOnly;
  if (steps == 2) return Room::kControllers;
  return steps == 3 ? Room::kDaemons : Room::kUsers;
}

CodedText out_of_descriptors() { return code::kOutOfDescriptors(descriptor_limit()); }

}  // namespace xce::service
