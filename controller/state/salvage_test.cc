// States that lost parts by chance fit together again, and what is whole comes back as it was.
#include "controller/state/salvage.h"

#include "controller/state/testing/attempts_testutil.h"
#include "controller/state/testing/chaos_testutil.h"
#include "controller/state/snapshot.h"
#include "controller/state/testing/state_testutil.h"

namespace xce::state {
namespace {

// Hands on what it gets, but for one part in `n`; 0: all.
class Leaky final : public StateSink {
 public:
  Leaky(StateBuilder* to, Chaos* chaos, uint64_t n) : to_(to), chaos_(chaos), n_(n) {}
  void totals(const SavedTotals& totals) override { to_->totals(totals); }
  void queue(const Queue& queue) override {
    if (stays()) to_->queue(queue);
  }
  void user(const User& user) override {
    if (stays()) to_->user(user);
  }
  void host(const Host& host, bool shrunk, JobId holder) override {
    if (stays()) to_->host(host, shrunk, holder);
  }
  void outbox(const std::string& host, uint64_t seq) override { to_->outbox(host, seq); }
  void job(const Job& job, bool requeue_wanted) override {
    if (stays()) to_->job(job, requeue_wanted);
  }
  void session(const SavedSession& session) override {
    if (stays()) to_->session(session);
  }
  void key(const SavedKey& key) override {
    if (stays()) to_->key(key);
  }
  void orphan(const SubmitKeys::Orphan& orphan) override { to_->orphan(orphan); }
  void reservation(const Reservation& reservation) override { to_->reservation(reservation); }
  void policy(const Policy& policy) override { to_->policy(policy); }
  void ledger_line(const LedgerKey& key, const LedgerLine& line) override {
    if (stays()) to_->ledger_line(key, line);
  }
  void meter(JobId id, const LedgerMeter& meter) override {
    if (stays()) to_->meter(id, meter);
  }
  void tally(const TallyKey& key, const Tally& tally) override {
    if (stays()) to_->tally(key, tally);
  }
  void host_periods(const std::vector<HostPeriod>& of_one_host) override {
    if (stays()) to_->host_periods(of_one_host);
  }
  void limit(const LimitControl& limit) override { to_->limit(limit); }

 private:
  bool stays() { return n_ == 0 || !chaos_->one_in(n_); }
  StateBuilder* const to_;
  Chaos* const chaos_;
  const uint64_t n_;
};

std::unique_ptr<State> holed(const State& state, Chaos* chaos, uint64_t n) {
  StateBuilder builder;
  Leaky leaky(&builder, chaos, n);
  state.save(leaky);
  auto out = builder.finish();
  EXPECT_TRUE(out.ok()) << out.status();
  return *std::move(out);
}

class Salvage : public testing::TestWithParam<uint32_t> {};

TEST_P(Salvage, WhateverIsLostTheRestFitsTogether) {
  Chaos chaos(GetParam());
  Cluster c;
  State& state = c.state;
  for (Index index = c.index + 1; index <= 1200; ++index) {
    Entry entry;
    entry.time_ms = 1000000 + 900 * static_cast<int64_t>(index);
    entry.commands.push_back(chaos.command(state));
    state.apply(index, entry);
    if (index % 150 != 0) continue;
    std::vector<std::string> lost;
    auto whole = salvaged(*holed(state, &chaos, 0), &lost);
    ASSERT_TRUE(whole.ok()) << whole.status();
    EXPECT_EQ((*whole)->fingerprint(), state.fingerprint());
    EXPECT_EQ(lost, std::vector<std::string>{});
    auto rest = salvaged(*holed(state, &chaos, 6), &lost);
    ASSERT_TRUE(rest.ok()) << rest.status();
    EXPECT_EQ((*rest)->check_invariants(), std::vector<std::string>{}) << "after entry " << index;
  }
}

TEST(SalvagedParts, LeaveTheirLostQueues) {
  AttemptCluster c(2, since(kVersion06));
  QueueControl add{QueueAction::kCreate};
  add.queue.name = "other";
  c.run(root(), add);
  JobOptions options;
  options.parts = {{1, 1}, {1, 1}};
  options.parts[1].queue = "other";
  JobSpec spec = a_job();
  spec.nodes = 2;
  spec.options = options;
  const JobId id = c.run(alice(), spec).job;
  ASSERT_NE(id, 0U);
  class WithoutQueue final : public StateBuilder {
    void queue(const Queue& queue) override {
      if (queue.is_default) StateBuilder::queue(queue);
    }
  } builder;
  c.state.save(builder);
  std::vector<std::string> lost;
  const auto rest = salvaged(**builder.finish(), &lost);
  ASSERT_TRUE(rest.ok()) << rest.status();
  EXPECT_EQ((*rest)->job(id)->spec.options->parts[1].queue, "default");
  EXPECT_EQ(lost.size(), 1U);
}

INSTANTIATE_TEST_SUITE_P(Seeds, Salvage, testing::Range(1u, 9u));

}  // namespace
}  // namespace xce::state
