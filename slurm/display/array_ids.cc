#include "slurm/display/array_ids.h"

#include <algorithm>
#include <set>
#include <utility>

namespace xce::slurm {

std::map<JobId, JobId> find_array_heirs(const std::vector<Job>& jobs,
                                        const std::vector<StepRef>& refs) {
  std::set<JobId> named;
  for (const StepRef& ref : refs) {
    if (!ref.job.indices && ref.step.empty()) named.insert(ref.job.id);
  }
  std::map<JobId, bool> lacks_id;                // earlier attempts come before the latest
  std::map<JobId, std::pair<bool, JobId>> best;  // by array: the last waiting record, or the last
  std::map<JobId, JobId> heirs;
  for (const Job& job : jobs) {
    if (job.array_id == 0 || named.count(job.array_id) == 0) continue;
    if (job.id == job.array_id) {
      lacks_id[job.id] = is_ended(job.state);
    } else if (named.count(job.id) == 0) {
      if (!is_ended(job.state))
        best[job.array_id] = std::max(best[job.array_id], {is_waiting(job.state), job.id});
      if (job.own_array_id && lacks_id.emplace(job.array_id, true).second)
        heirs[job.array_id] = job.id;
    }
  }
  for (const auto& [array, record] : best) {
    if (lacks_id[array]) heirs[array] = record.second;
  }
  return heirs;
}

JobId shown_id(const JobRow& row) {
  const Place place = place_of(row.job);
  if (place.array == 0 || row.facts == nullptr) return place.job;
  const auto heir = row.facts->array_heirs.find(place.array);
  const bool is_heir = heir != row.facts->array_heirs.end() && heir->second == place.job;
  return is_heir ? place.array : place.job;
}

void order_named_array(const std::vector<StepRef>& refs, const Facts& facts, bool last_first,
                       std::vector<Job>* jobs) {
  if (refs.size() != 1 || jobs->empty() || jobs->front().array_id == 0) return;
  if (last_first) std::reverse(jobs->begin(), jobs->end());
  const JobId array = jobs->front().array_id;
  const auto heir = facts.array_heirs.find(array);
  const bool has_heir = heir != facts.array_heirs.end();
  if (!has_heir && !is_ended(jobs->front().state)) return;
  const JobId id = has_heir ? heir->second : array;
  const auto leader = std::find_if(jobs->begin(), jobs->end(), [id](const Job& job) {
    return job.id == id && !is_ended(job.state);
  });
  if (leader != jobs->end()) std::rotate(jobs->begin(), leader, leader + 1);
}

}  // namespace xce::slurm
