// Reservations: what is kept for some, what others may use of it until then, and what they are
// told.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "scheduler/policy/explain/estimate.h"
#include "scheduler/policy/policy_testutil.h"

namespace xce::sched {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class ReservationTest : public testing::Test {
 protected:
  // From now on, in seconds.
  void reserve(std::vector<std::string> hosts, int64_t from_s, int64_t until_s, uint32_t cpus = 0) {
    Reservation r;
    r.name = "exam";
    r.hosts = std::move(hosts);
    r.start_ms = s.now_ms + from_s * 1000;
    r.end_ms = s.now_ms + until_s * 1000;
    r.users = {"bob"};
    r.queues = {"lab"};
    r.cpus = cpus;
    r.modify_index = ++s.revision;
    s.view.put_reservation(r);
  }
  Job& job(JobId id, uint32_t limit_s, const std::string& user = "ann", uint32_t cpus = 1) {
    Job& job = s.job(id, cpus);
    job.spec.user = user;
    job.spec.time_limit_s = limit_s;
    return job;
  }
  Story s;
};

TEST_F(ReservationTest, OthersStartThereOnlyWhenTheyEndBefore) {
  s.host("h1", 8);
  reserve({"h1"}, 100, 200);
  job(1, 100);
  job(2, 101);
  job(3, 0);
  job(4, 0, "bob");
  job(5, 0).spec.queue = "lab";
  s.tell();
  EXPECT_THAT(s.round(), testing::UnorderedElementsAre(1, 4, 5));
  EXPECT_THAT(s.reason(2), HasSubstr("(reservation 'exam'); a shorter time limit"));
}

TEST_F(ReservationTest, AllPartsOfAJobMustBeInItsQueues) {
  for (const char* const name : {"h1", "h2"}) s.host(name, 8);
  s.queue("lab");
  s.tell_queues();
  reserve({"h1", "h2"}, 0, 200);
  for (const JobId id : {1, 2}) {
    JobOptions options;
    options.parts.resize(2);
    options.parts[0].queue = "lab";
    options.parts[1].queue = id == 1 ? "default" : "lab";
    JobSpec& spec = job(id, 10).spec;
    spec.queue = "lab";
    spec.nodes = 2;
    spec.options = std::move(options);
  }
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(2));
}

TEST_F(ReservationTest, WhileItIsInForceOthersHaveOtherHosts) {
  s.host("h1", 8);
  s.host("h2", 1);
  reserve({"h1"}, 0, 200);
  job(1, 1);
  job(2, 1);
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(1));
  EXPECT_EQ(s.host_of(1), "h2");
  EXPECT_EQ(first_startable(&s.view, s.now_ms), 0u);  // a standby does not take that for idleness
  EXPECT_THAT(s.reason(2), HasSubstr("free hosts are reserved for others until"));
  s.now_ms = 1'000'000 + 200'000;
  EXPECT_THAT(s.round(), ElementsAre(2));
  EXPECT_EQ(s.host_of(2), "h1");
}

TEST_F(ReservationTest, GoesWhenItIsTakenBackAndComesWithTheState) {
  s.host("h1", 8);
  reserve({"h1"}, 0, 200);
  job(1, 1);
  s.tell();
  EXPECT_THAT(s.round(), IsEmpty());
  s.view.begin_retake();
  s.host("h1", 8);
  s.tell();
  s.view.remove_reservation("exam", ++s.revision);
  s.revision -= 2;  // its row was read before that
  reserve({"h1"}, 0, 200);
  s.revision += 2;
  s.view.end_retake();
  EXPECT_THAT(s.round(), ElementsAre(1));
  job(2, 1);
  s.tell(2);
  reserve({"h1"}, 0, 200);
  EXPECT_THAT(s.round(), IsEmpty());
  s.view.begin_retake();
  s.host("h1", 8);
  s.tell();
  s.view.end_retake();  // not among what was told
  EXPECT_THAT(s.round(), ElementsAre(2));
}

TEST_F(ReservationTest, ThatMovesFreesItsOldHosts) {
  s.host("h1", 1);
  reserve({"h1"}, 0, 200);
  reserve({"h2"}, 0, 200);
  s.host("h2", 1);
  job(1, 1);
  job(2, 1);
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(1));
  EXPECT_EQ(s.host_of(1), "h1");
}

TEST_F(ReservationTest, OfCpusLeavesTheRestToOthers) {
  s.host("h1", 8);
  reserve({"h1"}, 0, 200, 5);
  job(1, 0, "ann", 2);
  job(2, 0, "ann", 2);
  job(3, 0, "ann", 1);
  job(4, 200, "bob", 5);
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(1, 4, 3));  // the shorter one backfills first
}

class ReservationBackfillTest : public ReservationTest,
                                public testing::WithParamInterface<Backfill> {};
INSTANTIATE_TEST_SUITE_P(Each, ReservationBackfillTest,
                         testing::Values(Backfill::kEasy, Backfill::kShortest,
                                         Backfill::kConservative));

