#include "submission/native/directives.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"

namespace xce::cli {
namespace {

// The error of a script with these lines, or "".
std::string refusal_of(const std::string& lines) {
  const auto options = options_of_script("s", "#!/bin/sh\n" + lines + "\n");
  const absl::Status status = options.ok() ? Submission().set_options(*options) : options.status();
  return std::string(status.message());
}

TEST(Directives, LikelyMistakesAreRefused) {
  for (const auto& [lines, refusal] : std::vector<std::pair<std::string, std::string>>{
           {"#XCE --afterok ''", "--afterok: a job ID is empty"},
           {"#XCE --afterany ,", "--afterany: a job ID is empty"},
           {"#XCE --after 1,", "--after: a job ID is empty"},
           {"#XCE --aftercorr 1,,2", "--aftercorr: a job ID is empty"},
           {"#XCE --hosts ''", "--hosts: must not be empty"},
           {"#XCE --features ''", "--features: must not be empty"},
           {"#XCE -t 90", "'90' has no unit; write 90s for seconds, or 90m for minutes"},
           {"#XCE -n 4", "write --tasks 4 for tasks, or --name 4"},
           {"#XCE -n4", "write --tasks 4"},
           {"#XCE --max-racks-wait 1h", "requires --within or --max-racks"},
           {"#XCE --notify-failure-only", "requires --mail or --webhook"},
           {"#XCE --gres gpu:1\n#XCE --gres disk", "s:3: --gres is also on an earlier line"},
           {"#XCE --hold\n#SBATCH -c 2", "s:3: XCE's own commands do not read #SBATCH lines"},
           {"set -e\n#SBATCH -c 2", "s:3: XCE's own commands do not read #SBATCH lines"},
           {"#PBS -l walltime=05:00:00", "do not read #PBS lines"},
           {"#BSUB -n 4", "do not read #BSUB lines"},
           {"#$ -cwd", "do not read #$ lines"}}) {
    EXPECT_TRUE(absl::StrContains(refusal_of(lines), refusal)) << lines << refusal_of(lines);
  }
}

TEST(Directives, CorrectScriptsAreAccepted) {
  for (const char* lines :
       {"#XCE --afterok none --after 1,2 --not-hosts ''", "#XCE --name 4 -t 1:30", "#XCE -n 4a",
        "#XCE --begin 2020-01-01", "#$ ./job.sh input", "#PBS -l ncpus=2\n#XCE --cpus 2",
        "##SBATCH -c 2", "cat <<END\n#SBATCH -c 2\n#XCE -c 2\nEND"}) {
    EXPECT_EQ(refusal_of(lines), "") << lines;
  }
}

}  // namespace
}  // namespace xce::cli
