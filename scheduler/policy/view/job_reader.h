// Turns the controllers' records of jobs into the scheduler's. PURE.
#ifndef XCE_SCHEDULER_POLICY_VIEW_JOB_READER_H_
#define XCE_SCHEDULER_POLICY_VIEW_JOB_READER_H_

#include <cstdint>
#include <optional>

#include "scheduler/policy/view/job_record.h"
#include "scheduler/policy/view/names.h"
#include "scheduler/policy/view/terms_cache.h"

namespace xce::sched {

class JobReader {
 public:
  explicit JobReader(Names* names) : names_(*names) {}

  // The class of a job with this request. `heard`: the job exists, so its names are kept.
  ClassKey class_of(const JobSpec& spec, bool heard);
  // Updates a record that is in no place.
  void fill(JobRecord* record, const Job& job, int64_t now_ms);

  // Keeps the terms of later jobs apart from those that another reader has made.
  void follow_other_reader() { terms_.skip_numbers(); }

 private:
  void fill_queues(JobRecord* record, const Job& job);

  Names& names_;
  TermsCache terms_;
};

// Nothing, unless the job waits and starts before all others.
std::optional<Expedited> expedited_of(const Job& job);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_VIEW_JOB_READER_H_
