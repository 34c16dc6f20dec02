#include "controller/state/operations/jobs/steps/steps.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "controller/state/operations/jobs/admission/admission.h"
#include "controller/state/operations/jobs/attempts/attempt_log.h"
#include "controller/state/operations/jobs/attempts/recovery.h"
#include "controller/state/operations/jobs/steps/step_room.h"
#include "controller/state/operations/site/charges.h"
#include "controller/state/operations/site/limits.h"
#include "controller/state/tables/roles.h"
#include "model/codes/parts.h"
#include "model/codes/reasons.h"
#include "model/codes/steps.h"
#include "model/container/container_options.h"
#include "model/fit/parts.h"
#include "model/types/attempt_numbers.h"
#include "model/types/host_names.h"
#include "model/types/packed_step.h"
#include "model/types/pauses.h"
#include "model/types/verdicts.h"
#include "submission/sheet/sheet_rows.h"

namespace xce::state {
namespace {

constexpr char kAllHosts[] = "*";
constexpr size_t kMaxWaitingLooks = 100;  // at steps that wait, whenever one has ended

bool takes_steps(const Job& job) {
  if (job.by_verdict && script_has_ended(job)) return false;
  return job.desired == Desired::kRun || job.attempts->notice_s != 0 || is_out_of_time(job);
}

// A refusal would reveal an order to the script before its shepherd has it. So a step that is
// requested inside the job, and therefore names its attempt, waits and ends with the job.
bool waits_for_verdict(const Job& job, const Step& asked) {
  return asked.attempt != 0 && awaits_verdict(job) && !takes_steps(job);
}

// Where the step is to run, as places among the job's hosts. *foreign: a host that is none of them.
std::vector<size_t> places_of(const Step& step, const Job& job, std::string* foreign) {
  if (step.hosts.empty()) return {0};
  std::set<std::string_view> wanted(step.hosts.begin(), step.hosts.end());
  const bool all = wanted.size() == 1 && wanted.count(kAllHosts) != 0;
  std::vector<size_t> places;
  for (size_t i = 0; i < job.allocs.size(); ++i)
    if (all || wanted.erase(job.allocs[i].host) != 0) places.push_back(i);
  if (!all && !wanted.empty()) *foreign = std::string(*wanted.begin());
  return places;
}

// A list of the request, which follows its hosts, as one entry per host of the job. `missing` is
// for hosts of the step that the list leaves out.
std::vector<uint32_t> by_place(const std::vector<uint32_t>& list, uint32_t missing,
                               const Step& step, const Job& job,
                               const std::vector<size_t>& places) {
  std::map<std::string_view, size_t> named;  // "*" and none have them in the job's order
  for (const std::string& host : step.hosts) named.emplace(host, named.size());
  std::vector<uint32_t> out(job.allocs.size());
  for (size_t i = 0; i < places.size(); ++i) {
    const auto it = named.find(job.allocs[places[i]].host);
    const size_t at = it == named.end() ? i : it->second;
    out[places[i]] = at < list.size() ? list[at] : missing;
  }
  return out;
}

// The request with its lists by place. Step::tasks stays empty if it names no tasks.
Step placed_step(const Step& asked, const Job& job, const std::vector<size_t>& places) {
  Step step = asked;
  step.never_waits = false;
  step.packed_hosts.clear();
  step.packed_counts.clear();
  if (!asked.tasks.empty() || asked.share != StepShare::kNone)
    step.tasks = by_place(asked.tasks, 1, asked, job, places);
  for (const auto list : {&Step::gpus, &Step::memory_mb})
    if (!(asked.*list).empty()) step.*list = by_place(asked.*list, 0, asked, job, places);
  return step;
}

// The job's environment with what the command changes of it. The last of equal names counts.
std::vector<std::string> merged(const SharedTexts& env, const SharedTexts& changes) {
  const auto name_of = [](std::string_view entry) { return entry.substr(0, entry.find('=')); };
  std::map<std::string_view, const std::string*> last;
  for (const std::string& entry : changes) last[name_of(entry)] = &entry;
  std::vector<std::string> out;
  for (const std::string& entry : env)
    if (last.count(name_of(entry)) == 0) out.push_back(entry);
  for (const std::string& entry : changes)
    if (last[name_of(entry)] == &entry) out.push_back(entry);
  return out;
}

// The shorter of two time limits, where 0 is none.
uint32_t shorter_limit_s(uint32_t a_s, uint32_t b_s) {
  return a_s != 0 && b_s != 0 ? std::min(a_s, b_s) : std::max(a_s, b_s);
}

// What is left of the job's time limit; 0: it has none. `paused_for_s`: its pauses until `now_ms`.
uint32_t time_left_s(const Job& job, int64_t now_ms, int64_t paused_for_s) {
  if (job.spec.time_limit_s == 0) return 0;
  const int64_t ran_s = std::max<int64_t>(0, (now_ms - job.start_ms) / 1000 - paused_for_s);
  return static_cast<uint32_t>(std::max<int64_t>(1, int64_t{job.spec.time_limit_s} - ran_s));
}

// If the job seems to be past its limit after an outage, the clock may have been set during it. The
// job's own limit, which its worker measures, then still ends the step in time.
uint32_t time_left_now_s(const ApplyContext& context, const Job& job) {
  const int64_t paused_for_s = finished_pauses_s(job);
  const uint32_t left_s = time_left_s(job, context.now_ms, paused_for_s);
  if (left_s != 1) return left_s;
  return time_left_s(job, context.now_ms, paused_for_s + unseen_seconds(context.tables, job));
}

// The request becomes what its job is, but for what it may choose itself.
void fill_from(const ApplyContext& context, const Job& job, const std::vector<size_t>& places,
               JobSpec& spec) {
  Step step = placed_step(*spec.step, job, places);
  step.number = job.steps;
  step.job = job.id;
  step.hosts = job.allocs.hosts();
  step.host_addresses = job.attempts->job_hosts->addresses;
  step.own_time_limit_s = context.tables.follows(rule::kOwnStepLimits) ? spec.time_limit_s : 0;
  step.attempt = job.attempt;
  step.skipped_ids = job.attempts->skipped_ids;
  step.array_id = job.array_id;
  step.array_index = job.array_index;
  JobBody body;
  body.script = spec.body->script;
  body.args = spec.body->args;
  const auto merge = context.tables.follows(rule::kStepEnvByName) ? merged : step_env_0_1;
  const SharedTexts job_env = job.spec.options->sheet_columns.empty()
                                  ? job.spec.body->env
                                  : SharedTexts(with_own_row(job.spec.body->env, job.array_index));
  body.env = step.own_environment     ? spec.body->env
             : spec.body->env.empty() ? job_env
                                      : SharedTexts(merge(job_env, spec.body->env));
  JobSpec made = job.spec;
  const std::vector<uint32_t> step_tasks = step.tasks;
  made.step = std::make_shared<const Step>(std::move(step));
  made.body = std::make_shared<const JobBody>(std::move(body));
  made.name = spec.name;
  made.submit_key = spec.submit_key;
  made.body_hash = spec.body_hash;
  made.comment = std::move(spec.comment);
  if (!spec.work_dir.empty()) made.work_dir = spec.work_dir;
  made.stdin_path = std::move(spec.stdin_path);
  made.stdout_path = std::move(spec.stdout_path);
  made.stderr_path = std::move(spec.stderr_path);
  if (made.step->own_environment && spec.umask != 0) made.umask = spec.umask;
  if (!step_tasks.empty()) made.cpus = spec.cpus;
  JobOptions options;
  options.launch = spec.options->launch;
  options.append = spec.options->append;
  options.resource_limits = spec.options->resource_limits;
  options.login_environment = spec.options->login_environment;
  options.create_output_dirs = spec.options->create_output_dirs;
  options.command = spec.options->command;
  options.rank_variables = spec.options->rank_variables || job.spec.options->rank_variables;
  options.slurm = spec.options->slurm || job.spec.options->slurm;
  options.soft_memory = job.spec.options->soft_memory;
  if (has_container(spec.options)) {
    copy_container(spec.options, "", &options);
  } else if (options.launch != Launch::kHold) {
    inherit_container(job.spec, &options);
  }
  made.options = std::move(options);
  made.recovery = recovery_of_steps(job.spec);
  made.gres.clear();
  made.dependencies.clear();
  made.nodes = 1;
  made.exclusive = made.hold = false;
  made.array_limit = 0;
  made.time_limit_s = shorter_limit_s(spec.time_limit_s, time_left_now_s(context, job));
  const bool takes_over = spec.warn_signal == 0 && job.spec.options->warn_to == SignalTo::kSteps;
  const JobSpec& warned = takes_over ? job.spec : spec;
  made.warn_signal = warned.warn_signal;
  made.warn_before_s = warned.warn_before_s;
  spec = std::move(made);
}

// Where among the job's hosts the step's record is that waits.
size_t place_of(const JobTable::StepPlace& step, const std::vector<uint32_t>& tasks) {
  if (step.array_id != 0) return step.array_index;
  return static_cast<size_t>(
      std::find_if(tasks.begin(), tasks.end(), [](uint32_t n) { return n != 0; }) - tasks.begin());
}

// The allocation names GPUs so that the worker knows which ones. They remain the job's.
void begin(ApplyContext& context, Job& step, const Job& job, Alloc alloc) {
  if (const uint32_t left_s = time_left_now_s(context, job))
    step.spec.time_limit_s = std::min(step.spec.time_limit_s, left_s);
  step.attempt = 1;
  inherit_attempt(job, step);
  step.why = Why::kNone;
  step.reason.clear();
  context.tables.jobs.set_allocs(step, {std::move(alloc)});
  context.tables.jobs.set_state(step, JobState::kStarting);
  context.touch(step);
}

// Whether what a step asks for can ever be free in the job.
Result check_tasks(const Tables& tables, const JobSpec& spec, const Job& job,
                   const std::vector<size_t>& places) {
  const Step& step = *spec.step;
  if (!step.tasks.empty() && step.tasks.size() != places.size())
    return refuse(code::kStepTaskCountsMismatch(step.tasks.size(), places.size()));
  for (const auto list : {&Step::gpus, &Step::memory_mb})
    if (!(step.*list).empty() && (step.*list).size() != places.size())
      return refuse(code::kStepListsMismatch(places.size()));
  if (step.part_hosts.size() > fit::kMaxParts) return refuse(code::kTooManyParts(fit::kMaxParts));
  if (step.gpu_type.size() > kMaxHostName) return refuse(code::kStepGpuTypeTooLong(kMaxHostName));
  JobSpec placed = spec;
  placed.step = std::make_shared<const Step>(placed_step(step, job, places));
  const std::vector<uint32_t>& tasks = placed.step->tasks;
  for (const size_t place : places) {
    if (tasks.empty()) break;
    const Alloc& has = job.allocs[place];
    if (tasks[place] == 0 || tasks[place] > kMaxTasksThere)
      return refuse(code::kStepTasksOutOfRange(kMaxTasksThere, tasks[place]));
    const uint64_t cpus = uint64_t{tasks[place]} * spec.cpus;
    if (step.share == StepShare::kExact && cpus > has.cpus)
      return refuse(code::kStepExceedsJobCpus(cpus, has.host, has.cpus));
  }
  tables.count_progress(job.allocs.size());
  const StepRoom room(job);
  for (const size_t place : places)
    if (!room.offer(placed, place, place))
      return refuse(code::kStepExceedsJobResources(job.allocs[place].host));
  return {};
}

StepRoom room_beside_steps(const Tables& tables, const Job& job) {
  StepRoom room(job);
  for (const JobId id : tables.jobs.sharing_steps_of(job.id)) {
    tables.count_progress();
    const JobTable::StepPlace row = tables.jobs.place_of_row(id);
    room.take(*row.step, row.held);
  }
  return room;
}

// Whether what a step asks for is free now.
Result check_free_room(const Tables& tables, JobSpec spec, const Job& job,
                       const std::vector<size_t>& places) {
  spec.step = std::make_shared<const Step>(placed_step(*spec.step, job, places));
  const StepRoom room = room_beside_steps(tables, job);
  for (const size_t place : places)
    if (!room.offer(spec, place, place))
      return refuse(code::kStepCannotStartNow(job.id, fold(room.free_cpus())));
  return {};
}

// A step of a heterogeneous job cannot move out of its part.
bool may_move_step(const Job& job, size_t from, size_t to) {
  const std::vector<JobPart>& parts = job.spec.options->parts;
  return !fit::is_heterogeneous(job.spec) ||
         fit::part_of_rank(parts, from) == fit::part_of_rank(parts, to);
}

// Starts a waiting step, given as its records, if there is room. A movable step that does not fit
// where it asked to run takes the first hosts that have room, in the job's order.
void start_step(ApplyContext& context, const Job& job, const std::vector<JobId>& ids,
                StepRoom& room) {
  JobTable& jobs = context.tables.jobs;
  JobSpec spec = jobs.at(ids.front()).spec;
  const bool was_packed = is_packed(*spec.step);
  if (was_packed) spec.step = std::make_shared<const Step>(with_plain_counts(*spec.step));
  const auto offer = [&](size_t from, size_t to) -> std::optional<Alloc> {
    context.count_progress();
    const Host* const host = context.tables.hosts.find(job.allocs[to].host);
    if (host == nullptr || host->state >= HostState::kUnreachable) return std::nullopt;
    return room.offer(spec, from, to);
  };
  std::vector<size_t> from, to;
  std::vector<Alloc> allocs;
  for (const JobId id : ids) from.push_back(place_of(jobs.place_of_row(id), spec.step->tasks));
  for (const size_t place : from) {
    std::optional<Alloc> alloc = offer(place, place);
    if (!alloc) break;
    allocs.push_back(*std::move(alloc));
  }
  if (allocs.size() < ids.size()) {
    if (!spec.step->movable) return;
    allocs.clear();
    for (size_t place = 0; place < job.allocs.size() && to.size() < ids.size(); ++place) {
      if (!may_move_step(job, from[to.size()], place)) continue;
      std::optional<Alloc> alloc = offer(from[to.size()], place);
      if (!alloc) continue;
      allocs.push_back(*std::move(alloc));
      to.push_back(place);
    }
    if (to.size() < ids.size()) return;
  }
  auto moved = to.empty() ? nullptr : std::make_shared<Step>(moved_step(*spec.step, from, to));
  if (moved != nullptr && was_packed) *moved = packed(std::move(*moved));
  for (size_t i = 0; i < ids.size(); ++i) {
    Job& step = jobs.at(ids[i]);
    if (!to.empty()) step.spec.step = moved;  // of the same weight
    if (!to.empty() && step.array_id != 0) step.array_index = static_cast<uint32_t>(to[i]);
    begin(context, step, job, std::move(allocs[i]));
    room.take(*step.spec.step, step.allocs.front());
  }
}

}  // namespace

bool is_own_ssh_step(const Identity& who, const JobSpec& spec) {
  return who.role == Role::kWorker && spec.step != nullptr && who.name != kAllHosts &&
         spec.step->hosts == std::vector<std::string>{who.name} &&
         spec.step->share == StepShare::kNone && spec.options->launch == Launch::kHold;
}

Result find_owner(const Tables& tables, const Command& command, const JobSpec& spec) {
  const JobId id = spec.step->job;
  const Job* job = tables.jobs.find(id);
  if (const Job* const whole = job ? nullptr : tables.jobs.find_by_part(id))
    return refuse(code::kIdNamesPart(id, whole->id));
  if (!job)
    return refuse(id < tables.jobs.next_id() ? code::kStepJobArchived(id)
                                             : code::kStepJobUnknown(id));
  const Identity& who = command.who;
  if (!is_own_ssh_step(who, spec) &&
      !has_right_for(tables, who, authz::Right::kJobContents, job->spec))
    return refuse(
        denial_for_job(tables, absl::StrCat(id), code::kStepNeedsJobOwner(id, job->spec.user)));
  if (job->spec.step) return refuse(code::kStepInsideStep(id, job->spec.step->job));
  const uint32_t attempt = spec.step->attempt;  // a request has the number, not the ID
  if (tables.follows(rule::kAttempts) && attempt != 0 && attempt != attempt_number(*job))
    return refuse(code::kStepAttemptStale(attempt, id, attempt_number(*job)));
  if (job->state == JobState::kStarting) return refuse(code::kStepJobStarting(id));
  if (job->state != JobState::kRunning)
    return refuse(code::kStepJobNotRunning(id, name_of(job->state)));
  const bool never_starts = waits_for_verdict(*job, *spec.step);
  if (!takes_steps(*job) && !never_starts)
    return refuse(job->desired == Desired::kSuspend ? code::kStepJobBeingSuspended(id)
                                                    : code::kStepJobBeingKilled(id));
  std::string foreign;
  const std::vector<size_t> places = places_of(*spec.step, *job, &foreign);
  const std::vector<std::string>& named = spec.step->hosts;
  if (!tables.follows(rule::kResolvedStepHosts) && named.size() > 1 && named.front() == kAllHosts)
    foreign = kAllHosts;
  if (!foreign.empty())
    return refuse(code::kStepHostNotInJob(id, foreign, absl::StrJoin(job->allocs.hosts(), ", ")));
  for (const size_t place : places) {
    tables.count_progress();
    const std::string& name = job->allocs[place].host;
    const Host* host = tables.hosts.find(name);
    if (!never_starts && (host == nullptr || host->state >= HostState::kUnreachable))
      return refuse(code::kStepHostUnreachable(name, id));
  }
  if (Result r = check_tasks(tables, spec, *job, places); r.status) return r;
  tables.count_progress(job->allocs.size());
  const size_t most = max_steps(tables.version, job->allocs.size());
  const size_t more =
      tables.follows(rule::kResolvedStepHosts) ? places.size() : std::max<size_t>(1, named.size());
  if (tables.jobs.steps_of(id).size() + more > most) return refuse(code::kTooManySteps(id, most));
  if (spec.step->never_waits && !never_starts) return check_free_room(tables, spec, *job, places);
  return {};
}

Result add_steps(ApplyContext& context, const Identity& who, JobSpec spec) {
  JobTable& jobs = context.tables.jobs;
  Job& owner = jobs.at(spec.step->job);
  std::string foreign;  // find_owner has looked
  const std::vector<size_t> places = places_of(*spec.step, owner, &foreign);
  const bool never_starts = waits_for_verdict(owner, *spec.step);
  const bool is_from_script = spec.step->attempt != 0 && lacks_verdict(owner);
  context.tables.count_progress(owner.allocs.size());
  fill_from(context, owner, places, spec);
  context.tables.count_progress(owner.allocs.size());
  Job job;
  job.submit_ms = job.eligible_ms = context.now_ms;
  job.compatibility = owner.compatibility;
  job.slurm_rules = owner.slurm_rules;
  job.kept_meanings = owner.kept_meanings;
  job.by_verdict = is_from_script;
  job.spec = spec;
  if (context.tables.follows(rule::kStepRecords))
    job.spec.step = std::make_shared<const Step>(packed(*spec.step));
  if (Result r = check_size(job); r.status && context.tables.follows(rule::kBoundedSizes))
    return r;  // with its job's environment
  const JobUse::Use more = jobs.live().use_of_step(job, places.size());
  if (Result r = check_step_limits(context.tables, who, job.spec.user, more); r.status) return r;
  job.spec.body = context.tables.interner.share(std::move(job.spec.body));
  const bool waits = never_starts || job.spec.step->share != StepShare::kNone;
  if (waits) {
    job.why = Why::kResources;
    job.reason = never_starts ? code::kStepAwaitsVerdict(owner.id)
                              : code::kStepWaitingForResources(owner.id);
  }
  // Told with the job's next change: not each step is worth an event to all its hosts.
  if (context.tables.follows(rule::kNumberedSteps)) ++owner.steps;
  const JobId first = jobs.next_id();
  context.tables.count_progress(owner.allocs.size());
  const StepRoom whole_job(owner);
  for (const size_t place : places) {
    if (places.size() > 1) {
      job.array_id = first;
      job.array_index = static_cast<uint32_t>(place);
    }
    // What it may use of the host is its job's; nothing is taken twice.
    if (spec.step->tasks.empty()) job.spec.cpus = owner.allocs[place].cpus;
    Job& added = jobs.add(Job(job));
    context.touch(added);
    if (!waits) begin(context, added, owner, *whole_job.offer(spec, place, place));
  }
  if (waits) start_steps(context, owner);
  context.tables.keys.add(job.spec, first, static_cast<uint32_t>(places.size()));
  Result result;
  result.job = first;
  result.count = static_cast<uint32_t>(places.size());
  return result;
}

void start_steps(ApplyContext& context, const Job& job) {
  JobTable& jobs = context.tables.jobs;
  const IdSet& all = jobs.waiting_steps_of(job.id);
  if (all.empty() || job.state != JobState::kRunning || !takes_steps(job)) return;
  StepRoom room = room_beside_steps(context.tables, job);
  std::vector<std::vector<JobId>> steps;  // the oldest, each with its records on all hosts
  JobId last = 0;
  for (const JobId id : all) {  // a copy: they start
    context.count_progress();
    const JobId array = jobs.place_of_row(id).array_id;
    if (array == 0 || array != last) {
      if (steps.size() == kMaxWaitingLooks) break;
      steps.emplace_back();
    }
    steps.back().push_back(id);
    last = array;
  }
  for (const std::vector<JobId>& ids : steps) start_step(context, job, ids, room);
}

void start_waiting_steps(ApplyContext& context) {
  for (const JobId id : context.freed) start_steps(context, context.tables.jobs.at(id));
}

void end_time_of_step(const ApplyContext& context, Job& step) {
  const int64_t ran_s =
      step.start_ms == 0 ? 0
                         : (context.now_ms - step.start_ms) / 1000 - paused_s(step, context.now_ms);
  step.spec.time_limit_s = shorter_limit_s(
      step.spec.time_limit_s, static_cast<uint32_t>(std::clamp<int64_t>(ran_s, 1, UINT32_MAX)));
}

void limit_steps(ApplyContext& context, const Job& job) {
  for (const JobId id : context.tables.jobs.steps_of(job.id)) {
    Job& step = context.tables.jobs.at(id);
    const int64_t earlier_s = paused_s(job, context.now_ms) - paused_s(step, context.now_ms);
    step.spec.time_limit_s = shorter_limit_s(step.spec.step->own_time_limit_s,
                                             time_left_s(job, step.submit_ms, earlier_s));
    context.touch(step);
  }
}

}  // namespace xce::state
