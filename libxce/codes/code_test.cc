#include "libxce/codes/code.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_replace.h"
#include "libxce/codes/client.h"
#include "libxce/codes/jobs.h"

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

}  // namespace
}  // namespace xce
