// Reservations: who may make them, and what they keep others from.
#include <gmock/gmock.h>

#include "controller/state/testing/state_testutil.h"
#include "model/types/reservation.h"

namespace xce::state {
namespace {

ReservationControl make(const std::string& name, std::vector<std::string> hosts, int64_t start_ms,
                        int64_t end_ms, std::vector<std::string> users, uint32_t cpus = 0) {
  ReservationControl control;
  control.reservation.name = name;
  control.reservation.hosts = std::move(hosts);
  control.reservation.start_ms = start_ms;
  control.reservation.end_ms = end_ms;
  control.reservation.users = std::move(users);
  control.reservation.cpus = cpus;
  return control;
}

ReservationControl removal(const std::string& name) {
  ReservationControl control;
  control.action = ReservationAction::kRemove;
  control.reservation.name = name;
  return control;
}

class Reservations : public testing::Test {
 protected:
  explicit Reservations(Compatibility compatibility = tested_compatibility())
      : c(since(kFirstVersion), compatibility) {
    c.time_ms = 1'000'000;
    c.join_scheduler("s", 1);
    c.join_host("n1", 4);
    c.join_host("n2", 4);
  }
  JobId submit(const Identity& who, uint32_t time_limit_s, uint32_t cpus = 1) {
    JobSpec spec = a_job();
    spec.time_limit_s = time_limit_s;
    spec.cpus = cpus;
    return c.run(who, spec).job;
  }
  static JobSpec job_in(const std::string& name) {
    return Cluster::with([&name](JobOptions& options) { options.reservation = name; });
  }
  int set_end(int64_t end_ms) {
    ReservationControl control = make("r", {}, 0, end_ms, {});
    control.action = ReservationAction::kUpdate;
    control.mask = bit_of(ReservationChange::end_ms);
    return c.run(root(), control).status;
  }
  void tick_at(int64_t time_ms) {
    c.time_ms = time_ms;
    c.run(controller(), Tick{});
  }
  bool starts(JobId id, const std::string& host = "n1") {
    c.dispatch(c.plan(id, {host}));
    return has_hosts(c.job(id).state);
  }
  Cluster c;
};

TEST_F(Reservations, AreMadeTakenBackAndEndByThemselves) {
  EXPECT_EQ(c.says(alice(), make("r", {"n1"}, 0, 2'000'000, {"bob"})), "PERM: ");
  EXPECT_EQ(c.says(root(), make("r", {"n2", "n1", "n1"}, 0, 2'000'000, {"bob"})),
            "ok: reservation r");
  const Reservation& made = c.state.reservations().at("r");
  EXPECT_EQ(made.start_ms, 1'000'000);  // now
  EXPECT_EQ(made.hosts, (std::vector<std::string>{"n1", "n2"}));
  EXPECT_EQ(c.says(root(), make("r", {"n1"}, 0, 2'000'000, {"bob"})), "INVALID: ");
  EXPECT_EQ(c.says(root(), removal("r")), "ok: reservation r gone");
  EXPECT_EQ(c.says(root(), removal("r")), "NOENT: ");
  c.run(root(), make("r", {"n1"}, 0, 2'000'000, {"bob"}));
  c.time_ms = 1'999'999;
  EXPECT_EQ(c.says(controller(), Tick{}), "ok: ");
  c.time_ms = 2'000'000;
  EXPECT_EQ(c.says(controller(), Tick{}), "ok: reservation r gone");
}

TEST_F(Reservations, AreNotRemovedUnderAJobThatTheCallerHasNotSeen) {
  c.run(root(), make("r", {"n1"}, 1'500'000, 2'000'000, {"alice"}));
  const JobId id = c.run(alice(), job_in("r")).job;
  ReservationControl control = removal("r");
  control.seen_index = c.job(id).modify_index - 1;
  EXPECT_EQ(c.says(root(), control), "STALE: ");
  ++control.seen_index;
  c.run(alice(), a_job());
  EXPECT_THAT(c.says(root(), control), testing::HasSubstr("reservation r gone"));
}

TEST_F(Reservations, RefuseWhatMakesNoSenseAndSayWhy) {
  const auto refused = [&](const ReservationControl& control) {
    const Result result = c.run(root(), control);
    return words(result.status) + ": " + result.message.text();
  };
  EXPECT_THAT(refused(make("a b", {"n1"}, 0, 2'000'000, {"bob"})),
              testing::HasSubstr("INVALID: invalid reservation name"));
  EXPECT_THAT(refused(make("r", {"n1"}, 0, 999'999, {"bob"})), testing::HasSubstr("in the future"));
  EXPECT_THAT(refused(make("r", {"n1"}, 3'000'000, 2'000'000, {"bob"})),
              testing::HasSubstr("must end in the future"));
  EXPECT_THAT(refused(make("r", {"n1"}, 0, 2'000'000, {})),
              testing::HasSubstr("specify which users or queues"));
  EXPECT_THAT(refused(make("r", {}, 0, 2'000'000, {"bob"})), testing::HasSubstr("needs 1 to"));
  EXPECT_THAT(refused(make("r", {"n9"}, 0, 2'000'000, {"bob"})),
              testing::HasSubstr("NOENT: there is no host 'n9'"));
  EXPECT_THAT(refused(make("r", {"n1"}, 0, 2'000'000, {"bob"}, 5)),
              testing::HasSubstr("has 4 CPUs; you cannot reserve 5"));
  ReservationControl queue = make("r", {"n1"}, 0, 2'000'000, {});
  queue.reservation.queues = {"lab"};
  EXPECT_THAT(refused(queue), testing::HasSubstr("there is no queue 'lab'"));
  c.run(root(), make("r", {"n1"}, 1'500'000, 2'000'000, {"bob"}));
  EXPECT_THAT(refused(make("s", {"n1", "n2"}, 0, 1'500'001, {"bob"})),
              testing::HasSubstr("BUSY: reservation 'r' holds some of these hosts"));
  EXPECT_EQ(c.run(root(), make("s", {"n1", "n2"}, 0, 1'500'000, {"bob"})).status, 0);
}

TEST_F(Reservations, OthersStartThereOnlyWhenTheyEndBefore) {
  c.run(root(), make("r", {"n1"}, 1'100'000, 2'000'000, {"bob"}));
  const JobId fits = submit(alice(), 100), too_long = submit(alice(), 111),
              endless = submit(alice(), 0), owner = submit(bob(), 0);
  EXPECT_EQ(c.dispatch(c.plan(too_long, {"n1"})), "STALE: ");
  EXPECT_EQ(c.dispatch(c.plan(endless, {"n1"})), "STALE: ");
  EXPECT_EQ(c.dispatch(c.plan(fits, {"n1"})), "ok: host n1 UP 1/4, job 1 STARTING @n1");
  EXPECT_EQ(c.dispatch(c.plan(owner, {"n1"})), "ok: host n1 UP 2/4, job 4 STARTING @n1");
  EXPECT_EQ(c.dispatch(c.plan(endless, {"n2"})), "ok: host n2 UP 1/4, job 3 STARTING @n2");
  c.time_ms = 1'100'001;  // in force: not even for a moment
  const JobId moment = submit(alice(), 1);
  EXPECT_EQ(c.dispatch(c.plan(moment, {"n1"})), "STALE: ");
}

TEST_F(Reservations, OfCpusKeepsThoseAndLeavesTheRest) {
  c.run(root(), make("r", {"n1"}, 0, 2'000'000, {"bob"}, 3));
  const JobId two = submit(alice(), 0, 2), one = submit(alice(), 0), more = submit(alice(), 0),
              owner = submit(bob(), 0, 3);
  EXPECT_EQ(c.dispatch(c.plan(two, {"n1"}, 2)), "STALE: ");
  EXPECT_EQ(c.dispatch(c.plan(one, {"n1"})), "ok: host n1 UP 1/4, job 2 STARTING @n1");
  EXPECT_EQ(c.dispatch(c.plan(more, {"n1"})), "STALE: ");
  EXPECT_EQ(c.dispatch(c.plan(owner, {"n1"}, 3)), "ok: host n1 UP 4/4, job 4 STARTING @n1");
}

TEST_F(Reservations, AreForQueuesToo) {
  QueueControl lab;
  lab.queue.name = "lab";
  c.run(root(), lab);
  ReservationControl control = make("r", {"n1"}, 0, 2'000'000, {});
  control.reservation.queues = {"lab"};
  c.run(root(), control);
  JobSpec spec = a_job();
  spec.queue = "lab";
  const JobId in_lab = c.run(alice(), spec).job, elsewhere = submit(alice(), 0);
  EXPECT_EQ(c.dispatch(c.plan(elsewhere, {"n1"})), "STALE: ");
  EXPECT_EQ(c.dispatch(c.plan(in_lab, {"n1"})), "ok: host n1 UP 1/4, job 1 STARTING @n1");
}

// With compatibility 0.4, a job outlasts its reservation.
class BindingReservations : public Reservations {
 protected:
  BindingReservations() : Reservations(Compatibility::k05) {}
};

TEST_F(BindingReservations, TimeOutTheirJobsAtTheUpdatedEndAndHoldThoseThatWait) {
  c.upgrade_to(since(kVersion05));
  c.run(root(), make("r", {"n1"}, 0, 1'100'000, {"alice"}));
  JobSpec spec = job_in("r");
  spec.requeue = true;
  const JobId inside = c.running(spec), beside = c.running(), waiting = c.run(alice(), spec).job;
  ASSERT_EQ(set_end(1'200'000), 0);
  tick_at(1'199'999);
  EXPECT_EQ(c.job(inside).desired, Desired::kRun);
  tick_at(1'200'000);
  EXPECT_EQ(c.job(inside).desired, Desired::kKill);
  EXPECT_EQ(c.job(beside).desired, Desired::kRun);
  Report killed = c.report("n1", NotifyKind::kFinish, inside);
  killed.outcome = JobState::kKilled;
  c.notify("n1", {killed});
  EXPECT_EQ(c.job(inside).state, JobState::kTimeout);
  EXPECT_EQ(c.job(waiting).state, JobState::kHeld);
  c.control(alice(), JobAction::kRelease, {waiting});
  EXPECT_TRUE(starts(waiting, "n2"));
}

TEST_F(BindingReservations, RepeatAndKeepLongJobsOutOfTheNextOccurrence) {
  c.upgrade_to(since(kVersion05));
  ReservationControl hourly = make("r", {"n1"}, 0, 1'100'000, {"alice"});
  hourly.reservation.repeat = Repetition::kHourly;
  ASSERT_EQ(c.run(root(), hourly).status, 0);
  EXPECT_EQ(set_end(4'600'001), E_XCE_INVALID);
  EXPECT_EQ(c.says(root(), make("s", {"n1"}, 8'000'000, 8'200'001, {"bob"})), "BUSY: ");
  const JobId first = c.running(job_in("r")), second = c.run(alice(), job_in("r")).job;
  tick_at(1'100'000);
  EXPECT_EQ(c.job(first).desired, Desired::kKill);
  EXPECT_FALSE(starts(second));
  EXPECT_FALSE(starts(submit(bob(), 3600)));
  EXPECT_TRUE(starts(submit(bob(), 3500)));
  tick_at(4'600'000);
  EXPECT_TRUE(starts(second));
  tick_at(4'650'000);
  EXPECT_EQ(c.job(second).desired, Desired::kRun);
}

TEST_F(Reservations, MaintenanceOverridesOthersAndCoversNewHosts) {
  c.upgrade_to(since(kVersion05));
  c.run(root(), make("r", {"n1"}, 0, 2'000'000, {"alice"}));
  ReservationControl outage = make("m", {}, 0, 2'000'000, {"bob"});
  outage.reservation.all_hosts = true;
  EXPECT_EQ(c.says(root(), outage), "BUSY: ");
  outage.reservation.maintenance = true;
  ASSERT_EQ(c.run(root(), outage).status, 0);
  c.join_host("n3", 4);
  EXPECT_FALSE(starts(c.run(alice(), job_in("r")).job));
  EXPECT_FALSE(starts(submit(bob(), 1), "n3"));
  EXPECT_TRUE(starts(c.run(bob(), job_in("m")).job));
}

TEST(Timetable, KeepsItsLocalTimeWhenTheClocksChange) {
  constexpr int64_t kHour = 3'600'000, kWeek = 168 * kHour;
  constexpr int64_t kMonday = 1'799'020'800'000;  // 2027-01-04, 00:00 UTC
  Reservation course = make("r", {}, kMonday + 8 * kHour, kMonday + 9 * kHour, {}).reservation;
  course.repeat = Repetition::kWeekly;
  Reservation earlier = course;
  earlier.start_ms -= kHour;
  earlier.end_ms -= kHour;
  EXPECT_FALSE(Timetable(course).meets(Timetable(earlier), kMonday));
  course.time_zone = "CET-1CEST,M3.5.0,M10.5.0/3";
  EXPECT_TRUE(Timetable(course).meets(Timetable(earlier), kMonday)) << "in summer";
  for (const auto& [weeks, hour] : {std::pair{11, 8}, {12, 7}, {42, 7}, {43, 8}}) {
    const int64_t start_ms = kMonday + weeks * kWeek + hour * kHour;
    for (const int64_t time_ms : {start_ms - kWeek + 2 * kHour, start_ms + kHour - 1})
      EXPECT_EQ(Timetable(course).next(time_ms).start_ms, start_ms) << weeks;
  }
}

TEST(ReservationMembers, NeedBothListsWithUserAndAccount) {
  struct Member {
    std::string user, account;
    bool user_in(const std::vector<std::string>& names) const { return names == std::vector{user}; }
    bool queue_in(const std::vector<std::string>&) const { return false; }
    bool account_in(const std::vector<std::string>& names) const {
      return names == std::vector{account};
    }
  };
  Reservation exam = make("r", {}, 0, 1, {"ann"}).reservation;
  exam.accounts = {"chem"};
  for (const bool both : {false, true}) {
    exam.user_and_account = both;
    EXPECT_TRUE(is_reservation_member(exam, Member{"ann", "chem"}));
    EXPECT_EQ(is_reservation_member(exam, Member{"bob", "chem"}), !both);
    EXPECT_EQ(is_reservation_member(exam, Member{"ann", "bio"}), !both);
  }
}

TEST(Timetable, CountsWeekdaysAtItsOffsetFromUtc) {
  constexpr int64_t kHour = 3'600'000;
  Reservation late = make("r", {}, 47 * kHour, 48 * kHour, {}).reservation;  // Friday, 23:00 UTC
  late.repeat = Repetition::kWeekday;
  const Timetable weekdays(late);
  EXPECT_EQ(weekdays.next(0).start_ms, 47 * kHour);
  EXPECT_EQ(weekdays.next(48 * kHour).start_ms, (47 + 72) * kHour);
  late.repeat = Repetition::kWeekend;
  EXPECT_EQ(Timetable(late).next(0).start_ms, (47 + 24) * kHour);
  EXPECT_FALSE(Timetable(late).meets(weekdays, 0));
  late.utc_offset_s = 7200;
  EXPECT_EQ(Timetable(late).next(0).start_ms, 47 * kHour);
  EXPECT_TRUE(Timetable(late).meets(weekdays, 50 * kHour));
}

}  // namespace
}  // namespace xce::state
