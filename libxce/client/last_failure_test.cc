#include <gtest/gtest.h>

#include <atomic>
#include <cstdlib>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>

#include "libxce/client/operations.h"
#include "libxce/client/testing/client_fixture.h"

namespace xce::client {
namespace {

nlohmann::json failure_json(int status) {
  char* text = nullptr;
  EXPECT_GT(xcecli_error_json(status, &text), 0);
  const std::string copy = text == nullptr ? "null" : text;
  xce_free_json(text);
  return nlohmann::json::parse(copy);
}

// Submits a job that the mock refuses like this. Returns the call's status.
int submit_refused(int refusal, const CodedText& message) {
  MockMaster master([&](const Seen& seen) {
    Answer answer = status(seen.which == wire::Op::JOB_SUBMIT ? refusal : 0);
    answer.message = message;
    return answer;
  });
  Client client({master.port()});
  EXPECT_EQ(xcecli_start(client), 0);
  return client.submit();
}

TEST(LastFailure, HasTheCodeAndArgumentsOfARefusal) {
  const CodedText sent("any words", "no_such_array", {"17"});
  const int rc = submit_refused(E_XCE_NOENT, sent);
  EXPECT_EQ(last_failure(rc), sent);
  EXPECT_STREQ(error().message, "any words");
  EXPECT_STREQ(xcecli_error_code(rc), "no_such_array");
  EXPECT_STREQ(xcecli_error_argument(rc, "array"), "17");
  EXPECT_EQ(xcecli_error_argument(rc, "job"), nullptr);
  EXPECT_EQ(xcecli_error_retry_class(rc), XCE_RETRY_NEVER);
  EXPECT_EQ(failure_json(rc), nlohmann::json::parse(R"({
      "code": "E_XCE_NOENT", "message": "any words", "reason_code": "no_such_array",
      "reason_arguments": {"array": "17"}, "retry_class": "never", "http_status": 404})"));
}

TEST(LastFailure, ANewerCodeIsKeptAndClassifiedByItsStatus) {
  const int rc = submit_refused(E_XCE_BUSY, {"any words", "from_a_newer_release", {"a", "b"}});
  EXPECT_STREQ(xcecli_error_code(rc), "from_a_newer_release");
  EXPECT_STREQ(xcecli_error_argument(rc, "1"), "b");
  EXPECT_EQ(xcecli_error_retry_class(rc), XCE_RETRY_LATER);
  EXPECT_EQ(failure_json(rc)["http_status"], 429);
}

TEST(LastFailure, AnUnknownTextGetsTheGenericCodeOfItsStatus) {
  const int rc = submit_refused(E_XCE_PERM, "any words");
  EXPECT_EQ(last_failure(rc), CodedText("any words", "generic_perm", {}));
  EXPECT_STREQ(xcecli_error_code(rc), "generic_perm");
}

TEST(LastFailure, ATextOfAnOlderReleaseGetsItsCode) {
  const int rc = submit_refused(
      E_XCE_INVALID,
      "this operation id was used for another request earlier; each request must have its own id");
  EXPECT_STREQ(xcecli_error_code(rc), "operation_id_reused");
}

TEST(LastFailure, AStepFromInsideAStartingJobIsSentAgain) {
  ASSERT_EQ(setenv("XCE_JOB_ID", "7", 1), 0);
  ASSERT_EQ(setenv("XCE_ATTEMPT", "1", 1), 0);
  for (const CodedText& refusal :
       {CodedText("any words", "step_job_starting", {"7"}),
        CodedText("job 7 is STARTING: commands can be started only within RUNNING jobs")}) {
    std::atomic<int> submissions{0};
    MockMaster master([&](const Seen& seen) {
      const bool first = seen.which == wire::Op::JOB_SUBMIT && ++submissions == 1;
      Answer answer = status(first ? E_XCE_INVALID : 0);
      answer.message = refusal;
      return answer;
    });
    Client client({master.port()});
    EXPECT_EQ(xcecli_start(client), 0);
    Step step;
    step.job = 7;
    JobSpec spec;
    spec.step = std::make_shared<const Step>(step);
    EXPECT_EQ(write(client, spec), 0) << refusal;
    EXPECT_EQ(submissions, 2);
  }
  unsetenv("XCE_JOB_ID");
  unsetenv("XCE_ATTEMPT");
}

TEST(LastFailure, AnotherStatusDoesNotGetTheDetailsOfAnEarlierCall) {
  submit_refused(E_XCE_NOENT, {"any words", "no_such_array", {"17"}});
  const int rc = xcecli_nop(nullptr);
  EXPECT_EQ(last_failure(rc), CodedText(xce_strerror(rc), "generic_invalid_argument", {}));
  EXPECT_EQ(xcecli_error_argument(rc, "array"), nullptr);
  EXPECT_STREQ(xcecli_error_code(0), "");
}

TEST(LastFailure, EveryStatusOfXceHasItsOwnGenericCode) {
  for (int status = E_XCE_BASE + 1; status <= E_XCE_LAST; ++status) {
    xcecli_ctx_t ctx = nullptr;
    ASSERT_EQ(xcecli_ctx_init(&ctx, nullptr), -EINVAL);  // replaces the last error
    const std::string name = xce_errname(status);
    EXPECT_STRCASEEQ(xcecli_error_code(-status), ("generic_" + name.substr(6)).c_str());
  }
}

TEST(LastFailure, WithoutAControllerTheCallMayBeRepeatedSoon) {
  const DeadPort dead;
  Client client({dead.port()}, 5000, 0);
  const int rc = xcecli_start(client);
  EXPECT_STREQ(xcecli_error_code(rc), "primary_not_found");
  EXPECT_STREQ(xcecli_error_argument(rc, "attempts"), "1");
  EXPECT_EQ(xcecli_error_retry_class(rc), XCE_RETRY_SOON);
}

TEST(LastFailure, AWriteThatMayHaveBeenAppliedMustBeChecked) {
  MockMaster master([](const Seen& seen) {
    return seen.which == wire::Op::JOB_SUBMIT ? act(Answer::Do::kCut) : Answer();
  });
  Client client({master.port()}, 5000, 0);
  ASSERT_EQ(xcecli_start(client), 0);
  const int rc = client.submit();
  ASSERT_EQ(error().outcome, XCE_OUTCOME_MAYBE);
  EXPECT_EQ(xcecli_error_retry_class(rc), XCE_RETRY_CHECK);
}

}  // namespace
}  // namespace xce::client
