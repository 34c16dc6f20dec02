// A Raft without a node around it, for tests of the parts of a node: driven by hand, on a data
// directory of its own. It is node 1; the others are what the test says they say.
#ifndef XCE_CONTROLLER_CONSENSUS_TEST_RAFT_H_
#define XCE_CONTROLLER_CONSENSUS_TEST_RAFT_H_

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string>
#include <utility>

#include "controller/consensus/hand_driven.h"
#include "controller/consensus/raft.h"
#include "controller/consensus/recovery.h"

namespace xce::consensus {

class RaftFixture : public testing::Test, private Raft::Events {
 protected:
  // nodes: that found the cluster; one alone leads it.
  explicit RaftFixture(NodeId nodes) : runtime_(&hand_) {
    const char* base = std::getenv("TEST_TMPDIR");
    std::string pattern = std::string(base != nullptr ? base : "/tmp") + "/raft-XXXXXX";
    directory_ = ::mkdtemp(pattern.data());
    options_.self = 1;
    for (NodeId id = 1; id <= nodes; ++id)
      options_.peers.push_back({id, "10.0.0." + std::to_string(id), 7000});
    options_.data_dir = directory_ + "/node";
    options_.fs = posix_file_system();
    auto recovered = recover(options_, &runtime_, &machine_);
    EXPECT_TRUE(recovered.ok()) << recovered.status();
    dir_ = std::move(recovered->dir);
    raft_.restore(recovered->snapshot, &recovered->log);
    const absl::Status status = raft_.start(recovered->log.term, recovered->log.vote,
                                            recovered->snapshot, std::move(dir_->log()), [] {});
    EXPECT_TRUE(status.ok()) << status;
    raft_.outbox().open(runtime_.transport(nullptr, 0, 0, nullptr));
    settle();
  }
  ~RaftFixture() override {
    raft_.halt();
    raft_.log().close();
    std::error_code ignored;
    std::filesystem::remove_all(directory_, ignored);
  }

  // The disk finishes what is queued, and what is committed is applied.
  void settle() {
    for (int i = 0; i < 3; ++i) {
      while (hand_.writer->write_some()) {
      }
      raft_.on_disk_progress();
      while (raft_.applied() < std::min(raft_.commit(), raft_.log().stored()))
        raft_.set_applied(raft_.applied() + 1);
      raft_.update_role();
    }
  }
  void pass_ms(uint64_t ms) { hand_.clock_ns += ms * 1000000; }

  struct Machine : StateMachine {
    void apply(uint64_t, uint64_t, std::string_view) override {}
  };
  Hand hand_;
  HandDriven runtime_;
  Machine machine_;
  std::string directory_;
  Options options_;
  std::unique_ptr<DataDir> dir_;
  Raft raft_{&runtime_, &options_, this};
  absl::Status failure_;
  int configurations_ = 0;  // how often they changed

 private:
  void on_configuration() override { ++configurations_; }
  void on_snapshot_needed(NodeId) override {}
  void fail(absl::Status status) override {
    failure_ = std::move(status);
    raft_.halt();
  }
};

// Node 1 leads three nodes. Node 3 acknowledged the first entry of the term before node 2.
class LeaderFixture : public RaftFixture {
 protected:
  LeaderFixture() : RaftFixture(3) {
    pass_ms(1000);
    raft_.on_timeout();
    for (const bool pre_vote : {true, false}) {
      xce_core_message vote{};
      vote.type = XCE_MSG_REQUEST_VOTE_RESULT;
      vote.peer = 2;
      vote.term = kTerm;
      vote.pre_vote = pre_vote;
      vote.vote_granted = true;
      raft_.receive(vote, "a vote");
      settle();
    }
    EXPECT_TRUE(raft_.leads());
    acknowledge(3);
    acknowledge(2);
    hand_.sent.clear();
  }

  void submit() {
    raft_.submit({{kTerm, XCE_ENTRY_COMMAND, pad_entry("x")}});
    settle();
    EXPECT_TRUE(failure_.ok()) << failure_;
  }
  void acknowledge(NodeId standby) {
    xce_core_message result{};
    result.type = XCE_MSG_APPEND_ENTRIES_RESULT;
    result.version = 2;
    result.peer = standby;
    result.term = kTerm;
    result.last_log_index = last_index();
    result.features = 1;
    result.capacity = UINT16_MAX;
    raft_.receive(result, "an acknowledgement");
  }
  uint64_t last_index() { return raft_.log().memory().last_index(); }
  unsigned entries_sent_to(NodeId standby) const {
    unsigned entries = 0;
    for (const auto& [to, message] : hand_.sent)
      if (to == standby && message.raft.type == XCE_MSG_APPEND_ENTRIES)
        entries += message.raft.n_entries;
    return entries;
  }

  static constexpr uint64_t kTerm = 2;
};

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_TEST_RAFT_H_
