#include "controller/consensus/state_repair.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

namespace xce::consensus {
namespace {

constexpr uint64_t kRequestAgainMs = 1000;

}  // namespace

// ---- on the controller whose state differs ------------------------------------------------------

bool StateRepair::begin_if_outvoted(uint64_t index) {
  if (index <= replaced_at_ || env_.raft->diverged()) return false;
  spdlog::critical(
      "consensus: this controller's state is wrong. It serves nothing until it has loaded a "
      "snapshot from the primary");
  env_.applier->set_diverged(true);
  env_.compaction->cancel();
  env_.sender->end_all();
  return true;
}

void StateRepair::ask() {
  Raft& raft = *env_.raft;
  const NodeId primary = raft.role().leader;
  if (raft.role().role != NodeRole::kFollower || primary == 0 || env_.receiver->busy() ||
      raft.now_ms() < next_request_ms_ || !raft.outbox().can_send(primary)) {
    return;
  }
  next_request_ms_ = raft.now_ms() + kRequestAgainMs;
  std::string frame;
  append_repair_frame({raft.applied()}, &frame);
  raft.outbox().send(primary, std::move(frame));
}

bool StateRepair::take(SnapshotInstaller::Result* received) {
  const SnapshotMeta& meta = received->meta;
  const MemoryLog& log = env_.raft->log().memory();
  if (!env_.raft->diverged() || meta.index <= env_.raft->applied() || !log.has(meta.index) ||
      log.term_at(meta.index) != meta.term) {
    return false;
  }
  received_ = std::move(*received);
  return true;
}

void StateRepair::install(SnapshotInstaller::Result received) {
  Raft& raft = *env_.raft;
  const SnapshotMeta& meta = received.meta;
  // Changes of the members are not part of the state, so they are still applied from the log.
  while (raft.running() && raft.applied() < meta.index) raft.set_applied(raft.applied() + 1);
  if (!raft.running()) return;
  std::shared_ptr<StateMachine::Restored> state = std::move(received.state);
  env_.state_machine->restore(meta.index, state.get());
  env_.runtime->in_background([state = std::move(state)]() mutable { state.reset(); });
  if (const absl::Status status = env_.applier->on_restored(meta); !status.ok()) {
    return raft.fail(status);
  }
  on_replaced(meta.index);
  env_.compaction->on_repaired(meta);
}

void StateRepair::on_replaced(uint64_t index) {
  replaced_at_ = index;
  received_.reset();
  if (!env_.raft->diverged()) return;
  env_.applier->set_diverged(false);
  spdlog::warn("consensus: the state was repaired from the snapshot up to entry {}", index);
}

bool StateRepair::step() {
  Raft& raft = *env_.raft;
  if (!raft.diverged()) return !requests_.empty() && serve();
  requests_.clear();
  if (!received_.has_value()) {
    ask();
    return false;
  }
  if (received_->meta.index > std::min(raft.commit(), raft.log().stored())) return false;
  SnapshotInstaller::Result received = *std::move(received_);
  received_.reset();
  install(std::move(received));
  return true;
}

// ---- on the primary -----------------------------------------------------------------------------

void StateRepair::on_request(NodeId from, const RepairRequest& request) {
  // A standby has applied only entries that the primary's log has.
  if (request.applied <= env_.raft->log().memory().last_index()) requests_[from] = request;
}

// A state never goes back, so the snapshot must be newer than the one that it replaces.
bool StateRepair::serve() {
  Raft& raft = *env_.raft;
  if (!raft.leads() || !raft.role().ready) {
    requests_.clear();
    return false;
  }
  const MemoryLog& log = raft.log().memory();
  bool needs_entry = false;
  for (auto it = requests_.begin(); it != requests_.end();) {
    const auto& [node, request] = *it;
    if (log.snapshot_index() > request.applied) {
      // With the whole history: the wrong state may have archived other jobs.
      env_.sender->send(node, log.snapshot_index(), raft.role().term, /*history_after=*/0,
                        SnapshotSender::Purpose::kRepair);
      it = requests_.erase(it);
      continue;
    }
    env_.compaction->want_snapshot(request.applied + 1);
    needs_entry = needs_entry || log.last_index() <= request.applied;
    ++it;
  }
  if (!needs_entry || xce_core_transferee(raft.core()) != 0) return false;
  raft.submit({barrier_entry(xce_core_term(raft.core()))});
  return true;
}

}  // namespace xce::consensus
