#include "frontend/session/waiter.h"

#include <algorithm>
#include <map>
#include <set>

#include "absl/strings/str_cat.h"
#include "frontend/session/own_script.h"
#include "frontend/session/caller.h"
#include "frontend/session/exit_code.h"
#include "frontend/text/labels.h"
#include "common/base/status_macros.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

constexpr size_t kIdsPerCall = 500;
constexpr size_t kMostArrays = 1024;  // watched at once

absl::Status still_under_way(const std::string& first, size_t n) {
  return absl::DeadlineExceededError(
      absl::StrCat(first, n == 1 ? " is" : absl::StrCat(" and ", n - 1, " more are"),
                   " not finished yet; use a larger --timeout to wait longer"));
}

// Waits for jobs and arrays. Of an array one task that is alive, its witness, is watched: while it
// is alive the array is. It is the last one, which is likely to end last. So a large array costs a
// question now and then, and no event of its other tasks.
class Waiter {
 public:
  Waiter(Session& session, const std::vector<Resolved>& targets, long long until,
         const std::function<void(const EndedJob&)>& each,
         const std::function<void(const Job&)>& stuck)
      : session_(session), until_(until), each_(each), stuck_(stuck) {
    for (const Resolved& target : targets) {
      if (target.array)
        arrays_.push_back({target, 0});
      else
        jobs_[target.id] = target.text;
    }
  }

  absl::Status run() {
    const absl::Status status = wait();
    // What a call cut short by the timeout says is of less use than which jobs are left.
    if (status.code() != absl::StatusCode::kDeadlineExceeded) return status;
    return still_under_way(
        jobs_.empty() ? "array " + arrays_[0].target.text : "job " + jobs_.begin()->second,
        jobs_.size() + arrays_.size());
  }

 private:
  struct Array {
    Resolved target;
    JobId witness;  // 0: to be found
  };

  void report_stuck(const Job& job) {
    if (stuck_ && is_stuck(job) && reported_.insert(job.id).second) stuck_(job);
  }
  absl::Status wait();
  // Gives every array a witness; those without any have ended: they are told and taken out.
  absl::Status find_witnesses();
  absl::Status tell_tasks(const Resolved& target);
  // Reads how these jobs stand; those that have ended are told and taken out.
  absl::Status look_at(const std::vector<JobId>& ids);
  absl::Status look_at_some(const JobId* ids, size_t n);
  // What to watch now: every witness, and as many jobs as can be.
  std::vector<JobId> to_watch();

  Session& session_;
  const long long until_;
  const std::function<void(const EndedJob&)>& each_;
  const std::function<void(const Job&)>& stuck_;
  std::set<JobId> reported_;           // as stuck
  std::map<JobId, std::string> jobs_;  // that have not ended, as typed
  std::vector<Array> arrays_;
  std::vector<JobId> watched_;  // of jobs_, when there are too many for one subscription
};

absl::Status Waiter::tell_tasks(const Resolved& target) {
  JobFilter filter;
  filter.array_id = target.id;
  bool known = false;
  RETURN_IF_ERROR(session_.follow_all_jobs(filter, until_, [&](const Job& job) {
    await_verdict_after(session_, job);
    each_(ended_job(job));
    return known = true;
  }));
  return known ? absl::OkStatus() : forgotten(session_, "array " + target.text);
}

absl::Status Waiter::find_witnesses() {
  for (size_t i = 0; i < arrays_.size();) {
    Array& array = arrays_[i];
    JobFilter filter;
    filter.array_id = array.target.id;
    filter.states = kAliveStates;
    filter.limit = 1;
    filter.descending = true;
    if (array.witness == 0) {
      RETURN_IF_ERROR(session_.follow_all_jobs(filter, until_, [&](const Job& last) {
        report_stuck(last);
        array.witness = last.id + last.tasks - 1;
        return false;
      }));
    }
    if (array.witness != 0) {
      ++i;
      continue;
    }
    RETURN_IF_ERROR(tell_tasks(array.target));
    arrays_.erase(arrays_.begin() + static_cast<std::ptrdiff_t>(i));
  }
  return absl::OkStatus();
}

