// The admission of a job to one queue. admission.h has the routes and their rules. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_QUEUE_ADMISSION_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_QUEUE_ADMISSION_H_

#include <cstddef>
#include <cstdint>

#include "model/types/command.h"

namespace xce::state {

struct Tables;

enum class Route : uint8_t {
  kSubmit,
  kRequeue,  // of a job that has ended
  kRelease,
  kModify,
  kRepeat,  // the job asks for another run: a retry, a hang, a recurring job, a requeue while it runs
  kRestart,  // the cluster interrupted the job: a lost host, a preemption, an administrator
};

struct Admission {
  Route route = Route::kSubmit;
  const Identity& who;
  size_t tasks = 1;
  const JobSpec* before = nullptr;  // of kModify: the job's current request
  const Job* job = nullptr;         // that was accepted earlier and waits again
  bool automatic = false;           // nobody asked: owner_identity() in each queue replaces `who`
};

// admit() for a job that names at most one queue.
Result admit_to_queue(const Tables& tables, const Admission& admission, JobSpec& spec);

// Fits a Slurm job's warning signal to its time limit, and refuses any other that is too early.
Result settle_warning(const Tables& tables, JobSpec& spec);

// The job's owner, as a member of every group that its queue admits.
Identity owner_identity(const Tables& tables, const JobSpec& spec);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_JOBS_ADMISSION_QUEUE_ADMISSION_H_
