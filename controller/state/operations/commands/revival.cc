// The job's old record stays in the history until the job is archived again. Queries show the
// current job instead.
#include "controller/state/operations/commands/revival.h"

#include <iterator>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "controller/state/operations/commands/control_request.h"
#include "model/codes/requeues.h"
#include "model/text/given_variables.h"
#include "model/text/variable_list.h"
#include "model/types/size.h"
#include "submission/inheritance/named_variables.h"

namespace xce::state {
namespace {

constexpr size_t kMaxRestoredBytes = size_t{64} << 20;  // with a copy of the environment per script

// The caller's variables, then what the history has kept. A variable that the job was given is
// never taken from the caller's environment, and one that it names only if it has the same value.
CodedText restore_environment(const JobControl& control, Job* job) {
  const JobBody& kept = *job->spec.body;
  const cli::VariableList given_again(control.variables);
  cli::VariableList all(control.environment);
  std::set<std::string> needed = cli::given_variables(kept.env.list());
  for (const std::string& entry : kept.env.list()) {
    if (!absl::StartsWith(entry, kNamedVariables)) {
      all.put(entry);
      continue;
    }
    const std::vector<std::string> changed = changed_variables(entry, control.environment);
    needed.insert(changed.begin(), changed.end());
  }
  for (const std::string& name : needed) {
    const std::string* const entry = given_again.find(name);
    if (entry == nullptr) {
      return code::kRequeueVariableDeleted(controls::label(controls::all_of(*job)), name);
    }
    all.put(*entry);
  }
  job->spec.body =
      std::make_shared<const JobBody>(JobBody{kept.script, kept.args, std::move(all).take()});
  return {};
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
  std::shared_ptr<const JobBody> body;
  std::shared_ptr<const JobBody> restored;  // `body` with an environment
  size_t restored_bytes = 0;
  for (const Job& archived : control.archived) {
    tables.count_progress();
    const JobBody* const own = archived.spec.body.get();
    if (own != nullptr && !(own->script.empty() && own->args.empty())) {
      body = archived.spec.body;
      restored = nullptr;
    }
    if (archived.spec.step || !is_ended(archived.state) || overlaps_state(tables.jobs, archived) ||
        archived.id + archived.tasks > tables.jobs.next_id()) {
      continue;
    }
    Record record{archived, {}};
    Job& job = record.job;
    job.spec.body = body;
    const std::string label = controls::label(controls::all_of(job));
    if (body == nullptr || job.deleted == DeletedPart::kBody) {
      record.obstacle = code::kRequeueBodyDeleted(label);
    } else if (job.deleted == DeletedPart::kEnvironment && who.user != job.spec.user) {
      record.obstacle = code::kRequeueEnvironmentDeleted(label, job.spec.user);
    } else if (job.deleted == DeletedPart::kEnvironment && restored != nullptr) {
      job.spec.body = restored;
    } else if (job.deleted == DeletedPart::kEnvironment && restored_bytes > kMaxRestoredBytes) {
      record.obstacle = code::kRequeueArchiveTooLarge(kMaxRestoredBytes);
    } else if (job.deleted == DeletedPart::kEnvironment) {
      record.obstacle = restore_environment(control, &job);
      if (record.obstacle.empty()) restored = job.spec.body;
      restored_bytes += encoded_bytes(*job.spec.body);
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
    changed.env = cli::with_given_variables(body.env.list(), control.variables);
  }
  return std::make_shared<const JobBody>(std::move(changed));
}

}  // namespace xce::state
