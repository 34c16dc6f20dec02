// A backup is taken while people submit; the cluster is lost; a new one begins from the file, has
// every job that had been acknowledged before, and runs nothing twice.
#include <algorithm>
#include <atomic>
#include <fstream>
#include <mutex>
#include <set>
#include <thread>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/str_split.h"
#include "e2e/framework/fixture.h"
#include "e2e/framework/run.h"

namespace xce::e2e {
namespace {

constexpr milliseconds kLimit{20000};

class Backup : public ClusterTest {
 protected:
  Finished xce(std::vector<std::string> args) {
    return run("cli/xce", args, {"XCE_MASTERS=" + cluster_->masters(), "NO_COLOR=1"});
  }
  std::string file() const { return cluster_->dir() + "/backup"; }
  Finished restore(int node) {
    return run("controller/xce_controller",
               {"--restore", file(), "--id", absl::StrCat(node + 1), "--peers",
                absl::StrCat(node + 1, "=", cluster_->address(node)), "--data-dir",
                cluster_->data_dir(node)});
  }
  Finished force_new_cluster(int node) {
    return run("controller/xce_controller",
               {"--force-new-cluster", "--id", absl::StrCat(node + 1), "--peers",
                absl::StrCat(node + 1, "=", cluster_->address(node)), "--data-dir",
                cluster_->data_dir(node)});
  }
  // Returns the primary, which keeps its disk.
  int lose_the_standbys() {
    const int survivor = cluster_->wait_primary(-1, kLimit);
    for (int node = 0; node < 3; ++node) {
      if (node == survivor) continue;
      cluster_->controller(node).kill9();
      cluster_->lose_disk(node);
    }
    return survivor;
  }
  void continue_from(int survivor) {
    cluster_->controller(survivor).kill9();
    const Finished forced = force_new_cluster(survivor);
    ASSERT_EQ(forced.code, 0) << forced.err;
    EXPECT_TRUE(absl::StrContains(forced.out, "is missing")) << forced.out;
    EXPECT_TRUE(absl::StrContains(force_new_cluster(survivor).err, "only member"));
    cluster_->use_masters({survivor});
    ASSERT_TRUE(cluster_->start_controller(survivor).ok());
    ASSERT_EQ(cluster_->wait_primary(-1, kLimit), survivor);
  }
};

TEST_F(Backup, ThePrintedCommandRestoresIt) {
  start(ClusterOptions());
  const std::string out = xce({"cluster", "backup", file()}).out;
  const std::string program = "  xce_controller ";
  ASSERT_TRUE(absl::StrContains(out, program)) << out;
  const std::string args = absl::StrReplaceAll(
      out.substr(out.find(program) + program.size()),
      {{"HOST:PORT", cluster_->address(0)}, {"EMPTY_DIR", cluster_->dir() + "/new"}, {"\n", ""}});
  const Finished restored = run("controller/xce_controller", absl::StrSplit(args, ' '));
  EXPECT_EQ(restored.code, 0) << restored.err;
}

TEST_F(Backup, UnderLoadAndRestored) {
  ClusterOptions options;
  options.workers = 1;
  options.schedulers = 1;
  start(options);
  Client client(cluster_->masters());
  // One that runs on through all of it, and one that never started.
  const std::string done = cluster_->dir() + "/done";
  const int64_t running =
      client.submit(absl::StrCat("echo begun >> ", done, "; while [ ! -e ", cluster_->dir(),
                                 "/go ]; do sleep 0.05; done; echo ended >> ", done),
                    "running", cluster_->dir());
  ASSERT_GT(running, 0);
  ASSERT_TRUE(wait_until([&] { return absl::StrContains(read_file(done), "begun"); }, kLimit));
  xce_job_spec_t spec;
  xce_job_spec_init(&spec);
  const char* const args[] = {"true"};
  spec.name = "waiting";
  spec.args = args;
  spec.nargs = 1;
  spec.work_dir = cluster_->dir().c_str();
  spec.options.begin_ms = 4'102'444'800'000;  // in 2100
  spec.submit_key = "waiting-1";
  const int64_t waiting = client.submit(spec);
  ASSERT_GT(waiting, 0);

  std::atomic<bool> stop{false};
  std::mutex mutex;
  std::vector<uint64_t> ids;
  std::thread load([&] {
    Client mine(cluster_->masters());
    for (int i = 0; !stop; ++i) {
      const int64_t id = mine.submit("true", absl::StrCat("j", i), cluster_->dir());
      const std::lock_guard<std::mutex> lock(mutex);
      if (id > 0) ids.push_back(static_cast<uint64_t>(id));
    }
  });
  ASSERT_TRUE(wait_until(
      [&] {
        const std::lock_guard<std::mutex> lock(mutex);
        return ids.size() > 50;
      },
      kLimit));
  std::vector<uint64_t> before;
  {
    const std::lock_guard<std::mutex> lock(mutex);
    before = ids;
  }
  const Finished taken = xce({"cluster", "backup", file()});
  ASSERT_EQ(taken.code, 0) << taken.err;
  EXPECT_EQ(xce({"cluster", "backup", file()}).code, 1) << "it is there already";
  stop = true;
  load.join();

  // Everything is lost but the file and the worker.
  for (int node = 0; node < 3; ++node) {
    cluster_->controller(node).kill9();
    cluster_->lose_disk(node);
  }
  const Finished restored = restore(0);
  ASSERT_EQ(restored.code, 0) << restored.err;
  EXPECT_TRUE(absl::StrContains(restored.out, "Restored the backup")) << restored.out;
  EXPECT_EQ(restore(0).code, 1) << "not twice";
  cluster_->use_masters({0});
  ASSERT_TRUE(cluster_->start_controller(0).ok());
  ASSERT_EQ(cluster_->wait_primary(-1, kLimit), 0);

  // The ledger: what was acknowledged before the backup is there.
  int status = -1;
  Client again(cluster_->masters());
  auto jobs = again.jobs(&status);
  ASSERT_EQ(status, 0);
  for (const uint64_t id : before) EXPECT_EQ(jobs.count(id), 1u) << id;
  EXPECT_EQ(jobs[static_cast<uint64_t>(waiting)].state, XCE_JOB_HELD);
  EXPECT_TRUE(absl::StrContains(jobs[static_cast<uint64_t>(waiting)].reason, "restored"))
      << jobs[static_cast<uint64_t>(waiting)].reason;
  // The same key is the same job, and a new one gets an id that nobody has had.
  EXPECT_EQ(again.submit(spec), -E_XCE_DUP_JOB);
  EXPECT_GT(again.submit("true", "new", cluster_->dir()), 10000000);

  // The worker comes back with the job that ran on.
  ASSERT_TRUE(cluster_->wait_hosts(1, kLimit));
  std::ofstream(cluster_->dir() + "/go") << "go";
  EXPECT_TRUE(wait_until(
      [&] {
        jobs = again.jobs(&status);
        return status == 0 && jobs[static_cast<uint64_t>(running)].state == XCE_JOB_COMPLETED;
      },
      kLimit))
      << jobs[static_cast<uint64_t>(running)].reason;
  const std::vector<std::string> lines = absl::StrSplit(read_file(done), '\n', absl::SkipEmpty());
  EXPECT_EQ(lines, (std::vector<std::string>{"begun", "ended"}));

  // And it is a whole cluster again.
  for (int i = 0; i < 2; ++i) {
    const int node = cluster_->add_controller();
    ASSERT_TRUE(cluster_->start_controller(node).ok());
    const Finished added =
        xce({"cluster", "add", absl::StrCat(node + 1, "=", cluster_->address(node))});
    EXPECT_EQ(added.code, 0) << added.err;
  }
}

TEST_F(Backup, TheClusterContinuesFromTheLogOfASurvivor) {
  ClusterOptions options;
  options.workers = options.schedulers = options.worker_cpus = 1;
  start(options);
  const std::string& dir = cluster_->dir();
  Client client(cluster_->masters());
  const int64_t running =
      client.submit("echo begun >> runs; while [ ! -e go ]; do sleep 0.05; done", "running", dir);
  ASSERT_TRUE(wait_until([&] { return !read_file(dir + "/runs").empty(); }, kLimit));
  const int64_t waiting = client.submit("true", "waiting", dir);
  ASSERT_GT(waiting, 0);

  const int survivor = lose_the_standbys();
  EXPECT_EQ(force_new_cluster(survivor).code, 1) << "it still runs";
  const std::vector<int> lost = {(survivor + 1) % 3, (survivor + 2) % 3};
  for (const int node : lost) ASSERT_TRUE(cluster_->start_controller(node).ok());
  const auto names_the_way_out = [&] {
    return absl::StrContains(cluster_->log(absl::StrCat("controller", lost[0] + 1)),
                             "--force-new-cluster");
  };
  EXPECT_TRUE(wait_until(names_the_way_out, kLimit));
  for (const int node : lost) cluster_->controller(node).kill9();
  EXPECT_TRUE(absl::StrContains(force_new_cluster(lost[0]).err, "no cluster's data"));
  ASSERT_NO_FATAL_FAILURE(continue_from(survivor));

  Client again(cluster_->masters());
  EXPECT_EQ(again.jobs()[waiting].state, XCE_JOB_HELD);
  EXPECT_GT(again.submit("true", "new", dir), 1'000'000'000);
  std::ofstream(dir + "/go") << "go";
  EXPECT_TRUE(wait_until([&] { return again.jobs()[running].state == XCE_JOB_COMPLETED; }, kLimit));
  EXPECT_EQ(read_file(dir + "/runs"), "begun\n");
  const int node = cluster_->add_controller();
  ASSERT_TRUE(cluster_->start_controller(node).ok());
  const Finished added =
      xce({"cluster", "add", absl::StrCat(node + 1, "=", cluster_->address(node))});
  EXPECT_EQ(added.code, 0) << added.err;
}

// Their scripts are too large for the state to keep all of these jobs.
TEST_F(Backup, ASurvivorKeepsItsSnapshotAndHistory) {
  constexpr size_t kJobs = 80;
  start(ClusterOptions());
  Client client(cluster_->masters());
  for (size_t i = 0; i < kJobs; ++i) {
    const int64_t id = client.submit(absl::StrCat(i, std::string(1'000'000, '#')), "large", "/");
    ASSERT_GT(id, 0);
    ASSERT_EQ(xce({"kill", absl::StrCat(id)}).code, 0);
  }
  ASSERT_LT(client.jobs().size(), kJobs);
  ASSERT_NO_FATAL_FAILURE(continue_from(lose_the_standbys()));
  EXPECT_EQ(Client(cluster_->masters()).jobs_and_history().size(), kJobs);
}

// The whole site goes down after a backup, and comes back from it.
TEST_F(Backup, WorkersThatWereDownKnowTheRestoredCluster) {
  ClusterOptions options;
  options.workers = 1;
  options.schedulers = 1;
  start(options);
  Client client(cluster_->masters());
  const auto begin = [&](const std::string& name) {
    const int64_t id = client.submit(
        absl::StrCat("touch ", name, ".begun; while [ ! -e ", name, ".go ]; do sleep 0.05; done"),
        name, cluster_->dir());
    EXPECT_GT(id, 0);
    EXPECT_TRUE(wait_until(
        [&] { return access((cluster_->dir() + "/" + name + ".begun").c_str(), F_OK) == 0; },
        kLimit));
    return static_cast<uint64_t>(id);
  };
  const auto end = [&](const std::string& name) {
    std::ofstream(cluster_->dir() + "/" + name + ".go") << "go";
  };
  const auto becomes = [&](Client* of, uint64_t id, xce_job_state_t state) {
    return wait_until([&] { return of->jobs()[id].state == state; }, kLimit);
  };
  const uint64_t runs_on = begin("runs_on"), ends = begin("ends");
  ASSERT_EQ(xce({"cluster", "backup", file()}).code, 0);
  end("ends");  // the backup does not know
  ASSERT_TRUE(becomes(&client, ends, XCE_JOB_COMPLETED));
  const uint64_t unknown = begin("unknown");

  cluster_->worker(0).kill9();
  for (int node = 0; node < 3; ++node) {
    cluster_->controller(node).kill9();
    cluster_->lose_disk(node);
  }
  cluster_->use_masters({0});
  const Finished restored = restore(0);
  ASSERT_EQ(restored.code, 0) << restored.err;
  ASSERT_TRUE(cluster_->start_controller(0).ok());
  ASSERT_EQ(cluster_->wait_primary(-1, kLimit), 0);
  ASSERT_TRUE(cluster_->start_worker(0).ok());
  Client again(cluster_->masters());
  EXPECT_TRUE(becomes(&again, ends, XCE_JOB_LOST)) << cluster_->log("worker1");
  end("runs_on");
  EXPECT_TRUE(becomes(&again, runs_on, XCE_JOB_COMPLETED)) << cluster_->log("worker1");
  EXPECT_EQ(again.jobs().count(unknown), 0u);
  EXPECT_TRUE(wait_until(
      [&] { return absl::StrContains(cluster_->log("worker1"), "has no record of the job"); },
      kLimit))
      << "the job that is unknown is ended";
  // And so it is at each further start.
  cluster_->worker(0).kill9();
  ASSERT_TRUE(cluster_->start_worker(0).ok());
  const int64_t next = again.submit("true", "next", cluster_->dir());
  ASSERT_GT(next, 0);
  EXPECT_TRUE(becomes(&again, static_cast<uint64_t>(next), XCE_JOB_COMPLETED));
}

TEST_F(Backup, ADamagedOneIsRefused) {
  ClusterOptions options;
  options.controllers = 1;
  start(options);
  ASSERT_GT(Client(cluster_->masters()).submit("true", "one", cluster_->dir()), 0);
  ASSERT_EQ(xce({"cluster", "backup", file()}).code, 0);
  const std::string good = read_file(file());
  cluster_->lose_disk(0);
  const auto refused = [&](const std::string& bytes, const std::string& words) {
    std::ofstream(file(), std::ios::binary | std::ios::trunc) << bytes;
    const Finished finished = restore(0);
    EXPECT_EQ(finished.code, 1);
    EXPECT_TRUE(absl::StrContains(finished.err, words)) << finished.err;
  };
  refused(good.substr(0, good.size() / 2), "truncated");
  std::string bad = good;
  bad[good.size() / 2] = static_cast<char>(bad[good.size() / 2] ^ 4);
  refused(bad, "damaged");
  refused("hello", "not an XCE backup");
}

}  // namespace
}  // namespace xce::e2e
