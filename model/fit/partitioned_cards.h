// The partitions of an AMD Instinct card have types such as "gpu:mi300x_cpx". A request for
// "gpu:mi300x" means those partitions where no such card is whole. PURE.
#ifndef XCE_MODEL_FIT_PARTITIONED_CARDS_H_
#define XCE_MODEL_FIT_PARTITIONED_CARDS_H_

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "model/types/host.h"

namespace xce::fit {

// Whether this resource is of the family of cards that can have partitions.
inline bool is_instinct_gpu(const std::string& name) { return name.rfind("gpu:mi", 0) == 0; }

class OfferedCards {
 public:
  // Adds the resources of one host.
  void add(const std::vector<Gres>& resources) {
    for (const Gres& gres : resources) {
      if (!is_instinct_gpu(gres.name)) continue;
      uint32_t& most = most_per_host_[gres.name.substr(0, gres.name.find(':', sizeof "gpu"))];
      most = std::max(most, gres.count);
    }
  }

  // The resource that serves a request. Of several types of partitions, it is the one of which a
  // host has the most.
  std::string resource_for(const std::string& asked) const {
    std::string chosen = asked;
    if (count_of(asked) != 0) return chosen;
    for (const char* const mode : {"_dpx", "_tpx", "_qpx", "_cpx"})
      if (count_of(asked + mode) > count_of(chosen)) chosen = asked + mode;
    return chosen;
  }

 private:
  uint32_t count_of(const std::string& name) const {
    const auto found = most_per_host_.find(name);
    return found == most_per_host_.end() ? 0 : found->second;
  }

  std::map<std::string, uint32_t> most_per_host_;  // by "gpu:TYPE"
};

}  // namespace xce::fit

#endif  // XCE_MODEL_FIT_PARTITIONED_CARDS_H_
