// The reply to a request such as a hold says only how many jobs changed, with one message. To
// report an error for each job, the commands send one request per job. For kills, and for more than
// 100 jobs, they send batches of 500 instead.
//
// `scontrol` and `scancel` must name each refused job even then. They put only jobs with the same
// state, owner and account into one batch. If part of a batch is refused, they resend the unchanged
// jobs one at a time. `scontrol requeue` and `release` also keep the jobs in order, so that a later
// job cannot start first.
#include "frontend/session/job_control.h"

#include <algorithm>
#include <csignal>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "frontend/session/job_records.h"
#include "frontend/text/labels.h"
#include "model/codes/coded_status.h"
#include "model/codes/rights.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

using ControlTargets = std::vector<const Resolved*>;

constexpr size_t kMaxSeparateRequests = 100;
constexpr size_t kJobsPerRequest = 500;  // the controllers' limit for changes of resources

std::vector<JobId> ids_of(const ControlTargets& targets) {
  std::vector<JobId> ids;
  ids.reserve(targets.size());
  for (const Resolved* target : targets) ids.push_back(target->id);
  return ids;
}

class JobController {
 public:
  JobController(Session* session, const ControlRequest& request)
      : session_(*session), request_(request), action_(request.control.action) {}

  ControlOutcome run(const std::vector<Resolved>& targets) {
    ControlTargets jobs;
    ControlTargets arrays;
    for (const Resolved& target : targets) {
      (target.array ? arrays : jobs).push_back(&target);
      if (target.array && request_.keeps_order)
        send_both(std::exchange(jobs, {}), std::exchange(arrays, {}));
    }
    send_both(jobs, arrays);
    if (!skipped_.empty()) {
      request_.on_error(*skipped_[0],
                        absl::UnavailableError(
                            absl::StrCat("did not try to ", request_.verb, " ", words_for(skipped_),
                                         ", because the controllers are unreachable")));
    }
    return std::move(outcome_);
  }

 private:
  bool kills() const {
    const JobControl& control = request_.control;
    return action_ == JobAction::kKill && control.signal_to == SignalTo::kAll &&
           (control.signal == 0 || control.signal == SIGKILL);
  }

  bool signals_steps() const { return request_.control.signal_to == SignalTo::kSteps; }

  // A job in a request of its own gets its own answer. Jobs are killed together, so that the end of
  // one does not start another.
  size_t batch_size(size_t jobs) const {
    if (!request_.op_key.empty()) return 1;
    return kills() || jobs > kMaxSeparateRequests ? kJobsPerRequest : 1;
  }

  // In a mixed batch, a job without steps to signal would look like a refusal.
  bool needs_alike_batches(size_t jobs) const {
    return batch_size(jobs) > 1 && !kills() && (request_.reports_each_refusal || signals_steps());
  }

  // The submit filter renews the memory limit of a job's retries only in a request for that job.
  bool needs_own_request(const Job& job) const {
    constexpr uint32_t kMemory =
        bit_of(JobChange::memory_mb) | bit_of(JobChange::memory_per_cpu_mb);
    return (request_.control.modify_mask & kMemory) != 0 &&
           job.spec.recovery->retry_memory_percent != 0;
  }

  void send_both(const ControlTargets& jobs, const ControlTargets& arrays) {
    if (needs_alike_batches(jobs.size()) && !unreachable_)
      send_alike(jobs);
    else
      send_all(jobs, batch_size(jobs.size()));
    for (const Resolved* array : arrays) send_array(*array);
  }

  void send_all(const ControlTargets& jobs, size_t size) {
    ControlTargets batch;
    for (const Resolved* job : jobs) {
      batch.push_back(job);
      if (batch.size() == size) send_batch(std::exchange(batch, {}));
    }
    if (!batch.empty()) send_batch(batch);
  }

