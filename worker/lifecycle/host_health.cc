#include "worker/lifecycle/host_health.h"

#include <algorithm>
#include <utility>

#include "model/codes/devices.h"
#include "model/codes/worker.h"

namespace xce::worker {

HostHealth::HostHealth(std::string data_dir, Options options)
    : data_dir_(std::move(data_dir)), options_(std::move(options)) {}

void HostHealth::look(int64_t now_ms, const std::string& of_site, const CodedText& of_survivors) {
  const uint64_t free_mb = options_.free_mb(data_dir_);
  const uint64_t needed = options_.min_free_mb + (full_ ? options_.min_free_mb / 4 : 0);
  full_ = free_mb < needed;
  if (now_ms >= failure_until_ms_) failure_.clear();
  if (full_)
    fault_ = code::kWorkerDiskFull(data_dir_, options_.min_free_mb);
  else if (failure_.empty() && !of_site.empty())
    fault_ = code::kSiteProgramFailed(of_site);
  else
    fault_ = failure_.empty() ? of_survivors : failure_;
}

bool HostHealth::prevents_launch(bool is_step) const {
  const bool spares_steps =
      fault_.is(code::kProcessCannotBeKilled) || fault_.is(code::kSiteProgramFailed);
  return !fault_.empty() && !(is_step && spares_steps);
}

void HostHealth::failed(CodedText why, int64_t now_ms) {
  failure_ = std::move(why);
  failure_until_ms_ = std::max(failure_until_ms_, now_ms + options_.retry_ms);
  if (!full_) fault_ = failure_;
}

}  // namespace xce::worker
