#include "controller/state/operations/commands/submit.h"

#include <algorithm>
#include <set>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "controller/state/operations/jobs/admission.h"
#include "controller/state/operations/jobs/after_end.h"
#include "controller/state/operations/jobs/fitting.h"
#include "controller/state/operations/jobs/steps.h"
#include "controller/state/operations/site/limits.h"
#include "libxce/base/version.h"
#include "libxce/container/container_options.h"
#include "libxce/model/fields.h"
#include "libxce/model/size.h"
#include "libxce/model/worker_release.h"
#include "xce/errnox.h"

namespace xce::state {
namespace {

// Whose job it is: a user's own, whatever the request claims; root, the apiserver and daemons
// submit for whom they name. The group is the one that the service put there: a command in the log
// does not tell who.gid.
Result set_owner(const Identity& who, JobSpec& spec) {
  if (who.role != Role::kUser && !is_privileged(who))
    return refuse(E_XCE_PERM, "role ", name_of(who.role), " may not submit jobs: submit as a user");
  if (!is_privileged(who) || spec.user.empty()) {
    spec.user = who.user;
    spec.uid = who.uid;
  }
  if (spec.user.empty())
    return refuse(
        E_XCE_INVALID,
        "the job has no owner; specify a user name in the job or when the client connects");
  return {};
}

size_t most_bytes(std::string_view field) {
  if (field == "name") return kMaxNameBytes;
  if (field == "user") return kMaxUserNameBytes;
  return kMaxTextBytes;
}

// For a text that is too long or contains a zero byte.
Result refuse_text(std::string_view field, const std::string& text, size_t most) {
  const bool long_one = text.size() > most;
  std::string what(field);
  std::replace(what.begin(), what.end(), '_', ' ');
  return refuse(E_XCE_INVALID,
                long_one
                    ? absl::StrCat("the ", what, " is longer than ", most, " bytes: shorten it")
                    : absl::StrCat("the ", what, " may not contain a NUL character"));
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
  if (spec.priority <= 0 || is_privileged(who)) return {};
  return refuse(E_XCE_PERM, "only an administrator can set priority ", spec.priority,
                "; use a priority of 0 or lower");
}

Result check_gres(const std::vector<Gres>& wanted, bool bounded = true) {
  if (bounded && wanted.size() > kMaxResources)
    return refuse(E_XCE_INVALID, Why::kBadResources, "too many resource types (limit: ",
                  kMaxResources, "); this job has ", wanted.size());
  std::set<std::string> names;
  for (const Gres& gres : wanted) {
    if (gres.name.empty() || (bounded && gres.name.size() > kMaxHostName) || gres.count == 0)
      return refuse(E_XCE_INVALID, Why::kBadResources, "a generic resource needs a name of 1 to ",
                    kMaxHostName, " bytes and a count >= 1, such as gpu:1");
    if (!names.insert(gres.name).second)
      return refuse(E_XCE_INVALID, Why::kBadResources, "the resource ", gres.name,
                    " is listed twice; list it only once");
  }
  return {};
}

Result check_options(const Tables& tables, const JobSpec& spec) {
  const JobOptions& options = spec.options;
  if (options.tasks > kMaxTasks)
    return refuse(E_XCE_INVALID, Why::kBadNodes, "too many tasks (limit: ", kMaxTasks,
                  "): ", options.tasks);
  if (options.max_nodes > kMaxNodes || (options.max_nodes != 0 && options.max_nodes < spec.nodes))
    return refuse(E_XCE_INVALID, Why::kBadNodes, "invalid host count range: ", spec.nodes, " to ",
                  options.max_nodes, "; the maximum is ", kMaxNodes, " hosts");
  if (options.tasks != 0 && (options.tasks < spec.nodes ||
                             (options.tasks_per_host != 0 &&
                              options.tasks > uint64_t{options.tasks_per_host} * most_hosts(spec))))
    return refuse(E_XCE_INVALID, Why::kBadNodes, options.tasks, " tasks cannot use ", spec.nodes,
                  " to ", most_hosts(spec), " hosts with at least 1 per host",
                  options.tasks_per_host == 0
                      ? ""
                      : absl::StrCat(", and ", options.tasks_per_host, " at most"));
  if (options.begin_ms < 0)
    return refuse(E_XCE_INVALID, Why::kBadTime,
                  "the job's begin time is before 1970; set a later one");
  if (Result r = check_after_end(spec, tables.follows(rule::kStrictCalendars)); r.status) return r;
  if (Result r = check_gres(options.task_gres); r.status) return r;
  return check_gres(options.licenses);
}

Result check_sheet(const JobOptions& options) {
  constexpr size_t kMaxColumns = 256, kMaxColumnBytes = 100;
  if (options.sheet_columns.size() > kMaxColumns ||
      std::any_of(options.sheet_columns.begin(), options.sheet_columns.end(),
                  [](const std::string& name) { return name.size() > kMaxColumnBytes; }))
    return refuse(E_XCE_INVALID, "a sample sheet is limited to ", kMaxColumns,
                  " columns, with names of ", kMaxColumnBytes, " bytes");
  return {};
}

// The scheduler may be too old to avoid older hosts, so there must be none.
Result check_worker_releases(const Tables& tables, const JobSpec& spec) {
  const WorkerRelease needed = worker_release_for(spec);
  const bool was_ignored = needed.version <= kVersion04 && !has_container(spec.options);
  if (needed.version == 0 || (was_ignored && !tables.follows(rule::kWorkerReleases))) return {};
  for (const auto& [name, host] : tables.hosts.all())
    if (!needed.is_met_by(host.attrs) && host.state != HostState::kGone)
      return refuse(E_XCE_INVALID, needed.options, " need release ", version_text(needed.version),
                    " on every host, but ", name, " runs ", host.attrs.version);
  return {};
}

Result check_resources(const Tables& tables, const JobSpec& spec) {
  if ((!spec.body || (spec.body->script.empty() && spec.body->args.empty())) &&
      spec.options->launch != Launch::kHold)
    return refuse(E_XCE_INVALID, "there is nothing to run; pass a script or a command");
  if (spec.cpus == 0)
    return refuse(E_XCE_INVALID, "the job requests no CPUs; it needs at least one");
  if (spec.nodes > kMaxNodes)
    return refuse(E_XCE_INVALID, Why::kBadNodes, "too many hosts (limit: ", kMaxNodes,
                  "): ", spec.nodes);
  if (!spec.options.empty()) {
    if (Result r = check_options(tables, spec); r.status) return r;
    if (const absl::Status valid = check_container(spec.options); !valid.ok())
      return refuse(E_XCE_INVALID, std::string(valid.message()));
    if (Result r = check_sheet(spec.options); r.status) return r;
  }
  if (Result r = check_worker_releases(tables, spec); r.status) return r;
  return check_gres(spec.gres, /*bounded=*/tables.follows(rule::kBoundedSizes));
}

Result check_array(const JobSpec& spec) {
  if (spec.array.size() > kMaxArrayTasks)
    return refuse(E_XCE_INVALID, Why::kBadArray, "the array limit is ", kMaxArrayTasks,
                  " tasks, but this array has ", spec.array.size(), "; split it");
  std::vector<uint32_t> sorted = spec.array;
  std::sort(sorted.begin(), sorted.end());
  const auto twice = std::adjacent_find(sorted.begin(), sorted.end());
  if (twice != sorted.end())
    return refuse(E_XCE_INVALID, Why::kBadArray, "array index ", *twice,
                  " appears twice; list each index once");
  return {};
}

Result check_dependencies(const Tables& tables, const JobSpec& spec) {
  for (const Dependency& dependency : spec.dependencies) {
    if (dependency.kind == DependencyKind::kSingleton) continue;
    if (dependency.job == 0 || dependency.job >= tables.jobs.next_id())
      return refuse(E_XCE_INVALID, Why::kBadDependency, "the dependency ", name_of(dependency.kind),
                    ":", dependency.job, " refers to a job number that was never issued");
  }
  return {};
}

Result duplicate(const SubmitKeys::Made& made, const JobSpec& spec) {
  Result result;
  result.status = E_XCE_DUP_JOB;
  result.job = made.job;
  result.count = made.count;
  result.existing = made.body_hash == spec.body_hash;
  result.message =
      result.existing
          ? absl::StrCat("this job was already submitted with the same key; that job is ", made.job)
          : absl::StrCat("the submit key '", spec.submit_key, "' belongs to job ", made.job,
                         ", which is a different submission; use another key or none");
  return result;
}

std::string default_name(const JobSpec& spec) {
  if (spec.body->args.empty() || !spec.body->script.empty()) return "job";
  const std::string& path = spec.body->args[0];
  return path.substr(path.rfind('/') + 1).substr(0, 64);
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

// job: nothing but its spec is set.
Result add_jobs(ApplyContext& context, const Identity& who, Job&& job) {
  JobSpec& spec = job.spec;
  const std::vector<uint32_t> indices = spec.array.get();
  spec.array.clear();
  if (spec.name.empty()) spec.name = default_name(spec);
  if (spec.nodes == 0) spec.nodes = 1;
  wait_for_calendar(context.now_ms, spec);
  const bool has_dependencies = !spec.dependencies.empty();
  job.state = spec.hold ? JobState::kHeld : JobState::kPending;
  job.user_hold = spec.hold && context.tables.follows(rule::kHoldFlags);
  if (spec.hold) job.reason = "held at submission";
  job.why = spec.hold ? Why::kHeld : why_waits(spec, context.now_ms);
  job.submit_ms = context.now_ms;
  job.eligible_ms = spec.hold || has_dependencies ? 0 : context.now_ms;
  if (!indices.empty()) {
    job.array_id = context.tables.jobs.next_id();
    job.array_index = indices[0];
  }
  if (!context.tables.follows(rule::kArrayRecords))
    return add_jobs_0_1(context, std::move(job), indices);
  if (indices.size() > 1) {
    job.tasks = static_cast<uint32_t>(indices.size());
    job.indices = TaskIndices(indices);
  }
  if (Result r = check_size(job); r.status) return r;
  const JobUse::Use more{1, context.tables.jobs.live().weight(job)};
  if (Result r = check_limits(context.tables, who, job.spec.user, more); r.status) return r;
  job.spec.body = context.tables.interner.share(std::move(job.spec.body));
  Job& added = context.tables.jobs.add(std::move(job));
  context.touch(added);
  context.tables.keys.add(added.spec, added.id, added.tasks);
  Result result;
  result.job = added.id;
  result.count = added.tasks;
  return result;
}

}  // namespace

Result check_change(const Tables& tables, const JobSpec& spec) {
  if (Result r = check_texts(tables, spec); r.status) return r;
  if (Result r = check_resources(tables, spec); r.status) return r;
  return check_dependencies(tables, spec);
}

Result submit(ApplyContext& context, const Command& command, const JobSpec& request) {
  const Tables& tables = context.tables;
  Job record;  // filled in place: a job is large, and each move of it slows a replay
  JobSpec& spec = record.spec = JobSpec(request);  // assigned strings would get spare capacity
  if (spec.body == nullptr) spec.body = std::make_shared<const JobBody>();
  const bool for_ssh = tables.follows(rule::kSshSteps) && is_own_ssh_step(command.who, spec);
  if (Result r = for_ssh ? Result() : set_owner(command.who, spec); r.status) return r;
  if (spec.step && (for_ssh || is_privileged(command.who))) {
    if (const Job* job = tables.jobs.find(spec.step->job)) spec.user = job->spec.user;
  }
  if (spec.options->command.size() > kMaxTextBytes) {  // only shown
    JobOptions options = spec.options;
    options.command.resize(kMaxTextBytes);
    spec.options = std::move(options);
  }
  if (Result r = check_texts(tables, spec); r.status) return r;
  // Before what may have changed since the first time, such as a queue that is closed now.
  if (const SubmitKeys::Made* made =
          spec.submit_key.empty() ? nullptr : tables.keys.find(spec.user, spec.submit_key))
    return duplicate(*made, spec);
  if (command.filter_rejected) return refuse(E_XCE_PERM, command.filter_message);
  if (Result r = check_resources(tables, spec); r.status) return r;
  if (spec.step) {
    if (!spec.recovery.empty())
      return refuse(E_XCE_INVALID,
                    "a step cannot have retries, a grace period or other recovery options of its "
                    "own; set these options on the job instead");
    if (Result r = find_owner(tables, command, spec); r.status) return r;
    if (spec.name.empty()) spec.name = default_name(spec);
    return add_steps(context, command.who, std::move(spec));
  }
  if (Result r = check_priority(command.who, spec);
      r.status && tables.follows(rule::kPrivilegedPriority))
    return r;
  if (Result r = check_array(spec); r.status) return r;
  const size_t tasks = std::max<size_t>(1, spec.array.size());
  if (!tables.follows(rule::kUserLimits) && tables.jobs.waiting() + tasks > kMaxWaitingJobs01)
    return refuse(E_XCE_BUSY, "the cluster is limited to ", kMaxWaitingJobs01, " waiting jobs");
  if (Result r = check_dependencies(tables, spec); r.status) return r;
  if (Result r = admit(tables, {Route::kSubmit, command.who, tasks}, spec); r.status) return r;
  const std::string warning = tables.follows(rule::kFitWarnings) ? fit_warning(tables, spec) : "";
  Result added = add_jobs(context, command.who, std::move(record));
  if (added.status == 0 && !warning.empty()) added.message = warning;
  return added;
}

}  // namespace xce::state
