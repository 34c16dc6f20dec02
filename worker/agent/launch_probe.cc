#include "worker/agent/launch_probe.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <tuple>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "common/base/detached.h"
#include "model/codes/worker.h"
#include "worker/agent/clock.h"

namespace xce::worker {
namespace {

constexpr size_t kMaxWatchedNeeds = 16;
constexpr int64_t kWatchMs = int64_t{30} * 60 * 1000;  // longer than a drain lasts

struct LaunchNeed {
  std::string user;
  uint32_t uid = 0, gid = 0;
  std::string path;  // "": only the user
  int access = F_OK;

  friend bool operator<(const LaunchNeed& a, const LaunchNeed& b) {
    return std::tie(a.user, a.uid, a.gid, a.path, a.access) <
           std::tie(b.user, b.uid, b.gid, b.path, b.access);
  }
};

LaunchNeed need_of(const JobSpec& job, const CodedText& error) {
  LaunchNeed need{job.user, job.uid, job.gid, "", F_OK};
  const std::string path = error.arguments().empty() ? "" : error.arguments().front();
  if (path.rfind('/', 0) != 0) return need;
  if (error.is(code::kOutputFileUnwritable, code::kErrorFileUnwritable)) {
    need.path = path.substr(0, path.rfind('/') + 1);
    need.access = W_OK;
  } else {
    need.path = path;
    need.access = error.is(code::kInputFileUnreadable) ? R_OK : X_OK;
  }
  return need;
}

bool is_available(const JobSettings& settings, const std::string& host, const LaunchNeed& need) {
  std::optional<UserOnHost> user = settings.all_as;
  if (settings.submitters != nullptr) {
    const absl::StatusOr<UserOnHost> found = settings.submitters->wait(need.uid, need.gid);
    JobSpec job;
    std::tie(job.user, job.uid, job.gid) = std::tie(need.user, need.uid, need.gid);
    if (!found.ok() || !refusal(settings, host, job, *found).empty()) return false;
    user = *found;
  }
  if (need.path.empty()) return true;
  bool accessible = false;
  const auto check = [&] {
    accessible = faccessat(AT_FDCWD, need.path.c_str(), need.access, AT_EACCESS) == 0;
  };
  if (user)
    as_user(*user, check);
  else
    check();
  return accessible;
}

}  // namespace

struct LaunchProbe::State {
  struct Watch {
    int64_t failed_ms = 0;
    bool was_missing = false;  // otherwise the check may not see what the launch lacked
  };

  State(JobSettings job_settings, std::string host_name)
      : settings(std::move(job_settings)), host(std::move(host_name)) {}

  void check(const std::map<LaunchNeed, Watch>& needs) {
    for (const auto& [need, watch] : needs) {
      const bool available = is_available(settings, host, need);
      const absl::MutexLock lock(&mutex);
      repaired = repaired || (available && watch.was_missing);
      if (available || monotonic_ms() - watch.failed_ms > kWatchMs)
        watched.erase(need);
      else if (const auto kept = watched.find(need); kept != watched.end())
        kept->second.was_missing = true;
    }
    const absl::MutexLock lock(&mutex);
    checking = false;
  }

  const JobSettings settings;
  const std::string host;
  absl::Mutex mutex;
  std::map<LaunchNeed, Watch> watched ABSL_GUARDED_BY(mutex);
  bool checking ABSL_GUARDED_BY(mutex) = false;
  bool repaired ABSL_GUARDED_BY(mutex) = false;
};

LaunchProbe::LaunchProbe(JobSettings settings, std::string host, int64_t interval_ms)
    : state_(std::make_shared<State>(std::move(settings), std::move(host))),
      interval_ms_(interval_ms) {}

void LaunchProbe::watch(const JobSpec& job, const CodedText& error) {
  const absl::MutexLock lock(&state_->mutex);
  auto& watched = state_->watched;
  watched[need_of(job, error)].failed_ms = monotonic_ms();
  if (watched.size() <= kMaxWatchedNeeds) return;
  watched.erase(std::min_element(watched.begin(), watched.end(), [](const auto& a, const auto& b) {
    return a.second.failed_ms < b.second.failed_ms;
  }));
}

bool LaunchProbe::take_repair() {
  const absl::MutexLock lock(&state_->mutex);
  if (!state_->watched.empty() && !state_->checking && monotonic_ms() >= next_check_ms_) {
    next_check_ms_ = monotonic_ms() + interval_ms_;
    state_->checking =
        run_detached([state = state_, needs = state_->watched] { state->check(needs); });
  }
  return std::exchange(state_->repaired, false);
}

}  // namespace xce::worker
