// What the stories about hostile users share: mallory, with a socket of his own and every field in
// his hand; ann, with the ordinary library; and one controller between them.
#ifndef XCE_E2E_FEATURES_HOSTILE_H_
#define XCE_E2E_FEATURES_HOSTILE_H_

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "controller/service/testing/test_client.h"
#include "e2e/framework/fixture.h"
#include "e2e/framework/run.h"
#include "e2e/framework/sanitized.h"
#include "xce/errnox.h"

namespace xce::e2e {

using service::testing::TestClient;

class HostileTest : public ClusterTest {
 protected:
  using Fill = std::function<void(wire::Request::Builder)>;
  using FillSpec = std::function<void(wire::JobSpec::Builder)>;
  static constexpr milliseconds kSoon{2000};
  static constexpr int kAnswerMs = 20000;

  void start_one(std::vector<std::string> controller_args = {}, int workers = 0,
                 std::vector<std::string> worker_args = {}) {
    ClusterOptions options;
    options.controllers = 1;
    options.workers = workers;
    options.schedulers = workers > 0 ? 1 : 0;
    options.controller_args = std::move(controller_args);
    options.worker_args = std::move(worker_args);
    start(options);
    if (kSanitized && !HasFatalFailure()) idle_mb_ = memory_peak_mb();
  }

  // A connection that has said hello, by whatever it says it is.
  std::unique_ptr<TestClient> connect(Role role, const std::string& name, const std::string& user,
                                      uint32_t uid) {
    const std::string address = cluster_->address(0);
    int port = 0;
    EXPECT_TRUE(absl::SimpleAtoi(address.substr(address.rfind(':') + 1), &port));
    auto client = std::make_unique<TestClient>(static_cast<uint16_t>(port));
    EXPECT_EQ(client->hello(role, name, user, uid), 0);
    return client;
  }
  std::unique_ptr<TestClient> mallory() { return connect(Role::kUser, "", "mallory", 4001); }

  // Submits a held job of some tasks. Its id; 0: refused, or nobody answered.
  static uint64_t submit(TestClient* client, unsigned tasks, const FillSpec& more = nullptr) {
    static uint64_t op_seq = 1000;
    const auto answer = client->call(
        [&](wire::Request::Builder request) {
          request.setOpSeq(++op_seq);
          request.setLowestUnanswered(op_seq);
          auto spec = request.initOp().initJobSubmit();
          spec.setName("his");
          spec.setCpus(1);
          spec.setNodes(1);
          spec.setHold(true);
          spec.initArgs(1).set(0, "true");
          if (tasks > 1) {
            auto array = spec.initArray(tasks);
            for (unsigned i = 0; i < tasks; ++i) array.set(i, i);
          }
          if (more) more(spec);
        },
        kAnswerMs);
    if (answer != nullptr && answer->reply().getStatus() == 0)
      return answer->reply().getBody().getSubmitted().getJobId();
    fprintf(stderr, "submission: %s\n",
            answer == nullptr ? "no answer" : answer->reply().getMessage().cStr());
    return 0;
  }
  static void control(wire::Request::Builder request, wire::JobAction action,
                      const std::vector<uint64_t>& ids) {
    static std::atomic<uint64_t> op_seq{1'000'000};
    const uint64_t own = ++op_seq;
    request.setOpSeq(own);
    request.setLowestUnanswered(own);
    auto control = request.initOp().initJobCtrl();
    control.setAction(action);
    control.setWholeArray(true);
    auto to = control.initIds(static_cast<unsigned>(ids.size()));
    for (unsigned i = 0; i < ids.size(); ++i) to.set(i, ids[i]);
  }

  // Ann submits, and has her answer soon. Her job's id.
  uint64_t ann_is_served() {
    Client ann(cluster_->masters(), kAnswerMs);
    const auto began = Clock::now();
    const int64_t id = ann.submit("true", "hers", cluster_->dir());
    EXPECT_GT(id, 0) << xce_errname(static_cast<int>(id));
    EXPECT_LT(std::chrono::duration_cast<milliseconds>(Clock::now() - began).count(),
              kSoon.count());
    return id > 0 ? static_cast<uint64_t>(id) : 0;
  }
  xce_job_state_t state_of(uint64_t job) {
    Client client(cluster_->masters(), kAnswerMs);
    const auto jobs = client.jobs_and_history();
    const auto found = jobs.find(job);
    return found == jobs.end() ? XCE_JOB_LOST : found->second.state;
  }
  // The most memory that the controller has had, in MiB. With a sanitizer, only its growth.
  int64_t memory_peak_mb() {
    const std::string status =
        read_file(absl::StrCat("/proc/", cluster_->controller(0).pid(), "/status"));
    const size_t at = status.find("VmHWM:");
    return at == std::string::npos ? -1 : std::stoll(status.substr(at + 6)) / 1024 - idle_mb_;
  }
  Finished xce(std::vector<std::string> args) {
    return run("cli/xce", args, {"XCE_MASTERS=" + cluster_->masters(), "NO_COLOR=1"}, "",
               milliseconds(kAnswerMs));
  }

 private:
  int64_t idle_mb_ = 0;
};

}  // namespace xce::e2e

#endif  // XCE_E2E_FEATURES_HOSTILE_H_
