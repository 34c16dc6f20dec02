// Operations by name, with JSON in and out, against a scripted controller.
#include <condition_variable>
#include <cstring>
#include <mutex>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "libxce/client/testing/client_fixture.h"

namespace xce::client {
namespace {

using nlohmann::json;

// The answer; null when the call fails, with its status in error().
json ask(xcecli_ctx_t ctx, const char* operation, const json& request = json::object()) {
  char* text = nullptr;
  const int n = xcecli_json(ctx, operation, request.dump().c_str(), &text);
  const json answer = n < 0 ? json() : json::parse(text);
  EXPECT_EQ(text == nullptr ? 0 : std::strlen(text), n < 0 ? 0u : static_cast<size_t>(n));
  xce_free_json(text);
  return answer;
}

TEST(JsonCalls, EachOperationIsAnswered) {
  MockMaster master(serve);
  Client client({master.port()});
  ASSERT_EQ(xcecli_start(client), 0) << error().message;
  EXPECT_EQ(ask(client, "joblist")["jobs"][0]["id"], 42);
  EXPECT_EQ(ask(client, "joblist")["next_after_id"], 0);
  EXPECT_EQ(ask(client, "jobhist")["jobs"], json::array());
  EXPECT_EQ(ask(client, "jobinfo", {{"id", 42}})["name"], "mock");
  EXPECT_EQ(ask(client, "arrayinfo", {{"id", 42}})["tasks"], 1);
  EXPECT_EQ(ask(client, "joblog", {{"id", 42}, {"stream", "stderr"}})["data"], "bW9jaw==");
  for (const auto& [operation, list] : {std::pair{"workerlist", "hosts"},
                                        {"queuelist", "queues"},
                                        {"reservationlist", "reservations"},
                                        {"userlist", "users"}})
    EXPECT_EQ(ask(client, operation)[list][0]["name"], "mock") << operation;
  EXPECT_EQ(ask(client, "policylist")["policies"][0]["account"], "mock");
  EXPECT_EQ(ask(client, "poollist").dump(), R"({"pools":[]})");
  EXPECT_EQ(ask(client, "poolctrl", {{"action", "drain"}, {"host", "x"}})["changed"], 0);
  EXPECT_EQ(master.count(Which::POOL_CTRL), 1U);
  EXPECT_EQ(ask(client, "reslist").dump(), R"({"resources":[{"count":4,"name":"gpu"}]})");
  EXPECT_EQ(ask(client, "limitlist", {{"user", "ann"}})["limits"][0]["user"], "mock");
  EXPECT_EQ(ask(client, "clusterstatus")["answered_by"], 1);
  const json command = {{"command", {"true"}}};
  EXPECT_EQ(ask(client, "jobsub", command).dump(),
            R"({"array_id":null,"count":1,"existing":false,"id":42})");
  EXPECT_EQ(ask(client, "jobctrl", {{"ids", {42}}, {"action", "hold"}})["changed"], 1);
  EXPECT_EQ(ask(client, "jobmodify", {{"ids", {42}}, {"priority", 1}})["changed"], 1);
  for (const char* control : {"queuectrl", "hostctrl", "reservationctrl"})
    EXPECT_EQ(ask(client, control, {{"action", "remove"}, {"name", "x"}})["changed"], 0) << control;
  EXPECT_EQ(ask(client, "limitctrl", {{"user", "ann"}, {"jobs", 5}})["changed"], 0);
  EXPECT_TRUE(ask(client, "memberctrl", {{"action", "remove"}, {"id", 3}}).is_object());
  EXPECT_EQ(master.count(Which::MEMBER_CTRL), 1u);
}

TEST(JsonCalls, APageThatIsTooLargeHasFewerRows) {
  std::mutex mu;
  std::vector<uint32_t> asked;
  uint32_t most = 20;
  MockMaster master([&](const Seen& seen) {
    if (seen.which != Which::JOB_LIST) return Answer();
    std::lock_guard<std::mutex> lock(mu);
    asked.push_back(seen.limit);
    return status(seen.limit == 0 || seen.limit > most ? E_XCE_INVALID : 0);
  });
  Client client({master.port()});
  ASSERT_EQ(xcecli_start(client), 0) << error().message;
  EXPECT_EQ(ask(client, "joblist", {{"limit", 100}})["total"], 1);
  {
    std::lock_guard<std::mutex> lock(mu);
    EXPECT_EQ(asked, (std::vector<uint32_t>{100, 50, 25, 12}));
    most = 0;
  }
  EXPECT_TRUE(ask(client, "joblist").is_null()) << "a filter that is wrong stays so";
  EXPECT_EQ(error().status, -E_XCE_INVALID);
  EXPECT_STREQ(error().message, "says the mock");
}

// Release 0.4 did not create output directories by default.
TEST(JsonCalls, DefaultsDoNotChangeTheHashOfASubmission) {
  MockMaster master([](const Seen&) { return Answer(); });
  Client client({master.port()});
  ASSERT_EQ(xcecli_start(client), 0) << error().message;
  const auto hash_of = [&](const json& request) {
    EXPECT_FALSE(ask(client, "jobsub", request).is_null()) << error().message;
    return master.seen().back().body_hash;
  };
  json request = {{"command", {"true"}}, {"stdout_path", "logs/out"}, {"submit_key", "k"}};
  EXPECT_EQ(ask(nullptr, "jobsub", request)["create_output_dirs"], true);
  const uint64_t by_default = hash_of(request);
  request["create_output_dirs"] = false;
  EXPECT_EQ(hash_of(request), by_default);
  request["create_output_dirs"] = true;
  EXPECT_NE(hash_of(request), by_default);
}

TEST(JsonCalls, TheSameSubmissionUnderOneKeyIsOneJob) {
  for (const bool same : {true, false}) {
    MockMaster master([same](const Seen& seen) {
      Answer a = status(seen.which == Which::JOB_SUBMIT ? E_XCE_DUP_JOB : 0);
      a.existing = same;
      return a;
    });
    Client client({master.port()});
    ASSERT_EQ(xcecli_start(client), 0) << error().message;
    const json answer = ask(client, "jobsub", {{"command", {"true"}}, {"submit_key", "k"}});
    if (same) {
      EXPECT_EQ(answer["id"], 42);
      EXPECT_EQ(answer["existing"], true);
    } else {
      EXPECT_TRUE(answer.is_null());
      EXPECT_EQ(error().status, -E_XCE_DUP_JOB);
      EXPECT_EQ(error().job, 42u);
    }
  }
}

TEST(JsonCalls, RequestsAreCheckedWithoutACluster) {
  EXPECT_EQ(ask(nullptr, "jobsub", {{"command", {"/bin/true"}}})["name"], "true");
  EXPECT_TRUE(ask(nullptr, "schemas").contains("Job"));
  EXPECT_TRUE(ask(nullptr, "jobsub", {{"command", {"true"}}, {"comand", 1}}).is_null());
  EXPECT_EQ(error().status, -EINVAL);
  EXPECT_NE(std::string(error().message).find("there is no 'comand'"), std::string::npos);
  EXPECT_TRUE(ask(nullptr, "joblst").is_null());
  EXPECT_NE(std::string(error().message).find("unknown operation 'joblst'"), std::string::npos);
}

struct Told {
  std::mutex mu;
  std::condition_variable cv;
  std::string text;
};

TEST(JsonCalls, EventsAreToldInTheirHandler) {
  MockMaster master(serve);
  Told told;
  Client client({master.port()});
  xcecli_set_push_handler(
      client,
      [](xcecli_ctx_t, const xce_event_t* event, void* arg) {
        auto* const to = static_cast<Told*>(arg);
        char* text = nullptr;
        const int n = xce_event_json(event, &text);
        const std::lock_guard<std::mutex> lock(to->mu);
        if (n > 0) to->text = text;
        xce_free_json(text);
        to->cv.notify_all();
      },
      &told);
  ASSERT_EQ(xcecli_start(client), 0);
  ASSERT_EQ(xcecli_subscribe(client, 0), 0);
  master.push_removed(9, 17);
  std::unique_lock<std::mutex> lock(told.mu);
  ASSERT_TRUE(told.cv.wait_for(lock, std::chrono::seconds(5), [&] { return !told.text.empty(); }));
  EXPECT_EQ(json::parse(told.text)["kind"], "job_removed");
  EXPECT_EQ(json::parse(told.text)["id"], 17);
}

TEST(JsonCalls, RefusedRequestsHaveSpecificCodes) {
  const struct {
    const char *operation, *request, *code;
  } cases[] = {
      {"jobsub", "{", "malformed_json"},
      {"jobsub", "[[[[[[[[[[[1]]]]]]]]]]]", "json_too_deep"},
      {"jobsub", "[]", "invalid_json_value"},
      {"jobsub", "{}", "command_or_script_missing"},
      {"jobsub", R"({"script": "true"})", "script_without_interpreter"},
      {"jobsub", R"({"command": ["a"], "array": "x"})", "malformed_array"},
      {"jobsub", R"({"command": ["a"], "work_dir": "x"})", "work_dir_not_absolute"},
      {"jobmodify", R"({"ids": [1]})", "no_change_requested"},
      {"joblist", R"({"states": ["x"]})", "unknown_state_name"},
      {"joblist", R"({"sort": "x"})", "unknown_sort_key"},
      {"policyctrl", "{}", "policy_kind_missing"},
      {"parse_submission", R"({"x": 1})", "unknown_json_key"},
      {"parse_submission", R"({"options": {"memroy": 1}})", "misspelled_option"},
      {"parse_submission", R"({"options": {"memory": "x"}})", "invalid_option_value"},
  };
  for (const auto& one : cases) {
    char* answer = nullptr;
    ASSERT_EQ(xcecli_json(nullptr, one.operation, one.request, &answer), -EINVAL) << one.request;
    EXPECT_STREQ(xcecli_error_code(-EINVAL), one.code) << one.request;
  }
}

TEST(JsonCalls, APartlyRefusedControlHasANotice) {
  MockMaster primary([](const Seen& seen) {
    Answer answer;
    if (seen.which == Which::JOB_CTRL) answer.notice = "job 43 is running";
    return answer;
  });
  Client client({primary.port()});
  ASSERT_EQ(xcecli_start(client), 0) << error().message;
  EXPECT_EQ(ask(client, "jobctrl", {{"ids", {42, 43}}, {"action", "hold"}})["notices"].dump(),
            R"(["job 43 is running"])");
  json codes = ask(client, "jobctrl", {{"ids", {42, 43}}, {"action", "hold"}})["notice_codes"];
  ASSERT_EQ(codes.size(), 1U);
  EXPECT_TRUE(codes[0].contains("reason_code"));
  EXPECT_TRUE(codes[0].contains("reason_arguments"));
}

TEST(JsonCalls, AKillSucceedsIfItsCheckIsRefused) {
  MockMaster primary(
      [](const Seen& seen) { return seen.which == Which::JOB_LIST ? status(E_XCE_PERM) : serve(seen); });
  Client client({primary.port()});
  ASSERT_EQ(xcecli_start(client), 0) << error().message;
  EXPECT_EQ(ask(client, "jobctrl", {{"ids", {42, 43}}, {"action", "kill"}}).dump(),
            R"({"changed":1})");
  EXPECT_EQ(primary.count(Which::JOB_LIST), 1U);
  EXPECT_GE(error().status, 0) << "the last error is that of the write";
}

}  // namespace
}  // namespace xce::client
