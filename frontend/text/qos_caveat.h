// What XCE does otherwise than a QOS's setting asks, although it accepts the setting. PURE.
#ifndef XCE_FRONTEND_TEXT_QOS_CAVEAT_H_
#define XCE_FRONTEND_TEXT_QOS_CAVEAT_H_

#include <string>

#include "absl/strings/match.h"
#include "common/text/parse.h"
#include "frontend/text/slurm_settings.h"

namespace xce::cli {

// "" if the setting has its whole effect.
inline std::string qos_caveat(const Setting& setting) {
  if (!absl::StartsWithIgnoreCase("Flags", setting.key)) return "";
  for (const std::string& flag : split_commas(setting.value)) {
    if (same_word(flag, "DenyOnLimit")) {
      return "DenyOnLimit is not stored: a job above a limit per job is always refused, but one "
             "above a limit per user or a Grp limit stays pending";
    }
  }
  return "";
}

}  // namespace xce::cli

#endif  // XCE_FRONTEND_TEXT_QOS_CAVEAT_H_
