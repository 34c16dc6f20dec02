// An administrator's corrections of the ledger.
#include <cstdint>
#include <random>
#include <string>

#include "controller/state/testing/billed_testutil.h"
#include "model/codes/ledger.h"

namespace xce::state {
namespace {

class Corrections : public testing::Test, protected BilledCluster {
 protected:
  void use(int64_t seconds, JobState outcome = JobState::kCompleted) {
    const JobId id = start_one();
    pass(seconds * 1000);
    finish(id, seconds * 1000, outcome);
  }
  static LedgerCorrection of_cpu(int64_t seconds) {
    LedgerCorrection correction;
    correction.account = "lab";
    correction.user = "alice";
    correction.queue = "default";
    correction.changes = {{"cpu", seconds}};
    correction.reason = "faulty host";
    return correction;
  }
  // Returns the code of the refusal, or "".
  std::string correct(const LedgerCorrection& correction, const Identity& who = root()) {
    return run(who, correction).message.code();
  }
  const std::vector<LedgerCorrection>& made() const { return state.ledger().head().corrections; }
};

TEST_F(Corrections, ChangeReportsBudgetsAndFairShareAndAreRecorded) {
  use(100, JobState::kFailed);
  LedgerCorrection credit = of_cpu(-70);
  credit.author = "somebody else";
  ASSERT_EQ(correct(credit), "");
  EXPECT_EQ(ledger_s(), 30U);
  EXPECT_EQ(budget_s(), 30U);
  EXPECT_EQ(ledger_s({0, 0, "", "", 100'000'000}), 30U);
  EXPECT_EQ(used_seconds(ledger_row().failed, "cpu"), 30U);
  EXPECT_EQ(budget_s("billing"), 100U);
  ASSERT_EQ(correct(of_cpu(5)), "");
  EXPECT_EQ(ledger_s(), 35U);
  EXPECT_EQ(budget_s(), 35U);
  ASSERT_EQ(made().size(), 2U);
  EXPECT_EQ(made()[0].author, "root");
  EXPECT_EQ(made()[0].made_ms, time_ms);
  EXPECT_EQ(made()[1].number, 2U);
}

TEST_F(Corrections, StayWithinTheirPeriod) {
  const int64_t first_ms = time_ms;
  use(2 * 3600);
  pass(kHourMs);
  LedgerCorrection credit = of_cpu(-3601);
  credit.since_ms = first_ms;
  credit.until_ms = first_ms + kHourMs;
  EXPECT_EQ(correct(credit), "correction_exceeds_usage");
  credit.changes = {{"cpu", -600}};
  ASSERT_EQ(correct(credit), "");
  EXPECT_EQ(ledger_s({first_ms, first_ms + kHourMs, "", ""}), 3000U);
  EXPECT_EQ(ledger_s({first_ms + kHourMs, 0, "", ""}), 3600U);
}

TEST_F(Corrections, NeverTakeFromARunningAttempt) {
  const JobId running = start_one();
  std::mt19937 random(1);
  int64_t finished_s = 0;
  for (int round = 0; round < 200; ++round) {
    const auto seconds = static_cast<int64_t>(1 + random() % 900);
    use(seconds);
    finished_s += seconds;
    ASSERT_EQ(correct(of_cpu(-finished_s - 1)), "correction_exceeds_usage");
    const auto credit_s = static_cast<int64_t>(1 + random() % std::min<int64_t>(finished_s, 800));
    ASSERT_EQ(correct(of_cpu(-credit_s)), "");
    finished_s -= credit_s;
  }
  finish(running, 1000);
  EXPECT_EQ(ledger_s(), static_cast<uint64_t>(finished_s) + 1);
  EXPECT_EQ(budget_s(), ledger_s());
}

TEST_F(Corrections, OfUsageBeforeAResetLeaveTheBudget) {
  use(100);
  ASSERT_EQ(
      run(root(), PolicyControl{false, state.policies().at("account lab"), true, true}).status, 0);
  pass(kHourMs);
  use(10);
  LedgerCorrection credit = of_cpu(-50);
  credit.until_ms = time_ms - 10'000;
  ASSERT_EQ(correct(credit), "credit_precedes_reset");
  EXPECT_EQ(ledger_s(), 60U);
  EXPECT_EQ(budget_s(), 10U);

  EXPECT_EQ(run(root(), of_cpu(-4)).message.text(), "");
  const CodedText notice = run(root(), of_cpu(-26)).message;
  EXPECT_TRUE(notice.is(code::kCreditPrecedesReset));
  EXPECT_EQ(argument_of(notice, "amounts"), "cpu=20s");
  EXPECT_EQ(budget_s(), 0U);
}

TEST_F(Corrections, WithAKeyAreMadeOnce) {
  LedgerCorrection charge = of_cpu(60);
  charge.key = "ticket-7";
  EXPECT_EQ(run(root(), charge).count, 1U);
  EXPECT_EQ(correct(charge), "");
  EXPECT_EQ(applied.results[0].count, 0U);
  charge.changes = {{"cpu", 61}};
  EXPECT_EQ(correct(charge), "correction_key_reused");
  EXPECT_EQ(ledger_s(), 60U);
}

TEST_F(Corrections, WithAKeyAreNotRepeatedForAnotherPeriod) {
  constexpr int64_t kDayMs = 86'400'000;
  LedgerCorrection charge = of_cpu(60);
  charge.key = "ticket-7";
  charge.since_ms = time_ms;
  pass(3 * kDayMs);
  charge.until_ms = charge.since_ms + kDayMs;
  ASSERT_EQ(correct(charge), "");
  charge.since_ms += 1000;
  EXPECT_EQ(correct(charge), "");
  charge.since_ms = charge.until_ms;
  charge.until_ms += kDayMs;
  EXPECT_EQ(correct(charge), "correction_key_reused");
}

TEST_F(Corrections, ThatAreRefusedChangeNothing) {
  use(100);
  const auto with_change = [&](const auto& change) {
    LedgerCorrection correction = of_cpu(-1);
    change(correction);
    return correct(correction);
  };
  EXPECT_EQ(correct(of_cpu(-1), alice()), "correction_needs_admin");
  EXPECT_EQ(correct(of_cpu(0)), "correction_changes_invalid");
  EXPECT_EQ(correct(of_cpu(INT64_MIN)), "correction_changes_invalid");
  EXPECT_EQ(with_change([](auto& c) { c.reason = " "; }), "correction_needs_reason");
  EXPECT_EQ(with_change([](auto& c) { c.key.assign(600, 'k'); }), "correction_names_invalid");
  EXPECT_EQ(with_change([](auto& c) { c.account = "typo"; }), "correction_target_unknown");
  EXPECT_EQ(with_change([](auto& c) { c.since_ms = INT64_MAX; }), "correction_period_empty");
  EXPECT_EQ(with_change([](auto& c) {
              c.changes.push_back({"disk", 1});
            }),
            "correction_resource_unknown");
  EXPECT_EQ(with_change([](auto& c) {
              c.changes.push_back({"gres/gpu", -1});
            }),
            "correction_exceeds_usage");
  EXPECT_EQ(ledger_s(), 100U);
  EXPECT_TRUE(made().empty());
}

TEST_F(Corrections, AreBoundedInNumber) {
  for (int i = 0; i < 5000; ++i) ASSERT_EQ(correct(of_cpu(1)), "");
  EXPECT_EQ(correct(of_cpu(1)), "too_many_corrections");
  outage(400 * kDayMs);
  EXPECT_EQ(correct(of_cpu(1)), "");
  EXPECT_EQ(made().front().number, 2U);
  EXPECT_EQ(ledger_s(), 5001U);
}

}  // namespace
}  // namespace xce::state
