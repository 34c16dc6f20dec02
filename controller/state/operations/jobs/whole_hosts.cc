#include "controller/state/operations/jobs/whole_hosts.h"

#include <algorithm>
#include <string>
#include <utility>

#include "controller/state/tables/tables.h"

namespace xce::state {
namespace {

bool has_exclusive_queue(const Tables& tables, const JobSpec& spec) {
  const auto is_exclusive = [&tables](const std::string& name) {
    const auto queue = tables.queues.find(name);
    return queue != tables.queues.end() && queue->second.exclusive;
  };
  const JobOptions& options = spec.options;
  return is_exclusive(spec.queue) ||
         std::any_of(options.queues.begin(), options.queues.end(), is_exclusive) ||
         std::any_of(options.parts.begin(), options.parts.end(),
                     [&](const JobPart& part) { return is_exclusive(part.queue); });
}

}  // namespace

void settle_whole_hosts(const Tables& tables, JobSpec& spec) {
  if (spec.exclusive && !spec.options->exclusive_by_queue) return;  // by its own request
  const bool exclusive = has_exclusive_queue(tables, spec);
  if (exclusive == spec.exclusive) return;
  JobOptions options = spec.options;
  spec.exclusive = options.whole_hosts = options.exclusive_by_queue = exclusive;
  spec.options = std::move(options);
}

}  // namespace xce::state
