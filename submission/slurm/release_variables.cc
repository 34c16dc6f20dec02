#include "submission/slurm/release_variables.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "submission/slurm/environment.h"

namespace xce::slurm {
namespace {

// Whether the variable chooses another launcher than srun, which would refuse srun's options.
bool chooses_other_launcher(absl::string_view entry) {
  for (const char* const name : {"HYDRA_BOOTSTRAP=", "HYDRA_LAUNCHER=", "I_MPI_HYDRA_BOOTSTRAP="})
    if (absl::ConsumePrefix(&entry, name)) return entry != "slurm";
  return false;
}

// mpirun starts one helper per host with srun. If that step took only the CPUs of one task, all the
// host's ranks would share them.
void add_mpirun_options(const layout::Request& request, std::vector<std::string>* environment) {
  if (request.cpus_per_task == 0 && request.cpus_per_gpu == 0) return;
  const auto add = [environment](const char* name) {
    put_variable(absl::StrCat(name, "=--external-launcher"), environment, /*replace=*/false);
  };
  add("OMPI_MCA_plm_slurm_args");
  add("PRTE_MCA_plm_slurm_args");
  if (std::any_of(environment->begin(), environment->end(), chooses_other_launcher)) return;
  add("HYDRA_LAUNCHER_EXTRA_ARGS");
  add("I_MPI_HYDRA_BOOTSTRAP_EXEC_EXTRA_ARGS");
}

}  // namespace

// Slurm also lists the CPUs there, and then refuses steps after a change of SLURM_CPUS_PER_TASK.
void rename_job_variables(const layout::Request& request, std::vector<std::string>* environment) {
  if (request.follows(layout::change::kStepsInheritCpus)) add_mpirun_options(request, environment);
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
