// Runtime in which nothing happens by itself: a test says when the loop turns, when the disk
// is done, how time passes and what the peers say. For rules about turns, without timing.
#ifndef XCE_CONTROLLER_CONSENSUS_HAND_DRIVEN_H_
#define XCE_CONTROLLER_CONSENSUS_HAND_DRIVEN_H_

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "controller/consensus/peers/test_transport.h"
#include "controller/consensus/runtime.h"

namespace xce::consensus {

// What a test holds; it must outlive the Node that runs in it.
struct Hand {
  uint64_t clock_ns = 1000000000;
  std::function<void()> flush, more;
  bool busy = false;
  Transport::Events* events = nullptr;
  RecordingTransport::Sent sent;
  LogWriter* writer = nullptr;
  std::function<void()> woken;
  bool wake_due = false;
  int timer_starts = 0;

  // One turn of the loop, in which nothing has come in.
  void turn() {
    flush();
    if (busy) more();
    flush();
  }
  // The disk finishes everything that was queued, and the loop is told.
  void finish_writes() {
    while (writer->write_some()) {
    }
    if (std::exchange(wake_due, false)) woken();
  }
  void deliver(uint64_t from, const std::string& frame) {
    PeerMessage message = decode_frame(frame);
    events->on_message(from, message);
  }
  void deliver(uint64_t from, const xce_core_message& message) {
    std::string frame;
    append_raft_frame(message, &frame);
    deliver(from, frame);
  }
  // The newest message of this type to that node, or nullptr.
  const xce_core_message* last_sent(uint64_t to, int type) const {
    for (auto it = sent.rbegin(); it != sent.rend(); ++it)
      if (it->first == to && it->second.kind == PeerMessage::kRaft && it->second.raft.type == type)
        return &it->second.raft;
    return nullptr;
  }
};

class HandDriven final : public Runtime {
 public:
  explicit HandDriven(Hand* hand) : hand_(hand) {}

  uint64_t now_ns() const override { return hand_->clock_ns; }
  uint64_t random() override { return ++random_; }
  std::unique_ptr<Timer> timer(std::function<void()>) override {
    struct Never final : Timer {
      explicit Never(Hand* hand) : hand(hand) {}
      void start(uint64_t) override { ++hand->timer_starts; }
      void stop() override {}
      Hand* const hand;
    };
    return std::make_unique<Never>(hand_);
  }
  std::unique_ptr<LoopHook> loop_hook(std::function<void()> flush,
                                      std::function<void()> more) override {
    struct ByHand final : LoopHook {
      explicit ByHand(Hand* hand) : hand(hand) {}
      void set_busy(bool busy) override { hand->busy = busy; }
      Hand* const hand;
    };
    hand_->flush = std::move(flush);
    hand_->more = std::move(more);
    return std::make_unique<ByHand>(hand_);
  }
  std::unique_ptr<Waker> waker(std::function<void()> run) override {
    struct Later final : Waker {
      explicit Later(Hand* hand) : hand(hand) {}
      void wake() override { hand->wake_due = true; }
      Hand* const hand;
    };
    hand_->woken = std::move(run);
    return std::make_unique<Later>(hand_);
  }
  void in_background(std::function<void()> work) override { work(); }
  std::unique_ptr<Transport> transport(Transport::Events* events, unsigned, uint64_t,
                                       std::shared_ptr<net::TlsCredentials>) override {
    hand_->events = events;
    return std::make_unique<RecordingTransport>(&hand_->sent);
  }
  std::unique_ptr<LogWriter> log_writer(std::unique_ptr<LogStore> store, size_t max_record_bytes,
                                        std::function<void()> wake) override {
    auto writer =
        std::make_unique<LogWriter>(std::move(store), max_record_bytes, std::move(wake), [] {});
    hand_->writer = writer.get();
    return writer;
  }
  std::unique_ptr<SnapshotTaker> snapshot_taker(std::string directory,
                                                std::function<int(SnapshotStep)> hook) override {
    return std::make_unique<ForkingSnapshotTaker>(std::move(directory), std::move(hook));
  }
  std::unique_ptr<SnapshotInstaller> snapshot_installer(SnapshotInstaller::Environment environment,
                                                        SnapshotInstaller::Source source) override {
    return std::make_unique<SnapshotInstaller>(std::move(environment), source);
  }

 private:
  Hand* const hand_;
  uint64_t random_ = 0;
};

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_HAND_DRIVEN_H_
