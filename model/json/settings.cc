#include "model/json/settings.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "model/json/forms.h"
#include "model/text/no_limit.h"

namespace xce {

std::string json_key_of(const RecordSetting& setting) {
  const std::pair<std::string, std::string> member = absl::StrSplit(setting.member, '.');
  const JsonField field =
      json_field(member.first.c_str(), member.second.c_str(), setting.type == SettingType::kTime);
  return absl::StrCat(setting.quota_member, *setting.quota_member == '\0' ? "" : ".", field.name);
}

bool says_no_limit(const JsonRequest& value) {
  return value.is_string() && cli::means_no_limit(value.get<std::string>());
}

void clear_zero_limits(const JsonRequest& from, Quota* to) {
#define XCE_CLEAR_ZERO_LIMIT(member, Name)                                                 \
  if (const auto given = from.find(#member); given != from.end() && says_no_limit(*given)) \
    set_quota_limit(to, &Quota::member, std::nullopt);
  XCE_QUOTA_FIELDS(XCE_CLEAR_ZERO_LIMIT)
#undef XCE_CLEAR_ZERO_LIMIT
}

}  // namespace xce
