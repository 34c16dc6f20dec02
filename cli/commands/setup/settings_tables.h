// Combines settings files table by table. It works on the text, so comments and layout are kept.
// PURE.
#ifndef XCE_CLI_COMMANDS_SETUP_SETTINGS_TABLES_H_
#define XCE_CLI_COMMANDS_SETUP_SETTINGS_TABLES_H_

#include <string>
#include <utility>
#include <vector>

namespace xce::cli {

// The name of a table that both files have, or "".
std::string shared_table(const std::string& existing, const std::string& incoming);

// If the files share no table, returns `existing` followed by the tables of `incoming`. Otherwise
// returns `incoming` followed by the tables that only `existing` has.
std::string merge_tables(const std::string& existing, const std::string& incoming);

// The line that sets `key` to a string.
std::string setting_line(const std::string& key, const std::string& value);

// Sets these keys of a table to strings, and keeps the rest of the file. An empty value removes its
// key. The table "" is the top of the file.
std::string with_settings(const std::string& file, const std::string& table,
                          const std::vector<std::pair<std::string, std::string>>& settings);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_SETUP_SETTINGS_TABLES_H_
