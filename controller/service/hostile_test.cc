// Any request of anybody, up to the limits of the wire, is refused or does what it should, and
// then:
//   - all that it leaves can be read back: from the log, a snapshot, the history, lists, pushes
//   - it costs what it weighs: steps and memory are bounded by a small multiple of its own bytes,
//     whatever others, or earlier requests, have put there
#include "model/wire/testing/hostile.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <string>

#include "absl/strings/str_cat.h"
#include "controller/service/testing/bench.h"
#include "xce/errnox.h"

namespace xce::service::testing {
namespace {

using Request = wire::Request::Builder;
using Outcome = Bench::Outcome;

#ifdef __SANITIZE_ADDRESS__
constexpr uint64_t kLongestPause = 80'000'000;  // the sanitizers' own checks count as steps
#else
constexpr uint64_t kLongestPause = 20'000'000;  // steps
#endif

std::string beginning_of(wire::Op::Reader op) {
  return std::string(kj::str(op).cStr()).substr(0, 400);
}

void submission(wire::JobSpec::Builder spec, unsigned tasks) {
  spec.setName("job");
  spec.setCpus(1);
  spec.setNodes(1);
  spec.setHold(true);
  spec.initArgs(1).set(0, "true");
  if (tasks == 1) return;
  auto array = spec.initArray(tasks);
  for (unsigned i = 0; i < tasks; ++i) array.set(i, i);
}

void control(wire::JobCtrl::Builder control, wire::JobAction action,
             const std::vector<uint64_t>& ids, bool whole_array) {
  control.setAction(action);
  control.setWholeArray(whole_array);
  auto to = control.initIds(static_cast<unsigned>(ids.size()));
  for (unsigned i = 0; i < ids.size(); ++i) to.set(i, ids[i]);
}

class HostileTest : public ::testing::Test {
 protected:
  static std::string too_much(const Outcome& outcome) { return Bench::too_much(outcome); }

  // A job of `tasks` tasks; its id.
  uint64_t submit(ConnId from, unsigned tasks,
                  const std::function<void(wire::JobSpec::Builder)>& more = nullptr) {
    const Outcome outcome = bench_.call(from, [&](Request request) {
      auto spec = request.initOp().initJobSubmit();
      submission(spec, tasks);
      if (more) more(spec);
    });
    EXPECT_EQ(outcome.status, 0) << outcome.message;
    return outcome.job;
  }
  Outcome control_jobs(ConnId from, wire::JobAction action, const std::vector<uint64_t>& ids,
                       bool whole_array) {
    return bench_.call(from, [&](Request request) {
      control(request.initOp().initJobCtrl(), action, ids, whole_array);
    });
  }

  Bench bench_;
  const ConnId mallory_ = bench_.connect(Role::kUser, "", "mallory", 1001);
  const ConnId ann_ = bench_.connect(Role::kUser, "", "ann", 1002);
  const ConnId worker_ = bench_.connect(Role::kWorker, "h1");
  const ConnId scheduler_ = bench_.connect(Role::kScheduler, "s1");
  const ConnId apiserver_ = bench_.connect(Role::kApiserver, "a1");
};

// ---- generated ----------------------------------------------------------------------------------

class AnyRequest : public HostileTest, public ::testing::WithParamInterface<uint64_t> {
 protected:
  AnyRequest() : hostile_(GetParam()) {
    hostile_.words().texts["user"] = {"mallory"};
    hostile_.words().texts["host"] = hostile_.words().texts["hosts"] = {"h1"};
  }

  // Sends any operation; false, with a failure, when it hurts.
  bool attack(ConnId from, size_t bytes = 2'900'000) {
    std::string what;
    hostile_.words().numbers["epoch"] = {bench_.state().scheduler().epoch};
    const Outcome outcome = bench_.call(from, [&](Request request) {
      auto op = request.initOp();
      hostile_.fill(op, bytes);
      what = beginning_of(op);
    });
    if (outcome.job != 0) hostile_.know_job(outcome.job);
    const std::string wrong = too_much(outcome);
    EXPECT_EQ(wrong, "") << "by " << outcome.sent << " bytes: " << what
                         << "\nanswer: " << outcome.status << " " << outcome.message.substr(0, 400);
    return wrong.empty();
  }

