// One user fills each request limit with ordinary work. That user and another one must still be
// able to list and cancel jobs. Each case prints its times and the daemons' peak memory, with the
// default limits and, at night, with ten times those.
#include <xce/config.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <future>
#include <list>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "e2e/framework/fixture.h"
#include "e2e/framework/run.h"
#include "libxce/client/crowding.h"
#include "libxce/client/operations.h"
#include "model/codes/service.h"

namespace xce::e2e {
namespace {

// One command of a user without any role.
class UserCommand {
 public:
  UserCommand(const std::string& address, const std::string& user) {
    xce_client_config_t config;
    xce_client_config_init(&config);
    const size_t colon = address.rfind(':');
    config.nmasters = 1;
    address.copy(config.masters[0], colon);
    config.masters[0][colon] = '\0';
    config.master_ports[0] = static_cast<uint16_t>(std::stoi(address.substr(colon + 1)));
    config.user[user.copy(config.user, user.size())] = '\0';
    config.role = HostRole_user;
    EXPECT_EQ(xcecli_ctx_init(&ctx_, &config), 0);
    EXPECT_EQ(xcecli_start(ctx_), 0);
  }
  ~UserCommand() {
    xcecli_stop(ctx_);
    xcecli_ctx_free(ctx_);
  }
  UserCommand(const UserCommand&) = delete;
  UserCommand& operator=(const UserCommand&) = delete;

  xcecli_ctx_t ctx() const { return ctx_; }

