// Turns how a job's processes ended into its final state, exit code and message. PURE.
#ifndef XCE_WORKER_LIFECYCLE_JOB_END_H_
#define XCE_WORKER_LIFECYCLE_JOB_END_H_

#include <cstdint>
#include <string>

#include "worker/lifecycle/job_records.h"

namespace xce::worker {

// Linux's numbers. Pure code cannot include <signal.h>.
inline constexpr uint32_t kSigKill = 9, kSigTerm = 15, kSigCont = 18, kSigStop = 19, kSigTstp = 20;

struct ProcessEnd {
  int32_t code = 0;     // 128 plus the signal, if one ended it
  uint32_t signal = 0;  // 0: it exited
};

// What a job's shepherd saw and did.
struct Course {
  CodedText lost;       // why the host had to stop the job
  bool opened = false;  // its files
  bool timed_out = false;
  bool killed = false;       // signalled on request; an order alone does not count
  bool stuck = false;        // some processes did not end
  bool over_memory = false;  // found by polling, like the next
  bool over_processes = false;
  uint32_t user_signal = 0;  // a signal that a user requested by number
  ProcessEnd end;            // of the first process
};

// What the host knows about a job that has ended. Each answer costs system calls.
class EndEvidence {
 public:
  virtual ~EndEvidence() = default;
  virtual bool killed_for_memory() const { return false; }
  virtual bool host_ran_out_of_memory() const { return false; }
  virtual bool refused_a_process() const { return false; }
  // An output file of the job whose file system is full, or else empty.
  virtual std::string output_on_full_disk() const { return {}; }
};

// Fills in the outcome, exit code, signal, reason and message.
void describe_end(const ShepherdSpec& spec, const Course& course, const EndEvidence& evidence,
                  StatusExit* exit);

}  // namespace xce::worker

#endif  // XCE_WORKER_LIFECYCLE_JOB_END_H_
