// Logs of the daemons on standard error through spdlog, with UTC time in milliseconds: text for
// people at a terminal, a JSON object a line for what collects logs. After init(), log with
// spdlog::info(...) and its sisters from any thread. A log that nobody reads delays nobody: lines
// are left out then, and counted.
#ifndef XCE_COMMON_BASE_LOG_H_
#define XCE_COMMON_BASE_LOG_H_

#include <functional>
#include <string>

#include "xce/client.h"

namespace xce {

// Where a part logs whose tests read its lines; in a daemon it is log::write.
using LogFn = std::function<void(xce_log_level_t, const std::string&)>;

namespace log {

// Makes spdlog's default logger write to standard error, as
//   text  2026-11-30T09:31:10.123Z info xce_controller: words
//   json  {"time":"2026-11-30T09:31:10.123Z","level":"info","daemon":"xce_controller","pid":17,
//          "message":"words"}   (on one line)
// level: trace, debug, info, warn, error, off. format: text, json, or auto, which is text on a
// terminal and json otherwise. Empty when done; else what is wrong, naming the flag (--log-level,
// --log-format), with the old settings kept.
std::string init(const std::string& name, const std::string& level,
                 const std::string& format = "auto");

void write(xce_log_level_t level, const std::string& line);
// Lines of libxce: for xce_set_log_callback.
void write_of_libxce(xce_log_level_t level, const char* line, void*);

// The inside of a JSON string: quotes, backslashes and control characters escaped; bytes that are
// no UTF-8 become U+FFFD, so that a line is always valid JSON.
std::string json_escaped(const std::string& text);

}  // namespace log
}  // namespace xce

#endif  // XCE_COMMON_BASE_LOG_H_
