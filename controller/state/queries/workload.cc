// The metrics come from the `workload` request, which sums the unfinished jobs in pages of 4,000.
// The pages are ordered by job ID, so no job is counted twice. The histogram of waiting times
// exists only on the primary, and is not replicated.
#include "controller/state/queries/workload.h"

#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "common/base/utf8.h"
#include "controller/state/tables/tables.h"
#include "model/types/host_choice.h"

namespace xce::state {
namespace {

// Records and allocations that one page visits: about a millisecond.
constexpr size_t kMaxWorkloadVisits = 4000;

// The newest interval is still being filled, unless it is the first.
void add_gpu_use(const GpuUsage& usage, WorkloadRow* row) {
  const size_t intervals = std::min(usage.measured_ms.size(), usage.busy_ms.size());
  if (intervals == 0 || usage.interval_s == 0) return;
  const size_t full = std::max<size_t>(intervals, 2) - 2;
  row->measured_milli_gpus += usage.measured_ms[full] / usage.interval_s;
  row->busy_milli_gpus += usage.busy_ms[full] / usage.interval_s;
}

void add_to_row(const Job& job, int64_t now_ms, WorkloadRow* row) {
  row->jobs += job.tasks;
  if (row->waiting) {
    const int64_t since_ms = std::min(waiting_since_ms(job), now_ms);
    row->oldest_ms = row->oldest_ms == 0 ? since_ms : std::min(row->oldest_ms, since_ms);
    return;
  }
  add_gpu_use(job.attempts->gpu_usage, row);
  for (const Alloc& alloc : job.allocs) {
    row->cpus += alloc.cpus;
    row->memory_mb += alloc.memory_mb;
    for (const Gres& gres : alloc.gres)
      if (is_kind_of(gres.name, "gpu")) row->gpus += gres.count;
  }
}

}  // namespace

std::vector<WorkloadRow> sum_workload(const Tables& tables, JobId after, JobId* next_after) {
  const JobTable::Records& records = tables.jobs.all();
  std::map<std::tuple<std::string, std::string, bool, Why>, WorkloadRow> sums;
  *next_after = 0;
  size_t visits = 0;
  for (auto it = records.upper_bound(after); it != records.end(); ++it) {
    if (visits >= kMaxWorkloadVisits) {
      *next_after = it->first - 1;
      break;
    }
    const Job& job = tables.jobs.row(*it);
    visits += 1 + job.allocs.size();
    if (is_ended(job.state) || job.spec.step != nullptr) continue;
    WorkloadRow key;
    key.queue = job.spec.queue;
    key.account = utf8::cut(std::string(job.spec.account), kMaxWorkloadAccountBytes);
    key.waiting = is_waiting(job.state);
    if (key.waiting) key.why = job.why;
    if (job.state == JobState::kHeld && key.why == Why::kNone) key.why = Why::kHeld;
    const auto row = sums.try_emplace({key.queue, key.account, key.waiting, key.why}, key).first;
    add_to_row(job, tables.now_ms, &row->second);
  }
  std::vector<WorkloadRow> rows;
  rows.reserve(sums.size());
  for (auto& [key, row] : sums) rows.push_back(std::move(row));
  return rows;
}

}  // namespace xce::state
