#include "controller/service/monitors/host_monitor.h"

#include <algorithm>
#include <utility>

#include "model/types/gpu_devices.h"
#include "spdlog/spdlog.h"

namespace xce::service {
namespace {

constexpr uint64_t kMaxScanIntervalMs = 500;
constexpr uint64_t kRebootScanIntervalMs = 1000;

}  // namespace

// A process is identified by its session, so a reconnecting worker does not conflict with itself.
bool HostMonitor::admit(const Request& join, uint64_t now_ms) {
  const ConnId holder = hub_->worker_of(join.who->name);
  if (holder == 0 || holder == join.conn) return true;
  const ConnectionInfo* const other = connections_->find(holder);
  if (other != nullptr && other->session != connections_->session_of(join) &&
      now_ms - other->heard_ms < options_->host_grace_ms) {
    // Workers ignore this push. If the host has rebooted, it answers with a TCP reset, which closes
    // the old connection before the new worker tries again.
    hub_->send(holder, Wakeup{});
    return false;
  }
  hub_->end(holder);
  return true;
}

void HostMonitor::on_request(const Request& request, uint64_t now_ms) {
  // A nop is libxce's own ping. It shows that the network thread is alive, not that the worker is.
  if (request.ask == OpCode::kNop) return;
  const ConnectionInfo& connection = connections_->touch(request.conn, now_ms);
  // Only the joined worker counts: a refused worker of the same name must not keep the host up.
  if (connection.joined && hub_->subscribed(request.conn))
    liveness_.heard(request.who->name, now_ms);
}

void HostMonitor::on_joined(const std::string& host, uint64_t now_ms) {
  liveness_.heard(host, now_ms);
  // A later command of the same entry may have lost or removed the host. on_events() has seen that
  // before the worker had a subscription to end.
  const auto found = state_->hosts().find(host);
  if (found == state_->hosts().end() || found->second.state >= HostState::kUnreachable)
    hub_->end(hub_->worker_of(host));
  else
    joined_.insert(host);
}

void HostMonitor::on_refused(const std::string& host, uint64_t now_ms) {
  if (hub_->worker_of(host) != 0) return;  // another worker of that name has joined
  joined_.erase(host);
  if (state_->hosts().count(host) != 0) liveness_.refused(host, now_ms);
}

bool HostMonitor::has_yet_to_join(const std::string& host) const {
  if (joined_.count(host) != 0) return false;
  const auto found = state_->hosts().find(host);
  return found != state_->hosts().end() && found->second.state < HostState::kUnreachable;
}

// The worker of a lost or removed host must join again, even if its connection is still open.
void HostMonitor::on_events(absl::Span<const Event> events, uint64_t now_ms) {
  if (!node_->serving()) return;
  for (const Event& event : events) {
    if (const auto* job = std::get_if<Job>(&event)) attempts_.on_job(*job, now_ms);
    const auto* host = std::get_if<Host>(&event);
    const auto* removed = std::get_if<HostRemoved>(&event);
    const bool gone =
        removed != nullptr || (host != nullptr && host->state >= HostState::kUnreachable);
    if (!gone) continue;
    const std::string& name = removed != nullptr ? removed->name : host->attrs.name;
    if (removed != nullptr) joined_.erase(name);
    const ConnId conn = hub_->worker_of(name);
    if (host != nullptr && !host->is_changing_power())
      spdlog::warn("host {} is considered lost{}", name,
                   conn != 0 ? "; disconnecting its worker, which must register again" : "");
    if (conn != 0) hub_->end(conn);
    if (removed != nullptr) connections_->end_pushes_of_instance(name);
  }
}

bool HostMonitor::scan_due(uint64_t now_ms) const {
  return now_ms - scanned_ms_ >=
         std::min<uint64_t>({spread_ms() / 4, options_->host_grace_ms / 4, kMaxScanIntervalMs});
}

std::vector<Op> HostMonitor::scan(uint64_t now_ms, int64_t time_ms, uint64_t write_stall_ms) {
  scanned_ms_ = now_ms;
  counts_ = {};
  gpu_counts_ = {};
  bool is_any_unreachable = false, is_any_overdue = false;  // each saves a pass over the hosts
  for (const auto& [name, host] : state_->hosts()) {
    is_any_unreachable = is_any_unreachable || host.state == HostState::kUnreachable;
    is_any_overdue = is_any_overdue || host.reboot->is_overdue(time_ms);
    if (host.is_changing_power()) continue;
    ++counts_[static_cast<size_t>(host.state)];
    for (const GpuDevice& gpu : host.attrs.hardware->gpus)
      ++gpu_counts_[why_out_of_service(gpu).empty() ? 0 : 1];
  }
  std::vector<Op> ops;
  if (!node_->serving()) return ops;
  liveness_.set_spread(spread_ms());
  for (std::string& host : liveness_.lost(state_->hosts(), now_ms)) {
    spdlog::warn("host {} has sent no heartbeat for {} ms", host, options_->host_grace_ms);
    ops.emplace_back(HostLost{std::move(host)});
  }
  std::vector<std::string> gone;
  if (is_any_unreachable) gone = liveness_.gone(state_->hosts(), now_ms, attempts_.isolated_ms());
  for (std::string& host : gone) {
    spdlog::warn(
        "host {} has not responded for longer than its lease; its jobs that can restart will "
        "restart elsewhere",
        host);
    ops.emplace_back(HostControl{HostAction::kGiveUp, std::move(host), ""});
  }
  attempts_.scan(now_ms, time_ms, write_stall_ms, &ops);
  idle_gpus_.take_findings(&ops);
  if (is_any_overdue) scan_reboots(now_ms, time_ms, &ops);
  return ops;
}

void HostMonitor::scan_reboots(uint64_t now_ms, int64_t time_ms, std::vector<Op>* ops) {
  // A host that returned while there was no primary needs time to find this one.
  if (!have_had_time_to_join(now_ms) || now_ms - reboots_scanned_ms_ < kRebootScanIntervalMs)
    return;
  reboots_scanned_ms_ = now_ms;
  for (const auto& [name, host] : state_->hosts()) {
    if (!host.reboot->is_overdue(time_ms)) continue;
    spdlog::warn("host {} is not back in service {} s after its reboot began", name,
                 host.reboot->timeout_s);
    ops->emplace_back(HostControl{HostAction::kRebootOverdue, name, ""});
  }
}

}  // namespace xce::service
