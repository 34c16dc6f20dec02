// A running cluster is upgraded to the next release, one controller after the other, as
// docs/admin/upgrade.md says; primaries die in between, and one controller
// goes back. No acknowledged write is lost or done twice, and new rules act once all know them.
#include "e2e/framework/run.h"
#include "e2e/failover/loaded.h"
#include "common/base/version.h"

namespace xce::e2e {
namespace {

constexpr char kNow[] = "controller/xce_controller";
constexpr char kNext[] = "e2e/features/formats/xce_controller_next";
constexpr double kLongestPauseMs = 5000;  // on a machine that does other things, too

class Upgrade : public LoadedTest {
 protected:
  const std::string now_ = version_text(own_version()), next_ = version_text(own_version() + 1);

  // Calls take(const xce_cluster_status_t&) with what the primary tells; false when none does.
  template <typename Take>
  bool ask(Take take) {
    Client client(cluster_->masters(), 2000);
    xce_cluster_status_t* status = nullptr;
    if (xcecli_clusterstatus(client.ctx(), &status) < 0) return false;
    const bool told = status->ready && take(*status);
    xce_free_cluster_status(status);
    return told;
  }
  std::string version() {
    std::string version;
    ask([&](const xce_cluster_status_t& status) { return !(version = status.version).empty(); });
    return version;
  }
  // Whether the primary sees that controller with this release and nothing behind.
  bool is_back(int node, const std::string& release) {
    return ask([&](const xce_cluster_status_t& status) {
      for (size_t i = 0; i < status.nnodes; ++i)
        if (const xce_node_t& each = status.nodes[i]; each.id == static_cast<uint64_t>(node) + 1)
          return each.connected && absl::StartsWith(each.release, release) &&
                 each.match_index >= status.commit;
      return false;
    });
  }
  // Stops a controller and starts it as the other release, in the same data directory.
  void become(int node, const char* program) {
    cluster_->set_program(node, program);
    cluster_->controller(node).terminate(milliseconds(15000));
    ASSERT_TRUE(cluster_->start_controller(node).ok());
    EXPECT_TRUE(wait_until([&] { return is_back(node, program == kNext ? next_ : now_); }, kLimit))
        << "controller " << node + 1;
  }
  int standby() { return (cluster_->wait_primary(-1, kLimit) + 1) % 3; }
};

TEST_F(Upgrade, UnderLoadWhilePrimariesDie) {
  ASSERT_NO_FATAL_FAILURE(start_whole({}));
  ASSERT_NO_FATAL_FAILURE(submit_long_jobs(2));
  begin_load();
  const int first = standby();
  ASSERT_NO_FATAL_FAILURE(become(first, kNext));
  EXPECT_TRUE(progress(8));
  for (int i = 0; i < 2; ++i) {  // so that either release leads
    const int killed = kill_primary();
    ASSERT_GE(cluster_->wait_primary(killed, kLimit), 0);
    ASSERT_TRUE(cluster_->start_controller(killed).ok());
    ASSERT_TRUE(wait_until([&] { return is_back(killed, "0."); }, kLimit));
    EXPECT_TRUE(progress(8));
  }
  ASSERT_NO_FATAL_FAILURE(become((first + 1) % 3, kNext));
  EXPECT_TRUE(progress(8));
  ASSERT_NO_FATAL_FAILURE(become(first, kNow));  // and back
  EXPECT_TRUE(progress(8));
  EXPECT_EQ(version(), now_);
  ASSERT_NO_FATAL_FAILURE(become(first, kNext));
  EXPECT_EQ(version(), now_);
  ASSERT_NO_FATAL_FAILURE(become((first + 2) % 3, kNext));
  EXPECT_TRUE(wait_until([&] { return version() == next_; }, kLimit)) << version();
  EXPECT_TRUE(progress(8));
  kill_primary();
  EXPECT_TRUE(progress(8));
  double longest_ms = 0;
  end_load(&longest_ms);
  for (const ClientBalance& of : balance_) EXPECT_EQ(of.books.cut, 0u) << of.name;
  printf("longest pause of a caller %.0f ms\n", longest_ms);
  EXPECT_LT(longest_ms, kLongestPauseMs);
}

TEST_F(Upgrade, NewRulesActOnceAllControllersKnowThem) {
  constexpr size_t kEnded = 60;  // the next release keeps 50
  ASSERT_NO_FATAL_FAILURE(start({}));
  Client client(cluster_->masters());
  const auto end_jobs = [&](size_t n) {
    std::vector<uint64_t> jobs;
    while (jobs.size() < n) jobs.push_back(static_cast<uint64_t>(client.submit("true", "", "/")));
    EXPECT_EQ(xcecli_jobctrl(client.ctx(), jobs.data(), n, XCE_JOBCTRL_KILL, 0, false),
              static_cast<int>(n));
  };
  // Submits a job with a comment, which is new in the next release; what it is refused with.
  const auto refusal = [&] {
    xce_job_spec_t spec;
    xce_job_spec_init(&spec);
    const char* const args[] = {"true"};
    spec.args = args;
    spec.nargs = 1;
    spec.work_dir = "/";
    spec.comment = "words";
    if (client.submit(spec) > 0) return std::string();
    xce_error_t error;
    xcecli_last_error(&error);
    return std::string(error.message);
  };
  const auto lead = [&](int node) {
    const Finished moved = run("cli/xce", {"cluster", "transfer", "--to", absl::StrCat(node + 1)},
                               {"XCE_MASTERS=" + cluster_->masters()});
    EXPECT_EQ(moved.code, 0) << moved.err;
  };

  // Releases are mixed, and the new one leads: it does as the old ones do.
  const int first = standby();
  ASSERT_NO_FATAL_FAILURE(become(first, kNext));
  lead(first);
  end_jobs(kEnded);
  EXPECT_EQ(client.jobs().size(), kEnded);
  EXPECT_TRUE(absl::StrContains(refusal(), "requires release " + next_)) << refusal();

  for (const int node : {(first + 1) % 3, (first + 2) % 3})
    ASSERT_NO_FATAL_FAILURE(become(node, kNext));
  ASSERT_TRUE(wait_until([&] { return version() == next_; }, kLimit)) << version();
  EXPECT_EQ(refusal(), "");
  for (int node = 0; node < 3; ++node) {
    lead(node);
    EXPECT_EQ(client.jobs().size(), 50u + 1) << "controller " << node + 1;
  }
  EXPECT_EQ(client.jobs_and_history().size(), kEnded + 1);

  // Now there is no way back: the old release says so, and the others go on.
  const int old = standby();
  cluster_->set_program(old, kNow);
  cluster_->controller(old).terminate(milliseconds(15000));
  ASSERT_TRUE(cluster_->start_controller(old).ok());
  EXPECT_TRUE(wait_until(
      [&] { return absl::StrContains(trouble(old), "upgrade it to release " + next_); }, kLimit))
      << trouble(old);
  EXPECT_EQ(refusal(), "");
  ASSERT_NO_FATAL_FAILURE(become(old, kNext));
}

}  // namespace
}  // namespace xce::e2e
