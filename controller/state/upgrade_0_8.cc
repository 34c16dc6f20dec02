#include "controller/state/upgrade_0_8.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "controller/state/compat/file_patterns.h"
#include "controller/state/operations/jobs/admission/holds.h"
#include "controller/state/operations/jobs/admission/start_rules.h"
#include "controller/state/operations/site/reservations.h"
#include "controller/state/operations/site/resource_limits.h"
#include "model/accounting/inheritance.h"
#include "model/codes/rules.h"

namespace xce::state {
namespace {

// The records that one kind of change has affected.
class Affected {
 public:
  explicit Affected(const char* change) : change_(change) {}

  template <typename Name>
  void add(const Name& name) {
    if (count_++ < kMaxNamed) names_.push_back(absl::StrCat(name));
  }
  void report(std::vector<std::string>* lines) const {
    if (count_ == 0) return;
    std::string& line =
        lines->emplace_back(absl::StrCat(change_, ": ", absl::StrJoin(names_, ", ")));
    if (count_ > kMaxNamed) absl::StrAppend(&line, " and ", count_ - kMaxNamed, " more");
  }

 private:
  static constexpr size_t kMaxNamed = 100;

  const char* change_;
  std::vector<std::string> names_;
  size_t count_ = 0;
};

bool is_singleton(const JobSpec& spec) {
  return std::any_of(
      spec.dependencies.begin(), spec.dependencies.end(),
      [](const Dependency& each) { return each.kind == DependencyKind::kSingleton; });
}

// Call while the old meanings still apply.
void protect_jobs(ApplyContext& context, std::vector<std::string>* lines) {
  Tables& tables = context.tables;
  Affected serial("singleton arrays that got a limit of 1 running task");
  Affected escaped("jobs in whose file names %b or %r was escaped");
  JobId last_array = 0;
  for (const auto& record : tables.jobs.all()) {
    context.count_progress();
    const JobId id = record.first;
    if (record.second == nullptr || is_ended(record.second->state)) continue;
    Job& job = *record.second;
    if (job.spec.step) continue;
    JobSpec spec = job.spec;
    bool changed = false;
    if (job.array_id != 0 && is_singleton(spec) && spec.array_limit != 1 &&
        !tables.follows_slurm(job)) {
      spec.array_limit = 1;
      changed = true;
      if (std::exchange(last_array, job.array_id) != job.array_id) serial.add(job.array_id);
    }
    if (spec.options->slurm && tables.keeps(job, KeptMeaning::kPlainPatterns) &&
        escape_slurm_patterns(&spec)) {
      changed = true;
      escaped.add(id);
    }
    if (!changed) continue;
    tables.jobs.set_spec(job, std::move(spec));
    context.touch(job);
  }
  serial.report(lines);
  escaped.report(lines);
}

// Call while the old meanings still apply.
void clear_jobs(ApplyContext& context, std::vector<std::string>* lines) {
  Tables& tables = context.tables;
  std::vector<JobId> ids;
  ids.reserve(tables.jobs.all().size());
  for (const auto& record : tables.jobs.all()) ids.push_back(record.first);
  if (!ids.empty())
    lines->push_back(absl::StrCat("cleared the meanings of ", ids.size(), " job records"));
  Affected outlasting("running jobs that the end of their reservation will not stop");
  for (const JobId id : ids) {
    context.count_progress();
    Job& job = tables.jobs.at(id);
    const bool outlasts = has_hosts(job.state) && !job.spec.step &&
                          !job.spec.options->reservation.empty() && !tables.follows_slurm(job);
    if (outlasts) outlasting.add(id);
    job.slurm_rules = !outlasts;
    job.compatibility = Compatibility::kUnset;
    job.kept_meanings = 0;
    if (std::exchange(job.behind_others, false) && job.why == Why::kResources)
      job.why = Why::kPriority;
    // Ended jobs are archived in the order of their modify_index, which must stay.
    if (!is_ended(job.state)) context.touch(job);
  }
  outlasting.report(lines);
}

void hold_jobs_without_reservation(ApplyContext& context, std::vector<std::string>* lines) {
  Tables& tables = context.tables;
  std::vector<JobId> ids;
  for (const JobState state : {JobState::kPending, JobState::kHeld}) {
    for (const JobId id : tables.jobs.of_state(state)) {
      context.count_progress();
      const JobSpec& spec = tables.jobs.at(id).spec;
      if (!spec.step && !spec.options->reservation.empty() &&
          named_reservation(tables, spec) == nullptr)
        ids.push_back(id);
    }
  }
  Affected held("jobs that were held, because their reservation no longer exists");
  for (const JobId id : ids) {
    hold_if_reservation_is_gone(context, tables.jobs.at(id));
    held.add(id);
  }
  held.report(lines);
}

// Call while the old meanings still apply.
void clear_reservations(ApplyContext& context, std::vector<std::string>* lines) {
  Affected widened("reservations that now also admit the sub-accounts of their accounts");
  for (auto& [name, reservation] : context.tables.reservations) {
    if (!reservation.accounts.empty() && context.tables.follows_04(reservation)) widened.add(name);
    if (std::exchange(reservation.compatibility, Compatibility::kUnset) != Compatibility::kUnset)
      context.touch(reservation);
  }
  widened.report(lines);
}

void count_footprints_in_limits(ApplyContext& context, std::vector<std::string>* lines) {
  PolicyTable& policies = context.tables.policies;
  std::vector<Policy> changed;
  for (const auto& [key, old] : policies.all()) {
    context.count_progress();
    Policy policy = old;
    if (settle_counting(context.tables, /*old=*/nullptr, &policy))
      changed.push_back(std::move(policy));
  }
  Affected recounted("limits on GPUs, hosts or memory that now count all that their jobs block");
  for (Policy& policy : changed) {
    recounted.add(key_of(policy));
    context.touch(policies.put(std::move(policy), [&context] { context.count_progress(); }));
  }
  recounted.report(lines);
}

// A list of today's QOS would also set a default, and a cluster without accounts has no lists.
void keep_qos_open(ApplyContext& context, std::vector<std::string>* lines) {
  PolicyTable& policies = context.tables.policies;
  bool lacks_list = !policies.has(PolicyKind::kAssociation);
  std::vector<Policy> all_qos;
  for (const auto& [key, policy] : policies.all()) {
    context.count_progress();
    const Association& of = policy.association;
    if (policy.kind == PolicyKind::kQos && policy.qos.name != kNormalQos) all_qos.push_back(policy);
    if (policy.kind == PolicyKind::kAssociation && !lacks_list)
      lacks_list = allowed_qos(account_chain(policies.all(), of.account, of.user)).empty();
  }
  if (!lacks_list) return;
  Affected opened("QOS that are now marked as for everyone, because some users have no list");
  for (Policy& policy : all_qos) {
    policy.qos.for_everyone = true;
    opened.add(policy.qos.name);
    context.touch(policies.put(std::move(policy)));
  }
  opened.report(lines);
}

// Earlier releases did not record by which group a job was admitted, so such jobs are not checked.
void keep_access_by_groups(ApplyContext& context, std::vector<std::string>* lines) {
  Tables& tables = context.tables;
  Affected stopped("waiting jobs that have lost their access, and will not start");
  for (const auto& record : tables.jobs.all()) {
    context.count_progress();
    if (record.second == nullptr || is_ended(record.second->state)) continue;
    Job& job = *record.second;
    if (job.spec.step) continue;
    std::vector<std::string> queues = job.spec.options->queues;
    queues.push_back(job.spec.queue);
    const bool needs_groups = absl::c_any_of(queues, [&](const std::string& queue) {
      return lost_access(tables, job.spec, queue).is(code::kQueueGroupsChanged);
    });
    if (!needs_groups) {
      if (is_waiting(job.state) && !lost_access(tables, job.spec, job.spec.queue).empty())
        stopped.add(record.first);
      continue;
    }
    JobSpec spec = job.spec;
    JobOptions options = spec.options;
    options.access_by_operator = true;
    spec.options = std::move(options);
    tables.jobs.set_spec(job, std::move(spec));
    context.touch(job);
  }
  stopped.report(lines);
}

}  // namespace

std::vector<std::string> upgrade_to_0_8(ApplyContext& context) {
  Tables& tables = context.tables;
  std::vector<std::string> lines;
  protect_jobs(context, &lines);
  clear_jobs(context, &lines);
  clear_reservations(context, &lines);
  if (const Meanings old = std::exchange(tables.meanings, {}); !(old == Meanings().at(kVersion08)))
    lines.emplace_back("cleared the cluster's base release, which was not the default");
  tables.version = kVersion08;
  hold_jobs_without_reservation(context, &lines);
  count_footprints_in_limits(context, &lines);
  keep_qos_open(context, &lines);
  keep_access_by_groups(context, &lines);
  for (auto& [name, queue] : tables.queues)
    if (std::exchange(queue.grace_time_is_notice, false)) context.touch(queue);
  if (tables.lineage.restored_ms != 0) {
    revoke_tokens_until(std::min(tables.lineage.restored_ms, tables.now_ms), &tables.tokens);
    lines.emplace_back("revoked the API tokens from before the last restore");
  }
  if (!tables.slurm_release.empty() && tables.slurm_release < "24.11") {
    lines.push_back(absl::StrCat("Slurm's commands now report release 24.11 instead of ",
                                 std::exchange(tables.slurm_release, {})));
  }
  return lines;
}

}  // namespace xce::state
