#include "libxce/submit/slurm/release_variables.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "libxce/submit/slurm/environment.h"

namespace xce::slurm {

// Slurm also lists the CPUs there, and then refuses steps after a change of SLURM_CPUS_PER_TASK.
void rename_job_variables(const layout::Request& request, std::vector<std::string>* environment) {
  if (!request.follows(layout::change::kTresPerTaskVariable)) return;
  const auto is_old = [](const std::string& entry) {
    return absl::StartsWith(entry, "SLURM_GPUS_PER_TASK=");
  };
  environment->erase(std::remove_if(environment->begin(), environment->end(), is_old),
                     environment->end());
  std::string list;
  for (const Gres& gpus : request.gpus_per_task.value_or(std::vector<Gres>()))
    absl::StrAppend(&list, list.empty() ? "" : ",", "gres/", gpus.name, "=", gpus.count);
  if (!list.empty()) put_variable("SLURM_TRES_PER_TASK=" + list, environment);
}

void inherit_cpus_per_task(const std::vector<std::string>& environment,
                           const layout::Request& typed, layout::Request* all) {
  if (!all->follows(layout::change::kStepsInheritCpus)) return;
  if (all->cpus_per_task != 0 || typed.cpus_per_gpu != 0) return;
  for (absl::string_view entry : environment) {
    uint32_t cpus = 0;
    if (absl::ConsumePrefix(&entry, "SLURM_CPUS_PER_TASK=") && absl::SimpleAtoi(entry, &cpus))
      all->cpus_per_task = cpus;
  }
}

}  // namespace xce::slurm
