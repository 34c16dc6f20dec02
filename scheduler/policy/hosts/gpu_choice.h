// Which cards a job that accepts any GPU gets on a host with several types. PURE.
//
// Normally it gets the first ones. If its limits or other jobs' claims refuse those, the selector
// tries the choices of this file.
#ifndef XCE_SCHEDULER_POLICY_HOSTS_GPU_CHOICE_H_
#define XCE_SCHEDULER_POLICY_HOSTS_GPU_CHOICE_H_

#include <cstdint>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "model/types/host.h"
#include "model/types/job.h"

namespace xce::sched {

// A number of cards for each of several types, by name.
using CardCounts = std::vector<std::pair<std::string, uint32_t>>;

struct GpuChoice {
  std::string type;  // of all cards; empty: they are mixed
  CardCounts mix;

  // Whether it can be applied to a share of a host with this number of GPUs.
  bool suits(uint64_t gpus) const;
  // Restricts a request for any GPUs.
  void apply_to(std::vector<Gres>* gres) const;

  friend bool operator<(const GpuChoice& a, const GpuChoice& b) {
    return std::tie(a.type, a.mix) < std::tie(b.type, b.mix);
  }
};

class GpuChoices {
 public:
  // Notes the generic resources of a host that has several types of GPU.
  void add_host(const std::vector<Gres>& total);
  bool empty() const { return hosts_.empty(); }
  // Each type, and then each mix of this number of cards that some host could give, up to 256 per
  // kind of host. The choices live as long as this object.
  std::vector<const GpuChoice*> of(uint64_t gpus) const;
  // The choice that gives exactly the GPUs among these resources. Null if one has no type.
  const GpuChoice* giving(const std::vector<Gres>& resources) const;
  // An equal choice that lives as long as this object.
  const GpuChoice* keep(GpuChoice choice) const {
    return &*others_.insert(std::move(choice)).first;
  }

 private:
  std::set<CardCounts> hosts_;  // that the cluster has had
  std::set<GpuChoice> types_;
  mutable std::set<GpuChoice> others_;  // that have been returned
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_HOSTS_GPU_CHOICE_H_
