#include "slurm/display/task_rows.h"

#include <gtest/gtest.h>

#include <numeric>
#include <string>

#include "slurm/display/listing.h"

namespace xce::slurm {
namespace {

TaskRows waiting_array(JobId id, uint32_t tasks, const std::string& name, const Facts& facts) {
  Job job;
  job.id = job.array_id = id;
  job.tasks = tasks;
  job.spec.name = name;
  std::vector<uint32_t> indices(tasks);
  std::iota(indices.begin(), indices.end(), 0);
  job.indices = TaskIndices(indices);
  return {{job, "", &facts}, RecordTasks(job)};
}

TEST(TaskRows, PagesReadLikeOneSortedTable) {
  Facts facts;
  const std::vector<TaskRows> records = {waiting_array(1, 1002, "b", facts),
                                         waiting_array(2000, 3, "a", facts)};
  for (const char* sort : {"j", "-i", "K,j"}) {
    std::vector<JobRow> all;
    for (const TaskRows& rows : records)
      for (size_t i = 0; i < rows.tasks.size(); ++i) all.push_back(rows.at(i));
    char letter = 0;
    ASSERT_TRUE(sort_rows(queue_fields(), sort, &all, &letter));
    std::vector<std::string> unknown;
    auto columns = columns_of(queue_fields(), Spelling::kLetters, "%#i %j", &unknown);
    const std::string whole = render_listing(columns, all, /*header=*/true);

    fit_to_all_tasks(records, /*header=*/true, &columns);
    std::string paged;
    each_page_of_tasks(records, sort, &facts, [&](const std::vector<JobRow>& page) {
      EXPECT_LE(page.size(), 1000U);
      paged += render_listing(columns, page, paged.empty());
    });
    EXPECT_EQ(paged, whole) << sort;
  }
}

TEST(TaskRows, TasksThatTheListDoesNotNameAreAdded) {
  Job record = waiting_array(10, 2, "", Facts()).record.job, last;
  record.tasks = 3;
  RecordTasks tasks(record);
  ASSERT_EQ(tasks.size(), 2U);
  last.id = 12;
  last.array_index = 77;
  tasks.add(last);
  EXPECT_EQ(tasks.at(2).id, 12U);
  EXPECT_EQ(tasks.at(2).array_index, 77U);
  EXPECT_EQ(tasks.at(2).tasks, 1U);
}

}  // namespace
}  // namespace xce::slurm
