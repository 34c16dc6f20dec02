#include "worker/lifecycle/lease_keeper.h"

#include <algorithm>
#include <utility>

namespace xce::worker {
namespace {

constexpr int64_t kLatePauseMs = 500;  // that a host may need to pause its jobs

}  // namespace

void LeaseKeeper::note_short_lease(int64_t length_ms) {
  if (length_ms != 0 && (shortest_ms_ == 0 || length_ms < shortest_ms_)) shortest_ms_ = length_ms;
}

bool LeaseKeeper::note_restore(uint64_t cluster_id, int64_t now_ms) {
  if (std::exchange(restored_cluster_id_, cluster_id) == cluster_id || now_ms < lease_.until_ms)
    return false;
  restore_noted_ms_ = now_ms;
  return true;
}

void LeaseKeeper::extend(const LeaseGranted& grant, int64_t now_ms) {
  if (now_ms >= grant.until_ms || now_ms >= lease_.until_ms) return;
  apply(grant, /*confirm=*/now_ms < lease_.confirmed_ms + shortest_ms_);
}

void LeaseKeeper::renew(const LeaseGranted& grant, int64_t now_ms) {
  if (now_ms >= grant.until_ms) return;  // the answer took too long
  if (now_ms >= lease_.until_ms && (!grant.in_step || awaits_lost_cluster(grant))) return;
  apply(grant, /*confirm=*/true);
}

// Another host's clock may be 10% slower.
bool LeaseKeeper::awaits_lost_cluster(const LeaseGranted& grant) const {
  if (!restore_noted_ms_ || grant.until_ms == LeaseGranted::kWithoutEnd) return false;
  const int64_t length_ms = grant.until_ms - grant.sent_ms;
  return grant.sent_ms - *restore_noted_ms_ < length_ms + length_ms / 10 + kLatePauseMs;
}

// A newer grant may be shorter, if the controllers' setting has changed.
void LeaseKeeper::apply(const LeaseGranted& grant, bool confirm) {
  if (confirm && grant.in_step) lease_.confirmed_ms = std::max(lease_.confirmed_ms, grant.sent_ms);
  if (grant.sent_ms < newest_sent_ms_) return;
  newest_sent_ms_ = grant.sent_ms;
  lease_.until_ms = grant.until_ms;
}

}  // namespace xce::worker