 private:
  xcecli_ctx_t ctx_ = nullptr;
};

// The limit on requests lasts only until the next second.
template <typename Call>
int within_rate(const Call& call) {
  int status = 0;
  const auto is_answered = [&] {
    status = call();
    return status >= 0 || !client::last_failure(status).is(code::kRequestRateLimit);
  };
  wait_until(is_answered, milliseconds(10'000));
  return status;
}

JobSpec sleeping_job(size_t environment_bytes) {
  constexpr size_t kVariableBytes = 200;
  std::vector<std::string> environment;
  environment.reserve(environment_bytes / kVariableBytes);
  for (size_t i = 0; i < environment_bytes / kVariableBytes; ++i)
    environment.push_back(absl::StrCat("V", i, "=", std::string(kVariableBytes, 'x')));
  JobSpec spec;
  spec.work_dir = "/";
  spec.body = std::make_shared<const JobBody>(JobBody{"", {"sleep", "3600"}, environment});
  return spec;
}

uint64_t peak_memory_mb(const Process& process) {
  const std::string status = read_file(absl::StrCat("/proc/", process.pid(), "/status"));
  return std::stoull(status.substr(status.find("VmHWM:") + 6)) >> 10;
}

class FullLimits : public ClusterTest, public testing::WithParamInterface<uint32_t> {
 protected:
  static constexpr milliseconds kPatience{180'000};
  static constexpr uint64_t kMostMemoryMb = 400;  // of a daemon, with the default limits

  void SetUp() override {
    ClusterTest::SetUp();
    alarm(kDeadlineS * scale_);
    ClusterOptions options;
    options.controllers = options.schedulers = 1;
    ASSERT_NO_FATAL_FAILURE(start(options));
    began_ = std::chrono::steady_clock::now();
  }
  void TearDown() override {
    hosts_.kill9();
    ClusterTest::TearDown();
  }

  std::string address() const { return cluster_->address(0); }

  LimitUse use_of_owner() {
    std::vector<LimitUse> uses;
    EXPECT_EQ(client::limits(Client(cluster_->masters()).ctx(), "ann", &uses), 0);
    return uses.at(0);
  }
  void scale_limits() {
    const Limits usual = use_of_owner().limits;
    const Finished set = run("cli/xce",
                             {"--masters", cluster_->masters(), "limits", "set",
                              absl::StrCat("jobs=", usual.jobs * scale_),
                              absl::StrCat("bytes=", (usual.bytes >> 20) * scale_, "M"),
                              absl::StrCat("watches=", usual.watches * scale_)},
                             {}, "", kPatience);
    ASSERT_EQ(set.code, 0) << set.err;
  }

  void report(const char* phase) {
    const auto now = std::chrono::steady_clock::now();
    const uint64_t controller_mb = peak_memory_mb(cluster_->controller(0));
    const uint64_t scheduler_mb = peak_memory_mb(cluster_->scheduler(0));
    std::printf("size %2u: %-22s %7.2f s; controller %5ju MiB, scheduler %5ju MiB\n", scale_, phase,
                std::chrono::duration<double>(now - std::exchange(began_, now)).count(),
                static_cast<uintmax_t>(controller_mb), static_cast<uintmax_t>(scheduler_mb));
    EXPECT_LE(std::max(controller_mb, scheduler_mb), kMostMemoryMb * scale_);
  }

  // Returns the last refusal. The jobs differ, and each has its own operation key.
  std::string submit_until_refused(size_t environment_bytes) {
    const auto submit = [&](int thread) {
      const UserCommand ann(address(), "ann");
      for (int i = 0;; ++i) {
        JobSpec spec = sleeping_job(environment_bytes);
        const std::string key = absl::StrCat("run-", thread, "-", i);
        JobBody body = *spec.body;
        body.args.insert(body.args.begin(), {"env", "RUN=" + key});
        spec.body = std::make_shared<const JobBody>(std::move(body));
        const int status = within_rate([&] {
          xce_op_id_t id;
          EXPECT_EQ(xce_op_id_of_key(key.c_str(), &id), 0);
          xcecli_set_op_id(ann.ctx(), &id);
          return client::write(ann.ctx(), spec);
        });
        if (status < 0) return client::last_failure(status).text();
      }
    };
    std::vector<std::future<std::string>> threads;
    threads.reserve(16);
    for (int thread = 0; thread < 16; ++thread)
      threads.push_back(std::async(std::launch::async, submit, thread));
    std::string refusal;
    for (std::future<std::string>& thread : threads) refusal = thread.get();
    return refusal;
  }

  static std::vector<JobId> list(const UserCommand& command, const std::string& owner,
                                 bool (*wanted)(JobState)) {
    std::vector<JobId> ids;
    JobFilter filter;
    filter.user = owner;
    filter.steps = Steps::kNone;
    do {
      client::JobPage page;
      const int status = within_rate([&] { return client::jobs(command.ctx(), filter, &page); });
      EXPECT_EQ(status, 0) << client::last_failure(status).text();
      for (const Job& job : page.jobs)
        if (wanted(job.state)) ids.push_back(job.id);
      filter.after_id = page.next_after_id;
    } while (filter.after_id != 0);
    return ids;
  }
  static bool is_unfinished(JobState state) { return !is_ended(state); }

  static void cancel(const UserCommand& command, const std::vector<JobId>& ids) {
    constexpr size_t kBatch = 500;  // as the commands send them
    for (size_t at = 0; at < ids.size(); at += kBatch) {
      JobControl kill;
      for (size_t i = at; i < std::min(ids.size(), at + kBatch); ++i) kill.ids.push_back(ids[i]);
      const int status = within_rate([&] { return client::write(command.ctx(), kill); });
      EXPECT_EQ(status, static_cast<int>(kill.ids.size())) << client::last_failure(status).text();
    }
  }

  void expect_both_list_and_cancel(size_t jobs) {
    const UserCommand ann(address(), "ann"), bob(address(), "bob");
    Result own;
    ASSERT_EQ(client::write(bob.ctx(), sleeping_job(0), &own), 0);
    EXPECT_EQ(list(bob, "ann", is_unfinished).size(), jobs);
    cancel(bob, {own.job});
    report("a stranger's commands");
    const std::vector<JobId> ids = list(ann, "ann", is_unfinished);
    EXPECT_EQ(ids.size(), jobs);
    report("the owner's list");
    cancel(ann, ids);
    EXPECT_TRUE(wait_until([&] { return list(ann, "ann", is_unfinished).empty(); }, kPatience));
    EXPECT_EQ(within_rate([&] { return client::write(ann.ctx(), sleeping_job(0)); }), 0);
    report("the owner's cancel");
  }

  const uint32_t scale_ = GetParam();
  std::chrono::steady_clock::time_point began_;
  Process hosts_;
};

TEST_P(FullLimits, JobsSessionsAndWatches) {
  ASSERT_NO_FATAL_FAILURE(scale_limits());
  EXPECT_NE(submit_until_refused(2000).find("jobs="), std::string::npos);
  const LimitUse use = use_of_owner();
  ASSERT_EQ(use.used.jobs, use.limits.jobs);
  EXPECT_EQ(use.used.sessions, use.limits.sessions);

  std::list<UserCommand> waiters;
  const std::vector<JobId> ids = list(waiters.emplace_back(address(), "ann"), "ann", is_unfinished);
  for (size_t at = 0; at < ids.size(); at += XCE_MAX_WATCHED_JOBS) {
    const UserCommand& waiter = waiters.emplace_back(address(), "ann");
    const size_t count = std::min<size_t>(ids.size() - at, XCE_MAX_WATCHED_JOBS);
    ASSERT_EQ(within_rate([&] { return xcecli_subscribe_jobs(waiter.ctx(), &ids[at], count); }), 0);
  }
  const int status =
      within_rate([&] { return xcecli_subscribe_jobs(waiters.front().ctx(), ids.data(), 1); });
  EXPECT_TRUE(client::last_failure(status).is(code::kWatchLimit));
  report("filling");
  expect_both_list_and_cancel(use.used.jobs);
}

TEST_P(FullLimits, Bytes) {
  ASSERT_NO_FATAL_FAILURE(scale_limits());
  EXPECT_NE(submit_until_refused(100'000).find("bytes="), std::string::npos);
  report("filling");
  expect_both_list_and_cancel(use_of_owner().used.jobs);
}

// Even the usual size has more steps than a user has connections. As srun does, the command of a
// step keeps its connection unless the primary is crowded.
TEST_P(FullLimits, ConnectionsOfHostsWith64StepsEach) {
  const uint32_t hosts = 10 * scale_, jobs = 64 * hosts;
  ASSERT_GT(jobs, use_of_owner().limits.connections);
  ASSERT_EQ(hosts_.start({find_program("bench/hollow/xce_hollow"), cluster_->masters(), "0",
                          absl::StrCat(hosts), "64", "1000"},
                         cluster_->dir() + "/logs/simulated.log"),
            absl::OkStatus());
  const UserCommand ann(address(), "ann");
  JobSpec array = sleeping_job(2000);
  array.memory_mb = 1;
  for (uint32_t task = 0; task < jobs; ++task) array.array.push_back(task);
  ASSERT_EQ(client::write(ann.ctx(), array), 0);
  std::vector<JobId> running;
  const auto all_run = [&] {
    running = list(ann, "ann", [](JobState state) { return state == JobState::kRunning; });
    return running.size() == jobs;
  };
  ASSERT_TRUE(wait_until(all_run, kPatience)) << running.size();
  report("starting the jobs");

  std::list<UserCommand> sruns;
  for (const JobId id : running) {
    const UserCommand& srun = sruns.emplace_back(address(), "ann");
    JobSpec step = sleeping_job(2000);
    step.step = std::make_shared<const Step>(Step{id});
    const int status = within_rate([&] { return client::write(srun.ctx(), step); });
    ASSERT_EQ(status, 0) << client::last_failure(status).text();
    if (client::is_crowded(srun.ctx())) sruns.pop_back();
  }
  EXPECT_LT(sruns.size(), jobs);
  report("starting the steps");
  expect_both_list_and_cancel(jobs);
}

// Only the release build is sure to answer that many requests within a second.
class FullRate : public FullLimits {};

TEST_P(FullRate, RequestsPerSecond) {
  std::atomic<bool> is_over = false;
  std::atomic<uint64_t> refusals = 0;
  const UserCommand ann(address(), "ann"), bob(address(), "bob");
  ASSERT_EQ(client::write(ann.ctx(), sleeping_job(0)), 0);
  const auto poll = [&] {
    const UserCommand poller(address(), "ann");
    for (std::vector<Queue> queues; !is_over;) {
      const int status = client::queues(poller.ctx(), &queues);
      if (status < 0 && client::last_failure(status).is(code::kRequestRateLimit)) ++refusals;
    }
  };
  std::vector<std::future<void>> pollers(8);
  for (std::future<void>& poller : pollers) poller = std::async(std::launch::async, poll);
  EXPECT_TRUE(wait_until([&] { return refusals != 0; }, kPatience));
  report("filling");
  Result own;
  EXPECT_EQ(client::write(bob.ctx(), sleeping_job(0), &own), 0);
  EXPECT_EQ(list(bob, "ann", is_unfinished).size(), 1U);
  cancel(bob, {own.job});
  report("a stranger, meanwhile");
  is_over = true;
  pollers.clear();
  expect_both_list_and_cancel(1);
}

INSTANTIATE_TEST_SUITE_P(Nightly, FullRate, testing::Values(1));
INSTANTIATE_TEST_SUITE_P(Usual, FullLimits, testing::Values(1));
INSTANTIATE_TEST_SUITE_P(Tenfold, FullLimits, testing::Values(10));

}  // namespace
}  // namespace xce::e2e
