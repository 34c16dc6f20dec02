// Settings of a Slurm cluster as XCE has them: for `xce import`, scontrol and sacctmgr. PURE.
#ifndef XCE_FRONTEND_TEXT_SLURM_SETTINGS_H_
#define XCE_FRONTEND_TEXT_SLURM_SETTINGS_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "libxce/model/command.h"
#include "libxce/model/host.h"
#include "libxce/model/policy.h"

namespace xce::cli {

// "MaxTime=60". Keys are compared without case.
struct Setting {
  std::string key, value;
};
Setting read_setting(const std::string& word);
bool same_word(std::string_view a, std::string_view b);

// Minutes, M:S, H:M:S, D-H, D-H:M:S; 0 for "UNLIMITED". In seconds.
absl::StatusOr<uint32_t> parse_slurm_time(const std::string& text);

// A partition.
struct QueueSettings {
  Queue queue;
  uint32_t mask = 0;                 // of QueueChange: what is set
  std::vector<QueueAction> actions;  // that its state asks for
};

// Each takes one setting over. InvalidArgument: its value makes no sense. Unimplemented: XCE has no
// such thing; the message says what to do instead.
absl::Status take_setting(const Setting& setting, QueueSettings* to);
absl::Status take_setting(const Setting& setting, Association* to);  // which has its names
absl::Status take_setting(const Setting& setting, Qos* to);

}  // namespace xce::cli

#endif  // XCE_FRONTEND_TEXT_SLURM_SETTINGS_H_
