#include "submission/native/submit_mistakes.h"

#include <gtest/gtest.h>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "submission/native/directives.h"

namespace xce::cli {
namespace {

constexpr int64_t kNowMs = 1'893'456'000'000;  // 2030-01-01

// The warnings about a script with these lines, or its error.
std::string warnings_about(const std::string& lines) {
  std::vector<std::string> warnings;
  const auto options = options_of_script("s", "#!/bin/sh\n" + lines + "\n", &warnings);
  if (!options.ok()) return std::string(options.status().message());
  warn_of_submit_mistakes(*options, kNowMs, &warnings);
  return absl::StrJoin(warnings, "\n");
}

TEST(SubmitMistakes, EachGetsAWarning) {
  for (const auto& [lines, warning] : std::vector<std::pair<std::string, std::string>>{
           {"#XCE --afterok ''", "--afterok is empty, so it waits for no job"},
           {"#XCE --afterany ,", "--afterany is empty"},
           {"#XCE --after 1,", "--after has an empty item"},
           {"#XCE --aftercorr 1,,2", "--aftercorr has an empty item"},
           {"#XCE --hosts ''", "--hosts is empty"},
           {"#XCE --features ''", "--features is empty"},
           {"#XCE --output ~/logs/%j.out", "--output ~/logs/%j.out: '~' is not expanded"},
           {"#XCE --workdir ~", "--workdir ~: '~' is not expanded"},
           {"#XCE --input ~ann/in", "--input ~ann/in: '~' is not expanded"},
           {"#XCE --error ${HOME}/e", "--error ${HOME}/e: variables are not expanded"},
           {"#XCE --begin 2029-01-01", "the time in --begin was 36"},
           {"#PBS -l walltime=05:00:00", "s:2: #PBS lines are ignored"},
           {"#BSUB -n 4", "s:2: #BSUB lines are ignored"},
           {"#$ -cwd", "s:2: #$ lines are ignored"}}) {
    EXPECT_TRUE(absl::StartsWith(warnings_about(lines), warning)) << warnings_about(lines);
  }
}

TEST(SubmitMistakes, CorrectScriptsGetNone) {
  for (const char* lines :
       {"#XCE --afterok none --after 1,2 --not-hosts ''", "#XCE -o out~ -e ~e -i cost$ -D a/~b",
        "#XCE --begin now", "#XCE --begin 2031-01-01", "#XCE --begin 00:00", "#$ ./job.sh input",
        "#PBS -l ncpus=2\n#XCE --cpus 2", "cat <<END\n#PBS -l ncpus=2\nEND"}) {
    EXPECT_EQ(warnings_about(lines), "") << lines;
  }
}

}  // namespace
}  // namespace xce::cli
