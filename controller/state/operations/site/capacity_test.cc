// What the books record about hosts and attempts. ledger/books_test.cc tests their bounds.
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "controller/state/testing/billed_testutil.h"

namespace xce::state {
namespace {

using Sums = std::map<std::string, uint64_t>;

class Capacity : public testing::Test, public BilledCluster {
 protected:
  void serve(int64_t minutes) {
    for (int64_t i = 0; i < minutes; ++i) pass(60'000);
  }
  LedgerPage read(LedgerBook book, int64_t until_ms = 0, const Viewer& viewer = {}) const {
    LedgerQuery query;
    query.book = book;
    query.since_ms = start_ms_;
    query.until_ms = until_ms;
    std::vector<std::string> position;
    const BookQuery asked{query, HostNames(), time_ms};
    return book == LedgerBook::kHostPeriods
               ? read_host_periods(state.books(), state.host_history(), asked, &position)
               : read_tallies(state.books(), asked, viewer, &position);
  }
  // By part. A part that is not a whole number of minutes is wrong.
  Sums minutes(const std::string& resource = "cpu", int64_t until_ms = 0) const {
    Sums sums;
    for (const TallyRow& row : read(LedgerBook::kCapacity, until_ms).tallies) {
      for (const TimeUsed& part : row.amounts) {
        if (row.key[2] != resource) continue;
        EXPECT_EQ(part.seconds % 60, 0u) << part.resource;
        sums[part.resource] += part.seconds / 60;
      }
    }
    return sums;
  }
  Sums sums_of(LedgerBook book) const {
    Sums sums;
    for (const TallyRow& row : read(book).tallies)
      for (const TimeUsed& one : row.amounts) sums[one.resource] += one.seconds;
    return sums;
  }
  void order_host(HostAction action, const std::string& name, const std::string& reason = "") {
    EXPECT_EQ(run(root(), HostControl{action, name, reason}).message, "");
  }

  const int64_t start_ms_ = time_ms;  // a midnight
};

TEST_F(Capacity, DividesEachHostIntoPartsThatAddUp) {
  start_one();
  serve(10);
  order_host(HostAction::kDrain, "n1");
  serve(20);
  silence("n2");
  serve(30);
  EXPECT_EQ(minutes(), (Sums{{"allocated", 60}, {"drained", 150}, {"idle", 150}, {"down", 120}}));
  EXPECT_EQ(minutes("node"), (Sums{{"allocated", 60}, {"idle", 30}, {"down", 30}}));
}

TEST_F(Capacity, OfAPastHourStaysWhateverHappensLater) {
  const JobId id = start_one();
  serve(60);
  const int64_t end_ms = time_ms;
  const Sums before = minutes("cpu", end_ms);
  EXPECT_EQ(before, (Sums{{"allocated", 60}, {"idle", 420}}));
  boot("n3");
  order_host(HostAction::kRemove, "n2");
  Queue queue;
  queue.hosts = "n3";
  change_queue(bit_of(QueueChange::hosts), queue);
  serve(1);
  step_clock(-1'800'000);
  finish(id, 1000, JobState::kFailed);
  serve(120);
  EXPECT_EQ(minutes("cpu", end_ms), before);
}

TEST_F(Capacity, FollowsReservationsAsTheyBeginAndEnd) {
  Reservation reservation;
  reservation.name = "course";
  reservation.hosts = {"n2"};
  reservation.users = {"alice"};
  reservation.cpus = 3;
  reservation.start_ms = time_ms + 600'000;
  reservation.end_ms = time_ms + 1'200'000;
  EXPECT_EQ(run(root(), ReservationControl{ReservationAction::kCreate, reservation}).message, "");
  reservation.name = "repairs";
  reservation.cpus = 0;
  reservation.maintenance = true;
  reservation.start_ms = time_ms + 1'800'000;
  reservation.end_ms = time_ms + 2'100'000;
  EXPECT_EQ(run(root(), ReservationControl{ReservationAction::kCreate, reservation}).message, "");
  serve(60);
  EXPECT_EQ(minutes(), (Sums{{"reserved", 30}, {"maintenance", 20}, {"idle", 430}}));
}

TEST_F(Capacity, IsUnknownWhileNoControllerServes) {
  const Sums expected = {{"idle", 5 * 8}, {"unknown", 55 * 8}};
  time_ms += kHourMs;
  EXPECT_EQ(minutes(), expected) << "before the next entry";
  outage(0);
  EXPECT_EQ(minutes(), expected);
}

TEST_F(Capacity, OmitsTheYearsThatAWrongClockSkips) {
  serve(10);
  step_clock(4000 * kDayMs);
  serve(5);
  EXPECT_EQ(minutes(), (Sums{{"idle", 15 * 8}}));
  step_clock(-4000 * kDayMs);
  serve(45);
  EXPECT_EQ(minutes(), (Sums{{"idle", 55 * 8}}));
}

TEST_F(Capacity, CountsOnceTheHoursThatPassTwice) {
  serve(180);
  const int64_t end_ms = time_ms;
  step_clock(-2 * kHourMs);
  order_host(HostAction::kDrain, "n2");
  serve(180);
  EXPECT_EQ(minutes("cpu", end_ms), (Sums{{"idle", 180 * 8}}));
  EXPECT_EQ(minutes(), (Sums{{"idle", 180 * 8 + 60 * 4}, {"drained", 60 * 4}}));
}

TEST_F(Capacity, SkipsWhatItRecordedWhileTheClockWasAhead) {
  serve(10);
  step_clock(2 * kHourMs);
  serve(5);
  step_clock(-2 * kHourMs);
  order_host(HostAction::kDrain, "n2");
  serve(165);
  EXPECT_EQ(minutes(), (Sums{{"idle", 15 * 8 + 160 * 4}, {"drained", 160 * 4}}));
}

TEST_F(Capacity, DoesNotWaitForTheEndOfAnOutageThatAWrongClockInvented) {
  time_ms += 4000 * kDayMs;
  outage(0);
  step_clock(20 * 60'000 - 4000 * kDayMs);
  serve(40);
  EXPECT_EQ(minutes(), (Sums{{"idle", 45 * 8}, {"unknown", 15 * 8}}));
}

TEST_F(Capacity, KeepsTheHistoryOfARemovedHost) {
  serve(1);
  order_host(HostAction::kDrain, "n2", "bad fan");
  serve(1);
  boot("n2");  // changes nothing
  silence("n2");
  serve(1);
  order_host(HostAction::kRemoveLost, "n2");
  std::vector<std::string> lines;
  for (const HostPeriod& period : read(LedgerBook::kHostPeriods).periods) {
    if (period.host != "n2" || period.start_ms < start_ms_) continue;
    lines.push_back(absl::StrCat(kEnumNames<HostCondition>[static_cast<size_t>(period.condition)],
                                 " ", (period.start_ms - start_ms_) / 1000, "-",
                                 (period.end_ms - start_ms_) / 1000, " ", period.reason.text()));
  }
  EXPECT_EQ(absl::StrJoin(lines, "; "), "drained 60-120 bad fan; down 120-180 bad fan");
}

TEST_F(Capacity, SetsMeasuredUseAgainstTheAllocation) {
  JobSpec spec = a_job();
  spec.memory_mb = 100;
  const JobId id = start(spec);
  const JobId step = start_step(id);
  serve(1);
  end(id, JobState::kCompleted, 0, {30'000, 10 * 1024, 60'000});
  end(step + 1, JobState::kCompleted, 0, {15'000, 50 * 1024, 60'000});  // its report is late
  EXPECT_EQ(sums_of(LedgerBook::kEfficiency), (Sums{{"attempts", 1},
                                                    {"allocated cpu", 120'000},
                                                    {"used cpu", 45'000},
                                                    {"allocated mem", 12'000},
                                                    {"used mem", 3000}}));
}

TEST_F(Capacity, BlamesAHostForTheWorkSinceTheLastCheckpoint) {
  const JobId id = start(job_with(true));
  serve(10);
  EXPECT_EQ(about(alice(), JobAction::kCheckpoint, id, job(id).attempt, "/saved"), 0);
  serve(2);
  silence("n2");
  EXPECT_EQ(give_up(HostAction::kFenced, "n2"), 0);
  end(id, JobState::kKilled, 0, {0, 0, 720'000});
  const Sums expected = {{"host attempts", 1}, {"host cpu", 240}};
  EXPECT_EQ(sums_of(LedgerBook::kLosses), expected);
  EXPECT_EQ(sums_of(LedgerBook::kHostLosses), expected);
  EXPECT_EQ(read(LedgerBook::kHostLosses).tallies.at(0).key, std::vector<std::string>{"n2"});
}

TEST_F(Capacity, TakesBackALossWhenTheResultArrivesLate) {
  const JobId completed = start(job_with(true), {"n1"}), failed = start(a_job(), {"n1"});
  const JobId lost = start(a_job(), {"n1"});
  serve(2);
  silence("n1");
  serve(5);
  EXPECT_EQ(give_up(HostAction::kFenced, "n1"), 0);
  EXPECT_EQ(sums_of(LedgerBook::kLosses), (Sums{{"host attempts", 3}, {"host cpu", 360}}));
  EXPECT_EQ(used_seconds(ledger_row().failed, "cpu"), 360u);
  serve(90);
  for (const JobId id : {completed, failed}) {
    Report result = report("n1", NotifyKind::kFinish, id);
    result.attempt = 1;
    result.outcome = id == failed ? JobState::kFailed : JobState::kCompleted;
    result.time_ms = start_ms_ + 180'000;
    result.usage.wall_ms = 180'000;
    notify("n1", {result});
    EXPECT_EQ(job(id).state, result.outcome);
  }
  EXPECT_EQ(job(lost).state, JobState::kLost);
  const Sums of_host = {{"host attempts", 1}, {"host cpu", 120}};
  EXPECT_EQ(sums_of(LedgerBook::kHostLosses), of_host);
  Sums all = {{"failure attempts", 1}, {"failure cpu", 120}};
  all.insert(of_host.begin(), of_host.end());
  EXPECT_EQ(sums_of(LedgerBook::kLosses), all);
  EXPECT_EQ(sums_of(LedgerBook::kEfficiency)["attempts"], 2u);
  EXPECT_EQ(used_seconds(ledger_row().failed, "cpu"), 240u);
  EXPECT_EQ(used_seconds(ledger_row().failed, "node"), 240u);
  EXPECT_EQ(ledger_s(), 360u);
}

TEST_F(Capacity, TellsTheOtherCausesOfLostWorkApart) {
  Recovery retry;
  retry.retries = 1;
  const JobId retried = start_one(0, retry), failed = start_one(), cancelled = start_one();
  const JobId preempted = start(job_with(true), {"n2"});
  serve(1);
  finish(retried, 60'000, JobState::kFailed);
  serve(1);
  finish(failed, 120'000, JobState::kFailed);
  EXPECT_EQ(order(alice(), JobAction::kKill, cancelled), 0);
  finish(cancelled, 120'000, JobState::kKilled);
  serve(1);
  preempt(preempted);
  finish(preempted, 180'000, JobState::kKilled);
  EXPECT_EQ(sums_of(LedgerBook::kLosses), (Sums{{"restart attempts", 1},
                                                {"restart cpu", 60},
                                                {"failure attempts", 1},
                                                {"failure cpu", 120},
                                                {"preemption attempts", 1},
                                                {"preemption cpu", 180}}));
}

TEST_F(Capacity, HidesOnlyTheTalliesOfOtherUsers) {
  const JobId id = start_one();
  serve(1);
  finish(id, 60'000, JobState::kFailed);
  Viewer viewer;
  viewer.hides_usage = true;
  for (const char* const user : {"adam", "alice", "bob"}) {
    viewer.user = user;
    const size_t own = viewer.user == "alice" ? 1 : 0;
    EXPECT_EQ(read(LedgerBook::kEfficiency, 0, viewer).tallies.size(), own) << user;
    EXPECT_EQ(read(LedgerBook::kLosses, 0, viewer).tallies.size(), own) << user;
    EXPECT_FALSE(read(LedgerBook::kCapacity, 0, viewer).tallies.empty());
  }
}

}  // namespace
}  // namespace xce::state
