// The store and RocksDB's files: their format, and errors while reading them.
#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/sst_file_reader.h>
#include <rocksdb/table.h>

#include <cstring>
#include <fstream>
#include <functional>
#include <random>
#include <thread>

#include "controller/history/history_testutil.h"
#include "controller/history/keys.h"
#include "controller/history/store.h"

namespace xce::history {
namespace {

// Makes one read of a table file fail, on the thread that created it.
class FailingFiles final : public rocksdb::FileSystemWrapper {
 public:
  FailingFiles() : FileSystemWrapper(rocksdb::FileSystem::Default()) {}
  const char* Name() const override { return "FailingFiles"; }

  void fail_read(int number) { reads_left_ = number; }  // counted from 1; 0: none
  void count_only_first_blocks() { only_first_blocks_ = true; }
  bool has_failed() const { return reads_left_ <= 0; }

  rocksdb::IOStatus NewRandomAccessFile(const std::string& path,
                                        const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                                        rocksdb::IODebugContext* debug) override {
    rocksdb::IOStatus status = target()->NewRandomAccessFile(path, options, file, debug);
    if (status.ok()) *file = std::make_unique<File>(std::move(*file), this);
    return status;
  }

 private:
  class File final : public rocksdb::FSRandomAccessFileOwnerWrapper {
   public:
    File(std::unique_ptr<rocksdb::FSRandomAccessFile> file, FailingFiles* files)
        : FSRandomAccessFileOwnerWrapper(std::move(file)), files_(files) {}
    rocksdb::IOStatus Read(uint64_t offset, size_t n, const rocksdb::IOOptions& options,
                           rocksdb::Slice* result, char* scratch,
                           rocksdb::IODebugContext* debug) const override {
      if (std::this_thread::get_id() == files_->thread_ &&
          (offset == 0 || !files_->only_first_blocks_) && --files_->reads_left_ == 0)
        return rocksdb::IOStatus::IOError("injected");
      return target()->Read(offset, n, options, result, scratch, debug);
    }

   private:
    FailingFiles* const files_;
  };

  const std::thread::id thread_ = std::this_thread::get_id();
  int reads_left_ = 0;
  bool only_first_blocks_ = false;
};

// Has no space for new files.
class FullDisk final : public rocksdb::FileSystemWrapper {
 public:
  FullDisk() : FileSystemWrapper(rocksdb::FileSystem::Default()) {}
  const char* Name() const override { return "FullDisk"; }

  rocksdb::IOStatus NewWritableFile(const std::string&, const rocksdb::FileOptions&,
                                    std::unique_ptr<rocksdb::FSWritableFile>*,
                                    rocksdb::IODebugContext*) override {
    return rocksdb::IOStatus::NoSpace("injected");
  }
};

TEST(StoreOnFullDisk, ReportsResourceExhausted) {
  const TempDir dir;
  const auto env = rocksdb::NewCompositeEnv(std::make_shared<FullDisk>());
  const absl::Status status = Store::open(dir / "history", 0, 0, env.get()).status();
  EXPECT_TRUE(absl::IsResourceExhausted(status)) << status;
}

class StoreFilesTest : public testing::Test {
 protected:
  static constexpr JobId kJobs = 3000, kSteps = 40;

  // Writes one table file with many blocks: the jobs, then the steps of job 1.
  void SetUp() override {
    std::mt19937 random(1);
    std::vector<Row> rows;
    for (JobId id = 1; id <= kJobs + kSteps; ++id) {
      Job job = ended_job(id);
      job.spec.body = nullptr;
      for (int i = 0; i < 5; ++i) job.reason = job.reason.text() + std::to_string(random());
      if (id > kJobs) {
        job.spec.user = "alice";
        job.spec.step = std::make_shared<const Step>(Step{1, {}});
      }
      rows.push_back(row(id, std::move(job)));
    }
    ASSERT_TRUE((*Store::open(dir_ / "written", 0))->write(rows, kJobs + kSteps).ok());
    ASSERT_TRUE(Store::open(dir_ / "written", 0).ok());  // opening flushes the write-ahead log
  }

