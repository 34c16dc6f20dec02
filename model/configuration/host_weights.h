// The weights of hosts, which need not have joined. PURE.
#ifndef XCE_MODEL_CONFIGURATION_HOST_WEIGHTS_H_
#define XCE_MODEL_CONFIGURATION_HOST_WEIGHTS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "model/types/coded_text.h"
#include "model/types/topology.h"

namespace xce {

inline constexpr size_t kMaxWeightedHosts = 100'000, kMaxHostWeightBytes = 256 << 10;

class HostWeights {
 public:
  // Gives the hosts in `remove` the default weight, and then those in `put` theirs, in order.
  // Returns why that is refused, in which case nothing has changed. Calls on_host() for each name.
  CodedText change(const std::vector<HostWeight>& put, const std::vector<HostWeight>& remove = {},
                   const std::function<void()>& on_host = {});

  // 0: it has the default weight.
  uint32_t of(const std::string& host) const;
  // One entry for each weight but the default, the lowest first.
  const std::vector<HostWeight>& lists() const { return lists_; }

 private:
  std::map<std::string, uint32_t> by_host_;
  std::vector<HostWeight> lists_;
};

}  // namespace xce

#endif  // XCE_MODEL_CONFIGURATION_HOST_WEIGHTS_H_
