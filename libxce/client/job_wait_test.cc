// xcecli_jobwait against scripted controllers.
#include <atomic>
#include <cerrno>
#include <future>

#include "gtest/gtest.h"
#include "libxce/client/testing/client_fixture.h"
#include "xce/convenience.h"

namespace xce::client {
namespace {

// What the wait returned, and the state of the job that it gave; -1: none.
std::pair<int, int> wait_for(xcecli_ctx_t ctx, int timeout_ms) {
  xce_job_page_t* page = nullptr;
  const int rc = xcecli_jobwait(ctx, 42, timeout_ms, &page);
  const int state = page == nullptr ? -1 : static_cast<int>(page->jobs[0].state);
  xce_free_job_page(page);
  return {rc, state};
}

class JobWait : public testing::Test {
 protected:
  Answer answer(const Seen& seen) const {
    Answer out;
    if (seen.which == Which::JOB_INFO) out.job_state = state_;
    return out;
  }
  std::atomic<uint16_t> state_{XCE_JOB_RUNNING};
};

TEST_F(JobWait, IsToldOfTheEndAndAsksNoMoreThanThat) {
  MockMaster master([this](const Seen& seen) {
    Answer out = answer(seen);
    if (seen.which == Which::JOB_INFO) state_ = XCE_JOB_FAILED;  // after the first look
    return out;
  });
  Client client({master.port()});
  ASSERT_EQ(xcecli_start(client), 0);
  auto waited = std::async(std::launch::async, [&] { return wait_for(client, -1); });
  ASSERT_TRUE(master.wait_for(Which::JOB_INFO, 1));
  master.push_removed(9, 42);
  EXPECT_EQ(waited.get(), std::pair(0, int{XCE_JOB_FAILED}));
  EXPECT_EQ(master.count(Which::JOB_INFO), 2);
}

TEST_F(JobWait, GoesOnAtTheNextPrimary) {
  MockMaster second([this](const Seen& seen) { return answer(seen); });
  MockMaster first([this](const Seen& seen) { return answer(seen); });
  Client client({first.port(), second.port()});
  ASSERT_EQ(xcecli_start(client), 0);
  auto waited = std::async(std::launch::async, [&] { return wait_for(client, -1); });
  ASSERT_TRUE(first.wait_for(Which::JOB_INFO, 1));
  state_ = XCE_JOB_COMPLETED;
  first.kill();
  EXPECT_EQ(waited.get(), std::pair(0, int{XCE_JOB_COMPLETED}));
}

TEST_F(JobWait, EndsWithItsTimeAndWithItsContext) {
  MockMaster master([this](const Seen& seen) { return answer(seen); });
  Client client({master.port()});
  ASSERT_EQ(xcecli_start(client), 0);
  EXPECT_EQ(wait_for(client, 0), std::pair(-ETIMEDOUT, -1));
  const size_t before = master.count(Which::JOB_INFO);
  auto waited = std::async(std::launch::async, [&] { return wait_for(client, -1); });
  ASSERT_TRUE(master.wait_for(Which::JOB_INFO, before + 1));
  xcecli_stop(client);
  EXPECT_EQ(waited.get(), std::pair(-ECANCELED, -1));
  EXPECT_EQ(wait_for(client, -1), std::pair(-ECANCELED, -1));
}

}  // namespace
}  // namespace xce::client
