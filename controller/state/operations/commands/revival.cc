// The job's old record stays in the history until the job is archived again. Queries show the
// current job instead.
#include "controller/state/operations/commands/revival.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "controller/state/operations/commands/control_request.h"
#include "model/codes/requeues.h"
#include "model/requeue/archived_bodies.h"
#include "model/requeue/secrets.h"
#include "model/text/variable_list.h"

namespace xce::state {
namespace {

// Gives the job the secrets that the history has deleted. Another user's never reach it.
CodedText restore_environment(const Identity& who, const JobControl& control, Job* job) {
  constexpr size_t kMaxNamesTold = 10;
  const JobBody& kept = *job->spec.body;
  const bool is_owner = who.user == job->spec.user;
  requeue::RestoredEnvironment restored =
      is_owner ? requeue::restore_secrets(kept.env, control.variables, control.environment)
               : requeue::restore_secrets(kept.env, {}, {});
  if (restored.missing.empty()) {
    job->spec.body =
        std::make_shared<const JobBody>(JobBody{kept.script, kept.args, std::move(restored.env)});
    return {};
  }
  const std::string label = controls::label(controls::all_of(*job));
  if (!is_owner) return code::kRequeueEnvironmentDeleted(label, job->spec.user);
  restored.missing.resize(std::min(restored.missing.size(), kMaxNamesTold));
  return code::kRequeueVariableDeleted(label, absl::StrJoin(restored.missing, ", "));
}

// What has happened to the finished jobs in the state since this one left it.
void catch_up(const Tables& tables, Job* job) {
  job->deleted = DeletedPart::kNothing;
  job->spec.submit_key.clear();  // which has expired, or soon will
  job->slurm_rules = true;       // see upgrade_0_8.h
  job->compatibility = Compatibility::kUnset;
  job->kept_meanings = 0;
  job->behind_others = false;
  if (tables.lineage.restored_ms > job->end_ms && job->restores == 0) job->restores = 1;
}

bool overlaps_state(const JobTable& jobs, const Job& job) {
  const auto next = jobs.all().lower_bound(job.id);
  return jobs.find(job.id) != nullptr ||
         (next != jobs.all().end() && next->first < job.id + job.tasks);
}

}  // namespace

ArchivedJobs::ArchivedJobs(const Tables& tables, const Identity& who, const JobControl& control) {
  // Jobs are archived in the order of their ends. If all that ended before the history was read
  // are gone, one of these may have run and left again since.
  const auto& ended = tables.jobs.ended();
  if (!ended.empty() && ended.begin()->first > control.archived_index) return;
  requeue::ArchivedBodies bodies;
  std::shared_ptr<const JobBody> body;
  std::shared_ptr<const JobBody> restored;  // `body` with its secrets
  std::string restored_for;                 // the owner
  for (const Job& archived : control.archived) {
    tables.count_progress();
    if (auto own = bodies.unpack(archived.spec.body); own != body) {
      body = std::move(own);
      restored = nullptr;
    }
    if (archived.spec.step || !is_ended(archived.state) || overlaps_state(tables.jobs, archived) ||
        archived.id + archived.tasks > tables.jobs.next_id()) {
      continue;
    }
    Record record{archived, {}};
    Job& job = record.job;
    job.spec.body = body;
    if (bodies.is_too_large()) {
      record.obstacle = code::kRequeueArchiveTooLarge(requeue::ArchivedBodies::kMaxBytes);
    } else if (body == nullptr || job.deleted == DeletedPart::kBody) {
      record.obstacle = code::kRequeueBodyDeleted(controls::label(controls::all_of(job)));
    } else if (job.deleted == DeletedPart::kEnvironment && restored != nullptr &&
               job.spec.user == restored_for) {
      job.spec.body = restored;
    } else if (job.deleted == DeletedPart::kEnvironment) {
      record.obstacle = restore_environment(who, control, &job);
      restored = record.obstacle.empty() ? job.spec.body : nullptr;
      restored_for = job.spec.user;
      bodies.count(job.spec.body->env);
    }
    catch_up(tables, &job);
    records_.emplace(archived.id, std::move(record));
  }
}

const ArchivedJobs::Record* ArchivedJobs::find(JobId id) const {
  const auto after = records_.upper_bound(id);
  if (after == records_.begin()) return nullptr;
  const Record& record = std::prev(after)->second;
  return record.job.stands_for(id) ? &record : nullptr;
}

Job& revive(ApplyContext& context, Job job) {
  job.spec.body = context.tables.interner.share(std::move(job.spec.body));
  job.modify_index = context.index;  // its place among the finished jobs
  Job& revived = context.tables.jobs.put_back(std::move(job));
  context.touch(revived);
  return revived;
}

bool changes_body(const JobControl& control) {
  return control.replaces_args || !control.script.empty() || !control.variables.empty();
}

std::shared_ptr<const JobBody> changed_body(const JobBody& body, const JobControl& control) {
  JobBody changed = body;
  if (!control.script.empty()) changed.script = control.script;
  if (control.replaces_args) {
    const bool appends =
        changed.script.empty() && !control.args.empty() && absl::StartsWith(control.args[0], "-");
    if (!appends) changed.args.clear();
    changed.args.insert(changed.args.end(), control.args.begin(), control.args.end());
  }
  if (!control.variables.empty()) {
    cli::VariableList all(body.env.list());
    for (const std::string& entry : control.variables) all.put(entry);
    changed.env = std::move(all).take();
  }
  return std::make_shared<const JobBody>(std::move(changed));
}

}  // namespace xce::state
