#include "controller/state/ledger/host_history.h"

#include <algorithm>
#include <tuple>

#include "model/types/gpu_fractions.h"

namespace xce::state {
namespace {

HostPeriod present_period_of(const Host& host) {
  HostPeriod period;
  period.host = host.attrs.name;
  period.condition = condition_of(host);
  period.drained = host.drained;
  period.reason = host.drain_reason;
  period.user = host.drained_by;
  period.uid = host.drained_by_uid;
  period.pool = host.instance_of_pool->pool;
  period.cpus = host.attrs.cpus;
  period.memory_mb = host.attrs.memory_mb;
  for (const Gres& gres : host.attrs.gres) period.gpus += is_gpu(gres.name) ? gres.count : 0;
  return period;
}

// Releases may word a code differently, which must not begin a period.
bool is_same_reason(const CodedText& a, const CodedText& b) {
  return a.text() == b.text() ||
         (!a.code().empty() && a.code() == b.code() && a.arguments() == b.arguments());
}

bool continues_period(const HostPeriod& a, const HostPeriod& b) {
  const auto facts = [](const HostPeriod& of) {
    return std::tie(of.condition, of.drained, of.user, of.pool, of.cpus, of.memory_mb, of.gpus);
  };
  return facts(a) == facts(b) && is_same_reason(a.reason, b.reason);
}

}  // namespace

HostCondition condition_of(const Host& host) {
  if (host.instance_of_pool->starting()) return HostCondition::kStarting;
  if (host.instance_of_pool->stopping()) return HostCondition::kStopping;
  if (host.state >= HostState::kUnreachable) return HostCondition::kDown;
  if (host.reboot->issued()) return HostCondition::kRebooting;
  return host.state == HostState::kDrained ? HostCondition::kDrained : HostCondition::kUp;
}

void HostHistory::record(const Host& host, int64_t now_ms, size_t max_periods) {
  HostPeriod period = present_period_of(host);
  const std::string& name = host.attrs.name;
  std::vector<HostPeriod>& own = periods_[name];
  if (!own.empty() && own.back().end_ms == 0 && continues_period(own.back(), period)) return;
  end(name, now_ms);
  period.start_ms = now_ms;
  own.push_back(std::move(period));
  ++size_;
  if (own.size() > kMaxPeriodsPerHost) delete_oldest(name);
  if (size_ <= max_periods || oldest_ends_.empty()) return;
  const auto [end_ms, oldest] = *oldest_ends_.begin();
  deleted_until_ms_ = std::max(deleted_until_ms_, end_ms);
  delete_oldest(oldest);
}

void HostHistory::end(const std::string& host, int64_t now_ms) {
  const auto found = periods_.find(host);
  if (found == periods_.end() || found->second.empty()) return;
  HostPeriod& last = found->second.back();
  if (last.end_ms != 0) return;
  last.end_ms = std::max({now_ms, last.start_ms, int64_t{1}});
  if (found->second.size() == 1) oldest_ends_.emplace(last.end_ms, host);
}

void HostHistory::delete_oldest(const std::string& host) {
  const auto found = periods_.find(host);
  std::vector<HostPeriod>& own = found->second;
  oldest_ends_.erase({own.front().end_ms, host});
  own.erase(own.begin());
  --size_;
  if (own.empty()) {
    periods_.erase(found);
    return;
  }
  own.front().earlier_deleted = true;
  if (own.front().end_ms != 0) oldest_ends_.emplace(own.front().end_ms, host);
}

bool HostHistory::restore(std::vector<HostPeriod> periods) {
  if (periods.empty()) return false;
  const std::string host = periods.front().host;
  const auto is_open = [](const HostPeriod& period) { return period.end_ms == 0; };
  if (periods_.count(host) != 0 || std::any_of(periods.begin(), periods.end() - 1, is_open))
    return false;
  size_ += periods.size();
  if (!is_open(periods.front())) oldest_ends_.emplace(periods.front().end_ms, host);
  periods_[host] = std::move(periods);
  return true;
}

}  // namespace xce::state
