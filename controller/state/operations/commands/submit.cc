#include "controller/state/operations/commands/submit.h"

#include <algorithm>
#include <set>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "common/base/version.h"
#include "controller/state/operations/jobs/admission/admission.h"
#include "controller/state/operations/jobs/admission/card_types.h"
#include "controller/state/operations/jobs/admission/doubtful_requests.h"
#include "controller/state/operations/jobs/admission/fitting.h"
#include "controller/state/operations/jobs/admission/given_tasks.h"
#include "controller/state/operations/jobs/admission/gpu_fractions.h"
#include "controller/state/operations/jobs/admission/mistakes.h"
#include "controller/state/operations/jobs/admission/racks.h"
#include "controller/state/operations/jobs/admission/total_gpus.h"
#include "controller/state/operations/jobs/attempts/after_end.h"
#include "controller/state/operations/jobs/attempts/restored_attempts.h"
#include "controller/state/operations/jobs/steps/lost_steps_0_6.h"
#include "controller/state/operations/jobs/steps/steps.h"
#include "controller/state/operations/site/limits.h"
#include "model/access/roles.h"
#include "model/codes/jobs.h"
#include "model/codes/parts.h"
#include "model/codes/reasons.h"
#include "model/codes/restores.h"
#include "model/codes/rights.h"
#include "model/codes/scheduler.h"
#include "model/codes/service.h"
#include "model/codes/steps.h"
#include "model/codes/tags.h"
#include "model/container/container_options.h"
#include "model/fit/parts.h"
#include "model/tags/tags.h"
#include "model/types/daemon_release.h"
#include "model/types/fields.h"
#include "model/types/job_queues.h"
#include "model/types/size.h"