  // Batches the jobs that agree in what decides most refusals: the state and the caller's rights.
  void send_alike(const ControlTargets& jobs) {
    using Kind = std::tuple<JobState, bool, std::string, std::string>;
    std::map<Kind, ControlTargets> groups;
    std::map<JobId, ControlTargets*> group_of;
    const absl::Status read =
        for_each_record(session_, ids_of(jobs), [&](JobId id, const Job& job) {
          if (needs_own_request(job)) return;
          modify_indices_[id] = job.modify_index;
          group_of[id] =
              &groups[{job.state, job.admin_suspend, job.spec.user, job.spec.account.get()}];
        });
    if (!read.ok()) return fail(*jobs[0], read);
    ControlTargets others;
    ControlTargets* last = &others;
    for (const Resolved* job : jobs) {
      const auto found = group_of.find(job->id);
      ControlTargets* const group = found == group_of.end() ? &others : found->second;
      if (request_.keeps_order && group != last)
        send_all(std::exchange(*last, {}), last == &others ? 1 : kJobsPerRequest);
      group->push_back(job);
      last = group;
    }
    // Waiting jobs come first. Otherwise one could start on the hosts that the control has freed.
    for (const auto& [kind, group] : groups) send_all(group, kJobsPerRequest);
    send_all(others, 1);
  }

  static std::string words_for(const ControlTargets& targets) {
    const std::string first = "job " + targets[0]->text;
    return targets.size() == 1 ? first : absl::StrCat(first, " and ", targets.size() - 1, " more");
  }

  absl::StatusOr<Result> send(const ControlTargets& targets) {
    const Resolved& first = *targets[0];
    JobControl control = request_.control;
    control.whole_array = first.array;
    control.ids = ids_of(targets);
    std::string key = request_.op_key;
    if (request_.key_is_per_job) absl::StrAppend(&key, "/", first.text, first.array ? "[]" : "");
    Result result;
    const auto write = [&](xcecli_ctx_t ctx) {
      xce_op_id_t id;
      if (!request_.op_key.empty() && xce_op_id_of_key(key.c_str(), &id) == 0) {
        xcecli_set_op_id(ctx, &id);
      }
      return client::write(ctx, control, &result);
    };
    RETURN_IF_ERROR(
        session_.call(absl::StrCat("cannot ", request_.verb, " ", words_for(targets)), write)
            .status());
    outcome_.changed += static_cast<int>(result.count);
    return result;
  }

  void fail(const Resolved& job, const absl::Status& error) {
    unreachable_ = unreachable_ || absl::IsUnavailable(error);
    request_.on_error(job, error);
  }

  void fail_partly(const Resolved& job, const std::string& all, const Result& result) {
    outcome_.refused_in_part = true;
    const std::string text = absl::StrCat("could ", request_.verb, " only ", result.count, " of ",
                                          all, ": ", printable(result.message.text()));
    fail(job, coded_status(absl::StatusCode::kFailedPrecondition, result.message.with_text(text)));
  }

  void send_batch(const ControlTargets& batch) {
    if (unreachable_) {
      skipped_.insert(skipped_.end(), batch.begin(), batch.end());
      return;
    }
    const absl::StatusOr<Result> result = send(batch);
    if (!result.ok()) {
      const absl::Status& error = result.status();
      // A submit filter that rejects one job refuses the whole request, with this code.
      const bool separately = batch.size() <= kMaxSeparateRequests ||
                              request_.reports_each_refusal || absl::IsPermissionDenied(error);
      if (batch.size() == 1 || !separately || absl::IsUnavailable(error) ||
          absl::IsUnknown(error)) {
        return fail(*batch[0], error);
      }
      return send_all(batch, 1);
    }
    const bool has_message = !result->message.empty();
    if (batch.size() > 1 && result->count < batch.size() && has_message && !signals_steps()) {
      if (kills()) return kill_survivors(batch);
      if (request_.reports_each_refusal) return resend_unchanged(batch, *result);
      return fail_partly(*batch[0], absl::StrCat(batch.size(), " jobs"), *result);
    }
    if (has_message && !kills()) outcome_.notices.push_back(printable(result->message.text()));
    outcome_.accepted.insert(outcome_.accepted.end(), batch.begin(), batch.end());
  }

