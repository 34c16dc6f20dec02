// Jobs with several parts of different shapes. PURE.
//
// Each part has hosts of its own. The job's allocation lists them in the order of the parts, and
// JobSpec::nodes is their sum. The job's own CPUs, memory, generic resources and features are unset.
// A part's tasks are divided evenly among its hosts, and the first hosts get the remainder.
//
// A heterogeneous job is one whose parts also have IDs, as in Slurm: the job's own, and the ones
// after it. It is still one record, and nothing else ever gets those IDs.
#ifndef XCE_MODEL_FIT_PARTS_H_
#define XCE_MODEL_FIT_PARTS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "model/types/job.h"

namespace xce::fit {

inline constexpr size_t kMaxParts = 128;

inline bool has_parts(const JobSpec& spec) { return !spec.options->parts.empty(); }

inline bool is_heterogeneous(const JobSpec& spec) {
  return spec.options->heterogeneous && has_parts(spec);
}
// How many IDs after its own belong to the job's parts.
inline size_t reserved_ids(const JobSpec& spec) {
  return is_heterogeneous(spec) ? spec.options->parts.size() - 1 : 0;
}

// The number of tasks on the host at this place within the part.
inline uint32_t tasks_on_host(const JobPart& part, uint32_t place) {
  if (part.tasks == 0 || part.nodes == 0) return 1;
  return part.tasks / part.nodes + (place < part.tasks % part.nodes ? 1 : 0);
}

// The part that asks for the sizes, features and hosts of this job. It has no queue and no name.
JobPart as_part(const JobSpec& alone);

// A submission need not add up the hosts of its parts.
void count_hosts_of_parts(JobSpec* spec);
// Why the job's parts are refused, or nothing.
CodedText check_parts(const JobSpec& spec);

// The part that has the host at this place in the allocation. There must be parts.
template <typename Parts>
uint32_t part_of_rank(const Parts& parts, size_t rank) {
  uint32_t number = 0;
  for (; number + 1 < parts.size() && rank >= parts[number].nodes; ++number)
    rank -= parts[number].nodes;
  return number;
}
// Each part as a job of its own. Empty if the job has no parts.
std::vector<JobSpec> parts_of(const JobSpec& spec);
// The job as if each of its hosts had the most that any part asks for, and as if it could start in
// the queue of any part. It keeps its list of parts.
JobSpec with_largest_part(JobSpec spec);

// Whether any part names a queue. After admission, they then all do, and not all the same one.
bool has_part_queues(const JobSpec& spec);
// The queues of the parts in their order, each once. Empty if all parts are in the job's queue.
std::vector<std::string> queues_of_parts(const JobSpec& spec);
// For each of those queues, the job with only the parts that are in it.
std::vector<JobSpec> split_by_queue(const JobSpec& spec);

// The allocation as it was placed, including the lost hosts that have since been dropped from it.
std::vector<Alloc> allocs_as_placed(const Job& job);
// For each part, those of its hosts that are in the job's allocation.
std::vector<std::vector<std::string>> hosts_of_parts(const Job& job);

// Each part of a heterogeneous job as a job of its own, with its ID, request and hosts, including
// dropped ones. Empty for any other job, and for such a view.
std::vector<Job> views_of_parts(const Job& job);
inline bool is_view_of_part(const Job& job) { return job.spec.options->part_count != 0; }
// The ID under which the cluster knows the job, even if `job` is a view of one part.
inline JobId whole_job_id(const Job& job) { return job.id - job.spec.options->part_number; }

// What a job asks for on all its hosts together, at least. It need not have parts.
struct Totals {
  uint64_t cpus = 0, memory_mb = 0;
  std::vector<Gres> gres;  // a name may occur several times
};
Totals totals_of(const JobSpec& spec);

}  // namespace xce::fit

#endif  // XCE_MODEL_FIT_PARTS_H_
