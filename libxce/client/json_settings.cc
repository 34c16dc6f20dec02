#include "libxce/client/json_settings.h"

#include <cstdint>
#include <cstring>
#include <optional>
#include <string>
#include <variant>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "common/calendar/zone_files.h"
#include "model/accounting/quota.h"
#include "model/codes/rules.h"
#include "model/settings/setting_syntax.h"
#include "model/settings/settings.h"

namespace xce::client {
namespace {

constexpr char kWriteUnlimited[] = R"(write "unlimited")";
constexpr size_t kMaxShownNameBytes = 100;

// Null if there is no such object or member.
JsonRequest* member_of(JsonRequest* object, const char* key) {
  if (object == nullptr) return nullptr;
  const auto found = object->find(key);
  return found == object->end() ? nullptr : &*found;
}

const char* key_in_request(const RecordSetting& setting) {
  if (setting.type == SettingType::kSpendingLimit) return setting.key;  // JSON does not use micros
  return std::strchr(setting.member, '.') + 1;
}

bool is_zero(const JsonRequest* value) {
  return value != nullptr && value->is_number() && value->get<double>() == 0;
}

// A record that was read from the cluster has null for no limit, and marks each 0 in zero_limits.
void settle_quota(const RecordSetting& setting, JsonRequest* quota) {
  const char* const key = key_in_request(setting);
  JsonRequest* const value = member_of(quota, key);
  if (value == nullptr) return;
  const JsonRequest* const marks = member_of(quota, "zero_limits");
  const uint64_t marked =
      marks != nullptr && marks->is_number_unsigned() ? marks->get<uint64_t>() : 0;
  const uint64_t bit = zero_bit(std::get<QuotaLimit>(setting.field).field);
  if (*value == "zero") {
    *value = 0U;
    (*quota)["zero_limits"] = marked | bit;
  } else if (is_zero(value) && (marked & bit) == 0) {
    throw BadRequest(code::kSettingIsZero(absl::StrCat(setting.quota_member, ".", key),
                                          R"(write "zero" to allow nothing, or "unlimited")"));
  }
}

template <typename Record>
void settle_limits(JsonRequest* request) {
  Record unused;
  for (const RecordSetting& setting : settings_of(&unused)) {
    JsonRequest* const value = member_of(request, key_in_request(setting));
    if (std::holds_alternative<QuotaLimit>(setting.field)) {
      settle_quota(setting, member_of(request, setting.quota_member));
    } else if (is_limit(setting.type) && is_zero(value)) {
      throw BadRequest(code::kSettingIsZero(key_in_request(setting), kWriteUnlimited));
    } else if (setting.type == SettingType::kQueueLimits && value != nullptr && value->is_array()) {
      for (JsonRequest& entry : *value) settle_limits<QueueQuota>(&entry);
    }
  }
}

bool is_blank(const JsonRequest& value) {
  if (!value.is_string()) return value.is_array() && value.empty();
  return absl::StripAsciiWhitespace(value.get_ref<const std::string&>()).empty();
}

}  // namespace

JsonRequest settled_queue(JsonRequest request) {
  settle_limits<Queue>(&request);
  Queue unused;
  for (const RecordSetting& setting : settings_of(&unused)) {
    const bool is_list = setting.type == SettingType::kAllowedNames;
    JsonRequest* const value = member_of(&request, key_in_request(setting));
    if (value == nullptr || (!is_list && setting.type != SettingType::kHostPattern)) continue;
    if (is_blank(*value))
      throw BadRequest(
          code::kSettingIsEmpty(key_in_request(setting), R"(write "all" to allow all)"));
    if (*value == "all") *value = is_list ? JsonRequest::array() : JsonRequest("");
  }
  return request;
}

JsonRequest settled_reservation(JsonRequest request) {
  settle_limits<Reservation>(&request);
  JsonRequest* const zone = member_of(&request, "time_zone");
  if (zone == nullptr || !zone->is_string()) return request;
  const std::string name = zone->get<std::string>();
  const std::optional<std::string> rule = zone_rule_of(name);
  if (!rule) throw BadRequest(code::kInvalidTimeZone(name.substr(0, kMaxShownNameBytes)));
  *zone = *rule;
  return request;
}

JsonRequest settled_policy(JsonRequest request) {
  settle_limits<Association>(&request);
  settle_limits<Qos>(&request);
  settle_limits<Pool>(&request);
  return request;
}

JsonRequest settled_limits(JsonRequest request) {
  if (!request.is_object()) return request;
  for (const auto& member : request.items())
    if (is_zero(&member.value()))
      throw BadRequest(
          code::kSettingIsZero(member.key().substr(0, kMaxShownNameBytes), kWriteUnlimited));
  return request;
}

}  // namespace xce::client
