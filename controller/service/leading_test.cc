// Who leads, and who knows it: a service of which the test is the clock, the log and the clients.
#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "controller/service/testing/fake_replica.h"
#include "model/wire/codec.h"
#include "xce/errnox.h"

namespace xce::service::testing {
namespace {

constexpr uint64_t kHelloSeq = 77;

class Leading : public ::testing::Test {
 protected:
  explicit Leading(ServiceOptions options = {}) : options_(std::move(options)) {
    replica_.known.all.clear();
    replica_.later = [this](std::function<void()> job) { later_.push_back(std::move(job)); };
    replica_.apply = [this](Index index, std::string_view entry) { service_.apply(index, entry); };
    commit(Entry{own_version()});
    join_hosts();
  }
  void commit(const Entry& entry) {
    replica_.propose(wire::encode_entry(entry), [](const consensus::ProposalResult&) {});
    replica_.commit();
  }
  void join_hosts(int64_t time_ms = 0) {
    Entry entry;
    entry.time_ms = time_ms;
    for (const char* host : {"n1", "n2", "n3"}) {
      Command command;
      command.who = *who(Role::kWorker, host);
      Join join;
      join.role = Role::kWorker;
      join.host.name = host;
      join.host.cpus = 1;
      command.op = join;
      entry.commands.push_back(command);
    }
    commit(entry);
  }
  static std::shared_ptr<const Identity> who(Role role, const std::string& name) {
    Identity who;
    who.role = role;
    who.name = name;
    return std::make_shared<const Identity>(who);
  }
  void is(NodeRole role, uint64_t leader) {
    replica_.view = {role, ++term_, leader, role == NodeRole::kLeader};
    service_.role_changed(replica_.view);
  }
  void hello(ConnId conn, Role role, const std::string& name) {
    Request request;
    request.conn = conn;
    request.seq = kHelloSeq;
    request.client = {1, conn};
    request.ask = OpCode::kHello;
    request.who = who(role, name);
    request.flow = std::make_shared<push::Flow>();
    service_.take({request});
  }
  // Workers say hello here every second.
  void pass(int seconds, const std::vector<std::string>& hosts = {}) {
    for (int tick = 0; tick < seconds * 5; ++tick) {
      now_ms_ += 200;
      for (size_t i = 0; tick % 5 == 0 && i < hosts.size(); ++i)
        hello(10 + i, Role::kWorker, hosts[i]);
      service_.tick();
      service_.turn();
      for (const auto& job : std::exchange(later_, {})) job();
    }
  }
  // Answers to a hello on that connection so far.
  std::vector<Answer> answers(ConnId conn) {
    std::vector<Answer> out;
    for (const Outgoing& each : outgoing_)
      if (const auto* answer = std::get_if<Answer>(&each);
          answer != nullptr && answer->conn == conn)
        out.push_back(*answer);
    return out;
  }
  void add_controller(uint64_t id) {
    replica_.statuses.push_back(FakeReplica::status_of(id));
    replica_.known.all.push_back({id, "c" + std::to_string(id), 9990, 0, true});
  }

