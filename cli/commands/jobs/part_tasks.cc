#include "cli/commands/jobs/part_tasks.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "model/fit/host_need.h"
#include "model/fit/parts.h"
#include "model/types/host_names.h"
#include "submission/hetjob/step_parts.h"

namespace xce::cli {
namespace {

uint32_t gpus_per_task_of(const JobPart& part) {
  return static_cast<uint32_t>(fit::count_of_kind(part.task_gres, "gpu"));
}

// A step has only one number of GPUs per task, unless it has parts itself.
void split_step(const Job& job, const std::vector<std::vector<std::string>>& hosts, TaskRun* run) {
  JobSpec& spec = run->step;
  Step step = *spec.step;
  const std::string& work_dir = spec.work_dir.empty() ? job.spec.work_dir : spec.work_dir;
  std::vector<hetjob::StepPart> packed;
  for (size_t part = 0; part < hosts.size(); ++part) {
    if (hosts[part].empty()) continue;
    run->gpus_per_task = gpus_per_task_of(job.spec.options->parts[part]);
    packed.push_back({options_of_tasks(*run), spec.body->args, spec.body->env, work_dir});
    step.part_hosts.push_back(fold(hosts[part]));
  }
  run->gpus_per_task = 0;
  spec.step = std::make_shared<const Step>(std::move(step));
  spec.body = std::make_shared<const JobBody>(
      JobBody{"", spec.body->args, hetjob::pack_step_parts(packed)});
}

}  // namespace

bool parts_have_tasks(const JobSpec& spec) {
  const std::vector<JobPart>& parts = spec.options->parts;
  return std::any_of(parts.begin(), parts.end(),
                     [](const JobPart& part) { return part.tasks != 0; });
}

void place_tasks_by_part(const Job& job, TaskRun* run) {
  const std::vector<JobPart>& parts = job.spec.options->parts;
  const std::vector<std::vector<std::string>> hosts = fit::hosts_of_parts(job);
  TaskPlaces places;
  uint64_t total = 0;
  bool gpus_differ = false;
  for (size_t part = 0; part < hosts.size(); ++part) {
    gpus_differ = gpus_differ || gpus_per_task_of(parts[part]) != gpus_per_task_of(parts[0]);
    for (uint32_t place = 0; place < hosts[part].size(); ++place) {
      places.hosts.push_back(hosts[part][place]);
      total += places.tasks.emplace_back(fit::tasks_on_host(parts[part], place));
    }
  }
  if (total == 0 || (run->tasks != 0 && run->tasks != total)) return;
  run->places = std::move(places);
  run->gpus_per_task = gpus_per_task_of(parts[0]);
  if (gpus_differ) split_step(job, hosts, run);
}

}  // namespace xce::cli
