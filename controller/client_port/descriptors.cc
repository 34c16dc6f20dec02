#include "controller/client_port/descriptors.h"

#include <sys/resource.h>

#include <algorithm>

namespace xce::service {
namespace {

// 256 files of the history, connections of controllers, the log, backups being read.
constexpr size_t kForOthers = 400;
constexpr size_t kMostDaemons = 100'000;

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

}  // namespace xce::service