  std::vector<std::function<void()>> later_;
  uint64_t now_ms_ = 1000000;
  uint64_t term_ = 0;
  state::State state_;
  FakeReplica replica_;
  std::vector<Outgoing> outgoing_;
  const ServiceOptions options_;
  Service service_{options_,
                   {[this] { return now_ms_ * 1000; }, [] { return int64_t{0}; }},
                   &state_,
                   &replica_,
                   [this](std::vector<Outgoing> some) {
                     for (Outgoing& each : some) outgoing_.push_back(std::move(each));
                   }};
};

TEST_F(Leading, EveryPhaseOfALongEntryKeepsTheControllerAlive) {
  EXPECT_EQ(replica_.keep_alives, 0) << "after a short entry";
  JobSpec spec;
  spec.user = "ann";
  spec.body = std::make_shared<const JobBody>(JobBody{"", {"true"}});
  Command command;
  command.who = *who(Role::kController, "c1");
  command.op = spec;
  Entry entry;
  entry.commands.assign(512, command);
  commit(entry);
  ASSERT_NE(state_.job(512), nullptr);
  EXPECT_GE(replica_.keep_alives, 6) << "twice each for the changes, the events and the pushes";
}

TEST_F(Leading, WhoeverIsConnectedLearnsOfNewMembers) {
  add_controller(2);
  is(NodeRole::kLeader, 1);
  hello(1, Role::kScheduler, "s");
  pass(3);
  const size_t before = answers(1).size();
  add_controller(4);
  pass(3);
  ASSERT_EQ(answers(1).size(), before + 1) << "once for each change";
  const Answer again = answers(1).back();
  EXPECT_EQ(again.seq, kHelloSeq);
  EXPECT_EQ(again.status, 0);
  EXPECT_FALSE(again.counted);
  EXPECT_EQ(std::get<HelloBody>(again.body).members.back().host, "c4");
  // It is still connected here when another one leads.
  is(NodeRole::kFollower, 2);
  add_controller(5);
  pass(1);
  EXPECT_EQ(answers(1).back().status, E_XCE_REDIRECT);
  EXPECT_EQ(std::get<HelloBody>(answers(1).back().body).members.back().host, "c5");
}

// Two clocks are known, and they disagree.
TEST_F(Leading, ARestartedLeaderContinuesTheTimeOfItsLog) {
  constexpr int64_t kLogMs = 1'700'000'000'000;
  add_controller(2);
  add_controller(3);
  replica_.statuses[1].clock_ms = kLogMs + 5000;
  replica_.statuses[2].clock_ms = 1;
  replica_.view = {NodeRole::kLeader, ++term_, 1, /*ready=*/false};
  service_.role_changed(replica_.view);
  Entry entry;
  entry.time_ms = kLogMs;
  commit(entry);
  is(NodeRole::kLeader, 1);
  EXPECT_EQ(service_.agreed_time_ms(), kLogMs);
}

TEST_F(Leading, ANewPrimaryCatchesUpWithSteadyTime) {
  constexpr int64_t kLogMs = 1'700'000'000'000;
  add_controller(2);
  add_controller(3);
  replica_.statuses[1].clock_ms = 1;
  int64_t passed_ms = 0;
  Timekeeper time({[&] { return passed_ms * 1000; }, [&] { return kLogMs + passed_ms; }}, 1,
                  &replica_);
  time.compare_clocks();
  time.follow_entry(kLogMs, 0, 0);
  passed_ms = 4000;
  time.follow_entry(kLogMs + 100, 0, 4000);
  time.steady().lead(kLogMs + 100, 0);
  for (; passed_ms < 8000; passed_ms += 200) time.compare_clocks();
  EXPECT_EQ(time.time_ms() - kLogMs, 8000);
}

// A new primary, a scheduler and a pending job. No worker has joined this primary yet.
class NewPrimary : public Leading {
 protected:
  static constexpr ConnId kScheduler = 1, kWorker = 2, kApiServer = 3, kOtherWorker = 4;

  NewPrimary() {
    is(NodeRole::kLeader, 1);
    hello(kScheduler, Role::kScheduler, "s");
    write(kScheduler, Role::kScheduler, "s", OpCode::kJoin, Join{Role::kScheduler});
    JobSpec spec;
    spec.user = "ann";
    spec.work_dir = "/";
    spec.body = std::make_shared<const JobBody>(JobBody{"", {"true"}, {}});
    hello(kApiServer, Role::kApiserver, "a");
    write(kApiServer, Role::kApiserver, "a", OpCode::kJobSubmit, spec);
    EXPECT_EQ(answers(kApiServer).back().status, 0) << answers(kApiServer).back().message;
  }
  Request request_for(ConnId conn, Role role, const std::string& name, OpCode ask, Op op) {
    Request request;
    request.conn = conn;
    request.seq = request.op_seq = ++seq_;
    request.client = {1, conn};
    request.ask = ask;
    request.who = who(role, name);
    request.what = std::move(op);
    return request;
  }
  void write(ConnId conn, Role role, const std::string& name, OpCode ask, Op op) {
    service_.take({request_for(conn, role, name, ask, std::move(op))});
    settle();
  }
  void settle() {
    for (int turn = 0; turn < 4; ++turn) {
      service_.turn();
      for (const auto& job : std::exchange(later_, {})) job();
    }
  }
  void join(const std::string& name, const std::function<void(Join&)>& change = nullptr) {
    Join join{Role::kWorker};
    join.host.cpus = 1;
    join.host.worker_id = 5;
    if (change) change(join);
    hello(kWorker, Role::kWorker, name);
    write(kWorker, Role::kWorker, name, OpCode::kJoin, join);
  }
  void dispatch(const std::string& host) {
    Dispatches dispatches{state_.scheduler().epoch, {}, {}};
    Dispatch& item = dispatches.items.emplace_back();
    item.job = item.attempt = 1;
    item.allocs = {{host, 1, 0, {}}};
    write(kScheduler, Role::kScheduler, "s", OpCode::kJobDispatch, dispatches);
  }
  JobState job_state() const { return state_.job(1)->state; }
  bool is_answered() { return answers(kScheduler).back().seq == seq_; }

