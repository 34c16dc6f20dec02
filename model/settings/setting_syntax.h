// How the help, the JSON schemas and the manual describe each type of setting. PURE.
#ifndef XCE_MODEL_SETTINGS_SETTING_SYNTAX_H_
#define XCE_MODEL_SETTINGS_SETTING_SYNTAX_H_

#include <string>

#include "model/settings/settings.h"

namespace xce {

struct SettingSyntax {
  const char* placeholder;  // for an option's value; "": the option takes none
  const char* example;      // of that value
  const char* reset_word;   // with which an option clears the setting; "": there is none
  const char* in_file;      // the kind of value in the file of `xce config`
  const char* in_json;      // follows the description
};
SettingSyntax syntax_of(SettingType type);

// Whether "unlimited" is a value of this type.
bool is_limit(SettingType type);

// Its description, which for a limit per user says so.
std::string meaning_of(const RecordSetting& setting);

}  // namespace xce

#endif  // XCE_MODEL_SETTINGS_SETTING_SYNTAX_H_
