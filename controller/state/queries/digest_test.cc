#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "controller/state/snapshot.h"
#include "controller/state/testing/attempts_testutil.h"

namespace xce::state {
namespace {

class EditingBuilder final : public StateBuilder {
 public:
  explicit EditingBuilder(std::function<void(Job&)> edit) : edit_(std::move(edit)) {}
  void job(const Job& from, bool requeue_wanted) override {
    Job job = from;
    edit_(job);
    take_job(std::move(job), requeue_wanted);
  }

 private:
  std::function<void(Job&)> edit_;
};

// Applies the same entries to a cluster and to an edited copy of its state.
class Digests : public ::testing::Test {
 protected:
  void copy(std::function<void(Job&)> edit) {
    EditingBuilder builder(std::move(edit));
    c_.state.save(builder);
    copy_ = builder.finish().value();
  }
  std::pair<Applied, Applied> after(int64_t ms, Op op = Tick{}) {
    Entry entry;
    entry.time_ms = c_.time_ms += ms;
    entry.commands.emplace_back().who = controller();
    entry.commands.back().op = std::move(op);
    ++c_.index;
    return {c_.state.apply(c_.index, entry), copy_->apply(c_.index, entry)};
  }
  std::pair<StateDigest, StateDigest> next_digests() {
    const auto [own, other] = after(1000);
    return {own.digest.value_or(StateDigest()), other.digest.value_or(StateDigest())};
  }

  AttemptCluster c_{4, own_version()};
  std::unique_ptr<State> copy_;
};

TEST_F(Digests, AreMadeOncePerSecondAndLeaveOutSentences) {
  c_.start(a_job());
  copy([](Job& job) { job.reason = "in other words"; });
  const auto [own, loaded] = next_digests();
  EXPECT_EQ(own.index, c_.index);
  EXPECT_EQ(own.sample, loaded.sample);
  EXPECT_EQ(loaded.changes, 0U) << "it has not seen the entries before the snapshot";
  EXPECT_FALSE(after(10).first.digest.has_value());
  const auto [later, other] = next_digests();
  EXPECT_NE(later.changes, 0U);
  EXPECT_EQ(later.changes, other.changes);
}

TEST_F(Digests, ShowAChangedScriptOfASmallStateAtOnce) {
  c_.run(alice(), a_job());
  copy([](Job& job) { job.spec.body = a_job({"/bin/false"}).body; });
  const auto [own, other] = next_digests();
  EXPECT_NE(own.sample, other.sample);
}

TEST_F(Digests, ReachEveryJobOfALargeState) {
  for (int i = 0; i < 3000; ++i) c_.run(alice(), a_job());
  for (const JobId wrong : {1, 1500, 3000}) {
    copy([wrong](Job& job) { job.spec.priority -= job.id == wrong ? 1 : 0; });
    int found = 0;
    constexpr int kRounds = 200;
    for (int round = 0; round < kRounds; ++round) {
      const auto [own, other] = next_digests();
      found += own.sample != other.sample ? 1 : 0;
    }
    EXPECT_GT(found, 0) << "job " << wrong;
    EXPECT_LT(found, kRounds / 4) << "each digest reads only a part";
  }
}

TEST_F(Digests, ShowAnEntryThatHadAnotherEffect) {
  const JobId id = c_.run(alice(), a_job()).job;
  copy([](Job& job) { job.state = JobState::kHeld; });
  next_digests();
  JobControl release;
  release.ids = {id};
  release.action = JobAction::kRelease;
  after(1, release);
  const auto [own, other] = next_digests();
  EXPECT_NE(own.changes, other.changes);
}

TEST(SessionPlaces, DoNotDependOnTheLengthOfAMessage) {
  const auto places_after = [](const std::string& queue, ClusterVersion version) {
    AttemptCluster c(0, version);
    Command command;
    command.client = {1, 1};
    command.who = alice();
    JobSpec spec = a_job();
    spec.queue = queue;  // the refusal repeats it
    command.op = spec;
    for (command.op_seq = 1; command.op_seq <= 50; ++command.op_seq) c.apply({command});
    return c.state.limit_use("alice").front().used.sessions;
  };
  const ClusterVersion version = since(kVersion05);
  EXPECT_EQ(places_after("x", version), places_after(std::string(300, 'x'), version));
  EXPECT_LT(places_after("x", kVersion04), places_after(std::string(300, 'x'), kVersion04));
}

}  // namespace
}  // namespace xce::state
