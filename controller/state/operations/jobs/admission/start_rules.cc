#include "controller/state/operations/jobs/admission/start_rules.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "controller/state/operations/jobs/admission/holds.h"
#include "controller/state/operations/jobs/attempts/reasons.h"
#include "model/accounting/inheritance.h"
#include "model/accounting/queue_access.h"
#include "model/codes/reasons.h"
#include "model/codes/rules.h"
#include "model/fit/parts.h"

namespace xce::state {
namespace {

std::vector<const Queue*> with_queues_of_parts(const Tables& tables, const JobSpec& spec,
                                               std::vector<std::string> names) {
  for (std::string& name : fit::queues_of_parts(spec)) names.push_back(std::move(name));
  std::vector<const Queue*> queues;
  for (const std::string& name : names)
    if (const auto found = tables.queues.find(name); found != tables.queues.end())
      queues.push_back(&found->second);
  return queues;
}

std::vector<std::string> waiting_queues_of(const JobSpec& spec) {
  if (spec.options->queues.empty()) return {spec.queue};
  return spec.options->queues;
}

bool needs_group(const Queue& queue, const std::string& user) {
  return !queue.allowed_groups.empty() && !absl::c_linear_search(queue.allowed_users, user);
}

std::vector<std::string> listed_groups(const Tables& tables, const JobSpec& spec,
                                       const std::vector<std::string>& groups) {
  std::vector<std::string> listed;
  if (groups.empty()) return listed;
  for (const Queue* const queue : with_queues_of_parts(tables, spec, waiting_queues_of(spec))) {
    tables.count_progress(queue->allowed_groups.size());
    for (const std::string& group : groups)
      if (absl::c_linear_search(queue->allowed_groups, group) &&
          !absl::c_linear_search(listed, group))
        listed.push_back(group);
  }
  return listed;
}

void set_access(std::vector<std::string> groups, bool by_operator, JobSpec& spec) {
  if (groups == spec.options->admitted_groups && by_operator == spec.options->access_by_operator)
    return;
  JobOptions options = spec.options;
  options.admitted_groups = std::move(groups);
  options.access_by_operator = by_operator;
  spec.options = std::move(options);
}

}  // namespace

CodedText lost_access(const Tables& tables, const JobSpec& spec, const std::string& queue) {
  if (needs_no_access(spec)) return {};
  const AccountChain chain = account_chain(tables.policies.all(), spec.account, spec.user);
  const std::string& qos = spec.options->qos;
  const Qos* const defined = qos.empty() ? nullptr : tables.policies.qos(qos);
  if (defined != nullptr && !is_qos_granted(chain, *defined)) return code::kQosNotGranted(qos);
  const std::vector<std::string>& groups = spec.options->admitted_groups;
  for (const Queue* const one : with_queues_of_parts(tables, spec, {queue})) {
    if (CodedText why = refusal_at_start(*one, chain, spec.user, spec.account, qos); !why.empty())
      return why;
    if (needs_group(*one, spec.user) &&
        absl::c_find_first_of(groups, one->allowed_groups) == groups.end())
      return code::kQueueGroupsChanged(spec.user, one->name);
  }
  return {};
}

void record_access(const Tables& tables, const Admission& admission, JobSpec& spec) {
  if (!tables.follows(rule::kAccessAtStart) || spec.step) return;
  const bool is_new = admission.route == Route::kSubmit;
  const bool is_owners = !admission.automatic && (is_new || admission.who.user == spec.user);
  // Admission has accepted the job, so only an exception explains a refusal here.
  const bool may_be_exception = admission.automatic
                                    ? spec.options->access_by_operator
                                    : has_right(admission.who, authz::Right::kExceedLimits);
  const std::vector<std::string> groups =
      is_owners ? listed_groups(tables, spec, admission.who.groups) : spec.options->admitted_groups;
  set_access(groups, /*by_operator=*/false, spec);
  const auto is_lost = [&](const std::string& queue) {
    return !lost_access(tables, spec, queue).empty();
  };
  if (may_be_exception && !needs_no_access(spec) &&
      absl::c_any_of(waiting_queues_of(spec), is_lost))
    set_access(groups, /*by_operator=*/true, spec);
}

bool withhold_without_access(ApplyContext& context, JobId id, const std::string& queue) {
  Tables& tables = context.tables;
  if (!tables.follows(rule::kAccessAtStart)) return false;
  const Job& waiting = *tables.jobs.find(id);
  const CodedText why = lost_access(tables, waiting.spec, queue);
  if (why.empty()) return false;
  std::vector<std::string> others = waiting.spec.options->queues;
  const auto is_lost = [&](const std::string& name) {
    return !lost_access(tables, waiting.spec, name).empty();
  };
  others.erase(std::remove_if(others.begin(), others.end(), is_lost), others.end());
  Job& job = tables.jobs.at(waiting.id);
  if (others.empty()) {
    job.user_hold = true;
    job.reason = bounded_reason(tables, code::kHeldNotAdmitted(why));
    apply_holds(context, job);
    return true;
  }
  JobSpec spec = job.spec;
  if (!absl::c_linear_search(others, spec.queue)) spec.queue = others.front();
  JobOptions options = spec.options;
  options.queues = std::move(others);
  spec.options = std::move(options);
  tables.jobs.set_spec(job, std::move(spec));
  ++job.version;
  context.touch(job);
  return true;
}

}  // namespace xce::state
