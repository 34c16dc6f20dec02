// An array has the ID of its first task, so SLURM_JOB_ID and SLURM_ARRAY_JOB_ID are equal in that
// task. A command gets only the number, but the batch script shows which one it was given. PURE.
#ifndef XCE_SUBMISSION_SLURM_OWN_ID_H_
#define XCE_SUBMISSION_SLURM_OWN_ID_H_

#include <string>

namespace xce::slurm {

enum class OwnId { kUnclear, kTask, kArray };
// kCancel: scancel. kControl: changes by scontrol. kShow: scontrol show, squeue, sacct and sstat.
enum class IdUse { kCancel, kControl, kShow };

// Which of the two variables the script passes to such commands. kUnclear: both or neither.
OwnId own_id_in(const std::string& script, IdUse use);

}  // namespace xce::slurm

#endif  // XCE_SUBMISSION_SLURM_OWN_ID_H_
