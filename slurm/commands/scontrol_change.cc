#include "slurm/commands/scontrol_change.h"

#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "common/base/status_macros.h"
#include "frontend/review/review.h"
#include "frontend/session/caller.h"
#include "frontend/session/job_control.h"
#include "frontend/session/job_records.h"
#include "frontend/session/series.h"
#include "frontend/session/terminal.h"
#include "frontend/session/unstarted_hosts.h"
#include "frontend/text/labels.h"
#include "frontend/text/slurm_settings.h"
#include "libxce/client/access.h"
#include "model/codes/coded_status.h"
#include "model/codes/jobs.h"
#include "model/codes/reasons.h"
#include "model/codes/site.h"
#include "model/settings/setting_syntax.h"
#include "model/settings/settings.h"
#include "model/text/words.h"
#include "model/types/host_names.h"
#include "model/types/reservation.h"
#include "slurm/command.h"
#include "slurm/commands/host_update.h"
#include "slurm/commands/reservation_settings.h"
#include "slurm/commands/scontrol_reboot.h"
#include "slurm/commands/scontrol_show.h"
#include "slurm/commands/update_plan.h"
#include "slurm/commands/whole_array.h"
#include "slurm/display/choice.h"
#include "slurm/display/format.h"
#include "slurm/display/read_reservations.h"
#include "slurm/display/show.h"
#include "slurm/stored_names.h"
#include "slurm/submit/job_update.h"
#include "slurm/submit/submitting.h"
#include "slurm/submit/update_controls.h"
#include "submission/slurm/when.h"
#include "submission/slurm/words.h"

