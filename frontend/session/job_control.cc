#include "frontend/session/job_control.h"

#include <algorithm>
#include <csignal>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "common/text/words.h"
#include "frontend/text/labels.h"
#include "model/codes/coded_status.h"
#include "model/codes/rights.h"

namespace xce::cli {
namespace {

using ControlTargets = std::vector<const Resolved*>;

constexpr size_t kMaxSeparateRequests = 100;
constexpr size_t kJobsPerRequest = 500;  // the controllers' limit for changes of resources

class JobController {
 public:
  JobController(Session* session, const ControlRequest& request)
      : session_(*session), request_(request), action_(request.control.action) {}

  ControlOutcome run(const std::vector<Resolved>& targets) {
    ControlTargets jobs;
    ControlTargets arrays;
    for (const Resolved& target : targets) (target.array ? arrays : jobs).push_back(&target);
    const size_t size = batch_size(jobs.size());
    ControlTargets batch;
    for (const Resolved* job : jobs) {
      batch.push_back(job);
      if (batch.size() == size) send_batch(std::exchange(batch, {}));
    }
    if (!batch.empty()) send_batch(batch);
    for (const Resolved* array : arrays) send_array(*array);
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

  // A job in a request of its own gets its own answer. Jobs are killed together, so that the end of
  // one does not start another. A job without steps to signal would look like a refusal in a batch.
  size_t batch_size(size_t jobs) const {
    if (!request_.op_key.empty() || request_.control.signal_to == SignalTo::kSteps) return 1;
    return kills() || jobs > kMaxSeparateRequests ? kJobsPerRequest : 1;
  }

  static std::string words_for(const ControlTargets& targets) {
    const std::string first = "job " + targets[0]->text;
    return targets.size() == 1 ? first : absl::StrCat(first, " and ", targets.size() - 1, " more");
  }

  absl::StatusOr<Result> send(const ControlTargets& targets) {
    const Resolved& first = *targets[0];
    JobControl control = request_.control;
    control.whole_array = first.array;
    control.ids.clear();
    for (const Resolved* target : targets) control.ids.push_back(target->id);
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
      const bool separately =
          batch.size() <= kMaxSeparateRequests || absl::IsPermissionDenied(error);
      if (batch.size() == 1 || !separately || absl::IsUnavailable(error) ||
          absl::IsUnknown(error)) {
        return fail(*batch[0], error);
      }
      for (const Resolved* job : batch) send_batch({job});
      return;
    }
    const bool has_message = !result->message.empty();
    if (batch.size() > 1 && result->count < batch.size() && has_message) {
      if (kills()) return kill_survivors(batch);
      return fail_partly(*batch[0], absl::StrCat(batch.size(), " jobs"), *result);
    }
    if (has_message && !kills()) outcome_.notices.push_back(printable(result->message.text()));
    outcome_.accepted.insert(outcome_.accepted.end(), batch.begin(), batch.end());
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
    // Other messages are about tasks that the command does not apply to.
    if (result->message.is(code::kRaisedPriorityLost, code::kQueueLeftOut)) {
      outcome_.notices.push_back(printable(result->message.text()));
    }
    outcome_.accepted.push_back(&array);
  }

  Session& session_;
  const ControlRequest& request_;
  const JobAction action_;
  ControlOutcome outcome_;
  bool unreachable_ = false;
  ControlTargets skipped_;
};

}  // namespace

ControlOutcome control_jobs(Session& session, const ControlRequest& request,
                            const std::vector<Resolved>& targets) {
  return JobController(&session, request).run(targets);
}

}  // namespace xce::cli
