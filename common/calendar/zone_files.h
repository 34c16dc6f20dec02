// Finds the rules of time zones (zone_rule.h) in this machine's database. Any thread.
#ifndef XCE_COMMON_CALENDAR_ZONE_FILES_H_
#define XCE_COMMON_CALENDAR_ZONE_FILES_H_

#include <optional>
#include <string>

namespace xce {

// The present rule of a zone such as "Europe/Berlin". A valid rule, and "", stand for themselves.
std::optional<std::string> zone_rule_of(const std::string& name);

// The rule of the zone in TZ, or else in /etc/localtime. Empty for UTC, and for an unknown zone.
std::string local_zone_rule();

}  // namespace xce

#endif  // XCE_COMMON_CALENDAR_ZONE_FILES_H_