namespace xce::slurm {
namespace {

using cli::Session;
using cli::Setting;
using Words = std::vector<std::string>;
using Settings = std::vector<Setting>;
using JobList = std::vector<cli::Resolved>;

constexpr int kSettleMs = 20000;  // for hosts to stop a job, or to let it go on
constexpr int kLookMs = 50;

int unsupported(const Setting& setting, const std::string& why = "") {
  cli::write_all(2,
                 absl::StrCat("Update of this parameter is not supported: ", setting.key, "=",
                              setting.value, why.empty() ? "" : "\n", why, "\nRequest aborted\n"));
  return 1;
}

// Reports this thread's last write, if it failed. Returns the exit code. call: as Slurm names it.
int report_write(const std::string& call, const Op& op, const absl::Status& status) {
  if (status.ok()) return 0;
  Why why = coded_text_of(status).is(code::kNoSuchQueue) ? Why::kBadQueue : last_refusal();
  if (why == Why::kNone && absl::IsNotFound(status))
    why = std::holds_alternative<QueueControl>(op)         ? Why::kBadQueue
          : std::holds_alternative<HostControl>(op)        ? Why::kBadHost
          : std::holds_alternative<ReservationControl>(op) ? Why::kBadReservation
                                                           : why;
  if (absl::IsPermissionDenied(status)) complain(std::string(status.message()));
  cli::write_all(2, absl::StrCat(call, " error: ", refusal_words(status, why), "\n"));
  return 1;
}

// One write. Returns the exit code.
int change(Session& session, const std::string& call, const Op& op) {
  Result result;  // the session prints its message
  const bool of_host = std::holds_alternative<HostControl>(op);
  const auto done = session.write("cannot change it", op, of_host ? &result : nullptr);
  if (result.message.is(code::kHostStaysOutOfService)) return 1;
  return report_write(call, op, done.status());
}

// Reads the records of the jobs, and of the tasks of the arrays.
absl::Status read_records(Session& session, const JobList& jobs,
                          const std::function<void(JobId id, const Job& record)>& each) {
  std::vector<JobId> ids;
  for (const cli::Resolved& job : jobs) {
    if (!job.array) {
      ids.push_back(job.id);
      continue;
    }
    RETURN_IF_ERROR(session.all_jobs(filter_of(job), [&](const Job& record) {
      for (JobId id = record.id; record.stands_for(id); ++id) each(id, record);
      return true;
    }));
  }
  return cli::for_each_record(session, std::move(ids), each);
}

// Until their hosts have suspended or resumed the jobs.
void wait_until_settled(Session& session, JobList jobs) {
  const long long until = cli::steady_ms() + kSettleMs;
  while (cli::steady_ms() < until) {
    JobList unsettled;
    const absl::Status read = read_records(session, jobs, [&](JobId id, const Job& now) {
      const bool suspended = now.state == JobState::kSuspended;
      if (has_hosts(now.state) && now.desired != Desired::kKill &&
          suspended != (now.desired == Desired::kSuspend))
        unsettled.push_back({"", id});
    });
    if (read.ok()) jobs = std::move(unsettled);
    if (jobs.empty()) return;
    cli::sleep_ms(kLookMs);
  }
}

// Applies the control to each of the jobs. Returns the exit code.
int change_jobs(Session& session, const std::string& call, const JobControl& control,
                const JobList& jobs) {
  int code = 0;
  const auto on_error = [&](const cli::Resolved&, const absl::Status& error) {
    code = report_write(call, control, error);
  };
  const cli::JobReview review(session, jobs, /*quiet=*/control.modify_mask == 0);
  cli::ControlRequest request{control, "change", "", on_error};
  request.reports_each_refusal = true;
  // These let a job start, perhaps before one that the user has named first.
  request.keeps_order = control.action == JobAction::kRequeue ||
                        control.action == JobAction::kRequeueHold ||
                        control.action == JobAction::kRelease;
  const cli::ControlOutcome outcome = cli::control_jobs(session, request, jobs);
  if (outcome.changed != 0) review.report();
  if (control.action == JobAction::kKill) cli::report_ended_series(session, outcome.accepted);
  // Other actions' notices say that nothing had to be done, which Slurm does not report.
  if (control.action == JobAction::kModify)
    for (const std::string& notice : outcome.notices) cli::complain("warning: " + notice);
  if (control.action == JobAction::kSuspend || control.action == JobAction::kResume) {
    JobList accepted;
    for (const cli::Resolved* job : outcome.accepted) accepted.push_back(*job);
    wait_until_settled(session, std::move(accepted));
  }
  return code;
}

// Connects, and calls `run` with the session. Gives the exit code.
int with_cluster(const std::string& call, const std::function<absl::StatusOr<int>(Session&)>& run) {
  const auto session = connect(cli::kPeopleDeadlineMs);
  if (!session.ok()) return complain(call, session.status());
  const auto code = run(**session);
  return code.ok() ? *code : complain(call, code.status());
}

// ---- jobs

// Finds every job, array and task of the lists, and reports the others. Returns the exit code.
absl::StatusOr<int> find_jobs(Session& session, const Words& lists, JobList* jobs) {
  std::vector<StepRef> refs;
  int code = 0;
  for (const std::string& list : lists) {
    const auto parsed = parse_jobs(list);
    if (!parsed.ok()) code = complain("Invalid job id specified for job " + list);
    for (const StepRef& one : parsed.value_or(std::vector<StepRef>())) refs.push_back(one);
  }
  ASSIGN_OR_RETURN(NamedJobs named, resolve_refs(session, refs, IdUse::kChange));
  for (const std::string& job : named.missing)
    code = complain("Invalid job id specified for job " + job);
  *jobs = std::move(named.jobs);
  for (const NamedPart& part : named.parts) {
    if (part.number == 0)  // the first one stands for its job
      jobs->push_back(part.whole());
    else
      code = std::max(code, refuse_for_part(part));
  }
  return code;
}

// Applies the control to the jobs that the filter selects and `wanted` accepts. Returns the exit
// code.
int control_all(Session& session, const std::string& call, const JobFilter& filter,
                const JobControl& control, const std::function<bool(const Job&)>& wanted) {
  std::vector<cli::Resolved> jobs;
  const absl::Status read = session.all_jobs(filter, [&](const Job& job) {
    for (JobId id = job.id; id < job.id + job.tasks && wanted(job); ++id)
      jobs.push_back({absl::StrCat(id), id, false, job.state});
    return true;
  });
  return read.ok() ? change_jobs(session, call, control, jobs) : complain(call, read);
}

// Adds the IDs of the pending and running jobs with this name: the caller's, or everyone's for an
// operator or administrator.
absl::Status add_jobs_named(Session& session, const std::string& name, Words* ids) {
  JobFilter filter;
  filter.name = name;
  filter.states = kAliveStates;
  filter.steps = Steps::kNone;
  ASSIGN_OR_RETURN(const AccessInfo access, cli::read_access(session));
  if (!cli::may_do_all(access, authz::Right::kControlJobs)) filter.user = client::caller_name(access);
  std::map<JobId, std::vector<Job>> found;  // by job or array; with the rows of an array
  RETURN_IF_ERROR(session.all_jobs(filter, [&](const Job& job) {
    if (job.spec.name != name) return true;
    std::vector<Job>& rows = found[job.array_id != 0 ? job.array_id : job.id];
    if (job.array_id != 0) rows.push_back(job);
    return true;
  }));
  Choice choice;
  choice.names = {name};
  for (const auto& [id, rows] : found) {
    bool is_whole = true;
    if (!rows.empty()) {
      ASSIGN_OR_RETURN(is_whole, takes_all_tasks(session, choice, id));
    }
    if (is_whole) {
      ids->push_back(absl::StrCat(id, "_*"));
      continue;
    }
    for (const Job& row : rows)
      for (uint32_t i = 0; i < row.tasks; ++i)
        ids->push_back(absl::StrCat(
            id, "_", row.indices.empty() ? row.array_index : row.indices->at(row.indices_at + i)));
  }
  return found.empty() ? absl::NotFoundError("") : absl::OkStatus();
}

// A hold on another user's job is an administrator's hold, which is not what uhold asks for. Removes
// those jobs from the list, and returns the exit code.
absl::StatusOr<int> refuse_jobs_of_others(Session& session, JobList* jobs) {
  std::map<JobId, std::string> owners;  // by job or array
  RETURN_IF_ERROR(read_records(session, *jobs, [&owners](JobId id, const Job& job) {
    owners[id] = job.spec.user;
    if (job.array_id != 0) owners[job.array_id] = job.spec.user;
  }));
  const std::string caller = client::caller_name(cli::read_access(session).value_or(AccessInfo()));
  int code = 0;
  for (cli::Resolved& job : std::exchange(*jobs, {})) {
    const std::string& owner = owners[job.id];
    if (owner.empty() || owner == caller)
      jobs->push_back(std::move(job));
    else
      code = complain(absl::StrCat("uhold works only on your own jobs, but job ", job.text,
                                   " belongs to ", cli::printable(owner),
                                   "; run it as that user, or use 'scontrol hold', which the owner "
                                   "may be unable to release"));
  }
  return code;
}

// The jobs and tasks that have started and not completed, each once, in the order of their targets.
absl::StatusOr<JobList> incomplete_jobs(Session& session, const JobList& jobs) {
  std::map<std::pair<bool, JobId>, JobList> of_target;  // by Resolved::array and Resolved::id
  RETURN_IF_ERROR(read_records(session, jobs, [&of_target](JobId id, const Job& job) {
    if (job.state == JobState::kCompleted || is_waiting(job.state) || job.spec.step != nullptr)
      return;
    const cli::Resolved task{absl::StrCat(id), id, false, job.state};
    of_target[{false, id}].push_back(task);
    of_target[{true, job.array_id != 0 ? job.array_id : id}].push_back(task);
  }));
  JobList found;
  std::set<JobId> seen;
  for (const cli::Resolved& target : jobs)
    for (const cli::Resolved& task : of_target[{target.array, target.id}])
      if (seen.insert(task.id).second) found.push_back(task);
  return found;
}

bool is_job_id_key(const std::string& key) {
  return cli::same_word(key, "JobId") || cli::same_word(key, "Job");
}

template <JobAction action, bool as_owner = false>
int control_jobs(const Words& words) {
  const std::string call =
      action == JobAction::kSuspend || action == JobAction::kResume ? "slurm_suspend"
      : action == JobAction::kHold || action == JobAction::kRelease ? "slurm_update_job"
                                                                    : "slurm_requeue";
  constexpr bool kRequeues = action == JobAction::kRequeue || action == JobAction::kRequeueHold;
  Words lists, names;
  bool incomplete = false;                 // leave out what has completed
  for (const std::string& word : words) {  // "17", "jobid=17", "name=backup"
    const Setting setting = cli::read_setting(word);
    if (kRequeues && cli::same_word(word, "incomplete"))
      incomplete = true;
    else if (cli::same_word(setting.key, "Name") || cli::same_word(setting.key, "JobName"))
      names.push_back(setting.value);
    else if (action == JobAction::kRequeueHold && cli::same_word(word, "State=SpecialExit"))
      cli::complain("warning: State=SpecialExit has no effect; the job is only held");
    else if (word.find('=') == word.npos || is_job_id_key(setting.key))
      lists.push_back(word.substr(word.find('=') + 1));
    else  // "user=1000" must not mean job 1000
      return complain("Invalid job id specified for job " + word);
  }
  if (lists.empty() && names.empty()) return complain("specify at least one job");
  return with_cluster(call, [&](Session& session) -> absl::StatusOr<int> {
    for (const std::string& name : names) RETURN_IF_ERROR(add_jobs_named(session, name, &lists));
    JobList jobs;
    ASSIGN_OR_RETURN(int code, find_jobs(session, lists, &jobs));
    if (as_owner) {
      ASSIGN_OR_RETURN(const int refused, refuse_jobs_of_others(session, &jobs));
      code = std::max(code, refused);
    }
    if (incomplete) {
      ASSIGN_OR_RETURN(jobs, incomplete_jobs(session, jobs));
    }
    JobControl control;
    control.action = action;
    control.lend_cpus = action == JobAction::kSuspend;
    return std::max(code, change_jobs(session, call, control, jobs));
  });
}

int update_jobs(const std::string& ids, const Settings& settings) {
  constexpr char kCall[] = "slurm_update_job";
  Surroundings around;  // a change inherits nothing
  around.now_ms = absl::ToUnixMillis(absl::Now());
  auto update = JobUpdate::of(settings, around);
  if (absl::IsUnimplemented(update.status()))
    return unsupported(cli::read_setting(std::string(update.status().message())));
  if (!update.ok()) return complain(kCall, update.status());
  return with_cluster(kCall, [&](Session& session) -> absl::StatusOr<int> {
    RETURN_IF_ERROR(resolve_names(session, &*update));
    JobList jobs;
    ASSIGN_OR_RETURN(int code, find_jobs(session, {ids}, &jobs));
    ASSIGN_OR_RETURN(const UpdatePlan plan, plan_update(session, *update, jobs));
    for (const absl::Status& error : plan.errors)
      code = absl::IsFailedPrecondition(error) ? complain(std::string(error.message()))
                                               : complain(kCall, error);
    for (const UpdateGroup& group : plan.groups)
      for (const JobControl& control : group.controls)
        code = std::max(code, change_jobs(session, kCall, control, group.targets));
    return code;
  });
}

// "StepId=17.0 TimeLimit=5"; "StepId=17" means all steps of the job.
int update_steps(const std::string& ids, const Settings& settings) {
  constexpr char kCall[] = "slurm_update_step";
  const auto refs = parse_steps(ids);
  if (!refs.ok() || refs->size() != 1) return complain("Invalid StepID parameter: " + ids);
  JobControl control;
  control.action = JobAction::kModify;
  for (const Setting& setting : settings) {
    if (!cli::same_word(setting.key, "TimeLimit")) return unsupported(setting);
    const auto limit_s = parse_limit(setting.value);
    if (!limit_s.ok()) return complain(kCall, limit_s.status());
    control.modify.time_limit_s = *limit_s;
    control.modify_mask = bit_of(JobChange::time_limit_s);
  }
  const StepRef& ref = refs->front();
  return with_cluster(kCall, [&](Session& session) -> absl::StatusOr<int> {
    cli::JobRef named = ref.job;
    ASSIGN_OR_RETURN(const auto part, find_part(session, ref));
    if (part && ref.step.empty()) return refuse_for_part(*part);
    if (part) named.id = part->job.id;
    ASSIGN_OR_RETURN(const cli::Resolved job, cli::resolve_one(session, named));
    JobFilter filter;
    filter.states = kAliveStates;
    filter.steps = Steps::kOnly;
    filter.steps_of = {job.id};
    bool found = false;
    const int code = control_all(session, kCall, filter, control, [&](const Job& step) {
      const bool meant = ref.step.empty() || ref.step == absl::StrCat(step.spec.step->number);
      found = found || meant;
      return meant;
    });
    return found || code != 0 ? code : complain(kCall, absl::NotFoundError(""));
  });
}

// Before all other waiting jobs of its user in its queue. The first job of a list ends up first.
int put_on_top(const Words& words) {
  constexpr char kCall[] = "slurm_top_job";
  return with_cluster(kCall, [&](Session& session) -> absl::StatusOr<int> {
    const auto raise_job = [&](const cli::Resolved& target) {
      JobControl control;
      control.ids = {target.id};
      control.whole_array = target.array;
      control.action = JobAction::kModify;
      control.modify_mask = bit_of(JobChange::priority);
      JobFilter others;
      absl::Status read = session.all_jobs(filter_of(target), [&](const Job& job) {
        others.user = job.spec.user;
        others.queue = job.spec.queue;
        control.modify.priority = job.spec.priority;
        return false;
      });
      others.states = bit_of(JobState::kPending);
      const int32_t own = control.modify.priority;
      if (read.ok())
        read = session.all_jobs(others, [&](const Job& job) {
          const bool other = job.id != target.id && job.array_id != target.id;
          if (other && job.spec.priority >= control.modify.priority)
            control.modify.priority = job.spec.priority + 1;
          return true;
        });
      if (!read.ok()) return complain(kCall, read);
      return control.modify.priority == own ? 0 : change(session, kCall, control);
    };
    JobList targets;
    ASSIGN_OR_RETURN(int code, find_jobs(session, words, &targets));
    for (auto it = targets.rbegin(); it != targets.rend(); ++it)
      code = std::max(code, raise_job(*it));
    return code;
  });
}

// "batch_script 17 [FILE]" or "config [FILE]".
int write_script(const Words& words) {
  const bool of_config = !words.empty() && same_name(words[0], "config");
  if (words.size() > (of_config ? 2 : 3)) return complain("too many arguments for keyword:write");
  if (of_config) return scontrol_write_config(words.size() > 1 ? words[1] : "");
  const auto ref = cli::parse_job_ref(words.size() > 1 ? words[1] : "");
  if (!same_name(words.empty() ? "" : words[0], "batch_script") || !ref.ok())
    return complain("usage: scontrol write batch_script JOB [FILE]");
  return with_cluster("slurm_load_job_script", [&](Session& session) -> absl::StatusOr<int> {
    ASSIGN_OR_RETURN(const auto job, cli::resolve_one(session, *ref));
    ASSIGN_OR_RETURN(const auto page,
                     session.read<client::JobPage>("", [&](xcecli_ctx_t ctx, client::JobPage* out) {
                       return client::job(ctx, job.id, out);
                     }));
    const std::string script = page.jobs.empty() || page.jobs[0].spec.body == nullptr
                                   ? ""
                                   : page.jobs[0].spec.body->script;
    if (!page.jobs.empty() && page.jobs[0].deleted == DeletedPart::kBody)
      return complain("the history has deleted the script of job " + words[1]);
    if (!page.jobs.empty() && (page.jobs[0].spec.body == nullptr ||
                               (script.empty() && page.jobs[0].spec.body->args.empty())) &&
        page.jobs[0].spec.options->launch == Launch::kProgram)
      return complain("Access/permission denied: only its owner and administrators may read the "
                      "script of job " + words[1]);
    if (script.empty()) return complain("job " + words[1] + " has no script");
    const std::string path = words.size() > 2 ? words[2] : absl::StrCat("slurm-", words[1], ".sh");
    if (path == "-") return cli::print(script), 0;
    if (!(std::ofstream(path, std::ios::binary) << script << std::flush))
      return complain("cannot write " + path);
    cli::print(absl::StrCat("batch script for job ", words[1], " written to ", path, "\n"));
    return 0;
  });
}

// ---- hosts

// `every`: the host was selected by ALL. Returns the exit code.
int update_host(Session& session, const std::string& call, const HostUpdate& update,
                const std::string& name, const Host* known, bool every) {
  const auto write = update.for_host(name, known);
  if (!write.ok()) return complain(std::string(write.status().message()));
  const std::optional<Op>& op = *write;
  if (!op.has_value()) {
    if (every || update.action != HostUpdate::Action::kResume) return 0;
    return complain(call, absl::InvalidArgumentError("Invalid node state specified"));
  }
  int code = change(session, call, *op);
  if (code != 0 || !update.stops_jobs) return code;
  const auto evictions = evictions_from(session, name);
  if (!evictions.ok()) return complain(call, evictions.status());
  for (const HostEviction& eviction : *evictions)
    code = std::max(code, change_jobs(session, call, eviction.control, eviction.jobs));
  return code;
}

int set_weight(Session& session, const std::string& call, const std::vector<std::string>& names,
               const std::map<std::string, const Host*>& known, uint32_t weight) {
  for (const std::string& name : names)
    if (known.count(name) == 0) return complain("Invalid node name specified: " + name);
  ConfigChange weights;
  weights.put.host_weights.push_back({fold(names), weight});
  return change(session, call, weights);
}

int update_hosts(const std::string& list, const Settings& settings) {
  HostUpdate update;
  for (const Setting& setting : settings)
    if (const absl::Status taken = update.take(setting, settings.size() == 1); !taken.ok())
      return unsupported(setting, std::string(taken.message()));
  if (update.action == HostUpdate::Action::kCancelReboot) return scontrol_cancel_reboot({list});
  const auto hosts = HostNames::parse(list);
  if (!hosts.ok() || hosts->empty()) return complain("Invalid node name specified: " + list);
  if (update.has_address) {
    cli::write_all(2, absl::StrCat("scontrol: warning: ", kAddressHasNoEffect, "\n"));
    if (update.is_empty() && update.weight == 0) return 0;
  }
  if (update.is_empty() && update.weight == 0)
    return complain("specify State=DRAIN, State=DOWN, State=RESUME, Reason or Weight");
  if (update.lacks_reason()) {
    cli::write_all(2, absl::StrCat(kReasonIsRequired, "\n"));
    return 1;
  }
  const bool powers_down = update.action == HostUpdate::Action::kPowerDown;
  constexpr char kCall[] = "slurm_update";
  return with_cluster(kCall, [&](Session& session) -> absl::StatusOr<int> {
    ASSIGN_OR_RETURN(const auto all, cli::read_possible_hosts(session));
    std::map<std::string, const Host*> by_name;
    for (const Host& host : all) by_name[host.attrs.name] = &host;
    const bool every = cli::same_word(list, "ALL") && by_name.count(list) == 0;
    std::vector<std::string> names;
    if (!every) names = hosts->expand(kMaxHostsPerRequest + 1);
    for (const Host& host : all)
      if (every && !host.instance_of_pool->stopping() &&
          !(powers_down && host.instance_of_pool.empty()))
        names.push_back(host.attrs.name);
    if (names.size() > kMaxHostsPerRequest)
      return complain(absl::StrCat("too many nodes; the limit is ", kMaxHostsPerRequest));
    if (update.weight != 0) {
      const int code = set_weight(session, kCall, names, by_name, update.weight);
      if (code != 0 || update.is_empty()) return code;
    }
    const cli::HostReview review(session, names);
    int code = 0;
    for (const std::string& host : names)
      code = std::max(code, update_host(session, kCall, update, host, by_name[host], every));
    review.report();
    return code;
  });
}

// ---- queues

// An unset variable of a script must not lift a restriction.
absl::Status check_not_empty(const Setting& given) {
  if (given.value.find_first_not_of(", ") != std::string::npos) return absl::OkStatus();
  Queue queue;
  for (const RecordSetting& known : settings_of(&queue)) {
    const bool is_list = known.type == SettingType::kAllowedNames;
    if ((is_list || is_limit(known.type)) && begins_with(known.slurm_keys, given.key))
      return absl::InvalidArgumentError(
          absl::StrCat("the value is empty; give one, or ", is_list ? "ALL" : "UNLIMITED"));
  }
  return absl::OkStatus();
}

int put_queue(QueueAction action, const std::string& name, Settings settings) {
  cli::QueueSettings queue;
  const auto take_settings = [&] {
    queue = {};
    queue.queue.name = name;
    if (action == QueueAction::kCreate) queue.queue.hosts = cli::kNoHosts;
    for (const Setting& setting : settings) {
      absl::Status taken = check_not_empty(setting);
      if (taken.ok()) taken = take_setting(setting, &queue);
      if (!taken.ok()) return unsupported(setting, std::string(taken.message()));
    }
    return 0;
  };
  if (const int code = take_settings(); code != 0) return code;  // which needs no cluster
  const std::string call =
      action == QueueAction::kCreate ? "slurm_create_partition" : "slurm_update_partition";
  return with_cluster(call, [&](Session& session) -> absl::StatusOr<int> {
    RETURN_IF_ERROR(use_stored_names(session, &settings));
    const cli::SettingsReview review(session, /*quiet=*/false);
    int code = take_settings();
    const bool first = action == QueueAction::kCreate || queue.mask != 0;
    QueueControl control{action, queue.queue};
    set_changes(queue.mask, &control);
    if (code == 0 && first) code = change(session, call, control);
    for (const QueueAction next : queue.actions)
      if (code == 0) code = change(session, call, QueueControl{next, queue.queue, 0});
    if (code != 0) return code;
    review.report();
    return 0;
  });
}
int create_queue(const std::string& name, const Settings& settings) {
  return put_queue(QueueAction::kCreate, name, settings);
}
int update_queue(const std::string& name, const Settings& settings) {
  return put_queue(QueueAction::kUpdate, name, settings);
}

// Further settings would seem to narrow the deletion.
int refuse_partial_deletion(const Settings& settings) {
  return complain(absl::StrCat("delete takes only a name, not ", settings[0].key,
                               "; to remove a part, use 'scontrol update'"));
}

int delete_queue(const std::string& name, const Settings& settings) {
  if (!settings.empty()) return refuse_partial_deletion(settings);
  return with_cluster("slurm_delete_partition", [&](Session& session) {
    QueueControl control{QueueAction::kRemove, {}, 0};
    control.queue.name = name;
    return change(session, "slurm_delete_partition", control);
  });
}

// ---- reservations

// As in Slurm, NodeCnt without PartitionName takes hosts on which a plain sbatch can run.
absl::Status choose_from_default_queue(Session& session, Reservation* made) {
  if (made->host_count == 0 || !made->hosts_from.empty()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const auto queues,
                   session.read<std::vector<Queue>>("cannot list queues", client::queues));
  for (const Queue& queue : queues)
    if (queue.is_default) made->hosts_from = queue.name;
  return absl::OkStatus();
}

int create_reservation(const std::string& name, const Settings& settings) {
  constexpr char kCall[] = "slurm_create_reservation";
  return with_cluster(kCall, [&](Session& session) -> absl::StatusOr<int> {
    ASSIGN_OR_RETURN(const int64_t now_ms, session.now_ms());
    ReservationControl control;
    Reservation& made = control.reservation;
    made.name = name.empty() ? absl::StrCat("reservation-", now_ms) : name;
    made.start_ms = made.end_ms = now_ms;
    Settings spelled = settings;
    RETURN_IF_ERROR(use_stored_names(session, &spelled));
    ASSIGN_OR_RETURN(made, with_settings(made, spelled, now_ms));
    RETURN_IF_ERROR(choose_from_default_queue(session, &made));
    const cli::SettingsReview review(session, /*quiet=*/false);
    const absl::Status status = session.write("cannot create it", control).status();
    if (status.ok()) cli::print("Reservation created: " + made.name + "\n");
    if (status.ok()) review.report();
    return report_write(kCall, control, status);
  });
}

// Starts again if another update came between its read and its write.
int update_reservation(const std::string& name, const Settings& settings) {
  constexpr char kCall[] = "slurm_update";
  if (settings.empty()) return complain("No changes specified");
  return with_cluster(kCall, [&](Session& session) -> absl::StatusOr<int> {
    const cli::SettingsReview review(session, /*quiet=*/false);
    Settings spelled = settings;
    RETURN_IF_ERROR(use_stored_names(session, &spelled));
    for (int tries_left = 50;; --tries_left) {
      ASSIGN_OR_RETURN(const int64_t now_ms, session.now_ms());
      ASSIGN_OR_RETURN(auto all, read_reservations(session, now_ms));
      ReservationControl control{ReservationAction::kUpdate, {}};
      control.reservation.name = name;
      for (Reservation& old : all) {
        if (old.name != name) continue;
        ASSIGN_OR_RETURN(control.reservation, with_settings(old, spelled, now_ms));
        if (old.all_hosts) old.hosts.clear();
        control.mask = reservation_changes(old, control.reservation);
      }
      const absl::Status status = session.write("cannot change it", control).status();
      if (tries_left > 0 && coded_text_of(status).is(code::kReservationChanged)) continue;
      if (status.ok()) cli::print("Reservation updated.\n");
      if (status.ok()) review.report();
      return report_write(kCall, control, status);
    }
  });
}

int delete_reservation(const std::string& name, const Settings& settings) {
  if (!settings.empty()) return refuse_partial_deletion(settings);
  return with_cluster("slurm_delete_reservation", [&](Session& session) -> absl::StatusOr<int> {
    JobFilter filter;
    filter.states = kAliveStates;
    filter.steps = Steps::kNone;
    bool used = false;
    RETURN_IF_ERROR(session.all_jobs(filter, [&](const Job& job) {
      used = !name.empty() && job.spec.options->reservation == name &&
             job.desired != Desired::kKill;
      return !used;
    }));
    if (used) return complain("Requested reservation is in use");
    ReservationControl control{ReservationAction::kRemove, {}};
    control.reservation.name = name;
    return change(session, "slurm_delete_reservation", control);
  });
}

// ---- words

// In the order in which they are looked for: of a job a partition can be given, too.
using Do = int (*)(const std::string& name, const Settings& settings);
struct Entity {
  const char* key;
  Do update, create, remove;
};
constexpr Entity kEntities[] = {
    {"JobId", update_jobs, nullptr, nullptr},
    {"StepId", update_steps, nullptr, nullptr},
    {"NodeName", update_hosts, nullptr, nullptr},
    {"ReservationName", update_reservation, create_reservation, delete_reservation},
    {"PartitionName", update_queue, create_queue, delete_queue},
};

// "JobId=17 Comment=x", "job 17 Comment=x", "reservation Nodes=n1 Users=ann".
template <Do Entity::*run>
int change_entity(const Words& words) {
  constexpr size_t kLeastLetters = 3;
  Settings settings;
  for (size_t i = 0; i < words.size(); ++i) {
    settings.push_back(cli::read_setting(words[i]));
    const bool apart = words[i].find('=') == std::string::npos && i + 1 < words.size() &&
                       words[i + 1].find('=') == std::string::npos;
    if (apart) settings.back().value = words[++i];
  }
  for (const Entity& entity : kEntities) {
    bool named = false;
    std::string name;
    Settings rest;
    for (const Setting& setting : settings) {
      if (setting.key.size() < kLeastLetters || !begins_with(entity.key, setting.key)) {
        rest.push_back(setting);
        continue;
      }
      named = true;
      if (!setting.value.empty()) name = setting.value;
    }
    if (named && entity.*run == nullptr) return unsupported({entity.key, name});
    if (named) return (entity.*run)(name, rest);
  }
  return complain("specify a job, node, partition or reservation, e.g. JobId=17");
}

int nothing(const Words&) { return 0; }

struct Verb {
  const char* name;
  int (*run)(const Words& words);  // null: XCE does it otherwise
  const char* instead = "";
};
constexpr Verb kVerbs[] = {
    {"hold", control_jobs<JobAction::kHold>},
    {"uhold", control_jobs<JobAction::kHold, /*as_owner=*/true>},
    {"release", control_jobs<JobAction::kRelease>},
    {"suspend", control_jobs<JobAction::kSuspend>},
    {"resume", control_jobs<JobAction::kResume>},
    {"requeue", control_jobs<JobAction::kRequeue>},
    {"requeuehold", control_jobs<JobAction::kRequeueHold>},
    {"top", put_on_top},
    {"update", change_entity<&Entity::update>},
    {"create", change_entity<&Entity::create>},
    {"delete", change_entity<&Entity::remove>},
    {"write", write_script},
    {"reconfigure", nothing},  // daemons read their settings when they start
    {"wait_job", nothing},     // hosts are up when a job starts
    {"abort", nullptr, "stop the daemons with systemctl"},
    {"cancel_reboot", scontrol_cancel_reboot},
    {"notify", nullptr, "contact the job's owner directly"},
    {"reboot_nodes", scontrol_reboot},
    {"setdebug", nullptr, "to change a daemon's log level, restart it with --log-level"},
    {"shutdown", nullptr, "stop the daemons with systemctl"},
    {"takeover", nullptr, "use 'xce cluster transfer' to change the primary controller"},
    {"token", nullptr, "use 'xce_apiserver token' to create a token"},
};

}  // namespace

std::optional<int> scontrol_change(const std::string& verb, const Words& words) {
  for (const bool exact : {true, false}) {
    for (const Verb& known : kVerbs) {
      if (exact ? !same_name(known.name, verb) : !begins_with(known.name, verb)) continue;
      if (known.run != nullptr) return known.run(words);
      return complain(absl::StrCat(known.name, " is not supported; ", known.instead));
    }
  }
  return std::nullopt;
}

}  // namespace xce::slurm
