#include "model/text/words.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "common/base/utf8.h"
#include "model/text/parse.h"

namespace xce::cli {
namespace {

std::string coarse(int64_t seconds) {
  if (seconds < 60) return absl::StrCat(seconds, "s");
  if (seconds < 3600) return absl::StrCat(seconds / 60, "m");
  if (seconds < 2 * 86400) return absl::StrCat(seconds / 3600, "h");
  return absl::StrCat(seconds / 86400, "d");
}

// Rounded up, so that nothing seems to come sooner than it does.
std::string coarse_ahead(int64_t seconds) {
  const int64_t unit = seconds < 60 ? 1 : seconds < 86400 ? 60 : 3600;
  return typed_duration(static_cast<uint64_t>((seconds + unit - 1) / unit * unit));
}

// Length of the UTF-8 sequence that starts at text[i], or 0 when it is broken or a control
// character.
size_t sequence_length(std::string_view text, size_t i) {
  const auto [point, bytes] = utf8::decode(text.substr(i));
  return utf8::is_control(point) || utf8::is_bidi_override(point) ? 0 : bytes;
}

}  // namespace

std::string relative_time(int64_t now_ms, int64_t time_ms) {
  if (time_ms == 0) return "-";
  const int64_t seconds = (now_ms - time_ms) / 1000;
  if (seconds < 0) return "in " + coarse_ahead(-seconds);
  if (seconds == 0) return "now";
  return coarse(seconds) + " ago";
}

std::string clock_duration(int64_t ms) {
  const int64_t s = std::max<int64_t>(ms, 0) / 1000;
  const int64_t days = s / 86400;
  if (days > 0)
    return absl::StrFormat("%d-%02d:%02d:%02d", days, s / 3600 % 24, s / 60 % 60, s % 60);
  if (s >= 3600) return absl::StrFormat("%d:%02d:%02d", s / 3600, s / 60 % 60, s % 60);
  return absl::StrFormat("%d:%02d", s / 60, s % 60);
}

std::string long_duration(int64_t ms) {
  if (ms < 1000) return absl::StrCat(std::max<int64_t>(ms, 0), " ms");
  if (ms < 60000) {
    return ms % 1000 < 100 ? absl::StrCat(ms / 1000, " s")
                           : absl::StrFormat("%d.%d s", ms / 1000, ms % 1000 / 100);
  }
  const auto two = [](int64_t a, const char* unit_a, int64_t b, const char* unit_b) {
    return b == 0 ? absl::StrCat(a, " ", unit_a)
                  : absl::StrCat(a, " ", unit_a, " ", b, " ", unit_b);
  };
  const int64_t s = ms / 1000;
  if (s < 3600) return two(s / 60, "min", s % 60, "s");
  if (s < 86400) return two(s / 3600, "h", s / 60 % 60, "min");
  return two(s / 86400, "d", s / 3600 % 24, "h");
}

std::string typed_duration(uint64_t seconds) {
  constexpr std::pair<uint64_t, const char*> kUnits[] = {
      {86'400, "d"}, {3600, "h"}, {60, "m"}, {1, "s"}};
  std::string text;
  for (const auto& [length, unit] : kUnits) {
    if (seconds >= length) absl::StrAppend(&text, seconds / length, unit);
    seconds %= length;
  }
  return text.empty() ? "0s" : text;
}

std::string memory_words(uint64_t mb) {
  const char* unit = "M";
  uint64_t scale = 1;
  if (mb >= 1024ull * 1024) {
    unit = "T";
    scale = 1024ull * 1024;
  } else if (mb >= 1024) {
    unit = "G";
    scale = 1024;
  }
  const uint64_t tenths = mb * 10 / scale;
  return tenths % 10 == 0 ? absl::StrCat(tenths / 10, unit)
                          : absl::StrCat(tenths / 10, ".", tenths % 10, unit);
}

std::string exact_memory_words(uint64_t mb) {
  std::string rounded = memory_words(mb);
  if (parse_memory_mb(rounded).value_or(0) == mb) return rounded;
  return mb % 1024 == 0 ? absl::StrCat(mb / 1024, "G") : absl::StrCat(mb, "M");
}

std::string exit_code_words(int exit_code, uint32_t exit_signal) {
  if (exit_signal != 0)
    return absl::StrCat(exit_code, " (killed by ", signal_name(exit_signal), ")");
  if (exit_code == 127) return "127 (command not found)";
  if (exit_code == 126) return "126 (command could not be executed)";
  if (exit_code > 128 && exit_code <= 192) {
    return absl::StrCat(exit_code, " (usually means ",
                        signal_name(static_cast<uint32_t>(exit_code - 128)), ")");
  }
  return absl::StrCat(exit_code);
}

std::string count_words(uint64_t n, std::string_view one, std::string_view many) {
  return absl::StrCat(n, " ", std::string(n == 1 ? one : many));
}

std::string suggestion(std::string_view word, const std::vector<std::string>& known) {
  if (std::find(known.begin(), known.end(), word) != known.end()) return "";
  const std::string meant = nearest(word, known);
  return meant.empty() ? "" : absl::StrCat(" (did you mean '", printable(meant), "'?)");
}

std::string printable(std::string_view text) {
  if (std::all_of(text.begin(), text.end(), [](char c) { return c >= ' ' && c <= '~'; }))
    return std::string(text);
  std::string out;
  out.reserve(text.size());
  for (size_t i = 0; i < text.size();) {
    const size_t n = sequence_length(text, i);
    if (n == 0) {
      out += '?';
      ++i;
    } else {
      out.append(text.substr(i, n));
      i += n;
    }
  }
  return out;
}

}  // namespace xce::cli
