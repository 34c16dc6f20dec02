#include "controller/state/tables/job_pool.h"

#include <gtest/gtest.h>

#include <memory>
#include <utility>
#include <vector>

namespace xce::state {
namespace {

TEST(JobPool, KeepsRecordsInPlaceAndReusesAndFreesTheirMemory) {
  const auto body = std::make_shared<const JobBody>();
  {
    JobPool pool;
    const auto make = [&](JobId id) {
      Job job;
      job.id = id;
      job.spec.body = body;
      return pool.make(std::move(job));
    };
    std::vector<Job*> jobs(1000);
    for (JobId id = 0; id < jobs.size(); ++id) jobs[id] = make(id);
    const size_t blocks = pool.blocks();
    for (JobId id = 0; id < jobs.size(); id += 3) pool.release(jobs[id]);
    for (JobId id = 0; id < jobs.size(); id += 3) jobs[id] = make(id);
    EXPECT_EQ(pool.blocks(), blocks);
    for (JobId id = 0; id < jobs.size(); ++id) EXPECT_EQ(jobs[id]->id, id);
    for (JobId id = 1; id < jobs.size(); ++id) pool.release(jobs[id]);
    EXPECT_EQ(pool.blocks(), 1u);
    EXPECT_EQ(body.use_count(), 2);
  }
  EXPECT_EQ(body.use_count(), 1);
}

}  // namespace
}  // namespace xce::state