  // Asks again about each job that the batch did not change. A changed job is never sent again,
  // because a second requeue or signal would take effect too.
  void resend_unchanged(const ControlTargets& batch, const Result& result) {
    const std::vector<JobId> ids = ids_of(batch);
    std::set<JobId> changed(ids.begin(), ids.end());
    const absl::Status read = for_each_record(session_, ids, [&](JobId id, const Job& job) {
      if (job.modify_index == modify_indices_.at(id)) changed.erase(id);
    });
    if (!read.ok() || changed.size() < result.count)
      return fail_partly(*batch[0], absl::StrCat(batch.size(), " jobs"), result);
    ControlTargets touched;
    ControlTargets refused;
    for (const Resolved* job : batch)
      (changed.count(job->id) != 0 ? touched : refused).push_back(job);
    if (changed.size() > result.count) {  // something else has changed a refused job
      fail_partly(*touched[0], absl::StrCat(touched.size(), " jobs"), result);
    } else {
      add_notice_of_change(result);
      outcome_.accepted.insert(outcome_.accepted.end(), touched.begin(), touched.end());
    }
    send_all(refused, 1);
  }

  // Other messages are about jobs that the control did not change.
  void add_notice_of_change(const Result& result) {
    if (result.message.is(code::kRaisedPriorityLost, code::kQueueLeftOut))
      outcome_.notices.push_back(printable(result.message.text()));
  }

  // A job that a kill did not change may have been refused, or may just have ended.
  void kill_survivors(const ControlTargets& batch) {
    JobFilter filter;
    filter.states = kAliveStates;
    for (const Resolved* job : batch) filter.ids.push_back(job->id);
    std::set<JobId> survivors;
    const absl::Status status = session_.all_jobs(filter, [&](const Job& record) {
      if (record.desired == Desired::kKill) return true;
      for (const JobId id : filter.ids) {
        if (record.stands_for(id)) survivors.insert(id);
      }
      return true;
    });
    if (!status.ok()) return fail(*batch[0], status);
    for (const Resolved* job : batch) {
      if (survivors.count(job->id) != 0) {
        send_batch({job});
      } else {
        outcome_.accepted.push_back(job);
      }
    }
  }

  // The states in which the control changes every task, unless that task is refused.
  uint32_t states_to_change() const {
    switch (action_) {
      case JobAction::kHold: return bit_of(JobState::kPending);
      case JobAction::kRelease: return bit_of(JobState::kHeld);
      case JobAction::kModify: return bit_of(JobState::kPending) | bit_of(JobState::kHeld);
      case JobAction::kResume: return bit_of(JobState::kSuspended);
      case JobAction::kRequeue:
      case JobAction::kRequeueHold: return kEndedStates;
      default: return 0;
    }
  }

  absl::StatusOr<uint64_t> count_tasks_to_change(JobId array) {
    JobFilter filter;
    filter.array_id = array;
    filter.states = states_to_change();
    uint64_t tasks = 0;
    if (filter.states == 0) return tasks;
    RETURN_IF_ERROR(session_.all_jobs(filter, [&](const Job& record) {
      if (action_ != JobAction::kResume || record.desired == Desired::kSuspend) {
        tasks += record.tasks;
      }
      return true;
    }));
    return tasks;
  }

  void send_array(const Resolved& array) {
    if (unreachable_) return skipped_.push_back(&array);
    const absl::StatusOr<uint64_t> tasks = count_tasks_to_change(array.id);
    if (!tasks.ok()) return fail(array, tasks.status());
    const absl::StatusOr<Result> result = send({&array});
    if (!result.ok()) return fail(array, result.status());
    if (result->count < *tasks && !result->message.empty()) {
      return fail_partly(array, absl::StrCat(*tasks, " tasks of array ", array.text), *result);
    }
    add_notice_of_change(*result);
    outcome_.accepted.push_back(&array);
  }

  Session& session_;
  const ControlRequest& request_;
  const JobAction action_;
  ControlOutcome outcome_;
  bool unreachable_ = false;
  ControlTargets skipped_;
  std::map<JobId, uint64_t> modify_indices_;  // as send_alike() has read them
};

}  // namespace

ControlOutcome control_jobs(Session& session, const ControlRequest& request,
                            const std::vector<Resolved>& targets) {
  return JobController(&session, request).run(targets);
}

}  // namespace xce::cli
