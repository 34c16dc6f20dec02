// Controllers that may have few file descriptors: they serve as many people as fit, fairly, tell
// the others why not, and go on leading.
#include <sys/resource.h>

#include <memory>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "e2e/framework/fixture.h"
#include "e2e/framework/run.h"

namespace xce::e2e {
namespace {

class Descriptors : public ClusterTest {};

TEST_F(Descriptors, OfWhichThereAreFewAreSharedOut) {
  start({});
  for (int node = 0; node < 3; ++node) {
    cluster_->controller(node).terminate();
    cluster_->set_launcher(node, {"/bin/sh", "-c", "ulimit -n 256; exec \"$0\" \"$@\""});
    ASSERT_TRUE(cluster_->start_controller(node).ok());
    ASSERT_GE(cluster_->wait_primary(-1, milliseconds(20000)), 0);
  }
  const int primary = cluster_->wait_primary(-1, milliseconds(20000));
  const std::string log = absl::StrCat("controller", primary + 1);
  EXPECT_TRUE(absl::StrContains(cluster_->log(log), "256 file descriptors")) << cluster_->log(log);
  std::vector<std::unique_ptr<Client>> clients;
  int served = 0;
  for (int i = 0; i < 110; ++i) {
    clients.push_back(std::make_unique<Client>(cluster_->address(primary), 200));
    if (clients.back()->submit("true", absl::StrCat("j", i), "/tmp") > 0) ++served;
  }
  EXPECT_GT(served, 40);
  EXPECT_LT(served, 128);
  EXPECT_TRUE(absl::StrContains(cluster_->log(log), "reserved for daemons")) << cluster_->log(log);
  EXPECT_EQ(cluster_->wait_primary(-1, milliseconds(10000)), primary) << "it leads on";
  clients.clear();
  Client later(cluster_->masters());
  EXPECT_GT(later.submit("true", "later", "/tmp"), 0);
}

// Its limits of connections were fitted to more descriptors than it has now.
TEST_F(Descriptors, APrimaryWithoutAnySaysSoAndKeepsRoomForFilesAndPeers) {
  start({});
  const int primary = cluster_->wait_primary(-1, milliseconds(20000));
  ASSERT_GE(primary, 0);
  std::vector<std::unique_ptr<Client>> clients;
  for (int i = 0; i < 100; ++i) {
    clients.push_back(std::make_unique<Client>(cluster_->masters()));
    ASSERT_GT(clients.back()->submit("true", absl::StrCat("j", i), "/tmp"), 0);
  }
  const rlimit few = {96, 96};
  for (int node = 0; node < 3; ++node)
    ASSERT_EQ(prlimit(cluster_->controller(node).pid(), RLIMIT_NOFILE, &few, nullptr), 0);
  const std::string words = "run out of file descriptors";
  const auto is_logged = [&] {
    return absl::StrContains(cluster_->log(absl::StrCat("controller", primary + 1)), words);
  };
  ASSERT_TRUE(wait_until(is_logged, milliseconds(20000)));
  const Finished refused =
      run("cli/xce", {"--deadline", "3", "jobs"}, {"XCE_MASTERS=" + cluster_->masters()});
  EXPECT_TRUE(absl::StrContains(refused.err, words)) << refused.err;
  EXPECT_FALSE(absl::StrContains(refused.err, "no primary at")) << refused.err;

  // With one standby down, a write needs the other one, which must connect again.
  const int restarted = (primary + 1) % 3;
  const auto is_connected = [&] {
    xce_cluster_status_t* status = nullptr;
    if (xcecli_clusterstatus(clients.front()->ctx(), &status) < 0) return false;
    const bool connected = status->nodes[restarted].connected;
    xce_free_cluster_status(status);
    return connected;
  };
  cluster_->controller(restarted).terminate();
  ASSERT_TRUE(wait_until([&] { return !is_connected(); }, milliseconds(20000)));
  ASSERT_TRUE(cluster_->start_controller(restarted).ok());
  ASSERT_TRUE(wait_until(is_connected, milliseconds(20000)));
  cluster_->controller((primary + 2) % 3).terminate();
  EXPECT_GT(clients.front()->submit("true", "afterwards", "/tmp"), 0);
}

}  // namespace
}  // namespace xce::e2e
