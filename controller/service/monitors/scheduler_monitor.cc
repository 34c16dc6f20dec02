#include "controller/service/monitors/scheduler_monitor.h"

#include <memory>
#include <utility>

#include "spdlog/spdlog.h"

namespace xce::service {

void SchedulerMonitor::check(uint64_t now_ms) {
  const state::State::Scheduler& active = state_->scheduler();
  if (active.epoch == 0) return;
  for (const ConnId id : hub_->schedulers()) {
    const ConnectionInfo* const connection = connections_->find(id);
    if (connection != nullptr && connection->session == active.client &&
        now_ms - connection->heard_ms <= options_->scheduler_silence_ms) {
      mark_present(connection->heard_ms);
      return;
    }
  }
  if (now_ms - seen_ms_ >= options_->scheduler_grace_ms) mark_gone();
}

void SchedulerMonitor::mark_gone() {
  if (std::exchange(gone_, true)) return;
  const state::State::Scheduler& active = state_->scheduler();
  spdlog::warn(
      "lost contact with scheduler {}; no jobs will start until it reconnects or another scheduler "
      "takes over",
      active.name);
  hub_->to_schedulers(std::make_shared<const Event>(SchedulerChanged{active.epoch, ""}));
}

}  // namespace xce::service
