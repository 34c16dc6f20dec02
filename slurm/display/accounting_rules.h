// Which jobs and steps Slurm's accounting lists, and with which times. sacct and the REST API share
// these rules. No I/O; any thread.
#ifndef XCE_SLURM_DISPLAY_ACCOUNTING_RULES_H_
#define XCE_SLURM_DISPLAY_ACCOUNTING_RULES_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "slurm/display/choice.h"
#include "slurm/display/rows.h"

namespace xce::slurm {

// As is_meant(), but the name of a step stands for its job.
bool is_of_named_job(const JobRow& row, const std::vector<StepRef>& refs);

struct AccountingRules {
  // Sets the window's period. A time that is not given depends on `refs` and the window's states.
  void set_period(std::optional<int64_t> since_ms, std::optional<int64_t> until_ms, int64_t now_ms);

  // A job that is named is listed even if it never could start.
  bool is_in_period(const Job& job) const;
  // Slurm 24.11 has no record of a task that has never started, so only its array's ID finds it.
  bool is_unrecorded_task(const Job& job) const;
  // Whether the states include one after which a job can run again, such as PREEMPTED.
  bool selects_interrupted_runs() const;
  // The newest earlier run that ended in such a selected state, and that `takes` accepts. Even
  // without duplicates, it is listed for a job whose last run is not.
  std::optional<Job> interrupted_run(const Job& job,
                                     const std::function<bool(const Job&)>& takes) const;
  // Whether a job has a row of its own, and not only rows for the steps that are named.
  bool lists_job(const JobRow& row) const;
  // Whether a step of a listed job is listed too.
  bool lists_step(const JobRow& row) const;
  // Gives the row the state and the times that accounting shows.
  void adjust(JobRow* row) const;

  Window window;
  std::vector<StepRef> refs;  // none: all jobs
  bool steps = true;
  bool truncates = false;  // times are clipped to the period
  bool has_end = false;    // the period's end was given
};

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_ACCOUNTING_RULES_H_
