#include "controller/state/operations/jobs/attempts/failing_hosts.h"

#include <algorithm>
#include <cstddef>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "controller/state/operations/jobs/attempts/drains.h"

namespace xce::state {
namespace {

constexpr size_t kMaxLaunchEvidence = 16;  // per host

bool has_evidence_of_user(const Host& host, uint32_t uid) {
  return std::any_of(host.launch_evidence.begin(), host.launch_evidence.end(),
                     [uid](const LaunchEvidence& each) { return each.uid == uid; });
}

// At most half of the hosts are drained, because the cause is otherwise a common one.
bool evidence_suffices(const Tables& tables, const Host& host, uint32_t uid) {
  size_t drained = 0, failing_for_user = 0;
  for (const auto& [name, other] : tables.hosts.all()) {
    tables.count_progress();
    if (other.launch_drain_end_ms != 0) ++drained;
    if (has_evidence_of_user(other, uid)) ++failing_for_user;
  }
  if (2 * (drained + 1) > tables.hosts.all().size()) return false;
  std::set<std::string> working;
  for (const LaunchEvidence& each : host.launch_evidence) {
    if (each.uid != uid) return true;
    working.insert(each.started_on);
  }
  return working.size() > failing_for_user;
}

}  // namespace

void add_launch_evidence(ApplyContext& context, Host& host, LaunchEvidence evidence) {
  if (!host.last_launch_failed || host.launch_drain_end_ms != 0) return;
  std::vector<LaunchEvidence> all = host.launch_evidence;
  const uint32_t uid = evidence.uid;
  const auto is_alike = [&evidence](const LaunchEvidence& each) {
    return each.uid == evidence.uid && each.started_on == evidence.started_on;
  };
  if (std::any_of(all.begin(), all.end(), is_alike)) return;
  if (all.size() == kMaxLaunchEvidence) all.erase(all.begin());
  all.push_back(std::move(evidence));
  host.launch_evidence = std::move(all);
  if (evidence_suffices(context.tables, host, uid))
    host.launch_drain_end_ms = context.now_ms + kLaunchDrainMs;
  settle_host(context, host);
}

void clear_launch_evidence(ApplyContext& context, Host& host) {
  if (!host.last_launch_failed) return;
  host.last_launch_failed = false;
  host.launch_evidence.clear();
  host.launch_drain_end_ms = 0;
  settle_host(context, host);
}

void end_launch_drains(ApplyContext& context) {
  for (const auto& [name, host] : context.tables.hosts.all()) {
    if (host.launch_drain_end_ms != 0 && host.launch_drain_end_ms <= context.now_ms)
      clear_launch_evidence(context, *context.tables.hosts.find(name));
  }
}

}  // namespace xce::state
