// The books as data structures. capacity_test.cc tests what the state machine records in them.
#include "controller/state/ledger/books.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "controller/state/ledger/read_books.h"
#include "gtest/gtest.h"

namespace xce::state {
namespace {

constexpr LedgerTime kHour = 3600, kDay = 24 * kHour, kJanuary = 1'767'225'600;  // 2026

TallyKey cpus_of_queue(const std::string& queue) {
  return {LedgerBook::kCapacity, {"", queue, "cpu"}};
}

// The sums of the rows and of the intervals of all pages.
struct BookSums {
  uint64_t rows = 0, intervals = 0;
  size_t pages = 0, most_intervals = 0;
};

BookSums read_capacity(const Books& books, int64_t since, int64_t until, uint32_t step_s) {
  LedgerQuery query{since * 1000, until * 1000};
  query.book = LedgerBook::kCapacity;
  query.step_s = step_s;
  const int64_t now_ms = int64_t{books.head().recorded_until} * 1000;
  BookSums sums;
  std::vector<std::string> position;
  do {
    const LedgerPage page = read_tallies(books, {query, HostNames(), now_ms}, Viewer(), &position);
    ++sums.pages;
    sums.most_intervals = std::max(sums.most_intervals, page.intervals.size());
    for (const TallyRow& row : page.tallies)
      for (const TimeUsed& one : row.amounts) sums.rows += one.seconds;
    for (const TallyInterval& interval : page.intervals)
      for (const TimeUsed& one : interval.amounts) sums.intervals += one.seconds;
  } while (!position.empty());
  return sums;
}

TEST(BooksOfCapacity, StayWithinTheirBoundAndKeepMonthsExact) {
  constexpr size_t kMaxPoints = 1500;
  Books books;
  books.advance(kJanuary, 0);
  books.change_capacity({{cpus_of_queue("a"), {0, 10}}});
  uint64_t by = 1;
  for (LedgerTime now = kJanuary; now < kJanuary + 100 * kDay; now += kMaxSilenceS) {
    books.advance(now, 0);
    books.change_capacity({{cpus_of_queue("a"), {by, 0 - by}}});
    by = 0 - by;
    books.compact(kMaxPoints);
    ASSERT_LE(books.points(), kMaxPoints + 2);
  }
  const BookSums january = read_capacity(books, kJanuary, kJanuary + 31 * kDay, kHour);
  EXPECT_EQ(january.rows, 10u * 31 * kDay);
  EXPECT_EQ(january.intervals, january.rows);
  EXPECT_LE(read_capacity(books, 0, 0, 1).most_intervals, kMaxLedgerIntervals);
}

TEST(BooksOfCapacity, CountTalliesBeyondTheirBoundAsOther) {
  Books books;
  books.advance(kJanuary, 0);
  CapacityRates rates;
  for (size_t i = 0; i < kMaxCapacityTallies + 5; ++i)
    rates[cpus_of_queue(absl::StrCat("q", i))] = {0, 2};
  books.change_capacity(rates);
  EXPECT_EQ(books.tallies().size(), kMaxCapacityTallies + 1);
  EXPECT_TRUE(books.has_capacity(rates));
  books.advance(kJanuary + 10, 0);
  const BookSums sums = read_capacity(books, 0, 0, kHour);
  EXPECT_EQ(sums.rows, rates.size() * 2 * 10);
  EXPECT_EQ(sums.intervals, sums.rows);
  EXPECT_GT(sums.pages, 1u);
}

TEST(HistoryOfHosts, DeletesTheOldestPeriodsAndSaysSo) {
  HostHistory history;
  Host quiet, flapping;
  quiet.attrs.name = "quiet";
  flapping.attrs.name = "flapping";
  history.record(quiet, 1);
  history.end("quiet", 2);
  for (int64_t time_ms = 10; time_ms < 1000; ++time_ms) {
    flapping.state = time_ms % 2 == 0 ? HostState::kUp : HostState::kUnreachable;
    history.record(flapping, time_ms);
  }
  EXPECT_EQ(history.size(), kMaxPeriodsPerHost + 1);
  EXPECT_TRUE(history.all().at("flapping").front().earlier_deleted);
  EXPECT_EQ(history.deleted_until_ms(), 0);
  Host late;
  late.attrs.name = "late";
  history.record(late, 1000, /*max_periods=*/history.size());
  EXPECT_EQ(history.all().count("quiet"), 0u);
  EXPECT_EQ(history.deleted_until_ms(), 2);
}

}  // namespace
}  // namespace xce::state
