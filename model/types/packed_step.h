// A step lists every host of its job, and each of its hosts gets the list. For a job with four or
// more hosts, the controllers therefore store and send the lists packed. PURE.
//
//   Step::packed_hosts    "n[1-10000]"
//   Step::packed_counts   "10000;8(x10000);2(x9999),1;" for hosts;gpus;tasks;memory_mb
#ifndef XCE_MODEL_TYPES_PACKED_STEP_H_
#define XCE_MODEL_TYPES_PACKED_STEP_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "model/types/job.h"

namespace xce {

// The inverses of fold(). The counts are empty unless the text stands for exactly `size` numbers.
std::vector<uint32_t> unfold_counts(absl::string_view text, size_t size);
std::vector<std::string> unfold_hosts(const std::string& text, size_t size);

inline bool is_packed(const Step& step) { return !step.packed_counts.empty(); }

// The step with its lists packed. It stays as it is if its job has few hosts.
Step packed(Step step);
// The step with its three lists of counts unpacked. Its hosts stay packed until packed() is called.
Step with_plain_counts(Step step);
// The step with all its lists. Returns the argument if that is null or not packed.
std::shared_ptr<const Step> unpacked(const std::shared_ptr<const Step>& step);

// These take constant time, whether or not the step is packed.
size_t job_hosts_of(const Step& step);
bool reserves_gpus(const Step& step);

}  // namespace xce

#endif  // XCE_MODEL_TYPES_PACKED_STEP_H_
