#include "model/codes/old_texts.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "model/codes/code.h"

namespace xce {
namespace {

TEST(OldTexts, GetTheirCodeAndKeepTheirText) {
  const std::vector<CodedText> expected = {
      {"this operation id was used for another request before: give each request an id of its own",
       "operation_id_reused",
       {}},
      {"job 17 is STARTING: a command can run in it only while it is RUNNING",
       "step_job_starting",
       {"17"}},
      {"job 17 is STARTING: commands can be started only within RUNNING jobs",
       "step_job_starting",
       {"17"}},
      {"cannot write /a b/o on host n1: Permission denied; submit with another output file (-o)",
       "output_file_unwritable",
       {"/a b/o", "n1", "Permission denied"}},
      {"cannot write /e on host n1: No space left on device; submit with another error file (-e)",
       "error_file_unwritable",
       {"/e", "n1", "No space left on device"}},
      {"cannot write /o: No space left on device; free space there or submit with another output "
       "file",
       "output_disk_full",
       {"/o"}},
      {"host n3 was lost", "host_lost", {"n3"}},
  };
  for (const CodedText& value : expected) {
    const CodedText found = with_code(value.text());
    EXPECT_EQ(found.text(), value.text());
    EXPECT_EQ(found.code(), value.code()) << value;
    EXPECT_EQ(found.arguments(), value.arguments()) << value;
  }
}

TEST(OldTexts, OtherValuesStayAsTheyAre) {
  for (const CodedText& value :
       {CodedText(), CodedText("job 17"), CodedText("see: job 17 is STARTING: no"),
        CodedText("cannot write /o on host n1: x; submit with another output file (-o) now"),
        CodedText("job 17 is STARTING: wait", "from_a_newer_release", {})}) {
    EXPECT_EQ(with_code(value), value);
  }
}

TEST(OldTexts, EveryPatternNamesOnlyArgumentsOfItsCode) {
  for (const OldText& old : old_texts()) {
    const CodeRow* const row = find_code(old.code);
    ASSERT_NE(row, nullptr) << old.code;
    const std::vector<std::string_view> names = argument_names(*row);
    std::string_view rest = old.pattern;
    while (rest.find('{') != std::string_view::npos) {
      rest.remove_prefix(rest.find('{') + 1);
      ASSERT_NE(rest.find('}'), std::string_view::npos) << old.pattern;
      const std::string_view name = rest.substr(0, rest.find('}'));
      EXPECT_TRUE(name.empty() || std::count(names.begin(), names.end(), name) == 1) << old.pattern;
    }
  }
}

TEST(OldTexts, AJobAndItsEarlierAttemptsGetCodes) {
  Job job;
  job.reason = "cannot write /o on host n1: Is a directory; submit with another output file (-o)";
  AttemptLog log;
  log.earlier.emplace_back().reason = job.reason;
  job.attempts = log;
  add_codes(&job);
  EXPECT_EQ(job.reason.code(), "output_file_unwritable");
  EXPECT_EQ(job.attempts->earlier.at(0).reason, job.reason);
}

}  // namespace
}  // namespace xce