  uint64_t seq_ = 100;
};

TEST_F(NewPrimary, StartsAJobOnlyOnAHostThatHasJoinedIt) {
  ASSERT_NE(state_.job(1), nullptr);
  EXPECT_EQ(std::get<Joined>(answers(kScheduler).back().body).term, term_);
  dispatch("n1");
  ASSERT_TRUE(is_answered());
  EXPECT_EQ(std::get<std::vector<int32_t>>(answers(kScheduler).back().body).at(0), E_XCE_STALE);
  ASSERT_EQ(state_.hosts().at("n1").state, HostState::kUp);
  join("n1");
  dispatch("n1");
  EXPECT_EQ(job_state(), JobState::kStarting);
}

TEST_F(NewPrimary, AJoinThatAnEarlierPrimaryAppliedMustBeRepeated) {
  const auto counts_as_joined = [this] {
    hello(kWorker, Role::kWorker, "n1");
    settle();
    return std::get<HelloReply>(answers(kWorker).back().body).joined;
  };
  join("n1");
  ASSERT_TRUE(counts_as_joined());
  is(NodeRole::kFollower, 2);
  is(NodeRole::kLeader, 1);
  --seq_;
  join("n1");
  EXPECT_FALSE(counts_as_joined());
  join("n1");
  EXPECT_TRUE(counts_as_joined());
}

// A client may find a new primary before the daemon that it has a query for.
class DaemonQuery : public NewPrimary {
 protected:
  static constexpr ConnId kStandby = 5;

  DaemonQuery() {
    join("n1");
    dispatch("n1");
  }
  void fail_over() {
    is(NodeRole::kFollower, 2);
    settle();
    is(NodeRole::kLeader, 1);
  }
  void ask(OpCode what) {
    Request request;
    request.conn = kApiServer;
    request.seq = asked_ = ++seq_;
    request.ask = what;
    Identity ann = *who(Role::kApiserver, "a");
    ann.user = "ann";
    request.who = std::make_shared<const Identity>(ann);
    if (what == OpCode::kJobLog)
      request.what = OutputRequest{1};
    else
      request.what = std::string("status");
    service_.take({request});
    settle();
  }
  void join_scheduler(ConnId conn) {
    hello(conn, Role::kScheduler, "s");
    write(conn, Role::kScheduler, "s", OpCode::kJoin, Join{Role::kScheduler});
    settle();
  }
  // Answers the first query that the service has forwarded.
  void answer_as(ConnId conn, Role role, const std::string& name) {
    Request request;
    request.conn = conn;
    request.ask = OpCode::kJobLogData;
    request.who = who(role, name);
    OutputChunk chunk;
    chunk.query_id = options_.first_query_id;
    request.what = chunk;
    service_.take({request});
    settle();
  }
  void close(ConnId conn) { service_.take({Closed{conn}}); }
  std::optional<int> status() {
    const Answer last = answers(kApiServer).back();
    return last.seq == asked_ ? std::optional<int>(last.status) : std::nullopt;
  }

