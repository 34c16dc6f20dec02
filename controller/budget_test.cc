// What a job costs a controller, counted and never timed: bytes and syncs of the log, and the
// allocations of a replay. One controller runs in this thread, on a real log.
//
// The budgets are at most a tenth above the current figures. Raise one only for a reason that is
// worth the slower submissions or restarts; `./dev bench` shows how much slower.
#include <fcntl.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "controller/consensus/hand_driven.h"
#include "controller/consensus/log/testing/forwarding_file_system.h"
#include "controller/consensus/node.h"
#include "controller/service/service.h"
#include "controller/service/testing/cost.h"

namespace xce::service {
namespace {

constexpr int kClients = 64;

// Counts the writes to files that are open with O_DSYNC, and every other sync.
class CountingFiles final : public consensus::ForwardingFileSystem {
 public:
  int open(const std::string& path, int flags, int mode) override {
    const int fd = real_->open(path, flags, mode);
    synced_[fd] = (flags & O_DSYNC) != 0;
    return fd;
  }
  int64_t pwrite(int fd, const void* data, size_t n, uint64_t offset) override {
    if (synced_[fd]) {
      ++syncs;
      bytes += n;
    }
    return real_->pwrite(fd, data, n, offset);
  }
  int fdatasync(int fd) override {
    ++syncs;
    return real_->fdatasync(fd);
  }
  int fsync(int fd) override { return fdatasync(fd); }
  bool threads() const override { return false; }

  uint64_t syncs = 0, bytes = 0;

 private:
  std::map<int, bool> synced_;
};

class OneController final : private consensus::StateMachine, private consensus::Listener {
 public:
  // Returns when it has replayed the log in `data_dir`, and serves.
  explicit OneController(const std::string& data_dir)
      : node_(std::make_unique<consensus::HandDriven>(&hand_), options_for(data_dir), this, this),
        service_({}, {[] { return uint64_t{1'000'000}; }, [] { return int64_t{1} << 40; }}, &state,
                 &node_, [this](std::vector<Outgoing> outgoing) { take(std::move(outgoing)); }) {
    const absl::Status status = node_.start();
    EXPECT_TRUE(status.ok()) << status;
    settle();
    service_.tick();  // raises the cluster version
    settle();
    EXPECT_TRUE(service_.serving());
  }
  ~OneController() override { node_.stop(); }

  ConnId connect(Role role, const std::string& name) {
    const ConnId conn = ++last_conn_;
    clients_[conn].who = std::make_shared<const Identity>(
        role == Role::kUser ? Identity{role, name} : Identity{role, "", 0, 0, name});
    post(conn, OpCode::kHello, {});
    settle();
    return conn;
  }
  ConnId join(Role role, const std::string& name) {
    const ConnId conn = connect(role, name);
    Join join;
    join.role = role;
    join.host.name = name;
    join.host.cpus = kClients;
    join.instance = 1;
    post(conn, OpCode::kJoin, Op(std::move(join)));
    settle();
    return conn;
  }
  // The request is served by the next settle().
  void post(ConnId conn, OpCode ask, decltype(Request::what) what) {
    Client& client = clients_.at(conn);
    Request request;
    request.conn = conn;
    request.client = {session_base_, conn};
    request.seq = request.op_seq = request.lowest_unanswered = ++client.seq;
    request.ask = ask;
    request.what = std::move(what);
    request.who = client.who;
    request.flow = std::make_shared<push::Flow>();
    service_.take({std::move(request)});
  }
  void pretend_elected(bool ready) {
    service_.role_changed({NodeRole::kLeader, node_.role().term + 1, 1, ready});
  }
  void settle() {
    for (int turn = 0; turn < 5; ++turn) {
      service_.turn();
      hand_.turn();
      hand_.finish_writes();
    }
  }

  CountingFiles files;
  state::State state;
  std::map<ConnId, std::vector<push::Item>> pushed;

 private:
  struct Client {
    std::shared_ptr<const Identity> who;
    uint64_t seq = 0;
  };

  consensus::Options options_for(const std::string& data_dir) {
    consensus::Options options;
    options.self = 1;
    options.peers = {{1, "127.0.0.1", 1}};
    options.data_dir = data_dir;
    options.fs = &files;
    return options;
  }
  void take(std::vector<Outgoing> outgoing) {
    for (const Outgoing& each : outgoing) {
      if (const auto* answer = std::get_if<Answer>(&each)) {
        EXPECT_EQ(answer->status, 0) << answer->message;
      } else if (const auto* delivery = std::get_if<push::Delivery>(&each)) {
        for (const ConnId conn : delivery->to)
          for (const push::Item& item : delivery->batch->items) pushed[conn].push_back(item);
      }
    }
  }
  void apply(uint64_t index, uint64_t, std::string_view entry) override {
    service_.apply(index, entry);
  }
  void replay(uint64_t index, uint64_t, std::string_view entry) override {
    service_.replay(index, entry);
    session_base_ = index;  // the clients of this run are new ones
  }
  void on_role(const RoleInfo& role) override { service_.role_changed(role); }

  consensus::Hand hand_;
  std::map<ConnId, Client> clients_;
  ConnId last_conn_ = 0;
  uint64_t session_base_ = 0;
  consensus::Node node_;
  Service service_;
};

// `true`, as libxce submits it.
Op true_job(JobId number) {
  JobSpec spec;
  spec.name = "true";
  spec.work_dir = "/home/ann";
  spec.submit_key = absl::StrCat("xce-0123456789abcdef0123456789abcdef-", number);
  spec.body = std::make_shared<const JobBody>(JobBody{"", {"/bin/true"}, {}});
  return spec;
}

class Budget : public ::testing::Test {
 protected:
  Budget() { restart(); }
  ~Budget() override {
    controller_.reset();
    std::filesystem::remove_all(dir_);
  }

