// The usage ledger: one line per account, user and queue, and one meter per running attempt
// or host of a pool.
// docs/internals/ledger.md explains it. operations/site/charges.h decides what is charged. PURE.
#ifndef XCE_CONTROLLER_STATE_LEDGER_LEDGER_H_
#define XCE_CONTROLLER_STATE_LEDGER_LEDGER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "common/base/check.h"
#include "controller/state/ledger/periods.h"
#include "controller/state/ledger/series.h"
#include "model/accounting/budget.h"
#include "model/types/ledger.h"

namespace xce::state {

inline constexpr size_t kMaxLedgerPoints = 4'000'000, kMaxSeriesPoints = 20'000;
inline constexpr size_t kMaxLedgerLines = 50'000, kMaxLedgerKeyBytes = 512;
inline constexpr size_t kMaxLedgerGpuTypes = 16;   // per line
inline constexpr char kLedgerOther[] = "(other)";  // replaces names beyond these bounds

// The meters of pools' hosts have IDs that no job reaches.
inline constexpr JobId kFirstHostMeter = JobId{1} << 63;
JobId host_meter_id(const std::string& instance_key);

struct LedgerKey {
  std::string account, user, queue;
  bool operator<(const LedgerKey& other) const {
    return std::tie(account, user, queue) < std::tie(other.account, other.user, other.queue);
  }
};

// Resources are numbered as in Resources::Kind, followed by the line's GPU types. What fractions of
// GPUs add to a resource is counted in millionths, as a further type. So are the hosts of pools
// and their cost. Snapshots depend on the order of the columns.
struct LedgerLine {
  enum Counter : uint8_t { kJobs, kAttempts, kWait, kMaxWait, kCounters };
  enum Use : uint8_t { kUsed, kFailed, kPreempted, kUses };

  static size_t column_of(size_t resource, Use use) { return kCounters + resource * kUses + use; }
  size_t resources() const { return Resources::kKinds + gpu_types.size(); }
  std::string name_of(size_t resource) const;  // such as "cpu" or "gres/gpu:h100"
  // Whether this counts the millionths of another resource.
  bool is_part(size_t resource) const;
  // The resource that counts the millionths of this one, if the line has any.
  std::optional<size_t> part_of(size_t resource) const;

  std::vector<std::string> gpu_types;
  std::vector<LedgerSeries> columns =
      std::vector<LedgerSeries>(column_of(Resources::kKinds, kUsed));
  LedgerTime reset = 0;  // fair share omits earlier usage
};

using LedgerRates = std::vector<uint64_t>;  // by the resource's number in a line

struct LedgerMeter {
  // The time that the attempt has run until `time`, without its pauses.
  int64_t seconds_until(LedgerTime time) const;
  bool paused() const { return spans.back().to != kOpen; }

  static constexpr LedgerTime kOpen = UINT32_MAX;
  LedgerKey key;
  std::string weights;  // the queue's billing weights at the placement
  LedgerRates rates;
  std::vector<LedgerSpan> spans;  // the latest times between pauses; never empty
  uint32_t earlier_s = 0;         // the length of the spans before those
  // The time in which the controllers could not see the attempt, and when that last ended.
  uint32_t unseen_s = 0;
  LedgerTime unseen_until = 0;
  uint32_t waived_s = 0;  // of such time before the attempt started; never charged
};

// What a release has counted as failed or preempted.
struct LedgerWaste {
  LedgerLine::Use use = LedgerLine::kUsed;
  LedgerRates rates;
  std::vector<LedgerSpan> spans;
};

struct LedgerHead {
  int64_t began_ms = 0;  // see LedgerPage
  LedgerPeriods periods;
  LedgerKey next_key;  // where compact() continues
  uint32_t next_column = 0;
  std::vector<LedgerCorrection> corrections = {};  // oldest first
  int64_t clock_offset_ms = 0;  // the sum of the clock steps that stored times have followed
};

// Pass each stored value to add(values...), for digests.
template <typename Add>
void each_value(const LedgerKey& key, const Add& add) {
  add(key.account, key.user, key.queue);
}
template <typename Add>
void each_value(const LedgerHead& head, const Add& add) {
  each_value(head.next_key, add);
  add(head.began_ms, head.next_column);
  for (const LedgerTime time : head.periods.kept_from) add(time);
  if (head.clock_offset_ms != 0) add(head.clock_offset_ms);
  if (!head.corrections.empty()) add(head.corrections.size(), head.corrections.back());
}
template <typename Add>
void each_value(const LedgerMeter& meter, const Add& add) {
  each_value(meter.key, add);
  add(meter.weights, meter.rates, meter.earlier_s);
  for (const LedgerSpan& span : meter.spans) add(span.from, span.to);
  if (meter.unseen_until != 0) add(meter.unseen_s, meter.unseen_until, meter.waived_s);
}
// Of each series at most `count` points, from a place that the seed chooses.
template <typename Add>
void each_point(const LedgerSeries& series, const Add& add, size_t count, uint32_t seed) {
  add(series.size());
  for (size_t i = 0; i < series.size() && i < count; ++i) {
    const LedgerPoint& point = series[(seed + i) % series.size()];
    add(point.first, point.last, point.change, point.amount);
  }
}
template <typename Add>
void each_value(const LedgerLine& line, const Add& add, size_t count = SIZE_MAX,
                uint32_t seed = 0) {
  add(line.gpu_types, line.reset);
  for (const LedgerSeries& series : line.columns) each_point(series, add, count, seed);
}

class Ledger {
 public:
  const LedgerHead& head() const { return head_; }
  const std::map<LedgerKey, LedgerLine>& lines() const { return lines_; }
  const std::map<JobId, LedgerMeter>& meters() const { return meters_; }
  size_t points() const { return points_; }

