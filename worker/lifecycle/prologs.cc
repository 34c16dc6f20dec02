// See prologs.h. PURE.
#include "worker/lifecycle/prologs.h"

#include <algorithm>

namespace xce::worker {

Prologs::Next Prologs::enter(Key job) {
  const auto [it, added] = jobs_.emplace(job, State{});
  State& state = it->second;
  if (added) state.epilog = epilogs_;
  state.here = true;
  if (state.stage == Stage::kReady) return Next::kStart;
  if (state.stage == Stage::kProlog || state.stage == Stage::kEpilog) return Next::kWait;
  const bool behind = std::any_of(jobs_.begin(), jobs_.end(), [&state](const auto& other) {
    const State& earlier = other.second;
    const bool due = earlier.stage == Stage::kEpilog || !earlier.here;
    return due && earlier.epilog <= state.epilog;
  });
  if (behind || !failures_.empty()) return Next::kWait;
  state.stage = Stage::kProlog;
  return Next::kRunProlog;
}

bool Prologs::begin_epilog(State* state) {
  state->stage = Stage::kEpilog;
  return true;
}

bool Prologs::owe_epilog(Key job) {
  State& state = jobs_[job];
  if (state.stage != Stage::kNew) return false;
  state.stage = Stage::kBroken;
  return true;
}

bool Prologs::leave(Key job) {
  const auto it = jobs_.find(job);
  if (it == jobs_.end()) return false;
  State& state = it->second;
  if (state.here && state.stage != Stage::kEpilog) state.epilog = ++epilogs_;
  state.here = false;
  if (state.stage == Stage::kReady || state.stage == Stage::kBroken) return begin_epilog(&state);
  if (state.stage == Stage::kNew) jobs_.erase(it);
  return false;
}

bool Prologs::ended(Key job, bool well) {
  const auto it = jobs_.find(job);
  if (it == jobs_.end()) return false;
  State& state = it->second;
  if (state.stage == Stage::kEpilog) {
    jobs_.erase(it);
    return false;
  }
  if (!well && state.here) state.epilog = ++epilogs_;
  if (!well || !state.here) return begin_epilog(&state);
  state.stage = Stage::kReady;
  return false;
}

}  // namespace xce::worker
