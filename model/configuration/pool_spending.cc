#include "model/configuration/pool_spending.h"

#include <algorithm>

#include "absl/numeric/int128.h"
#include "absl/time/civil_time.h"
#include "model/codes/pools.h"
#include "model/configuration/pool_rules.h"

namespace xce {
namespace {

constexpr uint64_t kMsInHour = 3'600'000;
constexpr int64_t kLongestMonthMs = int64_t{31} * 24 * kMsInHour;
// For the scheduler to notice, and for killed jobs to be reported.
constexpr uint32_t kReactionS = 5;

struct SpendingPeriod {
  int64_t from_ms, until_ms;
};

template <typename Unit>
SpendingPeriod period_around(int64_t time_ms) {
  const absl::CivilSecond epoch(1970);
  const Unit unit(epoch + time_ms / 1000);
  return {(absl::CivilSecond(unit) - epoch) * 1000, (absl::CivilSecond(unit + 1) - epoch) * 1000};
}

constexpr struct {
  SpendingPeriod (*around)(int64_t time_ms);
  uint64_t Pool::*limit_micros;
  uint64_t PoolStatus::*cost_micros;
} kSpendingPeriods[] = {
    {period_around<absl::CivilDay>, &Pool::daily_limit_micros, &PoolStatus::day_cost_micros},
    {period_around<absl::CivilMonth>, &Pool::monthly_limit_micros, &PoolStatus::month_cost_micros}};

uint64_t host_ms_between(const PoolStatus& status, int64_t from_ms, int64_t until_ms) {
  return static_cast<uint64_t>(std::max<int64_t>(0, until_ms - from_ms)) * status.billed_hosts;
}

uint64_t cost_of(const Pool& pool, uint64_t host_ms) {
  return host_ms / kMsInHour * pool.price_micros +
         host_ms % kMsInHour * pool.price_micros / kMsInHour;
}

uint32_t hosts_paid_by(uint64_t micros, const Pool& pool, int64_t during_ms) {
  if (during_ms <= 0 || pool.price_micros == 0) return UINT32_MAX;
  const absl::uint128 hosts =
      absl::uint128(micros) * kMsInHour / (absl::uint128(pool.price_micros) * during_ms);
  return static_cast<uint32_t>(std::min<absl::uint128>(hosts, UINT32_MAX));
}

uint32_t reserved_seconds(const Pool& pool, uint32_t grace_s) {
  const Pool full = with_defaults(pool);
  return std::min(grace_s, full.join_timeout_s) + kReactionS + full.provider_timeout_s +
         full.list_delay_s;
}

}  // namespace

PoolStatus status_at(const Pool& pool, int64_t now_ms) {
  PoolStatus status = pool.status;
  const uint64_t host_ms = host_ms_between(status, status.counted_ms, now_ms);
  status.host_ms += host_ms;
  status.cost_micros += cost_of(pool, host_ms);
  for (const auto& period : kSpendingPeriods) {
    const int64_t from_ms = std::max(status.counted_ms, period.around(now_ms).from_ms);
    if (from_ms != status.counted_ms) status.*period.cost_micros = 0;
    status.*period.cost_micros += cost_of(pool, host_ms_between(status, from_ms, now_ms));
  }
  status.counted_ms = now_ms;
  return status;
}

CodedText check_spending_limits(const Pool& pool) {
  if (has_spending_limit(pool) && pool.price_micros == 0) return code::kPoolLimitNeedsPrice();
  const uint32_t seconds = reserved_seconds(pool, UINT32_MAX);
  for (const auto& period : kSpendingPeriods) {
    const uint64_t limit_micros = pool.*period.limit_micros;
    if (limit_micros != 0 && hosts_paid_by(limit_micros, pool, int64_t{seconds} * 1000) == 0)
      return code::kPoolLimitTooLow(seconds);
  }
  return {};
}

// A time too far ahead comes from a clock that was wrong.
bool is_exhausted(const PoolStatus& status, int64_t now_ms) {
  return now_ms < status.exhausted_ms && status.exhausted_ms - now_ms <= kLongestMonthMs;
}

Allowance allowance_to_start(const Pool& pool, int64_t now_ms) {
  if (is_exhausted(pool.status, now_ms)) return {0, pool.status.exhausted_ms};
  return allowance_to_run(pool, now_ms, UINT32_MAX);
}

Allowance allowance_to_run(const Pool& pool, int64_t now_ms, uint32_t grace_s) {
  Allowance allowance;
  if (!has_spending_limit(pool)) return allowance;
  const PoolStatus status = status_at(pool, now_ms);
  const int64_t end_ms = now_ms + int64_t{reserved_seconds(pool, grace_s)} * 1000;
  for (const auto& period : kSpendingPeriods) {
    const uint64_t limit_micros = pool.*period.limit_micros;
    if (limit_micros == 0) continue;
    const uint64_t left_micros = limit_micros - std::min(limit_micros, status.*period.cost_micros);
    const int64_t renewal_ms = period.around(now_ms).until_ms;
    const uint32_t hosts =
        std::min(hosts_paid_by(left_micros, pool, std::min(end_ms, renewal_ms) - now_ms),
                 hosts_paid_by(limit_micros, pool, end_ms - renewal_ms));
    if (hosts <= allowance.hosts) allowance = {hosts, renewal_ms};
  }
  return allowance;
}

Commitments::Commitments(const Pool& pool, int64_t now_ms)
    : stop_ms_(int64_t{reserved_seconds(pool, 0)} * 1000) {
  const PoolStatus status = status_at(pool, now_ms);
  for (const auto& period : kSpendingPeriods) {
    const uint64_t limit_micros = pool.*period.limit_micros;
    if (limit_micros == 0 || pool.price_micros == 0) continue;
    const auto host_ms_for = [&pool](uint64_t micros) {
      return absl::int128(micros) * kMsInHour / pool.price_micros;
    };
    const uint64_t left_micros = limit_micros - std::min(limit_micros, status.*period.cost_micros);
    const int64_t renewal_ms = period.around(now_ms).until_ms;
    periods_.push_back({now_ms, renewal_ms, host_ms_for(left_micros)});
    periods_.push_back({renewal_ms, period.around(renewal_ms).until_ms, host_ms_for(limit_micros)});
  }
}

int64_t Commitments::host_ms_in(const Period& period, int64_t until_ms) const {
  if (until_ms == 0) return 0;
  const int64_t stopped_ms = std::min(until_ms, period.until_ms) + stop_ms_;
  return std::clamp(stopped_ms, period.from_ms, period.until_ms) - period.from_ms;
}

void Commitments::add(int64_t until_ms) {
  for (Period& period : periods_) period.left_host_ms -= host_ms_in(period, until_ms);
}

bool Commitments::are_covered() const {
  return std::all_of(periods_.begin(), periods_.end(),
                     [](const Period& period) { return period.left_host_ms >= 0; });
}

bool Commitments::covers(uint32_t count, int64_t added_ms, int64_t until_ms) const {
  return std::all_of(periods_.begin(), periods_.end(), [&](const Period& period) {
    const int64_t more_ms = host_ms_in(period, until_ms) - host_ms_in(period, added_ms);
    return more_ms <= 0 || absl::int128(more_ms) * count <= period.left_host_ms;
  });
}

}  // namespace xce
