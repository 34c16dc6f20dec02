// A failover in a cluster with TLS and enough hosts for spare connections: one real worker and many
// simulated ones. Every connection costs a handshake, so the tests count connections.
#include <signal.h>
#include <unistd.h>

#include <filesystem>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "e2e/framework/fixture.h"
#include "e2e/framework/run.h"
#include "model/tls/pki.h"

namespace xce::e2e {
namespace {

class LargeCluster : public ClusterTest {
 protected:
  static constexpr int kSimulated = 110;
  static constexpr milliseconds kPatience{60000};

  struct Counts {  // of the simulated workers, as xce_hollow prints them
    int in_step = 0, joins = 0, connections = 0, spares = 0, renewals = 0, lost_leases = 0;
  };

  void SetUp() override {
    ClusterTest::SetUp();
    ClusterOptions options;
    options.tls = true;
    options.controller_args = {"--election-timeout-ms", "1500"};  // no election but the test's
    ASSERT_NO_FATAL_FAILURE(start(options));
    primary_ = cluster_->wait_primary(-1, kPatience);
    ASSERT_GE(primary_, 0);
    ASSERT_EQ(start_worker(), absl::OkStatus());
    for (int i = 0; i < kSimulated; ++i) cluster_->certificate("worker", absl::StrCat("hollow", i));
    ASSERT_EQ(simulated_.start({find_program("bench/hollow/xce_hollow"), cluster_->masters(), "0",
                                absl::StrCat(kSimulated), "1", "1000", cluster_->dir() + "/pki"},
                               cluster_->dir() + "/logs/simulated.log"),
              absl::OkStatus());
    ASSERT_TRUE(wait_until(
        [this] {
          const Counts now = counts();
          return now.renewals >= kSimulated && now.spares == 2 * kSimulated;
        },
        kPatience));
    for (const int standby : {(primary_ + 1) % 3, (primary_ + 2) % 3})
      ASSERT_TRUE(worker_logs("spare connection to the standby " + cluster_->address(standby)));
  }

  void TearDown() override {
    simulated_.kill9();
    worker_.terminate();
    ClusterTest::TearDown();
  }

  // The real worker has its own copy of the authority's files, and so its own revocation list.
  std::string worker_pki() const { return cluster_->dir() + "/worker-pki"; }
  absl::Status start_worker() {
    const ClientTls own = cluster_->certificate("worker", "real");
    std::filesystem::copy(cluster_->dir() + "/pki", worker_pki());
    std::vector<std::string> argv = {find_program("worker/xcecd"),
                                     "--name=real",
                                     "--log-format=text",
                                     "--peers=" + cluster_->masters(),
                                     "--data-dir=" + cluster_->dir() + "/w",
                                     "--tls-ca=" + worker_pki() + "/ca.crt",
                                     "--tls-cert=" + own.cert,
                                     "--tls-key=" + own.key};
    if (geteuid() == 0) argv.emplace_back("--jobs-as-root");
    return worker_.start(argv, cluster_->dir() + "/logs/worker.log");
  }

  Counts counts() const {
    Counts last;
    std::istringstream lines(cluster_->log("simulated"));
    for (Counts next; lines >> next.in_step >> next.joins >> next.connections >> next.spares >>
                      next.renewals >> next.lost_leases;)
      last = next;
    return last;
  }

  // The real worker's established connections to a controller, by their inode numbers.
  std::set<std::string> sockets_to(int node) const {
    const std::string process = absl::StrCat("/proc/", worker_.pid());
    std::set<std::string> own, found;
    std::error_code closed;
    for (const auto& entry : std::filesystem::directory_iterator(process + "/fd"))
      own.insert(std::filesystem::read_symlink(entry, closed));
    const std::string address = cluster_->address(node);
    const std::string port =
        absl::StrFormat(":%04X", std::stoi(address.substr(address.rfind(':') + 1)));
    std::istringstream table(read_file(process + "/net/tcp"));
    for (std::string line; std::getline(table, line);) {
      const std::vector<std::string> fields = absl::StrSplit(line, ' ', absl::SkipEmpty());
      if (fields.size() > 9 && absl::EndsWith(fields[2], port) && fields[3] == "01" &&
          own.count(absl::StrCat("socket:[", fields[9], "]")) != 0)
        found.insert(fields[9]);
    }
    return found;
  }

