#include "scheduler/pipeline/questions.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <xce/errnox.h>

#include <chrono>
#include <set>
#include <thread>

#include "common/base/json_parse.h"
#include "model/json/json.h"
#include "scheduler/pipeline/fake_port_testutil.h"

namespace xce::sched {
namespace {

using testing::HasSubstr;

class QuestionsTest : public testing::Test {
 protected:
  QuestionsTest() {
    View& view = shared_.view;
    view.set_fair_share(3'600'000);
    Host host;
    host.attrs.name = "n1";
    host.attrs.cpus = 4;
    host.attrs.memory_mb = 1000;
    host.modify_index = 1;
    view.put_host(host);
    Queue queue;
    queue.name = "normal";
    queue.is_default = true;
    queue.priority = 2;
    queue.modify_index = 2;
    view.put_queue(queue);
    for (JobId id = 1; id <= 2; ++id) {
      Job job;
      job.id = id;
      job.modify_index = 2 + id;
      job.spec.cpus = 4;
      job.spec.user = "ann";
      job.spec.queue = "normal";
      job.spec.time_limit_s = 100;
      view.put_job(job);
    }
  }
  OutputChunk ask(const std::string& command) {
    const size_t before = port_.answers().size();
    questions_.ask(SchedAdmin{before + 1, command});
    const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(30);
    while (port_.answers().size() == before && std::chrono::steady_clock::now() < until)
      std::this_thread::sleep_for(std::chrono::milliseconds(1));
    return port_.answers().at(before);
  }
  Json answer(const std::string& command) { return parse_json<Json>(ask(command).data); }
  ~QuestionsTest() override {
    questions_.stop();
    thread_.join();
  }

