// Finds the cycles among QOS that preempt each other, in time proportional to their lists. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_SITE_PREEMPTION_GRAPH_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_SITE_PREEMPTION_GRAPH_H_

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "model/types/command.h"

namespace xce::state {

class PreemptionGraph {
 public:
  // `all` has each name once, and its records must outlive the graph. Calls `on_link` regularly.
  PreemptionGraph(const std::vector<const Qos*>& all, const std::function<void()>& on_link);

  // Whether a chain of preemptions leads from each of the two to the other. True for equal names.
  bool share_cycle(const std::string& a, const std::string& b) const;

 private:
  std::map<std::string_view, size_t> positions_;
  std::vector<size_t> components_;  // strongly connected; by position
};

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_SITE_PREEMPTION_GRAPH_H_
