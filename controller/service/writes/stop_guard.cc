// A restarted scheduler does not know how long the log was. The primary therefore also refuses to
// stop a host whose worker rejects this cluster, or has seen a later Raft term. A new primary waits
// `--host-grace-ms` for such workers to connect before it allows any stop.
#include "controller/service/writes/stop_guard.h"

#include <set>
#include <string_view>
#include <variant>

#include "absl/strings/str_cat.h"
#include "model/codes/restores.h"

namespace xce::service {
namespace {

constexpr uint64_t kRememberOutsiderMs = 60'000;  // long enough for a worker to restart
constexpr uint64_t kRememberHelloMs = 10'000;     // longer than a worker's back-off
constexpr uint64_t kOutsiderAlarmMs = 5000;
constexpr char kOutsiderRemedy[] =
    "see the worker's log. If these controllers have outdated data, stop them, then start them "
    "with their current data or restore a backup";

std::string outsider_alarm_key(const std::pair<std::string, std::string>& worker) {
  return absl::StrCat("outsider/", worker.first, "/", worker.second);
}

}  // namespace

// Other programs use a worker's certificate too, such as `xce host notice`.
void StopGuard::on_hello(const Identity& worker, uint64_t now_ms) {
  if (worker.instance_key.empty() && hub_->worker_of(worker.name) != 0) return;
  const auto entry = outsiders_.try_emplace({worker.name, worker.instance_key}, Outsider{now_ms});
  entry.first->second.last_ms = now_ms;
}

void StopGuard::on_join(const Identity& worker, bool keeps_out, uint64_t now_ms) {
  const WorkerKey key(worker.name, worker.instance_key);
  alarms_->clear(outsider_alarm_key(key));
  if (keeps_out)
    outsiders_[key] = {now_ms, now_ms, /*has_alarm=*/true};
  else
    outsiders_.erase(key);
}

// A worker that has seen a later term does not even try to join.
void StopGuard::tick(uint64_t now_ms) {
  for (auto it = outsiders_.begin(); it != outsiders_.end();) {
    auto& [key, outsider] = *it;
    if (now_ms - outsider.last_ms >=
        (outsider.has_alarm ? kRememberOutsiderMs : kRememberHelloMs)) {
      alarms_->clear(outsider_alarm_key(key));
      it = outsiders_.erase(it);
      continue;
    }
    if (!outsider.has_alarm && outsider.last_ms - outsider.first_ms >= kOutsiderAlarmMs &&
        hub_->worker_of(key.first) == 0) {
      outsider.has_alarm = true;
      alarms_->raise(outsider_alarm_key(key), code::kWorkerDoesNotJoin(key.first), kOutsiderRemedy);
    }
    ++it;
  }
}

CodedText StopGuard::refusal(const Request& write, uint64_t now_ms) const {
  const auto* const control = std::get_if<PoolControl>(&std::get<Op>(write.what));
  if (control == nullptr || write.who->role != Role::kScheduler) return {};
  std::set<std::string_view> hosts, keys;
  for (const InstanceChange& change : control->items) {
    // A host that has joined can have the same name as a stray.
    const bool is_stray = change.action == InstanceAction::kStray;
    const bool is_stop =
        change.action == InstanceAction::kStop || change.action == InstanceAction::kStopFailed;
    if (!is_stray && (!is_stop || hub_->worker_of(change.host) != 0)) continue;
    if (!hosts_->have_had_time_to_join(now_ms)) return code::kStopAwaitsWorker(change.host);
    hosts.insert(change.host);
    keys.insert(change.key);
  }
  if (hosts.empty()) return {};
  // A worker with its own certificate names no instance, and a provider need not name a stray's host.
  for (const auto& [worker, outsider] : outsiders_) {
    const auto& [host, key] = worker;
    if (key.empty() ? hosts.count(host) + hosts.count("") != 0 : keys.count(key) != 0)
      return code::kWorkerDoesNotJoin(host);
  }
  return {};
}

}  // namespace xce::service