absl::Status Waiter::look_at_some(const JobId* ids, size_t n) {
  JobFilter filter;
  filter.ids.assign(ids, ids + n);
  std::set<JobId> missing(ids, ids + n);
  RETURN_IF_ERROR(session_.follow_all_jobs(filter, until_, [&](const Job& job) {
    missing.erase(job.id);
    if (is_ended(job.state)) {
      await_verdict_after(session_, job);
      each_(ended_job(job));
      jobs_.erase(job.id);
    } else {
      report_stuck(job);
    }
    return true;
  }));
  if (missing.empty()) return absl::OkStatus();
  return forgotten(session_, "job " + jobs_[*missing.begin()]);
}

absl::Status Waiter::look_at(const std::vector<JobId>& ids) {
  std::vector<JobId> jobs;
  for (JobId id : ids) {
    if (jobs_.count(id) > 0) jobs.push_back(id);
    for (Array& array : arrays_) {
      if (array.witness == id) array.witness = 0;
    }
  }
  for (size_t at = 0; at < jobs.size(); at += kIdsPerCall) {
    RETURN_IF_ERROR(look_at_some(jobs.data() + at, std::min(kIdsPerCall, jobs.size() - at)));
  }
  return absl::OkStatus();
}

std::vector<JobId> Waiter::to_watch() {
  const size_t room = XCE_MAX_WATCHED_JOBS - std::min<size_t>(arrays_.size(), kMostArrays);
  const auto gone = [this](JobId id) { return jobs_.count(id) == 0; };
  watched_.erase(std::remove_if(watched_.begin(), watched_.end(), gone), watched_.end());
  // Few subscriptions: a new one only when half of the jobs of the last one have ended.
  if (watched_.size() < std::min(jobs_.size(), room / 2)) {
    watched_.clear();
    for (auto it = jobs_.begin(); it != jobs_.end() && watched_.size() < room; ++it)
      watched_.push_back(it->first);
  }
  std::vector<JobId> ids = watched_;
  for (size_t i = 0; i < std::min(arrays_.size(), kMostArrays); ++i)
    ids.push_back(arrays_[i].witness);
  return ids;
}

absl::Status Waiter::wait() {
  while (true) {
    RETURN_IF_ERROR(find_witnesses());
    if (jobs_.empty() && arrays_.empty()) return absl::OkStatus();
    ASSIGN_OR_RETURN(const auto changed, session_.changed_jobs(to_watch(), until_));
    RETURN_IF_ERROR(look_at(changed));
  }
}

}  // namespace

EndedJob ended_job(const Job& job) {
  EndedJob out;
  out.text = id_of(job);
  out.id = job.id;
  out.array_id = job.array_id;
  out.state = job.state;
  out.exit_signal = job.exit_signal;
  out.exit_code = exit_code_of_job(job.state, job.exit_code, job.exit_signal);
  out.run_ms = run_ms(job, job.end_ms);
  out.reason = job.reason;
  return out;
}

std::string stuck_words(const Job& job) {
  const std::string reason = printable(readable_text(job.reason));
  const std::string rest = reason.empty() ? "" : absl::StrCat(" (", reason, ")");
  if (needs_release(job))
    return absl::StrCat("job ", id_of(job), " is held", rest,
                        "; to let it start, run 'xce release ", id_of(job), "'");
  if (job.state == JobState::kHeld) return absl::StrCat("job ", id_of(job), " is held", rest);
  return absl::StrCat("job ", id_of(job), " cannot start at present: ", reason,
                      "; to cancel it, run 'xce kill ", id_of(job), "'");
}

std::string outcome_words(const EndedJob& job) {
  std::string out = absl::StrCat("Job ", job.text, " ", name_of(job.state));
  if (job.state == JobState::kFailed)
    absl::StrAppend(&out, " with exit code ", exit_code_words(job.exit_code, job.exit_signal));
  if (job.run_ms >= 0) absl::StrAppend(&out, " after ", long_duration(job.run_ms));
  if (job.state != JobState::kCompleted && !job.reason.empty())
    absl::StrAppend(&out, ": ", printable(readable_text(job.reason)));
  return out;
}

absl::Status wait_for(Session& session, const std::vector<Resolved>& targets,
                      long long until_steady_ms, const std::function<void(const EndedJob&)>& each,
                      const std::function<void(const Job&)>& stuck) {
  return Waiter(session, targets, until_steady_ms, each, stuck).run();
}

}  // namespace xce::cli
