#include <atomic>
#include <string>

#include "common/base/version.h"
#include "gtest/gtest.h"
#include "libxce/client/implicit_fields.h"
#include "libxce/client/operations.h"
#include "libxce/client/testing/client_fixture.h"
#include "model/meanings/queue_changes.h"

namespace xce::client {
namespace {

MockMaster::Script primary_of_release(const char* release) {
  return [release](const Seen&) {
    Answer answer;
    answer.release = release;
    return answer;
  };
}

// A primary of this release that refuses requests with resource limits.
MockMaster::Script refusing_primary_of_cluster(const std::string& version) {
  return [version](const Seen& seen) {
    Answer answer = status(seen.has_resource_limits ? E_XCE_INVALID : 0);
    answer.release = kRelease;
    answer.cluster_version = version;
    return answer;
  };
}

JobSpec plain_sbatch_job(const char* image = "") {
  JobOptions options;
  options.slurm = options.create_output_dirs = options.fill_hosts = options.whole_hosts = true;
  options.resource_limits = "CORE=0";
  options.container_image = image;
  JobSpec spec;
  spec.options = std::move(options);
  return spec;
}

TEST(OlderRelease, RefusesAnOptionThatThePrimaryWouldIgnore) {
  MockMaster primary(primary_of_release("0.3.1"));
  Client client({primary.port()});
  ASSERT_EQ(xcecli_start(client), 0);
  EXPECT_EQ(write(client, plain_sbatch_job("/a.sif")), -E_XCE_INVALID);
  EXPECT_EQ(error().outcome, XCE_NOT_APPLIED);
  EXPECT_STREQ(error().message,
               "'container_image' requires release 0.4, but the primary controller runs release "
               "0.3.1; upgrade all controllers, then try again");
  EXPECT_EQ(primary.count(Which::JOB_SUBMIT), 0U);
}

TEST(OlderRelease, ChangesAQosOfRelease04UnlessItPreempts) {
  MockMaster primary(primary_of_release("0.4.0"));
  Client client({primary.port()});
  ASSERT_EQ(xcecli_start(client), 0);
  PolicyControl control;
  control.complete = control.with_preemption = true;
  control.policy.kind = PolicyKind::kQos;
  EXPECT_GE(write(client, control), 0);
  control.policy.qos.preempts = {"low"};
  EXPECT_EQ(write(client, control), -E_XCE_INVALID);
  EXPECT_EQ(primary.count(Which::POLICY_CTRL), 1U);
}

TEST(OlderRelease, RefusesReadsThatAreTooNew) {
  MockMaster primary(primary_of_release("0.4.0"));
  Client client({primary.port()});
  ASSERT_EQ(xcecli_start(client), 0);
  WorkloadPage sums;
  EXPECT_EQ(workload(client, &sums), -E_XCE_INVALID);
  LedgerPage usage;
  EXPECT_EQ(ledger(client, {}, &usage), -E_XCE_INVALID);
  JobFilter filter;
  filter.submitted_until_ms = 1;
  JobPage page;
  EXPECT_EQ(jobs(client, filter, &page), -E_XCE_INVALID);
  set_implicit(client, kImplicitSubmitBound, true);
  EXPECT_EQ(jobs(client, filter, &page), 0);
}

TEST(OlderRelease, SendsEverythingToAPrimaryThatKnowsItOrNamesNoRelease) {
  for (const char* release : {"0.4.0", "", "test"}) {
    MockMaster primary(primary_of_release(release));
    Client client({primary.port()});
    ASSERT_EQ(xcecli_start(client), 0);
    ASSERT_EQ(write(client, plain_sbatch_job("/a.sif")), 0) << release;
    EXPECT_TRUE(primary.seen().back().has_resource_limits) << release;
  }
}

TEST(OlderRelease, LeavesOutImplicitFieldsUnlessTheyWereRequested) {
  MockMaster primary(primary_of_release("0.3.0"));
  Client client({primary.port()});
  ASSERT_EQ(xcecli_start(client), 0);
  ASSERT_EQ(write(client, plain_sbatch_job()), 0) << error().message;
  EXPECT_FALSE(primary.seen().back().has_resource_limits);
  set_implicit(client, kImplicitLimits, false);
  EXPECT_EQ(write(client, plain_sbatch_job()), -E_XCE_INVALID);
}

TEST(OlderRelease, KeepsTheOutcomeOpenWhenAnEarlierPrimaryGotTheWrite) {
  std::atomic<bool> cut{false};
  MockMaster primary([&cut](const Seen& seen) {
    if (seen.which == Which::JOB_SUBMIT && !cut.exchange(true)) return act(Answer::Do::kCut);
    Answer answer;
    answer.release = cut ? "0.3.0" : kRelease;
    return answer;
  });
  Client client({primary.port()});
  ASSERT_EQ(xcecli_start(client), 0);
  EXPECT_EQ(write(client, plain_sbatch_job("/a.sif")), -E_XCE_INVALID);
  EXPECT_EQ(error().outcome, XCE_OUTCOME_MAYBE);
  EXPECT_EQ(primary.count(Which::JOB_SUBMIT), 1U);
}

TEST(OlderRelease, ResendsWithoutImplicitFieldsWhileTheClusterVersionIsOlder) {
  MockMaster primary(refusing_primary_of_cluster("0.3"));
  Client client({primary.port()});
  ASSERT_EQ(xcecli_start(client), 0);
  EXPECT_EQ(write(client, plain_sbatch_job()), 0) << error().message;
  EXPECT_EQ(primary.count(Which::JOB_SUBMIT), 2U);
}

TEST(OlderRelease, ResendsAQueueChangeWithoutTheSettingsThatTheClusterLacks) {
  MockMaster primary([](const Seen& seen) {
    Answer answer = status((seen.queue_mask & ~queue_changes_at(6)) != 0 ? E_XCE_INVALID : 0);
    answer.release = kRelease;
    answer.cluster_version = "0.6";
    return answer;
  });
  Client client({primary.port()});
  ASSERT_EQ(xcecli_start(client), 0);
  QueueControl control{QueueAction::kUpdate, {}, kAllChanges<QueueChange>};
  EXPECT_GE(write(client, control), 0) << error().message;
  EXPECT_EQ(primary.seen().back().queue_mask, queue_changes_at(6));
  control.mask = bit_of(QueueChange::preempt_notice_s) | bit_of(QueueChange::max_time_s);
  EXPECT_EQ(write(client, control), -E_XCE_INVALID) << "GraceTime=0 must not be ignored";
  control.mask = bit_of(QueueChange::exclusive);  // an empty mask would name the first settings
  EXPECT_EQ(write(client, control), -E_XCE_INVALID);
}

TEST(OlderRelease, DoesNotResendWhenTheClusterKnowsTheFields) {
  MockMaster primary(refusing_primary_of_cluster("0.4"));
  Client client({primary.port()});
  ASSERT_EQ(xcecli_start(client), 0);
  EXPECT_EQ(write(client, plain_sbatch_job()), -E_XCE_INVALID);
  EXPECT_EQ(primary.count(Which::JOB_SUBMIT), 1U);
}

}  // namespace
}  // namespace xce::client
