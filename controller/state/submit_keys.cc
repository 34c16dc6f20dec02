#include "controller/state/submit_keys.h"

#include <algorithm>

#include "controller/state/release_0_1.h"

namespace xce::state {
namespace {

// Finds a key, whichever release stored it.
template <typename Keys>
auto look_up(Keys& keys, const std::string& key, bool may_have_0_1) {
  const auto it = keys.find(hash128(key));
  return it != keys.end() || !may_have_0_1 ? it : keys.find(key_hash_0_1(key));
}

}  // namespace

const SubmitKeys::Made* SubmitKeys::find(const std::string& user, const std::string& key) const {
  const auto keys = made_.find(user);
  if (keys == made_.end()) return nullptr;
  const auto it = look_up(keys->second, key, may_have_0_1_);
  return it == keys->second.end() ? nullptr : &it->second;
}

void SubmitKeys::add(const JobSpec& spec, JobId job, uint32_t count) {
  if (spec.submit_key.empty()) return;
  const Hash128 key = is_0_1_ ? key_hash_0_1(spec.submit_key) : hash128(spec.submit_key);
  made_[spec.user][key] = Made{job, count, count, spec.body_hash};
}

void SubmitKeys::restore_orphan(Orphan orphan) {
  std::deque<Orphan>& queue = orphans_[is_0_1_ ? "" : orphan.user];
  queue.push_back(std::move(orphan));
}

void SubmitKeys::job_removed(const JobSpec& spec, uint32_t tasks, int64_t now_ms) {
  if (spec.submit_key.empty()) return;
  const auto keys = made_.find(spec.user);
  if (keys == made_.end()) return;
  const auto it = look_up(keys->second, spec.submit_key, may_have_0_1_);
  if (it == keys->second.end()) return;
  it->second.kept -= std::min(tasks, it->second.kept);
  if (it->second.kept == 0) restore_orphan({now_ms, spec.user, it->first});
}

void SubmitKeys::expire(int64_t now_ms) {
  for (size_t most = kMaxOrphans; expire(now_ms, most) > kMaxOrphans;) most /= 2;
}

size_t SubmitKeys::expire(int64_t now_ms, size_t most_of_one) {
  size_t sum = 0;
  for (auto user = orphans_.begin(); user != orphans_.end();) {
    std::deque<Orphan>& oldest = user->second;
    while (!oldest.empty() &&
           (oldest.size() > most_of_one || oldest.front().removed_ms <= now_ms - kKeyKeepMs)) {
      if (const auto keys = made_.find(oldest.front().user); keys != made_.end()) {
        keys->second.erase(oldest.front().key);
        if (keys->second.empty()) made_.erase(keys);
      }
      oldest.pop_front();
    }
    sum += oldest.size();
    user = oldest.empty() ? orphans_.erase(user) : std::next(user);
  }
  return sum;
}

}  // namespace xce::state
