// How the engine opens its spare connections (spares.h), and follows a new primary over one.
#include <algorithm>

#include "libxce/failover/engine.h"

namespace xce::client {
namespace {

// Whether a controller keeps the connection open after this answer to hello.
bool accepts_connection(int status) {
  return status == 0 || status == E_XCE_REDIRECT || status == E_XCE_STANDBY ||
         status == E_XCE_NOMASTER || status == E_XCE_NOT_READY;
}

}  // namespace

void Engine::plan_spares() {
  if (spread_ms_ == 0) return;
  std::vector<Address> standbys = candidates_;
  standbys.insert(standbys.end(), learned_.begin(), learned_.end());
  if (link_.id != 0)
    standbys.erase(std::remove(standbys.begin(), standbys.end(), address_of(link_.target)),
                   standbys.end());
  for (const ConnectionId id : spares_.set_standbys(standbys, spread_ms_, now_ms_))
    if (!race_of(id)) effects_.push_back(HangUp{id});
  spares_planned_ = true;
}

// Only while the primary serves: during a failover, handshakes would delay the joins.
void Engine::tend_spares() {
  if (!link_.serving) return;
  const Spares::Due due = spares_.take_due(link_.node, now_ms_);
  for (const ConnectionId id : due.timed_out) effects_.push_back(HangUp{id});
  for (const ConnectionId id : due.ping) effects_.push_back(Ping{id});
  for (const Address& address : due.dial) {
    spares_.dialed(address, ++last_connection_);
    effects_.push_back(Dial{last_connection_, address});
  }
}

// An answer to hello on a connection other than the primary's. A connection that a race has opened
// becomes a spare too, so no controller is dialed twice in one search.
void Engine::consider_spare(ConnectionId id, const ReplyHeader& hello) {
  if (spread_ms_ == 0) return;
  if (!spares_planned_) plan_spares();
  const std::optional<Purpose> purpose = race_of(id);
  if (purpose ? *purpose >= kFirstCall : !is_spare(id)) return;
  const Address address =
      purpose ? address_of(races_.at(*purpose).running.at(id)) : *spares_.address_of(id);
  const bool same_cluster = hello.cluster_id == failover_.cluster_id;
  const bool refused = !accepts_connection(hello.status) ||
                       (!same_cluster && hello.cluster_id != 0 && failover_.cluster_id != 0);
  const bool is_new = spares_.ready_to(address) != id;
  if (refused || !spares_.keep(address, id, hello.node, link_.node, now_ms_)) {
    spares_.remove(id, refused, now_ms_);
    if (!purpose) effects_.push_back(HangUp{id});
    return;
  }
  if (is_new && hello.status != 0)
    log(XCE_LOG_INFO, "keeping a spare connection to the standby " + to_string(address));
  if (hello.status == 0 && same_cluster) {
    if (!successor_ || successor_->hello.term < hello.term) successor_ = Successor{id, hello};
  } else if (successor_ && successor_->connection == id) {
    successor_.reset();
  }
}

// A spare has said that it is the primary of a later term. That ends the wait for this worker's
// turn, because the primary paces its announcements.
void Engine::follow_successor() {
  if (successor_ && (!is_spare(successor_->connection) || successor_->hello.term <= failover_.term))
    successor_.reset();
  if (!successor_) return;
  const Successor successor = *successor_;
  if (link_.serving) {
    Outcome outcome;
    outcome.from = link_.target;
    lose_link(outcome, "is an outdated primary");
  }
  if (link_.id != 0) return;  // the hook runs
  failover_.not_before_ms = now_ms_;
  if (waiting_.empty()) return;  // the hook needs the thread of a call
  successor_.reset();
  const Target target = target_of(*spares_.address_of(successor.connection));
  end_race(kForLink);
  ++stats_.successors;
  hello_answered(successor.connection, target, successor.hello);
}

void Engine::release(ConnectionId id) {
  if (!is_spare(id)) effects_.push_back(HangUp{id});
}

}  // namespace xce::client
