#include "submission/slurm/inherited_cpus.h"

#include <algorithm>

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

}  // namespace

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

void inherit_cpus_per_task(const std::vector<std::string>& environment,
                           const layout::Request& typed, layout::Request* all) {
  if (all->cpus_per_task != 0 || typed.cpus_per_gpu != 0) return;
  for (absl::string_view entry : environment) {
    uint32_t cpus = 0;
    if (absl::ConsumePrefix(&entry, "SLURM_CPUS_PER_TASK=") && absl::SimpleAtoi(entry, &cpus))
      all->cpus_per_task = cpus;
  }
}

}  // namespace xce::slurm