  // Starts a meter for a job that has none. The functions below that take an ID require one.
  void start(JobId id, LedgerKey key, const std::string& weights, const std::vector<Alloc>& allocs,
             LedgerTime time, bool counts_fractions = false);
  void count_placement(JobId id, bool first_attempt, uint64_t wait_s);
  void pause(JobId id, LedgerTime now);
  void resume(JobId id, LedgerTime now);

  struct Release {
    int64_t seconds = 0;  // only the attempt's first seconds are charged; at least `earlier_s`
    LedgerLine::Use use = LedgerLine::kUsed;  // what became of the work after `checkpoint`
    LedgerTime checkpoint = 0;
  };
  // Ends the charge for all but the `kept` hosts, and returns what those others cost per second.
  // If none are kept, the meter is removed.
  Resources release(JobId id, const std::vector<Alloc>& kept, const Release& how,
                    LedgerWaste* waste = nullptr);
  // That work was useful after all. Takes back as much of it as corrections have left.
  void take_back(const LedgerKey& key, const LedgerWaste& waste);

  // Starts the meter of a pool's host, or gives it this line and price from `now` on.
  void meter_host(JobId id, LedgerKey key, uint64_t price_micros, LedgerTime now);
  // Removes a meter, if there is one. It has counted until `now`.
  void end(JobId id, LedgerTime now);
  // Adds past usage, which is not the time of a running job. Returns what it costs per second.
  Resources charge(LedgerKey key, const std::string& weights, const std::vector<Alloc>& allocs,
                   LedgerSpan span);

  // Adds to the meter's unseen_s what it has run within the span, unless that is counted already.
  void miss(JobId id, LedgerSpan span);
  // Turns the unseen time before the attempt's start into waived_s.
  void waive_until(JobId id, LedgerTime start);
  // Moves a meter, and the usage that it has recorded, in time.
  void move_meter(JobId id, int64_t seconds);
  // Takes over the clock's new offset, and moves every meter and reset by `seconds`.
  void follow_clock(int64_t offset_ms, int64_t seconds);

  // Sets LedgerLine::reset for a user in an account. user "": for all users.
  void reset(const std::string& account, const std::string& user, LedgerTime now);
  // Merges a bounded number of points if there are too many. Call it once per entry.
  void compact(LedgerTime now, size_t max_points = kMaxLedgerPoints);

  // From a snapshot, lines before meters. False: the part is malformed.
  void restore(const LedgerHead& head) { head_ = head; }
  bool restore(const LedgerKey& key, const LedgerLine& line);
  bool restore(JobId id, const LedgerMeter& meter);
  // After the loss of parts: drops meters without a line, and ends usage without a meter.
  void repair(LedgerTime now);
  // Whether each line's present rates are those of its meters. Reads everything.
  bool is_consistent() const;

 private:
  friend class LedgerCorrector;  // corrector.h

  template <typename Edit>
  void edit_series(LedgerSeries& series, const Edit& edit);
  // Adds (1) or subtracts (-1) rates from `time` on.
  void change(LedgerLine& line, LedgerLine::Use use, const LedgerRates& rates, int sign,
              LedgerTime time);
  // The key itself, unless its line would be beyond the bounds.
  LedgerKey bounded(LedgerKey key) const;
  // For each line, its present rates minus those of its meters.
  std::map<LedgerKey, LedgerRates> unmetered_rates() const;

  LedgerHead head_;
  std::map<LedgerKey, LedgerLine> lines_;
  std::map<JobId, LedgerMeter> meters_;
  size_t points_ = 0, long_series_ = 0;  // derived
};

template <typename Edit>
void Ledger::edit_series(LedgerSeries& series, const Edit& edit) {
  XCE_CHECK(points_ >= series.size());  // compaction bounds the ledger by this count
  points_ -= series.size();
  if (series.size() > kMaxSeriesPoints) --long_series_;
  edit(series);
  points_ += series.size();
  if (series.size() > kMaxSeriesPoints) ++long_series_;
}

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_LEDGER_LEDGER_H_
