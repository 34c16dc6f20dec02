// Alone in its file, because e2e/features/formats replaces it to show that each rule is needed.
#include "controller/state/compat/rules.h"

namespace xce::state {

bool Rule::holds_at(ClusterVersion version) const { return version >= since_; }

}  // namespace xce::state
