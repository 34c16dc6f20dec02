#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "submission/native/directives.h"
#include "submission/native/options.h"

namespace xce::cli {
namespace {

absl::StatusOr<JobSpec> job_of(const std::vector<std::pair<const char*, const char*>>& given) {
  SubmitOptions options;
  for (const auto& [name, text] : given)
    if (absl::Status added = options.add(*find_submit_option(name), text); !added.ok())
      return added;
  Submission submission;
  if (absl::Status set = submission.set_options(options); !set.ok()) return set;
  return submission.spec();
}

TEST(PartOption, ReadsEachKeyAsItsOption) {
  const absl::StatusOr<JobSpec> spec = job_of(
      {{"--part", "cpus=2"}, {"--part", "nodes=3,memory=2G,gpus=h100:4,gres=nic:1,features=a|b"}});
  ASSERT_TRUE(spec.ok()) << spec.status();
  EXPECT_EQ(spec->nodes, 4U);
  const std::vector<JobPart>& parts = spec->options->parts;
  ASSERT_EQ(parts.size(), 2U);
  EXPECT_EQ(parts[0].cpus, 2U);
  EXPECT_EQ(parts[1].memory_mb, 2048U);
  EXPECT_EQ(parts[1].gres, (std::vector<Gres>{{"gpu:h100", 4}, {"nic", 1}}));
  EXPECT_EQ(parts[1].features, "a|b");
}

TEST(PartOption, APartCanHaveTasksAndAQueue) {
  const absl::StatusOr<JobSpec> spec =
      job_of({{"--part", "nodes=2,tasks=3,memory-per-cpu=1G,gpus-per-task=1,queue=gpu"}});
  ASSERT_TRUE(spec.ok()) << spec.status();
  const JobPart& part = spec->options->parts.at(0);
  EXPECT_EQ(part.tasks, 3U);
  EXPECT_EQ(part.memory_per_cpu_mb, 1024U);
  EXPECT_EQ(part.task_gres, (std::vector<Gres>{{"gpu", 1}}));
  EXPECT_EQ(part.queue, "gpu");
  EXPECT_FALSE(job_of({{"--part", "nodes=2,tasks=1"}}).ok());
}

TEST(PartOption, TheLinesOfAScriptAddUpAndTheCommandLineReplacesThem) {
  const SubmitOptions script =
      options_of_script("job.sh", "#!/bin/sh\n#XCE --part cpus=1\n#XCE --part cpus=2\n").value();
  EXPECT_EQ(script.texts("--part"), (std::vector<std::string>{"cpus=1", "cpus=2"}));
  SubmitOptions typed;
  ASSERT_TRUE(typed.add(*find_submit_option("--part"), "cpus=3").ok());
  EXPECT_EQ(merge(typed, script).texts("--part"), std::vector<std::string>{"cpus=3"});
}

TEST(PartOption, RefusesWhatItCannotHonour) {
  for (const char* const text :
       {"", "cpus", "time=5", "cpus=0", "cpus=1,cpus=2", "nodes=1-2", "memory=all", "gpus=0.5"})
    EXPECT_FALSE(job_of({{"--part", text}}).ok()) << text;
  for (const char* const option :
       {"--nodes", "--cpus", "--memory", "--gpus", "--tasks", "--segment"})
    EXPECT_FALSE(job_of({{"--part", "nodes=2"}, {option, "1"}}).ok()) << option;
}

}  // namespace
}  // namespace xce::cli
