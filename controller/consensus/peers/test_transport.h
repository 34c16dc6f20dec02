// A Transport for tests: it remembers what is sent.
#ifndef XCE_CONTROLLER_CONSENSUS_PEERS_TEST_TRANSPORT_H_
#define XCE_CONTROLLER_CONSENSUS_PEERS_TEST_TRANSPORT_H_

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "controller/consensus/peers/transport.h"
#include "common/net/frame.h"

namespace xce::consensus {

inline std::vector<PeerMessage> decode_frames(const std::string& frames) {
  net::FrameDecoder decoder(net::kMaxFrame);
  decoder.feed(frames);
  std::vector<PeerMessage> out;
  for (auto frame = decoder.next(); frame.ok() && frame->has_value(); frame = decoder.next())
    EXPECT_TRUE(decode_peer_message(**frame, &out.emplace_back()).ok());
  EXPECT_EQ(decoder.pending(), 0u);
  return out;
}

// The one message in `frame`.
inline PeerMessage decode_frame(const std::string& frame) {
  return std::move(decode_frames(frame).at(0));
}

class RecordingTransport : public Transport {
 public:
  using Sent = std::vector<std::pair<uint64_t, PeerMessage>>;  // to whom, what

  explicit RecordingTransport(Sent* sent) : sent_(sent) {}
  void add_peer(uint64_t peer, const std::string& host, uint16_t) override { dialled[peer] = host; }
  void remove_peer(uint64_t) override {}
  void adopt(int, std::string_view, std::shared_ptr<net::TlsSession>) override {}
  void send(uint64_t peer, std::string frames) override {
    for (PeerMessage& message : decode_frames(frames))
      sent_->emplace_back(peer, std::move(message));
  }
  bool can_send(uint64_t) const override { return true; }
  void hang_up() override {}
  void close() override {}

  std::map<uint64_t, std::string> dialled;  // hosts, of all that ever were

 private:
  Sent* const sent_;
};

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_PEERS_TEST_TRANSPORT_H_
