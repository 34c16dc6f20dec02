// What accounts, qualities of service and licences allow, and times before which jobs do not start.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "scheduler/policy/explain/estimate.h"
#include "scheduler/policy/policy_testutil.h"

namespace xce::sched {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

void charge(Story* s, JobId id, const std::string& account, const std::string& user = "ann") {
  Job& job = s->jobs.count(id) > 0 ? s->jobs[id] : s->job(id);
  job.spec.account = account;
  job.spec.user = user;
}

TEST(Quotas, OfAnAccountItsPartsAndItsUsers) {
  Story s;
  s.host("h1", 100);
  s.account("science", "", 1, Quota{3});
  s.account("physics", "", 1, Quota{}, "science");
  s.account("physics", "ann", 1, Quota{1});
  for (JobId id = 1; id <= 6; ++id) charge(&s, id, "physics", id <= 2 ? "ann" : "bob");
  charge(&s, 7, "other");
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(1, 3, 4, 7));
  EXPECT_EQ(s.reason(2),
            "user ann already runs as many jobs as one user is allowed in account 'physics' (1)");
  EXPECT_EQ(s.reason(5), "account 'science' already runs as many jobs as its limit allows (3)");
  EXPECT_EQ(s.why(5), Why::kAccountLimit);
  s.end(3);
  EXPECT_THAT(s.round(), ElementsAre(5));
}

TEST(Quotas, AJobWaitsWhileItsQueueExcludesItsAccount) {
  Story s;
  s.host("h1", 2);
  s.account("chem", "", 1, Quota{});  // "bio" has no record
  for (JobId id = 1; id <= 3; ++id) charge(&s, id, id == 2 ? "bio" : "chem");
  s.options(4, 1, [](JobOptions& o) { o.access_by_operator = true; }).spec.account = "chem";
  s.queue(s.jobs[1].spec.queue).allowed_accounts = {"bio"};
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(2, 4));
  EXPECT_THAT(s.reason(1), HasSubstr("does not accept account 'chem'"));
  s.end(2);
  s.queue(s.jobs[1].spec.queue).allowed_accounts.clear();
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(1));
}

TEST(Quotas, TasksSpreadOverAsManyHostsAsTheLimitsAllow) {
  for (const QuotaField field : {&Quota::max_nodes, &Quota::max_hosts}) {
    Story s;
    for (const char* const name : {"h1", "h2", "h3"}) s.host(name, 4);
    Quota quota;
    quota.*field = 2;
    s.account("physics", "", 1, quota);
    s.options(1, 1, [](JobOptions& o) { o.tasks = 3, o.spread = true; }).spec.account = "physics";
    s.tell();
    ASSERT_THAT(s.round(), ElementsAre(1));
    EXPECT_EQ(s.view.find(1)->footprint().size(), 2U);
  }
}

// Each host adds a GPU and memory, and an exclusive job takes all its CPUs.
void add_spreading_job(Story* s, JobId id, QuotaField field) {
  JobSpec& spec = s->options(id, 1, [](JobOptions& o) { o.tasks = 6, o.spread = true; }).spec;
  spec.account = "physics";
  spec.memory_mb = 100;
  spec.gres = std::vector<Gres>{{"gpu", 1}};
  spec.exclusive = field == &Quota::max_cpus;
}

TEST(Quotas, TasksSpreadOverAsManyHostsAsLimitsOnResourcesCover) {
  for (const auto& [field, per_host] : {std::pair<QuotaField, uint32_t>{&Quota::max_cpus, 4},
                                        {&Quota::max_gpus, 1},
                                        {&Quota::max_memory_mb, 100}}) {
    for (uint32_t covered = 1; covered <= 5; ++covered) {
      SCOPED_TRACE(testing::Message() << covered << " hosts of " << per_host);
      Story s;
      for (const char* const name : {"h1", "h2", "h3", "h4"}) s.host(name, 4, 1000, {{"gpu", 1}});
      Quota quota;
      quota.*field = covered * per_host;
      s.account("physics", "", 1, quota);
      add_spreading_job(&s, 1, field);
      s.tell();
      if (covered == 1) {  // too few for the tasks
        EXPECT_THAT(s.round(), IsEmpty());
        EXPECT_EQ(s.why(1), Why::kAccountLimit);
        continue;
      }
      ASSERT_THAT(s.round(), ElementsAre(1));
      EXPECT_EQ(s.view.find(1)->footprint().size(), std::min(covered, 4U));
    }
  }
}

