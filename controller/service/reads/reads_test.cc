// Answers of reads: what was accepted can be read back, in as many pages as it takes.
#include "controller/service/reads/reads.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/net/frame.h"
#include "controller/client_port/wire.h"
#include "controller/service/reads/ledger_read.h"
#include "controller/state/snapshot.h"
#include "controller/state/state.h"
#include "controller/state/tables/limit_table.h"

namespace xce::service {
namespace {

Identity person(const std::string& name) {
  Identity who;
  who.role = Role::kUser;
  who.user = name;
  who.uid = 1000;
  return who;
}

class Reads : public ::testing::Test {
 protected:
  Reads() { state_.apply(1, Entry{own_version(), 1000}); }
  Result apply(const Identity& who, Op op) {
    Entry entry;
    entry.time_ms = 1000;
    entry.commands.emplace_back();
    entry.commands[0].who = who;
    entry.commands[0].op = std::move(op);
    return state_.apply(state_.applied() + 1, entry).results[0];
  }
  // The answer, which fits a frame.
  Answer ask(Request request, const Identity& who = person("ann")) {
    request.who = std::make_shared<const Identity>(who);
    Answer answer;
    answer_read({state_, who}, request, &answer);
    const int32_t status = answer.status;
    const std::string encoded = encode_answer(answer);
    EXPECT_LE(encoded.size(), net::kMaxFrame);
    // An answer that is too large is encoded as an error, which fits.
    EXPECT_EQ(encoded.find("the reply is too large"), std::string::npos);
    EXPECT_EQ(status, 0) << answer.message;
    return answer;
  }
  state::State state_;
};

TEST_F(Reads, OnlyTheFirstHostOfAWideJobListsAllItsHosts) {
  Identity daemon;
  daemon.role = Role::kWorker;
  Dispatch dispatch{1, 1};
  for (int i = 0; i < 20; ++i) {
    Join join{Role::kWorker};
    join.host.cpus = 1;
    join.short_leases = i != 19;
    join.short_lease_ms = 2000;
    daemon.name = join.host.name = "n" + std::to_string(i);
    ASSERT_EQ(apply(daemon, join).status, 0);
    dispatch.allocs.push_back({daemon.name, 1});
  }
  JobSpec spec;
  spec.nodes = 20;
  spec.body = std::make_shared<const JobBody>(JobBody{"", {"true"}});
  ASSERT_EQ(apply(person("ann"), spec).status, 0);
  Identity scheduler;
  scheduler.role = Role::kScheduler;
  const uint64_t epoch = apply(scheduler, Join{Role::kScheduler}).epoch;
  ASSERT_EQ(apply(scheduler, Dispatches{epoch, {dispatch}}).item_status, std::vector<int32_t>{0});

  const auto hosts_listed_for = [&](const std::string& host) {
    Request request;
    request.ask = OpCode::kJobList;
    request.what = JobFilter();
    daemon.name = host;
    return std::get<JobPageBody>(ask(request, daemon).body).jobs.at(0).allocs.hosts();
  };
  EXPECT_EQ(hosts_listed_for("n0").size(), 20u);
  EXPECT_EQ(hosts_listed_for("n7"), (std::vector<std::string>{"n0", "n7"}));
  EXPECT_EQ(hosts_listed_for("n19").size(), 20u) << "this worker takes no digests";
}

TEST_F(Reads, TenThousandHostsComeInPages) {
  Join join;
  join.role = Role::kWorker;
  join.host.cpus = 1;
  join.host.version = std::string(300, 'v');
  Identity worker;
  worker.role = Role::kWorker;
  constexpr size_t kHosts = 10000;
  for (size_t i = 0; i < kHosts; ++i) {
    worker.name = join.host.name = "node" + std::to_string(10000 + i);
    ASSERT_EQ(apply(worker, join).status, 0);
  }
  std::vector<std::string> names;
  Request request;
  request.ask = OpCode::kWorkerList;
  size_t pages = 0;
  do {
    const Answer answer = ask(request);
    for (const Host& host : std::get<std::vector<Host>>(answer.body))
      names.push_back(host.attrs.name);
    request.after = answer.next_after;
    ++pages;
  } while (!request.after.empty() && pages < 100);
  EXPECT_EQ(names.size(), kHosts);
  EXPECT_EQ(names.back(), "node19999");
  EXPECT_GT(pages, 1u);
  EXPECT_LT(pages, 5u);
}

TEST_F(Reads, ManyUsersAreListedInPages) {
  JobSpec spec;
  spec.body = std::make_shared<const JobBody>(JobBody{"", {"true"}});
  for (int i = 0; i <= 10'000; ++i) {
    spec.user = "u" + std::to_string(100'000 + i);
    ASSERT_EQ(apply(person(spec.user), spec).status, 0);
  }
  Request request;
  request.ask = OpCode::kUserList;
  const Answer first = ask(request);
  EXPECT_EQ(std::get<std::vector<User>>(first.body).size(), 10'000u);
  request.after = first.next_after;
  const Answer second = ask(request);
  ASSERT_EQ(std::get<std::vector<User>>(second.body).size(), 1u);
  EXPECT_EQ(std::get<std::vector<User>>(second.body)[0].name, "u110000");
  EXPECT_EQ(second.next_after, "");
}

// An array that waits for hundreds of jobs: its tasks' rows are large, and were a page too many.
TEST_F(Reads, RowsWithManyDependenciesFitAPage) {
  Identity root = person("root");
  root.uid = 0;
  LimitControl unlimited;  // a million dependencies exceed the default limit on bytes
  unlimited.mask = state::kAllLimits;
  ASSERT_EQ(apply(root, unlimited).status, 0);
  JobSpec spec;
  auto body = std::make_shared<JobBody>();
  body->args = {"true"};
  spec.body = body;
  for (int i = 0; i < 1000; ++i) ASSERT_EQ(apply(person("ann"), spec).status, 0);
  for (JobId id = 1; id <= 1000; ++id) spec.dependencies.push_back({DependencyKind::kAfterAny, id});
  for (uint32_t i = 0; i < 1000; ++i) spec.array.push_back(i);
  const JobId array = apply(person("ann"), spec).job;
  JobControl hold;  // each task a row
  hold.action = JobAction::kHold;
  for (JobId id = array; id < array + 1000; id += 2) hold.ids.push_back(id);
  for (size_t held = 0; held < hold.ids.size();) {  // one request does a bounded amount of work
    const Result result = apply(person("ann"), hold);
    ASSERT_NE(result.count, 0u) << result.message;
    held += result.count;
  }
  Request request;
  request.ask = OpCode::kJobList;
  JobFilter filter;
  filter.array_id = array;
  size_t rows = 0;
  do {
    request.what = filter;
    const Answer answer = ask(request);
    const auto& page = std::get<JobPageBody>(answer.body);
    rows += page.jobs.size();
    filter.after_id = page.next_after_id;
  } while (filter.after_id != 0 && rows < 5000);
  EXPECT_EQ(rows, 1000u);
}

TEST_F(Reads, AListHasARowARecordAndANamedTaskIsItself) {
  JobSpec spec;
  auto body = std::make_shared<JobBody>();
  body->args = {"true"};
  spec.body = body;
  spec.array = {3, 5, 7, 9};
  ASSERT_EQ(apply(person("ann"), spec).status, 0);
  Request request;
  request.ask = OpCode::kJobList;
  JobFilter filter;
  request.what = filter;
  const Answer all = ask(request);
  const auto& records = std::get<JobPageBody>(all.body);
  ASSERT_EQ(records.jobs.size(), 1u);
  EXPECT_EQ(records.jobs[0].tasks, 4u);
  EXPECT_EQ(records.total, 1u);
  filter.ids = {4, 2};
  request.what = filter;
  const Answer some = ask(request);
  const auto& tasks = std::get<JobPageBody>(some.body);
  ASSERT_EQ(tasks.jobs.size(), 2u);
  EXPECT_EQ(tasks.jobs[0].id, 2u);
  EXPECT_EQ(tasks.jobs[0].tasks, 1u);
  EXPECT_EQ(tasks.jobs[1].array_index, 9u);
  request.ask = OpCode::kJobInfo;
  request.what = uint64_t{3};
  const Answer one = ask(request);
  EXPECT_EQ(std::get<JobPageBody>(one.body).jobs.at(0).array_index, 7u);
}

TEST_F(Reads, AllPagesOfTheLedgerEndAtTheTimeOfTheFirst) {
  Request request;
  request.who = std::make_shared<const Identity>(person("ann"));
  request.what = LedgerQuery{};
  const auto read_at = [&](int64_t time_ms) {
    Answer answer;
    answer_ledger({state_, *request.who}, time_ms, request, &answer);
    return answer;
  };
  state::Ledger ledger;
  for (JobId id = 1; id <= 1200; ++id)
    ledger.start(id, {"a,b", std::to_string(id), "q"}, "", {{"n1", 1, 0, {}}}, 10);
  state::SavedTotals totals;
  totals.version = own_version();
  state::StateBuilder builder;
  builder.totals(totals);
  for (const auto& [key, line] : ledger.lines()) builder.ledger_line(key, line);
  state_.swap(*builder.finish().value());

  uint64_t cpu_s = 0;
  for (const int64_t time_ms : {12'000, 13'000, 14'000}) {
    const Answer answer = read_at(time_ms);
    for (const LedgerRow& row : std::get<LedgerPage>(answer.body).rows)
      cpu_s += used_seconds(row.used, "cpu");
    request.after = answer.next_after;
  }
  EXPECT_EQ(request.after, "");
  EXPECT_EQ(cpu_s, 2400U);
  request.after = "x";
  EXPECT_EQ(read_at(1).message.code(), "ledger_cursor_invalid");
  request.what = LedgerQuery{2, 1, "", ""};
  EXPECT_EQ(read_at(1).message.code(), "ledger_period_invalid");
}

}  // namespace
}  // namespace xce::service
