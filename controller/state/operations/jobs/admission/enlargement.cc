#include "controller/state/operations/jobs/admission/enlargement.h"

#include <algorithm>
#include <vector>

#include "controller/state/operations/jobs/admission/job_shape.h"
#include "model/fit/host_need.h"
#include "model/fit/parts.h"
#include "model/types/command.h"
#include "model/types/job_queues.h"

namespace xce::state {
namespace {

bool is_looser_limit(uint32_t before, uint32_t after) {  // 0: none
  return before != 0 && (after == 0 || after > before);
}

bool has_more_of_any_kind(const std::vector<Gres>& before, const std::vector<Gres>& after) {
  return std::any_of(after.begin(), after.end(), [&](const Gres& one) {
    return fit::count_of_kind(after, one.name) > fit::count_of_kind(before, one.name);
  });
}

}  // namespace

bool is_enlarged(const JobSpec& before, const JobSpec& after, uint32_t mask) {
  // Admission may fill in a queue's defaults after any other change.
  constexpr uint32_t kSizeChanges = bit_of(JobChange::time_limit_s) | bit_of(JobChange::cpus) |
                                    bit_of(JobChange::nodes) | bit_of(JobChange::max_nodes) |
                                    bit_of(JobChange::tasks) | bit_of(JobChange::memory_mb) |
                                    bit_of(JobChange::memory_per_cpu_mb) | bit_of(JobChange::gres) |
                                    bit_of(JobChange::licenses) | bit_of(JobChange::array_limit);
  if ((mask & kSizeChanges) == 0) return false;
  const fit::Totals had = fit::totals_of(before), has = fit::totals_of(after);
  const bool names_hosts = (mask & (bit_of(JobChange::nodes) | bit_of(JobChange::max_nodes))) != 0;
  return has.cpus > had.cpus || (has.memory_mb > had.memory_mb && !before.options->all_memory) ||
         (names_hosts && (after.nodes > before.nodes || most_hosts(after) > most_hosts(before))) ||
         has_more_of_any_kind(had.gres, has.gres) ||
         has_more_of_any_kind(before.options->licenses, after.options->licenses) ||
         is_looser_limit(before.time_limit_s, after.time_limit_s) ||
         is_looser_limit(before.array_limit, after.array_limit);
}

const Queue* queue_with_less_time(const Tables& tables, const JobSpec& spec) {
  for (const auto& [name, queue] : tables.queues)
    if (is_looser_limit(queue.max_time_s, spec.time_limit_s) && names_queue(spec, name))
      return &queue;
  return nullptr;
}

}  // namespace xce::state