TEST(Quotas, ASpreadingJobTakesWhatIsLeftOfALimitAndWaitsOnlyForHosts) {
  Story s;
  for (const char* const name : {"h1", "h2", "h3", "h4"}) s.host(name, 4, 1000, {{"gpu", 2}});
  Quota quota;
  quota.max_gpus = 3;
  s.account("physics", "", 1, quota);
  s.job(1).spec.gres = std::vector<Gres>{{"gpu", 1}};
  charge(&s, 1, "physics");
  s.job(2, 4).spec.nodes = 3;
  s.tell();
  ASSERT_THAT(s.round(), ElementsAre(1, 2));
  add_spreading_job(&s, 3, &Quota::max_gpus);
  s.tell(3);
  EXPECT_THAT(s.round(), IsEmpty());
  EXPECT_EQ(s.why(3), Why::kResources);
  EXPECT_THAT(s.reason(3), HasSubstr("; its limits allow at most 2 hosts"));
  s.end(2);
  ASSERT_THAT(s.round(), ElementsAre(3));
  EXPECT_EQ(s.view.find(3)->footprint().size(), 2U);
}

TEST(Quotas, AnOverdueSpreadingJobKeepsOnlyWhatItsFewestHostsCount) {
  Story s;
  for (const char* const name : {"h1", "h2", "h3", "h4"}) s.host(name, 4, 1000, {{"gpu", 2}});
  Quota quota;
  quota.max_gpus = 3;
  s.account("physics", "", 1, quota);
  JobSpec& wide = s.job(1, 3).spec;
  wide.nodes = 4;
  wide.time_limit_s = 86'400 * 30;
  s.tell();
  ASSERT_THAT(s.round(), ElementsAre(1));
  add_spreading_job(&s, 2, &Quota::max_gpus);
  s.tell(2);
  ASSERT_THAT(s.round(), IsEmpty());
  s.now_ms += 8 * 86'400'000;
  for (const JobId id : {3, 4}) {
    JobSpec& spec = s.job(id).spec;
    spec.gres = std::vector<Gres>{{"gpu", 1}};
    spec.time_limit_s = 60;
    charge(&s, id, "physics");
    s.tell(id);
  }
  EXPECT_THAT(s.round(), ElementsAre(3));
}

// Two large and four small hosts, of which other jobs hold the `busy` largest. Job 9 spreads.
void spread_on_unequal_hosts(Story* s, uint32_t busy, uint32_t tasks, uint32_t max_cpus) {
  for (JobId id = 1; id <= 6; ++id) {
    const uint32_t cpus = id <= 2 ? 32 : 8;
    s->host("h" + std::to_string(id), cpus);
    if (id <= busy) s->job(id, cpus);
  }
  Quota quota;
  quota.max_cpus = max_cpus;
  s->account("physics", "", 1, quota);
  s->tell();
  ASSERT_EQ(s->round().size(), busy);
  JobSpec& spec = s->options(9, 1, [=](JobOptions& o) { o.tasks = tasks, o.spread = true; }).spec;
  spec.account = "physics";
  spec.exclusive = true;
  s->tell(9);
}

TEST(Quotas, ASpreadingJobEndsWithASmallHostIfItsLimitCoversNoLargeOne) {
  Story s;
  spread_on_unequal_hosts(&s, 0, 40, 40);
  ASSERT_THAT(s.round(), ElementsAre(9));
  EXPECT_EQ(s.view.find(9)->footprint().size(), 2U);
}

TEST(Quotas, ASpreadingJobTakesMoreSmallHostsWhileTheLargeOnesAreBusy) {
  Story s;
  spread_on_unequal_hosts(&s, 2, 32, 40);
  ASSERT_THAT(s.round(), ElementsAre(9));
  EXPECT_EQ(s.view.find(9)->footprint().size(), 4U);
}

TEST(Quotas, ASpreadingJobWaitsForResourcesIfItsLimitCoversSmallHosts) {
  Story s;
  spread_on_unequal_hosts(&s, 6, 16, 16);
  ASSERT_THAT(s.round(), IsEmpty());
  EXPECT_EQ(s.why(9), Why::kResources);
}

