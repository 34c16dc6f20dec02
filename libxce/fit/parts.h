// Jobs with several parts of different shapes. PURE.
//
// Each part has hosts of its own. The job's allocation lists them in the order of the parts, and
// JobSpec::nodes is their sum. The job's own CPUs, memory, generic resources and features are unset.
#ifndef XCE_LIBXCE_FIT_PARTS_H_
#define XCE_LIBXCE_FIT_PARTS_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "libxce/model/job.h"

namespace xce::fit {

inline constexpr size_t kMaxParts = 16;

inline bool has_parts(const JobSpec& spec) { return !spec.options->parts.empty(); }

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
// The job as if each of its hosts had the most that any part asks for. It keeps its list of parts.
JobSpec with_largest_part(JobSpec spec);

// What a job asks for on all its hosts together, at least. It need not have parts.
struct Totals {
  uint64_t cpus = 0, memory_mb = 0;
  std::vector<Gres> gres;  // a name may occur several times
};
Totals totals_of(const JobSpec& spec);

}  // namespace xce::fit

#endif  // XCE_LIBXCE_FIT_PARTS_H_
