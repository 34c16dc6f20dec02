#include "scheduler/policy/claims/absence.h"

#include <set>

namespace xce::sched {

std::vector<const JobRecord*> sharers_of(const View& view, const ClassKey& key) {
  std::set<JobId> ids;
  for (const Holder& holder : limited_holders(view, key)) {
    const auto& jobs = view.running().jobs_of(holder);
    ids.insert(jobs.begin(), jobs.end());
  }
  if (const Need* const licenses = key.licenses()) {
    for (const auto& [id, hold] : view.hosts().licenses().holds) {
      if (share_a_resource(*view.find(id)->key.licenses(), *licenses)) ids.insert(id);
    }
  }
  std::vector<const JobRecord*> sharers;
  sharers.reserve(ids.size());
  for (const JobId id : ids) sharers.push_back(view.find(id));
  return sharers;
}

Absence::~Absence() {
  while (!is_evicted_.empty()) remove(*view_.find(is_evicted_.begin()->first));
}

void Absence::add(const JobRecord& job, bool leaves) {
  const auto [entry, is_new] = is_evicted_.emplace(job.id, leaves && !is_leaving(job));
  if (!is_new) return;
  if (entry->second) view_.evict_locally(job.id, view_.now_ms());
  view_.jobs().set_counted(job, false);
  limits_.note_new_ends();
}

void Absence::remove(const JobRecord& job) {
  const auto entry = is_evicted_.extract(job.id);
  if (!entry) return;
  view_.jobs().set_counted(job, true);
  if (entry.mapped()) view_.undo_eviction(job.id, job.attempt);
  limits_.note_new_ends();
}

}  // namespace xce::sched
