// Explains what CLI11 has refused, for `xce` and the daemons. The message is chosen by the kind of
// the error and the state of the options. Only the messages of XCE's own checks (flag_values.h) and
// of the settings file are passed on.
#ifndef XCE_COMMON_BASE_USAGE_ERRORS_H_
#define XCE_COMMON_BASE_USAGE_ERRORS_H_

#include <CLI/CLI.hpp>
#include <string>

namespace xce {

// `command` is the innermost command that was parsed, and `last_word` ends the command line.
std::string explain_parse_error(const CLI::ParseError& error, const CLI::App& command,
                                const std::string& last_word);

// Why `option` refused the value `text` with this error. It does not name the option.
std::string explain_bad_value(const CLI::ParseError& error, const CLI::Option& option,
                              const std::string& text);

}  // namespace xce

#endif  // XCE_COMMON_BASE_USAGE_ERRORS_H_
