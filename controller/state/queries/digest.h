// Computes the digests by which controllers compare their states, at a cost that does not grow with
// the number of jobs. Reasons and messages are left out. PURE.
//
// Releases with the same cluster version must compute the same digests.
#ifndef XCE_CONTROLLER_STATE_QUERIES_DIGEST_H_
#define XCE_CONTROLLER_STATE_QUERIES_DIGEST_H_

#include <optional>
#include <vector>

#include "common/base/hash.h"
#include "common/base/state_digest.h"
#include "model/types/command.h"
#include "model/types/event.h"

namespace xce::state {

struct ApplyContext;
struct Tables;

// Not part of the replicated state: loading a snapshot resets it.
class Digester {
 public:
  // Notes what an entry has changed and answered.
  void add_entry(const ApplyContext& context, const std::vector<Result>& results,
                 const std::vector<Event>& events);
  // An entry was applied without add_entry().
  void miss_entry() { changes_.reset(); }
  // The digest after the newest entry. All controllers must call this after the same entries.
  StateDigest take(const Tables& tables);

 private:
  std::optional<Hash128> changes_;  // since the last digest
};

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_QUERIES_DIGEST_H_
