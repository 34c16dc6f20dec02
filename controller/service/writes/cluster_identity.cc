#include "controller/service/writes/cluster_identity.h"

#include <algorithm>
#include <string>
#include <variant>

#include "absl/strings/str_cat.h"
#include "controller/state/restore.h"
#include "model/codes/jobs.h"
#include "model/codes/restores.h"
#include "model/codes/site.h"

namespace xce::service {
namespace {

constexpr char kForeignWorkerRemedy[] =
    "if these controllers have lost data, stop them, then start them with their current data or "
    "restore a backup. Otherwise, or to give up the worker's jobs, remove the file cluster_id in "
    "its "
    "data directory";

std::string foreign_worker_key(ConnId conn) { return absl::StrCat("foreign-worker/", conn); }

// Whether the operation is a step, a checkpoint or a progress report of this job.
bool is_for_attempt_of(const Op& op, JobId job) {
  if (const auto* const spec = std::get_if<JobSpec>(&op))
    return spec->step && spec->step->job == job;
  const auto* const control = std::get_if<JobControl>(&op);
  return control != nullptr && control->ids.size() == 1 && control->ids.front() == job &&
         (control->action == JobAction::kCheckpoint || control->action == JobAction::kProgress);
}

// Whether an attempt of another cluster would be taken for the one that has the same job ID and
// number here. Only a restored attempt can have started under another cluster ID, and only under
// that of a cluster which led to this one.
bool is_foreign_attempt(const state::State& state, const Request& request, uint64_t cluster_id) {
  if (!is_for_attempt_of(std::get<Op>(request.what), request.origin_job) ||
      request.origin_cluster_id == 0 || request.origin_cluster_id == cluster_id)
    return false;
  // A restore before 0.6 did not mark its attempts.
  if (state.lineage().restored_ms == 0 && state.applied() >= state::kRestoreIndexes) return false;
  const Job* const job = state.job(request.origin_job);
  return job != nullptr && (job->attempts->restored_ms == 0 ||
                            !state.lineage().may_descend_from(request.origin_cluster_id));
}

}  // namespace

uint64_t public_cluster_id(const state::State& state, const consensus::Replica& replica) {
  if (state.lineage().cluster_id != 0) return state.lineage().cluster_id;
  // A cluster that was restored, or founded before 0.6, has the ID of its data directories.
  if (state.applied() != 0) return replica.cluster_id();
  const consensus::RoleInfo role = replica.role();
  return role.role == consensus::NodeRole::kLeader && role.ready ? replica.founding_id() : 0;
}

uint64_t cluster_id_to_propose(const state::State& state, const consensus::Replica& replica) {
  return state.lineage().cluster_id != 0 ? 0 : public_cluster_id(state, replica);
}

CodedText foreign_write_refusal(const state::State& state, const consensus::Replica& replica,
                                const TermJoins& term_joins, const Request& request,
                                Alarms* alarms) {
  const auto* const join = std::get_if<Join>(&std::get<Op>(request.what));
  if (join == nullptr) {
    if (request.origin_job != 0 &&
        is_foreign_attempt(state, request, public_cluster_id(state, replica)))
      return code::kOriginAttemptGivenUp(request.origin_attempt, request.origin_job);
    // It was first sent to a cluster with a longer log, which may have applied it.
    const bool is_from_elsewhere = request.resent && request.op_seq != 0 &&
                                   request.session_start_index > replica.log().last_index &&
                                   request.session_start_index > state.applied();
    return is_from_elsewhere ? code::kSessionExpired() : CodedText();
  }
  if (join->cluster_id == 0 || request.who->role != Role::kWorker) return {};
  CodedText refusal;
  if (join->cluster_id != public_cluster_id(state, replica))
    refusal = code::kWorkerOfOtherCluster(request.who->name);
  else if (join->seen_index > std::max(state.applied(), replica.log().applied) ||
           term_joins.has_seen_other_log(*join))
    refusal = code::kWorkerKnowsNewerState(request.who->name);
  if (refusal.empty())
    forget_foreign_worker(request.conn, alarms);
  else
    alarms->raise(foreign_worker_key(request.conn), refusal, kForeignWorkerRemedy);
  return refusal;
}

void drop_cluster_claim(Join* join) { join->cluster_id = join->seen_index = 0; }

void forget_foreign_worker(ConnId conn, Alarms* alarms) { alarms->clear(foreign_worker_key(conn)); }

}  // namespace xce::service
