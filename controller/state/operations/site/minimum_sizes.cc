#include "controller/state/operations/site/minimum_sizes.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <tuple>

#include "controller/state/operations/site/whole_job_limits.h"
#include "controller/state/tables/tables.h"
#include "model/codes/host_choice.h"
#include "model/fit/host_need.h"
#include "model/fit/parts.h"

namespace xce::state {

Result check_minimum_sizes(const Tables& tables, const Queue& queue, const JobSpec& spec) {
  for (const std::string* const name : {&spec.options->qos, &queue.limits_qos}) {
    const Qos* const qos = name->empty() ? nullptr : tables.policies.qos(*name);
    if (qos == nullptr || (qos->min_nodes | qos->min_job_cpus | qos->min_job_gpus) == 0) continue;
    const fit::Totals totals = least_totals_of(spec);
    for (const auto& [minimum, resource, requested] :
         {std::tuple(qos->min_nodes, "hosts", uint64_t{std::max(spec.nodes, 1U)}),
          {qos->min_job_cpus, "CPUs", totals.cpus},
          {qos->min_job_gpus, "GPUs", fit::count_of_kind(totals.gres, "gpu")}}) {
      if (requested < minimum) {
        return refuse(code::kJobBelowMinimum(*name, minimum, resource, requested));
      }
    }
  }
  return {};
}

void keep_minimum_sizes(const Qos& old, Qos* qos) {
  qos->min_nodes = old.min_nodes;
  qos->min_job_cpus = old.min_job_cpus;
  qos->min_job_gpus = old.min_job_gpus;
}

}  // namespace xce::state
