#include "controller/service/array_ids.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <variant>

namespace xce::service {

JobId job_meant(const state::State& state, JobId id) {
  const Job* const next = state.job(id + 1);
  return next != nullptr && next->own_array_id && next->array_id == id ? id + 1 : id;
}

void name_first_tasks(const state::State& state, Op* op) {
  if (auto* const control = std::get_if<JobControl>(op); control && !control->whole_array) {
    for (JobId& id : control->ids) id = job_meant(state, id);
  } else if (auto* const spec = std::get_if<JobSpec>(op); spec != nullptr && spec->step) {
    const JobId owner = job_meant(state, spec->step->job);
    if (owner == spec->step->job) return;
    Step step = *spec->step;
    step.job = owner;
    spec->step = std::make_shared<const Step>(std::move(step));
  }
}

std::vector<JobId> with_first_tasks(const state::State& state, std::vector<JobId> asked) {
  for (size_t i = 0, count = asked.size(); i < count; ++i) {
    const JobId id = asked[i];
    if (id == 0 || id >= state.next_job() - 1 || state.job(id) != nullptr) continue;
    if (state.job(id + 1) == nullptr || job_meant(state, id) != id) asked.push_back(id + 1);
  }
  return asked;
}

size_t drop_unasked(std::vector<JobId> asked, std::vector<Job>* jobs) {
  std::sort(asked.begin(), asked.end());
  const auto is_asked = [&asked](JobId id) {
    return std::binary_search(asked.begin(), asked.end(), id);
  };
  const auto unasked = std::remove_if(jobs->begin(), jobs->end(), [&](const Job& job) {
    return !is_asked(job.id) && !(job.answers_for(job.array_id) && is_asked(job.array_id));
  });
  const auto dropped = static_cast<size_t>(jobs->end() - unasked);
  jobs->erase(unasked, jobs->end());
  return dropped;
}

}  // namespace xce::service
