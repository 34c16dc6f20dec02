#include "e2e/sim/fault_sim/stale_snapshot.h"

#include <functional>

namespace xce::sim {
namespace {

// More than any run keeps of the log before a snapshot.
constexpr uint64_t kEntriesBehind = 35;

// Checks `done` more often than a message can cross the network. Returns false after 3 s.
bool run_until(World* world, const std::function<bool()>& done) {
  const uint64_t deadline = world->now() + 3 * kSecond;
  while (!world->is_wrong() && world->now() < deadline) {
    if (done()) return true;
    world->run_until(world->now() + 90 * kUs);
  }
  return false;
}

// Stops the receiver until the primary's log no longer reaches back to it.
bool leave_receiver_behind(const StaleSnapshotRoles& roles, User* writer) {
  World* const world = roles.primary->world();
  consensus::Node* const primary = roles.primary->consensus();
  const uint64_t last_index = primary->log().last_index;
  roles.receiver->kill();
  writer->start(4, 5 * kMs);
  run_until(world, [&] { return primary->log().applied > last_index + kEntriesBehind; });
  writer->stop();
  roles.primary->post([primary] { primary->backup([](const auto&) {}); });  // forces a snapshot
  return run_until(world, [&] { return primary->log().first_index > last_index + 1; });
}

// Lets the receiver take the whole snapshot, but not load it.
bool send_snapshot(const StaleSnapshotRoles& roles) {
  const AckChecker& acks = roles.receiver->acks();
  const uint64_t before = acks.snapshots_received(roles.receiver->id());
  roles.receiver->hold_installer(true);
  roles.receiver->start();
  return run_until(roles.primary->world(),
                   [&] { return acks.snapshots_received(roles.receiver->id()) > before; });
}

// Restarts the primary. With the bystander down, only its log is long enough to win the election.
bool reelect_without_heartbeat(const StaleSnapshotRoles& roles) {
  World* const world = roles.primary->world();
  const uint64_t term = roles.receiver->consensus()->role().term;
  roles.bystander->kill();
  roles.primary->kill();
  roles.primary->start();
  if (!run_until(world, [&] { return roles.receiver->consensus()->role().term > term; }))
    return false;
  roles.primary->network()->cut(roles.primary->id(), roles.receiver->id());
  return run_until(world, [&] {
    return roles.primary->consensus()->role().role == consensus::NodeRole::kLeader;
  });
}

}  // namespace

void run_stale_snapshot(const StaleSnapshotRoles& roles, User* writer) {
  World* const world = roles.primary->world();
  world->tell("a snapshot is to outlast its sender's term");
  const bool prepared = leave_receiver_behind(roles, writer) && send_snapshot(roles) &&
                        reelect_without_heartbeat(roles);
  roles.receiver->hold_installer(false);
  if (prepared) world->run_until(world->now() + 100 * kMs);
  roles.primary->network()->heal_all();
  roles.receiver->start();
  roles.bystander->start();
}

}  // namespace xce::sim
