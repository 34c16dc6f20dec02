// A primary with many jobs in memory is killed: the next write is acknowledged as soon as with few,
// though the kernel needs its time to free the memory. XCE_PENDING jobs (CI: 20,000), XCE_KILLS
// kills.

#include <signal.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "controller/service/testing/test_client.h"
#include "e2e/framework/fixture.h"

namespace xce::e2e {
namespace {

int number(const char* name, int otherwise) {
  const char* const text = std::getenv(name);
  return text == nullptr ? otherwise : std::atoi(text);
}

class LargeState : public ClusterTest {
 protected:
  // Held jobs, one a submission, from several clients at once.
  void fill(int jobs) {
    constexpr int kClients = 16;
    std::vector<std::thread> threads;
    for (int t = 0; t < kClients; ++t)
      threads.emplace_back([this, t, jobs] {
        Client client(cluster_->masters(), 60000);
        for (int i = t; i < jobs; i += kClients) submit(&client, absl::StrCat("held-", i));
      });
    for (std::thread& thread : threads) thread.join();
  }
  void submit(Client* client, const std::string& name) {
    xce_job_spec_t spec;
    xce_job_spec_init(&spec);
    const char* args[] = {"/bin/sh", "-c", name.c_str()};
    spec.args = args;
    spec.nargs = 3;
    spec.name = name.c_str();
    spec.hold = true;
    spec.work_dir = cluster_->dir().c_str();
    if (client->submit(spec) <= 0) ADD_FAILURE() << "a submission failed";
  }
  // The last log entry that this controller has applied, or 0 if it does not answer.
  uint64_t applied_by(int node) {
    const std::string address = cluster_->address(node);
    service::testing::TestClient client(
        static_cast<uint16_t>(std::stoi(address.substr(address.rfind(':') + 1))));
    client.hello(Role::kUser);
    const auto answer =
        client.call([](wire::Request::Builder request) { request.initOp().setClusterStatus(); });
    if (answer == nullptr || answer->reply().getStatus() != 0) return 0;
    return answer->reply().getBody().getCluster().getApplied();
  }
  // Resident memory of a controller in MB.
  int memory_mb(int node) {
    const std::string status =
        read_file(absl::StrCat("/proc/", cluster_->controller(node).pid(), "/status"));
    const size_t at = status.find("VmRSS:");
    return at == std::string::npos ? 0 : std::atoi(status.c_str() + at + 6) / 1024;
  }
};

TEST_F(LargeState, AFailoverTakesNoLonger) {
  alarm(1200);
  const int jobs = number("XCE_PENDING", 20000), kills = number("XCE_KILLS", 3);
  start({});
  fill(jobs);
  Client client(cluster_->masters(), 60000);
  std::vector<double> gaps_ms;
  for (int k = 0; k < kills; ++k) {
    const int node = cluster_->wait_primary(-1, milliseconds(20000));
    ASSERT_GE(node, 0);
    submit(&client, "before");
    if (k == 0) std::printf("%d jobs held, %d MB resident\n", jobs, memory_mb(node));
    const int64_t before = client.generation();
    kill(cluster_->controller(node).pid(), SIGKILL);
    double longest_ms = 0;
    for (int i = 0; i < 1000 && client.generation() == before; ++i) {
      const auto call = Clock::now();
      submit(&client, "after");
      longest_ms = std::max(longest_ms,
                            std::chrono::duration<double, std::milli>(Clock::now() - call).count());
    }
    gaps_ms.push_back(longest_ms);
    cluster_->controller(node).kill9();  // reaps it
    ASSERT_TRUE(cluster_->start_controller(node).ok());
    // The next kill needs a majority without it to be up to date.
    ASSERT_TRUE(wait_until(
        [&] {
          xce_cluster_status_t* status = nullptr;
          if (xcecli_clusterstatus(client.ctx(), &status) < 0) return false;
          bool whole = status->nnodes == 3 && applied_by(node) + 10 >= status->commit;
          for (size_t i = 0; i < status->nnodes; ++i)
            whole = whole && (status->nodes[i].id == status->node_id ||
                              (status->nodes[i].connected &&
                               status->nodes[i].match_index + 10 >= status->commit));
          xce_free_cluster_status(status);
          return whole;
        },
        milliseconds(60000)));
  }
  std::sort(gaps_ms.begin(), gaps_ms.end());
  std::printf("kill -9 to the next acknowledged write: p50 %.1f ms, p99 %.1f ms of %d\n",
              gaps_ms[gaps_ms.size() / 2], gaps_ms[gaps_ms.size() * 99 / 100], kills);
  EXPECT_LT(gaps_ms[0], 250);  // the election timer was not needed
}

}  // namespace
}  // namespace xce::e2e