  // Runs the operation on a fresh copy of the store for each read that it makes, with that read
  // failing, and expects the error every time.
  void expect_each_read_error(const std::function<absl::Status(Store*)>& operation,
                              uint64_t max_jobs = 0, uint64_t max_bytes = 0) {
    const std::unique_ptr<rocksdb::Env> env = rocksdb::NewCompositeEnv(files_);
    for (int read = 1;; ++read) {
      std::filesystem::remove_all(dir_ / "copy");
      std::filesystem::copy(dir_ / "written", dir_ / "copy");
      files_->fail_read(0);
      const auto store = Store::open(dir_ / "copy", max_jobs, max_bytes, env.get());
      ASSERT_TRUE(store.ok()) << store.status();
      files_->fail_read(read);
      const absl::Status status = operation(store->get());
      if (!files_->has_failed()) {
        EXPECT_TRUE(status.ok()) << status;
        EXPECT_GT(read, 1) << "the operation read nothing";
        return;
      }
      EXPECT_NE(status.message().find("injected"), std::string::npos) << "read " << read;
    }
  }
  void expect_each_read_error(const Query& query) {
    expect_each_read_error([&query](Store* store) { return store->find(query).status(); });
  }

  const std::shared_ptr<FailingFiles> files_ = std::make_shared<FailingFiles>();
  TempDir dir_;
  const std::atomic<bool> stop_{false};
};

void expect_pinned_format(const std::string& path, const std::string& compression) {
  // The footer: the checksum type, two block handles, the format version, a magic number.
  char footer[53];
  std::ifstream file(path, std::ios::binary);
  ASSERT_TRUE(
      file.seekg(-std::streamoff{sizeof footer}, std::ios::end).read(footer, sizeof footer));
  uint32_t format_version = 0;
  std::memcpy(&format_version, footer + 41, sizeof format_version);
  EXPECT_EQ(format_version, 5u) << path;
  EXPECT_EQ(footer[0], 4) << path << " does not use XXH3";
  rocksdb::SstFileReader reader{rocksdb::Options()};
  ASSERT_TRUE(reader.Open(path).ok());
  EXPECT_EQ(reader.GetTableProperties()->compression_name, compression) << path;
}

TEST_F(StoreFilesTest, WritesTablesAndExportsInThePinnedFormat) {
  int tables = 0;
  for (const auto& file : std::filesystem::directory_iterator(dir_ / "written")) {
    if (file.path().extension() != ".sst") continue;
    expect_pinned_format(file.path(), "LZ4");
    ++tables;
  }
  EXPECT_EQ(tables, 1);
  ASSERT_TRUE((*Store::open(dir_ / "written", 0))->export_to(dir_ / "export", 0, stop_).ok());
  expect_pinned_format(dir_ / "export", "ZSTD");
}

// Opens a store as release 0.3 does, which writes whole indexes and filters.
std::unique_ptr<rocksdb::DB> open_as_release_0_3(const std::string& path) {
  rocksdb::BlockBasedTableOptions table;
  table.format_version = 5;
  table.cache_index_and_filter_blocks = true;
  table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(10));
  rocksdb::Options options;
  options.compression = rocksdb::kLZ4Compression;
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  rocksdb::DB* db = nullptr;
  const rocksdb::Status status = rocksdb::DB::Open(options, path, &db);
  EXPECT_TRUE(status.ok()) << status.ToString();
  return std::unique_ptr<rocksdb::DB>(db);
}

uint64_t index_partitions(rocksdb::DB* db) {
  rocksdb::TablePropertiesCollection tables;
  EXPECT_TRUE(db->GetPropertiesOfAllTables(&tables).ok());
  uint64_t partitions = 0;
  for (const auto& [path, table] : tables) partitions += table->index_partitions;
  return partitions;
}

TEST_F(StoreFilesTest, PartitionedAndWholeIndexesAreReadInBothDirections) {
  std::unique_ptr<rocksdb::DB> older = open_as_release_0_3(dir_ / "written");
  ASSERT_NE(older, nullptr);
  EXPECT_GT(index_partitions(older.get()), 0u);
  for (JobId id = 1; id <= kJobs; ++id) {
    std::string value;
    const std::string key = share_key(id % 2 == 0 ? "bob" : "alice", id);
    ASSERT_TRUE(older->Get(rocksdb::ReadOptions(), key, &value).ok()) << id;
    ASSERT_TRUE(older->Put(rocksdb::WriteOptions(), key, value).ok());
  }
  ASSERT_TRUE(older->CompactRange(rocksdb::CompactRangeOptions(), nullptr, nullptr).ok());
  EXPECT_EQ(index_partitions(older.get()), 0u);
  older.reset();

  Query query;
  query.max_jobs = kJobs + kSteps;
  const auto page = (*Store::open(dir_ / "written", 0))->find(query);
  ASSERT_TRUE(page.ok()) << page.status();
  EXPECT_EQ(page->jobs.size(), kJobs + kSteps);
}

TEST_F(StoreFilesTest, ReportsReadErrorsWhenListingSteps) {
  Query query;
  query.filter.steps_of = {1, 2000};
  query.filter.steps = Steps::kAll;
  expect_each_read_error(query);
}

TEST_F(StoreFilesTest, ReportsReadErrorsWhenLookingUpIds) {
  Query query;
  query.filter.ids = {1, 1500, kJobs};
  expect_each_read_error(query);
}

TEST_F(StoreFilesTest, ReportsReadErrorsWhenScanning) {
  Query query;
  query.max_jobs = 50;
  expect_each_read_error(query);
  query.filter.user = "bob";
  expect_each_read_error(query);
}

TEST_F(StoreFilesTest, ReportsReadErrorsAndDamageWhereALevelsNextFileBegins) {
  std::vector<rocksdb::LiveFileMetaData> files;
  {
    rocksdb::Options small_files;
    small_files.target_file_size_base = 100'000;
    small_files.compression = rocksdb::kLZ4Compression;
    rocksdb::DB* opened = nullptr;
    ASSERT_TRUE(rocksdb::DB::Open(small_files, dir_ / "written", &opened).ok());
    const std::unique_ptr<rocksdb::DB> db(opened);
    rocksdb::CompactRangeOptions rewrite;
    rewrite.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForce;
    ASSERT_TRUE(db->CompactRange(rewrite, nullptr, nullptr).ok());
    db->GetLiveFilesMetaData(&files);
    ASSERT_GT(files.size(), 2U);
  }
  const auto export_all = [this](Store* store) {
    return store->export_to(dir_ / "pack", 0, stop_);
  };
  // With rows in memory, the iterator must merge.
  const auto write_and_export = [&](Store* store) {
    const absl::Status written = store->write({row(9000, ended_job(9000))}, 9000);
    return written.ok() ? export_all(store) : written;
  };
  files_->count_only_first_blocks();
  expect_each_read_error(write_and_export);
  const auto store = Store::open(dir_ / "written", 0).value();
  std::fstream(files[1].db_path + files[1].name, std::ios::in | std::ios::out) << "damage";
  EXPECT_FALSE(write_and_export(store.get()).ok());
}

TEST_F(StoreFilesTest, ReportsReadErrorsWhenDroppingByAge) {
  expect_each_read_error([](Store* store) { return store->write({}, 5000); }, /*max_jobs=*/1000);
}

TEST_F(StoreFilesTest, ReportsReadErrorsWhenDroppingBySize) {
  uint64_t bytes = 0;
  for (const auto& file : std::filesystem::directory_iterator(dir_ / "written"))
    if (file.path().extension() == ".sst") bytes += file.file_size();
  expect_each_read_error([](Store* store) { return store->write({}, 5000); }, 0,
                         /*max_bytes=*/bytes / 10 * 8);
}

}  // namespace
}  // namespace xce::history
