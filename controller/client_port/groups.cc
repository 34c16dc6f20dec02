#include "controller/client_port/groups.h"

#include <grp.h>
#include <sys/types.h>

#include <condition_variable>
#include <deque>
#include <map>
#include <mutex>
#include <utility>

#include "common/base/detached.h"
#include "common/base/user_database.h"
#include "spdlog/spdlog.h"

namespace xce::service {
namespace {

constexpr int kMostGroups = 1000;
constexpr uint64_t kKeptMs = 60'000;
constexpr uint64_t kAgainMs = 2'000;  // after a question without an answer
constexpr size_t kMaxUsers = 10'000;

}  // namespace

std::optional<Groups> look_up_groups(const std::string& user) {
  const NameLookup<UnixUser> found = unix_user_named(user);
  if (found.error != 0) return std::nullopt;
  if (!found.entry) return Groups{};
  std::vector<gid_t> ids(kMostGroups);
  int n = kMostGroups;
  if (getgrouplist(user.c_str(), found.entry->gid, ids.data(), &n) < 0) {
    spdlog::warn("user {} is in {} groups; only the first {} count for roles and queues", user, n,
                 kMostGroups);
    n = kMostGroups;
  }
  Groups names;
  for (int i = 0; i < n; ++i) {
    NameLookup<std::string> name = unix_group_name(ids[i]);
    if (name.error != 0) return std::nullopt;
    if (name.entry) names.push_back(*std::move(name.entry));
  }
  return names;
}

// What the asking threads and the one that looks up have in common; it outlives the thread that
// ends first.
struct GroupFinder::Shared {
  struct Known {
    std::optional<Groups> groups;
    uint64_t again_ms = 0;  // when to ask anew
  };
  const std::function<void()> on_answer;
  const LookUp look_up;
  std::mutex mutex;
  std::condition_variable wake;
  bool ended = false, started = false;                     // guarded by mutex, as all below
  std::deque<std::pair<std::string, uint64_t>> questions;  // with the time of asking
  std::map<std::string, Known> users;

  Shared(std::function<void()> then, LookUp with)
      : on_answer(std::move(then)), look_up(std::move(with)) {}

  void run() {
    std::unique_lock<std::mutex> lock(mutex);
    for (;;) {
      wake.wait(lock, [this] { return ended || !questions.empty(); });
      if (ended) return;
      const auto [user, asked_ms] = std::move(questions.front());
      questions.pop_front();
      lock.unlock();
      std::optional<Groups> groups = look_up(user);
      lock.lock();
      if (users.size() >= kMaxUsers) users.clear();
      Known& known = users[user];
      known.again_ms = asked_ms + (groups ? kKeptMs : kAgainMs);
      if (groups) known.groups = std::move(groups);
      if (!ended) on_answer();
    }
  }
};

GroupFinder::GroupFinder(std::function<void()> on_answer, LookUp look_up)
    : shared_(std::make_shared<Shared>(std::move(on_answer), std::move(look_up))) {}

GroupFinder::~GroupFinder() {
  const std::lock_guard<std::mutex> lock(shared_->mutex);
  shared_->ended = true;
  shared_->wake.notify_all();
}

std::optional<Groups> GroupFinder::find(const std::string& user, uint64_t now_ms) {
  const std::lock_guard<std::mutex> lock(shared_->mutex);
  Shared::Known& known = shared_->users[user];
  if (now_ms >= known.again_ms && shared_->questions.size() < kMaxUsers) {
    known.again_ms = UINT64_MAX;  // asked
    shared_->questions.emplace_back(user, now_ms);
    if (!shared_->started) shared_->started = run_detached([shared = shared_] { shared->run(); });
    shared_->wake.notify_one();
  }
  return known.groups;
}

}  // namespace xce::service
