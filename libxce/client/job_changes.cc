#include "libxce/client/job_changes.h"

#include <algorithm>
#include <functional>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "common/base/hash.h"
#include "libxce/client/operations.h"
#include "libxce/client/ops.h"
#include "model/codes/requeues.h"
#include "model/requeue/stages.h"
#include "model/requeue/unit.h"
#include "model/wire/by_fields.h"

namespace xce::client {
namespace {

constexpr size_t kMaxSearchedJobs = 1'000'000;  // per listing; each task counts
constexpr size_t kNamedPerFilter = 500;
constexpr int kMaxPlans = 5;
constexpr int kMaxPreviews = 60;  // each lists 2000 refusals
constexpr int64_t kRecentDays = 7;

bool is_requeue(const JobControl& control) {
  return control.action == JobAction::kRequeue || control.action == JobAction::kRequeueHold;
}

// A listing shows only the first few ranges of a record's indices.
int complete_indices(xcecli_ctx_t ctx, Job* record) {
  if (record->tasks == 1 || task_indices_of(*record).size() == record->tasks) return 0;
  JobFilter filter;
  filter.array_id = record->array_id;
  filter.after_id = record->id - 1;
  filter.limit = 1;
  filter.full = true;
  JobPage page;
  if (const int rc = jobs(ctx, filter, &page); rc < 0) return rc;
  if (page.jobs.empty() || page.jobs[0].id != record->id || page.jobs[0].tasks != record->tasks) {
    return refuse(-E_XCE_STALE, code::kPreconditionFailed());
  }
  *record = std::move(page.jobs[0]);
  return 0;
}

int append_listed(xcecli_ctx_t ctx, decltype(&jobs) list, JobFilter filter, std::vector<Job>* out) {
  filter.descending = false;
  if (filter.ids.empty()) filter.steps = Steps::kNone;
  size_t tasks = 0;
  do {
    JobPage page;
    if (const int rc = list(ctx, filter, &page, false); rc < 0) return rc;
    for (Job& record : page.jobs) {
      if (const int rc = complete_indices(ctx, &record); rc < 0) return rc;
      tasks += record.tasks;
      out->push_back(std::move(record));
    }
    if (tasks > kMaxSearchedJobs) {
      return refuse(-E_XCE_INVALID, code::kRequeueSearchTooLarge(kMaxSearchedJobs));
    }
    filter.after_id = page.next_after_id;
  } while (filter.after_id != 0);
  return 0;
}

// The unfinished jobs first, so that one which ends meanwhile is not missed.
int append_all(xcecli_ctx_t ctx, JobFilter filter, JobId ended_after_id, std::vector<Job>* out) {
  const uint32_t states = filter.states == 0 ? kAliveStates | kEndedStates : filter.states;
  filter.states = states & kAliveStates;
  if (const int rc = filter.states == 0 ? 0 : append_listed(ctx, jobs, filter, out); rc < 0) {
    return rc;
  }
  filter.states = states & kEndedStates;
  filter.after_id = ended_after_id;
  return filter.states == 0 ? 0 : append_listed(ctx, history, filter, out);
}

// A loose filter must not start the failures of past months.
int search_jobs(xcecli_ctx_t ctx, JobFilter filter, const Causes& causes, std::vector<Job>* out) {
  if (filter.states == 0) filter.states = kAliveStates;
  if (const int rc = append_all(ctx, filter, 0, out); rc < 0) return rc;
  const int64_t old_ms = absl::ToUnixMillis(absl::Now() - absl::Hours(24 * kRecentDays));
  const auto old = std::find_if(out->begin(), out->end(), [&](const Job& job) {
    return is_ended(job.state) && job.end_ms < old_ms && has_cause(job, causes);
  });
  if (old == out->end() || !filter.tags.empty() || filter.submitted_since_ms != 0) return 0;
  return refuse(-E_XCE_INVALID, code::kRequeueSelectionTooOld(old->id, kRecentDays));
}

int read_dependents(xcecli_ctx_t ctx, const std::vector<Job>& selected, std::vector<Job>* out) {
  std::set<std::string> users;
  JobId first = UINT64_MAX;
  for (const Job& job : selected) {
    users.insert(job.spec.user);
    first = std::min(first, job.id);
  }
  JobFilter filter;
  filter.dependent = true;
  for (const std::string& user : users) {
    filter.user = user;
    if (const int rc = append_all(ctx, filter, first, out); rc < 0) return rc;
  }
  return 0;
}

int read_preview(xcecli_ctx_t ctx, ChangePlan* plan) {
  plan->control.precondition = 1;
  const int rc = read(
      ctx,
      [plan](wire::Op::Builder to) { wire::write_control(plan->control, to.initJobPreview()); },
      [plan](wire::Reply::Reader reply) {
        if (!reply.getBody().isPreview()) return kWrongAnswer;
        plan->preview = wire::read<ChangePreview>(reply.getBody().getPreview());
        return 0;
      });
  plan->control.precondition = plan->preview.digest;
  return rc;
}

// `rc` gets the result of each read.
requeue::ReadJobs job_reader(xcecli_ctx_t ctx, int* rc) {
  return [ctx, rc](const JobFilter& filter) -> absl::StatusOr<std::vector<Job>> {
    std::vector<Job> found;
    *rc = append_listed(ctx, jobs, filter, &found);
    if (*rc < 0) return absl::UnavailableError("see last_failure()");
    return found;
  };
}

// The jobs among whose scripts a new one may belong.
int read_pipeline(xcecli_ctx_t ctx, const JobsChange& change, const std::vector<Job>& selected,
                  std::vector<Job>* out) {
  if (change.control.script.empty()) return 0;
  *out = selected;
  JobFilter filter;
  filter.tags = change.filter.tags;
  filter.user = change.filter.user;
  return filter.tags.empty() ? 0 : append_all(ctx, filter, 0, out);
}

CodedText limit_changes_to_stage(const JobsChange& change, const requeue::UnitFinder& finder,
                                 const std::vector<Job>& pipeline, JobControl* control,
                                 std::set<JobId>* others) {
  requeue::Selection selection;
  for (const JobId id : control->ids) selection.emplace(id, &finder.record_of(id).spec);
  return requeue::limit_to_stage(selection, change.script_path, pipeline, control, others);
}

// `is_outdated`: a job has ended or started again since it was selected.
void finish_requeue_plan(const requeue::Unit& unit, ChangePlan* plan, bool* is_outdated) {
  std::vector<JobEffect> effects = unit.left_out;
  uint64_t repeated = 0;
  for (JobEffect& one : plan->preview.effects) {
    if (one.effect == xce::Effect::kRepeated) repeated += one.tasks;
    if (one.effect != xce::Effect::kUnchanged || !one.downstream) effects.push_back(std::move(one));
  }
  *is_outdated = plan->preview.omitted == 0 && repeated != unit.finished;
  plan->preview.effects = std::move(effects);
  if (unit.without_environment != 0) {
    plan->notices.push_back(code::kRequeueUsesOwnEnvironment(unit.without_environment));
  }
}

int plan_requeue(xcecli_ctx_t ctx, const JobsChange& change, ChangePlan* plan, bool* is_outdated) {
  std::vector<Job> selected;
  std::vector<Job> dependents;
  std::vector<Job> pipeline;
  const bool by_filter = change.ids.empty() && change.arrays.empty();
  int rc = selected_jobs(ctx, change, &selected);
  if (rc >= 0 && change.with_downstream) rc = read_dependents(ctx, selected, &dependents);
  if (rc >= 0 && by_filter) rc = read_pipeline(ctx, change, selected, &pipeline);
  if (rc < 0) return rc;
  requeue::UnitFinder finder(selected, dependents, job_reader(ctx, &rc));
  CodedText first_refusal;
  for (int previews = 0; previews < kMaxPreviews; ++previews) {
    const absl::StatusOr<requeue::Unit> unit = finder.find(by_filter);
    if (!unit.ok()) return rc;
    plan->control.ids = unit->selected;
    plan->control.downstream = unit->downstream;
    std::set<JobId> of_other_stages;
    const CodedText unclear = by_filter ? limit_changes_to_stage(change, finder, pipeline,
                                                                 &plan->control, &of_other_stages)
                                        : CodedText();
    // Once the script's own stage is refused, that is the cause.
    if (!unclear.empty()) {
      return refuse(-E_XCE_INVALID, first_refusal.empty() ? unclear : first_refusal);
    }
    // The log should not hold an environment that nothing needs.
    plan->control.environment =
        unit->without_environment != 0 ? change.control.environment : std::vector<std::string>();
    if (rc = read_preview(ctx, plan); rc < 0) return rc;
    bool has_refusal = false;
    for (JobEffect& one : plan->preview.effects) {
      if (of_other_stages.count(one.job) != 0) one.downstream = false;
      if (one.effect != xce::Effect::kRefused) continue;
      finder.exclude(one);
      if (first_refusal.empty() && !one.downstream) first_refusal = one.message;
      has_refusal = true;
    }
    if (has_refusal) continue;
    finish_requeue_plan(*unit, plan, is_outdated);
    return 0;
  }
  return refuse(-E_XCE_STALE, code::kPreconditionFailed());
}

// A control names either jobs or whole arrays, and among arrays a job outside any stands for itself.
int plan_control(xcecli_ctx_t ctx, const JobsChange& change, ChangePlan* plan) {
  JobControl& control = plan->control;
  control.ids = change.ids;
  control.ids.insert(control.ids.end(), change.arrays.begin(), change.arrays.end());
  control.whole_array = change.ids.empty() || !change.arrays.empty();
  const bool is_narrowed = change.filter.states != 0 || !change.causes.empty() ||
                           (!control.ids.empty() && !change.filter.tags.empty());
  if (is_narrowed) return refuse(-EINVAL, code::kChangeCannotNarrow());
  if (control.whole_array && change.arrays.size() != control.ids.size()) {
    JobFilter named;
    named.ids = change.ids;
    std::vector<Job> found;
    if (const int rc = append_listed(ctx, jobs, named, &found); rc < 0) return rc;
    const auto is_task = [](const Job& job) { return job.array_id != 0; };
    if (std::any_of(found.begin(), found.end(), is_task)) {
      return refuse(-EINVAL, code::kChangeMixesTasksAndArrays());
    }
  } else if (control.ids.empty()) {
    std::vector<Job> found;
    if (const int rc = search_jobs(ctx, change.filter, {}, &found); rc < 0) return rc;
    std::set<JobId> wholes;
    for (const Job& job : found) wholes.insert(job.array_id != 0 ? job.array_id : job.id);
    control.ids.assign(wholes.begin(), wholes.end());
  }
  return read_preview(ctx, plan);
}

// Of what the caller has asked for, which stays the same when the jobs change.
uint64_t hash_of_change(const JobsChange& change) {
  JobControl control = change.control;
  control.ids = change.ids;
  control.downstream = change.arrays;
  control.environment.clear();
  capnp::MallocMessageBuilder asked;
  wire::write_control(control, asked.initRoot<wire::JobCtrl>());
  JobFilter filter = change.filter;
  filter.submitted_since_ms = filter.submitted_until_ms = 0;  // which may be relative to now
  capnp::MallocMessageBuilder narrowed;
  wire::write_fields(filter, narrowed.initRoot<wire::JobFilter>());
  return fnv1a(absl::StrCat(canonical_hash(asked.getRoot<wire::JobCtrl>().asReader()), " ",
                            canonical_hash(narrowed.getRoot<wire::JobFilter>().asReader()), " ",
                            absl::StrJoin(change.causes, ","), " ", change.with_downstream));
}

// `has_op_id`: the caller had attached an operation ID, which this has used up.
int send_plan(xcecli_ctx_t ctx, const JobsChange& change, const ChangePlan& plan, Result* result,
              bool* has_op_id) {
  JobControl control = plan.control;
  // The plan's own digest protects a requeue's selection, and lets an empty selection succeed.
  // Any other change must not fail merely because a task has started since it was planned.
  const bool needs_digest = is_requeue(control) || control.ids.empty();
  if (change.control.precondition != 0 || !needs_digest) {
    control.precondition = change.control.precondition;
  }
  Operation op;
  op.category = Category::kWrite;
  op.hash = hash_of_change(change);
  op.encode = [&control](wire::Op::Builder to) { wire::write_control(control, to.initJobCtrl()); };
  op.accept = guarded([result](wire::Reply::Reader reply) {
    if (!reply.getBody().isAffected()) return kWrongAnswer;
    result->message = wire::read_coded_text(reply.getMessage(), reply.getMessageCode());
    result->count = reply.getBody().getAffected();
    return static_cast<int>(result->count);
  });
  const int rc = ctx->run(&op);
  *has_op_id = op.chosen.has_value();
  return rc;
}

}  // namespace

int selected_jobs(xcecli_ctx_t ctx, const JobsChange& change, std::vector<Job>* out) {
  JobFilter filter = change.filter;
  if (filter.states == 0 && !change.causes.empty()) filter.states = kEndedStates;
  std::vector<Job> found;
  if (change.ids.empty() && change.arrays.empty()) {
    if (filter.states == 0 && !filter.tags.empty()) filter.states = kAliveStates | kEndedStates;
    if (const int rc = search_jobs(ctx, filter, change.causes, &found); rc < 0) return rc;
  }
  for (const JobId array : change.arrays) {
    filter.array_id = array;
    if (const int rc = append_listed(ctx, jobs, filter, &found); rc < 0) return rc;
  }
  filter.array_id = 0;
  // Only a job that is named deserves the refusal that it waits already.
  if (change.control.action == JobAction::kRequeue) {
    found.erase(std::remove_if(found.begin(), found.end(),
                               [](const Job& job) { return is_waiting(job.state); }),
                found.end());
  }
  for (size_t at = 0; at < change.ids.size(); at += kNamedPerFilter) {
    const JobId* const ids = change.ids.data();
    filter.ids.assign(ids + at, ids + std::min(at + kNamedPerFilter, change.ids.size()));
    if (const int rc = append_listed(ctx, jobs, filter, &found); rc < 0) return rc;
  }
  for (Job& job : found) {
    if (has_cause(job, change.causes)) out->push_back(std::move(job));
  }
  return 0;
}

int drop_replaced_jobs(xcecli_ctx_t ctx, std::vector<Job>* records) {
  int rc = 0;
  requeue::Ancestry ancestry(job_reader(ctx, &rc));
  std::vector<Job> kept;
  for (const Job& job : *records) {
    const absl::StatusOr<JobId> parent = is_ended(job.state) ? ancestry.replacer_of(job, {}) : 0;
    if (!parent.ok()) return rc;
    if (*parent == 0) kept.push_back(job);
  }
  *records = std::move(kept);
  return 0;
}

int plan_change(xcecli_ctx_t ctx, const JobsChange& change, ChangePlan* out) {
  for (int plans = 0; plans < kMaxPlans; ++plans) {
    *out = {change.control, {}, {}};
    if (!is_requeue(change.control)) return plan_control(ctx, change, out);
    bool is_outdated = false;
    const int rc = plan_requeue(ctx, change, out, &is_outdated);
    if (rc < 0 || !is_outdated) return rc;
  }
  return refuse(-E_XCE_STALE, code::kPreconditionFailed());
}

int change_jobs(xcecli_ctx_t ctx, const JobsChange& change, ChangePlan* plan, Result* result) {
  for (int plans = 1;; ++plans) {
    int rc = plan_change(ctx, change, plan);
    bool has_op_id = false;
    if (rc >= 0) rc = send_plan(ctx, change, *plan, result, &has_op_id);
    if (rc >= 0 || has_op_id || change.control.precondition != 0 || plans == kMaxPlans ||
        !last_failure(rc).is(code::kPreconditionFailed)) {
      return rc;
    }
  }
}

}  // namespace xce::client
