#include "worker/lifecycle/remains.h"

#include <set>
#include <utility>

#include "absl/strings/str_cat.h"

namespace xce::worker {
namespace {

constexpr int64_t kOrderlyMs = 7000;  // more than a shepherd takes from SIGTERM to SIGKILL
constexpr int64_t kDyingMs = 2000;

}  // namespace

void Remains::kill_orphans(const std::function<bool(Key)>& is_known,
                           const std::function<void(const std::string&)>& warn) {
  std::set<std::string> logged;
  std::set<int32_t> terminated;
  const int64_t begin_ms = clocks_->monotonic_ms();
  for (;; host_->sleep_ms(kRoundMs)) {
    const int64_t passed_ms = clocks_->monotonic_ms() - begin_ms;
    std::set<Key> left;
    for (const JobProcess& process : host_->job_processes()) {
      if (is_known(process.key)) continue;
      left.insert(process.key);
      if (logged.insert(process.mark).second)
        warn(absl::StrCat("killing orphaned job ", process.mark, " (process ", process.pid,
                          "): this worker's data directory has no record of it"));
      const int32_t shepherd = host_->shepherd_of(process);
      if (shepherd == 0 || passed_ms > kOrderlyMs)
        host_->kill(process);
      else if (terminated.insert(shepherd).second)
        host_->terminate_shepherd(process, shepherd);  // it stops the whole job
    }
    if (left.empty()) return;
    if (passed_ms > kOrderlyMs + kDyingMs) {
      warn("some orphaned job processes could not be killed; find them with ps");
      for (const Key key : left) host_->note_survivors(key);
      return;
    }
  }
}

void Remains::add(Key key, CodedText why) {
  dying_[key] = {std::move(why), clocks_->monotonic_ms() + kDyingMs};
}

std::vector<Vanished> Remains::sweep() {
  if (dying_.empty() || clocks_->monotonic_ms() < next_round_ms_) return {};
  next_round_ms_ = clocks_->monotonic_ms() + kRoundMs;
  std::set<Key> left;
  for (const JobProcess& process : host_->job_processes()) {
    if (dying_.count(process.key) == 0) continue;
    left.insert(process.key);
    host_->kill(process);
  }
  std::vector<Vanished> over;
  for (auto it = dying_.begin(); it != dying_.end();) {
    const auto& [key, dying] = *it;
    const bool any_left = host_->kill_cgroups(key) || left.count(key) != 0;
    if (any_left && clocks_->monotonic_ms() < dying.until_ms) {
      ++it;
      continue;
    }
    if (any_left) host_->note_survivors(key);
    over.push_back({key, clocks_->wall_ms(), JobState::kLost, dying.why});
    it = dying_.erase(it);
  }
  return over;
}

}  // namespace xce::worker
