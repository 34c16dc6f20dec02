#include "controller/state/operations/jobs/admission/several_queues.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "controller/state/operations/jobs/admission/memory_per_cpu.h"
#include "controller/state/operations/jobs/admission/queue_memory.h"
#include "controller/state/operations/jobs/attempts/recovery.h"
#include "controller/state/operations/site/account_rules.h"
#include "controller/state/operations/site/queues.h"
#include "controller/state/tables/tables.h"
#include "model/codes/jobs.h"
#include "model/codes/rights.h"
#include "model/fit/time_limit.h"
#include "model/types/job_queues.h"

namespace xce::state {
namespace {

uint32_t smaller_limit(uint32_t a, uint32_t b) {  // 0: none
  return a == 0 || (b != 0 && b < a) ? b : a;
}

void set_grace(uint32_t grace_s, JobSpec& spec) {
  Recovery recovery = spec.recovery;
  recovery.grace_s = grace_s;
  spec.recovery = std::move(recovery);
}

// The request for one queue. Its grace period may be the default of another.
JobSpec request_in(const Queue& queue, const JobSpec& spec) {
  JobSpec one = only_in_queue(spec, queue.name);
  set_grace(std::min(spec.recovery->grace_s, max_grace_s(queue)), one);
  return one;
}

Result check_names(const Tables& tables, const Admission& admission, const JobSpec& spec) {
  const std::vector<std::string>& names = spec.options->queues;
  if (!spec.queue.empty() && std::count(names.begin(), names.end(), spec.queue) == 0)
    return refuse(code::kQueueNotAmongQueues(spec.queue));
  // A queue that was removed while the job ran is only left out.
  if (admission.route != Route::kSubmit && admission.route != Route::kModify) return {};
  for (const std::string& name : names)
    if (tables.queues.count(name) == 0) return refuse(code::kNoSuchQueue(name));
  return {};
}

// Admits `spec` to one queue, and makes `*settled` its request there.
Result admit_to_one(const Tables& tables, Admission admission, const JobSpec& spec,
                    const std::string& name, JobSpec* settled) {
  const auto found = tables.queues.find(name);
  if (found == tables.queues.end()) return refuse(code::kNoSuchQueue(name));
  const Queue& queue = found->second;
  *settled =
      admission.route == Route::kSubmit ? only_in_queue(spec, name) : request_in(queue, spec);
  if (admission.route != Route::kModify) return admit_to_queue(tables, admission, *settled);
  JobSpec before = *admission.before;
  const bool stays = names_queue(before, name);
  if (stays) before.queue = name;
  if ((!stays || spec.time_limit_s != before.time_limit_s) && queue.max_time_s != 0 &&
      spec.time_limit_s > queue.max_time_s &&
      !has_right(admission.who, authz::Right::kExceedLimits))
    return refuse(code::kTimeOverQueueLimit(name, queue.max_time_s, spec.time_limit_s));
  admission.before = &before;
  return admit_to_queue(tables, admission, *settled);
}

// Whether a job that is admitted to its queue can wait there without a time limit.
bool can_wait_without_time(const Tables& tables, JobSpec spec) {
  if (spec.options->deadline_ms != 0 || spec.options->min_time_s != 0) return false;
  Identity administrator;
  administrator.role = Role::kController;
  spec.time_limit_s = 0;
  return settle_account(tables, administrator, 0, spec).status == 0 && spec.time_limit_s == 0;
}

// A restart lowers the time limit to the queue's maximum. Queues that allow more are preferred.
void keep_longest(std::vector<JobSpec>* settled) {
  uint32_t longest_s = 0;
  for (const JobSpec& one : *settled) longest_s = std::max(longest_s, one.time_limit_s);
  const auto is_shorter = [longest_s](const JobSpec& one) { return one.time_limit_s < longest_s; };
  settled->erase(std::remove_if(settled->begin(), settled->end(), is_shorter), settled->end());
}

// The queue with the lowest maximum of memory per CPU, or null if the requests do not differ in that.
const Queue* queue_with_least_memory(const Tables& tables, const std::vector<JobSpec>& settled) {
  const Queue* least = nullptr;
  bool differ = false;
  for (const JobSpec& one : settled) {
    const Queue& queue = tables.queues.at(one.queue);
    const uint32_t most_mb = queue.max_memory_per_cpu_mb;
    if (most_mb != 0 && (least == nullptr || most_mb < least->max_memory_per_cpu_mb))
      least = &queue;
    differ = differ || !have_same_memory_per_cpu(one, settled.front());
  }
  return differ ? least : nullptr;
}

// For a job that names no memory, and has got a default per host in some of its queues: requests the
// smallest default per CPU, or else the smallest per host. Returns false for any other job.
bool request_smallest_default(const std::vector<JobSpec>& settled, JobSpec& spec) {
  const auto is_per_host = [](const JobSpec& one) {
    return one.memory_mb != 0 || one.options->all_memory;
  };
  if (names_memory(spec) || std::none_of(settled.begin(), settled.end(), is_per_host)) return false;
  JobOptions options = spec.options;
  uint32_t per_host_mb = 0;
  for (const JobSpec& one : settled) {
    options.memory_per_cpu_mb =
        smaller_limit(options.memory_per_cpu_mb, one.options->memory_per_cpu_mb);
    per_host_mb = smaller_limit(per_host_mb, static_cast<uint32_t>(one.memory_mb));
  }
  if (options.memory_per_cpu_mb == 0) spec.memory_mb = per_host_mb;
  options.all_memory = (options.memory_per_cpu_mb | per_host_mb) == 0;
  spec.options = std::move(options);
  return true;
}

// One request for all queues. `settled` has that for each of them.
JobSpec merged(const Tables& tables, const JobSpec& asked, const std::vector<JobSpec>& settled,
               bool is_new) {
  JobSpec spec = settled.front();
  JobOptions options = spec.options;
  bool same_time = true, time_can_wait = asked.time_limit_s == 0;
  for (const JobSpec& one : settled) {
    options.queues.push_back(one.queue);
    if (one.queue == asked.queue) spec.queue = one.queue;
    options.max_nodes = smaller_limit(options.max_nodes, one.options->max_nodes);
    options.memory_per_cpu_mb =
        smaller_limit(options.memory_per_cpu_mb, one.options->memory_per_cpu_mb);
    set_grace(std::max(spec.recovery->grace_s, one.recovery->grace_s), spec);
    spec.requeue = spec.requeue && one.requeue;
    options.never_again = options.never_again && one.options->never_again;
    spec.warn_before_s = std::min(spec.warn_before_s, one.warn_before_s);
    same_time = same_time && one.time_limit_s == spec.time_limit_s;
    spec.time_limit_s = smaller_limit(spec.time_limit_s, one.time_limit_s);
    time_can_wait = time_can_wait && can_wait_without_time(tables, one);
  }
  if (time_can_wait && !(is_new && same_time)) spec.time_limit_s = 0;
  if (is_new && settled.size() == 1) options.queues.clear();
  spec.options = std::move(options);
  return spec;
}

}  // namespace

Result admit_to_queues(const Tables& tables, const Admission& admission, JobSpec& spec) {
  if (Result r = check_names(tables, admission, spec); r.status) return r;
  const std::vector<std::string>& names = spec.options->queues;
  std::vector<JobSpec> settled;
  std::vector<std::string> left_out;
  Result first_refusal;
  for (auto name = names.begin(); name != names.end(); ++name) {
    if (std::find(names.begin(), name, *name) != name) continue;
    Result result = admit_to_one(tables, admission, spec, *name, &settled.emplace_back());
    if (result.status == 0) continue;
    settled.pop_back();
    left_out.push_back(*name);
    if (first_refusal.status == 0) first_refusal = std::move(result);
  }
  if (settled.empty()) return first_refusal;
  if (request_smallest_default(settled, spec)) return admit_to_queues(tables, admission, spec);
  // The job has one request for all queues, so it gets the CPUs that the strictest one requires.
  if (const Queue* const strictest = queue_with_least_memory(tables, settled)) {
    JobSpec raised = spec;
    if (Result r = raise_cpus_for_memory(tables, *strictest, raised); r.status) return r;
    if (!have_same_memory_per_cpu(raised, spec))
      return admit_to_queues(tables, admission, spec = std::move(raised));
  }
  const bool is_new = admission.route == Route::kSubmit;
  if (!is_new && spec.time_limit_s != 0) keep_longest(&settled);
  spec = merged(tables, spec, settled, is_new);
  Result admitted;
  if (!left_out.empty())
    admitted.message = code::kQueueLeftOut(absl::StrJoin(left_out, ", "), first_refusal.message);
  return admitted;
}

Result leave_queues_of_lost_groups(const Tables& tables, const Identity& owner, JobSpec& spec) {
  if (spec.options->queues.empty()) return {};
  JobOptions options = spec.options;
  options.queues.clear();
  for (const std::string& name : spec.options->queues) {
    const auto queue = tables.queues.find(name);
    const bool has_groups = queue != tables.queues.end() && !queue->second.allowed_groups.empty();
    Result access = has_groups ? check_access(queue->second, owner, spec.user) : Result();
    if (access.status == 0)
      options.queues.push_back(name);
    else if (name == spec.queue)
      return access;
  }
  spec.options = std::move(options);
  return {};
}

Job moved_to_queue(const Tables& tables, const Job& job, const std::string& queue) {
  Job moved = job;
  JobSpec& spec = moved.spec;
  spec.queue = queue;
  const auto found = tables.queues.find(queue);
  if (found == tables.queues.end()) return moved;
  if (spec.time_limit_s == 0) spec.time_limit_s = fit::default_time_s(found->second);
  set_grace(std::min(spec.recovery->grace_s, max_grace_s(found->second)), spec);
  settle_recovery(tables, found->second, spec);  // for the defaults: admission has checked the rest
  return moved;
}

bool leave_unless_admitted(ApplyContext& context, JobId id, const std::string& queue) {
  Tables& tables = context.tables;
  Job& job = tables.jobs.at(tables.jobs.find(id)->id);
  if (queue == job.spec.queue) return false;
  JobSpec settled;
  const Identity nobody;
  const Admission restart{Route::kRestart, nobody, 1, nullptr, nullptr, /*automatic=*/true};
  if (admit_to_one(tables, restart, job.spec, queue, &settled).status == 0 &&
      (settled.time_limit_s >= job.spec.time_limit_s || job.attempts->admin_time_limit))
    return false;
  JobSpec spec = job.spec;
  JobOptions options = spec.options;
  options.queues.erase(std::remove(options.queues.begin(), options.queues.end(), queue),
                       options.queues.end());
  spec.options = std::move(options);
  tables.jobs.set_spec(job, std::move(spec));
  ++job.version;
  context.touch(job);
  return true;
}

}  // namespace xce::state
