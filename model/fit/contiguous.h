// Which hosts with consecutive numbers can hold a job (Slurm's --contiguous). PURE.
#ifndef XCE_MODEL_FIT_CONTIGUOUS_H_
#define XCE_MODEL_FIT_CONTIGUOUS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace xce::fit {

// The order of host names in which neighbors follow each other: n9 before n10.
bool precedes_by_number(std::string_view a, std::string_view b);

struct RoomOnHost {
  std::string name;
  uint64_t tasks = 0;
  bool wanted = false;  // the job names it
};

struct ContiguousNeed {
  size_t least_hosts = 1, most_hosts = 1;
  uint64_t tasks = 0;
  size_t wanted = 0;       // the number of hosts that the job names
  bool takes_all = false;  // as many hosts as possible, instead of as few
};

// The indexes in `hosts` of the first neighbors that can hold the job, in the order of their
// numbers. Empty if there are none.
std::vector<size_t> choose_contiguous(const std::vector<RoomOnHost>& hosts,
                                      const ContiguousNeed& need);

}  // namespace xce::fit

#endif  // XCE_MODEL_FIT_CONTIGUOUS_H_