TEST(Quotas, LicensesAreKeptForASpreadingJobThatFitsOnSmallHosts) {
  Story s;
  s.license("matlab", 2);
  for (JobId id = 1; id <= 6; ++id) s.host("h" + std::to_string(id), id <= 2 ? 32 : 8);
  Quota quota;
  quota.max_cpus = 40;
  s.account("physics", "", 1, quota);
  const auto one = [](JobOptions& o) { o.licenses = {{"matlab", 1}}; };
  const auto both = [](JobOptions& o) {
    o.licenses = {{"matlab", 2}}, o.tasks = 32, o.spread = true;
  };
  s.options(1, 30, one).spec.time_limit_s = 100;
  s.job(2, 30).spec.time_limit_s = 100;
  s.tell();
  ASSERT_THAT(s.round(), ElementsAre(1, 2));
  s.options(3, 1, both).spec.exclusive = true;
  s.jobs[3].spec.time_limit_s = 100;
  charge(&s, 3, "physics");
  s.options(4, 1, one).spec.time_limit_s = 200;
  for (const JobId id : {3, 4}) s.tell(id);
  EXPECT_THAT(s.round(), IsEmpty());
}

TEST(Quotas, ExclusiveRacksDoNotLiftALimitOnHosts) {
  Story s;
  for (const char* const name : {"h1", "h2", "h3"}) s.host(name, 4);
  s.queue("default").max_nodes = 2;
  s.options(1, 1, [](JobOptions& o) { o.tasks = 9, o.exclusive_racks = true; });
  s.tell();
  EXPECT_EQ(s.reason(1), "a job may have at most 2 hosts in queue 'default'");
  s.options(2, 1, [](JobOptions& o) { o.max_nodes = 3, o.exclusive_racks = true; });
  s.tell(2);
  ASSERT_THAT(s.round(), ElementsAre(2));
  EXPECT_EQ(s.view.find(2)->allocs.size(), 2U);
}

TEST(Quotas, OneJobsLimitOnHostsDoesNotKeepAnEqualJobWaiting) {
  Story s;
  for (const char* const name : {"h1", "h2", "h3"}) s.host(name, 4);
  s.queue("default").max_nodes = 2;
  Quota quota;
  quota.max_nodes = 1;
  s.account("physics", "", 1, quota);
  for (const JobId id : {1, 2}) s.options(id, 1, [](JobOptions& o) { o.tasks = 8; });
  s.options(3, 1, [](JobOptions& o) { o.tasks = 9; });
  charge(&s, 1, "physics");
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(2));
  EXPECT_EQ(s.why(1), Why::kAccountLimit);
  EXPECT_EQ(s.reason(3), "a job may have at most 2 hosts in queue 'default'");
}

TEST(Quotas, AnAccountThatMovesTakesItsJobsWithIt) {
  Story s;
  s.host("h1", 100);
  s.account("physics");
  charge(&s, 1, "physics");
  s.tell();
  s.round();
  s.account("science", "", 1, Quota{1});
  s.account("physics", "", 1, Quota{}, "science");
  charge(&s, 2, "physics");
  s.tell(2);
  EXPECT_THAT(s.round(), IsEmpty());
  s.end(1);
  EXPECT_THAT(s.round(), ElementsAre(2));
}

TEST(Quotas, OfAQosCountCpusAndGpus) {
  Story s;
  s.host("h1", 100, 1000, {{"gpu:a100", 8}});
  Policy policy;
  policy.kind = PolicyKind::kQos;
  policy.qos.name = "high";
  policy.qos.priority = 5;
  policy.qos.all.max_cpus = 10;
  policy.qos.each_user.max_gpus = 2;
  s.put(policy);
  const auto high = [](JobOptions& o) { o.qos = "high"; };
  s.job(1);
  s.options(2, 6, high);
  s.options(3, 6, high);
  s.options(4, 1, high).spec.gres = {{"gpu", 2}};
  s.options(5, 1, high).spec.gres = {{"gpu", 1}};
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(2, 4, 1));  // by the priority of the QOS
  EXPECT_EQ(s.reason(3),
            "QOS 'high' cannot get as many cpus as this job needs: 6 requested, 7 in use, and the "
            "limit is 10");
  EXPECT_EQ(s.reason(5),
            "user ann already uses as many gpus as one user is allowed in QOS 'high' (2)");
  EXPECT_EQ(s.why(5), Why::kQosLimit);
}

