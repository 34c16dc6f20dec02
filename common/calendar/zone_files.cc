#include "common/calendar/zone_files.h"

#include <cstddef>
#include <cstdlib>
#include <fstream>

#include "absl/strings/match.h"
#include "common/calendar/zone_rule.h"

namespace xce {
namespace {

constexpr char kDatabase[] = "/usr/share/zoneinfo/";
constexpr size_t kMaxZoneFileBytes = 64 << 10;

// The last line of a zone's file is its rule for the future (RFC 8536).
std::optional<std::string> rule_in_file(const std::string& path) {
  std::string bytes(kMaxZoneFileBytes, '\0');
  std::ifstream file(path, std::ios::binary);
  bytes.resize(file.read(bytes.data(), kMaxZoneFileBytes).gcount());
  if (!absl::StartsWith(bytes, "TZif") || bytes.back() != '\n') return std::nullopt;
  bytes.pop_back();
  bytes.erase(0, bytes.rfind('\n') + 1);
  return ZoneRule::parse(bytes) ? std::optional(bytes) : std::nullopt;
}

}  // namespace

std::optional<std::string> zone_rule_of(const std::string& name) {
  if (name.empty() || ZoneRule::parse(name)) return name;
  return absl::StrContains(name, "..") ? std::nullopt : rule_in_file(kDatabase + name);
}

std::string local_zone_rule() {
  const char* const variable = std::getenv("TZ");
  const std::string name = variable == nullptr ? "/etc/localtime" : variable + (*variable == ':');
  const std::string rule =
      (absl::StartsWith(name, "/") ? rule_in_file(name) : zone_rule_of(name)).value_or("");
  return rule == "UTC0" ? "" : rule;
}

}  // namespace xce
