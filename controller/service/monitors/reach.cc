#include "controller/service/monitors/reach.h"

namespace xce::service {
namespace {

constexpr uint64_t kSilentMs = 3000;    // workers say hello every second
constexpr uint64_t kPatienceMs = 2000;  // the way by a redirect, and most elections, are shorter
constexpr uint64_t kPauseMs = 6000;     // libxce's longest between two attempts is 5 s

}  // namespace

void Reach::came(const Hosts& hosts, const std::string& name, uint64_t now_ms) {
  const auto host = hosts.find(name);
  if (host == hosts.end()) return;
  const Visits first{now_ms, now_ms, host->second.joined_ms};
  Visits& visits = visits_.try_emplace(name, first).first->second;
  if (now_ms - visits.last_ms > kPauseMs + spread_ms_ || visits.joined_ms != first.joined_ms)
    visits = first;
  visits.last_ms = now_ms;
}

Reach::Count Reach::count(const Hosts& hosts, uint64_t now_ms) {
  Count out;
  out.hosts = hosts.size();
  for (auto at = visits_.begin(); at != visits_.end();) {
    const Visits& visits = at->second;
    const uint64_t silent_ms = now_ms - visits.last_ms;
    const auto host = hosts.find(at->first);
    if (silent_ms > kPauseMs + spread_ms_ || host == hosts.end()) {
      at = visits_.erase(at);
      continue;
    }
    if (silent_ms <= kSilentMs + spread_ms_) ++out.heard;
    const bool has_joined = host->second.joined_ms != visits.joined_ms;
    if (!has_joined && visits.last_ms - visits.first_ms >= kPatienceMs + spread_ms_) ++out.cut_off;
    ++at;
  }
  return out;
}

}  // namespace xce::service
