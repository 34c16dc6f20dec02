#include "e2e/sim/fault_sim/disasters/facts.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace xce::sim::disasters {

std::string Placement::name() const { return absl::StrCat("attempt ", number, " of job ", job); }

const Execution* Placement::script() const {
  for (const Execution& execution : executions)
    if (!execution.is_step) return &execution;
  return nullptr;
}

bool Placement::alive() const {
  return std::any_of(executions.begin(), executions.end(),
                     [](const Execution& execution) { return execution.alive(); });
}

bool JobFacts::alive() const {
  return std::any_of(placements.begin(), placements.end(),
                     [](const Placement& placement) { return placement.alive(); });
}

void OpenRequest::count_for(JobFacts* facts, uint64_t now) const {
  if (action == JobAction::kResume) return;
  if (action != JobAction::kRelease && signal == 0) facts->asked_to_stop = true;
  if (action != JobAction::kKill) facts->asked_to_run = now;
  if (signal != 0) ++facts->signals_sent;
}

Placement* Facts::placement_of(const Job& record) {
  const Step* const step = record.spec.step.get();
  const auto job = jobs.find({record.spec.name, step != nullptr ? step->job : record.id});
  if (job == jobs.end()) return nullptr;
  const uint32_t number = step != nullptr ? step->attempt : record.attempt;
  std::deque<Placement>& all = job->second.placements;
  const auto found = std::find_if(all.rbegin(), all.rend(), [number](const Placement& placement) {
    return placement.number == number;
  });
  return found == all.rend() ? nullptr : &*found;
}

std::vector<Placement*> Facts::placements() {
  std::vector<Placement*> all;
  for (auto& [key, job] : jobs)
    for (Placement& placement : job.placements) all.push_back(&placement);
  return all;
}

}  // namespace xce::sim::disasters
