#include "scheduler/policy/view/array_indices.h"

#include <algorithm>
#include <limits>

#include "scheduler/policy/view/ranges.h"

namespace xce::sched {

bool ArrayIndices::add_record(const Job& record, Runs* runs) {
  const auto add = [runs](JobId first, const Run& run) {
    Run& known = runs->try_emplace(first, run).first->second;
    if (run.tasks > known.tasks) known = run;
  };
  if (record.tasks <= 1) {
    add(record.id, {1, record.array_index, 1});
    return true;
  }
  JobId next = record.id;
  for (const IndexRange& range :
       record.indices.get().part(record.indices_at, record.tasks, record.tasks)) {
    add(next, {range.count, range.first, std::max(range.step, 1U)});
    next += range.count;
  }
  return next == record.id + record.tasks;
}

ArrayIndices::ArrayIndices(const Runs& runs) {
  JobId end = 0;
  Run* last = nullptr;
  for (const auto& [first, run] : runs) {
    for (JobId task = std::max(first, end); task < first + run.tasks; end = ++task) {
      const auto index = static_cast<uint32_t>(run.first_index + (task - first) * run.step);
      const bool ascends = task == end && index > tasks_.back().first;
      const uint32_t step = ascends ? index - tasks_.back().first : 0;
      if (ascends && (last->tasks == 1 || last->step == step)) {
        last->step = step;
        ++last->tasks;
      } else {
        last = &(runs_[task] = {1, index, 1});
      }
      tasks_.emplace_back(index, task);
    }
  }
  std::sort(tasks_.begin(), tasks_.end());
}

Pairing ArrayIndices::pair_with(const ArrayIndices& other, JobId task) const {
  const auto own = place_of(runs_, task);
  if (own == runs_.end()) return {next_edge(runs_, task, std::numeric_limits<JobId>::max()) - task};
  const JobId left = own->first + own->second.tasks - task, step = own->second.step;
  const auto index = static_cast<uint32_t>(own->second.first_index + (task - own->first) * step);
  const auto found = std::lower_bound(other.tasks_.begin(), other.tasks_.end(),
                                      std::pair<uint32_t, JobId>(index, 0));
  if (found == other.tasks_.end()) return {left};
  if (found->first != index) return {std::min(left, (found->first - index + step - 1) / step)};
  const JobId partner = found->second;
  const auto& [first, run] = *place_of(other.runs_, partner);
  if (step % run.step != 0) return {1, partner};
  const JobId stride = step / run.step;
  return {std::min(left, (first + run.tasks - partner + stride - 1) / stride), partner, stride};
}

}  // namespace xce::sched
