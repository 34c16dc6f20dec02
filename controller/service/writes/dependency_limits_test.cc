// Requests with long lists of dependencies, through a controller's port.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "controller/service/testing/fake_replica.h"
#include "controller/service/testing/test_client.h"
#include "model/wire/codec.h"
#include "xce/errnox.h"

namespace xce::service::testing {
namespace {

using ::testing::HasSubstr;

JobSpec waiting_for(size_t dependencies, DependencyKind kind = DependencyKind::kAfterOk) {
  JobSpec spec;
  spec.body = std::make_shared<const JobBody>(JobBody{"", {"true"}, {}});
  spec.dependencies = std::vector<Dependency>(dependencies, Dependency{kind, 1});
  return spec;
}

JobControl giving(JobId id, size_t dependencies) {
  JobControl control;
  control.ids = {id};
  control.action = JobAction::kModify;
  control.modify.dependencies = waiting_for(dependencies).dependencies;
  control.modify_mask = bit_of(JobChange::dependencies);
  return control;
}

class DependencyLimits : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_EQ(root_.hello(Role::kUser, "", "root", 0), 0);
    ASSERT_EQ(write(waiting_for(0)), 0) << message_;
  }

  int write(const Op& op) {
    const auto answer = root_.call([&](wire::Request::Builder request) {
      request.setOpSeq(++writes_);
      request.setLowestUnanswered(writes_);
      wire::write_op(op, request.initOp());
    });
    message_ = answer->reply().getMessage().cStr();
    return answer->reply().getStatus();
  }

  Harness harness_;
  TestClient root_{harness_.port()};
  std::string message_;  // of the latest write
  uint64_t writes_ = 0;
};

TEST_F(DependencyLimits, AJobHasAtMost100000) {
  EXPECT_EQ(write(waiting_for(1024)), 0) << message_;
  EXPECT_EQ(write(giving(2, 1025)), 0) << message_;
  EXPECT_EQ(write(waiting_for(100'000)), 0) << message_;
  EXPECT_EQ(write(waiting_for(100'001)), E_XCE_INVALID);
  EXPECT_THAT(message_, HasSubstr("at most 100000"));
}

TEST_F(DependencyLimits, LongListsAreNotMultipliedWithoutBound) {
  EXPECT_EQ(write(waiting_for(1025, DependencyKind::kAfterCorr)), E_XCE_INVALID);
  EXPECT_THAT(message_, HasSubstr("1024 aftercorr"));
  JobSpec array = waiting_for(50'000);
  for (uint32_t index = 0; index < 201; ++index) array.array.push_back(index);
  EXPECT_EQ(write(array), E_XCE_INVALID);
  EXPECT_THAT(message_, HasSubstr("at most 200 jobs or array tasks"));
  JobSpec large;
  large.body =
      std::make_shared<const JobBody>(JobBody{"#!/bin/sh\n" + std::string(2'800'000, '#'), {}, {}});
  ASSERT_EQ(write(large), 0) << message_;
  EXPECT_EQ(write(giving(2, 100'000)), E_XCE_INVALID);
  EXPECT_THAT(message_, HasSubstr("job 2 would be too large"));
}

TEST_F(DependencyLimits, PagesOfJobsWithLongListsFitAFrame) {
  for (int i = 0; i < 3; ++i) ASSERT_EQ(write(waiting_for(100'000)), 0) << message_;
  size_t jobs = 0;
  JobId after = 0;
  do {
    const auto answer = root_.call([after](wire::Request::Builder request) {
      request.initOp().initJobList().setAfterId(after);
    });
    ASSERT_EQ(answer->reply().getStatus(), 0);
    const auto page = answer->reply().getBody().getJobs();
    jobs += page.getJobs().size();
    after = page.getNextAfterId();
  } while (after != 0);
  EXPECT_EQ(jobs, 4U);
}

}  // namespace
}  // namespace xce::service::testing
