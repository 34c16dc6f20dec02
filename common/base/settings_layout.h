// Checks that every table and key of xce.toml is in a place where some program reads it. No I/O.
#ifndef XCE_COMMON_BASE_SETTINGS_LAYOUT_H_
#define XCE_COMMON_BASE_SETTINGS_LAYOUT_H_

#include <functional>
#include <string>

#include "common/base/toml_file.h"

namespace xce {

// Checks the file from the view of the daemon that reads `own_table`, except for unknown keys in
// the daemons' tables, which only their own daemons can recognize. is_own_key(key) says whether a
// key, spelled with underscores, is one of this daemon's settings. Throws TomlError for the first
// entry that no program reads.
void check_settings_layout(const toml::table& file, const std::string& own_table,
                           const std::function<bool(const std::string&)>& is_own_key);

}  // namespace xce

#endif  // XCE_COMMON_BASE_SETTINGS_LAYOUT_H_