  FakePort port_;
  SharedView shared_;
  LatestPlan plan_;
  Questions questions_{
      &port_, &shared_, {}, [] { return int64_t{1'000'000}; }, [] { return "well"; }};
  std::thread thread_{[this] { questions_.run(); }};
};

TEST_F(QuestionsTest, OnlyTheStatusIsAnsweredFromAnIncompleteView) {
  questions_.set_view_complete(false);
  questions_.ask(SchedAdmin{7, "why 2"});
  EXPECT_EQ(ask("status").data, "well");
  EXPECT_EQ(port_.answers().size(), 1U);
  questions_.set_view_complete(true);
  while (port_.answers().size() < 2) std::this_thread::yield();
  EXPECT_EQ(port_.answers()[1].query_id, 7U);
}

TEST_F(QuestionsTest, EqualQuestionsThatWaitShareOneAnswer) {
  int computed = 0;
  Questions questions{&port_,
                      &shared_,
                      {},
                      [] { return int64_t{0}; },
                      [&] {
                        questions.stop();
                        return std::to_string(++computed);
                      }};
  for (uint64_t id = 1; id <= 50; ++id) questions.ask(SchedAdmin{id, "status"});
  questions.run();
  EXPECT_EQ(computed, 1);
  ASSERT_EQ(port_.answers().size(), 50u);
  EXPECT_EQ(port_.answers().back().query_id, 50u);
}

TEST_F(QuestionsTest, AUserWithManyQuestionsDelaysAnotherByOneAnswer) {
  Questions questions{&port_, &shared_, {}, [] { return int64_t{0}; }, [&] {
                        questions.stop();
                        return "";
                      }};
  SchedAdmin question;
  question.viewer.user = "ann";
  for (question.query_id = 1; question.query_id <= 2000; ++question.query_id) {
    question.command = "why " + std::to_string(question.query_id);
    questions.ask(question);
  }
  question.viewer.user = "bob";
  question.command = "status";
  questions.ask(question);
  questions.run();
  ASSERT_EQ(port_.answers().size(), 2u);
  EXPECT_EQ(port_.answers().back().query_id, question.query_id);
}

TEST_F(QuestionsTest, TheLineAndTheShares) {
  EXPECT_EQ(ask("status").data, "well");
  const Json line = answer("priorities");
  ASSERT_EQ(line["jobs"].size(), 2u);
  EXPECT_EQ(line["jobs"][0]["id"], 1);
  EXPECT_EQ(line["jobs"][0]["user"], "ann");
  EXPECT_EQ(line["jobs"][0]["queue_priority"], 2);
  EXPECT_EQ(line["more"], false);
  EXPECT_EQ(answer("shares")["shares"].size(), 0u);  // nobody has used anything
}

TEST_F(QuestionsTest, ThePlanNamesTheHostsAndTimesOfWaitingJobs) {
  questions_.set_plan(&plan_);
  EXPECT_EQ(ask("plan").data, R"({"starts":[],"more":false})");
  std::vector<PlannedStart> planned;
  estimate_starts(gather_outlook(shared_.view, 1'000'000, {}), {}, &planned);
  plan_.set(planned);
  EXPECT_EQ(answer("plan")["starts"], parse_json<Json>(R"([
      {"job": 1, "start_ms": 1000000, "end_ms": 1100000, "hosts": ["n1"]},
      {"job": 2, "start_ms": 1100000, "end_ms": 1200000, "hosts": ["n1"]}])"));
}

TEST_F(QuestionsTest, APlanThatDoesNotFitAReplySaysSo) {
  const PlannedStart wide{1, 1, 2, std::vector<std::string>(10'000, std::string(30, 'n'))};
  plan_.set(std::vector<PlannedStart>(5, wide));
  questions_.set_plan(&plan_);
  const Json plan = answer("plan");
  EXPECT_EQ(plan["starts"].size(), 2u);
  EXPECT_EQ(plan["more"], true);
}

TEST_F(QuestionsTest, WeightedPrioritiesComeWithTheirFactors) {
  EXPECT_FALSE(answer("priorities").contains("weights"));
  OrderSettings order;
  order.weights.age = 100;
  order.weights.size = 7;
  order.weights.max_age_s = 4000;
  shared_.view.set_order(order);
  const Json line = answer("priorities");
  EXPECT_EQ(line["weights"]["age"], 100);
  EXPECT_EQ(line["jobs"][0]["factors"]["age"], 0.25);
  EXPECT_EQ(line["jobs"][0]["weighted_priority"], 25 + 7);
}

TEST_F(QuestionsTest, SharesComeInPagesThatFitAReply) {
  constexpr size_t kAccounts = 4500;
  for (size_t i = 0; i < kAccounts; ++i) {
    Policy policy;
    policy.association.account = std::string(200, 'a') + std::to_string(i);
    policy.modify_index = 10 + i;
    shared_.view.put_policy(policy);
  }
  std::multiset<std::string> accounts;
  for (std::string question = "shares";;) {
    const std::string text = ask(question).data;
    EXPECT_LT(text.size(), size_t{1} << 20);
    const Json page = parse_json<Json>(text);
    for (const Json& row : page["shares"]) accounts.insert(row["account"].get<std::string>());
    if (page["more"] == false) break;
    question = "shares after " + page["next"].get<std::string>();
  }
  EXPECT_EQ(accounts.size(), kAccounts);
  EXPECT_EQ(std::set<std::string>(accounts.begin(), accounts.end()).size(), kAccounts);
  EXPECT_EQ(ask(R"(shares after ["removed",""])").status, E_XCE_INVALID);
}

TEST_F(QuestionsTest, WhenAJobWouldStart) {
  const Json would = answer(R"(try {"command": ["true"], "user": "bob", "cpus": 2})");
  EXPECT_EQ(would["start_ms"], 1'100'000);  // fair share puts it before ann's second job
  EXPECT_EQ(answer(R"(try {"command": ["true"], "user": "ann"})")["start_ms"], 1'200'000);
  EXPECT_EQ(would["hosts"], Json::array({"n1"}));
  EXPECT_EQ(would["cpus"], 2);
  EXPECT_EQ(would["queue"], "normal");
  EXPECT_EQ(shared_.view.waiting(), 2u);  // nothing was submitted
}

TEST_F(QuestionsTest, ADryRunWaitsForItsCalendar) {
  const Json would = answer(R"(try {"command": ["true"], "calendar": "0 3 29 2 *"})");
  EXPECT_NE(would["start_ms"], 1'200'000);
}

TEST_F(QuestionsTest, ADryRunNamesADependencyThatItCannotJudge) {
  const Json why = answer(R"(why {"command": ["true"], "dependencies": [{"kind": "afterok", "job_id": 2}]})");
  EXPECT_EQ(why["estimated_start_time"], "1970-01-01T00:20:00Z");
  const Json unknown = answer(R"(why {"command": ["true"], "dependencies": [{"kind": "afterok", "job_id": 99}]})");
  EXPECT_EQ(unknown["obstacles"][0]["reason_code"], "dependency_not_looked_up");
}

TEST_F(QuestionsTest, WhatIsWrongIsTold) {
  for (const auto& [command, words] :
       {std::pair{"dance", "status, priorities"},
        {"try 17", "JSON"},
        {R"(try {"command": ["true"], "queue": "none"})", "no queue 'none'"},
        {"why 99", "does not have job 99"},
        {R"(why {"command": ["true"], "nodes": 4294967295})", "too many hosts"},
        {R"(why {"command": ["true"], "max_nodes": 999999999, "wanted_hosts": "n[1-999999999]"})", "too many hosts"},
        {R"(why {"command": ["true"], "features": "(("})", "features or hosts are invalid"},
        {R"(try {"command": ["true"], "cpus": 5})", "no host has 5 cpus"}}) {
    const OutputChunk told = ask(command);
    EXPECT_EQ(told.status, E_XCE_INVALID) << command;
    EXPECT_THAT(told.message.text(), HasSubstr(words));
  }
  const CodedText refusal = ask(R"(try {"command": ["true"], "cpus": 5})").message;
  EXPECT_EQ(refusal.code(), "trial_job_cannot_run");
  EXPECT_EQ(refusal.arguments().at(0), "no_host_has_cpus");
  EXPECT_EQ(ask(R"(try {"command": ["true"], "parts": [{"queue": "none"}]})").message.code(),
            "trial_queue_unknown");
}

}  // namespace
}  // namespace xce::sched