  void restart() {
    controller_.reset();
    controller_ = std::make_unique<OneController>(dir_);
  }
  // Each of `clients` submits a job in the same turn of the loop, `rounds` times.
  void submit(int clients, int rounds) {
    std::vector<ConnId> conns(clients);
    for (ConnId& conn : conns) conn = controller_->connect(Role::kUser, "root");
    for (int round = 0; round < rounds; ++round) {
      JobId number = controller_->state.next_job();
      for (const ConnId conn : conns)
        controller_->post(conn, OpCode::kJobSubmit, true_job(number++));
      controller_->settle();
    }
  }
  void join_daemons() {
    scheduler_ = controller_->join(Role::kScheduler, "scheduler");
    worker_ = controller_->join(Role::kWorker, "host");
  }
  void dispatch(JobId id) {
    Dispatches dispatches{controller_->state.scheduler().epoch, {{id, 1, {{"host", 1}}}}};
    controller_->post(scheduler_, OpCode::kJobDispatch, Op(std::move(dispatches)));
    controller_->settle();
  }
  void report(NotifyKind kind, JobId id, JobState outcome = JobState::kCompleted) {
    const Report report{++reports_, kind, id, /*attempt=*/1, 0, 0, outcome};
    controller_->post(worker_, OpCode::kNotify, Op(Notify{"host", 1, {report}}));
    controller_->settle();
  }
  double allocations_per_replayed_job() {
    controller_.reset();
    const testing::Meter meter;
    restart();
    return static_cast<double>(meter.read().allocations) /
           static_cast<double>(controller_->state.stats().pending);
  }

  const std::string dir_ = absl::StrCat(
      ::testing::TempDir(), "/", ::testing::UnitTest::GetInstance()->current_test_info()->name());
  std::unique_ptr<OneController> controller_;
  ConnId scheduler_ = 0, worker_ = 0;
  uint64_t reports_ = 0;
};

TEST_F(Budget, ALoneJobTakesOneSyncPerChangeOfState) {
  constexpr JobId kJobs = 100;
  join_daemons();
  CountingFiles& files = controller_->files;
  files.syncs = files.bytes = 0;
  for (JobId id = 1; id <= kJobs; ++id) {
    submit(1, 1);
    dispatch(id);
    report(NotifyKind::kStart, id);
    report(NotifyKind::kFinish, id);
    ASSERT_EQ(controller_->state.job(id)->state, JobState::kCompleted);
  }
  EXPECT_LE(files.syncs, 4 * kJobs);
  EXPECT_LE(files.bytes / kJobs, 2560u) << "records are padded to sectors of 512 bytes";
}

TEST_F(Budget, ConcurrentSubmissionsShareOneSync) {
  constexpr int kRounds = 20;
  CountingFiles& files = controller_->files;
  files.syncs = files.bytes = 0;
  submit(kClients, kRounds);
  ASSERT_EQ(controller_->state.stats().pending, kClients * kRounds);
  EXPECT_LE(files.syncs, kRounds);
  EXPECT_LE(files.bytes / (kClients * kRounds), 500u);
}

TEST_F(Budget, ReplayCostsTheSamePerJobInASmallAndALargeState) {
  submit(kClients, 50);
  const double small = allocations_per_replayed_job();
  submit(kClients, 750);
  const double large = allocations_per_replayed_job();
  ASSERT_EQ(controller_->state.stats().pending, kClients * 800);
#ifndef __SANITIZE_ADDRESS__  // JobPool then allocates each job separately
  EXPECT_LE(small, 8.3);
#endif
  EXPECT_LE(large, small);
}

// What clients see of a controller that replays its log.
using Restart = Budget;

TEST_F(Restart, ARequestWaitsForANewPrimaryThatIsCatchingUp) {
  const ConnId user = controller_->connect(Role::kUser, "root");
  controller_->pretend_elected(/*ready=*/false);
  controller_->post(user, OpCode::kJobSubmit, true_job(1));
  controller_->settle();  // a refusal would fail the test
  controller_->pretend_elected(/*ready=*/true);
  controller_->settle();
  EXPECT_EQ(controller_->state.stats().pending, 1u);
}

TEST_F(Restart, ASubscriberThatResumesFromBeforeAReplayGetsAGap) {
  submit(1, 1);
  const Index seen = controller_->state.applied();
  submit(1, 1);
  restart();
  const ConnId user = controller_->connect(Role::kUser, "root");
  controller_->post(user, OpCode::kSubscribe, Subscription{seen, {}});
  controller_->settle();
  ASSERT_EQ(controller_->pushed[user].size(), 1u);
  EXPECT_TRUE(std::holds_alternative<Gap>(controller_->pushed[user][0]));
}

TEST_F(Restart, AfterAReplayAWorkerIsToldOfAJobThatLeavesItsHost) {
  join_daemons();
  submit(1, 1);
  dispatch(1);
  restart();
  join_daemons();
  controller_->pushed.clear();
  report(NotifyKind::kFail, 1, JobState::kPending);
  ASSERT_TRUE(controller_->state.job(1)->allocs.empty());
  int events_of_job = 0;
  for (const push::Item& item : controller_->pushed[worker_])
    if (const auto* event = std::get_if<push::EventPtr>(&item))
      events_of_job += std::holds_alternative<Job>(**event) ? 1 : 0;
  EXPECT_EQ(events_of_job, 1);
}

}  // namespace
}  // namespace xce::service
