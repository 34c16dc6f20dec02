// Recognizes outdated data whose log has already grown past the index that a worker has seen. A
// worker process learns Join::seen_index only while it is joined. An index of the present term thus
// comes from this primary, or from another log. PURE.
#ifndef XCE_CONTROLLER_SERVICE_WRITES_TERM_JOINS_H_
#define XCE_CONTROLLER_SERVICE_WRITES_TERM_JOINS_H_

#include <cstddef>
#include <cstdint>
#include <set>

#include "model/types/command.h"

namespace xce::service {

class TermJoins {
 public:
  // This controller has become the primary, and has applied every entry of earlier terms.
  void restart(Index applied) {
    applied_at_start_ = applied;
    instances_.clear();
  }
  // Call before the join is proposed.
  void add(const Join& join) {
    if (instances_.size() < kMaxInstances) instances_.insert(join.instance);
  }
  // Always false once there are too many processes to remember.
  bool has_seen_other_log(const Join& join) const {
    return join.seen_index > applied_at_start_ && instances_.size() < kMaxInstances &&
           instances_.count(join.instance) == 0;
  }

 private:
  static constexpr size_t kMaxInstances = 200'000;

  Index applied_at_start_ = 0;
  std::set<uint64_t> instances_;  // of the workers that this primary has let join
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_WRITES_TERM_JOINS_H_