namespace xce::state {
namespace {

// Whose job it is: a user's own, whatever the request claims; root, the apiserver and daemons
// submit for whom they name. The group is the one that the service put there: a command in the log
// does not tell who.gid.
Result set_owner(const Identity& who, JobSpec& spec) {
  if (who.role != Role::kUser && !is_privileged(who))
    return refuse(code::kRoleCannotSubmit(name_of(who.role)));
  if (!is_privileged(who) || spec.user.empty()) {
    spec.user = who.user;
    spec.uid = who.uid;
  }
  if (spec.user.empty()) return refuse(code::kJobOwnerMissing());
  return {};
}

size_t most_bytes(std::string_view field) {
  if (field == "name") return kMaxNameBytes;
  if (field == "user") return kMaxUserNameBytes;
  return kMaxTextBytes;
}

// For a text that is too long or contains a zero byte.
Result refuse_text(std::string_view field, const std::string& text, size_t most) {
  std::string what(field);
  std::replace(what.begin(), what.end(), '_', ' ');
  return refuse(text.size() > most ? code::kFieldTooLong(what, most)
                                   : code::kFieldContainsNul(what));
}

Result check_texts(const Tables& tables, const JobSpec& spec) {
  Result result;
  const auto check = [&](const char* name, const auto& field) {
    if constexpr (std::is_same_v<std::decay_t<decltype(plain(field))>, std::string>)
      if (result.status == 0 && !field.empty()) {
        const std::string& text = plain(field);
        const size_t most = tables.follows(rule::kBoundedSizes) ? most_bytes(name) : kMaxTextBytes;
        if (text.size() > most || text.find('\0') != std::string::npos)
          result = refuse_text(name, text, most);
      }
  };
  each_field(spec, check);
  if (!spec.options.empty()) each_field(spec.options.get(), check);
  return result;
}

Result check_priority(const Identity& who, const JobSpec& spec) {
  if (spec.priority <= 0 || has_right(who, authz::Right::kExceedLimits)) return {};
  return refuse(code::kPriorityNeedsAdmin(spec.priority));
}

Result check_gres(const std::vector<Gres>& wanted, bool bounded = true) {
  if (bounded && wanted.size() > kMaxResources)
    return refuse(code::kTooManyResourceTypes(kMaxResources, wanted.size()));
  std::set<std::string> names;
  for (const Gres& gres : wanted) {
    if (gres.name.empty() || (bounded && gres.name.size() > kMaxHostName) || gres.count == 0)
      return refuse(code::kInvalidResourceRequest(kMaxHostName));
    if (!names.insert(gres.name).second) return refuse(code::kResourceListedTwice(gres.name));
  }
  return {};
}

Result check_options(const Tables& tables, const JobSpec& spec) {
  const JobOptions& options = spec.options;
  if (const CodedText why = fit::check_parts(spec); !why.empty()) return refuse(why);
  uint64_t tasks = options.tasks;
  for (const JobPart& part : options.parts) {
    if (Result r = check_gres(part.gres); r.status) return r;
    if (Result r = check_gres(part.task_gres); r.status) return r;
    tasks += part.tasks;
  }
  if (tasks > kMaxTasks) return refuse(code::kTooManyTasks(kMaxTasks, tasks));
  if (options.max_nodes > kMaxNodes || (options.max_nodes != 0 && options.max_nodes < spec.nodes))
    return refuse(code::kInvalidHostCountRange(spec.nodes, options.max_nodes, kMaxNodes));
  if (options.tasks != 0 && (options.tasks < spec.nodes ||
                             (options.tasks_per_host != 0 &&
                              options.tasks > uint64_t{options.tasks_per_host} * most_hosts(spec))))
    return refuse(options.tasks_per_host == 0
                      ? code::kFewerTasksThanHosts(options.tasks, spec.nodes, most_hosts(spec))
                      : code::kTasksDoNotFitHosts(options.tasks, spec.nodes, most_hosts(spec),
                                                  options.tasks_per_host));
  if (options.begin_ms < 0) return refuse(code::kBeginTimeNegative());
  if (options.queues.size() > kMaxJobQueues) return refuse(code::kTooManyJobQueues(kMaxJobQueues));
  if (Result r = check_after_end(spec, tables.follows(rule::kStrictCalendars)); r.status) return r;
  if (Result r = check_gres(options.task_gres); r.status) return r;
  return check_gres(options.licenses);
}

Result check_sheet(const JobOptions& options) {
  constexpr size_t kMaxColumns = 256, kMaxColumnBytes = 100;
  if (options.sheet_columns.size() > kMaxColumns ||
      std::any_of(options.sheet_columns.begin(), options.sheet_columns.end(),
                  [](const std::string& name) { return name.size() > kMaxColumnBytes; }))
    return refuse(code::kSampleSheetTooWide(kMaxColumns, kMaxColumnBytes));
  return {};
}

// The scheduler may be too old to avoid older hosts, so there must be none.
Result check_worker_releases(const Tables& tables, const JobSpec& spec, ClusterVersion* known) {
  const DaemonRelease needed = worker_release_for(spec);
  const bool was_ignored = needed.version <= kVersion04 && !has_container(spec.options);
  if (needed.version <= *known || (was_ignored && !tables.follows(rule::kWorkerReleases))) return {};
  for (const auto& [name, host] : tables.hosts.all())
    if (!needed.is_met_by(host.attrs) && host.state != HostState::kGone)
      return refuse(code::kWorkerTooOld(needed.options, version_text(needed.version), name,
                                        host.attrs.version));
  *known = needed.version;
  return {};
}

Result check_resources(const Tables& tables, const JobSpec& spec, ClusterVersion* workers_release) {
  if ((!spec.body || (spec.body->script.empty() && spec.body->args.empty())) &&
      spec.options->launch != Launch::kHold)
    return refuse(code::kNothingToRun());
  if (spec.cpus == 0) return refuse(code::kNoCpusRequested());
  if (spec.nodes > kMaxNodes) return refuse(code::kTooManyHostsRequested(kMaxNodes, spec.nodes));
  if (!spec.options.empty()) {
    if (Result r = check_total_gpus(spec); r.status) return r;
    if (Result r = check_options(tables, spec); r.status) return r;
    if (const absl::Status valid = check_container(spec.options); !valid.ok())
      return refuse(code::kInvalidContainerOptions(valid.message()));
    if (Result r = check_sheet(spec.options); r.status) return r;
    if (Result r = check_rack_request(tables, spec); r.status) return r;
  }
  if (Result r = check_worker_releases(tables, spec, workers_release); r.status) return r;
  if (Result r = check_gpu_fraction(spec); r.status) return r;
  return check_gres(spec.gres, /*bounded=*/tables.follows(rule::kBoundedSizes));
}

Result check_array(const JobSpec& spec) {
  if (spec.array.size() > kMaxArrayTasks)
    return refuse(code::kArrayTooLarge(kMaxArrayTasks, spec.array.size()));
  std::vector<uint32_t> sorted = spec.array;
  std::sort(sorted.begin(), sorted.end());
  const auto twice = std::adjacent_find(sorted.begin(), sorted.end());
  if (twice != sorted.end()) return refuse(code::kArrayIndexRepeated(*twice));
  return {};
}

Result check_dependencies(const Tables& tables, const JobSpec& spec) {
  for (const Dependency& dependency : spec.dependencies) {
    if (dependency.kind == DependencyKind::kSingleton) continue;
    if (dependency.job == 0 || dependency.job >= tables.jobs.next_id())
      return refuse(code::kDependencyOnUnissuedJob(name_of(dependency.kind), dependency.job));
    if (was_skipped(tables.lineage, dependency.job))
      return refuse(code::kDependencyOnDiscardedJob(dependency.job));
    if (const Job* const whole = tables.jobs.find_by_part(dependency.job))
      return refuse(code::kIdNamesPart(dependency.job, whole->id));
  }
  return {};
}

Result duplicate(const SubmitKeys::Made& made, const JobSpec& spec) {
  const bool same = made.body_hash == spec.body_hash;
  Result result = refuse(same ? code::kJobAlreadySubmitted(made.job)
                              : code::kSubmitKeyTaken(spec.submit_key, made.job));
  result.job = made.job;
  result.count = made.count;
  result.existing = same;
  return result;
}

std::string default_name(const Tables& tables, const JobSpec& spec) {
  if (spec.body->args.empty() || !spec.body->script.empty()) return "job";
  const std::string& path = spec.body->args[0];
  return cut_text(tables.version, path.substr(path.rfind('/') + 1), 64);
}

// Release 0.1 made a record for each task.
Result add_jobs_0_1(ApplyContext& context, Job job, const std::vector<uint32_t>& indices) {
  job.spec.body = context.tables.interner.share(std::move(job.spec.body));
  Result result;
  result.job = context.tables.jobs.next_id();
  result.count = static_cast<uint32_t>(std::max<size_t>(1, indices.size()));
  for (uint32_t i = 0; i < result.count; ++i) {
    if (!indices.empty()) job.array_index = indices[i];
    context.touch(context.tables.jobs.add(Job(job)));
  }
  context.tables.keys.add(job.spec, result.job, result.count);
  return result;
}

// Checks a request without regard to its queue, and fills in what it implies.
Result settle_request(const Tables& tables, JobSpec& spec) {
  settle_exclusive_racks(tables, spec);
  settle_card_types(tables, spec);
  fit::count_hosts_of_parts(&spec);
  ClusterVersion workers_release = 0;
  return check_resources(tables, spec, &workers_release);
}

// A job gets the tags of the job that submits it. Steps have none: they follow their job.
Result settle_tags(const Tables& tables, const Command& command, JobSpec& spec) {
  if (const CodedText why = check_tags(spec.options->tags); !why.empty()) return refuse(why);
  if (spec.step && !spec.options->tags.empty()) return refuse(code::kStepHasTags());
  const Job* const parent = spec.step ? nullptr : tables.jobs.find(command.origin_job);
  const bool inherits = parent != nullptr && parent->spec.user == spec.user;
  add_default_tags(inherits ? parent->spec.options->tags : std::vector<std::string>(), &spec);
  if (tables.follows(rule::kSubmitterTags)) set_submitter(inherits ? command.origin_job : 0, &spec);
  const CodedText why = check_tags(spec.options->tags);
  return why.empty() ? Result() : refuse(why);
}

// Admits a job that is not a step, and completes its request. A success may have a message.
Result admit_new_job(const Tables& tables, const Identity& who, JobSpec& spec) {
  if (Result r = check_priority(who, spec); r.status && tables.follows(rule::kPrivilegedPriority))
    return r;
  if (Result r = check_array(spec); r.status) return r;
  const size_t tasks = std::max<size_t>(1, spec.array.size());
  if (!tables.follows(rule::kUserLimits) && tables.jobs.waiting() + tasks > kMaxWaitingJobs01)
    return refuse(code::kTooManyWaitingJobs(kMaxWaitingJobs01));
  if (tables.follows(rule::kRefusedMistakes)) await_whole_jobs(tables, spec);
  if (Result r = check_dependencies(tables, spec); r.status) return r;
  note_given_tasks(tables, spec);
  return admit(tables, {Route::kSubmit, who, tasks}, spec);
}

// What an admitted job gets from the cluster and from the time of its submission.
void complete_job(const Tables& tables, int64_t now_ms, Job& job) {
  JobSpec& spec = job.spec;
  if (spec.name.empty()) spec.name = default_name(tables, spec);
  if (spec.nodes == 0) spec.nodes = 1;
  wait_for_calendar(now_ms, spec);
  job.compatibility = tables.meanings.current;
  job.slurm_rules = tables.follows(rule::kOneBehavior) ||  // see upgrade_0_8.h
                    (job.compatibility == Compatibility::k04 && spec.options->slurm);
  job.kept_meanings = meanings_to_keep(tables.meanings.base, tables.follows_slurm(job));
}

// job: nothing but its spec is set.
Result add_jobs(ApplyContext& context, const Command& command, Job&& job) {
  JobSpec& spec = job.spec;
  const std::vector<uint32_t> indices = spec.array.get();
  spec.array.clear();
  complete_job(context.tables, context.now_ms, job);
  const bool has_dependencies = !spec.dependencies.empty();
  job.state = spec.hold ? JobState::kHeld : JobState::kPending;
  job.user_hold = spec.hold && context.tables.follows(rule::kHoldFlags);
  if (spec.hold) job.reason = context.tables.interner.share(code::kHeldAtSubmission());
  job.why = spec.hold ? Why::kHeld : why_waits(spec, context.now_ms);
  job.submit_ms = context.now_ms;
  job.eligible_ms = spec.hold || has_dependencies ? 0 : context.now_ms;
  if (!indices.empty()) {
    job.array_id = context.tables.jobs.next_id();
    job.own_array_id = command.own_array_id;
    job.array_index = indices[0];
  }
  if (!context.tables.follows(rule::kArrayRecords))
    return add_jobs_0_1(context, std::move(job), indices);
  if (indices.size() > 1) {
    job.tasks = static_cast<uint32_t>(indices.size());
    job.indices = TaskIndices(indices);
  }
  if (Result r = check_size(job); r.status) return r;
  const JobUse::Use more = context.tables.jobs.live().use_of(job);
  if (Result r = check_limits(context.tables, command.who, job.spec.user, more); r.status) return r;
  job.spec.body = context.tables.interner.share(std::move(job.spec.body));
  Job& added = context.tables.jobs.add(std::move(job));
  context.touch(added);
  Result result;
  result.job = added.array_id != 0 ? added.array_id : added.id;
  result.count = added.tasks;
  context.tables.keys.add(added.spec, result.job, result.count);
  return result;
}

}  // namespace

Result check_change(const Tables& tables, const JobSpec& spec, ClusterVersion* workers_release) {
  if (Result r = check_texts(tables, spec); r.status) return r;
  if (Result r = check_resources(tables, spec, workers_release); r.status) return r;
  return check_dependencies(tables, spec);
}

Result try_submit(const Tables& tables, const Identity& who, int64_t now_ms, Job* job) {
  JobSpec& spec = job->spec;
  if (spec.step) return refuse(code::kTrialJobIsStep());
  if (Result r = set_owner(who, spec); r.status) return r;
  if (Result r = check_texts(tables, spec); r.status) return r;
  if (Result r = settle_tags(tables, Command(), spec); r.status) return r;
  if (Result r = settle_request(tables, spec); r.status) return r;
  if (Result r = admit_new_job(tables, who, spec); r.status) return r;
  complete_job(tables, now_ms, *job);
  return check_limits(tables, who, spec.user, tables.jobs.live().use_of(*job));
}

std::optional<Result> repeated_submission(const Tables& tables, const Identity& who, JobSpec spec) {
  if (spec.submit_key.empty() || set_owner(who, spec).status != 0) return std::nullopt;
  const SubmitKeys::Made* const made = tables.keys.find(spec.user, spec.submit_key);
  if (made == nullptr) return std::nullopt;
  return duplicate(*made, spec);
}

void drop_service_fields(JobSpec& spec) {
  const JobOptions& asked = spec.options;
  if (asked.service.empty() && !asked.defines_service) return;
  JobOptions options = asked;
  options.defines_service = false;
  options.service_replicas = 0;
  options.service.clear();
  options.service_ready_path.clear();
  options.service_users.clear();
  spec.options = std::move(options);
}

Result submit_replica(ApplyContext& context, const JobSpec& request) {
  const Tables& tables = context.tables;
  Job record;
  JobSpec& spec = record.spec = request;
  if (Result r = settle_request(tables, spec); r.status) return r;
  note_given_tasks(tables, spec);
  if (Result r = admit_automatically(tables, Route::kSubmit, spec); r.status) return r;
  Command command;
  command.who = owner_identity(tables, spec);
  return add_jobs(context, command, std::move(record));
}

Result submit(ApplyContext& context, const Command& command, const JobSpec& request) {
  const Tables& tables = context.tables;
  Job record;  // filled in place: a job is large, and each move of it slows a replay
  JobSpec& spec = record.spec = JobSpec(request);  // assigned strings would get spare capacity
  if (spec.body == nullptr) spec.body = std::make_shared<const JobBody>();
  drop_service_fields(spec);
  const bool for_ssh = tables.follows(rule::kSshSteps) && is_own_ssh_step(command.who, spec);
  if (Result r = for_ssh ? Result() : set_owner(command.who, spec); r.status) return r;
  if (spec.step && (for_ssh || is_privileged(command.who))) {
    if (const Job* job = tables.jobs.find(spec.step->job)) spec.user = job->spec.user;
  }
  if (const CodedText why = authz::refusal_if_blocked(tables.access, spec.user);
      for_ssh && !why.empty())
    return refuse(why);
  if (spec.options->command.size() > kMaxTextBytes) {  // only shown
    JobOptions options = spec.options;
    options.command = cut_text(tables.version, options.command, kMaxTextBytes);
    spec.options = std::move(options);
  }
  if (Result r = check_texts(tables, spec); r.status) return r;
  // Before what may have changed since the first time, such as a queue that is closed now.
  if (const SubmitKeys::Made* made =
          spec.submit_key.empty() ? nullptr : tables.keys.find(spec.user, spec.submit_key))
    return duplicate(*made, spec);
  if (command.filter_rejected) return refuse(code::kFilterRejected(command.filter_message));
  if (Result r = settle_tags(tables, command, spec); r.status) return r;
  if (Result r = settle_request(tables, spec); r.status) return r;
  if (spec.step) {
    if (!spec.recovery.empty()) return refuse(code::kStepHasRecoveryOptions());
    if (Result r = find_owner(tables, command, spec); r.status) {
      if (r.message.is(code::kStepJobBeingKilled)) note_lost_step(context, spec, spec.step->job);
      return r;
    }
    if (spec.name.empty()) spec.name = default_name(tables, spec);
    return add_steps(context, command.who, std::move(spec));
  }
  const Result admitted = admit_new_job(tables, command.who, spec);
  if (admitted.status) return admitted;
  CodedText warning = tables.follows(rule::kFitWarnings) ? fit_warning(tables, spec) : CodedText();
  if (warning.empty()) warning = admitted.message;
  if (warning.empty()) warning = doubtful_request_warning(tables, spec);
  Result added = add_jobs(context, command, std::move(record));
  if (added.status == 0 && !warning.empty()) added.message = warning;
  return added;
}

}  // namespace xce::state
