#include <algorithm>
#include <string>

#include "absl/strings/ascii.h"
#include "model/types/command.h"
#include "model/types/job_queues.h"

namespace xce {
namespace {

// Ignores the case of ASCII letters.
bool contains(const std::string& text, const std::string& part) {
  return part.size() <= text.size() &&
         absl::AsciiStrToLower(text).find(absl::AsciiStrToLower(part)) != std::string::npos;
}

bool has_name(const JobSpec& spec, const std::string& name) {
  const std::vector<JobPart>& parts = spec.options->parts;
  return spec.name == name || std::any_of(parts.begin(), parts.end(), [&name](const JobPart& part) {
           return part.name == name;
         });
}

// `wanted` is KEY=VALUE, or KEY for any value.
bool has_tag(const JobSpec& spec, const std::string& wanted) {
  const std::vector<std::string>& tags = spec.options->tags;
  return std::any_of(tags.begin(), tags.end(), [&wanted](const std::string& tag) {
    return tag == wanted || tag.compare(0, tag.find('='), wanted) == 0;
  });
}

}  // namespace

bool matches(const Job& job, const JobFilter& filter) {
  if (filter.viewer && !filter.viewer->sees_job(job.spec.user, job.spec.account)) return false;
  if (filter.states && !(filter.states & (1u << static_cast<unsigned>(job.state)))) return false;
  if (!filter.user.empty() && job.spec.user != filter.user) return false;
  if (!filter.queue.empty() && !is_in_queue(job, filter.queue)) return false;
  if (!filter.name.empty() && !has_name(job.spec, filter.name)) return false;
  if (!filter.name_contains.empty() && !contains(job.spec.name, filter.name_contains)) return false;
  if (filter.submitted_since_ms && job.submit_ms < filter.submitted_since_ms) return false;
  if (filter.submitted_until_ms && job.submit_ms >= filter.submitted_until_ms) return false;
  if (filter.array_id && job.array_id != filter.array_id) return false;
  if (filter.since_ms && (job.end_ms == 0 || job.end_ms < filter.since_ms)) return false;
  if (filter.until_ms && (job.end_ms == 0 || job.end_ms >= filter.until_ms)) return false;
  if (!filter.account.empty() && !(job.spec.account == filter.account)) return false;
  if (filter.dependent && job.spec.dependencies.empty()) return false;
  for (const std::string& wanted : filter.tags)
    if (!has_tag(job.spec, wanted)) return false;
  const Step* const step = job.spec.step.get();
  if (filter.steps != Steps::kAll && (filter.steps == Steps::kOnly) != (step != nullptr))
    return false;
  if (!filter.steps_of.empty() &&
      (step == nullptr || std::find(filter.steps_of.begin(), filter.steps_of.end(), step->job) ==
                              filter.steps_of.end()))
    return false;
  if (filter.host.empty()) return true;
  return std::any_of(job.allocs.begin(), job.allocs.end(),
                     [&](const Alloc& alloc) { return alloc.host == filter.host; });
}

}  // namespace xce
