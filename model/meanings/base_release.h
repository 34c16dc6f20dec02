// The base release chooses a meaning wherever releases conflict. Release 0.6 stored a part of it as
// the compatibility (model/types/compatibility.h), which can be set separately. PURE.
#ifndef XCE_MODEL_MEANINGS_BASE_RELEASE_H_
#define XCE_MODEL_MEANINGS_BASE_RELEASE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "model/types/types.h"

namespace xce {

constexpr Compatibility own_compatibility(BaseRelease base) {
  return base == BaseRelease::k05 ? Compatibility::k05 : Compatibility::k04;
}

// The base release of a cluster whose ClusterVersion is too old to store one. A new cluster starts
// at the version of 0.2, so the two cannot be told apart.
constexpr BaseRelease base_release_at(uint16_t version) {
  if (version == 5) return BaseRelease::k05;
  return version == 3 || version == 4 ? BaseRelease::k04 : BaseRelease::k06;
}

// The setting as an administrator sees it.
struct BaseSetting {
  BaseRelease release = BaseRelease::kUnset;
  Compatibility compatibility = Compatibility::kUnset;
};

// Such as "0.6", or "0.6+0.5" with another compatibility. Empty if the release is unset.
inline std::string text_of(BaseSetting setting) {
  std::string text = name_of(setting.release);
  if (text.empty() || setting.compatibility == Compatibility::kUnset ||
      setting.compatibility == own_compatibility(setting.release))
    return text;
  return text + "+" + name_of(setting.compatibility);
}

// The inverse of text_of(). Both members are set.
inline std::optional<BaseSetting> base_setting_named(std::string_view name) {
  for (const BaseRelease release : {BaseRelease::k04, BaseRelease::k05, BaseRelease::k06})
    for (const Compatibility compatibility : {Compatibility::k04, Compatibility::k05})
      if (const BaseSetting setting{release, compatibility}; name == text_of(setting))
        return setting;
  return std::nullopt;
}

// For messages.
inline constexpr const char* kBaseSettings = "0.4, 0.5 or 0.6";

}  // namespace xce

#endif  // XCE_MODEL_MEANINGS_BASE_RELEASE_H_
