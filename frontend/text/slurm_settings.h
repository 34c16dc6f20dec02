// Settings of a Slurm cluster as XCE has them: for `xce import`, scontrol and sacctmgr. PURE.
#ifndef XCE_FRONTEND_TEXT_SLURM_SETTINGS_H_
#define XCE_FRONTEND_TEXT_SLURM_SETTINGS_H_

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "model/accounting/quota.h"
#include "model/review/no_hosts.h"
#include "model/types/command.h"
#include "model/types/host.h"
#include "model/types/policy.h"

namespace xce::cli {

// "MaxTime=60". Keys are compared without case.
struct Setting {
  std::string key, value;
};
Setting read_setting(const std::string& word);
bool same_word(std::string_view a, std::string_view b);

// Minutes, M:S, H:M:S, D-H, D-H:M:S; 0 for "UNLIMITED". In seconds.
absl::StatusOr<uint32_t> parse_slurm_time(const std::string& text);

// "None", "Operator" or "Administrator", which may be abbreviated.
absl::StatusOr<SiteRole> parse_admin_level(const std::string& text);

// A partition.
struct QueueSettings {
  Queue queue;
  uint64_t mask = 0;                 // of QueueChange: what is set
  std::vector<QueueAction> actions;  // that its state asks for
};

// The limits that Slurm writes as "cpu=100,gres/gpu=4".
struct ResourceLimit {
  const char* name;
  QuotaField field;
};
using ResourceLimits = std::array<ResourceLimit, 4>;
inline constexpr ResourceLimits kGroupResourceLimits = {{{"cpu", &Quota::max_cpus},
                                                         {"gres/gpu", &Quota::max_gpus},
                                                         {"mem", &Quota::max_memory_mb},
                                                         {"node", &Quota::max_hosts}}};
inline constexpr ResourceLimits kJobResourceLimits = {{{"cpu", &Quota::max_job_cpus},
                                                       {"gres/gpu", &Quota::max_job_gpus},
                                                       {"mem", &Quota::max_job_memory_mb},
                                                       {"node", &Quota::max_nodes}}};

// The same for MinTRESPerJob.
struct MinimumSize {
  const char* name;
  uint32_t Qos::* field;
};
inline constexpr std::array<MinimumSize, 3> kMinimumSizes = {
    {{"cpu", &Qos::min_job_cpus}, {"gres/gpu", &Qos::min_job_gpus}, {"node", &Qos::min_nodes}}};

// The QOS that an association has if it names none itself.
struct InheritedQos {
  std::vector<std::string> allowed;
  std::string by_default;
};

// Each applies one setting. A key may be abbreviated.
// InvalidArgument: the value is invalid.
// Unimplemented: XCE has no such setting, and nobody gains a right without it.
// FailedPrecondition: XCE cannot enforce this restriction, or does not know the key.
absl::Status take_setting(const Setting& setting, QueueSettings* to);
absl::Status take_setting(const Setting& setting, Association* to,  // which has its names
                          const InheritedQos& inherited = {});
absl::Status take_setting(const Setting& setting, Qos* to);

}  // namespace xce::cli

#endif  // XCE_FRONTEND_TEXT_SLURM_SETTINGS_H_
