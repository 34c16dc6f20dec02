#include "worker/lifecycle/site_reports.h"

#include "model/codes/worker.h"

namespace xce::worker {
namespace {

Report site_report(SiteEvent event, Key job, CodedText message = {}) {
  Report report;
  report.kind = NotifyKind::kChkpt;
  report.site_event = event;
  report.site_job = job.job;
  report.attempt = job.attempt;
  report.message = std::move(message);
  if (event == SiteEvent::kPrologFailed) report.why = Why::kLaunch;
  return report;
}

Report failure_report(const SiteFailure& failure, const std::string& host) {
  const Key job = failure.job;
  return failure.epilog ? site_report(SiteEvent::kEpilogFailed, job,
                                      code::kEpilogFailed(job.job, host, failure.detail))
                        : site_report(SiteEvent::kPrologFailed, job,
                                      code::kPrologFailed(job.job, host, failure.detail));
}

}  // namespace

void SiteReports::reconciled() {
  reconciled_ = true;
  confirmed();
}

void SiteReports::confirmed() {
  if (reconciled_ && !failures_.empty()) failures_ = journal_->unconfirmed_site_failures();
}

// Epilogs end on other threads. Ends are read first and reported last, so that a failure always
// drains the host before its job frees it.
std::vector<CodedText> SiteReports::report() {
  std::vector<Key> ended;
  for (const Key job : awaited_)
    if (!host_->owes_epilog(job)) ended.push_back(job);
  std::vector<CodedText> messages;
  for (const SiteFailure& failure : host_->take_site_failures()) {
    const Report& added = failures_.emplace_back(failure_report(failure, host_name_));
    journal_->add_report(added);
    messages.push_back(added.message);
  }
  for (const Key job : ended) {
    awaited_.erase(job);
    journal_->add_report(site_report(SiteEvent::kEpilogEnded, job));
  }
  return messages;
}

void SiteReports::report_launch_repair() {
  journal_->add_report(site_report(SiteEvent::kLaunchesRepaired, {}));
}

CodedText SiteReports::prolog_failure(Key job) const {
  for (const Report& each : failures_)
    if (each.site_event == SiteEvent::kPrologFailed && Key{each.site_job, each.attempt} == job)
      return each.message;
  return {};
}

CodedText SiteReports::obstacle_to(Key job) const {
  if (failures_.empty() || host_->owes_epilog(job)) return {};
  return failures_.front().message;
}

}  // namespace xce::worker
