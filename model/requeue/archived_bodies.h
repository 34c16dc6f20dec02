// The bodies of the archived records in a requeue's log entry. Neighboring records mostly have the
// same body, or nearly the same environment, so each holds only what differs. PURE.
#ifndef XCE_MODEL_REQUEUE_ARCHIVED_BODIES_H_
#define XCE_MODEL_REQUEUE_ARCHIVED_BODIES_H_

#include <cstddef>
#include <memory>

#include "model/types/job.h"

namespace xce::requeue {

// One object either packs or unpacks the records of one entry, in their order.
class ArchivedBodies {
 public:
  // Of all environments that unpack() builds, and those that count() is told of.
  static constexpr size_t kMaxBytes = size_t{64} << 20;

  // Null if it is the same as the last. The body must have a script or arguments.
  std::shared_ptr<const JobBody> pack(const std::shared_ptr<const JobBody>& body);
  // Null if no record has had a body yet, or once is_too_large().
  std::shared_ptr<const JobBody> unpack(const std::shared_ptr<const JobBody>& packed);

  void count(const SharedTexts& env);
  bool is_too_large() const { return bytes_ > kMaxBytes; }

 private:
  std::shared_ptr<const JobBody> last_;
  size_t bytes_ = 0;
};

}  // namespace xce::requeue

#endif  // XCE_MODEL_REQUEUE_ARCHIVED_BODIES_H_
