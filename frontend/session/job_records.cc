#include "frontend/session/job_records.h"

#include <algorithm>

#include "common/base/status_macros.h"

namespace xce::cli {

absl::Status for_each_record(Session& session, std::vector<JobId> ids,
                             const std::function<void(JobId id, const Job& record)>& each) {
  std::sort(ids.begin(), ids.end());
  ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
  for (auto first = ids.begin(); first != ids.end();) {
    const auto last = first + std::min<std::ptrdiff_t>(kIdsPerRead, ids.end() - first);
    JobFilter filter;
    filter.ids.assign(first, last);
    RETURN_IF_ERROR(session.all_jobs(filter, [&](const Job& record) {
      first = std::lower_bound(first, last, record.id);
      for (; first != last && record.stands_for(*first); ++first) each(*first, record);
      return true;
    }));
    first = last;
  }
  return absl::OkStatus();
}

}  // namespace xce::cli
