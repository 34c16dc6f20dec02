#include "libxce/client/parse_submission.h"

#include <gtest/gtest.h>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace xce::client {
namespace {

// The fields without the script, with sorted keys, or the error.
std::string parsed_text(const JsonRequest& request) {
  try {
    JsonRequest fields = JsonRequest::parse(parse_submission(request)["fields"].dump());
    JsonRequest whole = fields;
    if (!whole.contains("script")) whole["command"] = {"true"};
    read_submission(whole);  // jobsub must accept them
    fields.erase("script");
    return fields.dump();
  } catch (const BadRequest& bad) {
    return bad.what();
  }
}

std::string of_option(const char* name, const JsonRequest& value) {
  return parsed_text({{"options", {{name, value}}}});
}

std::string of_lines(const std::string& lines, const JsonRequest& options = nullptr) {
  return parsed_text({{"script", "#!/bin/sh\n" + lines + "\ntrue\n"}, {"options", options}});
}

TEST(ParseSubmission, AcceptsTheValuesOfEveryClient) {
  for (const JsonRequest& time : JsonRequest{5400, 5399.5, "1.5h", "1H30M", "90:00", "0-1:30"}) {
    EXPECT_EQ(of_option("time", time), R"({"time_limit_s":5400})") << time;
  }
  for (const JsonRequest& memory : JsonRequest{1536, 1536.0, "1.5G", "1.5 gib", "1.4999999G"}) {
    EXPECT_EQ(of_option("memory", memory), R"({"memory_mb":1536})") << memory;
  }
  EXPECT_EQ(of_option("memory_per_cpu", 0), "{}");
  EXPECT_EQ(of_option("gpus", 0), "{}");
  EXPECT_EQ(of_option("gpus", "h100:2"), R"({"gres":{"gpu:h100":2}})");
  EXPECT_EQ(of_option("no_hold", false), R"({"hold":true})");
  EXPECT_EQ(of_option("env", {"A=1", "B=2"}), R"({"env":["A=1","B=2","XCE_GIVEN_VARIABLES=A,B"]})");
}

TEST(ParseSubmission, OptionsOverrideXceLines) {
  EXPECT_EQ(of_lines("#XCE -c2 --memory-per-cpu=1G --gres gpu:1,disk --hold -t 2H",
                     {{"memory", "2G"}, {"gpus", 4}}),
            R"({"cpus":2,"gres":{"disk":1,"gpu":4},"hold":true,"memory_mb":2048,)"
            R"("time_limit_s":7200})");
  EXPECT_EQ(of_lines("#XCE -o logs/%a.out"),
            R"({"create_output_dirs":true,"stdout_path":"logs/%a.out"})");
}

TEST(ParseSubmission, ReadsSbatchLinesAsSbatchDoes) {
  const auto fields = JsonRequest::parse(
      of_lines("#SBATCH -J old --cpus-per-t=16\u00a0--mem=0\n#SBATCH -Ht 10 -p gpu -d afterok:7",
               {{"name", "new"}, {"gpus", 2}}));
  EXPECT_EQ(fields["name"], "new");
  EXPECT_EQ(fields["cpus"], 16);
  EXPECT_EQ(fields["all_memory"], true);
  EXPECT_EQ(fields["hold"], true);
  EXPECT_EQ(fields["time_limit_s"], 600);
  EXPECT_EQ(fields["queue"], "gpu");
  EXPECT_EQ(fields["gres"]["gpu"], 2);
  EXPECT_EQ(fields["dependencies"][0]["job_id"], 7);
  EXPECT_EQ(fields["stdout_path"], "slurm-%j.out");
}

TEST(ParseSubmission, BothKindsOfLinesCanNameSeveralQueues) {
  for (const char* line : {"#XCE --queue a,b", "#SBATCH -p a,b"}) {
    const Json answer = parse_submission({{"script", absl::StrCat("#!/bin/sh\n", line, "\n")}});
    EXPECT_EQ(answer["fields"]["queues"].dump(), R"(["a","b"])") << line;
  }
}

TEST(ParseSubmission, WarnsThatLimitsAreNotPropagated) {
  const auto warnings = [](const std::string& limits) {
    const std::string script = "#!/bin/sh\n#SBATCH --propagate=" + limits + "\ntrue\n";
    return parse_submission({{"script", script}})["warnings"].dump();
  };
  EXPECT_TRUE(absl::StrContains(warnings("ALL"), "--propagate has no effect"));
  EXPECT_EQ(warnings("NONE"), "[]");
}

TEST(ParseSubmission, RefusesWhatItCannotHonor) {
  for (const auto& [text, error] : std::vector<std::pair<std::string, std::string>>{
           {of_option("memory", "lots"), "invalid memory: 'lots'"},
           {of_option("afterok", ""), "a job ID is empty"},
           {of_option("time", "90"), "'90' has no unit"},
           {of_lines("#XCE -c2\n#SBATCH -c4"), "do not read #SBATCH lines"},
           {of_option("memroy", 1), "did you mean 'memory'?"},
           {of_lines("#XCE --env HOME"), "--env HOME has no value"},
           {of_lines("#XCE --sheet /etc/passwd"), "--sheet names a file"},
           {of_lines("#XCE --afterok 7[1]"), "the task's job ID"},
           {of_lines("#XCE --gpus 1 --gres gpu:2"), "not both"},
           {of_lines("#XCE --name 'a"), "the script:2: a ' is never closed"},
           {of_lines("#SBATCH --power=level"), ":2: --power is not supported"},
           {of_lines("#SBATCH --n=1"), "option '--n' is ambiguous"},
           {of_lines("#SBATCH --time=1.5"), "Invalid --time"},
           {of_lines("#SBATCH --export-file=/etc/passwd"), "works only with sbatch"},
           {of_lines("#SBATCH -c2", {{"retries", 1}}), "--retries cannot be combined"}}) {
    EXPECT_TRUE(absl::StrContains(text, error)) << text;
  }
}

TEST(ParseSubmission, AScriptForSbatchGetsTheNameOfTheCluster) {
  const Json answer = parse_submission({{"script", "#!/bin/sh\n#SBATCH -c 2\n"}}, "lab");
  EXPECT_NE(answer["fields"]["env"].dump().find("SLURM_CLUSTER_NAME=lab"), std::string::npos);
}

TEST(ParseSubmission, ConvertsAScriptWithoutReadingItsLines) {
  const Json answer = parse_submission(
      {{"script", "\ufeff#!/bin/sh\r\n#XCE --bad\r\n"}, {"read_directives", false}});
  EXPECT_EQ(answer["fields"].dump(), R"({"script":"#!/bin/sh\n#XCE --bad\n"})");
  EXPECT_EQ(answer["directives"], "#XCE");
  EXPECT_EQ(answer["warnings"].size(), 1U);
}

TEST(ParseSubmission, ASheetMakesAnArray) {
  const JobSpec spec = read_job_to_submit({{"command", {"true"}}, {"sheet", "id\na\nb\n"}});
  EXPECT_EQ(spec.array.size(), 2U);
  EXPECT_EQ(spec.options->sheet_columns, std::vector<std::string>{"XCE_ROW_ID"});
}

}  // namespace
}  // namespace xce::client
