// The ledger's books of capacity, efficiency and losses. Each line of a book is a *tally*: some
// named series with at most one point per hour. Everything but a correction is booked at the
// present, so the past stays as it is. docs/internals/ledger.md explains it. PURE.
#ifndef XCE_CONTROLLER_STATE_LEDGER_BOOKS_H_
#define XCE_CONTROLLER_STATE_LEDGER_BOOKS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "controller/state/ledger/ledger.h"
#include "model/report/tallies.h"

namespace xce::state {

inline constexpr size_t kMaxCapacityTallies = 10'000, kMaxTallyKeyBytes = 16'384;
// A serving primary writes entries more often. After this time without one, capacity is unknown.
inline constexpr LedgerTime kMaxSilenceS = 300;
// The book of losses that a late result can still correct. It has at most one tally per job in the
// state, and no query reads it. The hosts' periods are not tallies, so their number is free.
inline constexpr LedgerBook kAssumedLosses = LedgerBook::kHostPeriods;
enum AssumedLossName { kLossJob, kLossAccount, kLossUser, kLossQueue, kLossHost, kLossNames };

struct TallyKey {
  LedgerBook book = LedgerBook::kCapacity;
  std::vector<std::string> names;
  bool operator<(const TallyKey& other) const {
    return std::tie(book, names) < std::tie(other.book, other.names);
  }
};

struct TallyColumn {
  LedgerSeries series;
  uint64_t rate = 0;  // derived: the series' final rate
};
using Tally = std::map<std::string, TallyColumn>;

using CapacityParts = std::array<uint64_t, report::kCapacityParts>;
using CapacityRates = std::map<TallyKey, CapacityParts>;

struct BooksHead {
  LedgerTime began = 0;           // 0: not yet
  LedgerTime recorded_until = 0;  // the present, at which changes are booked
  LedgerPeriods periods;
  TallyKey next_key;  // where compact() continues
};

// Pass each stored value to add(values...), for digests.
template <typename Add>
void each_value(const BooksHead& head, const Add& add) {
  add(head.began, head.recorded_until, head.next_key.book, head.next_key.names);
  for (const LedgerTime time : head.periods.kept_from) add(time);
}
template <typename Add>
void each_value(const TallyKey& key, const Tally& tally, const Add& add, size_t count = SIZE_MAX,
                uint32_t seed = 0) {
  add(key.book, key.names);
  for (const auto& [name, column] : tally) {
    add(name);
    each_point(column.series, add, count, seed);
  }
}

class Books {
 public:
  const BooksHead& head() const { return head_; }
  const std::map<TallyKey, Tally>& tallies() const { return tallies_; }
  size_t points() const { return points_; }

  // Call at the start of each entry, with the step that the clock has made since the last one.
  // The first call begins the books.
  void advance(LedgerTime now, int64_t step_s);

  // Adds these amounts, modulo 2^64, to the rates of capacity.
  void change_capacity(const CapacityRates& changes);
  void set_capacity(const CapacityRates& rates);
  bool has_capacity(const CapacityRates& rates) const;

  // Adds amounts to a book other than capacity.
  void count(const TallyKey& key, const std::vector<TimeUsed>& amounts);
  // Takes an amount that was counted at `time` out of a column, and adds it to `to` if that is set.
  void recount(const TallyKey& key, LedgerTime time, const TimeUsed& amount, const std::string& to);
  // Removes the job's tally from kAssumedLosses, and returns it. It is empty if there is none.
  std::pair<TallyKey, Tally> take_assumed_loss(JobId job);

  // Merges a bounded number of points if there are too many. Call it once per entry.
  void compact(size_t max_points = kMaxLedgerPoints);

  // From a snapshot. False: the tally is malformed.
  void restore(const BooksHead& head) { head_ = head; }
  bool restore(const TallyKey& key, Tally tally);

 private:
  // The key itself, unless its tally would be beyond the bounds.
  TallyKey bounded(const TallyKey& key) const;
  Tally& tally_of(const TallyKey& key);
  // What must be added to the present rates to get these.
  CapacityRates difference_to(const CapacityRates& rates) const;
  void book(const CapacityRates& changes);
  template <typename Edit>
  void edit(TallyColumn& column, const Edit& change);
  void change_rate_at(TallyColumn& column, LedgerTime time, uint64_t by);
  // Adds the present rates, multiplied by 1 or -1, from `time` on: to their parts, or as unknown.
  void apply_rates(const CapacityRates& rates, LedgerTime time, int64_t sign, bool as_unknown);
  CapacityRates present_rates() const;
  // Continues the present rates until `time`, except where there are records already.
  void record_until(LedgerTime time);
  // Ends the rates at the present, and begins them at the first time from `time` on without records.
  void move_present(LedgerTime time);
  // Ends the unknown period around `time` there.
  void shorten_silence(LedgerTime time);
  // Where the next records after the present begin, or UINT32_MAX.
  LedgerTime next_records() const;

  BooksHead head_;
  std::map<TallyKey, Tally> tallies_;
  std::map<LedgerBook, size_t> sizes_;  // derived, like the next two
  size_t points_ = 0, long_series_ = 0;
  LedgerTime latest_point_ = 0;  // derived: no series has a later point
};

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_LEDGER_BOOKS_H_
