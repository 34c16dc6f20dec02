#include "controller/client_port/budgets.h"

#include <algorithm>
#include <iterator>

#include "controller/state/state.h"
#include "model/codes/service.h"

namespace xce::service {
namespace {

constexpr size_t kMaxUsers = 10000;  // remembered without a connection

}  // namespace

xce::Limits Budgets::limits_of(const Identity& who) const {
  return limits_of_ != nullptr && state::is_limited(who) ? limits_of_(who.user) : xce::Limits{};
}

CodedText Budgets::too_many_connections(const Identity& who, size_t most) const {
  const uint64_t limit = limits_of(who).connections;
  const auto found = users_.find(who.user);
  if (limit == 0 || found == users_.end() ||
      found->second.connections < std::min<uint64_t>(limit, most))
    return {};
  if (most < limit) return code::kUserDescriptorLimit(who.user, found->second.connections);
  return code::kUserConnectionLimit(who.user, found->second.connections, limit);
}

bool Budgets::is_crowded(const Identity& who, size_t most) const {
  const uint64_t limit = limits_of(who).connections;
  const auto found = users_.find(who.user);
  return limit != 0 && found != users_.end() &&
         found->second.connections > std::min<uint64_t>(limit, most) / 2;
}

CodedText Budgets::too_many_requests(const Identity& who, uint64_t now_ms) {
  const uint64_t most = limits_of(who).requests_per_s;
  if (most == 0) return {};
  if (users_.size() > kMaxUsers)
    for (auto it = users_.begin(); it != users_.end();)
      it = it->second.connections == 0 ? users_.erase(it) : std::next(it);
  Use& use = users_[who.user];
  if (now_ms - use.since_ms >= 1000) {
    use.since_ms = now_ms;
    use.requests = 0;
  }
  if (++use.requests <= most) return {};
  return code::kRequestRateLimit(who.user, most);
}

void Budgets::count_connection(const Identity& who, int by) {
  if (who.role == Role::kUser) users_[who.user].connections += static_cast<size_t>(by);
}

}  // namespace xce::service
