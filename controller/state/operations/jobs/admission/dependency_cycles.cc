#include "controller/state/operations/jobs/admission/dependency_cycles.h"

#include <cstddef>
#include <set>
#include <vector>

namespace xce::state {

bool waits_for_itself(const Tables& tables, const JobSpec& spec, const Job& job, JobId first,
                      uint32_t count) {
  constexpr size_t kMaxFollowed = 1000;
  size_t looks = 0;
  std::set<JobId> seen;
  std::vector<const JobSpec*> open = {&spec};
  while (!open.empty()) {
    const JobSpec& waiting = *open.back();
    open.pop_back();
    if (waiting.options->any_dependency && waiting.dependencies.size() > 1) continue;
    for (const Dependency& dependency : waiting.dependencies) {
      if (++looks > kMaxFollowed) return false;
      const JobId id = dependency.job;
      if (dependency.kind == DependencyKind::kSingleton) continue;
      // Which task this means depends on the index of the waiting one.
      if (dependency.kind == DependencyKind::kAfterCorr && &waiting != &spec) continue;
      if (id == job.array_id && !dependency.one_task) return true;
      const JobId task = id == job.array_id ? job.first_task_id() : id;
      if (task >= first && task - first < count) return true;
      if (dependency.kind == DependencyKind::kAfterCorr) continue;
      const Job* other = tables.jobs.find(id);
      if (const IdSet& tasks = tables.jobs.of_array(id); other == nullptr && !tasks.empty())
        other = tables.jobs.find(*tasks.begin());
      if (other != nullptr && is_waiting(other->state) && !other->spec.step &&
          seen.insert(other->id).second)
        open.push_back(&other->spec);
    }
  }
  return false;
}

}  // namespace xce::state
