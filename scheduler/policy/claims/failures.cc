#include "scheduler/policy/claims/failures.h"

#include <algorithm>

#include "model/types/gpu_fractions.h"

namespace xce::sched {

// Whether there is no room for this, either.
bool Failures::implies(const Failure& failed, const Demand& asks) {
  const Need &a = asks.need, &b = failed.asks.need;
  if (a.cpus < b.cpus || a.memory_mb < b.memory_mb || asks.nodes < failed.asks.nodes) return false;
  if ((b.exclusive && !a.exclusive) || (b.all_memory && !a.all_memory)) return false;
  if (b.default_memory && !a.default_memory) return false;
  if (failed.only_there && (asks.terms != failed.asks.terms || a.owner.queue != b.owner.queue))
    return false;
  if (failed.by_racks &&
      (asks.nodes != failed.asks.nodes || asks.racks.tied() != failed.asks.racks.tied()))
    return false;
  return std::all_of(b.gres.begin(), b.gres.end(), [&a](const Gres& needed) {
    return std::any_of(a.gres.begin(), a.gres.end(), [&](const Gres& asked) {
      return asked.name == needed.name && asked.count >= needed.count &&
             held_ppm(asked) >= held_ppm(needed);
    });
  });
}

void Failures::note(const ClassKey& key, const Where& where) {
  const Failure failed{key, key.shape() != nullptr || !where.everywhere(), where.binds_racks(key)};
  if (!failed.only_there && !failed.by_racks) {
    smallest_.erase(std::remove_if(smallest_.begin(), smallest_.end(),
                                   [&](const Failure& each) { return implies(failed, each.asks); }),
                    smallest_.end());
  }
  if (smallest_.size() == kMost) smallest_.erase(smallest_.begin());
  smallest_.push_back(failed);
}

bool Failures::covers(const ClassKey& key) const {
  return std::any_of(smallest_.begin(), smallest_.end(),
                     [&](const Failure& failed) { return implies(failed, key); });
}

}  // namespace xce::sched
