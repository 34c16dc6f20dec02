#include "libxce/client/task_rows.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <vector>

namespace xce::client {
namespace {

// Lists these records as the controllers do. The values are their numbers of tasks.
int list_records(const std::map<JobId, uint32_t>& records, const JobFilter& filter, JobPage* out) {
  *out = {};
  for (const auto& [id, tasks] : records) {
    for (JobId task = id; task < id + (filter.ids.empty() ? 1 : tasks); ++task) {
      const bool is_named = std::count(filter.ids.begin(), filter.ids.end(), task) != 0;
      const bool is_next = filter.descending ? task < filter.after_id : task > filter.after_id;
      if (!(filter.ids.empty() || is_named) || !(filter.after_id == 0 || is_next)) continue;
      Job& row = out->jobs.emplace_back();
      row.id = task;
      row.tasks = filter.ids.empty() ? tasks : 1;
    }
  }
  out->total = records.size();
  if (filter.descending) std::reverse(out->jobs.begin(), out->jobs.end());
  if (out->jobs.size() > filter.limit) {
    out->jobs.resize(filter.limit);
    out->next_after_id = out->jobs.back().id;
  }
  return 0;
}

TEST(TaskRows, ListEachTaskOnceWithAnySizeOfPage) {
  const std::map<JobId, uint32_t> records = {{1, 1}, {2, 7}, {9, 1}, {20, 3}, {23, 2}, {40, 4}};
  const ReadRecords read = [&records](const JobFilter& filter, JobPage* out) {
    return list_records(records, filter, out);
  };
  std::vector<JobId> all;
  for (const auto& [id, tasks] : records)
    for (JobId task = id; task < id + tasks; ++task) all.push_back(task);
  for (const bool descending : {false, true}) {
    for (uint32_t limit = 0; limit < 20; ++limit) {
      JobFilter filter;
      filter.limit = limit;
      filter.descending = descending;
      std::vector<JobId> listed;
      do {
        JobPage page;
        ASSERT_EQ(read_task_rows(read, filter, &page), 0);
        if (limit == 0) {
          EXPECT_EQ(page.total, all.size());
        } else {
          EXPECT_LE(page.jobs.size(), limit);
        }
        for (const Job& task : page.jobs) listed.push_back(task.id);
        filter.after_id = page.next_after_id;
      } while (filter.after_id != 0);
      if (descending) std::reverse(listed.begin(), listed.end());
      EXPECT_EQ(listed, all) << limit << (descending ? " descending" : "");
    }
  }
}

}  // namespace
}  // namespace xce::client
