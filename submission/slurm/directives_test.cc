#include "submission/slurm/directives.h"

#include <gtest/gtest.h>

#include "absl/strings/str_join.h"

namespace xce::slurm {
namespace {

// The words of all lines joined by |, each warning in brackets, or the error.
std::string directives_text(const absl::StatusOr<std::vector<ScriptLine>>& lines) {
  if (!lines.ok()) return std::string(lines.status().message());
  std::vector<std::string> words;
  for (const ScriptLine& line : *lines) {
    words.insert(words.end(), line.words.begin(), line.words.end());
    if (!line.warning.empty()) words.push_back("[" + line.warning + "]");
  }
  return absl::StrJoin(words, "|");
}

TEST(Directives, NeedNoBlankAfterTheMark) {
  EXPECT_EQ(directives_text(sbatch_lines("#!/bin/sh\n#SBATCH--ntasks=2\n#SLURM -c 3\n")),
            "--ntasks=2|-c|3");
}

TEST(Directives, EndAtAHashUnlessItIsQuoted) {
  EXPECT_EQ(directives_text(sbatch_lines("#SBATCH -J a#b\n#SBATCH -o 'a #b' c\\#d")),
            "-J|a|-o|a #b|c#d");
  EXPECT_EQ(directives_text(sbatch_lines("\n#SBATCH -J 'a")), "2: a quote is not closed");
}

TEST(Directives, StopAtTheFirstCommand) {
  EXPECT_EQ(directives_text(sbatch_lines(" #SBATCH -n1\n##SBATCH -n2\ntrue\n#SBATCH -n3")), "");
}

TEST(Directives, AreTheOnlyLinesThatMustBeUtf8) {
  EXPECT_EQ(directives_text(sbatch_lines("# Jos\xe9\n#SBATCH -n1\nexit\n#SBATCH \x8b")), "-n1");
  const std::string refusal = "2: this line is not valid UTF-8; save the file as UTF-8";
  EXPECT_EQ(directives_text(sbatch_lines("\n#SBATCH -J Jos\xe9")), refusal);
  EXPECT_EQ(directives_text(foreign_lines("\n#PBS -N Jos\xe9")), refusal);
}

TEST(Directives, TranslatePbsAndLsf) {
  EXPECT_EQ(directives_text(foreign_lines("#PBS -N x -j oe -l nodes=2:ppn=4,walltime=1:00:00")),
            "--job-name=x|--nodes=2|--ntasks=8|--time=1:00:00");
  EXPECT_EQ(directives_text(foreign_lines("true\n#BSUB -n 2,4 -W 1:30 -x")),
            "--ntasks=4|--time=1:30:00|--exclusive");
}

TEST(Directives, PbsMayJoinTasksPerNodeWithAPlus) {
  EXPECT_EQ(directives_text(foreign_lines("#PBS -l nodes=3+ppn=2")), "--nodes=3|--ntasks=6");
}

TEST(Directives, LsfLinesExcludePbsLines) {
  EXPECT_EQ(directives_text(foreign_lines("#PBS -N x\n#BSUB -n 2")),
            "--ntasks=2|[all #PBS lines, because the script also has #BSUB lines]");
}

TEST(BufferFile, GoesAfterTheFirstLineUnlessItAsksForABuffer) {
  EXPECT_EQ(insert_buffer_file("#!/bin/sh\nb\n", "a").value(), "#!/bin/sh\na\nb\n");
  EXPECT_FALSE(insert_buffer_file("#!/bin/sh\n", "a\n#DW jobdw capacity=1GB\n").ok());
}

TEST(Directives, WarnOfWhatCannotBeTranslated) {
  EXPECT_EQ(directives_text(foreign_lines("#PBS -S /bin/sh -l vmem=1gb")), "[-S vmem]");
  EXPECT_EQ(directives_text(foreign_lines("#PBS stray")), "1: stray");
}

}  // namespace
}  // namespace xce::slurm