// The head of the line has its place after the reservation; a shorter one goes before it.
TEST_P(ReservationBackfillTest, TheHeadOfTheLineIsPlannedAroundIt) {
  s.host("h1", 4);
  reserve({"h1"}, 100, 200);
  job(1, 150, "ann", 4);
  job(2, 90, "ann", 4);
  s.tell();
  PassOptions limits;
  limits.backfill = GetParam();
  EXPECT_THAT(s.round(limits), ElementsAre(2));
  const auto estimates = estimate_starts(gather_outlook(s.view, s.now_ms, {}), {});
  ASSERT_EQ(estimates.size(), 1u);
  EXPECT_EQ(estimates[0].start_ms, s.now_ms + 200'000);
  s.now_ms += 90'000;
  s.end(2);
  EXPECT_THAT(s.round(limits), IsEmpty());
  s.now_ms += 110'000;
  EXPECT_THAT(s.round(limits), ElementsAre(1));
}

TEST_F(ReservationTest, NobodyIsPushedOutForAJobThatMayNotStartThere) {
  s.host("h1", 1);
  s.queue("default").preemptible = true;
  s.queue("high").priority = 5;
  job(1, 0);
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(1));
  reserve({"h1"}, 0, 200);
  job(2, 0).spec.queue = "high";
  s.tell(2);
  EXPECT_TRUE(run_pass(&s.view, s.now_ms).evictions.empty());
  job(3, 100, "bob").spec.queue = "high";
  s.tell(3);
  EXPECT_EQ(run_pass(&s.view, s.now_ms).evictions.size(), 1u);
}

TEST_F(ReservationTest, AJobThatFitsNoGapDoesNotBlockOthers) {
  Reservation hourly{"check", {}, 0, s.now_ms - 200'000, s.now_ms - 100'000};
  hourly.all_hosts = hourly.maintenance = true;
  hourly.repeat = Repetition::kHourly;
  s.view.put_reservation(hourly);
  s.host("h1", 4);
  job(1, 3600, "ann", 4);
  job(2, 60);
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(2));
  EXPECT_THAT(s.reason(1), HasSubstr("reserved for maintenance"));
}

TEST_P(ReservationBackfillTest, AHostDrainsForAJobThatFitsItsGaps) {
  for (const uint32_t tasks : {0, 12}) {
    Story site;
    Reservation daily{"exam", {"h1"}, 0, site.now_ms, site.now_ms + 100'000};
    daily.users = {"bob"};
    daily.cpus = 2;
    daily.repeat = Repetition::kDaily;
    site.view.put_reservation(daily);
    site.host("h1", 16);
    site.job(1, 8);
    site.options(2, tasks == 0 ? 12 : 1, [tasks](JobOptions& asked) { asked.tasks = tasks; });
    site.job(3);
    site.tell();
    PassOptions limits;
    limits.backfill = GetParam();
    EXPECT_THAT(site.round(limits), ElementsAre(1)) << tasks;
  }
}

TEST_P(ReservationBackfillTest, NoHostDrainsForAJobThatFitsNoCommonGap) {
  for (const int half : {0, 1}) {
    const std::string name = half == 0 ? "h1" : "h2";
    const int64_t from_ms = s.now_ms + half * 43'200'000;
    Reservation daily{name, {name}, 0, from_ms, from_ms + 43'200'000};
    daily.users = {"bob"};
    daily.repeat = Repetition::kDaily;
    s.view.put_reservation(daily);
    s.host(name, 4);
  }
  job(1, 0, "bob");
  job(2, 60, "ann", 4).spec.nodes = 2;
  job(3, 0, "bob");
  s.tell();
  PassOptions limits;
  limits.backfill = GetParam();
  EXPECT_THAT(s.round(limits), ElementsAre(1, 3));
}

TEST_P(ReservationBackfillTest, NoHostDrainsForAGapThatEndsBeforeTheRunningJobs) {
  Reservation hourly{"check", {"h1"}, 0, s.now_ms + 20'000'000, s.now_ms + 20'100'000};
  hourly.users = {"bob"};
  hourly.repeat = Repetition::kHourly;
  s.view.put_reservation(hourly);
  s.host("h1", 4);
  job(1, 15'000);
  job(2, 10'000, "ann", 4);
  job(3, 16'000);
  s.tell();
  PassOptions limits;
  limits.backfill = GetParam();
  EXPECT_THAT(s.round(limits), ElementsAre(1, 3));
}

TEST_F(ReservationTest, FollowsTheAccountTree) {
  s.host("h1", 4);
  Reservation ours{"ours", {"h1"}, 0, s.now_ms, s.now_ms + 100'000};
  ours.accounts = {"dept"};
  ours.denied_accounts = {"guests"};
  s.view.put_reservation(ours);
  s.account("dept");
  s.account("group", "", 1, {}, "dept");
  s.account("guests", "", 1, {}, "dept");
  job(1, 10).spec.account = "group";
  job(2, 10).spec.account = "guests";
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(1));
}

}  // namespace
}  // namespace xce::sched
