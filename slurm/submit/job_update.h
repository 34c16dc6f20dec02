// What `scontrol update JobId=...` asks for, as a change of XCE. Reads the time zone, else values
// alone.
#ifndef XCE_SLURM_SUBMIT_JOB_UPDATE_H_
#define XCE_SLURM_SUBMIT_JOB_UPDATE_H_

#include <cstdint>
#include <vector>

#include "absl/status/statusor.h"
#include "frontend/text/slurm_settings.h"
#include "model/types/command.h"
#include "submission/slurm/submit.h"

namespace xce::slurm {

class JobUpdate {
 public:
  // Unimplemented: XCE cannot change that; the message is the setting. InvalidArgument: it has a
  // wrong value.
  static absl::StatusOr<JobUpdate> of(const std::vector<cli::Setting>& settings,
                                      const Surroundings& around);

  // The jobs that it is to wait for become dependencies of spec().
  const std::vector<Awaited>& awaited() const { return awaited_; }
  JobSpec* spec() { return &control_.modify; }

  // The change of that job, or of the array that it is of, but for the ids. A mask of 0: none.
  JobControl for_job(const Job& job) const;
  bool holds() const { return holds_; }  // as a priority of 0 does
  bool has_relative_time() const { return has_relative_time_; }

 private:
  JobControl control_;
  std::vector<Awaited> awaited_;
  uint32_t all_cpus_ = 0;  // of all tasks; 0: not given
  int time_sign_ = 0;      // of a limit that is to grow or shrink
  bool holds_ = false, has_relative_time_ = false;
};

}  // namespace xce::slurm

#endif  // XCE_SLURM_SUBMIT_JOB_UPDATE_H_
