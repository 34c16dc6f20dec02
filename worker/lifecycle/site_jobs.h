// Gives the site's prolog and epilog the whole job's variables on every host.
//
// A job's first launch on a host runs the prolog. With --prolog-at-placement, a host without the
// script begins it when it learns of the attempt, and the job's steps there wait for it. If the
// script ends before a host's prolog began, the epilog runs alone, as in Slurm.
//
// PURE. Not thread safe: the supervisor's.
#ifndef XCE_WORKER_LIFECYCLE_SITE_JOBS_H_
#define XCE_WORKER_LIFECYCLE_SITE_JOBS_H_

#include <map>
#include <set>
#include <string>
#include <utility>

#include "model/types/command.h"
#include "worker/lifecycle/lifecycle.h"
#include "worker/lifecycle/site_programs.h"

namespace xce::worker {

class SiteJobs {
 public:
  SiteJobs(std::string host, SitePrograms* programs)
      : host_(std::move(host)), programs_(programs) {}

  // Call it before the lifecycle sees the record.
  void observe(const Job& job, const Lifecycle& lifecycle);
  void step_began_prolog(Key job);
  // The final report of an attempt that was launched here. Call it before release().
  void ended(const Report& report);
  void release(Key job);

  void joined() { listing_ = true; }
  // Every job of this host has been observed since the join.
  void reconciled();
  // Whether a step has overtaken the record of its job, which the prolog needs.
  bool awaits_record(Key job) const;

  // Begins the prologs that no launch begins. Call it only when jobs may start.
  void begin_prologs();

 private:
  struct Entry {
    bool described = false;
    bool prolog_begun = false;  // by begin_prologs(), or for a step
    TaskFailure first_failure;
  };

  void observe_elsewhere(const Job& job, const Entry& entry);

  const std::string host_;
  SitePrograms* const programs_;
  std::map<Key, Entry> jobs_;
  std::set<Key> prologs_due_;
  bool listing_ = true;    // from a join until its jobs have been observed
  bool restarted_ = true;  // until that has happened once
};

}  // namespace xce::worker

#endif  // XCE_WORKER_LIFECYCLE_SITE_JOBS_H_
