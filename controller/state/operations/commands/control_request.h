// What the job controls share: the request, the tasks that it is about, and the verdict on them.
// Internal to control.cc and the orders that it calls. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_COMMANDS_CONTROL_REQUEST_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_COMMANDS_CONTROL_REQUEST_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/base/check.h"
#include "controller/state/operations/jobs/admission/admission.h"
#include "controller/state/tables/tables.h"
#include "model/codes/bounded_work.h"
#include "model/codes/code.h"

namespace xce::state::controls {

// What became of one job: changed, needed no change, or refused.
struct Verdict {
  bool changed = false;
  int status = 0;
  CodedText message;
  Why why = Why::kNone;  // of a refusal
};
inline Verdict changed() { return {true, 0, {}}; }
inline Verdict unchanged(CodedText message = {}) { return {false, 0, std::move(message)}; }
inline Verdict refused(const Result& result) {
  return {false, result.status, result.message, result.why};
}
inline Verdict refused(CodedText message) { return refused(refuse(std::move(message))); }
// For the checks whose Why a control request has never reported.
inline Verdict refused_without_why(const Result& result) {
  return {false, result.status, result.message};
}

// The tasks of one record that a request is about: all of them, or some. Their record is only divided
// when something changes.
struct Tasks {
  const Job& job;  // the record that stands for them
  JobId first = 0;
  uint32_t count = 0;
  Job* whole = nullptr;  // the table's record, if it is known to hold exactly these tasks
};
inline Tasks all_of(const Job& job) { return {job, job.id, job.tasks}; }

// "7", "7[3]", "7[0-99]".
inline std::string label(const Tasks& of) {
  constexpr size_t kRangesTold = 4;
  const Job& job = of.job;
  if (job.array_id == 0) return absl::StrCat(job.id);
  if (job.indices.empty()) return absl::StrCat(job.array_id, "[", job.array_index, "]");
  const uint32_t place = job.indices_at + static_cast<uint32_t>(of.first - job.id);
  return absl::StrCat(job.array_id, "[",
                      text_of(job.indices.get().part(place, of.count, kRangesTold), of.count), "]");
}

// A refusal whose code has the job and its state as its first arguments.
template <size_t kArguments, typename... More>
Verdict refused(const Tasks& of, code::Code<kArguments> refusal, const More&... more) {
  return refused(refusal(label(of), name_of(of.job.state), more...));
}

class Effects;

struct Request {
  ApplyContext& context;
  const Command& command;
  const JobControl& control;
  const std::string who;  // for messages
  const uint32_t ender;   // see Job::ended_by
  size_t* checked;        // jobs of which more than their record had to be looked at
  // Set in a dry run, in which an order must return before it changes anything.
  Effects* effects = nullptr;
  bool is_downstream = false;  // the request is for JobControl::downstream

  mutable CodedText last_reason = {};
  mutable ClusterVersion workers_release = 0;  // see check_change()
  // The last body that a requeue has replaced, and its replacement.
  mutable std::shared_ptr<const JobBody> old_body = {}, new_body = {};

  bool is_dry() const { return effects != nullptr; }
  bool follows(const Rule& rule) const { return context.tables.follows(rule); }
  // A reason that names the caller. The many jobs of one request share it.
  const CodedText& reason(code::Code<1> by_user) const {
    if (!last_reason.is(by_user)) last_reason = by_user(who);
    return last_reason;
  }
};

// Only KILL ends a job. Other signals are delivered, and the job decides how to react.
inline bool is_event(const Request& request) {
  constexpr uint32_t kKill = 9;
  const JobControl& control = request.control;
  return control.action == JobAction::kKill && control.signal != 0 &&
         request.follows(rule::kSignalsAreEvents) &&
         (control.signal != kKill || control.signal_to != SignalTo::kAll);
}

// The record of these tasks alone, to be changed.
inline Job& own(const Request& request, const Tasks& of) {
  XCE_CHECK(!request.is_dry());  // which only the primary makes, so the replicas would differ
  return of.whole != nullptr ? *of.whole : take_out(request.context, of.first, of.count);
}

// admit() for one of a request's many jobs. Only unusually large jobs draw on the work budget.
inline Result admit_next(const Request& request, const Tasks& of, Admission admission,
                         JobSpec& spec) {
  constexpr uint64_t kFreeWorkPerJob = 200;
  const Tables& tables = request.context.tables;
  if (const uint64_t work = admission_work(tables, spec); work > kFreeWorkPerJob) {
    if (tables.work.is_spent()) return refuse(code::kTooMuchAdmissionWork(label(of)));
    tables.work.spend(work - kFreeWorkPerJob);
  }
  if (admission.route != Route::kModify) admission.job = &of.job;
  return admit(tables, admission, spec);
}

inline bool may_exceed_limits(const Request& request) {
  return has_right(request.command.who, authz::Right::kExceedLimits);
}

// Whether this caller gives orders that the owner cannot undo.
inline bool is_administrator(const Request& request) {
  return may_exceed_limits(request) && request.follows(rule::kAdminOrders);
}

}  // namespace xce::state::controls

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_COMMANDS_CONTROL_REQUEST_H_
