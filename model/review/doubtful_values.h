// Values of settings that lift a restriction, although they seem to tighten it. PURE.
#ifndef XCE_MODEL_REVIEW_DOUBTFUL_VALUES_H_
#define XCE_MODEL_REVIEW_DOUBTFUL_VALUES_H_

#include <cstdint>
#include <string>

#include "model/settings/settings.h"

namespace xce::cli {

// Decides which other values a warning can recommend.
enum class ValueSyntax : uint8_t {
  kWords,    // of commands
  kJson,     // has "unlimited", but no word for an empty list or for a limit that allows nothing
  kNumbers,  // has no words
};

// Returns a warning about a limit of 0 or an empty value, or "". `name` and `text` are as given.
std::string doubt_about_value(SettingType type, const std::string& name, const std::string& text,
                              ValueSyntax syntax = ValueSyntax::kWords);

}  // namespace xce::cli

#endif  // XCE_MODEL_REVIEW_DOUBTFUL_VALUES_H_
