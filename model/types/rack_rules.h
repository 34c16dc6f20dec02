// Locations, and the rules that a job's hosts must meet. The scheduler places jobs by these rules,
// and the state machine verifies them. PURE.
//
// A location is a path such as "spine1/rack7". The whole path is the rack (level 0), and each
// shorter prefix is a group of the next level. Hosts without a location form the rack "".
//
// If the topology has block sizes, racks are strict blocks, as in Slurm: a group of level N is
// meant to hold block_sizes[N] hosts. A job without segments must then fit in one group of the
// lowest level that is large enough, and use the fewest groups of the level below.
#ifndef XCE_MODEL_TYPES_RACK_RULES_H_
#define XCE_MODEL_TYPES_RACK_RULES_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "absl/types/span.h"
#include "model/types/coded_text.h"
#include "model/types/job.h"

namespace xce {

inline constexpr size_t kMaxLocationBytes = 255;
inline constexpr uint32_t kMaxLocationParts = 8;
// The level at which the whole cluster is one group.
inline constexpr uint32_t kClusterLevel = kMaxLocationParts;

// Up to kMaxLocationParts names of letters, digits and "_.-:", separated by "/". "" is invalid.
bool is_valid_location(std::string_view location);

// The group of that level, which is the location without its last `level` parts. It is "" if no
// part remains.
std::string_view group_of(std::string_view location, uint32_t level);

// Network order, which is total: the racks of a group are adjacent, and rack2 precedes rack10.
// It also orders host names.
bool precedes_in_network(std::string_view a, std::string_view b);

struct NetworkOrder {
  using is_transparent = void;  // NOLINT(readability-identifier-naming)
  bool operator()(std::string_view a, std::string_view b) const {
    return precedes_in_network(a, b);
  }
};

bool has_rack_options(const JobOptions& options);

// Why no placement on `min_hosts` to `max_hosts` hosts can meet the options. Empty if one can.
CodedText check_rack_options(const JobOptions& options, uint32_t min_hosts, uint32_t max_hosts);

// Whether the number is at most the segment size, or a multiple of it.
bool fills_segments(const JobOptions& options, uint32_t hosts);

// The time from which the job's max_racks no longer applies. None if it has no such time.
std::optional<int64_t> max_racks_expiry_ms(const Job& job);

// The job's max_racks at that time. 0: any number.
uint32_t max_racks_at(const Job& job, int64_t now_ms);

// What a job's options and the block sizes require of one number of hosts. exclusive_racks is not
// here, because it depends on the other jobs.
struct RackRules {
  uint32_t segment = 0;                   // each run of this many hosts shares a rack; 0: no runs
  bool spread = false;                    // no two runs share a rack
  uint32_t max_racks = 0;                 // 0: any number
  uint32_t within_level = kClusterLevel;  // all hosts are in one group of this level
  uint32_t counted_level = 0;
  uint32_t max_groups = 0;  // of counted_level; 0: any number

  bool allows_any_hosts() const {
    return segment == 0 && max_racks == 0 && within_level == kClusterLevel && max_groups == 0;
  }
};

// `max_racks` replaces the option of that name: see max_racks_at().
RackRules rack_rules_for(const JobOptions& options, uint32_t hosts, uint32_t max_racks,
                         absl::Span<const uint32_t> block_sizes);

// `locations` has one entry per host, in the order of the allocation.
bool meets(const RackRules& rules, absl::Span<const std::string_view> locations);

}  // namespace xce

#endif  // XCE_MODEL_TYPES_RACK_RULES_H_
