// What a placed job takes or keeps from other jobs. Limits, budgets, guarantees, fair share and
// bills all count this, and not what the job has asked for. PURE.
#ifndef XCE_MODEL_ACCOUNTING_FOOTPRINT_H_
#define XCE_MODEL_ACCOUNTING_FOOTPRINT_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/types/job.h"

namespace xce {

// What a job does not share.
enum class Exclusivity : uint8_t { kNone, kHosts, kRacks };
Exclusivity exclusivity_of(const JobSpec& spec);

// The cluster's hosts, each as an allocation of all that it has.
class HostInventory {
 public:
  virtual ~HostInventory() = default;
  // Empty if the host is not known.
  virtual std::optional<Alloc> whole_host(const std::string& name) const = 0;
  // All hosts in the racks of these allocations.
  virtual std::vector<Alloc> whole_racks(const std::vector<Alloc>& allocs) const = 0;
};

// One entry per host: first those of `allocs`, in their order, and then the others that it blocks.
std::vector<Alloc> footprint_of(const std::vector<Alloc>& allocs, Exclusivity exclusivity,
                                const HostInventory& hosts);

// The amount of a generic resource, in millionths of a device. "gpu" includes all types.
uint64_t gres_ppm_in(const std::vector<Gres>& gres, std::string_view kind);

}  // namespace xce

#endif  // XCE_MODEL_ACCOUNTING_FOOTPRINT_H_
