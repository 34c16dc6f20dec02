#include "controller/state/tables/submit_keys.h"

#include <algorithm>

#include "controller/state/compat/release_0_1.h"

namespace xce::state {
namespace {

// Finds a key, whichever release stored it. Returns its hash, and null if it is absent.
std::pair<Hash128, const SubmitKeys::Made*> look_up(const SubmitKeys::Keys& keys,
                                                    const std::string& key, bool may_have_0_1) {
  Hash128 hash = hash128(key);
  const SubmitKeys::Made* made = keys.find(hash);
  if (made == nullptr && may_have_0_1) {
    hash = key_hash_0_1(key);
    made = keys.find(hash);
  }
  return {hash, made};
}

}  // namespace

const SubmitKeys::Made* SubmitKeys::find(const std::string& user, const std::string& key) const {
  const auto keys = made_.find(user);
  if (keys == made_.end()) return nullptr;
  return look_up(keys->second, key, may_have_0_1_).second;
}

void SubmitKeys::add(const JobSpec& spec, JobId job, uint32_t count) {
  if (spec.submit_key.empty()) return;
  const Hash128 key = is_0_1_ ? key_hash_0_1(spec.submit_key) : hash128(spec.submit_key);
  made_[spec.user].set(key, Made{job, count, count, spec.body_hash});
}

void SubmitKeys::restore(const std::string& user, const Hash128& key, const Made& made) {
  may_have_0_1_ = true;
  made_[user].set(key, made);
}

void SubmitKeys::restore_orphan(Orphan orphan) {
  std::deque<Orphan>& queue = orphans_[is_0_1_ ? "" : orphan.user];
  queue.push_back(std::move(orphan));
}

void SubmitKeys::job_removed(const JobSpec& spec, uint32_t tasks, int64_t now_ms) {
  if (spec.submit_key.empty()) return;
  const auto keys = made_.find(spec.user);
  if (keys == made_.end()) return;
  const auto [hash, found] = look_up(keys->second, spec.submit_key, may_have_0_1_);
  if (found == nullptr) return;
  Made made = *found;
  made.kept -= std::min(tasks, made.kept);
  keys->second.set(hash, made);
  if (made.kept == 0) restore_orphan({now_ms, spec.user, hash});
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
