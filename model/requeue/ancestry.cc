#include "model/requeue/ancestry.h"

#include <algorithm>

#include "common/base/status_macros.h"
#include "model/tags/tags.h"

namespace xce::requeue {
namespace {

// When the first attempt after this time was placed, or 0.
int64_t next_placement_ms(const Job& job, int64_t after_ms) {
  for (const Attempt& attempt : job.attempts->earlier) {
    if (attempt.placed_ms > after_ms) return attempt.placed_ms;
  }
  return job.placed_ms > after_ms ? job.placed_ms : 0;
}

}  // namespace

absl::StatusOr<Ancestry::Parent*> Ancestry::read_parent(JobId id) {
  if (const auto known = parents_.find(id); known != parents_.end()) return &known->second;
  JobFilter filter;
  filter.ids = {id};
  ASSIGN_OR_RETURN(std::vector<Job> found, read_(filter));
  Parent& parent = parents_[id];
  if (!found.empty()) parent.record = std::move(found.front());
  return &parent;
}

absl::StatusOr<bool> Ancestry::has_replaced(JobId id, Parent& parent, const Job& child) {
  const Job& record = *parent.record;
  if (!record.spec.options->calendar.empty()) return false;  // each run has its own work
  const int64_t placed_ms = next_placement_ms(record, child.submit_ms);
  if (is_waiting(record.state) || (placed_ms != 0 && !is_ended(record.state))) return true;
  if (placed_ms == 0) return false;
  if (!parent.submitted_ms) {
    JobFilter filter;
    filter.tags = {submitter_tag(id)};
    ASSIGN_OR_RETURN(const std::vector<Job> children, read_(filter));
    parent.submitted_ms.emplace();
    for (const Job& one : children) {
      int64_t& last_ms = (*parent.submitted_ms)[one.spec.name];
      last_ms = std::max(last_ms, one.submit_ms);
    }
  }
  return (*parent.submitted_ms)[child.spec.name] >= placed_ms;
}

absl::StatusOr<JobId> Ancestry::replacer_of(const Job& job, const std::set<JobId>& repeated) {
  for (const Job* child = &job;;) {
    const JobId id = submitter_of(child->spec);
    if (id == 0 || id >= child->id) return 0;
    ASSIGN_OR_RETURN(Parent* const parent, read_parent(id));
    // An allocation has no script. A user has submitted the job from its shell.
    if (!parent->record || parent->record->spec.options->launch == Launch::kHold) return 0;
    if (repeated.count(id) != 0) return id;
    ASSIGN_OR_RETURN(const bool is_replaced, has_replaced(id, *parent, *child));
    if (is_replaced) return id;
    child = &*parent->record;
  }
}

}  // namespace xce::requeue
