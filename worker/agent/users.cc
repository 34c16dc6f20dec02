#include "worker/agent/users.h"

#include <grp.h>
#include <sys/fsuid.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <map>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/clock.h"
#include "common/base/detached.h"
#include "common/base/user_database.h"
#include "worker/agent/clock.h"
#include "worker/agent/group_directory.h"

namespace xce::worker {
namespace {

constexpr int64_t kFreshMs = 60 * 1000;      // then the name services are asked again
constexpr int64_t kKeptMs = 10 * 60 * 1000;  // so long an answer serves while they are
constexpr int64_t kRetryMs = 3000;           // after a failure, or for an unknown user
constexpr size_t kMaxUsers = 10000;
constexpr int kMaxThreads = 16;  // that wait for name services at once

// glibc's setgroups changes all threads; the system call only this one.
bool set_groups_of_thread(const std::vector<gid_t>& groups) {
  return syscall(SYS_setgroups, groups.size(), groups.data()) == 0;
}

// The groups of a known user. Name services do not say that they failed, but leave errno behind.
bool find_groups(const std::string& name, gid_t gid, std::vector<uint32_t>* out) {
  std::vector<gid_t> groups(64);
  int count = static_cast<int>(groups.size());
  errno = 0;
  while (getgrouplist(name.c_str(), gid, groups.data(), &count) < 0) {
    if (count <= static_cast<int>(groups.size())) return false;
    groups.resize(static_cast<size_t>(count));
    errno = 0;
  }
  for (const int failure : {EAGAIN, ETIMEDOUT, ECONNREFUSED, EIO, ENOMEM, EMFILE, ENFILE})
    if (errno == failure) return false;
  out->assign(groups.begin(), groups.begin() + count);
  return true;
}

absl::StatusOr<UserOnHost> from_entry(uint32_t uid, uint32_t gid,
                                      const NameLookup<UnixUser>& lookup) {
  const auto& [found, error] = lookup;
  const auto failed = [&](const char* what, int cause) {
    return absl::UnavailableError(
        absl::StrCat("this host's name service cannot look up the ", what, " of user ", uid, ": ",
                     cause == ENOENT ? "the service is unavailable" : std::strerror(cause)));
  };
  // glibc reports an unknown user without an error. ENOENT means that the last source in
  // nsswitch.conf is unavailable.
  if (!found && error != 0) return failed("name", error);
  UserOnHost user;
  user.uid = uid;
  user.gid = gid;
  if (found) {
    user.name = found->name;
    user.home = found->home;
    user.shell = found->shell;
    if (!find_groups(user.name, found->gid, &user.groups)) return failed("groups", errno);
    static auto& directory = *new GroupDirectory(GroupDirectory::system_sources());
    if (!directory.has_answered(found->gid, user.groups)) return failed("groups", ENOENT);
    // A user gets only the groups that this host knows, whatever a peer claims. A job with
    // another group is refused (job_store.h).
    if (std::count(user.groups.begin(), user.groups.end(), gid) == 0)
      user.gid = gid = found->gid;
  }
  if (std::find(user.groups.begin(), user.groups.end(), gid) == user.groups.end())
    user.groups.push_back(gid);
  return user;
}

}  // namespace

absl::StatusOr<UserOnHost> look_up_user(uint32_t uid, uint32_t gid) {
  return from_entry(uid, gid, unix_user_with_id(uid));
}

absl::StatusOr<UserOnHost> look_up_user(const std::string& name) {
  const auto [found, error] = unix_user_named(name);
  if (!found)
    return absl::NotFoundError(absl::StrCat("no such user on this host: ", name,
                                            error == 0 ? "" : absl::StrCat(": ", strerror(error))));
  return from_entry(found->uid, found->gid, {found, 0});
}

struct UserDirectory::State {
  struct Entry {
    std::optional<absl::StatusOr<UserOnHost>> answer;
    int64_t answered_ms = 0;
    int64_t wanted_ms = 0;  // since when a newer one is; 0: it is not
    bool asked = false;     // a thread waits for it
  };
  State(LookUp how, int64_t deadline) : look_up(std::move(how)), deadline_ms(deadline) {}

