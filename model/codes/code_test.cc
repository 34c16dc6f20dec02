#include "model/codes/code.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_replace.h"
#include "model/codes/client.h"
#include "model/codes/jobs.h"
#include "model/codes/oversized.h"
#include "model/codes/restores.h"
#include "model/codes/scheduler.h"
#include "model/codes/site.h"

namespace xce {
namespace {

TEST(Codes, EveryRowIsFoundAndRendersItsArguments) {
  ASSERT_FALSE(code_rows().empty());
  for (const CodeRow& row : code_rows()) {
    SCOPED_TRACE(row.name);
    ASSERT_EQ(find_code(row.name), &row);
    EXPECT_LE(std::string(row.name).size(), kMaxCodeBytes);
    std::vector<std::string> arguments;
    std::string expected = row.text;
    for (const std::string_view name : argument_names(row)) {
      arguments.push_back("<" + std::string(name) + ">");
      expected = absl::StrReplaceAll(expected, {{"{" + std::string(name) + "}", arguments.back()}});
    }
    EXPECT_LE(arguments.size(), kMaxCodeArguments);
    const CodedText value = code::make(row.name, arguments);
    EXPECT_EQ(value.text(), expected);
    for (const std::string_view name : argument_names(row)) {
      EXPECT_EQ(argument_of(value, name), "<" + std::string(name) + ">");
    }
  }
}

TEST(Codes, ATextFitsEveryCauseOfItsCode) {
  const std::string origin = find_code("origin_attempt_given_up")->text;
  EXPECT_EQ(origin.find("given up"), std::string::npos) << "an archived job may have completed";
  const std::string filtered = find_code("too_many_filtered_jobs")->text;
  EXPECT_NE(filtered.find("modify"), std::string::npos);
}

TEST(Codes, AnArgumentIsNotExpandedAgain) {
  const CodedText value = code::kFieldHasOtherType("{type}", "a list");
  EXPECT_EQ(value.text(), "field '{type}' is not a list");
  EXPECT_TRUE(value.is(code::kFieldIsNull, code::kFieldHasOtherType));
  EXPECT_FALSE(value.is(code::kFieldIsNull));
}

TEST(Codes, ACodeOfANewerReleaseHasNoRow) {
  EXPECT_EQ(find_code("from_a_newer_release"), nullptr);
  EXPECT_EQ(find_code(""), nullptr);
  EXPECT_EQ(argument_of(CodedText("text", "from_a_newer_release", {"17"}), "job"), "");
}

TEST(Codes, AnotherWordingHasTheSameCode) {
  const CodedText value = code::kNoSuchJob(17);
  EXPECT_EQ(value.text(), "there is no job 17");
  EXPECT_EQ(value.code(), "job_not_found");
  EXPECT_EQ(argument_of(value, "job"), "17");
  EXPECT_EQ(find_code("no_such_job"), nullptr);
}

TEST(Codes, AnOversizedRequestHasTheUsualCodeButCanNeverSucceed) {
  const CodedText full = code::kQueuePendingLimit("ann", 2, "q", 2);
  const CodedText oversized = code::kRequestOverQueuePendingLimit("ann", 0, "q", 2, 5);
  EXPECT_EQ(oversized.code(), "queue_pending_limit");
  EXPECT_EQ(argument_of(oversized, "oversized"), "5");
  EXPECT_EQ(retry_class_of(oversized, Retry::kSoon), Retry::kNever);
  EXPECT_EQ(retry_class_of(full, Retry::kSoon), Retry::kLater);
  EXPECT_EQ(retry_class_of("no code", Retry::kSoon), Retry::kSoon);
}

TEST(Codes, SituationsOf05KeepTheirCodes) {
  EXPECT_EQ(code::kWaitingForRetry("noon").code(), "waiting_for_begin_time");
  EXPECT_EQ(code::kLicensesKeptForJob(1).code(), "waiting_behind_job");
  EXPECT_EQ(code::kLimitKeptForJob(1).code(), "waiting_behind_job");
  EXPECT_EQ(code::kEndedAfterBackup("n1").code(), "attempt_unknown_to_worker");
}

}  // namespace
}  // namespace xce