TEST(Quotas, ReasonsStateTheRequest) {
  Story s;
  s.host("h1", 100, 1000, {{"gpu", 8}});
  Policy policy;
  policy.kind = PolicyKind::kQos;
  policy.qos.name = "high";
  policy.qos.all.max_memory_mb = 500;
  policy.qos.each_user.max_gpus = 6;
  s.put(policy);
  const auto high = [](JobOptions& o) { o.qos = "high"; };
  s.options(1, 1, high).spec.gres = {{"gpu", 3}};
  s.options(2, 1, high).spec.gres = {{"gpu", 4}};
  s.options(3, 1, high).spec.memory_mb = 600;
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(1));
  EXPECT_EQ(s.reason(2),
            "user ann can use only as many gpus as one user is allowed in QOS 'high': 4 requested, "
            "3 in use, and the limit is 6");
  EXPECT_EQ(s.reason(3),
            "with this job added, running jobs would exceed the limit of mem=500M for QOS 'high' "
            "(600M requested)");
}

TEST(Licenses, AreTakenOnceAndGivenBack) {
  Story s;
  s.host("h1", 100);
  s.license("matlab", 5, 2);
  const auto two = [](JobOptions& o) { o.licenses = {{"matlab", 2}}; };
  s.options(1, 1, two);
  s.options(2, 1, two);
  s.job(3);
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(1, 3));
  EXPECT_EQ(s.reason(2), "waiting for 2 licenses of matlab: 1 of 3 is free");
  EXPECT_EQ(s.why(2), Why::kLicense);
  s.license("matlab", 5);  // elsewhere they are free again
  EXPECT_THAT(s.round(), ElementsAre(2));
  s.end(1);
  s.end(2);
  EXPECT_EQ(s.view.hosts().licenses().free.gres_count("matlab"), 5u);
}

// Who needs many is not passed by those who need few, as far as time limits tell.
TEST(Licenses, ThoseOfTheFirstInLineAreKept) {
  Story s;
  s.host("h1", 100);
  s.license("matlab", 2);
  const auto one = [](JobOptions& o) { o.licenses = {{"matlab", 1}}; };
  const auto both = [](JobOptions& o) { o.licenses = {{"matlab", 2}}; };
  s.options(1, 1, one).spec.time_limit_s = 100;
  s.options(2, 1, both).spec.time_limit_s = 100;
  s.options(3, 1, one).spec.time_limit_s = 200;
  s.options(4, 1, one).spec.time_limit_s = 100;
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(1, 4));
  s.end(1);
  s.end(4);
  EXPECT_THAT(s.round(), ElementsAre(2));
}

TEST(Begin, NotBeforeTheTimeThatWasAskedFor) {
  Story s;
  s.host("h1", 8);
  s.now_ms = 1'796'034'840'000;  // 2026-11-30 10:34 UTC
  run_pass(&s.view, s.now_ms);
  const int64_t begin_ms = s.now_ms + 600'000;
  s.options(1, 1, [&](JobOptions& o) { o.begin_ms = begin_ms; });
  s.tell();
  EXPECT_THAT(s.round(), IsEmpty());
  EXPECT_EQ(s.reason(1), "starts at 10:44 UTC or later, as requested");
  EXPECT_EQ(s.why(1), Why::kBegin);
  const auto starts = estimate_starts(gather_outlook(s.view, s.now_ms, {}), {});
  ASSERT_EQ(starts.size(), 1u);
  EXPECT_EQ(starts[0].start_ms, begin_ms);
  s.now_ms = begin_ms;
  EXPECT_THAT(s.round(), ElementsAre(1));
}

TEST(ReservationByName, IsWhereAndWhenTheJobRuns) {
  Story s;
  s.host("h1", 8);
  s.host("h2", 1);
  run_pass(&s.view, s.now_ms);
  Reservation exam;
  exam.name = "exam";
  exam.hosts = {"h1"};
  exam.accounts = {"school"};
  exam.start_ms = s.now_ms + 100'000;
  exam.end_ms = s.now_ms + 500'000;
  exam.modify_index = ++s.revision;
  s.account("school");
  s.view.put_reservation(exam);
  s.options(1, 1, [](JobOptions& o) { o.reservation = "exam"; }).spec.account = "school";
  s.options(2, 1, [](JobOptions& o) { o.reservation = "gone"; });
  s.tell();
  EXPECT_THAT(s.round(), IsEmpty());
  EXPECT_THAT(s.reason(1), HasSubstr("reservation 'exam' begins at"));
  EXPECT_EQ(s.reason(2), "reservation 'gone' no longer exists");
  s.now_ms = exam.start_ms;
  EXPECT_THAT(s.round(), ElementsAre(1));
  EXPECT_EQ(s.host_of(1), "h1");
}

}  // namespace
}  // namespace xce::sched