  uint64_t asked_ = 0;
};

TEST_F(DaemonQuery, WaitsForTheSchedulerAfterAFailover) {
  fail_over();
  ask(OpCode::kSchedAdmin);
  EXPECT_EQ(status(), std::nullopt);
  join_scheduler(kScheduler);
  answer_as(kScheduler, Role::kScheduler, "s");
  EXPECT_EQ(status(), 0);
}

TEST_F(DaemonQuery, WaitsForAWorkerAfterAFailover) {
  fail_over();
  ask(OpCode::kJobLog);
  EXPECT_EQ(status(), std::nullopt);
  join("n1");
  settle();
  answer_as(kWorker, Role::kWorker, "n1");
  EXPECT_EQ(status(), 0);
}

TEST_F(DaemonQuery, WaitsForAStandbyScheduler) {
  join_scheduler(kStandby);
  join_scheduler(kScheduler);
  close(kScheduler);
  ask(OpCode::kSchedAdmin);
  EXPECT_EQ(status(), std::nullopt);
  join_scheduler(kStandby);
  answer_as(kStandby, Role::kScheduler, "s");
  EXPECT_EQ(status(), 0);
}

TEST_F(DaemonQuery, FailsIfTheDaemonDoesNotReturn) {
  for (const OpCode what : {OpCode::kSchedAdmin, OpCode::kJobLog}) {
    fail_over();
    ask(what);
    pass(4);
    EXPECT_EQ(status(), std::nullopt);
    pass(2);
    EXPECT_EQ(status(), E_XCE_BUSY);
  }
}

TEST_F(DaemonQuery, FailsAtOnceIfTheOnlySchedulerHasLeftThisPrimary) {
  fail_over();
  join_scheduler(kScheduler);
  close(kScheduler);
  ask(OpCode::kSchedAdmin);
  EXPECT_EQ(status(), E_XCE_BUSY);
}

TEST_F(DaemonQuery, IsRedirectedIfThePrimaryChangesAgain) {
  add_controller(2);
  fail_over();
  ask(OpCode::kSchedAdmin);
  is(NodeRole::kFollower, 2);
  settle();
  EXPECT_EQ(status(), E_XCE_REDIRECT);
}

TEST_F(NewPrimary, ShowsAWorkerWithANewerStateAsUnreachableButNeverGivesItUp) {
  join("n1");
  ASSERT_NE(state_.hosts().at("n1").lease_ms, 0U);
  is(NodeRole::kFollower, 2);
  is(NodeRole::kLeader, 1);
  for (int second = 0; second < 60; ++second) {
    join("n1", [this](Join& refused) {
      refused.cluster_id = service_.telemetry().cluster.cluster_id;
      refused.seen_index = ~Index{0};
    });
    pass(1);
  }
  EXPECT_EQ(state_.hosts().at("n1").state, HostState::kUnreachable);
}

TEST_F(NewPrimary, AWorkerMustJoinAgainIfTheEntryOfItsJoinAlsoLosesItsHost) {
  Join join{Role::kWorker};
  join.host.cpus = 1;
  hello(kWorker, Role::kWorker, "n1");
  hello(kOtherWorker, Role::kWorker, "n2");
  settle();
  // The second join only keeps a place in the entry.
  replica_.apply = [this](Index index, std::string_view bytes) {
    Entry entry = wire::decode_entry(bytes);
    ASSERT_EQ(entry.commands.size(), 2U);
    entry.commands[1].who.role = Role::kController;
    entry.commands[1].op = HostLost{"n1"};
    service_.apply(index, wire::encode_entry(entry));
  };
  service_.take({request_for(kWorker, Role::kWorker, "n1", OpCode::kJoin, join),
                 request_for(kOtherWorker, Role::kWorker, "n2", OpCode::kJoin, join)});
  settle();
  ASSERT_TRUE(std::holds_alternative<Joined>(answers(kWorker).back().body));
  ASSERT_EQ(state_.hosts().at("n1").state, HostState::kUnreachable);
  EXPECT_TRUE(std::any_of(outgoing_.begin(), outgoing_.end(), [](const Outgoing& each) {
    const auto* const close = std::get_if<CloseConn>(&each);
    return close != nullptr && close->conn == kWorker;
  }));
}

// This controller is a standby, and knows steady time from an entry.
class SteadyStandby : public NewPrimary {
 protected:
  static constexpr int64_t kLogMs = 1'700'000'000'000, kHourMs = 3'600'000;

