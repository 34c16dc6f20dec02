// A backup becomes a new cluster, or is refused.
#include "controller/restore.h"

#include <gtest/gtest.h>

#include <atomic>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <sstream>

#include "controller/backup_contents.h"
#include "controller/consensus/snapshots/backup_format.h"
#include "controller/consensus/snapshots/snapshot_format.h"
#include "controller/history/store.h"
#include "controller/saved_state/state_codec.h"
#include "controller/state/testing/state_testutil.h"

namespace xce {
namespace {

namespace fs = std::filesystem;

class RestoreTest : public ::testing::Test {
 protected:
  RestoreTest() {
    const char* base = std::getenv("TEST_TMPDIR");
    std::string pattern = std::string(base != nullptr ? base : "/tmp") + "/restore-XXXXXX";
    dir_ = ::mkdtemp(pattern.data());
    cluster_.running();
    cluster_.run(state::alice(), state::a_job());
    write(backup());
  }
  ~RestoreTest() override { fs::remove_all(dir_); }

  // As the primary makes it.
  std::string backup() {
    std::string state, snapshot;
    EXPECT_TRUE(service::save_state(cluster_.state, [&](std::string_view bytes) {
      state.append(bytes);
      return true;
    }));
    consensus::SnapshotMeta meta;
    meta.index = meta.conf_index = cluster_.state.applied();
    meta.term = 3;
    meta.conf = std::string(16, '\0');
    meta.cluster = 5;
    uint32_t chain = 0;
    consensus::append_chunk(consensus::ChunkKind::kHeader, encode_snapshot_meta(meta), &chain,
                            &snapshot);
    for (size_t at = 0; at < state.size(); at += chunk_bytes_(at))
      consensus::append_chunk(consensus::ChunkKind::kData,
                              std::string_view(state).substr(at, chunk_bytes_(at)), &chain,
                              &snapshot);
    const uint64_t n = state.size();
    consensus::append_chunk(consensus::ChunkKind::kTrailer,
                            {reinterpret_cast<const char*>(&n), sizeof n}, &chain, &snapshot);
    consensus::BackupHeader header;
    header.cluster = 5;
    header.index = meta.index;
    header.time_ms = 1000;
    header.snapshot_bytes = snapshot.size();
    header.history_bytes = history_.size();
    return encode_backup_header(header) + snapshot + history_;
  }
  // Puts one ended job into the backup's history.
  void add_history() {
    auto store = history::Store::open(dir_ + "/old-history", 0);
    ASSERT_TRUE(store.ok()) << store.status();
    Job job = cluster_.job(1);
    job.state = JobState::kCompleted;
    job.end_ms = 5;
    ASSERT_TRUE((*store)->write({{1, std::make_shared<const Job>(job)}}, 1).ok());
    const std::atomic<bool> stop{false};
    ASSERT_TRUE((*store)->export_to(dir_ + "/pack", 0, stop).ok());
    std::ifstream in(dir_ + "/pack", std::ios::binary);
    history_.assign(std::istreambuf_iterator<char>(in), {});
  }
  void write(const std::string& bytes) {
    std::ofstream(file(), std::ios::binary | std::ios::trunc) << bytes;
  }
  std::string file() const { return dir_ + "/backup"; }
  absl::StatusOr<std::string> run(bool accept_loss = false) {
    consensus::Options options;
    options.self = 1;
    options.peers = {{1, "127.0.0.1", 9990}};
    options.data_dir = dir_ + "/data";
    return restore({file(), false, accept_loss}, options);
  }
  void expect_refused(const std::string& words) {
    const auto out = run();
    ASSERT_FALSE(out.ok());
    EXPECT_NE(out.status().ToString().find(words), std::string::npos) << out.status();
    EXPECT_NE(out.status().ToString().find(file()), std::string::npos) << out.status();
    EXPECT_FALSE(fs::exists(dir_ + "/data"));
  }