  wire::Hostile hostile_;
};

TEST_P(AnyRequest, OfAnybodyCanBeReadBackAndCostsWhatItWeighs) {
  const ConnId senders[] = {mallory_,   mallory_,   mallory_,   mallory_,
                            scheduler_, apiserver_, apiserver_, worker_};
  for (int i = 0; i < 40; ++i) {
    ASSERT_TRUE(attack(senders[hostile_.upto(std::size(senders))]));
    if (i % 10 == 9) bench_.pass(61'000);
  }
  EXPECT_EQ(bench_.fault(), "");
}

// What is there already does not make a short request a dear one.
TEST_P(AnyRequest, OfFewBytesIsCheapWhateverIsThere) {
  if (GetParam() >= 10) return;  // each brings much along
  for (const ConnId from : {ann_, mallory_}) {
    const uint64_t array = submit(from, 100'000);
    submit(from, 100'000, [&](wire::JobSpec::Builder spec) {
      auto waits = spec.initDependencies(1)[0];
      waits.setKind(wire::DependencyKind::AFTER_ANY);
      waits.setJobId(array);
    });
    hostile_.know_job(array);
    hostile_.know_job(array + 5);
  }
  for (int i = 0; i < 200; ++i)
    ASSERT_TRUE(attack(i % 8 == 0 ? apiserver_ : mallory_, 2000)) << "request " << i;
  EXPECT_EQ(bench_.fault(), "");
}

INSTANTIATE_TEST_SUITE_P(Seeds, AnyRequest, ::testing::Range<uint64_t>(0, 60));

// ---- kinds that chance seldom finds -------------------------------------------------------------

TEST_F(HostileTest, OneIdAThousandTimes) {
  const uint64_t hers = submit(ann_, 100'000), his = submit(mallory_, 100'000);
  for (const uint64_t id : {hers, his}) {
    const auto outcome =
        control_jobs(mallory_, wire::JobAction::HOLD, std::vector<uint64_t>(1000, id), true);
    EXPECT_EQ(too_much(outcome), "");
  }
}

// What a short request may cost at most: a user's limit of records, each changed.
TEST_F(HostileTest, AnArrayInManyPieces) {
  const auto check = [](const Outcome& outcome) {
    EXPECT_EQ(outcome.complaint, "");
    EXPECT_LE(outcome.cost.steps, kLongestPause);
  };
  const uint64_t array = submit(mallory_, 100'000);
  for (uint64_t id = array + 1; id <= array + 100'000;) {
    std::vector<uint64_t> every_second;
    for (; every_second.size() < 2000; id += 2) every_second.push_back(id);
    check(control_jobs(mallory_, wire::JobAction::KILL, every_second, false));
  }
  for (const auto action : {wire::JobAction::RELEASE, wire::JobAction::HOLD, wire::JobAction::KILL})
    check(control_jobs(mallory_, action, {array}, true));
  EXPECT_EQ(bench_.fault(), "");
}

// One entry holds many commands: the pause that it makes is that of all of them.
TEST_F(HostileTest, ManyShortRequestsAtOnceMakeNoPause) {
  const uint64_t array = submit(mallory_, 100'000);
  for (int round = 0; round < 3; ++round) {
    bench_.post(mallory_, 1000, [&, turn = 0](Request request) mutable {
      control(request.initOp().initJobCtrl(),
              ++turn % 2 ? wire::JobAction::RELEASE : wire::JobAction::HOLD, {array}, true);
    });
    const auto hers =
        bench_.call(ann_, [](Request request) { submission(request.initOp().initJobSubmit(), 1); });
    EXPECT_EQ(hers.status, 0) << hers.message;
    EXPECT_LE(hers.pause, kLongestPause);
    EXPECT_LE(hers.waited, 3 * kLongestPause);
  }
}

TEST_F(HostileTest, ManyReadsAtOnceMakeNoPause) {
  for (int i = 0; i < 2000; ++i) submit(mallory_, 1);
  for (const bool stale : {false, true}) {
    bench_.post(mallory_, 1000, [&](Request request) {
      request.setStaleOk(stale);
      request.initOp().initJobList().setFull(true);
    });
    const auto hers = bench_.call(ann_, [](Request request) { request.initOp().setQueueList(); });
    EXPECT_EQ(hers.status, 0) << hers.message;
    EXPECT_LE(hers.pause, kLongestPause) << "stale reads: " << stale;
    EXPECT_LE(hers.waited, 3 * kLongestPause) << "stale reads: " << stale;
  }
}

// Pointers of a message may share what they point to: 110 kB that say 100 MB.
TEST_F(HostileTest, OneTextAThousandTimes) {
  constexpr unsigned kTimes = 1000, kLength = 99'999;
  capnp::MallocMessageBuilder message(1 << 17);  // one segment
  auto request = message.initRoot<wire::Request>();
  request.setSeq(77);
  request.setOpSeq(77);
  auto spec = request.initOp().initJobSubmit();
  submission(spec, 1);
  auto env = spec.initEnv(kTimes);
  env.set(0, "A=" + std::string(kLength - 2, 'x'));
  const auto segment = message.getSegmentsForOutput()[0];
  auto* const words = const_cast<uint64_t*>(reinterpret_cast<const uint64_t*>(segment.begin()));
  // The pointer to the long text: a list (1) of bytes (2) of that length and a zero.
  size_t at = 0;
  while (at < segment.size() && words[at] >> 32 != (uint64_t{kLength + 1} << 3 | 2)) ++at;
  ASSERT_LT(at + kTimes, segment.size());
  for (unsigned i = 1; i < kTimes; ++i) words[at + i] = words[at] - (uint64_t{i} << 2);
  ASSERT_EQ(env[kTimes - 1].size(), kLength);
  std::string payload(8, '\0');
  const auto size = static_cast<uint32_t>(segment.size());
  payload.replace(4, 4, reinterpret_cast<const char*>(&size), 4);
  payload.append(reinterpret_cast<const char*>(words), segment.size() * 8);
  const auto outcome = bench_.send(mallory_, payload);
  EXPECT_EQ(outcome.status, E_XCE_INVALID) << outcome.message;
  EXPECT_EQ(too_much(outcome), "");
}

// ---- others' things -----------------------------------------------------------------------------

void claim(Request request, uint64_t client, uint64_t op_seq, const char* name) {
  request.setClientIdHi(7);
  request.setClientIdLo(client);
  request.setOpSeq(op_seq);
  request.setLowestUnanswered(op_seq);
  submission(request.initOp().initJobSubmit(), 1);
  request.getOp().getJobSubmit().setName(name);
}

TEST_F(HostileTest, WhoeverUsesAnothersClientIdHurtsHimselfAlone) {
  const auto his = bench_.call(mallory_, [&](Request r) { claim(r, ann_, 100, "his"); });
  EXPECT_EQ(his.status, 0) << his.message;
  bench_.call(mallory_, [&](Request r) { claim(r, ann_, 1ull << 62, "far ahead"); });
  for (const uint64_t op_seq : {100, 101}) {
    const auto hers = bench_.call(ann_, [&](Request r) { claim(r, ann_, op_seq, "hers"); });
    ASSERT_EQ(hers.status, 0) << hers.message;
    EXPECT_NE(hers.job, his.job);
    EXPECT_EQ(bench_.state().job(hers.job)->spec.user, "ann");
  }
}

TEST_F(HostileTest, ManySessionsOfOneUserEndNobodyElses) {
  const auto once = [&] {
    return bench_.call(ann_, [&](Request r) { claim(r, 5000, 1, "once"); });
  };
  const auto first = once();
  ASSERT_EQ(first.status, 0) << first.message;
  bench_.pass(10);
  for (int many = 0; many < 101'000; many += 1000) {
    bench_.post(mallory_, 1000, [&, client = 1'000'000 + many](Request r) mutable {
      claim(r, ++client, 1, "many");
      control(r.initOp().initJobCtrl(), wire::JobAction::HOLD, {1}, false);
    });
    bench_.call(mallory_, [](Request r) { r.initOp().setNop(); });
  }
  const auto again = once();
  EXPECT_EQ(again.status, 0) << again.message;
  EXPECT_EQ(again.job, first.job);
}

TEST_F(HostileTest, AKilledArrayIsNoLongerInTheHistoryThanItWas) {
  const std::string script = "#!/bin/sh\n" + std::string(900'000, '#');
  const uint64_t array = submit(mallory_, 20'000, [&](wire::JobSpec::Builder spec) {
    spec.setScript(
        capnp::Data::Reader(reinterpret_cast<const kj::byte*>(script.data()), script.size()));
  });
  const auto killed = control_jobs(mallory_, wire::JobAction::KILL, {array}, true);
  EXPECT_EQ(killed.status, 0) << killed.message;
  EXPECT_EQ(too_much(killed), "");
  EXPECT_LE(killed.departed, 4 * script.size());
}

TEST_F(HostileTest, AnArrayThatWaitsForManyIsSeenByEverybody) {
  std::vector<uint64_t> first;
  for (int i = 0; i < 400; ++i) first.push_back(submit(ann_, 1));
  submit(ann_, 1000, [&](wire::JobSpec::Builder spec) {
    auto waits = spec.initDependencies(static_cast<unsigned>(first.size()));
    for (unsigned i = 0; i < first.size(); ++i) {
      waits[i].setKind(wire::DependencyKind::AFTER_ANY);
      waits[i].setJobId(first[i]);
    }
  });
  EXPECT_EQ(bench_.fault(), "");
}

// A command in a running job gets the job's environment and its own.
TEST_F(HostileTest, EnvironmentsAreNotMultiplied) {
  const auto much = [](capnp::List<capnp::Text>::Builder env, const char* name) {
    for (unsigned i = 0; i < env.size(); ++i) env.set(i, absl::StrCat(name, i, "=x"));
  };
  const uint64_t job = submit(mallory_, 1, [&](wire::JobSpec::Builder spec) {
    spec.setHold(false);
    much(spec.initEnv(60'000), "A");
  });
  bench_.call(scheduler_, [&](Request request) {
    auto dispatches = request.initOp().initJobDispatch();
    dispatches.setEpoch(bench_.state().scheduler().epoch);
    auto item = dispatches.initItems(1)[0];
    item.setJobId(job);
    item.setAttempt(1);
    auto alloc = item.initAllocs(1)[0];
    alloc.setHost("h1");
    alloc.setCpus(1);
  });
  bench_.call(worker_, [&](Request request) {
    auto notify = request.initOp().initNotify();
    notify.setHost("h1");
    notify.setInstance(7);
    auto report = notify.initItems(1)[0];
    report.setOutboxSeq(1);
    report.setJobId(job);
    report.setAttempt(1);
  });
  ASSERT_EQ(bench_.state().job(job)->state, JobState::kRunning);
  const auto step = bench_.call(mallory_, [&](Request request) {
    auto spec = request.initOp().initJobSubmit();
    submission(spec, 1);
    spec.initStep().setJobId(job);
    much(spec.initEnv(60'000), "B");
  });
  EXPECT_EQ(too_much(step), "");
  EXPECT_EQ(bench_.fault(), "");
}

}  // namespace
}  // namespace xce::service::testing
