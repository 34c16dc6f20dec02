// The peak of a job's resident memory, without cached files. The kernel's own peaks include those,
// so this takes samples. Reads /proc and the cgroup. For the job's shepherd; not thread-safe.
#ifndef XCE_WORKER_SHEPHERD_PEAK_MEMORY_H_
#define XCE_WORKER_SHEPHERD_PEAK_MEMORY_H_

#include <cstdint>

#include "worker/shepherd/job_cgroup.h"

namespace xce::worker {

class PeakMemory {
 public:
  // `tasks`: those of a step on this host, or 0.
  PeakMemory(const JobCgroup* cgroup, uint32_t tasks, int64_t now_ms);

  int64_t next_sample_ms() const { return next_sample_ms_; }
  void sample(int64_t now_ms);
  void add_measurement(uint64_t job_kb);
  // With its ru_maxrss, which shows a peak between two samples.
  void add_ended_process(uint64_t max_resident_kb);
  // The job has ended. Counts the shared memory that it has left.
  void add_remains(uint64_t peak_charge_kb);

  uint64_t of_job_kb() const;
  // 0 unless there are several tasks.
  uint64_t of_largest_task_kb() const;

 private:
  void sample_processes(bool has_cgroup);
  uint64_t of_one_process_kb() const;

  const JobCgroup* const cgroup_;
  const uint32_t tasks_;
  const int64_t start_ms_;
  int64_t next_sample_ms_, next_process_sample_ms_;
  uint64_t job_kb_ = 0, task_kb_ = 0, max_resident_kb_ = 0, mapped_files_kb_ = 0;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_SHEPHERD_PEAK_MEMORY_H_
