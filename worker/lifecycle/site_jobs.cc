// A prolog or epilog needs the list of all the job's hosts. If any of the hosts has such a program,
// the controllers send the list to each host, whose worker keeps it until the epilog ends. If the
// list exceeds 256 KiB, a host instead runs the prolog before its first step, with that step's
// variables.
//
// With `--prolog-at-placement`, a prolog can fail on one host while the first host is starting the
// script. The attempt therefore ends only after the first host has reported what happened to the
// script.
#include "worker/lifecycle/site_jobs.h"

#include <iterator>
#include <optional>

#include "submission/layout/job_hosts.h"

namespace xce::worker {

void SiteJobs::observe(const Job& job, const Lifecycle& lifecycle) {
  if (job.spec.step != nullptr || job.allocs.empty() || !programs_->has_site_programs()) return;
  const Key key{job.id, job.attempt};
  const LocalJob* const local = lifecycle.find(key);
  if (local == nullptr) {
    // The previous worker process may have run the epilog of a completing job.
    if (!lifecycle.is_new(job) || (restarted_ && is_completing(job))) return;
  } else if (local->phase == Phase::kEnded || job.modify_index < local->modify_index) {
    return;
  }
  Entry& entry = jobs_[key];
  entry.first_failure = job.attempts->first_failure;
  const bool elsewhere = job.allocs.front().host != host_;
  // The job can change during the hours before its first step here.
  const bool awaits_prolog =
      elsewhere && !entry.prolog_begun && !is_completing(job) && !is_ended(job.state);
  if (!entry.described || awaits_prolog) {
    const std::optional<Job> whole = layout::job_for_site(job, host_);
    if (whole) programs_->describe(*whole);
    entry.described = entry.described || whole.has_value();
  }
  if (elsewhere) observe_elsewhere(job, entry);
}

void SiteJobs::observe_elsewhere(const Job& job, const Entry& entry) {
  const Key key{job.id, job.attempt};
  const bool lacks_prolog = entry.described && !entry.prolog_begun;
  prologs_due_.erase(key);
  if (is_completing(job) || is_ended(job.state)) {
    if (lacks_prolog && is_completing(job) && job.start_ms != 0) programs_->owe_epilog(key);
    const int64_t end_ms = is_completing(job) ? job.attempts->outcome_ms : job.end_ms;
    programs_->note_result(key, {end_ms, job.exit_code, job.exit_signal, entry.first_failure});
  } else if (lacks_prolog && job.desired != Desired::kKill &&
             programs_->runs_prolog_at_placement()) {
    prologs_due_.insert(key);
  }
}

void SiteJobs::step_began_prolog(Key job) {
  if (const auto it = jobs_.find(job); it != jobs_.end()) it->second.prolog_begun = true;
}

void SiteJobs::ended(const Report& report) {
  if (!programs_->has_site_programs() || report.outcome == JobState::kPending) return;
  const Key key{report.job, report.attempt};
  SiteResult result{report.time_ms, report.exit_code, report.exit_signal, std::nullopt};
  if (const auto it = jobs_.find(key); it != jobs_.end()) {
    result.first_failure = it->second.first_failure;
  }
  programs_->note_result(key, result);
}

void SiteJobs::release(Key job) {
  jobs_.erase(job);
  prologs_due_.erase(job);
}

void SiteJobs::reconciled() { listing_ = restarted_ = false; }

bool SiteJobs::awaits_record(Key job) const {
  return listing_ && programs_->has_site_programs() && jobs_.count(job) == 0;
}

void SiteJobs::begin_prologs() {
  for (auto it = prologs_due_.begin(); it != prologs_due_.end();) {
    const bool begun = programs_->begin_prolog(*it);
    jobs_.at(*it).prolog_begun = begun;
    it = begun ? prologs_due_.erase(it) : std::next(it);
  }
}

}  // namespace xce::worker
