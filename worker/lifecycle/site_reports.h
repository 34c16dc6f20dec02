// Reports failed prologs, failed epilogs and the ends of epilogs to the controllers.
//
// The controllers drain the host when they apply the report of a failure. Jobs that they have sent
// here before that are given back. PURE; not thread safe: the supervisor's.
#ifndef XCE_WORKER_LIFECYCLE_SITE_REPORTS_H_
#define XCE_WORKER_LIFECYCLE_SITE_REPORTS_H_

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "worker/lifecycle/job_host.h"
#include "worker/lifecycle/journal.h"

namespace xce::worker {

class SiteReports {
 public:
  SiteReports(std::string host_name, JobHost* host, Journal* journal)
      : host_name_(std::move(host_name)), host_(host), journal_(journal) {}

  // Takes up the failures that an earlier worker process could not deliver.
  void recover() { failures_ = journal_->unconfirmed_site_failures(); }
  void joined() { reconciled_ = false; }
  // Every job of this host has been observed since the join.
  void reconciled();
  // The controllers have applied more reports.
  void confirmed();

  // The controllers wait for this attempt's epilog.
  void await_epilog(Key job) { awaited_.insert(job); }
  // Adds what has happened to the journal, and returns the new failures.
  std::vector<CodedText> report();
  // What a failed launch lacked is available again.
  void report_launch_repair();

  // Why the prolog of this attempt has just failed, or nothing.
  CodedText prolog_failure(Key job) const;
  // The failure for which the host is about to be drained, unless the attempt's prolog has begun.
  CodedText obstacle_to(Key job) const;

 private:
  const std::string host_name_;
  JobHost* const host_;
  Journal* const journal_;
  std::set<Key> awaited_;
  std::vector<Report> failures_;  // until every job that was sent before the drain has arrived
  bool reconciled_ = false;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_LIFECYCLE_SITE_REPORTS_H_
