// Floods of events, and daemons that are too slow for them.

#include <array>
#include <atomic>
#include <csignal>
#include <functional>
#include <numeric>
#include <thread>

#include "e2e/failover/loaded.h"

namespace xce::e2e {
namespace {

constexpr uint32_t kSetPriority = 1, kSetTimeLimit = 2;  // masks of xcecli_jobmodify

// A held array in which each task has its own record, so that a change causes one event per task.
class HeldArray {
 public:
  HeldArray(Client* client, const std::string& work_dir, uint32_t tasks)
      : ctx_(client->ctx()), tasks_(tasks) {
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
    in_requests(2, [&](const std::vector<uint64_t>& ids) {
      return xcecli_jobmodify(ctx_, ids.data(), ids.size(), &spec, kSetPriority);
    });
  }

  uint64_t first_task() const { return id_ + 1; }
  void change_and_kill() const {
    xce_job_spec_t fields;
    xce_job_spec_init(&fields);
    fields.time_limit_s = 300;
    in_requests(1, [&](const std::vector<uint64_t>& ids) {
      return xcecli_jobmodify(ctx_, ids.data(), ids.size(), &fields, kSetTimeLimit);
    });
    in_requests(1, [&](const std::vector<uint64_t>& ids) {
      return xcecli_jobctrl(ctx_, ids.data(), ids.size(), XCE_JOBCTRL_KILL, 0, false);
    });
  }

 private:
  // A controller answers no read during one entry. Short entries leave only the events as a cause
  // of delays.
  void in_requests(uint32_t stride,
                   const std::function<int(const std::vector<uint64_t>&)>& request) const {
    constexpr size_t kIdsPerRequest = 250;
    std::vector<uint64_t> ids;
    for (uint32_t task = 0; task < tasks_; task += stride) {
      ids.push_back(first_task() + task);
      if (ids.size() < kIdsPerRequest && task + stride < tasks_) continue;
      ASSERT_GE(request(ids), 0);
      ids.clear();
    }
  }

  xcecli_ctx_t ctx_;
  const uint32_t tasks_;
  uint64_t id_ = 0;
};

class EventStream {
 public:
  EventStream(const Http& http, const std::string& filter, const std::string& dir)
      : file_(absl::StrCat(dir, "/events-", filter)) {
    const std::string url = http.url("/api/v1/events?" + filter);
    EXPECT_TRUE(curl_.start({"/usr/bin/env", "curl", "-sN", url}, file_).ok());
    EXPECT_TRUE(wait_until([this] { return has("stream of changes"); }, milliseconds(30000)));
  }
  bool has(const char* text) const { return absl::StrContains(read_file(file_), text); }

 private:
  const std::string file_;
  Process curl_;
};

using Flood = ClusterTest;

TEST_F(Flood, WithAnOpenEventStreamLeavesTheCircuitBreakerClosed) {
  ClusterOptions options;
  options.controllers = options.workers = 1;
  options.apiserver = true;
  ASSERT_NO_FATAL_FAILURE(start(options));
  constexpr milliseconds kLimit{60000};
  Client client(cluster_->masters(), kLimit.count());
  constexpr uint32_t kTasks = 20'000;
  const HeldArray array(&client, cluster_->dir(), kTasks);
  const Http http(cluster_->api_address());
  const auto status = [&] { return http.call("GET", "/api/v1/hosts").status; };
  ASSERT_TRUE(wait_until([&] { return status() == 200; }, kLimit));

  const EventStream hosts(http, "kind=host", cluster_->dir());
  const EventStream last_task(http, absl::StrCat("id=", array.first_task() + kTasks - 1),
                              cluster_->dir());

  // A host's event follows the flood. It is repeated, because a gap may replace it.
  std::atomic<bool> is_over{false};
  std::thread changes([&] {
    array.change_and_kill();
    int drains = 0;
    const auto drain_is_streamed = [&] {
      const std::string reason = absl::StrCat("after the flood ", ++drains);
      EXPECT_GE(xcecli_hostctrl(client.ctx(), XCE_HOST_DRAIN, "host1", reason.c_str()), 0);
      return wait_until([&] { return hosts.has("after the flood"); }, milliseconds(1000));
    };
    EXPECT_TRUE(wait_until(drain_is_streamed, kLimit));
    is_over = true;
  });
  int refused = 0;
  while (!is_over) refused += status() == 200 ? 0 : 1;
  changes.join();
  EXPECT_EQ(refused, 0);
  EXPECT_TRUE(
      wait_until([&] { return last_task.has("KILLED") || last_task.has("event: gap"); }, kLimit));
  EXPECT_FALSE(absl::StrContains(cluster_->log("apiserver"), "gave up"));
}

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
  ledger_->acknowledged(array.first_task(), kTasks, "KILLED");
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
