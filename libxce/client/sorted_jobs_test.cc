#include "libxce/client/sorted_jobs.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cerrno>
#include <utility>
#include <vector>

#include "model/json/json.h"

namespace xce::client {
namespace {

using Ids = std::vector<JobId>;
constexpr std::chrono::seconds kLong{60};

Job job_of(JobId id, const std::string& name = "") {
  Job job;
  job.id = id;
  job.spec.name = name;
  return job;
}

// Lists `jobs`, which are in the order of their ids, as controllers do: a few at a time.
ReadJobs reader(const std::vector<Job>& jobs, size_t rows = 3) {
  return [&jobs, rows](const JobFilter& filter, JobPage* out) {
    EXPECT_FALSE(filter.descending);
    out->revision = 9 + filter.after_id;
    for (const Job& job : jobs) {
      if (job.id <= filter.after_id) continue;
      if (out->jobs.size() == rows) {
        out->next_after_id = out->jobs.back().id;
        break;
      }
      out->jobs.push_back(job);
    }
    return 0;
  };
}

// The ids on all pages from that token on.
Ids walk(const ReadJobs& read, const char* by, bool descending, uint32_t limit,
         std::string token = "") {
  Ids ids;
  do {
    JobFilter filter;
    filter.descending = descending;
    filter.limit = limit;
    SortedPage out;
    EXPECT_EQ(sorted_jobs({by, token}, filter, kLong, read, &out), 0);
    EXPECT_LE(out.page.jobs.size(), limit);
    for (const Job& job : out.page.jobs) ids.push_back(job.id);
    token = out.next;
  } while (!token.empty());
  return ids;
}

TEST(SortedJobs, PagesHoldEveryJobOnce) {
  std::vector<Job> jobs;
  for (JobId id = 1; id <= 7; ++id) {
    Job job = job_of(id, std::string(1, static_cast<char>('g' - id % 3)));
    job.spec.priority = static_cast<int32_t>(id % 2) - 1;
    job.state = static_cast<JobState>(id % 4);
    if (id > 4) job.start_ms = 1000;
    jobs.push_back(job);
  }
  const ReadJobs read = reader(jobs);
  EXPECT_EQ(walk(read, "name", false, 2), (Ids{2, 5, 1, 4, 7, 3, 6}));
  EXPECT_EQ(walk(read, "name", true, 3), (Ids{6, 3, 7, 4, 1, 5, 2}));
  EXPECT_EQ(walk(read, "priority", false, 4), (Ids{2, 4, 6, 1, 3, 5, 7}));
  EXPECT_EQ(walk(read, "state", false, 7), (Ids{4, 1, 5, 2, 6, 3, 7}));
  EXPECT_EQ(walk(read, "start_time", false, 2), (Ids{5, 6, 7, 1, 2, 3, 4})) << "without one: last";
  EXPECT_EQ(walk(read, "start_time", true, 2), (Ids{7, 6, 5, 4, 3, 2, 1}));
}

TEST(SortedJobs, TellsOfAllThatMatch) {
  const std::vector<Job> jobs = {job_of(1), job_of(2), job_of(3), job_of(4)};
  JobFilter filter;
  filter.limit = 1;
  SortedPage out;
  ASSERT_EQ(sorted_jobs({"name", ""}, filter, kLong, reader(jobs), &out), 0);
  EXPECT_EQ(out.page.total, 4u);
  EXPECT_EQ(out.page.revision, 9u) << "of the first read: what changed later has changed";
}

// Tokens name a place: another process goes on where the first was, and jobs that end meanwhile
// move nothing.
TEST(SortedJobs, ATokenOutlivesItsProcess) {
  const std::vector<Job> before = {job_of(1, "n 1"), job_of(2, "n \xff"), job_of(3, "n\xff")};
  JobFilter filter;
  filter.limit = 2;
  SortedPage out;
  ASSERT_EQ(sorted_jobs({"name", ""}, filter, kLong, reader(before), &out), 0);
  // 1 and the token's own are gone, 4 is new.
  const std::vector<Job> after = {job_of(3, "n\xff"), job_of(4, "o")};
  EXPECT_EQ(walk(reader(after), "name", false, 2, out.next), (Ids{3, 4}));
  EXPECT_THROW(sorted_jobs({"user", out.next}, filter, kLong, reader(after), &out), BadRequest);
  filter.descending = true;
  EXPECT_THROW(sorted_jobs({"name", out.next}, filter, kLong, reader(after), &out), BadRequest);
}

TEST(SortedJobs, AnyNumberIsSorted) {
  constexpr JobId kJobs = 30000;
  std::vector<Job> jobs;
  std::vector<std::pair<int64_t, JobId>> order;
  for (JobId id = 1; id <= kJobs; ++id) {
    jobs.push_back(job_of(id));
    jobs.back().spec.priority = static_cast<int32_t>(id * 7919 % 1009);
    order.emplace_back(jobs.back().spec.priority, id);
  }
  std::sort(order.begin(), order.end());
  Ids expected;
  for (const auto& [priority, id] : order) expected.push_back(id);
  // In one piece: pages of pages would take their time.
  const ReadJobs read = [&jobs](const JobFilter&, JobPage* out) { return out->jobs = jobs, 0; };
  EXPECT_EQ(walk(read, "priority", false, 10000), expected);
  std::reverse(expected.begin(), expected.end());
  EXPECT_EQ(walk(read, "priority", true, 9999), expected);
}

TEST(SortedJobs, WhatTakesTooLongIsRefusedWithWhatToDo) {
  const std::vector<Job> jobs = {job_of(1), job_of(2), job_of(3), job_of(4)};
  SortedPage out;
  try {
    sorted_jobs({"name", ""}, {}, std::chrono::seconds(0), reader(jobs), &out);
    FAIL();
  } catch (const BadRequest& refusal) {
    EXPECT_NE(std::string(refusal.what()).find("filter by"), std::string::npos) << refusal.what();
  }
  const ReadJobs fails = [](const JobFilter&, JobPage*) { return -ETIMEDOUT; };
  EXPECT_EQ(sorted_jobs({"name", ""}, {}, kLong, fails, &out), -ETIMEDOUT);
}

}  // namespace
}  // namespace xce::client
