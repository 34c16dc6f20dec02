#include "controller/consensus/log/stored_log.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <vector>

#include "controller/consensus/log/file_system.h"

namespace xce::consensus {
namespace {

class StoredLogTest : public testing::Test {
 protected:
  StoredLogTest() {
    const char* base = std::getenv("TEST_TMPDIR");
    std::string pattern = std::string(base != nullptr ? base : "/tmp") + "/stored-log-XXXXXX";
    path_ = ::mkdtemp(pattern.data());
    log_.restore(MemoryLog());
    log_.open(std::make_unique<LogWriter>(
                  open(), 1 << 20, [] {}, [] {}),
              1000);
  }
  ~StoredLogTest() override {
    log_.close();
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
  }
  std::unique_ptr<LogStore> open() {
    auto store = LogStore::open(posix_file_system(), path_ + "/log", 42, 64 * 1024);
    EXPECT_TRUE(store.ok()) << store.status();
    return *std::move(store);
  }
  void write(uint64_t first, unsigned n, uint64_t term = 1, const std::string& text = "text") {
    const std::string data = pad_entry(text);
    const std::vector<xce_core_entry> entries(n,
                                              {term, XCE_ENTRY_COMMAND, data.data(), data.size()});
    log_.write(first, entries.data(), n, now_ms_);
  }
  uint64_t progress() { return log_.on_progress(log_.writer()->progress(), now_ms_); }
  // The disk finishes what is queued.
  void flush() {
    while (log_.writer()->write_some()) {
    }
  }

  std::string path_;
  uint64_t now_ms_ = 5000;
  StoredLog log_;
};

TEST_F(StoredLogTest, OlderAppliedEntriesShrinkAndReadBackTheSame) {
  const std::string text(400, 'x');
  const size_t bytes = pad_entry(text).size();
  write(1, 5, /*term=*/3, text);
  for (uint64_t index = 1; index <= 4; ++index) log_.on_applied(index, 2 * bytes);
  for (uint64_t index = 1; index <= 5; ++index) {
    EXPECT_EQ(log_.memory().as_stored(index).data.size() < bytes / 4, index <= 2) << index;
    EXPECT_EQ(log_.memory().bytes_at(index), bytes);
    LogEntry expanded;
    const LogEntry& entry = log_.entry(index, &expanded);
    EXPECT_EQ(strip_padding(entry.data), text);
    EXPECT_EQ(entry.term, 3u);
    EXPECT_EQ(entry.type, XCE_ENTRY_COMMAND);
  }
}

TEST_F(StoredLogTest, AnEntryThatASnapshotHasReplacedIsNotCompressed) {
  write(1, 2, /*term=*/1, std::string(400, 'x'));
  log_.on_applied(1, 1000);
  log_.snapshot_taken(1, 1);
  log_.on_applied(2, 0);
  EXPECT_EQ(log_.memory().first_index(), 2u);
  EXPECT_NE(log_.memory().as_stored(2).expanded_bytes, 0u);
}

TEST_F(StoredLogTest, CountsAsStoredOnceTheDiskHasIt) {
  write(1, 3);
  EXPECT_EQ(log_.memory().last_index(), 3u);
  EXPECT_EQ(log_.stored(), 0u);
  EXPECT_EQ(progress(), 0u);
  flush();
  EXPECT_EQ(progress(), 3u);
  EXPECT_EQ(log_.stored(), 3u);
  EXPECT_EQ(progress(), 0u) << "nothing new";
}

TEST_F(StoredLogTest, AWriteUnderWayOfWhatIsGoneNeverCounts) {
  write(1, 5);
  write(3, 1, 2);  // takes the place of entries 3 to 5
  EXPECT_EQ(log_.memory().last_index(), 3u);
  EXPECT_EQ(log_.memory().last_term(), 2u);
  ASSERT_TRUE(log_.writer()->write_some());
  flush();
  EXPECT_EQ(progress(), 3u);
  log_.close();
  const auto store = open();
  const LogContents& contents = store->contents();
  ASSERT_EQ(contents.entries.size(), 3u);
  EXPECT_EQ(contents.entries.back().term, 2u);
}

TEST_F(StoredLogTest, ATruncationTakesBackWhatWasStored) {
  write(1, 5);
  flush();
  EXPECT_EQ(progress(), 5u);
  write(2, 1, 2);
  EXPECT_EQ(log_.stored(), 1u);
  flush();
  EXPECT_EQ(progress(), 2u);
}

TEST_F(StoredLogTest, LongBatchesGoAsSeveralItems) {
  write(1, 10, 1, std::string(400, 'x'));  // at most two go into one
  flush();
  EXPECT_EQ(progress(), 10u);
  log_.close();
  EXPECT_EQ(open()->contents().entries.size(), 10u);
}

TEST_F(StoredLogTest, TellsForHowLongTheDiskHasNotAnswered) {
  EXPECT_EQ(log_.stalled_ms(now_ms_ + 100), 0u);
  write(1, 1);
  now_ms_ += 700;
  write(2, 1);
  EXPECT_EQ(log_.stalled_ms(now_ms_), 700u);
  flush();
  progress();
  EXPECT_EQ(log_.stalled_ms(now_ms_ + 100), 0u);
}

TEST_F(StoredLogTest, ASnapshotTakesThePlaceOfTheLog) {
  write(1, 4);
  log_.replace(9, 3, "");
  EXPECT_EQ(log_.memory().first_index(), 10u);
  EXPECT_EQ(log_.memory().term_at(9), 3u);
  EXPECT_EQ(log_.stored(), 9u);
  flush();
  EXPECT_EQ(progress(), 0u);
  write(10, 1, 3);
  flush();
  EXPECT_EQ(progress(), 10u);
  log_.close();
  EXPECT_EQ(open()->contents().first_index, 10u);
}

}  // namespace
}  // namespace xce::consensus
