// The sizes of recent GPU jobs, and what a placement takes away from future jobs like them. PURE.
//
// A host's value is the amount of its free GPUs that the next job could use, averaged over the
// sizes. A job cannot use cards of another type, or with too little left for it, and nobody can use
// GPUs beyond those for which the host has the usual CPUs and memory left. A job goes where this
// value falls least. The idea is Fragmentation Gradient Descent (Weng et al., "Beware of
// Fragmentation", USENIX ATC 2023). XCE adds the bound by CPUs and memory, and scarcity: a size
// that can use only a tenth of the cluster's free GPUs loses ten times as much with each of them.
#ifndef XCE_SCHEDULER_POLICY_HOSTS_GPU_MIX_H_
#define XCE_SCHEDULER_POLICY_HOSTS_GPU_MIX_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "scheduler/policy/hosts/need.h"

namespace xce::sched {

// The free GPUs of the usable hosts, by type, in millionths of a card.
using FreeGpus = std::map<std::string, uint64_t>;

class GpuMix {
 public:
  // Counts a submitted job that uses GPUs. Older jobs count less and less. `types` are those to
  // which its other options restrict it.
  void learn(const fit::HostNeed& need, std::vector<std::string> types = {});
  bool empty() const { return sizes_.empty(); }
  // Whether any size is restricted to some types. Otherwise set_supply() has no effect.
  bool has_types() const;
  void set_supply(const FreeGpus& free_ppm);

  // By how much the host's value falls, in thousandths of a GPU. The need must fit.
  int32_t loss(const Amounts& free, const fit::HostNeed& need) const;

 private:
  struct Size {
    uint32_t gpus = 0, fraction_ppm = 0, shards = 0;
    std::vector<std::string> types;            // such as "gpu:h100"; none: any
    double jobs = 0, cpus = 0, memory_mb = 0;  // sums
    double scarcity = 1;                       // all free GPUs, divided by those of its types
  };
  struct Room;
  double value_ppm(const Room& room, const Amounts& free) const;

  std::vector<Size> sizes_;
  double jobs_ = 0;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_HOSTS_GPU_MIX_H_
