#include "slurm/display/part_rows.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "model/fit/host_need.h"
#include "model/fit/parts.h"
#include "model/types/attempt_numbers.h"
#include "model/types/host_names.h"
#include "model/types/packed_step.h"
#include "submission/hetjob/step_parts.h"

namespace xce::slurm {
namespace {

// An attempt records only totals, so the part gets the amounts that it asks for. `hosts` are those
// of the whole attempt, and `first` is the place of the part's first one.
void narrow_attempt(const JobSpec& part, const std::vector<std::string>& hosts, size_t first,
                    Attempt* attempt) {
  if (first + part.nodes <= hosts.size()) {
    const auto from = hosts.begin() + static_cast<std::ptrdiff_t>(first);
    attempt->hosts = fold(std::vector<std::string>(from, from + part.nodes));
  }
  const fit::Totals totals = fit::totals_of(part);
  attempt->host_count = part.nodes;
  attempt->cpus = static_cast<uint32_t>(totals.cpus);
  attempt->memory_mb = totals.memory_mb;
  attempt->gpus = static_cast<uint32_t>(fit::count_of_kind(totals.gres, "gpu"));
  if (first != 0) attempt->usage = {};
}

bool has_host(const Job& job, const std::string& name) {
  return std::any_of(job.allocs.begin(), job.allocs.end(),
                     [&name](const Alloc& alloc) { return alloc.host == name; });
}

// Also of one that still waits.
std::string host_of_record(const Job& record) {
  if (!record.allocs.empty()) return record.allocs.front().host;
  const std::shared_ptr<const Step> step = unpacked(record.spec.step);
  const auto busy = std::find_if(step->tasks.begin(), step->tasks.end(),
                                 [](uint32_t tasks) { return tasks != 0; });
  const size_t place = record.array_id != 0 ? record.array_index : busy - step->tasks.begin();
  return place < step->hosts.size() ? step->hosts[place] : "";
}

}  // namespace

std::vector<Job> shown_parts_of(const Job& job) {
  std::vector<Job> parts = fit::views_of_parts(job);
  if (parts.empty()) return parts;
  std::vector<std::vector<std::string>> earlier_hosts;
  for (const Attempt& attempt : job.attempts->earlier)
    earlier_hosts.push_back(
        HostNames::parse(attempt.hosts).value_or(HostNames()).expand(job.spec.nodes));
  size_t first = 0;
  for (Job& part : parts) {
    AttemptLog log = part.attempts;
    // rows_of() adds the usage of the part's steps.
    if (first != 0 || log.usage_has_steps) part.usage = first == 0 ? log.script_usage : Usage();
    log.usage_has_steps = false;
    log.script_usage = {};
    if (!has_host(part, log.first_failure->host)) log.first_failure.clear();
    if (fit::count_of_kind(fit::totals_of(part.spec).gres, "gpu") == 0) log.gpu_usage.clear();
    for (size_t i = 0; i < log.earlier.size(); ++i)
      narrow_attempt(part.spec, earlier_hosts[i], first, &log.earlier[i]);
    part.attempts = std::move(log);
    first += part.spec.nodes;
  }
  return parts;
}

void assign_steps_to_parts(const std::vector<Job>& jobs, std::vector<Job>* records) {
  std::set<JobId> wholes;
  // By whole job, attempt and host. A restore renumbers attempts: see is_step_of().
  std::map<std::tuple<JobId, uint32_t, std::string>, const Job*> parts;
  for (const Job& job : jobs) {
    if (!fit::is_view_of_part(job)) continue;
    wholes.insert(fit::whole_job_id(job));
    for (const Alloc& alloc : job.allocs)
      parts[{fit::whole_job_id(job), job.attempt % kRestoreAttempts, alloc.host}] = &job;
  }
  if (wholes.empty()) return;
  std::map<std::tuple<JobId, uint32_t, uint32_t>, std::shared_ptr<const Step>> steps;
  for (Job& record : std::exchange(*records, {})) {
    const std::shared_ptr<const Step> whole = record.spec.step;
    if (wholes.count(whole->job) != 0) {
      const auto part =
          parts.find({whole->job, whole->attempt % kRestoreAttempts, host_of_record(record)});
      if (part == parts.end()) continue;
      std::shared_ptr<const Step>& own = steps[{part->second->id, whole->attempt, whole->number}];
      if (own == nullptr) {
        Step step = *whole;
        step.job = part->second->id;
        step.part_hosts.clear();
        own = std::make_shared<const Step>(std::move(step));
      }
      record.spec.step = own;
      record.spec.queue = part->second->spec.queue;
    }
    records->push_back(std::move(record));
  }
}

int step_part_of(const Job& record) {
  if (record.spec.step->part_hosts.empty()) return -1;
  const auto part = hetjob::step_part_on(*record.spec.step, host_of_record(record));
  return static_cast<int>(part.value_or(0));
}

}  // namespace xce::slurm
