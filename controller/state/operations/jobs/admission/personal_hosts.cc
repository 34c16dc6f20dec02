#include "controller/state/operations/jobs/admission/personal_hosts.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "model/types/host_names.h"

namespace xce::state {

bool avoid_personal_hosts(ApplyContext& context, JobId id, const std::vector<Alloc>& allocs) {
  constexpr int64_t kAvoidMs = int64_t{10} * 60 * 1000;  // a host can change its owner
  Tables& tables = context.tables;
  const Job& record = *tables.jobs.find(id);
  const auto is_closed = [&](const Alloc& alloc) {
    return is_for_another_user(tables.hosts.find(alloc.host)->attrs, record.spec);
  };
  if (std::none_of(allocs.begin(), allocs.end(), is_closed)) return false;
  std::vector<std::string> names;
  for (const auto& [name, host] : tables.hosts.all()) {
    tables.count_progress();
    const auto failed_there = [&name = name](const FailedLaunch& each) {
      return each.host == name;
    };
    const std::vector<FailedLaunch>& failures = record.attempts->failed_launches;
    if (is_for_another_user(host.attrs, record.spec) ||
        std::any_of(failures.begin(), failures.end(), failed_there))
      names.push_back(name);
  }
  Job& job = tables.jobs.at(record.id);
  tables.jobs.set_avoided(job, {fold(names), context.now_ms + kAvoidMs});
  context.touch(job);
  return true;
}

}  // namespace xce::state
