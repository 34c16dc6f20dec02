#include "controller/service/stop_guard.h"

#include <set>
#include <string_view>
#include <variant>

#include "libxce/codes/restores.h"

namespace xce::service {

void StopGuard::on_newer_worker(const Request& join) {
  newer_[join.conn] = {join.who->name, join.who->instance_key};
}

CodedText StopGuard::refusal(const Request& write, uint64_t now_ms) const {
  const auto* const control = std::get_if<PoolControl>(&std::get<Op>(write.what));
  if (control == nullptr || write.who->role != Role::kScheduler) return {};
  std::set<std::string_view> hosts, keys;
  for (const InstanceChange& change : control->items) {
    const bool is_stray = change.action == InstanceAction::kStray;
    if (!is_stray && change.action != InstanceAction::kStop &&
        change.action != InstanceAction::kStopFailed)
      continue;
    // A host that has joined can have the same name as a stray.
    if (!hosts_->have_had_time_to_join(now_ms) && (is_stray || !hosts_->was_heard(change.host)))
      return code::kStopAwaitsWorker(change.host);
    hosts.insert(change.host);
    if (!change.key.empty()) keys.insert(change.key);
  }
  if (hosts.empty()) return {};
  // A provider need not name the host of a stray.
  const bool is_any_host = hosts.count("") != 0;
  for (const auto& [conn, worker] : newer_) {
    if (is_any_host || hosts.count(worker.host) != 0 || keys.count(worker.instance_key) != 0)
      return code::kWorkerKnowsNewerState(worker.host);
  }
  return {};
}

}  // namespace xce::service