  std::string joined_line(int node) const {
    return "joined the cluster through " + cluster_->address(node);
  }
  bool worker_logs(const std::string& text) const {
    return wait_until([&] { return absl::StrContains(cluster_->log("worker"), text); }, kPatience);
  }

  Process worker_, simulated_;
  int primary_ = -1;
};

TEST_F(LargeCluster, AFailoverNeedsNoHandshake) {
  const Counts before = counts();
  const std::vector<std::set<std::string>> sockets = {sockets_to(0), sockets_to(1), sockets_to(2)};
  // The dying controller could still accept a connection, which would be counted.
  simulated_.signal(SIGSTOP);
  cluster_->controller(primary_).kill9();
  simulated_.signal(SIGCONT);
  const int successor = cluster_->wait_primary(primary_, kPatience);
  ASSERT_GE(successor, 0);

  ASSERT_TRUE(worker_logs(joined_line(successor)));
  EXPECT_EQ(sockets[successor].size(), 1u);
  EXPECT_EQ(sockets_to(successor), sockets[successor]);
  ASSERT_TRUE(
      wait_until([&] { return counts().renewals >= before.renewals + kSimulated; }, kPatience));
  EXPECT_EQ(counts().connections, before.connections);
  EXPECT_EQ(counts().lost_leases, 0);

  ASSERT_EQ(cluster_->start_controller(primary_), absl::OkStatus());
  EXPECT_TRUE(wait_until(
      [this] { return counts().spares == 2 * kSimulated && sockets_to(primary_).size() == 1; },
      kPatience));
}

TEST_F(LargeCluster, AWorkerDoesNotFollowARevokedControllerOverASpareConnection) {
  const int successor = (primary_ + 1) % 3, other = (primary_ + 2) % 3;
  const auto rejection = [this](int node) {
    return absl::StrCat("no connection to ", cluster_->address(node),
                        ": the peer's certificate is not accepted: it was revoked");
  };
  for (const int node : {successor, other})
    ASSERT_TRUE(net::pki_revoke(worker_pki(), {Role::kController, absl::StrCat(node + 1)}).ok());
  // A handshake with the other standby shows when the worker has read the list. The worker reads it
  // periodically, so the first handshakes may still succeed.
  const std::string spare = "spare connection to the standby " + cluster_->address(other);
  size_t from = 0;
  const auto has_rejected = [&] {
    const std::string log = cluster_->log("worker");
    if (absl::StrContains(log, rejection(other))) return true;
    if (log.find(spare, from) == std::string::npos) return false;
    from = log.size();
    cluster_->controller(other).kill9();
    EXPECT_EQ(cluster_->start_controller(other), absl::OkStatus());
    return false;
  };
  ASSERT_TRUE(wait_until(has_rejected, kPatience));

  const ClientTls root = cluster_->certificate("user", "root");
  const Finished transfer =
      run("cli/xce",
          {"--masters", cluster_->masters(), "--tls-ca", root.ca, "--tls-cert", root.cert,
           "--tls-key", root.key, "cluster", "transfer", "--to", absl::StrCat(successor + 1)});
  ASSERT_EQ(transfer.code, 0) << transfer.err;
  EXPECT_TRUE(worker_logs(rejection(successor)));
  EXPECT_FALSE(absl::StrContains(cluster_->log("worker"), joined_line(successor)));
}

using LargeArray = ClusterTest;

TEST_F(LargeArray, TheJobListDoesNotReadEveryRunningTask) {
  ClusterOptions options;
  options.schedulers = 1;
  ASSERT_NO_FATAL_FAILURE(start(options));
  Process hosts;
  ASSERT_EQ(hosts.start({find_program("bench/hollow/xce_hollow"), cluster_->masters(), "0", "25",
                         "100", "1000"},
                        cluster_->dir() + "/logs/simulated.log"),
            absl::OkStatus());
  const auto xce = [this](const std::vector<std::string>& args) {
    return run("cli/xce", args, {"XCE_MASTERS=" + cluster_->masters()});
  };
  ASSERT_EQ(xce({"submit", "--array", "1-2500", "--", "sleep", "3600"}).code, 0);
  ASSERT_TRUE(wait_until(
      [&] {
        return !absl::StrContains(xce({"jobs", "-s", "pending,starting", "--json"}).out, "sleep");
      },
      milliseconds(60000)));
  const std::string table = xce({"jobs"}).out;
  EXPECT_TRUE(absl::StrContains(table, "at least 100 running")) << table;
}

}  // namespace
}  // namespace xce::e2e
