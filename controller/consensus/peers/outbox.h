// Messages to the peers. A vote, and whatever else rests on this node's term and vote, leaves only
// when these are on disk: until then it is held back. Thread: the consensus thread.
#ifndef XCE_CONTROLLER_CONSENSUS_PEERS_OUTBOX_H_
#define XCE_CONTROLLER_CONSENSUS_PEERS_OUTBOX_H_

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>

#include "controller/consensus/peers/transport.h"

namespace xce::consensus {

class Outbox {
 public:
  void open(std::unique_ptr<Transport> net) { net_ = std::move(net); }
  Transport* net() const { return net_.get(); }  // null before open()
  // Whether send() would not drop.
  bool can_send(uint64_t to) const { return net_ != nullptr && net_->can_send(to); }

  // Sends a frame, or drops it when there is no connection or too much is queued.
  void send(uint64_t to, std::string frame);
  // Like send(), but the frame waits for send_deferred() or for the next send() to that peer, and
  // then leaves in one write with the frames before it.
  void defer(uint64_t to, std::string frame);
  void send_deferred();
  // What is sent from now on waits for the disk to finish the write with this ticket.
  void hold_until(uint64_t ticket) { wanted_ticket_ = ticket; }
  // The disk has finished every write up to this ticket.
  void on_durable(uint64_t ticket);
  // Drops what is held back.
  void clear();

 private:
  struct Held {
    uint64_t ticket;
    uint64_t to;
    std::string frame;
  };

  std::unique_ptr<Transport> net_;
  uint64_t wanted_ticket_ = 0;
  uint64_t durable_ticket_ = 0;
  std::deque<Held> held_;
  size_t held_bytes_ = 0;
  std::map<uint64_t, std::string> deferred_;  // frames, by peer
};

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_PEERS_OUTBOX_H_