  // Expects a consistent state, in which each job is right or its loss is reported. Returns the
  // number of jobs that are left, with those of the history.
  uint64_t salvage(const std::string& bytes) {
    write(bytes);
    EXPECT_FALSE(read_backup(file(), false).ok());
    const auto backup = read_backup(file(), true);
    EXPECT_TRUE(backup.ok()) << backup.status();
    if (!backup.ok()) return 0;
    EXPECT_EQ(backup->state->check_invariants(), std::vector<std::string>());
    uint64_t jobs = backup->history_jobs;
    for (JobId id = 1; id < cluster_.state.next_job(); ++id) {
      const Job* const job = backup->state->job(id);
      if (job == nullptr) continue;
      ++jobs;
      EXPECT_EQ(job->spec.body->args, cluster_.job(id).spec.body->args);
    }
    EXPECT_TRUE(jobs == cluster_.state.next_job() || !backup->lost.empty());
    return jobs;
  }

  state::Cluster cluster_;
  std::string dir_, history_;
  // As releases up to 0.5 wrote them.
  std::function<size_t(uint64_t)> chunk_bytes_ = [](uint64_t) { return consensus::kSnapshotChunk; };
};

TEST_F(RestoreTest, SaysHowToAvoidLargeJobIds) {
  const auto large = run();
  ASSERT_TRUE(large.ok()) << large.status();
  EXPECT_NE(large->find("The first new job ID is "), std::string::npos) << *large;
  EXPECT_NE(large->find("with --small-job-ids --replace-data"), std::string::npos) << *large;
  Restore again{file()};
  again.small_job_ids = again.replace_data = true;
  consensus::Options options;
  options.self = 1;
  options.peers = {{1, "127.0.0.1", 9990}};
  options.data_dir = dir_ + "/data";
  const auto small = restore(again, options);
  ASSERT_TRUE(small.ok()) << small.status();
  EXPECT_EQ(small->find("first new job ID"), std::string::npos) << *small;
}

TEST_F(RestoreTest, TheHistoryComesWithIt) {
  add_history();
  write(backup());
  const auto out = run();
  ASSERT_TRUE(out.ok()) << out.status();
  const auto store = history::Store::open(dir_ + "/data/history", 0);
  ASSERT_TRUE(store.ok()) << store.status();
  EXPECT_GT((*store)->written(), cluster_.state.applied());  // as far as the new state
  const auto page = (*store)->find({});
  ASSERT_TRUE(page.ok());
  ASSERT_EQ(page->jobs.size(), 1u);
  EXPECT_EQ(page->jobs[0].id, 1u);
}

TEST_F(RestoreTest, ADamagedHistoryIsRefused) {
  add_history();
  std::string bad = backup();
  const size_t at = bad.size() - history_.size() + 30;
  bad[at] = static_cast<char>(bad[at] ^ 1);
  write(bad);
  const auto out = run();
  ASSERT_FALSE(out.ok());
  EXPECT_NE(out.status().ToString().find("history of ended jobs cannot be restored"),
            std::string::npos)
      << out.status();
}

TEST_F(RestoreTest, MakesADirectoryOnceAndLeavesAFullOneAlone) {
  const auto out = run();
  ASSERT_TRUE(out.ok()) << out.status();
  EXPECT_NE(out->find("1 jobs are waiting (all are held"), std::string::npos) << *out;
  EXPECT_TRUE(fs::exists(dir_ + "/data/identity"));
  const auto again = run();
  EXPECT_NE(again.status().ToString().find("is not empty"), std::string::npos) << again.status();
}

TEST_F(RestoreTest, WhatIsDamagedForeignOrNewerIsRefusedAndNothingIsMade) {
  const std::string good = backup();
  write("#!/bin/sh\n");
  expect_refused("not an XCE backup");
  write(good.substr(0, good.size() - 9));
  expect_refused("truncated");
  std::string bad = good;
  bad[20] = static_cast<char>(bad[20] ^ 1);
  write(bad);
  expect_refused("header is damaged");
  for (size_t at = consensus::kBackupHeaderSize; at < good.size(); at += 37) {
    bad = good;
    bad[at] = static_cast<char>(bad[at] ^ 1);
    write(bad);
    EXPECT_FALSE(run().ok()) << at;
    EXPECT_FALSE(fs::exists(dir_ + "/data"));
  }
  fs::remove(file());
  expect_refused("open");
}

TEST_F(RestoreTest, ADamagedPlaceCostsWhatIsThereWhenThatIsAccepted) {
  const std::string body(100000, 'x');  // so that not all jobs are in one chunk, nor in one record
  for (int i = 0; i < 20; ++i)
    cluster_.run(state::alice(), state::a_job({body + std::to_string(i)}));
  std::string bad = backup();
  const size_t at = bad.find("xxxxxxxx7");
  ASSERT_NE(at, std::string::npos);
  bad[at] = 'y';
  write(bad);
  const auto refused = run();
  EXPECT_NE(refused.status().ToString().find("--accept-loss"), std::string::npos)
      << refused.status();
  EXPECT_FALSE(fs::exists(dir_ + "/data"));
  const auto out = run(true);
  ASSERT_TRUE(out.ok()) << out.status();
  int waiting = 0;
  ASSERT_EQ(std::sscanf(out->c_str() + out->find(": "), ": %d jobs are waiting", &waiting), 1)
      << *out;
  EXPECT_LT(waiting, 21);
  EXPECT_GE(waiting, 12) << *out;
}

TEST_F(RestoreTest, SalvagesABackupThatIsTruncatedAnywhere) {
  add_history();
  const std::string good = backup();
  uint64_t jobs = 0;
  for (size_t size = consensus::kBackupHeaderSize; size < good.size(); size += 11) {
    SCOPED_TRACE(size);
    const uint64_t left = salvage(good.substr(0, size));
    ASSERT_GE(left, jobs);
    jobs = left;
  }
  EXPECT_EQ(jobs, 2u);  // those of the state
  write(good.substr(0, good.size() - 100));
  EXPECT_EQ(read_backup(file(), true).value().lost.back(), "the whole job history");
  ASSERT_TRUE(run(true).ok());
  EXPECT_TRUE(history::Store::open(dir_ + "/data/history", 0).value()->find({})->jobs.empty());
}

TEST_F(RestoreTest, SalvagesABackupThatIsDamagedAnywhere) {
  add_history();
  for (const bool small_chunks : {false, true}) {
    if (small_chunks) chunk_bytes_ = consensus::next_chunk_bytes;
    const std::string good = backup();
    for (size_t at = 0; at < good.size() - history_.size() + 100 && !HasFailure(); at += 7) {
      SCOPED_TRACE(at);
      std::string bad = good;
      bad[at] = static_cast<char>(bad[at] ^ (1 << at % 8));
      EXPECT_GE(salvage(bad), 1u);  // the state or the history
      if (at % 5 == 0) salvage(bad.replace(at, 512, 512, '\0').substr(0, good.size()));
    }
  }
}

TEST_F(RestoreTest, DamageAtTheBeginningCostsNoLaterJob) {
  for (int i = 0; i < 20; ++i)
    cluster_.run(state::alice(), state::a_job({std::string(100000, 'x') + std::to_string(i)}));
  write(backup().replace(0, 4096, 4096, '\0'));
  const auto backup = read_backup(file(), true);
  ASSERT_TRUE(backup.ok()) << backup.status();
  EXPECT_GE(backup->state->stats().pending, 12u);
  EXPECT_EQ(backup->state->next_job(), cluster_.state.next_job());
  const auto out = run(true);
  EXPECT_TRUE(out.ok()) << out.status();
}

TEST_F(RestoreTest, ASnapshotOfAControllerWillDo) {
  const std::string good = backup();
  write(good.substr(consensus::kBackupHeaderSize));
  const auto out = run();
  ASSERT_TRUE(out.ok()) << out.status();
  EXPECT_NE(out->find("1 jobs are waiting"), std::string::npos) << *out;
}

}  // namespace
}  // namespace xce
