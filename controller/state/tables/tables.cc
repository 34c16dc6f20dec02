#include "controller/state/tables/tables.h"

#include <algorithm>
#include <utility>

namespace xce::state {

void tell_time(Tables& tables, int64_t time_ms) {
  if (!tables.follows(rule::kTimeCanGoBack)) {
    tables.served_ms = tables.now_ms = std::max(tables.now_ms, time_ms);
    return;
  }
  const int64_t passed_ms = time_ms - tables.now_ms;
  if (passed_ms > 0) tables.served_ms += std::min(passed_ms, kMaxServedMs);
  if (passed_ms > 0 || passed_ms < -kMaxStandstillMs) tables.now_ms = time_ms;
}

Job& take_out(ApplyContext& context, JobId first, uint32_t count) {
  JobTable& jobs = context.tables.jobs;
  const auto whole = jobs.all().find(first);
  if (whole != jobs.all().end() && whole->second != nullptr && whole->second->tasks == count)
    return *whole->second;
  const Job& record = *std::as_const(jobs).find(first);
  const bool told = record.modify_index == context.index;
  const JobId behind = first + count, end = record.id + record.tasks;
  const JobId awaited = record.awaits_earlier_run ? record.attempts->predecessor : 0;
  Job& out = jobs.take_out(first, count);
  if (awaited != 0) context.tables.successors.insert({awaited, first});
  if (awaited != 0 && behind < end) context.tables.successors.insert({awaited, behind});
  if (told) context.jobs.insert(first);
  if (told && behind < end) context.jobs.insert(behind);
  return out;
}

bool is_reachable(const Tables& tables, const std::string& host) {
  const Host* const found = tables.hosts.find(host);
  return found != nullptr && found->state < HostState::kUnreachable;
}

}  // namespace xce::state
