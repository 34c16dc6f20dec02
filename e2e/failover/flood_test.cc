// Floods of events, and daemons that are too slow for them.

#include <array>
#include <atomic>
#include <csignal>
#include <numeric>
#include <thread>

#include "e2e/failover/loaded.h"

namespace xce::e2e {
namespace {

constexpr uint32_t kSetPriority = 1, kSetTimeLimit = 2;  // masks of xcecli_jobmodify

// A held array in which each task has its own record, so that a change causes one event per task.
class HeldArray {
 public:
  HeldArray(Client* client, const std::string& work_dir, uint32_t tasks) : ctx_(client->ctx()) {
    std::vector<uint32_t> indices(tasks);
    std::iota(indices.begin(), indices.end(), 0);
    const std::array<const char*, 1> args = {"true"};
    xce_job_spec_t spec;
    xce_job_spec_init(&spec);
    spec.args = args.data();
    spec.nargs = args.size();
    spec.work_dir = work_dir.c_str();
    spec.array = indices.data();
    spec.narray = tasks;
    spec.hold = true;
    const int64_t id = client->submit(spec);
    EXPECT_GT(id, 0);
    id_ = static_cast<uint64_t>(id);
    xce_job_spec_init(&spec);
    spec.priority = -1;
    std::vector<uint64_t> some;
    for (uint32_t task = 0; task < tasks; task += 2) {
      some.push_back(id_ + task);
      if (some.size() < kIdsPerRequest && task + 2 < tasks) continue;
      EXPECT_GE(xcecli_jobmodify(ctx_, some.data(), some.size(), &spec, kSetPriority), 0);
      some.clear();
    }
  }

  uint64_t id() const { return id_; }
  void change_and_kill() const {
    xce_job_spec_t fields;
    xce_job_spec_init(&fields);
    fields.time_limit_s = 300;
    EXPECT_GE(xcecli_jobmodify(ctx_, &id_, 1, &fields, kSetTimeLimit | XCE_MODIFY_WHOLE_ARRAY), 0);
    EXPECT_GE(xcecli_jobctrl(ctx_, &id_, 1, XCE_JOBCTRL_KILL, 0, /*whole_array=*/true), 0);
  }

 private:
  static constexpr size_t kIdsPerRequest = 1000;
  xcecli_ctx_t ctx_;
  uint64_t id_ = 0;
};

// Lets processes run for only 10 ms of every 100 ms, while it exists.
class Throttle {
 public:
  explicit Throttle(std::vector<pid_t> pids) : pids_(std::move(pids)), thread_([this] { run(); }) {}
  ~Throttle() {
    is_over_ = true;
    thread_.join();
  }
  Throttle(const Throttle&) = delete;
  Throttle& operator=(const Throttle&) = delete;

 private:
  void run() const {
    while (!is_over_) {
      for (const auto& [number, ms] : {std::pair{SIGSTOP, 90}, std::pair{SIGCONT, 10}}) {
        for (const pid_t pid : pids_) kill(pid, number);
        std::this_thread::sleep_for(milliseconds(ms));
      }
    }
  }

  const std::vector<pid_t> pids_;
  std::atomic<bool> is_over_{false};
  std::thread thread_;
};

class TenthOfACpu : public LoadedTest, public ::testing::WithParamInterface<std::string> {
 protected:
  // Every living process of the daemon under test, so that no faster one can take over its work.
  std::vector<pid_t> slow_pids() {
    const std::map<std::string, std::vector<Process*>> daemons = {
        {"controller",
         {&cluster_->controller(0), &cluster_->controller(1), &cluster_->controller(2)}},
        {"scheduler", {&cluster_->scheduler(0)}},
        {"worker", {&cluster_->worker(0), &cluster_->worker(1)}},
        {"apiserver", {&cluster_->apiserver()}}};
    std::vector<pid_t> pids;
    for (Process* process : daemons.at(GetParam()))
      if (process->alive()) pids.push_back(process->pid());
    return pids;
  }
  // Workers get events only for the jobs that they run.
  void change_long_jobs() {
    xce_job_spec_t fields;
    xce_job_spec_init(&fields);
    for (fields.time_limit_s = 3600; fields.time_limit_s > 3580; --fields.time_limit_s)
      ASSERT_GE(
          xcecli_jobmodify(client_->ctx(), long_.data(), long_.size(), &fields, kSetTimeLimit), 0);
  }
};

// end_load() checks that no call failed, that no job was lost, stopped or run twice, and that the
// reader of the event stream knows how every job ended.
TEST_P(TenthOfACpu, LosesNothingThroughAFloodAndAFailover) {
  constexpr uint32_t kTasks = 1000;
  ASSERT_NO_FATAL_FAILURE(start_whole({}));
  ASSERT_NO_FATAL_FAILURE(submit_long_jobs(4));
  begin_load();
  const HeldArray array(client_.get(), cluster_->dir(), kTasks);
  ledger_->acknowledged(array.id(), kTasks, "KILLED");
  {
    const Throttle throttle(slow_pids());
    change_long_jobs();
    array.change_and_kill();
  }
  ASSERT_GE(kill_primary(), 0);
  {
    const Throttle throttle(slow_pids());
    const uint64_t id = client_->submit(ledger_->signature(), "after", cluster_->dir());
    ledger_->acknowledged(id, 1, "COMPLETED");
    const std::string path = absl::StrCat("/api/v1/jobs/", id, "?until=ended&wait=10s");
    const auto has_completed = [&] {
      return absl::StrContains(http_->call("GET", path).text, R"("state":"COMPLETED")");
    };
    EXPECT_TRUE(wait_until(has_completed, 3 * kLimit));
    EXPECT_TRUE(progress(5));
  }
  end_load();
}

INSTANTIATE_TEST_SUITE_P(Each, TenthOfACpu,
                         ::testing::Values("controller", "scheduler", "worker", "apiserver"),
                         [](const auto& each) { return each.param; });

}  // namespace
}  // namespace xce::e2e
