#include "cli/commands/jobs/archived_jobs.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/base/status_macros.h"
#include "frontend/launch/tasks.h"
#include "frontend/session/caller.h"
#include "frontend/session/terminal.h"
#include "frontend/text/labels.h"
#include "model/failures/failures.h"
#include "model/text/words.h"
#include "submission/inheritance/inheritance.h"

namespace xce::cli {
namespace {

constexpr size_t kNamedArchivedJobs = 5;
constexpr size_t kNamedArchivedRanges = 10;

// A job, or tasks of one array that request the same.
struct ArchivedPart {
  Job first;
  std::vector<uint32_t> indices;
  std::vector<JobId> ids;
  uint32_t tasks = 0;

  std::string text() const {
    if (first.array_id == 0) return absl::StrCat(first.id);
    return absl::StrCat(first.array_id, "[", indices_text(indices, tasks, kNamedArchivedRanges),
                        "]");
  }
};

std::vector<ArchivedPart> archived_parts(const std::vector<Job>& records) {
  std::map<std::pair<JobId, uint64_t>, ArchivedPart> parts;
  for (const Job& record : records) {
    const JobId id = record.array_id != 0 ? record.array_id : record.id;
    JobSpec request = record.spec;
    JobOptions options = request.options;
    options.begin_ms = 0;  // differs after a delayed retry
    request.options = std::move(options);
    ArchivedPart& part = parts[{id, client::body_hash(request)}];
    if (part.tasks == 0) part.first = record;
    part.tasks += record.tasks;
    for (uint32_t i = 0; i < record.tasks; ++i) part.ids.push_back(record.id + i);
    for (const uint32_t index : task_indices_of(record)) part.indices.push_back(index);
  }
  std::vector<ArchivedPart> all;
  for (auto& [key, part] : parts) {
    std::sort(part.indices.begin(), part.indices.end());
    all.push_back(std::move(part));
  }
  return all;
}

JobSpec copy_of(JobSpec spec, const JobControl& control) {
  JobOptions options = spec.options;
  const JobSpec& to = control.modify;
  const auto changes = [&control](JobChange change) {
    return (control.modify_mask & bit_of(change)) != 0;
  };
  if (changes(JobChange::memory_mb) || changes(JobChange::memory_per_cpu_mb)) {
    spec.memory_mb = to.memory_mb;
    options.memory_per_cpu_mb = to.options->memory_per_cpu_mb;
    options.all_memory = false;
    options.memory_per_gpu_mb = 0;
  }
  if (changes(JobChange::time_limit_s)) spec.time_limit_s = to.time_limit_s;
  if (changes(JobChange::cpus)) {
    spec.cpus = to.cpus;
    options.cpus_per_gpu = 0;
  }
  spec.hold = control.action == JobAction::kRequeueHold;
  spec.body_hash = 0;
  options.admin_comment.clear();
  options.append = true;  // like a later attempt
  spec.options = std::move(options);
  return spec;
}

// The copies that one command has made, by the ID of each original job, task and array.
using Copies = std::map<JobId, std::set<JobId>>;

// A copy waits for the copies of its prerequisites. It waits for the others unless they were met.
std::vector<Dependency> dependencies_of_copy(const Job& original, const Copies& copies) {
  std::vector<Dependency> kept;
  for (const Dependency& dependency : original.spec.dependencies) {
    if (const auto found = copies.find(dependency.job); found != copies.end()) {
      for (const JobId copy : found->second)
        kept.push_back({dependency.kind, copy, dependency.delay_s, /*one_task=*/false});
    } else if (original.starts == 0 || dependency.kind == DependencyKind::kSingleton) {
      kept.push_back(dependency);
    }
  }
  return kept;
}

// A user's submission is always their own, so a copy would run the owner's script or environment
// with the caller's rights. A daemon's certificate names no user, and its copies keep their owner.
absl::Status check_caller_owns(Session& session, const std::vector<Job>& jobs) {
  ASSIGN_OR_RETURN(const AccessInfo access, read_access(session));
  const std::string& caller = access.viewer.user;
  const auto other = std::find_if(jobs.begin(), jobs.end(),
                                  [&](const Job& job) { return job.spec.user != caller; });
  if (caller.empty() || other == jobs.end()) return absl::OkStatus();
  return absl::PermissionDeniedError(
      absl::StrCat("job ", id_of(*other), " belongs to ", printable(other->spec.user),
                   ", but a copy would run as you; run this as its owner"));
}

absl::StatusOr<JobId> resubmit_part(Session& session, const ArchivedPart& part,
                                    const JobControl& control, const std::string& key,
                                    const NewScript* script, const Copies& copies) {
  const std::string what = "cannot resubmit job " + part.text();
  const JobOptions& options = part.first.spec.options;
  if (options.never_again || !options.calendar.empty() || options.launch == Launch::kHold) {
    return absl::FailedPreconditionError(what + ": it is not a job that can be requeued");
  }
  if (part.indices.size() != part.tasks) {
    return absl::FailedPreconditionError(what + ": too many ranges of indices; name the tasks");
  }
  ASSIGN_OR_RETURN(const Job whole, read_job(session, part.first.id));
  if (whole.deleted == DeletedPart::kBody) {
    return absl::FailedPreconditionError(
        what + ": the history has deleted its script and arguments; submit a new job");
  }
  JobSpec spec = copy_of(whole.spec, control);
  spec.dependencies = dependencies_of_copy(whole, copies);
  if (whole.deleted == DeletedPart::kEnvironment) {
    ASSIGN_OR_RETURN(const Inheritance own, own_inheritance());
    inherit(own, &spec);
  }
  if (script != nullptr) RETURN_IF_ERROR(replace_script(*script, part.text(), &spec));
  if (whole.array_id != 0) spec.array = part.indices;
  spec.submit_key = key.empty() ? "" : absl::StrCat(key, "/", part.first.id);
  Result result;
  const absl::Status status = session.write(what, spec, &result).status();
  if (status.ok()) return result.job;
  xce_error_t last{};
  xcecli_last_error(&last);
  if (absl::IsAlreadyExists(status) && last.job != 0) return last.job;
  return status;
}

}  // namespace

absl::StatusOr<std::vector<Job>> take_archived(Session& session, std::vector<Job>* records) {
  std::map<std::string, std::set<JobId>> ended;  // by user
  for (const Job& record : *records) {
    if (is_ended(record.state)) ended[record.spec.user].insert(record.id);
  }
  std::set<JobId> archived_ids;
  for (auto& [user, ids] : ended) {
    JobFilter kept;  // without IDs, a listing leaves the history out
    kept.user = user;
    kept.after_id = *ids.begin() - 1;
    // Its first job may be part of a larger record.
    for (const Job& record : *records) {
      if (record.id == *ids.begin() && record.array_id != 0) kept.after_id = record.array_id - 1;
    }
    RETURN_IF_ERROR(session.all_jobs(kept, [&ids = ids](const Job& record) {
      ids.erase(ids.lower_bound(record.id), ids.lower_bound(record.id + record.tasks));
      return !ids.empty() && record.id < *ids.rbegin();
    }));
    archived_ids.merge(ids);
  }
  const auto first = std::stable_partition(records->begin(), records->end(), [&](const Job& job) {
    return archived_ids.count(job.id) == 0;
  });
  std::vector<Job> archived(first, records->end());
  records->erase(first, records->end());
  return archived;
}

std::string archived_words(const std::vector<Job>& archived) {
  std::vector<std::string> names;
  uint64_t jobs = 0;
  for (const ArchivedPart& part : archived_parts(archived)) {
    jobs += part.tasks;
    if (names.size() <= kNamedArchivedJobs) {
      names.push_back(names.size() < kNamedArchivedJobs ? part.text() : "...");
    }
  }
  return absl::StrCat(count_words(jobs, "archived job", "archived jobs"), " (",
                      absl::StrJoin(names, ", "), ")");
}

absl::Status resubmit(Session& session, const std::vector<Job>& archived, const JobControl& control,
                      const std::string& key, std::vector<Resubmission>* made,
                      const NewScript* script) {
  RETURN_IF_ERROR(check_caller_owns(session, archived));
  Copies copies;
  for (const ArchivedPart& part : archived_parts(archived)) {
    ASSIGN_OR_RETURN(const JobId id, resubmit_part(session, part, control, key, script, copies));
    for (const JobId original : part.ids) copies[original].insert(id);
    if (part.first.array_id != 0) copies[part.first.array_id].insert(id);
    made->push_back({id, part.text()});
  }
  return absl::OkStatus();
}

}  // namespace xce::cli
