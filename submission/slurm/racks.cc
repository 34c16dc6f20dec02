#include "submission/slurm/racks.h"

#include <algorithm>
#include <cstdint>
#include <optional>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "model/text/parse.h"
#include "submission/slurm/sizes.h"

namespace xce::slurm {
namespace {

constexpr uint32_t kMaxSwitchWaitS = 300;  // Slurm's default for max_switch_wait

// A plain number is minutes.
std::optional<uint32_t> parse_wait_s(const std::string& text) {
  if (absl::StartsWith(text, "0") && text.find_first_not_of("0:-") == std::string::npos) return 0;
  const bool is_minutes = text.find_first_not_of("0123456789") == std::string::npos;
  const auto seconds = cli::parse_duration_s(is_minutes ? text + ":00" : text);
  if (text.empty() || !seconds.ok()) return std::nullopt;
  return std::min<uint32_t>(*seconds, kMaxSwitchWaitS);
}

// "2" or "2@1:30".
bool read_switches(const std::string& text, JobOptions* to) {
  const size_t at = text.find('@');
  const std::optional<uint32_t> wait_s =
      at == std::string::npos ? kMaxSwitchWaitS : parse_wait_s(text.substr(at + 1));
  uint32_t switches = 0;
  if (!wait_s || !read_number(text.substr(0, at), &switches, 0)) return false;
  if (switches == 0 || *wait_s == 0) return true;
  to->max_racks = switches;
  to->max_racks_wait_s = *wait_s;
  return true;
}

}  // namespace

absl::Status read_rack_options(const Given& given, const std::vector<std::string>& environment,
                               std::string_view variables, JobOptions* to) {
  if (given.has("segment") && !read_number(given.text("segment"), &to->segment))
    return invalid_option("segment", given.text("segment"));
  to->spread_segments = given.has("spread-segments");
  to->consolidate_segments = given.has("consolidate-segments");
  to->exclusive_racks = absl::EqualsIgnoreCase(given.text("exclusive"), "topo");
  if (!given.has("switches")) return absl::OkStatus();
  std::string switches = given.text("switches");
  const std::string wait = absl::StrCat(std::string(variables), "WAIT4SWITCH=");
  for (const std::string& entry : environment)
    if (absl::StartsWith(entry, wait) && !absl::StrContains(switches, '@'))
      absl::StrAppend(&switches, "@", entry.substr(wait.size()));
  return read_switches(switches, to) ? absl::OkStatus() : invalid_option("switches", switches);
}

}  // namespace xce::slurm
