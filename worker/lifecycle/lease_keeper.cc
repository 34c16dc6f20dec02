#include "worker/lifecycle/lease_keeper.h"

#include <algorithm>

namespace xce::worker {

void LeaseKeeper::note_short_lease(int64_t length_ms) {
  if (length_ms != 0 && (shortest_ms_ == 0 || length_ms < shortest_ms_)) shortest_ms_ = length_ms;
}

void LeaseKeeper::extend(const LeaseGranted& grant, int64_t now_ms) {
  if (now_ms >= grant.until_ms || now_ms >= lease_.until_ms) return;
  apply(grant, /*confirm=*/now_ms < lease_.confirmed_ms + shortest_ms_);
}

void LeaseKeeper::renew(const LeaseGranted& grant, int64_t now_ms, uint64_t next_epoch,
                        bool may_confirm) {
  if (now_ms >= grant.until_ms) return;  // the answer took too long
  if (now_ms >= lease_.until_ms) {
    if (grant.sent_ms < newest_sent_ms_) return;
    lease_.epoch = next_epoch;
  }
  apply(grant, may_confirm);
}

// A newer grant may be shorter, if the controllers' setting has changed.
void LeaseKeeper::apply(const LeaseGranted& grant, bool confirm) {
  if (confirm && grant.in_step) lease_.confirmed_ms = std::max(lease_.confirmed_ms, grant.sent_ms);
  if (grant.sent_ms < newest_sent_ms_) return;
  newest_sent_ms_ = grant.sent_ms;
  lease_.until_ms = grant.until_ms;
}

}  // namespace xce::worker
