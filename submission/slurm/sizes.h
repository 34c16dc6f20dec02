// Reads the options of sbatch, srun and salloc that determine the layout. PURE.
#ifndef XCE_SUBMISSION_SLURM_SIZES_H_
#define XCE_SUBMISSION_SLURM_SIZES_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "model/types/host.h"
#include "submission/layout/request.h"
#include "submission/slurm/options.h"

namespace xce::slurm {

// InvalidArgument names the option with an invalid value. `typed_only` leaves out the options that
// come from variables. `hosts` are the cluster's, where needs_hosts() is true.
absl::StatusOr<layout::Request> request_of(const Given& given, const std::vector<Host>& hosts,
                                           bool typed_only = false);

// Whether the layout depends on the hardware of the hosts.
bool needs_hosts(const Given& given);

// The value for xce_step's --gpu-bind and --cpu-bind: "" if the option is missing or asks for the
// default, or "none".
absl::StatusOr<std::string> gpu_binding_of(const Given& given);
absl::StatusOr<std::string> cpu_binding_of(const Given& given);

// Reads a decimal number that is at least `least`.
bool read_number(std::string_view text, uint32_t* to, uint32_t least = 1);
// Reads "512", "4G" or "0" as MiB.
bool read_memory(const std::string& text, uint32_t* to);
// Reads "gpu", "gpu:2", "gpu:h100:2", "gres/gpu=2" or "none". `kind` is put before each name. A count
// of 0 removes the resource.
bool read_resources(const std::string& text, const std::string& kind, std::vector<Gres>* to);

// Whether the n-th option may have ranges, which take long to expand, and a later one replaces it.
// Slurm does not read such a value either.
bool is_replaced_range(const Given& given, size_t n);

// "Invalid --OPTION specification: VALUE"
absl::Status invalid_option(std::string_view option, const std::string& text);

}  // namespace xce::slurm

#endif  // XCE_SUBMISSION_SLURM_SIZES_H_
