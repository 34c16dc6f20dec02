// Which options belong to one part of a heterogeneous job or step, and which to all. PURE.
#ifndef XCE_SUBMISSION_SLURM_PART_OPTIONS_H_
#define XCE_SUBMISSION_SLURM_PART_OPTIONS_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "submission/slurm/options.h"

namespace xce::slurm {

// Whether the option describes only the part that gives it, as --nodes and --partition do.
bool is_only_for_own_part(std::string_view option);

// Adds to each part the options that it gets from the others. A few, such as --mem and --job-name,
// pass from a part to the later ones. Most apply to the whole job, whichever part gives them.
// InvalidArgument: there are too many parts, or two of them give such an option different values.
absl::StatusOr<std::vector<Given>> complete_parts(const std::vector<Given>& parts,
                                                  std::vector<std::string>* warnings,
                                                  bool passes_memory_per_cpu = true);

// Where the first part lacks an option that passes to later parts, it gets the last one's value.
// Slurm's sbatch does that for the parts on its command line.
void pass_options_to_first_part(std::vector<Given>* parts);

// The numbers in a value of --het-group, such as "0,2-3".
absl::StatusOr<std::vector<uint32_t>> parse_het_groups(const std::string& text);

}  // namespace xce::slurm

#endif  // XCE_SUBMISSION_SLURM_PART_OPTIONS_H_