  SteadyStandby() {
    is(NodeRole::kFollower, 2);
    add_controller(2);
    add_controller(3);
    set_clocks(kLogMs);
    commit_at(kLogMs, 0);
  }
  void set_clocks(int64_t time_ms) {
    replica_.statuses[1].clock_ms = replica_.statuses[2].clock_ms = time_ms;
    service_.tick();
  }
  void commit_at(int64_t time_ms, int64_t clock_offset_ms) {
    Entry entry;
    entry.time_ms = time_ms;
    entry.clock_offset_ms = clock_offset_ms;
    commit(entry);
  }
  int64_t offset_ms_as_primary() {
    is(NodeRole::kLeader, 1);
    join("n1");
    return state_.ledger().head().clock_offset_ms;
  }
};

TEST_F(SteadyStandby, FollowsAPrimaryThatHasTakenAnOutageForAStepForward) {
  now_ms_ += kHourMs;
  set_clocks(kLogMs + kHourMs);
  commit_at(kLogMs + kHourMs, kHourMs);
  EXPECT_EQ(offset_ms_as_primary(), kHourMs);
}

TEST_F(SteadyStandby, DoesNotTakeAReplayedEntryForACurrentOneAfterAStepBack) {
  now_ms_ += 30'000;
  set_clocks(kLogMs + 30'000 - kHourMs);
  replica_.apply = [this](Index index, std::string_view entry) { service_.replay(index, entry); };
  commit_at(kLogMs + 30'000 - kHourMs, 0);
  EXPECT_EQ(offset_ms_as_primary(), -kHourMs);
}

TEST_F(NewPrimary, ARefusedNamesakeDoesNotKeepJobsFromAHost) {
  join("n1");
  Join refused{Role::kWorker};
  refused.cluster_id = service_.telemetry().cluster.cluster_id;
  refused.seen_index = ~Index{0};
  hello(kOtherWorker, Role::kWorker, "n1");
  write(kOtherWorker, Role::kWorker, "n1", OpCode::kJoin, refused);
  dispatch("n1");
  EXPECT_EQ(job_state(), JobState::kStarting);
}

TEST_F(NewPrimary, RaisesAnAlarmWhileAReinstalledWorkerIsRefused) {
  const auto alarms = [this] { return service_.telemetry().cluster.alarms; };
  join("n1");
  join("n1", [](Join& reinstalled) { reinstalled.host.worker_id = 6; });
  ASSERT_EQ(alarms().size(), 1U);
  EXPECT_NE(alarms()[0].message.text().find("xce host remove n1"), std::string::npos);
  join("n1");
  EXPECT_TRUE(alarms().empty());
}

TEST_F(Leading, ANewPrimaryOfASmallClusterAnnouncesNothing) {
  is(NodeRole::kFollower, 2);
  hello(1, Role::kWorker, "n1");
  pass(1);
  is(NodeRole::kLeader, 1);
  pass(3);
  EXPECT_EQ(answers(1).size(), 1u);
}

// Three hosts have a spread of 9 s, and their announcements are 600 ms apart.
class LeadingALargeCluster : public Leading {
 protected:
  LeadingALargeCluster() : Leading(large()) {
    is(NodeRole::kFollower, 2);
    for (const ConnId conn : {1, 2, 3}) hello(conn, Role::kWorker, "n" + std::to_string(conn));
    hello(4, Role::kUser, "ann");
    pass(1);
    outgoing_.clear();
    is(NodeRole::kLeader, 1);
    service_.turn();
  }
  static ServiceOptions large() {
    ServiceOptions options;
    options.rejoin_at_once = 0;
    options.rejoin_us = 3'000'000;
    return options;
  }
  size_t announcements() { return answers(1).size() + answers(2).size() + answers(3).size(); }
};

TEST_F(LeadingALargeCluster, ANewPrimaryAnnouncesItselfToOneWorkerAfterAnother) {
  EXPECT_EQ(announcements(), 1u);
  pass(1);
  EXPECT_EQ(announcements(), 2u);
  pass(5);
  for (const ConnId conn : {1, 2, 3}) {
    ASSERT_EQ(answers(conn).size(), 1u);
    const Answer announcement = answers(conn)[0];
    EXPECT_EQ(announcement.seq, kHelloSeq);
    EXPECT_EQ(announcement.status, 0);
    EXPECT_EQ(announcement.term, term_);
    EXPECT_EQ(std::get<HelloBody>(announcement.body).lease_ms, 0u);
  }
  EXPECT_TRUE(answers(4).empty());
}

TEST_F(LeadingALargeCluster, AnnouncementsEndWithTheRole) {
  is(NodeRole::kFollower, 2);
  pass(5);
  EXPECT_EQ(announcements(), 1u);
}

TEST_F(Leading, AListWaitsWhileThoseBeforeItHaveNotLeft) {
  push::Flow outbox;
  service_.set_outbox(&outbox);
  is(NodeRole::kLeader, 1);
  hello(1, Role::kUser, "ann");
  pass(1);
  const size_t before = answers(1).size();
  Request list;
  list.conn = 1;
  list.ask = OpCode::kWorkerList;
  list.stale_ok = true;
  list.who = who(Role::kUser, "ann");
  outbox.bytes = 64 << 20;
  service_.take({list});
  EXPECT_FALSE(service_.turn()) << "the loop may sleep until it is woken";
  EXPECT_EQ(answers(1).size(), before);
  EXPECT_TRUE(outbox.drained(outbox.bytes, 1)) << "somebody waits for that";
  service_.take({Drained{}});
  service_.turn();
  ASSERT_EQ(answers(1).size(), before + 1);
  EXPECT_GT(answers(1).back().bytes, 0);
}

TEST_F(Leading, APrimaryThatHostsCannotReachHandsOver) {
  add_controller(2);
  is(NodeRole::kLeader, 1);
  pass(10, {"n1", "n2", "n3"});
  replica_.statuses.back().cut_off = 3;  // somebody there speaks for hosts that are heard of here
  pass(10, {"n1", "n2", "n3"});
  EXPECT_TRUE(replica_.transfers.empty());
  pass(5);
  EXPECT_EQ(replica_.transfers, std::vector<uint64_t>{2});
  EXPECT_EQ(replica_.confirmed_to, std::vector<uint64_t>{2});
}

TEST_F(Leading, APrimaryWhoseHostsAreGoneStays) {
  add_controller(2);
  is(NodeRole::kLeader, 1);
  pass(10, {"n1", "n2", "n3"});
  pass(60);
  EXPECT_TRUE(replica_.transfers.empty());
}

TEST_F(Leading, AFormerPrimaryDoesNotCountItsOwnHostsAsCutOff) {
  add_controller(2);
  is(NodeRole::kLeader, 1);
  pass(10, {"n1", "n2"});
  is(NodeRole::kFollower, 2);
  pass(1);
  EXPECT_TRUE(replica_.told_cut_off.empty());
  is(NodeRole::kLeader, 1);
  EXPECT_EQ(service_.telemetry().trouble, "");
}

TEST_F(Leading, HostsThatJoinAfterEachRedirectAreNotCutOff) {
  add_controller(2);
  is(NodeRole::kFollower, 2);
  pass(1, {"n1", "n2"});
  join_hosts(1000);
  pass(3);
  pass(1, {"n1", "n2"});
  EXPECT_TRUE(replica_.told_cut_off.empty());
  is(NodeRole::kLeader, 1);
  EXPECT_EQ(service_.telemetry().trouble, "");
}

TEST_F(Leading, HostsThatHaveJoinedAgainAreNoLongerCutOff) {
  add_controller(2);
  is(NodeRole::kFollower, 2);
  pass(4, {"n1", "n2"});
  ASSERT_FALSE(std::exchange(replica_.told_cut_off, {}).empty());
  join_hosts(1000);
  pass(2);
  EXPECT_TRUE(replica_.told_cut_off.empty());
  pass(4, {"n1"});
  ASSERT_FALSE(replica_.told_cut_off.empty());
  EXPECT_EQ(replica_.told_cut_off.back(), 1u);
}

TEST_F(Leading, AFailoverForAnotherReasonDoesNotBlameTheNetwork) {
  add_controller(2);
  is(NodeRole::kFollower, 2);
  pass(4, {"n1", "n2"});
  ASSERT_FALSE(replica_.told_cut_off.empty());
  is(NodeRole::kLeader, 1);
  EXPECT_EQ(service_.telemetry().trouble, "");
}

TEST_F(Leading, AStandbyTellsThePrimaryOfHostsThatCannotReachIt) {
  add_controller(2);
  is(NodeRole::kFollower, 2);
  pass(2, {"n1", "n2"});
  EXPECT_TRUE(replica_.told_cut_off.empty()) << "a redirect may still lead them on";
  pass(2, {"n1", "n2"});
  ASSERT_FALSE(replica_.told_cut_off.empty());
  EXPECT_EQ(replica_.told_cut_off.back(), 2u);
  replica_.cut_off_confirmed = true;
  is(NodeRole::kLeader, 1);
  const std::string why = service_.telemetry().trouble;
  EXPECT_EQ(
      why.find("controller 2 handed the primary role over to this controller because 2 hosts"), 0u)
      << why;
}

}  // namespace
}  // namespace xce::service::testing
