#include "controller/state/operations/jobs/admission/whole_hosts.h"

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

void drop_whole_hosts_of_queue(JobSpec& spec) {
  if (!spec.options->exclusive_by_queue) return;
  JobOptions options = spec.options;
  spec.exclusive = options.whole_hosts = options.exclusive_by_queue = false;
  spec.options = std::move(options);
}

void add_whole_hosts_of_queue(const Tables& tables, JobSpec& spec) {
  if (!has_exclusive_queue(tables, spec)) return;
  JobOptions options = spec.options;
  options.exclusive_by_queue = !spec.exclusive;
  spec.exclusive = options.whole_hosts = true;
  spec.options = std::move(options);
}

}  // namespace xce::state
