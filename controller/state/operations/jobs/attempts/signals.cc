#include "controller/state/operations/jobs/attempts/signals.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "common/base/version.h"
#include "controller/state/operations/jobs/attempts/attempt_log.h"
#include "model/codes/signals.h"
#include "model/types/signals.h"

namespace xce::state {
namespace {

// A worker of 0.7 confirms nothing. Its successor delivers what is still on record.
bool worker_confirms_signals(const Tables& tables, const Job& job) {
  const auto* const host = tables.hosts.find(job.allocs.front().host);
  return host != nullptr && rule::kPendingSignals.holds_at(version_of(host->attrs.version));
}

bool has_too_many_pending(const Job& job) {
  return job.attempts->pending_signals.get().size() >= kMaxPendingSignals;
}

Result check_own_room(const Tables& tables, const Job& job, const std::string& label) {
  if (!has_hosts(job.state)) return {};
  if (job.signals >= kMaxSignals) return refuse(code::kTooManySignals(label, kMaxSignals));
  if (has_too_many_pending(job) && worker_confirms_signals(tables, job))
    return refuse(code::kTooManyPendingSignals(label, kMaxPendingSignals));
  return {};
}

}  // namespace

Result check_room_for_signal(const Tables& tables, const Job& job, SignalTo to,
                             const std::string& label) {
  if (!tables.follows(rule::kPendingSignals)) return {};
  if (Result r = check_own_room(tables, job, label); r.status || to == SignalTo::kScript) return r;
  for (const JobId id : tables.jobs.steps_of(job.id))
    if (Result r = check_own_room(tables, *tables.jobs.find(id), label); r.status) return r;
  return {};
}

void send_signal(ApplyContext& context, Job& job, uint32_t signal, SignalTo to) {
  if (to != SignalTo::kScript) to = SignalTo::kAll;
  if (context.tables.follows(rule::kPendingSignals)) {
    const uint32_t item = pack_signal(signal, to);
    std::vector<uint32_t> pending = job.attempts->pending_signals;
    if (has_too_many_pending(job) && !worker_confirms_signals(context.tables, job))
      pending.erase(pending.begin());
    else if (has_too_many_pending(job) && std::count(pending.begin(), pending.end(), item) != 0)
      return;
    pending.push_back(item);
    edit_attempts(job, [&pending](AttemptLog& log) { log.pending_signals = std::move(pending); });
  }
  ++job.signals;
  job.signal = static_cast<uint8_t>(signal);
  job.signal_to = to;
  context.touch(job);
}

// The job is not touched, because a worker and a shepherd ignore the numbers that they have had.
void confirm_signals(Job& job, const Report& report) {
  if (report.inherited || report.signals > job.signals) return;  // of the lost cluster's signals
  std::vector<uint32_t> pending = job.attempts->pending_signals;
  const size_t left = job.signals - report.signals;
  if (left >= pending.size()) return;
  pending.erase(pending.begin(), pending.end() - static_cast<std::ptrdiff_t>(left));
  edit_attempts(job, [&pending](AttemptLog& log) { log.pending_signals = std::move(pending); });
}

}  // namespace xce::state
