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
    // The peers, which exist only as the test's messages, answer the probe of each term.
    for (const Member& peer : raft_.configurations().members().all)
      raft_.receive(Hand::fence_answer(peer.id, xce_core_term(raft_.core())), "the fence");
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

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_TEST_RAFT_H_