  const LookUp look_up;
  const int64_t deadline_ms;
  absl::Mutex news_mutex;  // held while the handler runs
  std::function<void()> on_news ABSL_GUARDED_BY(news_mutex);
  absl::Mutex mutex;
  std::map<std::pair<uint32_t, uint32_t>, Entry> entries ABSL_GUARDED_BY(mutex);
  int asking ABSL_GUARDED_BY(mutex) = 0;  // threads
};

UserDirectory::UserDirectory(LookUp look_up, int64_t deadline_ms)
    : state_(std::make_shared<State>(std::move(look_up), deadline_ms)) {}

void UserDirectory::set_news_handler(std::function<void()> handler) {
  absl::MutexLock lock(&state_->news_mutex);
  state_->on_news = std::move(handler);
}

bool UserDirectory::ask(const std::shared_ptr<State>& state, uint32_t uid, uint32_t gid) {
  return run_detached([state, uid, gid] {
    auto answer = state->look_up(uid, gid);
    {
      absl::MutexLock answered(&state->mutex);
      --state->asking;
      state->entries[{uid, gid}] = {std::move(answer), monotonic_ms()};
    }
    absl::MutexLock news(&state->news_mutex);
    if (state->on_news) state->on_news();
  });
}

std::optional<absl::StatusOr<UserOnHost>> UserDirectory::find(uint32_t uid, uint32_t gid) {
  const int64_t now = monotonic_ms();
  absl::MutexLock lock(&state_->mutex);
  if (state_->entries.size() > kMaxUsers) state_->entries.clear();
  State::Entry& entry = state_->entries[{uid, gid}];
  const int64_t age = now - entry.answered_ms;
  const bool good = entry.answer && entry.answer->ok() && !(*entry.answer)->name.empty();
  if (entry.answer && age < (good ? kFreshMs : kRetryMs)) return entry.answer;
  if (entry.wanted_ms == 0) entry.wanted_ms = now;
  if (!entry.asked && state_->asking < kMaxThreads && ask(state_, uid, gid)) {
    entry.asked = true;
    entry.wanted_ms = now;
    ++state_->asking;
  }
  // An older answer serves while the name services are asked anew, or are away.
  if (good && age < kKeptMs) return entry.answer;
  if (now - entry.wanted_ms < state_->deadline_ms) return std::nullopt;
  return absl::UnavailableError(absl::StrCat("the lookup of user ", uid,
                                             " in this host's name service timed out after ",
                                             state_->deadline_ms / 1000, " s"));
}

absl::StatusOr<UserOnHost> UserDirectory::wait(uint32_t uid, uint32_t gid) {
  for (;;) {
    if (auto found = find(uid, gid)) return *std::move(found);
    absl::SleepFor(absl::Milliseconds(2));
  }
}

bool as_user(const UserOnHost& user, const std::function<void()>& what) {
  if (geteuid() != 0) {
    what();
    return true;
  }
  std::vector<gid_t> before(static_cast<size_t>(std::max(getgroups(0, nullptr), 0)));
  if (!before.empty() && getgroups(static_cast<int>(before.size()), before.data()) < 0)
    return false;
  if (!set_groups_of_thread({user.groups.begin(), user.groups.end()})) return false;
  // Leaving uid 0 also takes the thread's capabilities over files away.
  setfsgid(user.gid);
  setfsuid(user.uid);
  const bool is_user = static_cast<uint32_t>(setfsuid(static_cast<uid_t>(-1))) == user.uid &&
                       static_cast<uint32_t>(setfsgid(static_cast<gid_t>(-1))) == user.gid;
  if (is_user) what();
  setfsuid(0);
  setfsgid(getegid());
  set_groups_of_thread(before);
  return is_user;
}

}  // namespace xce::worker
