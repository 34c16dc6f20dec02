// Times, amounts and outcomes in the words that people read. PURE: "now" is an argument.
#ifndef XCE_MODEL_TEXT_WORDS_H_
#define XCE_MODEL_TEXT_WORDS_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace xce::cli {

// "now", "3s ago", "5m ago", "2h ago", "4d ago"; "-" for 0. Future times are rounded up: "in 1h59m".
std::string relative_time(int64_t now_ms, int64_t time_ms);
// "0:07", "12:05", "1:02:03", "2-03:04:05".
std::string clock_duration(int64_t ms);
// "7 ms", "1.2 s", "3 min 5 s", "2 h 3 min", "4 d 2 h".
std::string long_duration(int64_t ms);
// As users type it: "45s", "90m" as "1h30m", "2d".
std::string typed_duration(uint64_t seconds);
// A capacity or a measurement, rounded down so that a request for it fits: "512M", "22.3G".
std::string memory_words(uint64_t mb);
// A request or a limit, as text that parses to the same amount: "900G", "1.2G", "1500M".
std::string exact_memory_words(uint64_t mb);
// "0", "3", "137 (killed by SIGKILL)", "127 (command not found)", "126 (command could not be
// executed)".
std::string exit_code_words(int exit_code, uint32_t exit_signal);
// "1 job", "3 jobs".
std::string count_words(uint64_t n, std::string_view one, std::string_view many);
// " (did you mean 'default'?)", or "" if `word` is one of `known` or is not close to any.
std::string suggestion(std::string_view word, const std::vector<std::string>& known);
// Control characters and broken UTF-8 become '?': nothing that a job is called may steer a
// terminal.
std::string printable(std::string_view text);
}  // namespace xce::cli

#endif  // XCE_MODEL_TEXT_WORDS_H_
