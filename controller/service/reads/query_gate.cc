#include "controller/service/reads/query_gate.h"

#include <cstddef>
#include <utility>

namespace xce::service {
namespace {

constexpr size_t kMaxWaitingQueries = 1024;

}  // namespace

bool QueryGate::is_expected(const std::optional<std::string>& host, uint64_t now_ms) const {
  if (!host) return now_ms < scheduler_end_ms_;
  return now_ms < workers_end_ms_ && hosts_->has_yet_to_join(*host);
}

bool QueryGate::hold(const Request& query, std::optional<std::string> host, uint64_t now_ms) {
  if (waiting_.size() >= kMaxWaitingQueries || !is_expected(host, now_ms)) return false;
  waiting_.push_back({query, std::move(host)});
  return true;
}

std::vector<Request> QueryGate::take_due(uint64_t now_ms) {
  std::vector<Request> due;
  for (Waiting& each : std::exchange(waiting_, {})) {
    if (is_expected(each.host, now_ms))
      waiting_.push_back(std::move(each));
    else
      due.push_back(std::move(each.query));
  }
  return due;
}

std::vector<Request> QueryGate::take_all() {
  workers_end_ms_ = scheduler_end_ms_ = 0;
  return take_due(0);
}

}  // namespace xce::service
