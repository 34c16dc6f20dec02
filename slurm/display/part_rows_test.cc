#include "slurm/display/part_rows.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "slurm/display/choice.h"
#include "slurm/display/rows.h"

namespace xce::slurm {
namespace {

Job running_job_with_parts(bool heterogeneous) {
  Job job;
  job.id = 17;
  job.state = JobState::kRunning;
  job.start_ms = 1;
  job.attempt = 1;
  job.spec.name = "a";
  job.spec.queue = "cpu";
  job.spec.nodes = 3;
  job.allocs = {{"n3", 2}, {"n1", 4, 500}, {"n2", 4, 500}};
  JobOptions options;
  options.heterogeneous = heterogeneous;
  options.parts = {{1, 2}, {2, 4, 500, {{"gpu", 1}}}};
  options.parts[1].name = "b";
  options.parts[1].queue = "gpu";
  job.spec.options = std::move(options);
  return job;
}

// Step 0 on all hosts. It has two programs.
std::vector<Job> records_of_two_programs(const Job& job) {
  Step step;
  step.job = job.id;
  step.attempt = job.attempt;
  step.part_hosts = std::vector<std::string>{"n3", "n[1-2]"};
  std::vector<Job> records;
  for (const Alloc& alloc : job.allocs) {
    Job& record = records.emplace_back();
    record.id = 30 + records.size();
    record.state = JobState::kRunning;
    record.start_ms = 1;
    record.allocs = {alloc};
    record.spec.step = std::make_shared<const Step>(step);
  }
  return records;
}

std::string squeue_of_parts(const std::string& format, const Job& job) {
  const Facts facts;
  std::vector<JobRow> rows;
  for (JobRow& row : rows_of({job}, {}, facts))
    if (row.step.empty()) rows.push_back(std::move(row));
  std::vector<std::string> unknown;
  return render(columns_of(queue_fields(), Spelling::kLetters, format, &unknown), rows, {false});
}

std::vector<std::string> ids_with_steps(const Job& job) {
  const Facts facts;
  std::vector<std::string> ids;
  for (const JobRow& row : rows_of({job}, records_of_two_programs(job), facts))
    ids.push_back(id_text(row));
  return ids;
}

TEST(PartRows, EachPartOfAHeterogeneousJobIsARow) {
  EXPECT_EQ(squeue_of_parts("%i %A %j %P %D %C %N", running_job_with_parts(true)),
            "17+0 17 a cpu 1 2 n3\n17+1 18 b gpu 2 8 n[1-2]\n");
}

TEST(PartRows, AnyOtherJobShowsItsLargestPart) {
  EXPECT_EQ(squeue_of_parts("%i %c %m %b", running_job_with_parts(false)),
            "17 4 500M gres/gpu:1\n");
}

TEST(PartRows, AStepIsListedOnceForEachPart) {
  EXPECT_THAT(ids_with_steps(running_job_with_parts(true)),
              testing::ElementsAre("17+0", "17+0.batch", "17+0.0", "17+1", "17+1.0"));
  EXPECT_THAT(ids_with_steps(running_job_with_parts(false)),
              testing::ElementsAre("17", "17.batch", "17.0+0", "17.0+1"));
}

TEST(PartRows, APartIsNamedByItsOffset) {
  const auto refs = parse_steps("17+1.0,17");
  ASSERT_TRUE(refs.ok());
  EXPECT_EQ((*refs)[0].job.id, 17U);
  EXPECT_EQ((*refs)[0].part, 1U);
  EXPECT_EQ((*refs)[0].step, "0");
  EXPECT_FALSE((*refs)[1].part);
  for (const char* const text : {"17+", "+1", "17+a", "17_2+1"})
    EXPECT_FALSE(parse_steps(text).ok()) << text;
}

}  // namespace
}  // namespace xce::slurm
