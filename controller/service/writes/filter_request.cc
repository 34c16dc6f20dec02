#include "controller/service/writes/filter_request.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "controller/state/operations/commands/control.h"
#include "controller/state/operations/jobs/admission/queue_memory.h"
#include "model/types/size.h"
#include "model/wire/codec.h"

namespace xce::service {
namespace {

bool is_requeue(const JobControl& control) {
  return control.action == JobAction::kRequeue || control.action == JobAction::kRequeueHold;
}

void add_defaults(const state::State& state, JobSpec* spec) {
  if (spec->account.empty()) spec->account = state.default_account(spec->user);
  if (spec->queue.empty() && !spec->options->queues.empty()) spec->queue = spec->options->queues[0];
  for (const auto& [name, queue] : state.queues())
    if (queue.is_default && spec->queue.empty()) spec->queue = name;
  // Retries raise the queue's default memory too, so the filter must see it.
  const auto queue = state.queues().find(spec->queue);
  if (spec->recovery->retry_memory_percent != 0 && queue != state.queues().end())
    state::add_default_memory(queue->second, *spec);
}

// Collects the distinct jobs that a requeue may run again. That includes jobs that are waiting now,
// because they can end before the request is applied. For a modification, collects only those whose
// retries have a memory limit.
class JobsToJudge {
 public:
  JobsToJudge(const state::State& state, Request* request, bool modifies)
      : state_(state), request_(*request), modifies_(modifies) {}

  // These return false if there are too many jobs.
  bool add(JobId id, bool whole_array) {
    const Job* const job = state_.job(id);
    if (job != nullptr && job == std::exchange(last_, job)) return true;
    if (!whole_array || (job != nullptr && job->array_id == 0)) return !job || add_record(*job);
    return add_array(job != nullptr ? job->array_id : array_behind(id));
  }

  bool add_archived(const std::vector<Job>& records) {
    std::shared_ptr<const JobBody> body;
    return std::all_of(records.begin(), records.end(), [&](Job job) {
      if (job.spec.body != nullptr) body = job.spec.body;
      job.spec.body = body;
      return job.deleted == DeletedPart::kBody || add_record(job);
    });
  }

 private:
  // The array of a task that has been archived, if some of its later tasks have not; otherwise 0.
  JobId array_behind(JobId id) const {
    JobFilter filter;
    filter.after_id = id;
    const auto next = state_.jobs(filter, 1).jobs;
    return !next.empty() && next.front()->array_id <= id ? next.front()->array_id : 0;
  }

  bool add_array(JobId array) {
    constexpr size_t kPageRows = 1000;
    if (array == 0 || !arrays_.insert(array).second) return true;
    JobFilter filter;
    filter.array_id = array;
    do {
      const state::State::JobPage page = state_.jobs(filter, kPageRows);
      for (const Job* const job : page.jobs)
        if (!add_record(*job)) return false;
      filter.after_id = page.next_after_id;
    } while (filter.after_id != 0);
    return true;
  }

  bool add_record(const Job& job) {
    const Identity& who = *request_.who;
    if (job.spec.step || (who.user != job.spec.user && !state_.may_control(who, job.spec)))
      return true;
    if (modifies_ && job.spec.recovery->retry_memory_limit_mb == 0) return true;
    const JobControl& control = std::get<JobControl>(std::get<Op>(request_.what));
    Job request_alone;
    request_alone.id = job.array_id != 0 ? job.array_id : job.id;
    request_alone.spec = job.spec;
    request_alone.attempt = state::is_selected(control, job);  // only these get the changes
    request_alone.spec.body = nullptr;                         // the same for all tasks
    if (!seen_.insert(wire::encode_job(request_alone)).second) return true;
    request_.filter_jobs.push_back(job);
    request_.bytes += encoded_bytes(job, /*full=*/false);  // the filter's queue is bounded by these
    return request_.filter_jobs.size() <= kMaxFilteredJobs;
  }

  const state::State& state_;
  Request& request_;
  const bool modifies_;
  const Job* last_ = nullptr;
  std::set<JobId> arrays_;
  std::set<std::string> seen_;
};

}  // namespace

bool needs_filter(const Op& op) {
  if (const auto* const spec = std::get_if<JobSpec>(&op)) return spec->step == nullptr;
  const auto* const control = std::get_if<JobControl>(&op);
  return control != nullptr && (control->action == JobAction::kModify || is_requeue(*control));
}

bool prepare_for_filter(const state::State& state, Request* request) {
  Op& op = std::get<Op>(request->what);
  auto* const spec = std::get_if<JobSpec>(&op);
  if (spec != nullptr) {
    if (spec->options->defines_service) {  // the filter sees the job as its replicas will be
      JobOptions options = spec->options;
      options.service = spec->name;
      spec->options = std::move(options);
    }
    add_defaults(state, spec);
    if (spec->recovery->retry_memory_percent == 0) return true;  // as with most jobs
  }
  for (const auto& [name, host] : state.hosts())
    request->largest_memory_mb = std::max(request->largest_memory_mb, host.attrs.memory_mb);
  if (spec != nullptr) return true;
  JobControl& control = std::get<JobControl>(op);
  if (state::is_unit_requeue(control)) std::sort(control.ids.begin(), control.ids.end());
  if (!is_requeue(control) && !state::renews_retry_limit(control)) return true;
  JobsToJudge jobs(state, request, /*modifies=*/!is_requeue(control));
  const auto add = [&](JobId id) { return jobs.add(id, control.whole_array); };
  return std::all_of(control.ids.begin(), control.ids.end(), add) &&
         std::all_of(control.downstream.begin(), control.downstream.end(), add) &&
         jobs.add_archived(control.archived);
}

}  // namespace xce::service
